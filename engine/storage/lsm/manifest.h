// Which tables make up the database: a log of edits in the file "manifest".
//
//   header  u64 magic, u32 format version, u64 id, u32 CRC-32C of these
//   record  u32 edit bytes, u32 CRC-32C of (u64 id, u64 file offset, edit),
//           edit: the first one holds the whole state, the others change it
//   seal    u32 0, u32 CRC-32C of (u64 id, u64 file offset): everything before
//           it had been synced when it was written
//   edit    varint generation, varint sequence, u64 WAL id (storage::Journal),
//           varint next number, varint count of removed tables, varint number
//           of each, varint count of added tables, then of each: varint level,
//           varint run, varint number, varint bytes, varint entries, u8 flags
//           (1: has ranges, 2: has deletions), varint count of deletions if
//           there are any, bytes begin, bytes end
//
// Every edit is synced and sealed before the next one is written. So a bad
// record is a torn write only if no seal follows it; otherwise it is damage.
// The file is replaced (write, sync, rename, sync of the directory) at the
// first edit of a boot, when the log has grown long, and after an error.
// Without DeviceInfo::power_safe_overwrite it is replaced at every edit and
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

struct PlacedTable {
  std::uint32_t level = 0;  // < kLevels; deeper ones are older
  std::uint64_t run = 0;    // within a level, a higher number is newer
  TableMeta meta;
  bool operator==(const PlacedTable&) const = default;
};

struct Edit {
  Journal::Base base = {};  // the batches that the tables hold
  std::uint64_t next_number = 1;
  // Applied before `added`; a moved table is in both.
  std::vector<std::uint64_t> removed = {};
  std::vector<PlacedTable> added = {};
};

std::string EncodeEdit(const Edit& edit);
// False if `bytes` are not exactly one edit.
bool DecodeEdit(Slice bytes, Edit* edit);

struct ManifestContents {
  std::vector<Edit> edits;
  // True if a seal shows that all of it had been synced.
  bool sealed = false;
  std::uint64_t torn_bytes = 0;
};
// Returns kDataLoss, with the byte offset, if synced data is missing or
// damaged. Does no I/O.
absl::StatusOr<ManifestContents> ParseManifest(Slice bytes);

// Writes the manifest. After kResourceExhausted the edit may still take effect
// if the node crashes before the next Rewrite: until then the tables that it
// names must be kept. After kUnavailable the outcome is unknown, and nothing
// more may be written.
class Manifest {
 public:
  explicit Manifest(TableSpace* space) : space_(space) {}

  // Returns nullopt if there is no manifest. Read, Append and Rewrite may
  // yield.
  absl::StatusOr<std::optional<ManifestContents>> Read();
  // Checks the manifest as it is on the device. Adds its size to `*bytes`.
  // REQUIRES: neither Append nor Rewrite runs meanwhile. May yield.
  absl::Status Verify(std::uint64_t* bytes);
  // True if Append can be used; otherwise the state must be written as a whole.
  bool CanAppend() const;
  absl::Status Append(const Edit& edit);
  absl::Status Rewrite(const Edit& state);

 private:
  absl::Status Replace(const std::string& bytes);
  void Seal();

  TableSpace* const space_;
  std::unique_ptr<env::File> file_;  // null: before Rewrite or after an error
  std::uint64_t id_ = 0;
  std::uint64_t end_ = 0;
  std::uint64_t state_bytes_ = 0;  // of the first record
  std::string intact_;             // the bytes that Verify checked last
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_MANIFEST_H_
