// Records how much of SQLite's write-ahead log is known to be durable.
//
// SQLite ends its log at the first frame (log_frame.h) with a wrong checksum. A
// power loss can leave such a frame after the last sync, but corruption can
// make one anywhere: then synced commits would be missing without an error. So
// the Vfs writes a seal after every sync of the log: "frames up to this length
// were durable". At boot, a log that is corrupt before that length is an error.
//
// The file `<log>-seal`:
//   salt (8 bytes, as in the header of the log), length (u64), CRC-32C (u32)
//
// Invariant: a readable seal never covers bytes that are not durable. A seal is
// written after the sync that it records. Before sealed bytes are overwritten,
// a seal with a smaller length is written and synced. A seal that increases the
// length may be lost safely, because the older seal covers less. So, to keep
// commits fast, such seals are synced only once per kSealSyncPeriod. After a
// power loss, corruption to the commits after the last synced seal looks like a
// torn write at the end of the log.
#ifndef WR_ENGINE_STORAGE_SQLITE_LOG_SEAL_H_
#define WR_ENGINE_STORAGE_SQLITE_LOG_SEAL_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/env/clock.h"
#include "engine/env/file_system.h"

namespace wringer::storage::sqlite {

inline constexpr Nanos kSealSyncPeriod = 100 * kMillisecond;

// All calls may yield.
class LogSeal {
 public:
  LogSeal(env::FileSystem* files, env::Clock* clock, std::string log_path)
      : files_(files), clock_(clock), log_path_(std::move(log_path)) {}

  // Call once, before SQLite opens the log. Makes the frames after the sealed
  // length durable. Returns kDataLoss if the sealed part is corrupt.
  absl::Status Check();

  // Call before `bytes` are written to the log at `offset`.
  absl::Status BeforeWrite(std::uint64_t offset, Slice bytes);
  // Call if a write to the log failed. The log may then end with half a frame,
  // which the next sync must not seal. Does not yield.
  void OnWriteFailed() { written_end_ = sealed_length_; }
  // Call before the log is truncated to `size`, or removed (`size` is 0).
  absl::Status BeforeTruncate(std::uint64_t size);
  // The salt of the log's present header. Does not yield.
  const std::string& salt() const { return salt_; }
  // Calls `sync`, which syncs the log and its directory. Then writes the seal.
  absl::Status Sync(absl::FunctionRef<absl::Status()> sync);

 private:
  absl::Status Load();
  absl::Status Write(std::uint64_t length);
  // Syncs the seal if its last sync was at least kSealSyncPeriod ago.
  absl::Status SyncIfDue();

  env::FileSystem* const files_;
  env::Clock* const clock_;
  const std::string log_path_;
  std::unique_ptr<env::File> file_;
  std::string salt_;
  std::uint64_t written_end_ = 0;    // end offset of the last write
  std::uint64_t sealed_length_ = 0;  // upper bound of the length in the seal
  Nanos synced_at_ = 0;              // time of the last sync of a seal
  // After a failed sync, a later sync may succeed without having written the
  // data. So no more seals are written.
  bool sync_failed_ = false;
};

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_LOG_SEAL_H_
