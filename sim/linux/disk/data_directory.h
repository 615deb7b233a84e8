// Keeps the real directory of a node's guests and the node's SimDisk in step.
//
// Guests work on a tmpfs, which is filled from the disk at each start. Before a
// call changes the directory, the disk may delay or refuse it (Admit). After
// the call, SyscallReader and TracedDirectoryMirror say what has changed, and
// the same is done to the disk (End). Syncs and reads are requests to the disk,
// and take its time. So the disk alone decides what survives a crash.
#ifndef WR_SIM_LINUX_DISK_DATA_DIRECTORY_H_
#define WR_SIM_LINUX_DISK_DATA_DIRECTORY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "sim/linux/tracer/directory_mirror.h"
#include "sim/linux/tracer/syscall_reader.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/disk/sim_file_system.h"

namespace wringer::sim::guest {

// A disk request for which a thread waits. A fault may block it forever.
struct DiskRequest {
  bool done = false;
  int error = 0;               // errno
  std::string bytes;           // of a read
  FileNumber synced_file = 0;  // if it is the sync of a file
  // Called when the request is done, on a fiber of the node. Must not yield.
  std::function<void()> on_done;
};

// Carries simulated modification times from one start to the next, by path.
using FileTimes = StringMap<Nanos>;

// A file's inode number and creation time. They survive restarts.
struct FileOrigin {
  FileNumber inode = 0;
  Nanos created = kWallEpoch;  // on the node's wall clock
};

class DataDirectory {
 public:
  // Writes the files of `disk` to the empty `directory`. The pointers must
  // outlive the result. Crash the disk, or call its ProcessKill, before the
  // result is destroyed.
  static absl::StatusOr<std::unique_ptr<DataDirectory>> Mount(
      const std::string& directory, SimDisk* disk, NodeRuntime* runtime,
      FileTimes* times);
  ~DataDirectory();

  // Several nodes may use one disk. The following calls are those of this node,
  // and take its time. It must outlive this object.
  void SetCurrentNode(NodeRuntime* runtime);
  // Copies to the disk the entries that were created without a guest's syscall.
  void Rescan();
  // True after a crash of the disk, or after its contents were replaced.
  bool stale() const { return disk_->mount_number() != mount_id_; }

  // Returns null if the file is not in the directory.
  const MirrorFile* Find(const struct stat& file) const {
    return mirror_.Find(KeyOf(file));
  }
  std::optional<FileOrigin> OriginOf(const MirrorFile& file) const;
  // On the node's wall clock.
  Nanos ModifiedAt(const MirrorFile& file) const;
  void SetModified(const MirrorFile& file, Nanos at);
  std::uint64_t TotalBytes() const { return disk_->options().capacity_bytes; }
  std::uint64_t FreeBytes() const { return file_system_->FreeBytes(); }

  // See SimFile::CutToSpace.
  std::uint64_t CutToSpace(const MirrorFile& file, std::uint64_t offset,
                           std::uint64_t size) const;
  // True once for each time that syncs of the file have failed.
  bool TakeSyncFailure(FileNumber file) {
    return failed_syncs_->erase(file) > 0;
  }
  // True once if any write-back has failed since the last call, as for syncfs.
  bool TakeWriteBackFailure();
  // See TracedDirectoryMirror::NoteWatch.
  void NoteWatch(const struct stat& file) { mirror_.NoteWatch(KeyOf(file)); }

  // ---- before a call; the requests fail with EIO or ENOSPC ----
  // The call will change `file`, and needs space up to byte `end`.
  std::shared_ptr<DiskRequest> CheckBeforeWrite(const MirrorFile& file,
                                                std::uint64_t end);
  // The call will add, remove or rename `path`, which is a path on the disk.
  std::shared_ptr<DiskRequest> CheckBeforeNameChange(const TracedSyscall& call,
                                                     std::string path,
                                                     std::string old_path);
  // The bytes may differ from those in the directory, if the disk is damaged.
  std::shared_ptr<DiskRequest> Read(const MirrorFile& file,
                                    std::uint64_t offset, std::uint64_t n);

  // ---- around a call ----
  // Returns false if EndSyscall is not needed.
  bool BeginSyscall(TracedSyscall* call);
  // Call it if the call has succeeded. Returns the sync or the delay for which
  // the thread must wait, or null.
  std::shared_ptr<DiskRequest> EndSyscall(const TracedSyscall& call,
                                          std::int64_t result);

  // The callback runs before each sync and after each rename.
  void OnSyncOrRename(std::function<void(NodeId, const FileOperation&)> told) {
    on_sync_or_rename_ = std::move(told);
  }
  void NoteProcessExit();
  // Gives the disk what guests have written through shared mappings.
  void CollectMappedWrites();
  void SyncAll();

  // Why the disk may differ from the directory; "" if there is no known reason.
  std::string MismatchReason() const;

 private:
  class Caller;
  struct DiskFile {
    std::shared_ptr<SimFile> file;  // null for a directory
    std::string attributes;
    Nanos modified = kWallEpoch;
    FileOrigin origin;
  };

  DataDirectory(const std::string& directory, SimDisk* disk,
                NodeRuntime* runtime, FileTimes* times);
  absl::Status OpenImported(const DurableImage& image);
  // Applies the recorded operations to the disk, except a sync. Returns the
  // last sync or rename.
  std::optional<FileOperation> ApplyRecordedOperations();
  absl::Status Apply(const FileOperation& op);
  absl::Status ApplyNameChange(const FileOperation& op);
  absl::Status ApplyAttributes(const FileOperation& op);
  void UpdateTimes(const FileOperation& op);
  void TouchParentDirectory(const std::string& path);
  void CloseRemovedFiles();
  std::shared_ptr<SimFile> FileOf(FileNumber number) const;
  std::function<absl::Status()> MakeSyncTask(const FileOperation& op);
  // Runs `work` on a fiber. It may outlive this object, and must not use it.
  std::shared_ptr<DiskRequest> Submit(
      std::function<absl::Status(DiskRequest&)> work);

  SimDisk* const disk_;
  const std::uint64_t mount_id_;
  NodeRuntime* runtime_;
  FileTimes& modification_times_;
  Caller* caller_ = nullptr;  // belongs to file_system_
  std::shared_ptr<SimFileSystem> file_system_;
  Recording recording_;
  // Shared with the requests, which may outlive this object.
  const std::shared_ptr<std::set<FileNumber>> failed_syncs_ =
      std::make_shared<std::set<FileNumber>>();
  std::uint64_t reported_failures_ = disk_->stats().syncs_failed;
  TracedDirectoryMirror mirror_;
  SyscallReader reader_;
  std::map<FileNumber, DiskFile> disk_files_;
  std::map<FileNumber, FileOrigin> removed_files_;  // they may still be open
  FileNumber last_inode_ = 1;
  std::string mismatch_reason_;
  std::function<void(NodeId, const FileOperation&)> on_sync_or_rename_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_DISK_DATA_DIRECTORY_H_
