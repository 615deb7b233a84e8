// One incarnation's view of a SimDisk: env::FileSystem with POSIX rules.
//
// A view is made at boot. It becomes invalid when the incarnation is fenced or
// the disk is mounted again. File operations then have no effect and are
// recorded as defects (bugs of the caller). Cached reads, and most buffered
// writes, cost only CPU time. A call that needs the device blocks the calling
// fiber until the request completes.
#ifndef WR_SIM_WORLD_DISK_SIM_FILE_SYSTEM_H_
#define WR_SIM_WORLD_DISK_SIM_FILE_SYSTEM_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/env/file_system.h"
#include "sim/world/disk/page_cache.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

// What a view needs from its node.
class DiskCaller {
 public:
  virtual ~DiskCaller() = default;
  // Blocks the calling fiber until true time `at`. May yield. If the node dies
  // meanwhile, the fiber is unwound. `op` identifies the request in the digest
  // and the trace.
  virtual void WaitUntil(Nanos at, std::uint64_t op) = 0;
  // Blocks the calling fiber until its node dies. An UntimedDisk has no node,
  // so there it returns at once.
  virtual void BlockUntilKilled() = 0;
  virtual void Charge(Nanos cpu) = 0;
  // True while the incarnation for which this view was made runs.
  virtual bool IsAlive() const = 0;
  virtual void RecordDefect(Slice what) = 0;
};

// The state that a view shares with its open files.
struct DiskView {
  SimDisk* disk = nullptr;
  std::unique_ptr<DiskCaller> caller;
  std::uint64_t mount_number = 0;
  bool admitted = false;  // see SimFileSystem::set_admitted

  bool IsValid() const {
    return disk->mount_number() == mount_number && caller->IsAlive();
  }
  // If this view is invalid, records a defect and returns kUnavailable.
  absl::Status CheckValid(Slice call) const;
  // Blocks until `at`. May yield. kUnavailable if the view became invalid
  // meanwhile.
  absl::Status WaitUntil(Nanos at) const;
  // Does not return if a fault makes this call hang.
  absl::Status BlockIfHangInjected(DiskOp op, Slice path) const;
  void ChargeCpu(std::uint64_t pages) const;
};

class SimFile;

class SimFileSystem final : public env::FileSystem {
 public:
  // REQUIRES: `disk` outlives the view and its files.
  SimFileSystem(SimDisk* disk, std::unique_ptr<DiskCaller> caller);

  absl::StatusOr<std::unique_ptr<env::File>> Open(
      Slice path, const env::OpenOptions& options) override;
  absl::Status Remove(Slice path) override;
  absl::Status Rename(Slice from, Slice to) override;
  absl::Status Link(Slice from, Slice to) override;
  absl::Status MakeDirectory(Slice path) override;
  absl::StatusOr<std::vector<std::string>> List(Slice path) override;
  absl::StatusOr<env::FileStat> Stat(Slice path) override;
  absl::Status SyncDirectory(Slice path) override;
  std::uint64_t FreeBytes() const override;
  env::DeviceInfo Device() const override;

  // ---- beyond env::FileSystem: for the replay of recorded programs ----
  // renameat2 with RENAME_EXCHANGE.
  absl::Status Exchange(Slice a, Slice b);
  // CreateUnnamed creates a file without a name (O_TMPFILE). LinkFile gives an
  // open file a name.
  absl::StatusOr<std::unique_ptr<SimFile>> CreateUnnamed();
  absl::Status LinkFile(const SimFile& file, Slice path);
  // Like a rename from a directory that is not on this disk: `file` atomically
  // replaces any file at `path`.
  absl::Status MoveIn(const SimFile& file, Slice path);
  // Sets owner, mode, times and so on; the disk does not interpret them.
  // A change becomes durable in the same way as a change of a file name. A
  // file's first attributes are part of its creation.
  absl::Status SetAttributes(Slice path, std::string attributes);
  // Like SyncDirectory, but syncs only the changes up to number `upto`.
  absl::Status SyncDirectoryUpTo(Slice path, UnitSeq upto);

  // ---- for programs whose real calls change a real directory first ----
  // Waits and fails as a change of the name `path` would, but changes nothing.
  // `old_path` is the source of a rename or link, and otherwise `path`.
  // For a write, SimFile::Allocate does the same. May yield.
  absl::Status AdmitName(Slice path, Slice old_path, bool needs_space);
  // While true, no fault and no lack of space refuses a change, because it has
  // been admitted, and the program has already seen it succeed.
  void set_admitted(bool admitted) { view_->admitted = admitted; }

 private:
  absl::Status AddName(Inode& inode, Slice path);
  // Returns kResourceExhausted if the disk is full and the call needs space,
  // either for a new inode or for another page of the directory.
  absl::Status CheckSpace(Slice call, const FileTree::PathEntry& place,
                          bool new_inode) const;
  absl::Status BeginChange(Slice call, Slice path);
  absl::Status BeginLookup(Slice call, Slice path);
  absl::Status CheckRename(const FileTree::PathEntry& from,
                           const FileTree::PathEntry& to) const;
  absl::StatusOr<Inode*> CreateFile(Slice path,
                                    const FileTree::PathEntry& place);

  std::shared_ptr<DiskView> view_;
};

// One open file. Each Open makes a new SimFile, even for the same path.
class SimFile final : public env::File {
 public:
  SimFile(std::shared_ptr<DiskView> view, Inode* inode,
          const env::OpenOptions& options);
  ~SimFile() override;

  absl::Status ReadAt(std::uint64_t offset, std::size_t n,
                      std::string* out) override;
  absl::Status WriteAt(std::uint64_t offset, Slice bytes) override {
    return Write(offset, bytes, options_.direct, /*atomic=*/false);
  }
  // Repeats a recorded write. If that write was `direct`, then
  // DiskProfile::size_before_tail does not apply to it, even if this file is
  // not opened for direct I/O.
  absl::Status ReplayWrite(std::uint64_t offset, Slice bytes, bool direct) {
    return Write(offset, bytes, direct, /*atomic=*/false);
  }
  absl::Status WriteAtomically(std::uint64_t offset, Slice bytes) override;
  absl::Status Truncate(std::uint64_t size) override;
  absl::Status Allocate(std::uint64_t size) override;
  absl::Status Sync() override { return SyncFile(/*full=*/true); }
  absl::Status DataSync() override { return SyncFile(/*full=*/false); }
  std::uint64_t Size() const override;
  void Advise(env::Advice advice) override;

  // Like Sync (if `full`) or DataSync, but only for bytes [low, high) and
  // persist units up to number `upto`. The recorded program made the later
  // changes while its sync was running, so that sync does not cover them.
  absl::Status SyncUpTo(UnitSeq upto, bool full, std::uint64_t low = 0,
                        std::uint64_t high = ~std::uint64_t{0});
  // True if SyncUpTo with these arguments would also make bytes outside [low,
  // high) durable. The disk syncs a write only as a whole, and on XFS and
  // btrfs a new size only together with all its data.
  bool SyncExceedsRange(UnitSeq upto, std::uint64_t low,
                        std::uint64_t high) const;
  // How many of `size` bytes at `offset` Allocate would accept. If that is only
  // a part, it counts as a lack of space in the statistics.
  std::uint64_t CutToSpace(std::uint64_t offset, std::uint64_t size) const;
  // As SimFileSystem::SetAttributes.
  void SetAttributes(std::string attributes);
  // The program closed the file, although this object stays open.
  void NoteClosed();

 private:
  friend class SimFileSystem;

  SimDisk& disk() const { return *view_->disk; }
  absl::Status Error(Slice call, Slice what) const;
  absl::Status CheckAligned(std::uint64_t offset, std::uint64_t n) const;
  // Runs the checks that precede every change of the file. `call` names the
  // change in error messages.
  absl::Status BeginChange(Slice call);
  absl::Status Write(std::uint64_t offset, Slice bytes, bool direct,
                     bool atomic);
  // The prefix of `bytes` for which there is space at `offset`.
  Slice FitToSpace(std::uint64_t offset, Slice bytes) const;
  // Makes pages [first, first + count) resident. May yield.
  absl::Status LoadPages(std::uint64_t first, std::uint64_t count);
  absl::Status ReadFromDevice(std::uint64_t missing, std::uint64_t end);
  void StartReadAhead(PageRange range);
  absl::Status AwaitPendingReads(std::uint64_t first, std::uint64_t end);
  // Loads pages that a write will overwrite only in part. May yield.
  absl::Status LoadPartlyWrittenPages(std::uint64_t offset, std::uint64_t end);
  absl::Status ReadDirect(std::uint64_t offset, std::uint64_t n);
  absl::Status WriteDirect(std::uint64_t offset, std::uint64_t end);
  absl::Status SyncFile(bool full);
  absl::Status SyncRange(std::uint64_t low, std::uint64_t high, bool full,
                         UnitSeq upto = ~UnitSeq{0});
  // Returns a write-back error that this open file has not reported yet (like
  // errseq in Linux).
  absl::Status TakeError();

  std::shared_ptr<DiskView> view_;
  Inode* inode_;  // valid while the view's mount lasts
  env::OpenOptions options_;
  std::uint64_t reported_error_seq_;
  bool has_written_ = false;
  ReadAhead read_ahead_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_SIM_FILE_SYSTEM_H_
