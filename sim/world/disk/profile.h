// A profile describes a file system by rules that say which persist units (see
// inode.h) must be durable before which others.
//
// All profiles share one mechanism (README.md). The comments on the behaviour
// of real systems follow the kernel's descriptions of its options.
#ifndef WR_SIM_WORLD_DISK_PROFILE_H_
#define WR_SIM_WORLD_DISK_PROFILE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim {

// What happens to cached bytes if writing them to the device fails (Rebello et
// al., "Can Applications Recover from fsync Failures?", ATC 2020).
enum class SyncFailure : std::uint8_t {
  kCleanButLost,  // never written, but readable while cached (ext4, XFS)
  kReverts,       // cache goes back to the last durable bytes (Btrfs)
  kStaysDirty,    // the next sync writes them again (ZFS, FreeBSD)
  kSticky,        // every later sync of the file fails until the next mount
};

inline constexpr std::uint64_t kFlushedBytesMax = std::uint64_t{1} << 20;

struct DiskProfile {
  std::string name;
  // Every unit is durable before every later one: only prefixes survive.
  bool total_order = false;
  // Names and sizes are durable immediately, as if every file were a separate
  // device. Only file contents need syncs.
  bool durable_metadata = false;
  // Changes of names and sizes go into one journal, in order. The journal makes
  // all of them durable (a commit) at intervals of `flusher_interval`, and at
  // any sync that needs metadata.
  bool journal = false;
  // A sync commits the journal only if its own file or directory has changed.
  // With this, a sync of any directory does (ext4).
  bool directory_sync_commits = false;
  // A sync writes the file or directory and its own names to a separate log
  // (btrfs' log tree). All other names wait for the next commit.
  bool syncs_own_names = false;
  // A file's greater size enters the journal only when its data has been
  // written back (delayed allocation). So a sync of one file does not make the
  // new size of another file durable. A direct write sets the size only when
  // all its data is written.
  bool delayed_size = false;
  // A greater size is durable only after the new bytes in its last page. The
  // pages before that one may still be missing, and then read as zeros, because
  // a disk finishes writes in any order. Without this rule, all may be missing.
  bool last_page_before_size = false;
  // A buffered append that fills the last page needs no new block for these
  // bytes, so the end of that page is a size that may become durable.
  bool size_before_tail = false;
  // If a file is replaced by rename, or truncated to zero, rewritten and
  // closed, its write-back starts and its size enters the journal
  // (auto_da_alloc). The commit does not wait for the data. This does not apply
  // to files above kFlushedBytesMax, for which it is only a best effort.
  bool flushes_replacement = false;
  // If a file's new size survives a power loss but its data does not, the end
  // of the file may contain old bytes of the disk instead of zeros.
  bool stale_tail = false;
  // New bytes never replace old ones in place, so an overwrite needs free
  // space.
  bool copies_on_write = false;
  // Corrupted file data is detected: reads return an error, never wrong bytes.
  bool checksummed = false;
  // An overwrite of an aligned block of this many bytes is atomic. 0: only the
  // logical sector and DiskOptions::tear_bytes limit how a write is torn.
  std::uint32_t atomic_bytes = 0;
  SyncFailure sync_failure = SyncFailure::kCleanButLost;
  Nanos dirty_expire_time = 30 * kSecond;  // written back when dirty for longer
  Nanos flusher_interval = 5 * kSecond;
};

// kNotFound if there is no such profile.
absl::StatusOr<DiskProfile> FindDiskProfile(Slice name);
// In the order of README.md: ext4-ordered first.
std::vector<std::string> DiskProfileNames();

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_PROFILE_H_
