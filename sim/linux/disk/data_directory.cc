#include "sim/linux/disk/data_directory.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/state_directory.h"

namespace wringer::sim::guest {
namespace {

using OperationKind = FileOperation::Kind;

// The real times of the tmpfs must not reach the disk. Their places keep the
// origin of the file.
std::string AttributesWithOrigin(Slice packed, const FileOrigin& origin) {
  FileAttributes attributes = UnpackAttributes(packed);
  attributes.modified_ns = origin.created;
  attributes.change_count = 0;
  attributes.file = origin.inode;
  return PackAttributes(attributes);
}

}  // namespace

// On a fiber it waits for the disk. ApplyRecordedOperations runs on none, and
// there it only notes until when the guest's thread must wait afterwards.
class DataDirectory::Caller final : public DiskCaller {
 public:
  void SetCurrentNode(NodeRuntime* runtime) {
    latest_ = runtime;
    if (std::ranges::count(users_, runtime) == 0) users_.push_back(runtime);
  }

  void WaitUntil(Nanos at, std::uint64_t op) override {
    NodeRuntime& runtime = RunningNode();
    if (runtime.self() == env::FiberId{}) {
      wait_until_ = std::max(wait_until_, at);
    } else {
      runtime.BlockUntil(at, EventKind::kDisk, op);
    }
  }
  void BlockUntilKilled() override {
    for (NodeRuntime& runtime = RunningNode(); runtime.alive();) runtime.Park();
  }
  void Charge(Nanos cpu) override { RunningNode().Charge(cpu); }
  bool IsAlive() const override { return RunningNode().alive(); }
  // A request that begins after its process was killed is no defect.
  void RecordDefect(Slice) override {}

  Nanos TakePendingWait() { return std::exchange(wait_until_, 0); }

 private:
  // A request goes on while other nodes use the disk.
  NodeRuntime& RunningNode() const {
    for (NodeRuntime* user : users_) {
      if (user->self() != env::FiberId{}) return *user;
    }
    return *latest_;
  }

  std::vector<NodeRuntime*> users_;
  NodeRuntime* latest_ = nullptr;
  Nanos wait_until_ = 0;
};

DataDirectory::DataDirectory(const std::string& directory, SimDisk* disk,
                             NodeRuntime* runtime, FileTimes* times)
    : disk_(disk),
      mount_id_(disk->mount_number()),
      runtime_(runtime),
      modification_times_(*times),
      mirror_(directory, &recording_),
      reader_(&mirror_, /*acks=*/"", /*printed=*/nullptr) {
  auto caller = std::make_unique<Caller>();
  caller_ = caller.get();
  caller_->SetCurrentNode(runtime);
  file_system_ = std::make_shared<SimFileSystem>(disk, std::move(caller));
}

absl::StatusOr<std::unique_ptr<DataDirectory>> DataDirectory::Mount(
    const std::string& directory, SimDisk* disk, NodeRuntime* runtime,
    FileTimes* times) {
  const DurableImage image = disk->VisibleImage();
  WR_RETURN_IF_ERROR(WriteState(image, directory));
  std::unique_ptr<DataDirectory> data(
      new DataDirectory(directory, disk, runtime, times));
  WR_RETURN_IF_ERROR(data->mirror_.Import());
  WR_RETURN_IF_ERROR(data->OpenImported(image));
  return data;
}

DataDirectory::~DataDirectory() {
  modification_times_.clear();
  for (const auto& [number, known] : disk_files_) {
    modification_times_[TracedDirectoryMirror::PathOf(mirror_.file(number))] =
        known.modified;
  }
}

void DataDirectory::SetCurrentNode(NodeRuntime* runtime) {
  runtime_ = runtime;
  caller_->SetCurrentNode(runtime);
}

void DataDirectory::Rescan() {
  mirror_.Rescan();
  ApplyRecordedOperations();
}

// The disk already has what the mirror has recorded so far.
absl::Status DataDirectory::OpenImported(const DurableImage& image) {
  for (const FileOperation& op : std::exchange(recording_.operations, {})) {
    if (op.kind == OperationKind::kCreate ||
        op.kind == OperationKind::kMakeDirectory ||
        op.kind == OperationKind::kAttributes) {
      disk_files_[op.file].attributes = op.data;
    } else if (op.kind == OperationKind::kLink) {
      WR_ASSIGN_OR_RETURN(auto file, file_system_->Open(op.path, {}));
      disk_files_[op.file].file.reset(static_cast<SimFile*>(file.release()));
    }
    if (const auto time = modification_times_.find(op.path);
        time != modification_times_.end() && !op.path.empty()) {
      disk_files_[op.file].modified = time->second;
    }
  }
  for (auto& [number, known] : disk_files_) {
    const std::string stored =
        image.Attributes(TracedDirectoryMirror::PathOf(mirror_.file(number)));
    if (stored.empty()) continue;
    const FileAttributes attributes = UnpackAttributes(stored);
    known.origin = {attributes.file, attributes.modified_ns};
    last_inode_ = std::max(last_inode_, attributes.file);
  }
  for (auto& [number, known] : disk_files_) {
    if (known.origin.inode == 0) known.origin.inode = ++last_inode_;
    known.attributes = AttributesWithOrigin(known.attributes, known.origin);
  }
  return absl::OkStatus();
}

std::shared_ptr<SimFile> DataDirectory::FileOf(FileNumber number) const {
  const auto found = disk_files_.find(number);
  return found == disk_files_.end() ? nullptr : found->second.file;
}

std::uint64_t DataDirectory::CutToSpace(const MirrorFile& file,
                                        std::uint64_t offset,
                                        std::uint64_t size) const {
  const std::shared_ptr<SimFile> target = FileOf(file.number);
  return target == nullptr ? size : target->CutToSpace(offset, size);
}

bool DataDirectory::TakeWriteBackFailure() {
  const std::uint64_t failures = disk_->stats().syncs_failed;
  return std::exchange(reported_failures_, failures) != failures;
}

std::string DataDirectory::MismatchReason() const {
  if (!mismatch_reason_.empty()) return mismatch_reason_;
  if (!recording_.untracked_actions.empty())
    return recording_.untracked_actions.front();
  return mirror_.mismatch();
}

// ----------------------------------------------------------------- requests

std::shared_ptr<DiskRequest> DataDirectory::Submit(
    std::function<absl::Status(DiskRequest&)> work) {
  auto request = std::make_shared<DiskRequest>();
  runtime_->Spawn("disk request", [request, work = std::move(work)] {
    const absl::Status status = work(*request);
    request->error = status.ok()                         ? 0
                     : absl::IsResourceExhausted(status) ? ENOSPC
                                                         : EIO;
    request->done = true;
    if (request->on_done) request->on_done();
  });
  return request;
}

std::shared_ptr<DiskRequest> DataDirectory::CheckBeforeWrite(
    const MirrorFile& file, std::uint64_t end) {
  return Submit([target = FileOf(file.number), end](DiskRequest&) {
    return target == nullptr ? absl::OkStatus() : target->Allocate(end);
  });
}

std::shared_ptr<DiskRequest> DataDirectory::CheckBeforeNameChange(
    const TracedSyscall& call, std::string path, std::string old_path) {
  return Submit([files = file_system_, path = std::move(path),
                 old_path = std::move(old_path),
                 needs_space = reader_.NeedsSpace(call)](DiskRequest&) {
    return files->AdmitName(path, old_path, needs_space);
  });
}

std::shared_ptr<DiskRequest> DataDirectory::Read(const MirrorFile& file,
                                                 std::uint64_t offset,
                                                 std::uint64_t n) {
  return Submit([source = FileOf(file.number), offset, n](DiskRequest& read) {
    return source == nullptr ? absl::OkStatus()
                             : source->ReadAt(offset, n, &read.bytes);
  });
}

std::function<absl::Status()> DataDirectory::MakeSyncTask(
    const FileOperation& op) {
  if (op.kind == OperationKind::kSyncDirectory) {
    return [files = file_system_, path = op.path] {
      // Another thread may have removed the directory since the call.
      const absl::Status status = files->SyncDirectory(path);
      return absl::IsNotFound(status) ? absl::OkStatus() : status;
    };
  }

  return [file = FileOf(op.file), range = op.synced_range,
          full = op.kind == OperationKind::kSync, upto = disk_->last_change()] {
    if (file == nullptr) return absl::OkStatus();
    if (range.is_whole()) return full ? file->Sync() : file->DataSync();
    return file->SyncUpTo(upto, full, range.low, range.high);
  };
}

// -------------------------------------------------------------------- calls

bool DataDirectory::BeginSyscall(TracedSyscall* call) {
  const bool needs_end = reader_.Begin(call);
  ApplyRecordedOperations();
  return needs_end;
}

std::shared_ptr<DiskRequest> DataDirectory::EndSyscall(
    const TracedSyscall& call, std::int64_t result) {
  reader_.End(call, result, /*alone=*/true);
  const std::optional<FileOperation> notable = ApplyRecordedOperations();
  const Nanos until = caller_->TakePendingWait();
  if (notable && on_sync_or_rename_)
    on_sync_or_rename_(runtime_->id(), *notable);
  if (notable && notable->is_sync()) {
    const FileNumber file =
        notable->kind == OperationKind::kSyncDirectory ? 0 : notable->file;
    return Submit([sync = MakeSyncTask(*notable), file,
                   failed = failed_syncs_](DiskRequest& request) {
      const absl::Status status = sync();
      request.synced_file = file;
      if (!status.ok()) failed->insert(file);
      return status;
    });
  }
  if (!notable && until <= runtime_->world()->now()) return nullptr;
  return Submit([runtime = runtime_, until](DiskRequest&) {
    if (until > runtime->world()->now()) {
      runtime->BlockUntil(until, EventKind::kDisk, 0);
    }
    return absl::OkStatus();
  });
}

void DataDirectory::NoteProcessExit() {
  mirror_.NoteExit();
  ApplyRecordedOperations();
}

void DataDirectory::CollectMappedWrites() {
  mirror_.RecordMappedWrites(true);
  ApplyRecordedOperations();
}

void DataDirectory::SyncAll() {
  CollectMappedWrites();
  disk_->SyncAll(disk_->last_change());
}

// --------------------------------------------------------------- operations

std::optional<FileOperation> DataDirectory::ApplyRecordedOperations() {
  std::optional<FileOperation> notable;
  bool may_remove = false;
  file_system_->set_admitted(true);
  for (const FileOperation& op : std::exchange(recording_.operations, {})) {
    if (op.is_sync() || op.kind == OperationKind::kRename) notable = op;
    if (op.is_sync()) continue;
    const absl::Status status = Apply(op);
    if (!status.ok() && mismatch_reason_.empty()) {
      mismatch_reason_ = absl::StrCat(Describe(op), ": ", status.message());
    }
    UpdateTimes(op);
    may_remove |=
        op.kind == OperationKind::kRemove || op.kind == OperationKind::kRename;
  }
  file_system_->set_admitted(false);
  if (may_remove) CloseRemovedFiles();
  return notable;
}

absl::Status DataDirectory::Apply(const FileOperation& op) {
  if (op.changes_name()) return ApplyNameChange(op);
  if (op.kind == OperationKind::kAttributes) return ApplyAttributes(op);
  if (op.kind == OperationKind::kCreate) {
    WR_ASSIGN_OR_RETURN(disk_files_[op.file].file,
                        file_system_->CreateUnnamed());
    return ApplyAttributes(op);
  }
  const std::shared_ptr<SimFile> file = FileOf(op.file);
  if (file == nullptr) return absl::OkStatus();  // it was removed
  if (op.kind == OperationKind::kWrite) {
    return file->ReplayWrite(op.offset, op.data, op.direct);
  }
  if (op.kind == OperationKind::kResize) return file->Truncate(op.offset);
  if (op.kind == OperationKind::kClose) file->NoteClosed();
  return absl::OkStatus();
}

absl::Status DataDirectory::ApplyNameChange(const FileOperation& op) {
  switch (op.kind) {
    case OperationKind::kMakeDirectory:
      WR_RETURN_IF_ERROR(file_system_->MakeDirectory(op.path));
      disk_files_.try_emplace(op.file);
      return ApplyAttributes(op);
    case OperationKind::kRename:
      return file_system_->Rename(op.path, op.new_path);
    case OperationKind::kExchange:
      return file_system_->Exchange(op.path, op.new_path);
    case OperationKind::kRemove:
      return file_system_->Remove(op.path);
    default:
      const std::shared_ptr<SimFile> file = FileOf(op.file);
      if (file == nullptr) return absl::NotFoundError("unknown file");
      return file_system_->LinkFile(*file, op.path);
  }
}

// Whether the mirror records a change of only the time depends on the real
// clock. So such a change must have no effect.
absl::Status DataDirectory::ApplyAttributes(const FileOperation& op) {
  const auto found = disk_files_.find(op.file);
  if (found == disk_files_.end()) return absl::OkStatus();
  DiskFile& known = found->second;
  if (known.origin.inode == 0) known.origin = {++last_inode_, runtime_->Wall()};
  std::string attributes = AttributesWithOrigin(op.data, known.origin);
  if (attributes == known.attributes) return absl::OkStatus();
  known.attributes = attributes;
  if (known.file == nullptr)
    return file_system_->SetAttributes(op.path, attributes);
  known.file->SetAttributes(std::move(attributes));
  return absl::OkStatus();
}

// No crash can show what is written to a removed file, so the disk need not
// keep it.
void DataDirectory::CloseRemovedFiles() {
  std::erase_if(disk_files_, [this](const auto& known) {
    const MirrorFile& file = mirror_.file(known.first);
    if (file.link_count > 0 || file.parent_directory == nullptr) return false;
    removed_files_[known.first] = known.second.origin;
    return true;
  });
}

// -------------------------------------------------------------------- times

std::optional<FileOrigin> DataDirectory::OriginOf(
    const MirrorFile& file) const {
  const auto found = disk_files_.find(file.number);
  if (found != disk_files_.end()) return found->second.origin;
  const auto removed = removed_files_.find(file.number);
  if (removed != removed_files_.end()) return removed->second;
  return std::nullopt;
}

Nanos DataDirectory::ModifiedAt(const MirrorFile& file) const {
  const auto found = disk_files_.find(file.number);
  return found == disk_files_.end() ? kWallEpoch : found->second.modified;
}

void DataDirectory::SetModified(const MirrorFile& file, Nanos at) {
  const auto found = disk_files_.find(file.number);
  if (found != disk_files_.end()) found->second.modified = at;
}

void DataDirectory::UpdateTimes(const FileOperation& op) {
  if (op.kind == OperationKind::kWrite || op.kind == OperationKind::kResize ||
      op.kind == OperationKind::kCreate ||
      op.kind == OperationKind::kMakeDirectory) {
    SetModified(mirror_.file(op.file), runtime_->Wall());
  }
  if (op.changes_name()) TouchParentDirectory(op.path);
  if (!op.new_path.empty()) TouchParentDirectory(op.new_path);
}

void DataDirectory::TouchParentDirectory(const std::string& path) {
  const MirrorFile* directory = &mirror_.file(1);
  const std::vector<std::string> names =
      absl::StrSplit(ParentDirectoryOf(path), '/', absl::SkipEmpty());
  for (const std::string& name : names) {
    directory = TracedDirectoryMirror::Child(*directory, name);
    if (directory == nullptr) return;
  }
  SetModified(*directory, runtime_->Wall());
}

}  // namespace wringer::sim::guest
