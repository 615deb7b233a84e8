#include "sim/systems/kv/oracle/election/silent_losses.h"

#include <algorithm>

namespace wringer::sim {

void SilentLosses::OnLogPositions(NodeId node, LogPosition durable,
                                  LogPosition proven) {
  Disk& disk = disks_[node];
  disk.durable = durable;
  disk.max_durable = std::max(disk.max_durable, durable);
  disk.proven = proven > disk.maybe_undetected_end ? proven : LogPosition{};
}

void SilentLosses::OnDiskCorrupted(NodeId node) {
  Disk& disk = disks_[node];
  if (disk.corrupt) {
    disk.maybe_undetected_end =
        std::max(disk.maybe_undetected_end, disk.proven);
    disk.proven = {};
  }
  disk.corrupt = true;
  const std::optional<replica::ReplicaView> view = probe_->InspectReplica(node);
  disk.corrupted_in_boot |=
      view && view->state == replica::ReplicaState::kBooting;
}

void SilentLosses::OnServing(const replica::ReplicaView& view) {
  Disk& disk = disks_[view.id];
  const LogPosition found = std::max(view.log_last, view.log_base);
  // The loss is silent even if the node has reported damage to earlier entries:
  // the node does not know that it had also promised later entries.
  const bool silent =
      disk.corrupt && found < disk.durable && found >= disk.proven;
  if (silent)
    disk.end_before_loss = std::max(disk.end_before_loss, disk.durable);
  if (silent) on_loss_(view.id);
  // If the disk went back to an older state, the node may also have forgotten a
  // loss that it had noticed earlier. So compare `found` with the longest log
  // that the node ever had.
  const bool hidden = std::exchange(disk.rolled_back, false) &&
                      found < disk.max_durable && !view.replication->lost_data;
  if (hidden) disk.end_before_loss = disk.max_durable;
  disk.corrupt = std::exchange(disk.corrupted_in_boot, false);
  disk.maybe_undetected_end = {};
}

void SilentLosses::OnDeath(const NodeCrashEvent& death) {
  Disk& disk = disks_[death.node];
  if (death.disk_wiped)
    disk.max_durable = std::exchange(disk, Disk()).max_durable;
  disk.corrupted_in_boot = false;
}

LogPosition SilentLosses::LogEndBeforeLoss(NodeId node) const {
  const Disk* const disk = disks_.Find(node);
  return disk != nullptr ? disk->end_before_loss : LogPosition{};
}

std::vector<NodeId> SilentLosses::NodesWithLoss() const {
  std::vector<NodeId> nodes;
  for (std::uint32_t i = 0; i < disks_.values().size(); ++i) {
    if (disks_.values()[i].end_before_loss != LogPosition())
      nodes.emplace_back(i);
  }
  return nodes;
}

}  // namespace wringer::sim
