// old-disk: an operator restores a backup. The backup is taken when the fault
// begins. When the fault ends, the node restarts with the backup as its disk.
// foreign-disk: the operator starts a node with the disk of another node, and
// gives the node its own disk back when the fault ends.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/world/fault/injector.h"
#include "sim/world/fault/node_disk.h"

namespace wringer::sim {
namespace {

// A file that exists in only one of the images also counts as different.
std::uint64_t FilesThatDiffer(const DurableImage& a, const DurableImage& b) {
  std::uint64_t count = 0;
  for (const std::string& path : a.Files()) {
    count += !b.Contains(path) || *a.Read(path) != *b.Read(path);
  }
  for (const std::string& path : b.Files()) count += !a.Contains(path);
  return count;
}

constexpr char kHadForeignDisk[] = " had the disk of another node";

bool HasForeignDisk(const InjectorContext& context, NodeId node) {
  return context.FaultsOn(node).Has(FaultKind::kForeignDisk);
}

class OldDiskInjector : public Injector {
 public:
  explicit OldDiskInjector(const InjectorContext& context)
      : context_(context) {}

  void Begin() override {
    began_ = context_.cluster->world().now();
    for (const NodeId node : context_.fault->nodes) {
      NodeDisk* const disk = context_.cluster->Disk(node);
      if (disk == nullptr) {
        RecordMaskReason(node, " has no disk");
      } else if (HasForeignDisk(context_, node)) {
        RecordMaskReason(node, kHadForeignDisk);
      } else {
        copies_.push_back({node, disk->disk().SyncedImage()});
        context_.cluster->NoteDiskCopied(node);
      }
    }
  }

  void End() override {
    ended_ = true;
    FaultTarget& cluster = *context_.cluster;
    const Nanos age = cluster.world().now() - began_;
    std::vector<NodeId> nodes;
    for (const auto& [node, copy] : copies_) {
      if (!cluster.Up(node)) {
        RecordMaskReason(node, " was down when the copy was restored");
        continue;
      }
      if (HasForeignDisk(context_, node)) {
        RecordMaskReason(node, kHadForeignDisk);
        continue;
      }
      const NodeCrashReport death =
          cluster.Kill(node, CrashType::kPowerLoss, {});
      NodeDisk* const disk = cluster.Disk(node);
      // A node that never syncs may have had all its changes in the page cache.
      // The two images are then equal, although the node has lost data. So
      // count one changed file if the power loss has dropped any change.
      const std::uint64_t changed = std::max<std::uint64_t>(
          FilesThatDiffer(disk->disk().SyncedImage(), copy),
          death.units_lost > 0);
      const bool noticed = changed > 0 && !context_.fault->pinned.snapshot &&
                           disk->mark_as_restored;
      DurableImage restored = copy;
      if (noticed) disk->mark_as_restored(&restored);
      disk->disk().Restore(restored);
      disk->NoteRolledBack(changed, noticed);
      disk->NotifyDataLoss();
      cluster.Restart(node);
      nodes.push_back(node);
      if (changed == 0) RecordMaskReason(node, "'s disk had not changed");
      effect_.count += changed;
      if (!noticed) effect_.silent_losses += changed;
    }
    restored_ = !nodes.empty();
    if (effect_.count == 0) return;
    // If a whole group has only old copies, no replica can detect the loss.
    for (const NodeId node : nodes) {
      if (cluster.NoteDiskReplaced(node, /*old_copy=*/true)) {
        effect_.silent_losses = effect_.count;
      }
    }
    effect_.text =
        absl::StrCat(effect_.count, effect_.count == 1 ? " file" : " files",
                     " rolled back by ", age / kMillisecond, " ms");
  }

  FaultEffect effect() const override {
    FaultEffect effect = effect_;
    effect.mask_reason = mask_reason_;
    if (!ended_ && effect.mask_reason.empty()) {
      effect.mask_reason = "the copy was not restored";
    }
    return effect;
  }
  bool happened() const override { return restored_; }

 private:
  InjectorContext context_;
  std::vector<std::pair<NodeId, DurableImage>> copies_;
  Nanos began_ = 0;
  bool ended_ = false;
  bool restored_ = false;
  FaultEffect effect_;
};

class ForeignDiskInjector : public Injector {
 public:
  explicit ForeignDiskInjector(const InjectorContext& context)
      : context_(context) {}

  void Begin() override {
    FaultTarget& cluster = *context_.cluster;
    const FaultSpec& fault = context_.fault->pinned;
    const DurableImage copy = cluster.Disk(fault.disk_of)->disk().SyncedImage();
    for (const NodeId node : context_.fault->nodes) {
      if (const char* const why = WhyNotHit(node, copy)) {
        RecordMaskReason(node, why);
        continue;
      }
      cluster.Kill(node, CrashType::kProcess, {});
      SimDisk& disk = cluster.Disk(node)->disk();
      swapped_.push_back({node, disk.VisibleImage()});
      context_.FaultsOn(node).Add(&fault);
      disk.Restore(copy);
      cluster.Restart(node);
    }
    effect_.mask_reason = mask_reason_;
    effect_.count = swapped_.size();
    if (swapped_.empty()) return;
    effect_.text = absl::StrCat("started with a copy of the disk of ",
                                NodeName(fault.disk_of));
  }

  void End() override {
    FaultTarget& cluster = *context_.cluster;
    for (const auto& [node, own] : swapped_) {
      context_.FaultsOn(node).Remove(&context_.fault->pinned);
      const bool up = cluster.Up(node);
      if (up) cluster.Kill(node, CrashType::kProcess, {});
      cluster.Disk(node)->disk().Restore(own);
      cluster.Disk(node)->NotifyDataLoss();
      if (up) cluster.Restart(node);
    }
  }

  FaultEffect effect() const override { return effect_; }

 private:
  // Null if the fault hits the node.
  const char* WhyNotHit(NodeId node, const DurableImage& copy) const {
    if (node == context_.fault->pinned.disk_of) return " already has this disk";
    NodeDisk* const disk = context_.cluster->Disk(node);
    if (disk == nullptr) return " has no disk";
    if (!context_.cluster->Up(node)) return " was already down";
    if (HasForeignDisk(context_, node)) return kHadForeignDisk;
    // A replica that finds no files would start as after a wipe. That is a
    // different kind of fault, so skip this node.
    return disk->rejects_foreign_disk(disk->disk().VisibleImage(), copy)
               ? nullptr
               : " would find no data for its groups on that disk";
  }

  InjectorContext context_;
  std::vector<std::pair<NodeId, DurableImage>> swapped_;  // original disks
  FaultEffect effect_;
};

}  // namespace

std::unique_ptr<Injector> NewOldDiskInjector(const InjectorContext& context) {
  if (context.fault->pinned.kind == FaultKind::kForeignDisk) {
    return std::make_unique<ForeignDiskInjector>(context);
  }
  return std::make_unique<OldDiskInjector>(context);
}

}  // namespace wringer::sim
