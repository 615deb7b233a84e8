#include "sim/crashcheck/program/replay.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace wringer::sim {
namespace {

using Kind = FileOperation::Kind;

constexpr std::size_t kSectorBytes = 512;

// Whether `op` changes the file or directory that has the number `file` and,
// after `op`, the name `path`.
bool ChangesFileOrPath(const FileOperation& op, FileNumber file,
                       const std::string& path) {
  if (op.file == file) return file != 0 && op.kind != Kind::kClose;
  if (!op.changes_name()) return false;
  return ParentDirectoryOf(op.path) == path ||
         (!op.new_path.empty() && ParentDirectoryOf(op.new_path) == path) ||
         (op.kind == Kind::kExchange && op.path == path);
}

// Returns the name that `path` had before `op`. It differs if `op` renamed a
// directory that contains `path`.
std::string PathBefore(const FileOperation& op, const std::string& path) {
  if (op.new_path.empty()) return path;
  if (absl::StartsWith(path, op.new_path + "/")) {
    return op.path + path.substr(op.new_path.size());
  }
  const bool exchanged =
      op.kind == Kind::kExchange && absl::StartsWith(path, op.path + "/");
  return exchanged ? op.new_path + path.substr(op.path.size()) : path;
}

// Linux may write only the first pages of a long append, and then store this
// smaller size. Trying every page boundary would give too many states, so the
// replay divides the new bytes [low, high) of a file only at the first, the
// middle and the last one. Returns the first of them after `at`, or `high`.
std::uint64_t NextPartialSize(std::uint64_t low, std::uint64_t high,
                              std::uint64_t at) {
  const std::uint64_t first = low / kPageBytes + 1;
  const std::uint64_t last = (high - 1) / kPageBytes;
  if (first > last) return high;
  for (const std::uint64_t page : {first, (first + last) / 2, last}) {
    if (page * kPageBytes > at) return page * kPageBytes;
  }
  return high;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Replay>> Replay::Start(
    const Recording& recording, const std::string& profile,
    std::size_t commit) {
  WR_ASSIGN_OR_RETURN(DiskOptions options, MakeDiskOptions(profile, "perfect"));
  options.seed = 1;
  options.tear_bytes = 4096;
  options.capacity_bytes = std::uint64_t{1} << 44;
  // Neither a timer nor a full cache starts a write-back, so a crash may lose
  // everything that the program did not sync.
  options.writes_in_background = false;
  options.cache_bytes = std::uint64_t{1} << 42;
  // btrfs restores the old bytes after a failed sync. Do not simulate that,
  // because the replay would then differ from what the program saw.
  options.profile.sync_failure = SyncFailure::kCleanButLost;
  options.profile.dirty_expire_time = options.profile.flusher_interval =
      365 * 24 * 3600 * kSecond;
  std::unique_ptr<Replay> replay(new Replay(recording, options, commit));
  // `already_durable` operations fill a file that the program synced elsewhere
  // and then moved into the directory. Apply them now, so that the sync at the
  // end of the setup makes them durable. A sync at their position in the
  // recording would also make file names durable that the program did not sync.
  for (const FileOperation& op : recording.operations) {
    if (op.already_durable) WR_RETURN_IF_ERROR(replay->Apply(op));
  }
  return replay;
}

Replay::Replay(const Recording& recording, const DiskOptions& options,
               std::size_t commit)
    : recording_(recording),
      auto_commit_after_(commit),
      disk_(options),
      files_(disk_.Mount()) {
  for (const FileOperation& op : recording.operations) {
    if (!op.synced_range.is_whole()) partly_synced_.insert(op.file);
  }
}

absl::Status Replay::RunUntil(std::size_t done) {
  while (operations_done_ < done) WR_RETURN_IF_ERROR(Step());
  return absl::OkStatus();
}

std::size_t Replay::OperationOf(UnitSeq change) const {
  return std::size_t(absl::c_lower_bound(last_change_by_op_, change) -
                     last_change_by_op_.begin());
}

absl::Status Replay::Step() {
  if (auto_commit_after_ != 0 && operations_done_ == auto_commit_after_) {
    disk().SyncAll(disk().last_change());
    last_sync_by_file_.clear();
    logged_names_.clear();
  }
  const FileOperation& op = recording_.operations[operations_done_];
  const absl::Status applied =
      op.already_durable ? absl::OkStatus() : Apply(op);
  if (!applied.ok()) {
    return absl::DataLossError(absl::StrCat("operation ", operations_done_ + 1,
                                            ", ", Describe(op), ": ",
                                            applied.message()));
  }
  last_change_by_op_.push_back(disk().last_change());
  if (disk().options().profile.syncs_own_names) UpdateBtrfsLog(op);
  ++operations_done_;
  return absl::OkStatus();
}

// A btrfs *commit* makes all changes durable. If a file was synced since the
// last commit, btrfs adds the new names of this file to a log. The next sync of
// any file writes that whole log, and so makes these names durable
// (btrfs_log_new_name in fs/btrfs/tree-log.c).
void Replay::UpdateBtrfsLog(const FileOperation& op) {
  if (op.kind == Kind::kWrite || op.kind == Kind::kResize) {
    last_sync_by_file_.erase(op.file);
  } else if (op.kind == Kind::kLink || op.kind == Kind::kRename) {
    const auto synced = last_sync_by_file_.find(op.file);
    if (synced == last_sync_by_file_.end()) return;
    logged_names_.push_back({op.file, synced->second, operations_done_, 0});
  } else if (op.kind == Kind::kSyncAll ||
             (op.kind == Kind::kFailedSync && op.file == 0)) {
    last_sync_by_file_.clear();  // this is a commit
    logged_names_.clear();
  } else if (op.is_sync()) {
    FlushBtrfsLog(op.covered_operations);
    if (op.kind != Kind::kSyncDirectory)
      last_sync_by_file_[op.file] = operations_done_;
  }
}

void Replay::FlushBtrfsLog(std::size_t covers) {
  std::erase_if(logged_names_, [&](const BtrfsLoggedName& name) {
    if (name.naming_index >= covers) return false;
    const auto found = open_files_.find(name.file);
    if (found != open_files_.end()) {
      (void)found->second->SyncUpTo(last_change_by_op_[name.naming_index],
                                    true);
    }
    persisted_names_.push_back(name);
    persisted_names_.back().other_sync_index = operations_done_;
    return true;
  });
}

absl::Status Replay::Apply(const FileOperation& op) {
  if (op.is_sync() || op.kind == Kind::kFailedSync) return ApplySync(op);
  SimFile* file = nullptr;
  if (const auto found = open_files_.find(op.file);
      found != open_files_.end()) {
    file = found->second.get();
  }
  switch (op.kind) {
    case Kind::kCreate: {
      WR_ASSIGN_OR_RETURN(auto created, files_->CreateUnnamed());
      created->SetAttributes(op.data);
      open_files_[op.file] = std::move(created);
      return absl::OkStatus();
    }
    case Kind::kMakeDirectory:
      WR_RETURN_IF_ERROR(files_->MakeDirectory(op.path));
      return files_->SetAttributes(op.path, op.data);
    case Kind::kRename:
      return files_->Rename(op.path, op.new_path);
    case Kind::kExchange:
      return files_->Exchange(op.path, op.new_path);
    case Kind::kRemove:
      return files_->Remove(op.path);
    case Kind::kAck:
      return absl::OkStatus();
    case Kind::kAttributes:
      if (file == nullptr) return files_->SetAttributes(op.path, op.data);
      file->SetAttributes(op.data);
      return absl::OkStatus();
    default:
      break;
  }
  if (file == nullptr) return absl::NotFoundError("unknown file");
  if (op.moved_in) return files_->MoveIn(*file, op.path);
  if (op.kind == Kind::kLink) return files_->LinkFile(*file, op.path);
  if (op.kind == Kind::kWrite) return Write(op, file);
  if (op.kind == Kind::kResize) return file->Truncate(op.offset);
  file->NoteClosed();
  return absl::OkStatus();
}

// A direct write bypasses the page cache, so a power loss may tear it at any
// sector. But it does not change the size of the file after each sector.
absl::Status Replay::Write(const FileOperation& op, SimFile* file) {
  const std::uint64_t end = op.offset + op.data.size();
  const std::uint64_t new_from = std::max(op.offset, file->Size());
  // The virtual disk cannot sync a part of a write. So if the program syncs
  // only some pages of this file, write each page separately.
  const bool by_page = partly_synced_.contains(op.file) && end <= file->Size();
  for (std::size_t at = 0, step = 0; at < op.data.size(); at += step) {
    const std::uint64_t offset = op.offset + at;
    step = op.direct && offset < new_from ? kSectorBytes
           : by_page ? kPageBytes - offset % kPageBytes
                     : NextPartialSize(new_from, end, offset) - offset;
    WR_RETURN_IF_ERROR(
        file->ReplayWrite(offset, Slice(op.data).substr(at, step), op.direct));
  }
  return absl::OkStatus();
}

// Whether the file or directory of `sync` has a change that is not durable yet.
// Without such a change, a real fsync may skip the journal commit, so the names
// of other files can still be lost. The virtual disk always commits, so the
// caller must handle this case.
bool Replay::HasUnsyncedChange(const FileOperation& sync) {
  const auto& all = recording_.operations;
  // Try the operations since the last sync first, because PendingUnits is slow.
  for (std::size_t i = sync.covered_operations; i > 0 && !all[i - 1].is_sync();
       --i) {
    if (ChangesFileOrPath(all[i - 1], sync.file, sync.path)) return true;
  }
  const std::vector<CrashUnit> units = disk().PendingUnits();
  std::string path = sync.path;
  for (auto unit = units.rbegin(); unit != units.rend(); ++unit) {
    const std::size_t i = OperationOf(unit->seq);
    if (i < sync.covered_operations &&
        ChangesFileOrPath(all[i], sync.file, path))
      return true;
    path = PathBefore(all[i], path);
  }
  return false;
}

absl::Status Replay::ApplySync(const FileOperation& op) {
  const UnitSeq upto = op.covered_operations == 0
                           ? 0
                           : last_change_by_op_[op.covered_operations - 1];
  if (op.kind == Kind::kSyncAll) {
    disk().SyncAll(upto);
    return absl::OkStatus();
  }
  if (op.kind == Kind::kSyncDirectory) {
    // On XFS, the sync of an unchanged directory does nothing. On ext4, it
    // still commits the journal.
    if (disk().options().profile.name == "xfs-like" && !HasUnsyncedChange(op)) {
      return absl::OkStatus();
    }
    return files_->SyncDirectoryUpTo(op.path, upto);
  }
  if (op.kind == Kind::kFailedSync) {
    FailSync(op, upto);
    return absl::OkStatus();
  }
  const auto found = open_files_.find(op.file);
  if (found == open_files_.end()) return absl::NotFoundError("unknown file");
  SimFile& file = *found->second;
  const auto [low, high] = op.synced_range;
  if (widened_sync_ == nullptr && file.SyncExceedsRange(upto, low, high))
    widened_sync_ = &op;
  const bool full = op.kind == Kind::kSync && HasUnsyncedChange(op);
  return file.SyncUpTo(upto, full, low, high);
}

void Replay::FailSync(const FileOperation& op, UnitSeq upto) {
  IoFault fault;
  fault.op = DiskOp::kSync;
  fault.count = 0;
  const IoFaultId id = disk().AddFault(fault);
  for (const auto& [number, file] : open_files_) {
    if (op.file == 0 || op.file == number) (void)file->SyncUpTo(upto, true);
  }
  disk().RemoveFault(id);
  // Only the data is lost. The file system's journal is in other sectors, so
  // changes of names still become durable.
  if (op.file == 0) disk().SyncAll(upto);
}

}  // namespace wringer::sim
