// The node's disk. It gives only the guarantees of POSIX with a page cache.
//
// Every handle of the node sees a change immediately. Durability is different:
//   * Written bytes survive a process crash immediately, but a power loss only
//     after Sync or DataSync of that file.
//   * A created, renamed or removed name survives a power loss only after
//     SyncDirectory of its directory (both directories for a cross-directory
//     rename). Syncing a file does not make its name durable.
//   * Closing (destroying) a file syncs nothing.
//   * Unsynced writes may persist in any order, sector by sector; Rename is
//     atomic: afterwards the target is the old or the new file.
//   * After a failed sync the contents of the unsynced part are unknown. Do not
//     rely on it even after a later successful sync, which may have skipped it.
//
// Errors: kNotFound, kAlreadyExists, kResourceExhausted (no space: nothing or a
// prefix was written; or too many open files), kPermissionDenied, kDataLoss
// (media error on read), kUnavailable (an I/O error whose effect is unknown),
// kInvalidArgument (a bug of the caller). Paths are absolute and separated by
// '/'. Every call on File and FileSystem may yield unless its comment says
// otherwise, so call them on a fiber. If the node crashes during a call, the
// calling fiber is unwound; the rules above say what can be on disk.
#ifndef WR_ENGINE_ENV_FILE_SYSTEM_H_
#define WR_ENGINE_ENV_FILE_SYSTEM_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"

namespace wringer::env {

struct OpenOptions {
  bool create = false;     // create if absent
  bool exclusive = false;  // with create: kAlreadyExists if present
  bool truncate = false;   // drop the contents
  bool read_only = false;
  bool direct = false;  // bypass the page cache: sector-aligned, no read-ahead
  bool data_sync = false;  // every write is durable when it returns (O_DSYNC)
};

enum class Advice : std::uint8_t {
  kNormal,
  kSequential,
  kRandom,
  kWillNeed,
  kDontNeed
};

class File {
 public:
  virtual ~File() = default;  // closes; does not sync, does not yield

  // Reads up to `n` bytes at `offset` into `*out` (replaced). Fewer bytes mean
  // end of file. kDataLoss on a media error.
  virtual absl::Status ReadAt(std::uint64_t offset, std::size_t n,
                              std::string* out) = 0;
  // Writes `bytes` at `offset`, extending the file; a gap reads as zeros.
  // On an error a prefix may have been written.
  virtual absl::Status WriteAt(std::uint64_t offset, Slice bytes) = 0;
  // Like WriteAt, for a caller that calls DataSync next. A file may do both in
  // one step. Then it sets `*synced` to the result of the sync, and the caller
  // need not call DataSync.
  virtual absl::Status WriteBeforeSync(std::uint64_t offset, Slice bytes,
                                       std::optional<absl::Status>* synced) {
    synced->reset();
    return WriteAt(offset, bytes);
  }
  // Like WriteAt, but after a crash the file has all of the old bytes or all of
  // the new ones. As always, they are durable only after a sync. The file must
  // be opened with `direct`. The size must be a power of two between a logical
  // sector and DeviceInfo::atomic_write_max, and `offset` a multiple of the
  // size. Otherwise returns kInvalidArgument.
  virtual absl::Status WriteAtomically(std::uint64_t /*offset*/,
                                       Slice /*bytes*/) {
    return absl::InvalidArgumentError(
        "the device has no atomic writes (atomic_write_max is 0)");
  }
  virtual absl::Status Truncate(std::uint64_t size) = 0;
  // Reserves space, so that later writes below `size` do not run out of space.
  // Does nothing, and returns OK, if the file system cannot reserve space.
  virtual absl::Status Allocate(std::uint64_t size) = 0;
  // fsync and fdatasync. On success all earlier writes are durable.
  virtual absl::Status Sync() = 0;
  virtual absl::Status DataSync() = 0;
  // Does not yield.
  virtual std::uint64_t Size() const = 0;
  // A hint for the page cache. Does not yield.
  virtual void Advise(Advice advice) = 0;
};

struct FileStat {
  std::uint64_t size = 0;
  bool is_directory = false;
};

// Properties of the device and its file system.
struct DeviceInfo {
  std::uint32_t logical_sector = 512;
  std::uint32_t physical_sector = 4096;  // written atomically
  // True if a power loss during a write leaves each byte old or new. If false,
  // the power loss may destroy every physical sector that the write touches.
  // Then never write to a sector that holds data that is still needed.
  bool power_safe_overwrite = true;
  // Largest write in bytes that File::WriteAtomically accepts; 0: none.
  std::uint32_t atomic_write_max = 0;
  // True if a file's size grows only after the appended data is on disk, so
  // that a crash never leaves the new size without the data.
  bool safe_append = false;
};

class FileSystem {
 public:
  virtual ~FileSystem() = default;

  virtual absl::StatusOr<std::unique_ptr<File>> Open(Slice path,
                                                     const OpenOptions&) = 0;
  // Removes the name. The contents stay until the last handle is closed or the
  // node crashes.
  virtual absl::Status Remove(Slice path) = 0;
  // Replaces `to` atomically if it exists.
  virtual absl::Status Rename(Slice from, Slice to) = 0;
  virtual absl::Status Link(Slice from, Slice to) = 0;
  // Returns kAlreadyExists if `path` exists. The parent directory must exist.
  virtual absl::Status MakeDirectory(Slice path) = 0;
  // Names in `path`, sorted.
  virtual absl::StatusOr<std::vector<std::string>> List(Slice path) = 0;
  virtual absl::StatusOr<FileStat> Stat(Slice path) = 0;
  virtual absl::Status SyncDirectory(Slice path) = 0;

  // FreeBytes and Device do not yield.
  virtual std::uint64_t FreeBytes() const = 0;
  virtual DeviceInfo Device() const = 0;
};

}  // namespace wringer::env

#endif  // WR_ENGINE_ENV_FILE_SYSTEM_H_
