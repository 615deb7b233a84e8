// Table files: written once, then read a block at a time.
//
// The first read opens a table: its filter, deleted ranges and index (about 1 %
// of the file size) stay in memory until OpenTables closes it. Data blocks go
// through the block cache. A table is retired when the durable manifest no
// longer lists it. LsmEngine::Work removes its file after the last reader has
// released it.
#ifndef WR_ENGINE_STORAGE_LSM_TABLE_H_
#define WR_ENGINE_STORAGE_LSM_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/env/env.h"
#include "engine/env/file_system.h"
#include "engine/storage/clock_ring.h"
#include "engine/storage/lsm/block.h"
#include "engine/storage/lsm/block_cache.h"
#include "engine/storage/lsm/key_ranges.h"
#include "engine/storage/lsm/options.h"
#include "engine/storage/lsm/table_format.h"

namespace wringer::storage::lsm {

// The manifest's record of a table.
struct TableMeta {
  std::uint64_t number = 0;  // names the file; never used again
  std::uint64_t bytes = 0;
  std::uint64_t entries = 0;
  std::uint64_t deletions = 0;  // how many of the entries delete a key
  bool has_range_deletes = false;
  // Its entries and deleted ranges lie in [begin, end).
  std::string begin = {};
  std::string end = {};
  bool operator==(const TableMeta&) const = default;
};

class Table;

// Limits how many tables keep their file, filter and index open. Above the
// limit, it closes tables that were not used recently (CLOCK algorithm).
class OpenTables {
 public:
  explicit OpenTables(std::uint32_t capacity) : capacity_(capacity) {}
  // Registers a table that was just opened. Closes other tables if too many are
  // open, but never one that is being read.
  void Add(Table* table);
  // Unregisters an open table that is about to be closed or destroyed.
  void Remove(Table* table);

 private:
  const std::size_t capacity_;
  ClockRing<Table> ring_;
};

// State shared by all tables of one engine.
struct TableContext {
  TableContext(env::FileSystem* file_system, env::Cpu* processor,
               std::string path, const Options& lsm_options)
      : files(file_system),
        cpu(processor),
        directory(std::move(path)),
        options(lsm_options),
        cache(lsm_options.cache_bytes),
        open_tables(lsm_options.open_tables) {}
  std::string PathOf(std::uint64_t number) const {
    return directory + "/" + TableFileName(number);
  }

  env::FileSystem* const files;
  env::Cpu* const cpu;
  const std::string directory;
  const Options options;
  BlockCache cache;
  OpenTables open_tables;
  Zstd zstd;
  std::uint64_t next_table_number = 1;
  std::set<std::uint64_t> obsolete_tables;  // files that can be removed
  std::uint64_t bytes_written = 0;
  std::uint64_t syncs = 0;
};

class TableWriter {
 public:
  // This call and all calls that write may yield.
  static absl::StatusOr<std::unique_ptr<TableWriter>> Start(
      TableContext* space, std::uint64_t number);
  // REQUIRES: keys ascend.
  absl::Status Add(const Entry& entry);
  // Writes the rest and syncs the file. The caller must sync the directory.
  absl::StatusOr<TableMeta> Finish(const KeyRanges& ranges);
  std::uint64_t bytes() const { return offset_ + block_.bytes(); }

 private:
  TableWriter(TableContext* space, std::uint64_t number)
      : table_context_(space), number_(number) {}
  absl::Status FinishBlock();
  std::uint32_t AddSection(Slice contents, Zstd* zstd);
  absl::Status WritePending(bool all);

  TableContext* const table_context_;
  const std::uint64_t number_;
  std::unique_ptr<env::File> file_;
  BlockBuilder block_;
  std::string separator_;  // index key of the current block
  BlockIndex index_;
  std::vector<std::uint64_t> key_hashes_;
  std::string begin_key_;
  std::uint64_t entries_ = 0;
  std::uint64_t deletions_ = 0;
  std::string write_buffer_;  // the end of the file, not written yet
  std::uint64_t offset_ = 0;  // file offset after the last section
};

// Writes a sorted run as tables of bounded size.
class RunWriter {
 public:
  // `ranges` are range deletions. They apply to all data older than this sorted
  // run.
  RunWriter(std::shared_ptr<TableContext> space, KeyRanges ranges)
      : table_context_(std::move(space)), deleted_ranges_(std::move(ranges)) {}
  // Unless Finish succeeded, marks the files for removal. Does not yield.
  ~RunWriter();
  RunWriter(const RunWriter&) = delete;
  RunWriter& operator=(const RunWriter&) = delete;

  // REQUIRES: keys ascend. May yield.
  absl::Status Add(const Entry& entry);
  // Syncs the files and their directory. May yield.
  absl::StatusOr<std::vector<TableMeta>> Finish();
  std::uint64_t bytes() const {
    return bytes_ + (writer_ == nullptr ? 0 : writer_->bytes());
  }

 private:
  absl::Status Start();
  // Ends the current table. Keys >= `*limit` go to later tables. `limit` is
  // null for the last table.
  absl::Status EndTable(const Slice* limit);

  const std::shared_ptr<TableContext> table_context_;
  const KeyRanges deleted_ranges_;
  std::unique_ptr<TableWriter> writer_;
  // deleted_ranges_ below this key are already written.
  std::string ranges_written_up_to_;
  std::uint64_t bytes_ = 0;
  std::vector<std::uint64_t> table_numbers_;
  std::vector<TableMeta> tables_;
};

// Read-ahead buffer for a reader that reads blocks sequentially.
struct ReadAhead {
  bool fill_cache = true;
  std::size_t next_block = 0;  // the block that a sequential reader reads next
  std::uint64_t window_bytes = 0;
  std::uint64_t offset = 0;
  std::string bytes = {};
};

// The metadata of a table, which is kept in memory while the table is open.
struct TableMetadataBlocks {
  std::string filter{};
  KeyRanges deleted_ranges{};
  BlockIndex index{};
};
// Reads exactly `bytes` bytes at `offset` of a table, or returns an error.
using ReadTableBytes = absl::FunctionRef<absl::Status(
    std::uint64_t offset, std::uint64_t bytes, std::string* out)>;
// Reads and checks the metadata blocks at the end of a table. May yield.
absl::StatusOr<TableMetadataBlocks> ReadMetadataBlocks(
    const TableMeta& meta, const ReadTableBytes& read);

class Table : public ClockEntry {
 public:
  Table(std::shared_ptr<TableContext> space, TableMeta meta)
      : table_context_(std::move(space)), meta_(std::move(meta)) {}
  ~Table();
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  const TableMeta& meta() const { return meta_; }
  void MarkObsolete() { is_obsolete_ = true; }

  // Reads footer, filter, ranges and index if that was not done yet. Call it
  // before ReadBlock, index and ranges. Without a TablePin, the table may be
  // closed again when the caller yields. May yield.
  absl::Status Open() {
    recently_used_ = true;
    return open_ ? absl::OkStatus() : LoadMetadata();
  }
  // Looks up `key`. `*value` points into the block that `*pin` holds. May
  // yield.
  absl::Status Get(Slice key, std::uint64_t hash, KeyLookupResult* found,
                   Slice* value, BlockPin* pin);
  // Like Get, but never yields. Returns false if it needs a part of the file
  // that is not in memory, or if a block is corrupt; then call Get.
  bool TryGetCached(Slice key, std::uint64_t hash, KeyLookupResult* found,
                    Slice* value, BlockPin* pin);
  // May yield. `ahead` may be null.
  absl::Status ReadBlock(std::size_t block, ReadAhead* ahead, BlockPin* pin);
  const BlockIndex& index() const { return index_; }
  const KeyRanges& deleted_ranges() const { return deleted_ranges_; }
  absl::Status CorruptionError(std::size_t block, Slice what) const {
    return TableCorruptionError(meta_.number, index_.handle(block).offset,
                                what);
  }

 private:
  friend class OpenTables;
  friend class TablePin;

  absl::Status LoadMetadata();
  // Frees everything that LoadMetadata read, and the cached blocks.
  void Close();
  absl::Status ReadBytes(env::File* file, std::uint64_t offset,
                         std::uint64_t bytes, std::string* out) const;
  absl::Status ReadSection(std::size_t block, ReadAhead* ahead,
                           std::string* out);
  absl::Status ReadContents(std::size_t block, ReadAhead* ahead,
                            CachedBlock* out);

  const std::shared_ptr<TableContext> table_context_;
  const TableMeta meta_;
  bool is_obsolete_ = false;
  bool open_ = false;
  std::unique_ptr<env::File> file_;
  std::string filter_;
  KeyRanges deleted_ranges_;
  BlockIndex index_;
  std::vector<CachedBlock*> cached_blocks_;  // slots of the block cache
  // For OpenTables.
  std::uint32_t pin_count_ = 0;
  bool recently_used_ = false;
};

// Prevents an open table from being closed. The table must outlive the pin.
class TablePin {
 public:
  TablePin() = default;
  explicit TablePin(Table* table) : table_(table) { ++table->pin_count_; }
  TablePin(TablePin&& other) noexcept
      : table_(std::exchange(other.table_, nullptr)) {}
  TablePin& operator=(TablePin&& other) noexcept {
    std::swap(table_, other.table_);
    return *this;
  }
  ~TablePin() {
    if (table_ != nullptr) --table_->pin_count_;
  }

 private:
  Table* table_ = nullptr;
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_TABLE_H_
