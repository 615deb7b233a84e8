#include "sim/systems/kv/run/restart_timer.h"

#include <algorithm>

namespace wringer::sim {

RestartTimer::RestartTimer(const Cluster* cluster) : cluster_(*cluster) {
  for (const auto& node : cluster_.nodes()) {
    last_incarnations_[node->id()] = node->runtime().incarnation();
  }
}

void RestartTimer::NoteRestart(const SimNode& node) {
  for (const client::GroupNodes& group : cluster_.all_groups()) {
    if (!node.HostsReplica(group.group)) continue;
    LogIndex goal;
    for (const auto& other : cluster_.nodes()) {
      if (!other->Serves(group.group)) continue;
      goal = std::max(goal, other->FindReplica(group.group)->applied().index);
    }
    catch_up_targets_[{node.id(), group.group}] = goal;
  }
}

void RestartTimer::Poll() {
  for (const auto& node : cluster_.nodes()) {
    const Incarnation current = node->runtime().incarnation();
    if (std::exchange(last_incarnations_[node->id()], current) != current)
      NoteRestart(*node);
  }
  std::erase_if(catch_up_targets_, [this](const auto& entry) {
    const auto [id, group] = entry.first;
    const SimNode& node = *cluster_.FindNode(id);
    if (!node.Serves(group) ||
        node.FindReplica(group)->applied().index < entry.second) {
      return false;
    }
    longest_catch_up_ = std::max(longest_catch_up_.value_or(0),
                                 cluster_.now() - node.booted_at());
    return true;
  });
}

}  // namespace wringer::sim
