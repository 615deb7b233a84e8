// The tables that make up the database at one moment.
//
//   level 0   one sorted run for each flushed memtable, newest first
//   level 1+  older data: one sorted run after leveled compaction, several
//             after tiered compaction
//
// The tables of a sorted run do not overlap. For every key, a newer sorted run
// overrides the older ones of its level, and level n overrides level n + 1.
#ifndef WR_ENGINE_STORAGE_LSM_TABLE_SET_H_
#define WR_ENGINE_STORAGE_LSM_TABLE_SET_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/storage/device_file.h"
#include "engine/storage/lsm/manifest.h"
#include "engine/storage/lsm/source.h"
#include "engine/storage/lsm/table.h"
#include "engine/storage/storage_engine.h"

namespace wringer::storage::lsm {

using Tables = std::vector<std::shared_ptr<Table>>;

struct Run {
  std::uint64_t number = 0;
  Tables tables;  // ascending
  std::uint64_t bytes = 0;
  std::uint64_t entries = 0;
  bool has_range_deletes = false;

  // The first table that ends after `key`; tables.size() if there is none.
  std::size_t Find(Slice key) const;
  // The tables that overlap [begin, end).
  Tables Overlapping(Slice begin, Slice end) const;
};
using RunRef = std::shared_ptr<const Run>;
RunRef MakeRun(std::uint64_t number, Tables tables);

struct TableSet {
  std::array<std::vector<RunRef>, kLevels> levels;  // newest run first

  // Returns the set after applying `edit`, or kDataLoss if the edit is
  // inconsistent with this set. Adds removed tables to `*removed`; tables that
  // only change their level are not added.
  absl::StatusOr<std::shared_ptr<const TableSet>> WithEditApplied(
      const Edit& edit, const std::shared_ptr<TableContext>& space,
      Tables* removed) const;
  // Every table, in the form that the first record of a manifest needs.
  std::vector<TableInLevel> AllTables() const;
  std::uint64_t bytes(std::uint32_t level) const;
};

// Visits the entries of a sorted run, and loads one block at a time.
class RunSource : public Source {
 public:
  // Compaction reads every block once, so it does not fill the cache.
  RunSource(RunRef run, bool fill_cache) : run_(std::move(run)) {
    read_ahead_.fill_cache = fill_cache;
    has_range_deletes_ = run_->has_range_deletes;
  }
  void Seek(Slice target) override;
  void SeekToFirst() override;
  void Next() override;
  void SeekBefore(Slice target) override;
  void SeekToLast() override;
  void Prev() override;
  bool RangeDeletionCovers(Slice key, KeyRange* range) override;

 private:
  // Goes to the first entry at or after the cursor, in a later block if needed.
  void SkipToVisible();
  // Goes to the entry at the cursor. If the cursor is not valid, goes to the
  // last entry of the preceding blocks.
  void SkipBackToVisible();
  // Loads the block before block_. Returns false if there is none.
  bool LoadPreviousBlock();
  // Loads the block at table_index_ and block_, or the first one after it.
  bool LoadBlock();
  void EnterTable(std::size_t table);
  void Fail(absl::Status status);

  const RunRef run_;
  std::size_t table_index_ = 0;
  std::size_t block_index_ = 0;
  ReadAhead read_ahead_;
  TablePin table_pin_;  // the table that the cursor is in
  BlockPin block_pin_;
  BlockCursor cursor_;
};

// Looks for corruption in the tables. A "round" reads all tables from the
// device in the order of their numbers, and checks all sections. It skips
// tables that were written after the round began. Otherwise the round might
// never end, and old tables would not be checked again.
class TableScrub {
 public:
  explicit TableScrub(TableContext* space) : table_context_(space) {}

  // True if the next Step begins a round.
  bool at_start() const { return next_table_number_ == 0; }
  // Reads about `budget` more bytes. The caller keeps `tables` alive. May
  // yield. Only one fiber at a time may call it.
  absl::StatusOr<VerifyResult> Step(const TableSet& tables,
                                    std::uint64_t budget);

 private:
  absl::Status BeginTable(const TableMeta& meta, std::uint64_t* read);
  absl::Status ReadBlocks(std::uint64_t budget, std::uint64_t* read);
  absl::Status Read(std::uint64_t offset, std::uint64_t bytes, std::string* out,
                    std::uint64_t* read);

  TableContext* const table_context_;
  // Next table to read, if it still exists.
  std::uint64_t next_table_number_ = 0;
  // The round skips table numbers >= end_table_number_.
  std::uint64_t end_table_number_ = 0;
  // The file of the table that is being read, or null.
  std::unique_ptr<DeviceFile> file_;
  BlockIndex index_;
  std::size_t next_block_ = 0;  // next block to read
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_TABLE_SET_H_
