#include "sim/world/disk/sim_file_system.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace wringer::sim {

absl::Status DiskView::CheckValid(Slice call) const {
  if (IsValid()) [[likely]] {
    disk->ApplyCompletions();
    return absl::OkStatus();
  }
  caller->RecordDefect(absl::StrCat("disk: ", call));
  return absl::UnavailableError(
      absl::StrCat(call, " by an incarnation that is dead"));
}

absl::Status DiskView::WaitUntil(Nanos at) const {
  if (at > disk->now()) {
    caller->WaitUntil(at, disk->device().requests());
    if (disk->mount_number() != mount_number) {
      return absl::UnavailableError("the disk was mounted again meanwhile");
    }
  }
  disk->ApplyCompletions();
  return absl::OkStatus();
}

absl::Status DiskView::BlockIfHangInjected(DiskOp op, Slice path) const {
  const IoFault* fault = disk->faults_.CheckHang(op, path);
  if (fault == nullptr) return absl::OkStatus();
  const std::uint64_t id = fault->id.value();
  caller->BlockUntilKilled();
  return absl::UnavailableError(
      absl::StrCat("a call on ", path, " never returns (fault ", id, ")"));
}

void DiskView::ChargeCpu(std::uint64_t pages) const {
  const DiskOptions& options = disk->options();
  caller->Charge(options.cpu_per_call +
                 options.cpu_per_page * static_cast<Nanos>(pages));
}

SimFileSystem::SimFileSystem(SimDisk* disk, std::unique_ptr<DiskCaller> caller)
    : view_(std::make_shared<DiskView>()) {
  view_->disk = disk;
  view_->caller = std::move(caller);
  view_->mount_number = disk->mount_number();
}

// Runs the checks before a change of a name. Waits while the disk is stalled.
absl::Status SimFileSystem::BeginChange(Slice call, Slice path) {
  WR_RETURN_IF_ERROR(view_->CheckValid(call));
  if (view_->admitted) return absl::OkStatus();
  view_->ChargeCpu(0);
  SimDisk& disk = *view_->disk;
  WR_RETURN_IF_ERROR(view_->BlockIfHangInjected(DiskOp::kMetadata, path));
  WR_RETURN_IF_ERROR(view_->WaitUntil(disk.device_.stalled_until()));
  if (disk.read_only_) {
    return absl::UnavailableError(
        absl::StrCat(call, " ", path, ": read-only file system"));
  }
  if (const IoFault* fault = disk.faults_.Check(DiskOp::kMetadata, path)) {
    return absl::UnavailableError(absl::StrCat(
        call, " ", path, ": I/O error (fault ", fault->id.value(), ")"));
  }
  return absl::OkStatus();
}

// Reading an inode or a directory may fail, too. The caller then cannot know
// whether the file exists.
absl::Status SimFileSystem::BeginLookup(Slice call, Slice path) {
  if (view_->admitted) return absl::OkStatus();
  WR_RETURN_IF_ERROR(view_->BlockIfHangInjected(DiskOp::kLookup, path));
  const IoFault* fault = view_->disk->faults_.Check(DiskOp::kLookup, path);
  if (fault == nullptr) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      call, " ", path, ": I/O error (fault ", fault->id.value(), ")"));
}

absl::Status SimFileSystem::CheckSpace(Slice call,
                                       const FileTree::PathEntry& place,
                                       bool new_inode) const {
  SimDisk& disk = *view_->disk;
  if (view_->admitted) return absl::OkStatus();
  if (place.target != nullptr || disk.FreePages() > 0) return absl::OkStatus();
  if (!new_inode &&
      !DirectoryMustGrow(place.directory->name_bytes, place.name)) {
    return absl::OkStatus();
  }
  ++disk.stats_.no_space_errors;
  return absl::ResourceExhaustedError(
      absl::StrCat(call, " ", place.name, ": no space left on device"));
}

absl::Status SimFileSystem::AdmitName(Slice path, Slice old_path,
                                      bool needs_space) {
  WR_RETURN_IF_ERROR(BeginChange("change", old_path));
  if (!needs_space) return absl::OkStatus();
  return CheckSpace(path, FileTree::PathEntry(), /*new_inode=*/true);
}

absl::StatusOr<Inode*> SimFileSystem::CreateFile(
    Slice path, const FileTree::PathEntry& place) {
  SimDisk& disk = *view_->disk;
  WR_RETURN_IF_ERROR(CheckSpace("create", place, true));
  Inode& inode = disk.tree_.Create(false);
  inode.path = std::string(path);
  const UnitSeq seq = disk.TakeSeq(1);
  disk.tree_.Add(*place.directory, place.name, inode, seq);
  disk.UpdateTraceHash(seq, inode, 0, place.name);
  disk.OnNameChanged();
  return &inode;
}

absl::StatusOr<std::unique_ptr<env::File>> SimFileSystem::Open(
    Slice path, const env::OpenOptions& options) {
  WR_RETURN_IF_ERROR(view_->CheckValid("Open"));
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(FileTree::PathEntry place, disk.tree_.ResolveEntry(path));
  const bool changes =
      (place.target == nullptr && options.create) || options.truncate;
  if (changes) {
    WR_RETURN_IF_ERROR(BeginChange("open", path));
    WR_ASSIGN_OR_RETURN(place, disk.tree_.ResolveEntry(path));
  } else {
    WR_RETURN_IF_ERROR(BeginLookup("open", path));
    view_->ChargeCpu(0);
  }
  if (place.target == nullptr) {
    if (!options.create) {
      return absl::NotFoundError(absl::StrCat("no such file: ", path));
    }
    WR_ASSIGN_OR_RETURN(place.target, CreateFile(path, place));
  } else if (options.create && options.exclusive) {
    return absl::AlreadyExistsError(absl::StrCat("exists: ", path));
  } else if (place.target->is_directory) {
    return absl::InvalidArgumentError(absl::StrCat("a directory: ", path));
  } else if (options.truncate) {
    if (options.read_only) {
      return absl::InvalidArgumentError("truncate of a read-only open");
    }
    disk.SetSize(*place.target, 0);
  }
  return std::unique_ptr<env::File>(
      std::make_unique<SimFile>(view_, place.target, options));
}

absl::Status SimFileSystem::Remove(Slice path) {
  WR_RETURN_IF_ERROR(BeginChange("remove", path));
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(const FileTree::PathEntry place,
                      disk.tree_.ResolveEntry(path));
  if (place.target == nullptr) {
    return absl::NotFoundError(absl::StrCat("no such file: ", path));
  }
  if (place.target->is_directory && !place.target->entries.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("directory is not empty: ", path));
  }
  const UnitSeq seq = disk.TakeSeq(1);
  disk.UpdateTraceHash(seq, *place.target, 1, place.name);
  if (disk.on_remove_) disk.on_remove_(place.target->path);
  disk.tree_.Remove(*place.directory, place.name, seq);
  disk.OnNameChanged();
  return absl::OkStatus();
}

absl::Status SimFileSystem::CheckRename(const FileTree::PathEntry& from,
                                        const FileTree::PathEntry& to) const {
  if (from.target == nullptr) {
    return absl::NotFoundError(absl::StrCat("no such file: ", from.name));
  }
  if (from.target->is_directory &&
      view_->disk->tree_.IsBelow(*to.directory, *from.target)) {
    return absl::InvalidArgumentError("rename of a directory into itself");
  }
  if (to.target == nullptr || to.target == from.target) return absl::OkStatus();
  if (to.target->is_directory != from.target->is_directory) {
    return absl::InvalidArgumentError("rename between a file and a directory");
  }
  if (to.target->is_directory && !to.target->entries.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("directory is not empty: ", to.name));
  }
  return absl::OkStatus();
}

absl::Status SimFileSystem::Rename(Slice from, Slice to) {
  WR_RETURN_IF_ERROR(BeginChange("rename", from));
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(const FileTree::PathEntry source,
                      disk.tree_.ResolveEntry(from));
  WR_ASSIGN_OR_RETURN(const FileTree::PathEntry target,
                      disk.tree_.ResolveEntry(to));
  WR_RETURN_IF_ERROR(CheckRename(source, target));
  if (source.target == target.target) return absl::OkStatus();
  WR_RETURN_IF_ERROR(CheckSpace("rename to", target, false));
  const bool replaces =
      target.target != nullptr && !source.target->is_directory;
  const UnitSeq seq = disk.TakeSeq(1);
  disk.UpdateTraceHash(seq, *source.target, 2, target.name);
  disk.tree_.Rename(source, target, seq);
  source.target->path = std::string(to);
  if (source.target->is_directory) disk.tree_.RecomputePaths();
  if (replaces) disk.FlushReplacement(*source.target);
  disk.OnNameChanged();
  return absl::OkStatus();
}

absl::Status SimFileSystem::Link(Slice from, Slice to) {
  WR_RETURN_IF_ERROR(BeginChange("link", to));
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(Inode * inode, disk.tree_.Resolve(from));
  if (inode->is_directory) {
    return absl::InvalidArgumentError(absl::StrCat("a directory: ", from));
  }
  return AddName(*inode, to);
}

absl::Status SimFileSystem::AddName(Inode& inode, Slice path) {
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(const FileTree::PathEntry place,
                      disk.tree_.ResolveEntry(path));
  if (place.target != nullptr) {
    return absl::AlreadyExistsError(absl::StrCat("exists: ", path));
  }
  WR_RETURN_IF_ERROR(CheckSpace("link", place, false));
  const UnitSeq seq = disk.TakeSeq(1);
  disk.UpdateTraceHash(seq, inode, 3, place.name);
  disk.tree_.Add(*place.directory, place.name, inode, seq);
  disk.OnNameChanged();
  return absl::OkStatus();
}

absl::Status SimFileSystem::Exchange(Slice a, Slice b) {
  WR_RETURN_IF_ERROR(BeginChange("exchange", a));
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(const FileTree::PathEntry first,
                      disk.tree_.ResolveEntry(a));
  WR_ASSIGN_OR_RETURN(const FileTree::PathEntry second,
                      disk.tree_.ResolveEntry(b));
  if (first.target == nullptr || second.target == nullptr) {
    return absl::NotFoundError(absl::StrCat("exchange of ", a, " and ", b));
  }
  if (first.target == second.target) return absl::OkStatus();
  if (disk.tree_.IsBelow(*second.directory, *first.target) ||
      disk.tree_.IsBelow(*first.directory, *second.target)) {
    return absl::InvalidArgumentError("exchange of a directory and its own");
  }
  const UnitSeq seq = disk.TakeSeq(1);
  disk.UpdateTraceHash(seq, *first.target, 5, second.name);
  disk.tree_.Exchange(first, second, seq);
  first.target->path = std::string(b);
  second.target->path = std::string(a);
  if (first.target->is_directory || second.target->is_directory) {
    disk.tree_.RecomputePaths();
  }
  disk.OnNameChanged();
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<SimFile>> SimFileSystem::CreateUnnamed() {
  WR_RETURN_IF_ERROR(BeginChange("create", "a file without a name"));
  Inode& inode = view_->disk->tree_.Create(false);
  inode.path = "a file without a name";
  return std::make_unique<SimFile>(view_, &inode, env::OpenOptions());
}

absl::Status SimFileSystem::LinkFile(const SimFile& file, Slice path) {
  WR_RETURN_IF_ERROR(BeginChange("link", path));
  WR_RETURN_IF_ERROR(AddName(*file.inode_, path));
  file.inode_->path = std::string(path);
  return absl::OkStatus();
}

absl::Status SimFileSystem::MoveIn(const SimFile& file, Slice path) {
  WR_RETURN_IF_ERROR(BeginChange("rename to", path));
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(const FileTree::PathEntry place,
                      disk.tree_.ResolveEntry(path));
  if (place.target == nullptr) return LinkFile(file, path);
  if (place.target->is_directory) {
    return absl::InvalidArgumentError(absl::StrCat("a directory: ", path));
  }
  Inode& inode = *file.inode_;
  const UnitSeq seq = disk.TakeSeq(1);
  disk.UpdateTraceHash(seq, inode, 2, place.name);
  disk.tree_.Add(*place.directory, place.name, inode, seq);
  inode.path = std::string(path);
  disk.FlushReplacement(inode);
  disk.OnNameChanged();
  return absl::OkStatus();
}

absl::Status SimFileSystem::SetAttributes(Slice path, std::string attributes) {
  WR_RETURN_IF_ERROR(BeginChange("change attributes", path));
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(Inode * inode, disk.tree_.Resolve(path));
  if (inode->attributes == attributes) return absl::OkStatus();
  const UnitSeq seq = disk.TakeSeq(1);
  if (disk.tree_.SetAttributes(*inode, std::move(attributes), seq)) {
    disk.OnNameChanged();
  }
  return absl::OkStatus();
}

absl::Status SimFileSystem::MakeDirectory(Slice path) {
  WR_RETURN_IF_ERROR(BeginChange("mkdir", path));
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(const FileTree::PathEntry place,
                      disk.tree_.ResolveEntry(path));
  if (place.target != nullptr) {
    return absl::AlreadyExistsError(absl::StrCat("exists: ", path));
  }
  WR_RETURN_IF_ERROR(CheckSpace("mkdir", place, true));
  Inode& inode = disk.tree_.Create(true);
  inode.path = std::string(path);
  const UnitSeq seq = disk.TakeSeq(1);
  disk.tree_.Add(*place.directory, place.name, inode, seq);
  disk.UpdateTraceHash(seq, inode, 4, place.name);
  disk.OnNameChanged();
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> SimFileSystem::List(Slice path) {
  WR_RETURN_IF_ERROR(view_->CheckValid("List"));
  WR_RETURN_IF_ERROR(BeginLookup("list", path));
  WR_ASSIGN_OR_RETURN(const Inode* inode, view_->disk->tree_.Resolve(path));
  if (!inode->is_directory) {
    return absl::InvalidArgumentError(absl::StrCat("not a directory: ", path));
  }
  view_->ChargeCpu(0);
  std::vector<std::string> names;
  for (const auto& [name, id] : inode->entries) names.push_back(name);
  return names;
}

absl::StatusOr<env::FileStat> SimFileSystem::Stat(Slice path) {
  WR_RETURN_IF_ERROR(view_->CheckValid("Stat"));
  WR_RETURN_IF_ERROR(BeginLookup("stat", path));
  WR_ASSIGN_OR_RETURN(const Inode* inode, view_->disk->tree_.Resolve(path));
  view_->ChargeCpu(0);
  env::FileStat stat;
  stat.size = inode->bytes.size();
  stat.is_directory = inode->is_directory;
  return stat;
}

absl::Status SimFileSystem::SyncDirectory(Slice path) {
  return SyncDirectoryUpTo(path, ~UnitSeq{0});
}

absl::Status SimFileSystem::SyncDirectoryUpTo(Slice path, UnitSeq upto) {
  WR_RETURN_IF_ERROR(BeginChange("sync", path));
  SimDisk& disk = *view_->disk;
  WR_ASSIGN_OR_RETURN(Inode * inode, disk.tree_.Resolve(path));
  if (!inode->is_directory) {
    return absl::InvalidArgumentError(absl::StrCat("not a directory: ", path));
  }
  // Like an fsync on a newly opened directory: returns the failure of this
  // sync, or an earlier failure that was not reported to any caller.
  const std::uint64_t heard =
      inode->error_seen ? inode->error_seq : inode->error_seq - 1;
  ++inode->open_count;
  const absl::Status waited =
      view_->WaitUntil(disk.StartDirectorySync(*inode, upto));
  if (!waited.ok()) return waited;
  const bool failed = inode->error_seq != heard;
  inode->error_seen = true;
  const std::uint64_t fault = inode->error_fault.value();
  disk.tree_.Close(*inode);
  if (!failed) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("sync ", path, ": I/O error (fault ", fault, ")"));
}

std::uint64_t SimFileSystem::FreeBytes() const {
  SimDisk* const disk = view_->disk;
  // A node refuses writes if it finds too little free space. Then no file call
  // fails, although the full disk affects the node. So count this call as an
  // error, to record the effect of the fault.
  constexpr std::uint64_t kUsualReserve = 16 << 20;
  if (disk->filler_bytes_ > 0 && disk->free_bytes() < kUsualReserve)
    ++disk->stats_.no_space_errors;
  return disk->free_bytes();
}

env::DeviceInfo SimFileSystem::Device() const {
  const DeviceOptions& device = view_->disk->options().device;
  env::DeviceInfo info;
  info.logical_sector = device.logical_sector;
  info.physical_sector = device.physical_sector;
  info.power_safe_overwrite = device.power_safe_overwrite;
  info.atomic_write_max = device.atomic_write_max;
  info.safe_append = view_->disk->options().profile.total_order;
  return info;
}

}  // namespace wringer::sim
