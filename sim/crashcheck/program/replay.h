// Replays a recorded program on the virtual disk, operation by operation. After
// each operation, the disk can list the states that a power loss could leave.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_REPLAY_H_
#define WR_SIM_CRASHCHECK_PROGRAM_REPLAY_H_

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/linux/tracer/recording.h"
#include "sim/world/disk/untimed_disk.h"

namespace wringer::sim {

class Replay {
 public:
  // For `profile`, see sim/world/disk/README.md. A power loss tears writes at
  // multiples of 4 KiB. If `commit` is not 0, the file system makes
  // everything durable after that many operations, without a sync call. Returns
  // kNotFound for an unknown profile. REQUIRES: `recording` outlives this
  // object.
  static absl::StatusOr<std::unique_ptr<Replay>> Start(
      const Recording& recording, const std::string& profile,
      std::size_t commit = 0);

  // Carries out the next operation. REQUIRES: !at_end().
  absl::Status Step();
  bool at_end() const {
    return operations_done_ == recording_.operations.size();
  }
  // Number of operations so far.
  std::size_t operations_done() const { return operations_done_; }
  // Calls Step until `done` operations are done.
  absl::Status RunUntil(std::size_t done);

  // On btrfs, a file's new name that became durable because another file was
  // synced. `own_sync_index`, `naming_index` and `other_sync_index` are indexes
  // of operations.
  struct BtrfsLoggedName {
    FileNumber file = 0;
    std::size_t own_sync_index = 0;    // the earlier sync of the file itself
    std::size_t naming_index = 0;      // the new name
    std::size_t other_sync_index = 0;  // the sync of the other file
  };
  // Returns these names in the order in which they became durable. A program
  // cannot rely on them: if btrfs had made everything durable (a commit)
  // between `own_sync_index` and `naming_index`, the name would have stayed
  // unsynced.
  const std::vector<BtrfsLoggedName>& persisted_names() const {
    return persisted_names_;
  }

  // Returns the first sync of a byte range for which the virtual disk also made
  // bytes outside this range durable. Returns null if there is none.
  const FileOperation* widened_sync() const { return widened_sync_; }

  SimDisk& disk() { return disk_.disk(); }
  // The index of the operation that made `change`.
  std::size_t OperationOf(UnitSeq change) const;

 private:
  Replay(const Recording& recording, const DiskOptions& options,
         std::size_t commit);
  absl::Status Apply(const FileOperation& op);
  absl::Status Write(const FileOperation& op, SimFile* file);
  absl::Status ApplySync(const FileOperation& op);
  bool HasUnsyncedChange(const FileOperation& sync);
  void FailSync(const FileOperation& op, UnitSeq upto);
  void UpdateBtrfsLog(const FileOperation& op);
  void FlushBtrfsLog(std::size_t covers);

  const Recording& recording_;
  const std::size_t auto_commit_after_;
  UntimedDisk disk_;
  std::unique_ptr<SimFileSystem> files_;
  // All files of the recording stay open, with or without a name.
  std::map<FileNumber, std::unique_ptr<SimFile>> open_files_;
  std::set<FileNumber> partly_synced_;  // files ever synced in part
  const FileOperation* widened_sync_ = nullptr;
  std::size_t operations_done_ = 0;
  std::vector<UnitSeq> last_change_by_op_;  // last change of each operation
  // For btrfs. last_sync_by_file_ maps each file that is unchanged since its
  // last sync to the index of that sync. logged_names_ has the new names that
  // these files got since then; any sync makes these names durable.
  std::map<FileNumber, std::size_t> last_sync_by_file_;
  std::vector<BtrfsLoggedName> logged_names_;
  std::vector<BtrfsLoggedName> persisted_names_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_REPLAY_H_
