// The disk of one node: conditions that faults impose on it, and what the node
// lost because of them.
#ifndef WR_SIM_WORLD_FAULT_NODE_DISK_H_
#define WR_SIM_WORLD_FAULT_NODE_DISK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

// Lost or wrong bytes that a boot may notice.
struct DiskLosses {
  std::uint64_t locations = 0;
  // Number of losses that look like writes interrupted by a crash: nothing on
  // the disk shows that they had been synced.
  std::uint64_t silent = 0;
};

// Several conditions may apply at once; the worst value of each field is used.
struct DiskCondition {
  std::uint32_t slowdown_factor = 1;  // requests take this many times longer
  // Bytes that are left on a full disk.
  std::optional<std::uint64_t> spare_bytes;
  bool ignores_syncs = false;
};

class NodeDisk {
 public:
  // `disk` must outlive this.
  explicit NodeDisk(SimDisk* disk);
  NodeDisk(const NodeDisk&) = delete;
  NodeDisk& operator=(const NodeDisk&) = delete;

  SimDisk& disk() { return *disk_; }
  // Selects the files with the node's data, like IoFault::path; by default all.
  std::string data_path;
  // Callbacks for components that must know about corruption, such as oracles.
  std::function<void(const DiskLosses&)> on_losses = [](const DiskLosses&) {};
  std::function<void(bool read)> on_error = [](bool) {};  // a file call fails
  // Returns true if recovery mistakes the flipped bits at this location in a
  // log for an interrupted write.
  std::function<bool(const DurableImage&, const DetectableLoss&)>
      looks_like_torn_tail =
          [](const DurableImage&, const DetectableLoss&) { return false; };
  // Marks an image of this disk so that the node detects that its files were
  // restored from a backup. Empty if the node cannot detect that.
  std::function<void(DurableImage*)> mark_as_restored;
  // `own` is this node's disk, and `foreign` is another node's. Returns true if
  // every replica of this node would notice that it got the wrong disk.
  std::function<bool(const DurableImage& own, const DurableImage& foreign)>
      rejects_foreign_disk =
          [](const DurableImage&, const DurableImage&) { return true; };

  // The condition holds until RemoveCondition.
  void AddCondition(const DiskCondition* condition);
  void RemoveCondition(const DiskCondition* condition);

  // The process died; the page cache survives.
  void NoteKill() { power_lost_ = false; }
  // The power failed, or the operating system crashed. Counts the data that was
  // lost because its sync was ignored.
  void NoteCrash(const CrashReport& crash);
  // `files` synced files were replaced by older versions. `noticed`: the node
  // can detect this.
  void NoteRolledBack(std::uint64_t files, bool noticed);
  // Stored bits have changed at `place`, or its sector cannot be read.
  void NoteFlippedBits(const DetectableLoss& place);
  void NoteBrokenSector(const DetectableLoss& place);
  // Announces that reads hit by `rule` will return wrong bytes. If `once` is
  // true, a retry returns the correct bytes.
  void ExpectMisreads(IoFaultId rule, bool once);

  // Passes the losses since the last call to `on_losses`. Call it when the node
  // is down.
  void NotifyDataLoss() { on_losses(TakeLosses()); }
  // Like NotifyDataLoss, but only for lost or misdirected writes and for
  // corruption at the end of a log. Call it when recovery reads corrupted data:
  // the corruption may be from the current boot, and NotifyDataLoss has not
  // reported that yet.
  void NotifyDetectableLosses();
  // Whether the disk has lost synced bytes that NotifyDataLoss has not
  // reported.
  bool HasHiddenLosses() const {
    return num_reported_losses_ < disk_->detectable_losses().size() ||
           disk_->HasHiddenLosses();
  }
  // Whether reads may have returned wrong bytes or errors, because the media
  // was corrupted or writes were lost.
  bool corrupt() const {
    return corrupt_ || !disk_->detectable_losses().empty();
  }
  // Counts synced data that was lost because a sync was ignored or an old copy
  // of the disk was restored in a way that the node cannot detect.
  std::uint64_t lost_synced_count() const { return lost_synced_count_; }
  std::uint64_t SilentLossesOf(IoFaultId rule) const;

  // Configures the disk for all conditions.
 private:
  void ApplyConditions();
  DiskLosses TakeLosses();
  DiskLosses WithDetectableLosses(DiskLosses taken);
  void MarkCorrupt();
  // Counts the newly corrupted locations (since the last call) that recovery
  // mistakes for the end of a log.
  std::uint64_t TakeCorruptLogTails();
  DiskLosses NoteMisread(const DetectableLoss& place);

  SimDisk* disk_;
  std::vector<const DiskCondition*> conditions_;
  std::optional<std::uint64_t> spare_bytes_;  // as last given to the disk
  bool corrupt_ = false;
  // Locations that were corrupted since the last TakeCorruptLogTails.
  std::vector<DetectableLoss> flipped_locations_;
  std::vector<DetectableLoss> broken_sectors_;
  bool power_lost_ = false;  // last death: power loss or OS crash
  // Rules after which a retry reads correctly.
  std::set<IoFaultId> transient_misreads_;
  std::size_t num_reported_losses_ = 0;  // detectable_losses() already reported
  std::uint64_t lost_synced_count_ = 0;
  std::uint64_t lost_synced_reported_ = 0;
  // A detectable restore is not reported yet.
  bool has_unreported_restore_ = false;
  std::map<IoFaultId, std::uint64_t> silent_losses_by_rule_;  // by rule
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_FAULT_NODE_DISK_H_
