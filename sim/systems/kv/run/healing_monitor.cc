#include "sim/systems/kv/run/healing_monitor.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/replica/admission.h"
#include "sim/systems/kv/run/kv_result.h"
#include "sim/systems/kv/run/settling.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

// A backup that is further behind than `degrade_after` is not in sync.
Nanos LookInterval(const Scenario& scenario) {
  const auto& replication = Kv(scenario).replication;
  return std::min({50 * kMillisecond,
                   replication.primary_backup.degrade_after / 4,
                   replication.primary_backup.failover_timeout / 4});
}

}  // namespace

HealingMonitor::HealingMonitor(const Scenario* scenario, const Cluster* cluster,
                               RunResult* result)
    : scenario_(*scenario),
      cluster_(*cluster),
      result_(*result),
      interval_(LookInterval(*scenario)) {}

bool HealingMonitor::KeepsUp(const client::GroupNodes& group) {
  const LogIndex before = std::exchange(log_ends_[group.group], LogIndex{});
  bool all = before != LogIndex{} || !cluster_.capabilities().has_log;
  for (const NodeId id : group.nodes) {
    if (!cluster_.HostsReplica(id, group.group)) continue;
    const SimNode& node = *cluster_.FindNode(id);
    if (!node.Serves(group.group)) return false;
    const replica::Replica& replica = *node.FindReplica(group.group);
    if (!replica.capabilities().has_log) continue;
    if (replica.is_leader()) {
      log_ends_[group.group] = replica.log().last().index;
      all &= replica.applied().index >= before;
    }
    all &= replica.log().durable().log.index >= before;
  }
  return all;
}

bool HealingMonitor::IsCalm() {
  bool calm = true;
  for (const client::GroupNodes& group : cluster_.all_groups())
    calm &= KeepsUp(group);
  const Nanos soon = cluster_.now() + interval_;
  const auto is_idle = [soon](const auto& node) {
    return node->up() && node->runtime().busy_until() <= soon &&
           node->disk().device().done_at() <= soon;
  };
  return calm && absl::c_all_of(cluster_.nodes(), is_idle) &&
         absl::c_all_of(cluster_.config_members(), [&](const auto& node) {
           return is_idle(node) && node->serving();
         });
}

bool HealingMonitor::HasOwnCause(const Key& key) {
  using enum DegradedMode::Kind;
  const auto& [id, group, mode] = key;
  const SimNode& node = *cluster_.FindNode(id);
  const replica::Replica& replica = *node.FindReplica(group);
  if (mode.peer != kNoNode) return !cluster_.HostsReplica(mode.peer, group);
  if (mode.kind == kLimitsOpenRequests) {
    const std::uint64_t overdue = replica.status()->overdue_work_count;
    return std::exchange(overdue_work_[id], overdue) != overdue;
  }
  return (mode.kind == kFreesDiskSpace || mode.kind == kPostponesWork) &&
         node.disk().free_bytes() < 2 * replica.options().reserve_bytes();
}

Nanos HealingMonitor::PatienceFor(DegradedMode::Kind kind) const {
  const Nanos usual = RecoveryTimeOf(scenario_, /*silent=*/0);
  switch (kind) {
    case DegradedMode::Kind::kLimitsOpenRequests:
      return usual + replica::Admission::kWindowLifetimeInTimeouts *
                         Kv(scenario_).replication.quorum.request_timeout;
    case DegradedMode::Kind::kFreesDiskSpace:
      return usual + replica::Maintenance::kMaxReclaimPause;
    default:
      return usual;
  }
}

void HealingMonitor::Poll(Nanos now, bool faults_act) {
  KvResult& own = Kv(result_);
  if (now < next_look_ || !own.lasting_modes.empty()) return;
  next_look_ = now + interval_;
  std::map<Key, Nanos> current;
  DegradedModes modes;
  for (const auto& node : cluster_.nodes()) {
    if (faults_act || !node->serving()) continue;
    for (const auto& replica : node->replicas()) {
      if (!node->Serves(replica->group())) continue;
      modes.clear();
      replica->ListDegradedModes(&modes);
      for (const DegradedMode& mode : modes)
        current[{node->id(), replica->group(), mode}] = now;
    }
  }
  own.healed_under_load |=
      !faults_act && current.empty() && !calm_since_.empty();
  if (current.empty()) log_ends_.clear();
  was_calm_ = !current.empty() && IsCalm();
  std::erase_if(current,
                [this](const auto& one) { return HasOwnCause(one.first); });
  for (auto& [key, since] : current) {
    const auto before = calm_since_.find(key);
    if (was_calm_ && before != calm_since_.end()) since = before->second;
    const auto& [node, group, mode] = key;
    if (now - since < PatienceFor(mode.kind)) continue;
    own.lasting_modes.push_back(
        {node, cluster_.sharded() ? group.value() : 0, mode, since, now});
  }
  calm_since_ = std::move(current);
}

bool HealingMonitor::NeedsLoad(Nanos now) {
  if (!was_calm_ || calm_since_.empty() || !Kv(result_).lasting_modes.empty())
    return false;
  if (load_needed_until_ == 0) {
    Nanos patience = 0;
    for (const auto& [key, since] : calm_since_)
      patience = std::max(patience, PatienceFor(std::get<2>(key).kind));
    load_needed_until_ = now + 2 * patience;
  }
  return now < load_needed_until_;
}

}  // namespace wringer::sim
