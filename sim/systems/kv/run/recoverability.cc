#include "sim/systems/kv/run/recoverability.h"

#include "absl/algorithm/container.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/run/healthy_core.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"

namespace wringer::sim {

Recoverability::Recoverability(const Scenario* scenario, const Cluster* cluster)
    : scenario_(scenario), cluster_(cluster) {
  for (const client::GroupNodes& group : cluster->all_groups()) {
    groups_.push_back(std::make_unique<Group>(this, &group));
  }
}

void Recoverability::NoteFaults(const Ledger& ledger) {
  corrupt_nodes_.clear();
  for (const LedgerEntry& entry : ledger.entries()) {
    const bool will = InfoOf(entry.fault.kind).takes_effect_at_end &&
                      entry.fired && entry.ended_at < 0;
    if (!will && entry.verdict() != FaultVerdict::kEffective) continue;
    for (const NodeId node : entry.nodes) {
      if (MayDestroyData(entry.fault, node)) corrupt_nodes_.insert(node);
    }
  }
}

bool Recoverability::MayDestroyData(const FaultSpec& fault, NodeId node) const {
  if (CorruptsDisk(fault.kind)) return true;
  // A power loss destroys acknowledged data only on a node that does not sync.
  // Config nodes always sync.
  return InfoOf(fault.kind).fault_class == FaultClass::kPowerLoss &&
         !IsConfigNode(node) &&
         (!SyncsBeforeAck(Kv(*scenario_).wal) ||
          !SyncsItsStore(Kv(*scenario_).storage));
}

bool Recoverability::HaltedOnCorruption(NodeId id, GroupId group) const {
  if (!corrupt_nodes_.contains(id)) return false;
  const SimNode& node = *cluster_->FindProcess(id);
  return IsConfigNode(id) ? node.halted() : node.Halted(group);
}

bool Recoverability::Group::IsLost(NodeId id) const {
  const SimNode* node = cluster().FindProcess(id);
  return node == nullptr || owner_.lost_nodes_.contains(id) ||
         HaltedOnCorruption(id) ||
         !DesignOf(*owner_.scenario_).IsMember(id, *this);
}

const char* Recoverability::Group::DescribeLoss() const {
  return owner_.lost_nodes_.empty() ? " lost stored data"
                                    : " failed permanently or lost stored data";
}

bool Recoverability::IsWaived(const SimNode& node) const {
  return absl::c_all_of(groups_, [&](const auto& group) {
    const std::vector<NodeId>& nodes = group->Replicas();
    return !absl::c_linear_search(nodes, node.id()) || group->IsLost(node.id());
  });
}

std::vector<NodeId> Recoverability::NodesHaltedOnCorruption() const {
  std::vector<NodeId> nodes;
  for (const NodeId node : cluster_->Replicas()) {
    if (lost_nodes_.contains(node)) continue;
    const bool refuses = absl::c_any_of(groups_, [&](const auto& group) {
      const std::vector<NodeId>& members = group->Replicas();
      return absl::c_linear_search(members, node) &&
             HaltedOnCorruption(node, group->group());
    });
    if (refuses) nodes.push_back(node);
  }
  return nodes;
}

bool Recoverability::IsMember(NodeId node, GroupId id) const {
  const auto group = absl::c_find_if(
      groups_, [id](const auto& one) { return one->group() == id; });
  return !(*group)->IsLost(node);
}

std::vector<const SimNode*> Recoverability::CoreNodes() const {
  std::vector<const SimNode*> core;
  for (const auto& node : cluster_->nodes()) {
    if (!IsWaived(*node)) core.push_back(node.get());
  }
  return core;
}

bool Recoverability::HasLeader() const {
  if (!DesignOf(*scenario_).facts().has_leader) return true;
  return absl::c_all_of(groups_, [](const auto& group) {
    const std::vector<NodeId>& replicas = group->Replicas();
    return absl::c_any_of(replicas, [&](NodeId node) {
      const replication::Status* status = group->StatusOf(node);
      return status != nullptr && status->role == replication::Role::kLeader;
    });
  });
}

bool Recoverability::CoreAgrees() const {
  if (cluster_->store_mirror() != nullptr) {
    const Group& group = *groups_.front();
    return (cluster_->Converged() || StoresAgree(CoreNodes())) &&
           !DesignOf(*scenario_).WhyNoService(*scenario_, group);
  }
  if (cluster_->Converged()) return true;
  return absl::c_all_of(
      groups_, [this](const auto& group) { return GroupAgrees(*group); });
}

bool Recoverability::GroupAgrees(const Group& group) const {
  std::vector<const SimNode*> members;
  for (const NodeId node : RemainingNodes(group.Replicas(), group)) {
    members.push_back(cluster_->FindNode(node));
  }
  return !members.empty() && cluster_->ReplicasAgree(members, group.group()) &&
         !DesignOf(*scenario_).WhyNoService(*scenario_, group);
}

// For models without a log: true if, for each key, its owners in the core
// agree. Returns false if no node has failed permanently, because a stricter
// test then applies: Cluster::Converged() needs all owners to agree.
bool Recoverability::StoresAgree(
    const std::vector<const SimNode*>& core) const {
  if (lost_nodes_.empty() || core.empty()) return false;
  std::set<NodeId> members;
  for (const SimNode* node : core) {
    if (!node->serving()) return false;
    members.insert(node->id());
  }
  return cluster_->store_mirror()->OwnersAgreeAmong(members);
}

std::uint64_t Recoverability::AppliedProgress() const {
  std::uint64_t executed = 0;
  for (const SimNode* node : CoreNodes()) {
    if (!node->up()) continue;
    for (const auto& replica : node->replicas()) {
      if (!node->Serves(replica->group())) continue;
      executed += replica->Inspect().applied.index.value();
    }
  }
  return executed;
}

std::uint64_t Recoverability::LogProgress() const {
  std::uint64_t entries = 0;
  for (const SimNode* node : CoreNodes()) {
    if (!node->serving()) continue;
    for (const auto& replica : node->replicas()) {
      entries += replica->Inspect().log_last.index.value();
    }
  }
  return entries;
}

std::uint64_t Recoverability::SnapshotProgress() const {
  std::uint64_t bytes = 0;
  for (const SimNode* node : CoreNodes()) {
    if (!node->serving()) continue;
    for (const auto& replica : node->replicas()) {
      bytes += replica->Inspect().snapshot_progress;
    }
  }
  return bytes;
}

std::optional<DetailedWaiver> Recoverability::WhyNoRecovery() const {
  for (const auto& group : groups_) {
    auto why = DesignOf(*scenario_).WhyNoRecovery(*scenario_, *group);
    if (why) return why;
  }
  return std::nullopt;
}

std::optional<DetailedWaiver> Recoverability::WhyNoResponse(GroupId id,
                                                            bool reads) const {
  const Group& group = **absl::c_find_if(
      groups_, [id](const auto& one) { return one->group() == id; });
  const Design& design = DesignOf(*scenario_);
  const bool refusing = CorruptNodesWaiver(group).has_value();
  if (refusing && !CanServeWithoutLost(*scenario_, *cluster_, group)) {
    return design.WhyNoRecovery(*scenario_, group)
        .value_or(*CorruptNodesWaiver(group));
  }
  if (auto why = WhyGroupCannotServe(*scenario_, group, reads)) return why;
  if (!OnlyCopyIsCorrupt()) return std::nullopt;
  return Waive(Waiver::kDamagedDisk,
               "a fault corrupted the disk that holds the only copy");
}

}  // namespace wringer::sim
