// One node's disk: file system, page cache and device, on the simulated clock.
//
// The disk survives restarts of the node; each incarnation accesses it through
// its own SimFileSystem (a "view", sim_file_system.h). All changes that are not
// durable yet are logged as persist units (inode.h). A crash keeps a subset of
// them that the rules of the file system allow (the "profile", profile.h and
// README.md). Each random draw depends only on the seed, the disk, the purpose
// of the draw and its number.
//
// Invariants:
//   1. When a sync succeeds and the device has not ignored it, its units leave
//      the log, so no crash can lose them. Only media faults can corrupt them.
//   2. Each inode holds its newest bytes; units hold the replaced bytes.
//   3. Effects of device requests are applied in order of completion, before
//      anything can observe them (ApplyCompletions).
#ifndef WR_SIM_WORLD_DISK_SIM_DISK_H_
#define WR_SIM_WORLD_DISK_SIM_DISK_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/types.h"
#include "sim/world/disk/busy_time.h"
#include "sim/world/disk/crash_choice.h"
#include "sim/world/disk/device_model.h"
#include "sim/world/disk/disk_fault.h"
#include "sim/world/disk/durable_image.h"
#include "sim/world/disk/file_tree.h"
#include "sim/world/disk/page_cache.h"
#include "sim/world/disk/profile.h"

namespace wringer::sim {

class SimDisk;

// What a disk needs from its surroundings. world_binding.h provides it in a
// simulated world, untimed_disk.h without one.
class DiskHost {
 public:
  virtual ~DiskHost() = default;
  virtual Nanos Now() const = 0;  // true time
  // Calls disk->OnFlusher() once, at `at`. REQUIRES: no call is pending. The
  // flusher is the kernel's background task that writes unsynced changes.
  virtual void ArmFlusher(SimDisk* disk, Nanos at) = 0;
  virtual void DisarmFlusher() = 0;
};

// Which callers get the error of a failed write-back.
enum class SyncReporting : std::uint8_t {
  kEachOpenFile,  // each file open at the time, once (Linux 4.13)
  kFirstOnly,     // only the first one that syncs
  kLate,          // the sync after the one that failed (data=journal)
};

struct DiskOptions {
  std::uint64_t seed = 0;
  std::uint64_t disk_id = 0;  // id of this disk in the run
  DiskProfile profile;
  DeviceOptions device;
  std::uint64_t capacity_bytes = std::uint64_t{1} << 30;
  std::uint64_t cache_bytes = std::uint64_t{64} << 20;
  // A power loss can tear a write at multiples of this size, which is at least
  // the logical sector. 0: writes are never torn, and the writes of one file
  // persist in order.
  std::uint32_t tear_bytes = 512;
  // Probability that a sector becomes garbage if the power fails while the
  // device writes it (while it is "in flight").
  std::uint32_t torn_garbage_ppm = 0;
  // A sector in flight also corrupts the rest of its physical sector.
  bool neighbour_damage = false;
  // The device acknowledges flushes but does not perform them.
  bool ignores_syncs = false;
  // False: data that no call waits for stays in the page cache, as if the
  // device finished such writes arbitrarily late.
  bool writes_in_background = true;
  SyncReporting sync_reporting = SyncReporting::kEachOpenFile;
  bool keeps_trace_hash = false;  // keeps trace_hash(), for tests
  Nanos cpu_per_call = 500;       // charged to the caller
  Nanos cpu_per_page = 250;
};

// Options for a profile and a device, e.g. ("ext4-ordered", "nvme-datacenter").
// kNotFound if a name is unknown.
absl::StatusOr<DiskOptions> MakeDiskOptions(Slice profile, Slice device);

// What a wipe and a crash destroyed: evidence for the fault ledger.
struct WipeReport {
  std::uint64_t files = 0;  // before the wipe
  std::uint64_t files_erased = 0;
};

// What a crash did to the unsynced changes of one file that lost some.
struct FileLoss {
  // The first byte and the end of all such writes; empty if there were none.
  struct Extent {
    std::uint64_t from = 0;
    std::uint64_t to = 0;
  };
  std::string path;
  Extent lost{};
  Extent kept{};
  std::optional<std::uint64_t> lost_size{};  // the last one that was undone
};

struct CrashReport {
  std::uint32_t keep_ppm = 0;  // probability that a unit survived
  std::uint64_t units = 0;     // pending at the crash
  std::uint64_t units_lost = 0;
  std::uint64_t bytes_lost = 0;         // of file contents
  std::uint64_t writes_torn = 0;        // kept in part
  std::uint64_t sectors_torn = 0;       // sectors lost from torn writes
  std::uint64_t sectors_corrupted = 0;  // garbage or neighbour damage
  std::uint64_t names_lost = 0;         // changes of names that were undone
  // Units that an ignored sync had covered.
  std::uint64_t lost_after_ignored_sync = 0;
  std::vector<std::string> files;  // affected, sorted
  std::vector<FileLoss> losses;    // of contents and sizes
};

// Where a media fault hit.
struct MediaReport {
  // False if the bytes do not exist, or have changes that are not durable yet.
  bool effective = false;
  std::string path;
  std::uint64_t offset = 0;
  std::uint64_t bits = 0;
};

// The effects of the lost and misdirected writes of one fault.
struct WriteLosses {
  std::uint64_t lost = 0;         // pages that kept their old bytes
  std::uint64_t unrepaired = 0;   // lost pages that no later write has repaired
  std::uint64_t overwritten = 0;  // other pages that misdirected writes hit
};

// A file position where reads fail or return wrong bytes because of a fault.
struct DetectableLoss {
  IoFaultId fault;
  std::string path;
  std::uint64_t offset = 0;
  bool at_end_of_file = false;  // true if it is at the end of the file
};

struct DiskStats {
  std::uint64_t reads = 0, bytes_read = 0;  // calls
  std::uint64_t writes = 0, bytes_written = 0;
  std::uint64_t syncs = 0;
  std::uint64_t device_reads = 0, device_bytes_read = 0;
  std::uint64_t device_bytes_written = 0;
  std::uint64_t pages_read_ahead = 0;
  std::uint64_t flusher_wakes = 0;
  std::uint64_t no_space_errors = 0;
  std::uint64_t syncs_failed = 0;
  std::uint64_t syncs_ignored = 0;  // acknowledged, but not carried out
  std::uint64_t corrupt_reads = 0;  // reads of corrupted media
  BusyTime read_time;               // the device had a read request
  BusyTime sync_time;               // the sync of a file was in progress
};

class SimDisk {
 public:
  SimDisk(const DiskOptions& options, std::unique_ptr<DiskHost> host);
  ~SimDisk();
  SimDisk(const SimDisk&) = delete;
  SimDisk& operator=(const SimDisk&) = delete;

  // ---- crashes; each makes the incarnation's SimFileSystem invalid ----
  // The process died: its files are closed, and no written byte is lost.
  void ProcessKill();
  // Of the changes that are not durable yet, only a random subset survives.
  CrashReport PowerLoss(const CrashOptions& crash = {});
  // Like PowerLoss, but all changes that have reached the device survive.
  CrashReport OsCrash(const CrashOptions& crash = {});
  // The disk is empty afterwards.
  WipeReport Wipe();
  // Replaces the contents of the disk by `image`, which may come from another
  // disk.
  void Restore(const DurableImage& image);

  // Like the syscall sync(): makes all changes up to number `upto` durable.
  // Takes no simulated time.
  void SyncAll(UnitSeq upto);

  // ---- inspection: changes nothing, except PowerLossWithSurvivors ----
  // SyncedImage: the contents without the changes that are not durable yet.
  // VisibleImage: what the node sees now.
  DurableImage SyncedImage();
  DurableImage VisibleImage();
  // PendingUnits returns the units from which a crash now would choose, in
  // order. PowerLossWithSurvivors simulates a power loss with the caller's
  // choice of `kept`. It drops further units if the profile does not allow that
  // choice.
  std::vector<CrashUnit> PendingUnits();
  CrashReport PowerLossWithSurvivors(const std::vector<CrashUnit>& units);
  // Returns the contents that PowerLossWithSurvivors would leave, without
  // changing the disk. Sectors are either kept or lost; the garbage options
  // have no effect.
  DurableImage ImageWithSurvivors(const std::vector<CrashUnit>& units);
  // Describes for people what a pending unit changes: "new name
  // /data/manifest".
  std::string Describe(const CrashUnit& unit) const;
  // Changes whenever the states that a crash can leave may have changed.
  std::uint64_t change_count() {
    ApplyCompletions();
    return next_seq_ + completions_;
  }
  // Number of the last change. A sync that began now would cover it.
  UnitSeq last_change() const { return next_seq_ - 1; }
  const DiskStats& stats() const { return stats_; }
  // Calls `callback` whenever bytes are written to a file.
  void OnWrite(
      std::function<void(const std::string& path, Slice bytes)> callback) {
    on_write_ = std::move(callback);
  }
  // Calls `callback` whenever a file or a directory is deleted.
  void OnRemove(std::function<void(const std::string& path)> callback) {
    on_remove_ = std::move(callback);
  }
  // A hash of the (sequence, inode, offset, bytes) of every change. 0 unless
  // DiskOptions::keeps_trace_hash is set.
  std::uint64_t trace_hash() const { return trace_hash_; }
  const DiskOptions& options() const { return options_; }
  const DeviceModel& device() const { return device_; }
  // The time that the device needs to finish its current requests.
  Nanos busy_for() const {
    return std::max<Nanos>(0, device_.done_at() - now());
  }
  std::uint64_t cached_pages() const { return cache_.resident(); }
  std::uint64_t dirty_pages() const { return dirty_pages_; }
  // Number of the current mount. It changes whenever views become invalid.
  std::uint64_t mount_number() const { return mount_number_; }
  // True after a failed journal write, until the file system is mounted again.
  bool read_only() {
    ApplyCompletions();
    return read_only_;
  }
  std::uint64_t free_bytes() const;
  std::uint64_t used_bytes() const;  // by files of the node, in whole pages
  // The most bytes that were not free since the last call.
  std::uint64_t TakePeakBytes() const;

  // ---- errors ----
  IoFaultId AddFault(IoFault fault) { return faults_.Add(std::move(fault)); }
  void RemoveFault(IoFaultId id) { faults_.Remove(id); }
  FaultCount fault_count(IoFaultId id) const { return faults_.count(id); }
  // Another program's file takes all free space except `spare` bytes, until
  // SetNotFull. The node can use space that it frees meanwhile.
  void SetFull(std::uint64_t spare = 0);
  void SetNotFull() { filler_bytes_ = 0; }
  // While true, the device acknowledges flushes without carrying them out. A
  // later real flush also makes the data of the ignored flushes durable.
  void SetIgnoresSyncs(bool lies) { options_.ignores_syncs = lies; }
  void SetSlowdown(std::uint32_t percent) { device_.SetSlowdown(percent); }
  // New requests, and changes of names, wait until `until`.
  void StallUntil(Nanos until) { device_.StallUntil(until); }

  // ---- media faults; they stay until the bytes are rewritten ----
  // The sector at `offset` cannot be read.
  MediaReport BreakSector(Slice path, std::uint64_t offset, IoFaultId fault);
  // The broken sectors whose latest read has failed.
  std::vector<DetectableLoss> FailedSectors() const;
  // Flips `bits` consecutive bits, starting at byte `offset`.
  MediaReport FlipBits(Slice path, std::uint64_t offset, std::uint64_t bits,
                       IoFaultId fault);
  // Like FlipBits and BreakSector, at a random position (drawn from `key`) in
  // the durable bytes of the files whose path contains `path_part`.
  MediaReport FlipRandomBits(Slice path_part, std::uint64_t bits,
                             IoFaultId fault, std::uint64_t key);
  MediaReport BreakRandomSector(Slice path_part, IoFaultId fault,
                                std::uint64_t key);
  // Reads that returned wrong bytes or an error because of this fault.
  std::uint64_t corrupt_reads(IoFaultId fault) const;
  WriteLosses write_losses(IoFaultId fault) const;
  // detectable_losses() lists the lost writes that reads can detect, in order.
  // A loss is not listed while the page cache still has the new bytes.
  // HasHiddenLosses() is true if there is such an unlisted loss, or if a power
  // loss would undo a change that an ignored sync covered.
  const std::vector<DetectableLoss>& detectable_losses() const {
    return detectable_losses_;
  }
  bool HasHiddenLosses() const;
  // Calls `callback` with the position of each misdirected read when it
  // happens.
  void OnMisread(std::function<void(const DetectableLoss&)> callback) {
    on_misread_ = std::move(callback);
  }
  // Calls `callback` with the file's path whenever a read touches corrupted
  // bytes.
  void OnCorruptRead(std::function<void(const std::string& path)> callback) {
    on_corrupt_read_ = std::move(callback);
  }
  // Drops all clean pages, as memory pressure would: the next read shows what
  // the media holds.
  void DropCaches();

  // DiskHost calls this when the flusher is due.
  void OnFlusher();

 private:
  friend class SimFile;
  friend class SimFileSystem;
  friend struct DiskView;

  // A request that the device is working on, and the effects of its completion.
  struct InFlightRequest {
    enum class Outcome : std::uint8_t { kOk, kFails, kFlushIgnored };
    Nanos issued_at = 0;
    Nanos done_at = 0;
    UnitSeq upto = 0;  // covers units up to here ...
    InodeId inode;     // ... of this file (0: none) ...
    std::uint64_t low = 0;
    std::uint64_t high = 0;  // ... that touch [low, high)
    InodeId directory;       // the directory that is synced; 0: none
    Outcome outcome = Outcome::kOk;
    bool flushes_device = false;
    bool commits_journal = false;
    bool journal_fails = false;
    IoFaultId fault;             // with kFails; 0: none
    std::uint32_t lose_ppm = 0;  // with kFails
    IoFaultId lost_write_fault;  // 0: none
    IoFaultId misdirect_fault;   // 0: none

    // True if this request writes `unit` from the page cache.
    bool Covers(const FileUnit& unit) const {
      return unit.seq <= upto && unit.is_write() &&
             unit.state == UnitState::kCached && unit.Overlaps(low, high);
    }
  };
  static constexpr std::uint64_t kWholeFile = ~std::uint64_t{0};

  Nanos now() const { return host_->Now(); }

  // ---- sim_disk.cc: changes in the page cache ----
  void Write(Inode& file, std::uint64_t offset, Slice bytes,
             bool direct = false, bool atomic = false);
  void WriteBuffered(Inode& file, std::uint64_t offset, Slice bytes);
  void SetSize(Inode& file, std::uint64_t size);
  void TouchWritten(Inode& file, std::uint64_t low, std::uint64_t high,
                    UnitSeq seq);
  UnitSeq TakeSeq(std::uint64_t n);
  void LogSize(Inode& file, std::uint64_t old_size, std::uint64_t new_size);
  // Applies DiskProfile::flushes_replacement to a file that replaces another.
  void FlushReplacement(Inode& file);
  // Call it when the file is closed. If it was truncated to zero and written
  // again, it counts as a replacement.
  void FlushIfRewritten(Inode& file);
  void NoteDirty(Inode& file);
  void NoteChange() {
    if (!flusher_armed_) ArmFlusher();
  }
  void OnNameChanged();  // a name changed
  void ArmFlusher();
  void UpdateTraceHash(UnitSeq seq, const Inode& inode, std::uint64_t offset,
                       Slice bytes);
  std::uint64_t FreePages() const;
  Inode* FindFile(Slice path) const;
  void StartMount();
  std::uint64_t TearBytes() const;

  // ---- write_back.cc: requests that make units durable ----
  // StartSync and StartDirectorySync return the completion time, and cover no
  // changes after number `upto`. `full`: fsync rather than fdatasync.
  Nanos StartSync(Inode& file, std::uint64_t low, std::uint64_t high, bool full,
                  UnitSeq upto);
  Nanos StartDirectorySync(Inode& directory, UnitSeq upto);
  Nanos StartDirectWrite(Inode& file, std::uint64_t low, std::uint64_t high);
  Nanos StartWriteBack(Inode& file);
  // Slows down buffered writes: returns the time until which the writer must
  // wait.
  Nanos Throttle(Inode& file);
  Nanos StartCommit();
  // Starts reading pages; returns the completion time.
  Nanos StartRead(const Inode& file, std::uint64_t page, std::uint64_t pages);
  struct DirtyExtent {
    std::uint64_t bytes = 0;
    std::uint64_t runs = 0;
    std::uint64_t first = 0;
  };
  DirtyExtent CachedExtent(const Inode& file, std::uint64_t low,
                           std::uint64_t high) const;
  Nanos SubmitData(const Inode& file, const DirtyExtent& extent, Nanos at);
  void Submit(InFlightRequest request);
  void DecideRequestOutcome(const Inode& file, DiskOp op, bool has_data,
                            InFlightRequest* request);
  bool JournalPending() const;
  // True if a name of the inode, or in it, or its attributes are not durable.
  bool HasPendingName(InodeId id) const;
  void WriteBackExpiredFiles();

  // ---- completion.cc, sync_failure.cc: effects of completed requests ----
  // Applies every request that has completed by now.
  void ApplyCompletions() {
    if (!in_flight_.empty()) ApplyCompletionsSlowPath();
  }
  void ApplyCompletionsSlowPath();
  void Complete(const InFlightRequest& request);
  void PersistNames(const InFlightRequest& request);
  void PersistOwnNames(const InFlightRequest& request);
  void CompleteFailed(Inode& file, const InFlightRequest& request);
  void Persist(Inode& file, UnitSeq upto, std::uint64_t low, std::uint64_t high,
               bool sizes);
  void MoveToDevice(Inode& file, const InFlightRequest& request);
  void MarkSyncIgnored(const InFlightRequest& request);
  void CommitJournal(UnitSeq upto);
  void Destage(Nanos reached_by);
  void PersistIf(Inode& file, absl::FunctionRef<bool(const FileUnit&)> covered);
  void TruncateEarlierUnits(Inode& file, std::size_t n, std::uint64_t size);
  void ForgetUnit(Inode& file, const FileUnit& unit);
  void CommitSizes(Inode& file, UnitSeq upto);
  bool AwaitsJournal(const FileUnit& unit) const;
  bool WriteBackInFlight(InodeId file) const;
  Nanos WriteBackDoneAt(InodeId file, Nanos at) const;
  void RecountDirty(Inode& file, UnitSeq upto);
  void RevertAll(Inode& file);
  void LoseUnits(Inode& file, const InFlightRequest& request);
  void SplitByPage(Inode& file);
  void RedirtyLostUnits(Inode& file, std::uint64_t low, std::uint64_t high);
  void RedirtyRewrittenUnits(const InFlightRequest& request);
  void RevertLostPage(Inode& file, std::uint64_t page);
  bool AnythingToFlush() const;
  void LoseOneWrite(Inode& file, const InFlightRequest& request);
  void MisdirectPage(Inode& source, std::uint64_t page, IoFaultId fault);
  void ExposeLostWrite(const Inode& file, MediaCorruption* damage);
  void ExposeLostWritesInRange(Inode& file, std::uint64_t low,
                               std::uint64_t high);
  static void TruncateStaleRanges(Inode& file, std::uint64_t size);
  // The number of lost writes in `file` whose new bytes are still in the page
  // cache. If `fault` is given, counts only the losses that it caused.
  static std::uint64_t CountHiddenLostWrites(
      const Inode& file, std::optional<IoFaultId> fault = std::nullopt);

  // ---- crash.cc ----
  enum class CrashKind : std::uint8_t { kPower, kOs };
  std::vector<CrashUnit> ExpandUnits(CrashKind kind) const;
  void ExpandFile(const Inode& file, CrashKind kind,
                  std::vector<CrashUnit>* out) const;
  CrashReport ApplyCrash(CrashKind kind, std::vector<CrashUnit> units);
  CrashReport Crash(CrashKind kind, const CrashOptions& options);
  void TearInFlight(const std::vector<CrashUnit>& units, CrashReport* report);
  bool InFlightAt(const Inode& file, const FileUnit& unit) const;
  static void Undo(const FileUnit& unit, std::uint64_t low, std::uint64_t high,
                   PageTable* bytes);
  static void UndoAll(const Inode& file, PageTable* bytes);
  // The contents of a file after a crash that keeps these units.
  static PageTable ContentsAfterCrash(const Inode& file,
                                      const std::vector<CrashUnit>& units);
  DurableImage TakeImage(bool synced);  // durable_image.cc

  // ---- disk_fault.cc: media ----
  // Returns kDataLoss if reading [low, high) hits corruption that is reported
  // as an error.
  absl::Status CheckMedia(Inode& file, std::uint64_t low, std::uint64_t high,
                          bool from_device);
  void ClearCorruption(Inode& file, std::uint64_t low, std::uint64_t high);
  MediaReport CorruptRange(Inode& file, std::uint64_t low, std::uint64_t high,
                           MediaCorruption::Kind kind, IoFaultId fault);
  bool HasUnsyncedWrites(const Inode& file, std::uint64_t low,
                         std::uint64_t high) const;
  static bool HasCorruption(const Inode& file, std::uint64_t low,
                            std::uint64_t high);
  Inode* DrawCorruptionTarget(Slice path_part, std::uint64_t key,
                              std::uint64_t* offset);
  void EvictRange(Inode& file, std::uint64_t low, std::uint64_t high);
  void CountCorruptRead(IoFaultId fault);

  // ---- disk_fault.cc: misdirected reads ----
  struct PageLocation {
    Inode* file;
    std::uint64_t page;
  };
  // Returns all durable, clean pages of the disk except page `page` of `file`.
  std::vector<PageLocation> DurablePagesExcept(const Inode& file,
                                               std::uint64_t page) const;
  std::string DrawOtherPage(const Inode& file, std::uint64_t page,
                            RandomDraw* draw) const;
  // The device has read pages [first, end); the caller asked for those below
  // `wanted`. Call it before they enter the cache. kDataLoss if the file system
  // detects a misdirected read.
  absl::Status OnPagesRead(Inode& file, std::uint64_t first, std::uint64_t end,
                           std::uint64_t wanted);
  absl::Status MisdirectRead(Inode& file, std::uint64_t page,
                             const IoFault& fault, bool wanted,
                             RandomDraw* draw);
  // Puts the wrong bytes of misread pages into `out`, which was read at
  // `offset`.
  void ApplyMisreads(Inode& file, std::uint64_t offset, std::string* out);
  // Call it before [low, high) is overwritten.
  void OverwriteMisreadPages(Inode& file, std::uint64_t low,
                             std::uint64_t high);
  static void TruncateMisreads(Inode& file, std::uint64_t size);

  static void OnFree(void* self, Inode& inode);
  static void OnEvict(void* self, Inode& inode, std::uint64_t page);

  DiskOptions options_;
  std::unique_ptr<DiskHost> host_;
  DeviceModel device_;
  FileTree tree_;
  PageCache cache_;
  FaultTable faults_;

  UnitSeq next_seq_ = 1;
  // Files with units; may contain freed ids.
  std::vector<InodeId> dirty_inodes_;
  std::vector<InFlightRequest> in_flight_;
  std::uint64_t dirty_pages_ = 0;
  std::uint64_t device_units_ = 0;  // units in the device's write cache
  bool read_only_ = false;          // a journal write failed
  bool flusher_armed_ = false;
  std::uint64_t filler_bytes_ = 0;
  std::uint64_t mount_number_ = 1;
  std::uint64_t crashes_ = 0;
  std::uint64_t completions_ = 0;  // completed write requests
  std::uint64_t loss_count_ = 0;   // failed or lost writes; input of draws
  std::uint64_t trace_hash_ = 0;
  std::map<std::uint64_t, std::uint64_t> corrupt_reads_;
  std::map<std::uint64_t, WriteLosses> write_losses_;
  std::vector<DetectableLoss> detectable_losses_;
  std::function<void(const DetectableLoss&)> on_misread_;
  std::function<void(const std::string&)> on_corrupt_read_;
  std::function<void(const std::string&, Slice)> on_write_;
  std::function<void(const std::string&)> on_remove_;
  DiskStats stats_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_SIM_DISK_H_
