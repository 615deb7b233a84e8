// The file "manifest" is a log of edits that lists the tables of the database.
//
//   header  u64 magic, u32 format version, u64 id, u32 CRC-32C of these
//   record  u32 edit bytes, u32 CRC-32C of (u64 id, u64 file offset, edit),
//           edit. The first edit holds the whole state; later edits change it.
//   seal    u32 0, u32 CRC-32C of (u64 id, u64 file offset). A seal is written
//           only after everything before it has been synced.
//   edit    varint generation, varint sequence, u64 WAL id (storage::Journal),
//           varint next number, varint count of removed tables, their varint
//           numbers, varint count of added tables, the added tables
//   table   varint level, varint sorted run, varint number, varint bytes,
//           varint entries, u8 flags (1: has ranges, 2: has deletions), varint
//           count of deletions if there are any, bytes begin, bytes end
//
// Every edit is synced and sealed before the next one is written. So a bad
// record is a torn write only if no seal follows it; otherwise it is
// corruption. The file is replaced (write, sync, rename, sync of the directory)
// at the first edit of a boot, when the log has grown long, and after an error.
// If a torn write can corrupt neighbouring bytes (no
// DeviceInfo::power_safe_overwrite), the file is replaced at every edit and
// every boot, and there are no seals.
#ifndef WR_ENGINE_STORAGE_LSM_MANIFEST_H_
#define WR_ENGINE_STORAGE_LSM_MANIFEST_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/env/file_system.h"
#include "engine/storage/journal.h"
#include "engine/storage/lsm/table.h"

namespace wringer::storage::lsm {

inline constexpr std::uint32_t kLevels = 7;

struct TableInLevel {
  std::uint32_t level = 0;  // < kLevels; a higher level is older
  std::uint64_t run = 0;    // within a level, a higher number is newer
  TableMeta meta;
  bool operator==(const TableInLevel&) const = default;
};

struct Edit {
  // Says which batches are in the tables.
  Journal::BaseCheckpoint journal_base = {};
  std::uint64_t next_table_number = 1;
  // Applied before `added_tables`; a moved table is in both.
  std::vector<std::uint64_t> removed_tables = {};
  std::vector<TableInLevel> added_tables = {};
};

std::string EncodeEdit(const Edit& edit);
// Returns false if `bytes` is malformed or has trailing bytes.
bool DecodeEdit(Slice bytes, Edit* edit);

struct ManifestContents {
  std::vector<Edit> edits;
  // True if the file ends with a seal, which proves that all edits were synced.
  bool sealed = false;
  std::uint64_t torn_bytes = 0;
};
// Returns kDataLoss, with the byte offset, if synced data is missing or
// corrupt. Does no I/O.
absl::StatusOr<ManifestContents> ParseManifest(Slice bytes);

// Writes the manifest. After kResourceExhausted the edit may still take effect
// if the node crashes before the next Rewrite. Until that Rewrite, the caller
// must keep the tables that the edit lists. After kUnavailable the outcome is
// unknown, and nothing more may be written.
class Manifest {
 public:
  explicit Manifest(TableContext* space) : table_context_(space) {}

  // Returns nullopt if there is no manifest. Read, Append and Rewrite may
  // yield.
  absl::StatusOr<std::optional<ManifestContents>> Read();
  // Checks the manifest on the device, not in the page cache. Adds its size to
  // `*bytes`.
  // REQUIRES: neither Append nor Rewrite runs meanwhile. May yield.
  absl::Status Verify(std::uint64_t* bytes);
  // True if Append can be used; otherwise the caller must use Rewrite.
  bool CanAppend() const;
  absl::Status Append(const Edit& edit);
  absl::Status Rewrite(const Edit& state);

 private:
  absl::Status Replace(const std::string& bytes);
  void Seal();

  TableContext* const table_context_;
  std::unique_ptr<env::File> file_;  // null: before Rewrite or after an error
  std::uint64_t id_ = 0;
  std::uint64_t end_offset_ = 0;
  // The file has at least this many synced edits.
  std::size_t synced_edit_count_ = 0;
  std::uint64_t size_after_rewrite_ = 0;  // file size after the last Rewrite
  std::string verified_bytes_;            // the bytes that Verify checked last
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_MANIFEST_H_
