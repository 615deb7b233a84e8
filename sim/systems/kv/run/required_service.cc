#include "sim/systems/kv/run/required_service.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/run/background_work.h"
#include "sim/systems/kv/run/group_state.h"
#include "sim/systems/kv/run/healthy_core.h"
#include "sim/systems/kv/run/settling.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

std::optional<Waiver> WaiverIn(const std::optional<Waived>& waived) {
  return waived ? std::optional(waived->waiver) : std::nullopt;
}

}  // namespace

ServiceRequirement DesignRequirement::At(const FaultState& faults) {
  if (faults.changed) ReadLedger();
  const bool moved = NoteMove();
  if (faults.changed || moved) catch_up_.SetGoals();
  catch_up_.Look();
  ServiceRequirement required = Requirement(faults);
  required.restarts_clock = moved;
  return required;
}

// The moves that faults have ordered wait for each other in the directory. So
// such a fault ends only when its shard has the new owner.
bool DesignRequirement::NoteMove() {
  const ShardEpoch epoch = cluster_->table().epoch();
  if (std::exchange(epoch_, epoch) == epoch || moves_ended_ == moves_ordered_) {
    return false;
  }
  ++moves_ended_;
  return true;
}

void DesignRequirement::ReadLedger() {
  const Ledger& ledger = driver_->Audit();
  core_->NoteFaults(ledger);
  moves_ordered_ = 0;
  for (const LedgerEntry& entry : ledger.entries()) {
    moves_ordered_ +=
        entry.fired && (entry.fault.kind == FaultKind::kMoveShard ||
                        entry.fault.kind == FaultKind::kMergeShard);
    silent_loss_ |= entry.effect.silent_losses > 0;
  }
}

std::optional<Waiver> DesignRequirement::CommonWaiver(
    const FaultState& faults) const {
  const Nanos now = faults.now;
  if (core_->OnlyCopyIsDamaged()) return Waiver::kDamagedDisk;
  if (silent_loss_) return Waiver::kSilentLoss;
  if (now < faults.calm_since) return Waiver::kGrayFailure;
  // After the load, a burst is a part of what the control run must carry, too.
  if (now < scenario_.run.length && load_.InBurst(now)) return Waiver::kBurst;
  return std::nullopt;
}

Trouble DesignRequirement::TroubleOf(const client::GroupNodes& group) const {
  std::vector<NodeId> servers;
  std::set<NodeId> down;
  NodeId leader;
  for (const NodeId id : group.nodes) {
    if (!cluster_->KeepsReplica(id, group.group)) continue;
    servers.push_back(id);
    const SimNode& node = *cluster_->FindNode(id);
    const replica::Replica* const replica = node.Find(group.group);
    if (cluster_->Paused(id) || !node.Serves(group.group) ||
        replica->status()->forgot) {
      down.insert(id);
    } else if (replica->leads()) {
      leader = id;
    }
  }
  if (DesignOf(scenario_).TakesEpochsOf(scenario_)) {
    for (const NodeId id : cluster_->ConfigNodes()) {
      servers.push_back(id);
      const SimNode* const node = cluster_->FindProcess(id);
      if (!cluster_->Up(id) || cluster_->Paused(id) ||
          (node != nullptr && !node->serving())) {
        down.insert(id);
      }
    }
  }
  return FindTrouble(servers, down, leader, driver_->InForce());
}

auto DesignRequirement::WaiversOf(const client::GroupNodes& group,
                                  const Trouble& trouble) const
    -> GroupWaivers {
  const auto both = [](Waiver waiver) { return GroupWaivers{waiver, waiver}; };
  if (trouble.clients) return both(Waiver::kClientsCutOff);
  const ClusterWithout state(cluster_, &group, &trouble.nodes);
  const bool slow_leader = absl::c_any_of(trouble.slow, [&](NodeId node) {
    const replication::Status* const status = state.StatusOf(node);
    return status != nullptr && status->role == replication::Role::kLeader;
  });
  if (slow_leader || (!trouble.gray.empty() &&
                      !DesignOf(scenario_).WithstandsOneWayLinks(scenario_))) {
    return both(Waiver::kGrayFailure);
  }
  if (auto why = WhyGroupCannotAnswer(scenario_, state, /*reads=*/false)) {
    return both(why->waiver);
  }
  if (!trouble.nodes.empty() &&
      !CanServeWithoutLost(scenario_, *cluster_, state)) {
    return both(Waiver::kNeedsNodes);
  }
  // Such a read needs no node that a write does not need.
  if (scenario_.workload.levels.read.kind == ReadLevelSpec::Kind::kLeader) {
    return {};
  }
  return {std::nullopt,
          WaiverIn(WhyGroupCannotAnswer(scenario_, state, /*reads=*/true))};
}

bool DesignRequirement::WaitsForUpgrade() const {
  if (!Kv(scenario_.cluster).upgrade || !scenario_.workload.newest)
    return false;
  const auto waived_upgrade = [](const BackgroundWork& work) {
    return work.rule == Rule::kUpgradeEnds && work.waiver;
  };
  return absl::c_any_of(PendingWork(scenario_, *cluster_, *core_),
                        waived_upgrade) ||
         !driver_->InForce().empty();
}

ServiceRequirement DesignRequirement::Requirement(
    const FaultState& faults) const {
  std::map<GroupId, GroupWaivers> groups;
  std::set<NodeId> silent;
  bool catching_up = false;
  bool stalls = false;
  const std::optional<Waiver> common = CommonWaiver(faults);
  for (const client::GroupNodes& group : cluster_->all_groups()) {
    Trouble trouble = TroubleOf(group);
    stalls |= !trouble.gray.empty();
    silent.insert(trouble.nodes.begin(), trouble.nodes.end());
    GroupWaivers own = WaiversOf(group, trouble);
    if (auto behind = catch_up_.NodesOf(group.group);
        !own.writes && !behind.empty()) {
      trouble.nodes.merge(behind);
      own = WaiversOf(group, trouble);
      catching_up |= own.writes.has_value();
    }
    groups[group.group] = {own.writes ? own.writes : common,
                           own.reads ? own.reads : common};
  }
  std::optional<Waiver> any;
  for (const auto& [id, group] : groups) any = any ? any : group.reads;
  for (const ResolvedFault* fault : driver_->InForce()) {
    stalls |= InfoOf(fault->pinned.kind).causes == NodeState::kMayHang;
  }
  // A shard is frozen while it moves, and clients need the directory.
  const bool moves =
      cluster_->MovesShards() && (any || !driver_->InForce().empty());
  const bool lost_way = cluster_->sharded() && groups[kClusterGroup].reads;
  std::optional<Waiver> other;
  // The commands of a Redis connection wait for each other, whatever their
  // keys.
  const bool in_order = any && scenario_.workload.through == ClientPath::kResp;
  if (moves || lost_way || in_order) other = Waiver::kNeedsOtherGroup;
  std::optional<Waiver> spanning = any ? any : other;
  ServiceRequirement required{RecoveryTimeOf(scenario_, silent.size(), stalls)};
  required.catching_up = catching_up;
  const auto waive = [&](std::uint32_t group, Request request,
                         std::optional<Waiver> waiver) {
    if (waiver) required.waivers.emplace(Stream{group, request}, *waiver);
  };
  waive(0, Request::kScan, spanning);
  if (!spanning && WaitsForUpgrade()) spanning = Waiver::kOldNodes;
  waive(0, Request::kTransaction, spanning);
  for (const client::GroupNodes& group : cluster_->groups()) {
    const std::uint32_t number = cluster_->sharded() ? group.group.value() : 0;
    const GroupWaivers& own = groups[group.group];
    // A client that merges by itself reads before it writes.
    const auto writes =
        scenario_.workload.mix.merge > 0 ? own.reads : own.writes;
    waive(number, Request::kPut, writes ? writes : other);
    waive(number, Request::kGet, own.reads ? own.reads : other);
    waive(number, Request::kTransaction, spanning);
  }
  return required;
}

}  // namespace wringer::sim
