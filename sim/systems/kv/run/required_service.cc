#include "sim/systems/kv/run/required_service.h"

#include <set>

#include "absl/algorithm/container.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/run/background_work.h"
#include "sim/systems/kv/run/group_state.h"
#include "sim/systems/kv/run/healthy_core.h"
#include "sim/systems/kv/run/settling.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

bool MayHang(const ResolvedFault* fault) {
  return InfoOf(fault->pinned.kind).resulting_state == NodeState::kMayHang;
}

}  // namespace

void DesignRequirement::GroupWaivers::Add(const GroupWaivers& other) {
  if (!writes) writes = other.writes;
  if (!reads) reads = other.reads;
  if (!transactions) transactions = other.transactions;
}

std::optional<Waiver> DesignRequirement::CommonWaiver(
    const FaultState& faults) const {
  if (recoverability_->OnlyCopyIsCorrupt()) return Waiver::kDamagedDisk;
  if (silent_loss_) return Waiver::kSilentLoss;
  if (faults.now < faults.stable_since) return Waiver::kNeedsNodes;
  return std::nullopt;
}

ImpairedNodes DesignRequirement::ImpairedNodesOf(
    const client::GroupNodes& group, LeaderHang hang) const {
  std::vector<NodeId> servers;
  std::set<NodeId> down;
  NodeId leader;
  for (const NodeId id : group.nodes) {
    if (!cluster_->HostsReplica(id, group.group)) continue;
    servers.push_back(id);
    const SimNode& node = *cluster_->FindNode(id);
    const replica::Replica* const replica = node.FindReplica(group.group);
    if (cluster_->Paused(id) || !node.Serves(group.group) ||
        replica->status()->lost_data) {
      down.insert(id);
    } else if (replica->is_leader()) {
      leader = id;
    }
  }
  if (DesignOf(scenario_).UsesConfigEpochs(scenario_)) {
    for (const NodeId id : cluster_->ConfigNodes()) {
      servers.push_back(id);
      const SimNode* const node = cluster_->FindProcess(id);
      if (!cluster_->Up(id) || cluster_->Paused(id) ||
          (node != nullptr && !node->serving())) {
        down.insert(id);
      }
    }
  }
  std::vector<const ResolvedFault*> faults = driver_->ActiveFaults();
  if (hang == LeaderHang::kHarmless) {
    for (const ResolvedFault* fault : faults) {
      if (!MayHang(fault)) continue;
      for (const NodeId node : fault->nodes) {
        if (node != leader && absl::c_linear_search(servers, node))
          down.insert(node);
      }
    }
    std::erase_if(faults, MayHang);
  }
  return FindImpairedNodes(servers, down, leader, faults);
}

auto DesignRequirement::WaiversOf(const client::GroupNodes& group,
                                  const ImpairedNodes& trouble) const
    -> GroupWaivers {
  const Design& design = DesignOf(scenario_);
  std::set<NodeId> absent = trouble.nodes;
  for (const NodeId node : group.nodes) {
    if (!cluster_->HostsReplica(node, group.group)) absent.insert(node);
  }
  const GroupStateWithLostNodes state(
      cluster_, &group, &recoverability_->corrupt_nodes(), &absent);
  const bool slow_leader = absl::c_any_of(trouble.slow_nodes, [&](NodeId node) {
    const replication::Status* const status = state.StatusOf(node);
    return status != nullptr && status->role == replication::Role::kLeader;
  });
  if (trouble.has_impaired_client || slow_leader)
    return {Waiver::kNeedsNodes, Waiver::kNeedsNodes, Waiver::kNeedsNodes};
  const bool is_partial =
      !trouble.gray_nodes.empty() && !design.WithstandsOneWayLinks(scenario_);
  const auto waiver =
      [&](std::optional<ReadLevelSpec::Kind> read) -> std::optional<Waiver> {
    if (design.CanServe(scenario_, state, read))
      return is_partial ? std::optional(Waiver::kPartialPartition)
                        : std::nullopt;
    if (is_partial) return Waiver::kNeedsNodes;
    const auto why = WhyGroupCannotServe(scenario_, state, /*reads=*/false);
    return why ? why->waiver : Waiver::kNeedsNodes;
  };
  return {waiver(std::nullopt), waiver(scenario_.workload.levels.read.kind),
          waiver(ReadLevelSpec::Kind::kStrong)};
}

bool DesignRequirement::LeadersArePartitioned() const {
  std::set<NodeId> leaders;
  for (const client::GroupNodes& group : cluster_->all_groups()) {
    for (const NodeId id : group.nodes) {
      const SimNode& node = *cluster_->FindNode(id);
      if (node.Serves(group.group) &&
          node.FindReplica(group.group)->is_leader()) {
        if (cluster_->Paused(id)) return true;
        leaders.insert(id);
      }
    }
  }
  return !FindImpairedNodes({leaders.begin(), leaders.end()}, {}, kNoNode,
                            driver_->ActiveFaults())
              .nodes.empty();
}

bool DesignRequirement::WaitsForUpgrade() const {
  if (!Kv(scenario_.cluster).upgrade || !scenario_.workload.newest)
    return false;
  const auto waived_upgrade = [](const BackgroundWork& work) {
    return work.rule == Rule::kUpgradeEnds && work.waiver;
  };
  return absl::c_any_of(PendingWork(scenario_, *cluster_, *recoverability_),
                        waived_upgrade) ||
         !driver_->ActiveFaults().empty();
}

ServiceRequirement DesignRequirement::RequirementUnder(
    const FaultState& faults) {
  if (faults.changed) {
    const Ledger& ledger = driver_->UpdateLedger();
    recoverability_->NoteFaults(ledger);
    for (const LedgerEntry& entry : ledger.entries()) {
      silent_loss_ |= entry.effect.silent_losses > 0;
    }
  }
  std::map<GroupId, GroupWaivers> groups;
  std::set<NodeId> silent;
  const bool hangs = absl::c_any_of(driver_->ActiveFaults(), MayHang);
  bool stalls = hangs;
  const std::optional<Waiver> common = CommonWaiver(faults);
  // For the requests that may touch every group.
  std::optional<Waiver> any = common;
  std::optional<Waiver> transactions = common;
  for (const client::GroupNodes& group : cluster_->all_groups()) {
    const ImpairedNodes trouble = ImpairedNodesOf(group, LeaderHang::kStopsIt);
    stalls |= !trouble.gray_nodes.empty();
    silent.insert(trouble.nodes.begin(), trouble.nodes.end());
    GroupWaivers own = WaiversOf(group, trouble);
    if (hangs)
      own.Add(WaiversOf(group, ImpairedNodesOf(group, LeaderHang::kHarmless)));
    groups[group.group] = {
        own.writes ? own.writes : common, own.reads ? own.reads : common, {}};
    if (own.reads) any = own.reads;
    if (own.transactions) transactions = own.transactions;
  }
  // A shard is frozen while it moves, and clients need the directory.
  const bool moves = cluster_->HasPendingShardChange() &&
                     (any || !driver_->ActiveFaults().empty());
  const bool lost_way = cluster_->sharded() && groups[kClusterGroup].reads;
  // A transaction that has lost its client keeps its locks until the leaders of
  // its groups have agreed on its outcome. Scans wait for these locks.
  const bool resp = scenario_.workload.through == ClientPath::kResp;
  const bool locks = resp || scenario_.workload.mix.has_transactions();
  if (!transactions && locks && cluster_->sharded() &&
      LeadersArePartitioned()) {
    transactions = Waiver::kNeedsNodes;
  }
  // The commands of a Redis connection wait for each other, whatever their
  // keys, and some of them are transactions.
  const bool in_order =
      resp && (DesignOf(scenario_).facts().has_log ? transactions : any);
  std::optional<Waiver> other;
  if (moves || lost_way || in_order) other = Waiver::kNeedsNodes;
  std::optional<Waiver> spanning = locks && transactions ? transactions : any;
  if (!spanning) spanning = other;
  ServiceRequirement required{RecoveryTimeOf(scenario_, silent.size(), stalls)};
  const auto waive = [&](std::uint32_t group, RequestKind request,
                         std::optional<Waiver> waiver) {
    if (waiver) required.waivers.emplace(Stream{group, request}, *waiver);
  };
  waive(0, RequestKind::kScan, spanning);
  if (!spanning && WaitsForUpgrade()) spanning = Waiver::kOldNodes;
  waive(0, RequestKind::kTransaction, spanning);
  for (const client::GroupNodes& group : cluster_->groups()) {
    const std::uint32_t number = cluster_->sharded() ? group.group.value() : 0;
    const GroupWaivers& own = groups[group.group];
    // A client that merges by itself reads before it writes.
    const auto writes =
        scenario_.workload.mix.merge > 0 ? own.reads : own.writes;
    waive(number, RequestKind::kPut, writes ? writes : other);
    waive(number, RequestKind::kGet, own.reads ? own.reads : other);
    waive(number, RequestKind::kTransaction, spanning);
  }
  return required;
}

}  // namespace wringer::sim
