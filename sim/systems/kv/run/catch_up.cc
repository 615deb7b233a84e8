#include "sim/systems/kv/run/catch_up.h"

#include <algorithm>

namespace wringer::sim {
namespace {

// Progress that is older than this does not count.
constexpr Nanos kLately = 1 * kSecond;

std::uint64_t ProgressOf(const replica::Replica& replica) {
  const replica::ReplicaView view = replica.Inspect();
  return view.applied.index.value() + view.snapshot_progress;
}

}  // namespace

void CatchUp::SetGoals() {
  behind_.clear();
  for (const client::GroupNodes& group : cluster_.all_groups()) {
    LogPosition goal;
    for (const NodeId id : group.nodes) {
      const SimNode& node = *cluster_.FindNode(id);
      if (!node.Serves(group.group)) continue;
      goal = std::max(goal, node.Find(group.group)->applied());
    }
    for (const NodeId id : group.nodes) behind_[{group.group, id}] = {goal};
  }
}

void CatchUp::Look() {
  for (auto it = behind_.begin(); it != behind_.end();) {
    const auto [group, id] = it->first;
    Behind& behind = it->second;
    const SimNode& node = *cluster_.FindNode(id);
    const auto* const replica = node.Serves(group) ? node.Find(group) : nullptr;
    if (replica != nullptr && replica->applied() >= behind.goal) {
      it = behind_.erase(it);
      continue;
    }
    ++it;
    if (replica == nullptr) continue;
    const std::uint64_t progress = ProgressOf(*replica);
    if (std::exchange(behind.progress, progress).value_or(progress) !=
        progress) {
      behind.progressed_at = cluster_.now();
    }
  }
}

std::set<NodeId> CatchUp::NodesOf(GroupId group) const {
  std::set<NodeId> nodes;
  for (const auto& [replica, behind] : behind_) {
    if (replica.first == group && behind.progressed_at &&
        cluster_.now() < *behind.progressed_at + kLately) {
      nodes.insert(replica.second);
    }
  }
  return nodes;
}

}  // namespace wringer::sim
