// A profile describes a file system by the ordering edges between persist
// units.
//
// All profiles share one mechanism (README.md); a profile only says which units
// must be durable before which others. Behaviour of real systems in the
// comments follows the kernel's own option descriptions.
#ifndef WR_SIM_DISK_PROFILE_H_
#define WR_SIM_DISK_PROFILE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim {

// What a failed write-back leaves behind (Rebello et al., "Can Applications
// Recover from fsync Failures?", ATC 2020).
enum class SyncFailure : std::uint8_t {
  kCleanButLost,  // page marked clean, new bytes until eviction (ext4, XFS)
  kReverts,       // cache goes back to the last durable bytes (Btrfs)
  kStaysDirty,    // the next sync writes them again (ZFS, FreeBSD)
  kSticky,        // every later sync of the file fails until the next mount
};

inline constexpr std::uint64_t kForcedBytesMax = std::uint64_t{1} << 20;

struct DiskProfile {
  std::string name;
  // Every unit is durable before every later one: only prefixes survive.
  bool total_order = false;
  // Names and sizes are durable at once, as if every file were a device of its
  // own. Only bytes need syncs.
  bool durable_metadata = false;
  // Names and sizes form one journal: committed in order, all together, every
  // `flusher_wake` and at any sync that needs metadata.
  bool journal = false;
  // A sync writes the file or directory and its own names to a separate log
  // (btrfs' log tree). All other names wait for the next commit.
  bool syncs_own_names = false;
  // A file's growth joins the journal only when its data has been written back
  // (delayed allocation), so syncing one file does not grow another.
  bool delayed_size = false;
  // Data that extends a file is durable before its new size is.
  bool data_before_size = false;
  // Replacing a file by rename, or by truncation to zero and rewriting, forces
  // the new data before that journal commit (auto_da_alloc). Not for files
  // above kForcedBytesMax, for which it is only a best effort.
  bool replace_forces_data = false;
  // A size that survived without its data may show stale bytes, not zeros.
  bool stale_tail = false;
  // New bytes never replace old ones in place, so an overwrite needs free
  // space.
  bool copies_on_write = false;
  // Damaged file data is detected: reads return an error, never wrong bytes.
  bool checksummed = false;
  // An overwrite of an aligned block of this many bytes is atomic. 0: the block
  // is a logical sector.
  std::uint32_t atomic_bytes = 0;
  SyncFailure sync_failure = SyncFailure::kCleanButLost;
  Nanos expire = 30 * kSecond;  // written back when dirty for longer
  Nanos flusher_wake = 5 * kSecond;
};

// kNotFound if there is no such profile.
absl::StatusOr<DiskProfile> FindDiskProfile(Slice name);
// In the order of README.md: ext4-ordered first.
std::vector<std::string> DiskProfileNames();

}  // namespace wringer::sim

#endif  // WR_SIM_DISK_PROFILE_H_
