#include "sim/oracle/election/silent_losses.h"

#include <algorithm>

namespace wringer::sim {

void SilentLosses::OnLog(NodeId node, LogPosition durable, LogPosition proven) {
  Disk& disk = DiskOf(node);
  disk.durable = durable;
  disk.proven = proven > disk.maybe_undetected ? proven : LogPosition{};
}

void SilentLosses::OnDiskDamaged(NodeId node) {
  Disk& disk = DiskOf(node);
  if (disk.damaged) {
    disk.maybe_undetected = std::max(disk.maybe_undetected, disk.proven);
    disk.proven = {};
  }
  disk.damaged = true;
  const std::optional<replica::ReplicaView> view = look_(node);
  disk.damaged_in_boot |=
      view && view->state == replica::ReplicaState::kBooting;
}

void SilentLosses::OnServing(const replica::ReplicaView& view) {
  Disk& disk = DiskOf(view.id);
  const LogPosition found = std::max(view.log_last, view.log_base);
  // The loss is silent even if the node has reported damage to earlier entries,
  // because it does not know that it had promised later ones.
  const bool silent =
      disk.damaged && found < disk.durable && found >= disk.proven;
  if (silent) disk.lost = std::max(disk.lost, disk.durable);
  if (silent) on_loss_(view.id);
  disk.damaged = std::exchange(disk.damaged_in_boot, false);
  disk.maybe_undetected = {};
}

void SilentLosses::OnDeath(const DeathNotice& death) {
  Disk& disk = DiskOf(death.node);
  if (death.disk_wiped) disk = Disk();
  disk.damaged_in_boot = false;
}

LogPosition SilentLosses::Of(NodeId node) const {
  return node.value() < disks_.size() ? disks_[node.value()].lost
                                      : LogPosition{};
}

std::vector<NodeId> SilentLosses::Nodes() const {
  std::vector<NodeId> nodes;
  for (std::uint32_t i = 0; i < disks_.size(); ++i) {
    if (disks_[i].lost != LogPosition()) nodes.emplace_back(i);
  }
  return nodes;
}

}  // namespace wringer::sim
