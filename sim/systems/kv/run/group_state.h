// Implements ClusterState for one group of a running cluster. Derived classes
// add the methods that tell which nodes are lost, and how. Without shards there
// is one group, on all nodes.
#ifndef WR_SIM_SYSTEMS_KV_RUN_GROUP_STATE_H_
#define WR_SIM_SYSTEMS_KV_RUN_GROUP_STATE_H_

#include <optional>
#include <set>
#include <vector>

#include "engine/base/types.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/design/cluster_state.h"

namespace wringer::sim {

class GroupState : public ClusterState {
 public:
  // `corrupt`: the nodes whose disks a fault has damaged. REQUIRES: all
  // arguments outlive this object.
  GroupState(const Cluster* cluster, const client::GroupNodes* group,
             const std::set<NodeId>* corrupt)
      : cluster_(cluster), group_(group), corrupt_nodes_(*corrupt) {}

  GroupId group() const { return group_->group; }

  const std::vector<NodeId>& Replicas() const final { return group_->nodes; }
  bool HostsReplica(NodeId node) const final {
    return IsConfigNode(node) || cluster_->HostsReplica(node, group());
  }
  std::vector<NodeId> ConfigGroup() const final {
    if (cluster_->config_members().empty()) return {};
    return cluster_->ConfigNodes();
  }
  bool ConfigMemberLostState(NodeId member) const final {
    const SimNode* node = cluster_->FindProcess(member);
    return node->serving() &&
           !node->first_replica().election().min_log_for_vote;
  }
  const replication::ClusterView* ConfigView() const final {
    return cluster_->ConfigView();
  }

  const replication::Status* StatusOf(NodeId replica) const final {
    const SimNode* node = cluster_->FindNode(replica);
    const bool serves = node != nullptr && node->Serves(group());
    return serves ? ReplicaOf(replica)->status() : nullptr;
  }
  std::optional<LogPosition> MinLogPositionForVote(NodeId replica) const final {
    return ReplicaOf(replica)->election().min_log_for_vote;
  }
  LogPosition DurableLogEnd(NodeId replica) const final {
    return ReplicaOf(replica)->Inspect().durable.log;
  }
  bool LogWasRolledBack(NodeId replica) const final {
    return corrupt_nodes_.contains(replica) &&
           DurableLogEnd(replica) < cluster_->LongestLog(replica, group());
  }

 protected:
  const Cluster& cluster() const { return *cluster_; }

 private:
  const replica::Replica* ReplicaOf(NodeId node) const {
    return cluster_->FindNode(node)->FindReplica(group_->group);
  }

  const Cluster* const cluster_;
  const client::GroupNodes* const group_;
  const std::set<NodeId>& corrupt_nodes_;
};

// The state of a group as if the nodes in `lost` had failed permanently.
class GroupStateWithLostNodes final : public GroupState {
 public:
  GroupStateWithLostNodes(const Cluster* cluster,
                          const client::GroupNodes* group,
                          const std::set<NodeId>* corrupt,
                          const std::set<NodeId>* lost)
      : GroupState(cluster, group, corrupt), lost_nodes_(*lost) {}

  bool IsLost(NodeId node) const override { return lost_nodes_.contains(node); }
  bool HaltedOnCorruption(NodeId) const override { return false; }
  const char* DescribeLoss() const override { return " failed permanently"; }

 private:
  const std::set<NodeId>& lost_nodes_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_GROUP_STATE_H_
