// Replays a recorded program on the virtual disk, operation by operation. After
// each operation, the disk can list the states that a power loss could leave.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_REPLAY_H_
#define WR_SIM_CRASHCHECK_PROGRAM_REPLAY_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/crashcheck/tracer/recording.h"
#include "sim/disk/untimed_disk.h"

namespace wringer::sim {

class Replay {
 public:
  // `profile`: see sim/disk/README.md. A power loss tears writes at multiples
  // of `tear_bytes`. The file system commits everything after `commit`
  // operations, by itself; 0: never. kNotFound if there is no such profile.
  // REQUIRES: `recording` outlives this object.
  static absl::StatusOr<std::unique_ptr<Replay>> Start(
      const Recording& recording, const std::string& profile,
      std::uint32_t tear_bytes, std::size_t commit = 0);

  // Carries out the next operation. REQUIRES: !at_end().
  absl::Status Step();
  bool at_end() const { return done_ == recording_.operations.size(); }
  // Number of operations so far.
  std::size_t done() const { return done_; }
  // Calls Step until `done` operations are done.
  absl::Status RunUntil(std::size_t done);

  // A new name of a file on btrfs that the sync of another file made durable.
  // `synced`, `named` and `written` are indexes of operations.
  struct LoggedName {
    FileNumber file = 0;
    std::size_t synced = 0;   // the earlier sync of the file itself
    std::size_t named = 0;    // the new name
    std::size_t written = 0;  // the sync of the other file
  };
  // In order. A commit between `synced` and `named` would have kept the name
  // from becoming durable.
  const std::vector<LoggedName>& written_names() const {
    return written_names_;
  }

  // The first sync of a part of a file for which the disk made more durable
  // than that part. Null if there is none.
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
  void FailSync(const FileOperation& op, UnitSeq upto);
  void NoteForLog(const FileOperation& op);
  void WriteLog(std::size_t covers);

  const Recording& recording_;
  const std::size_t commit_;
  UntimedDisk disk_;
  std::unique_ptr<SimFileSystem> files_;
  // All files of the recording stay open, with or without a name.
  absl::btree_map<FileNumber, std::unique_ptr<SimFile>> open_;
  absl::btree_set<FileNumber> partly_synced_;  // at any time of the recording
  const FileOperation* widened_sync_ = nullptr;
  std::size_t done_ = 0;
  std::vector<UnitSeq> changes_;  // last change of each operation
  // For btrfs: the files that are unchanged since their last sync, with the
  // index of that sync; and their later names, which any sync makes durable.
  absl::btree_map<FileNumber, std::size_t> synced_;
  std::vector<LoggedName> logged_names_;
  std::vector<LoggedName> written_names_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_REPLAY_H_
