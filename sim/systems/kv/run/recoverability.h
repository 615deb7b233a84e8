// Decides whether a cluster must recover after all faults have been healed. If
// it must and does not, that is a liveness bug. If it need not, the faults
// exceeded what the design promises to survive.
//
// A node whose disk was damaged by a fault may refuse to open its log
// permanently. This is correct, because the log may lack data that the node has
// acknowledged. Such nodes are waived, and so are nodes that failed
// permanently (healthy_core.h). The other nodes are the core. They must agree
// and serve, unless the core is too weak for the replication model. Each file
// of sim/systems/kv/design defines when that is the case (WhyNoService,
// WhyNoRecovery).
#ifndef WR_SIM_SYSTEMS_KV_RUN_RECOVERABILITY_H_
#define WR_SIM_SYSTEMS_KV_RUN_RECOVERABILITY_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/run/group_state.h"
#include "sim/world/fault/ledger.h"

namespace wringer::sim {

class Recoverability {
 public:
  // REQUIRES: `scenario` and `cluster` outlive this object.
  Recoverability(const Scenario* scenario, const Cluster* cluster);

  // Records which disks the faults in `ledger` have damaged. Call it again
  // after further faults.
  void NoteFaults(const Ledger& ledger);
  // Records that the nodes in `lost` have failed permanently.
  void SetPermanentlyFailed(std::set<NodeId> lost) {
    lost_nodes_ = std::move(lost);
  }
  // Nodes whose disks may have lost acknowledged data, or may lose it when an
  // active fault ends.
  const std::set<NodeId>& corrupt_nodes() const { return corrupt_nodes_; }

  // True if the node failed permanently, or halted because a fault damaged its
  // disk, or left all its groups.
  bool IsWaived(const SimNode& node) const;
  // Nodes that halted permanently because a fault damaged their disks.
  std::vector<NodeId> NodesHaltedOnCorruption() const;
  // The replicas that are not waived.
  std::vector<const SimNode*> CoreNodes() const;
  // True if the node is in the core and has not left the group.
  bool IsMember(NodeId node, GroupId group) const;
  // True if the replicas of the core agree and can serve without the other
  // nodes.
  bool CoreAgrees() const;
  // True if every group has a leader, or the model has no leaders. CoreAgrees
  // is not enough, because replicas that have all lost their disks agree, too.
  // The leader may be a node outside the core that still works in part.
  bool HasLeader() const;
  bool CoreConverged() const { return CoreAgrees() && HasLeader(); }
  // Log entries that the core has executed, all nodes added up. Grows while the
  // core makes progress.
  std::uint64_t AppliedProgress() const;
  // Log entries that the core holds, all nodes added up. A new primary may have
  // to send its whole log before any replica executes an entry.
  std::uint64_t LogProgress() const;
  // Bytes of replica snapshots that the core has received, all nodes added up.
  // A transfer that restarts again and again does not keep raising this number.
  std::uint64_t SnapshotProgress() const;
  // Why the core need not recover; nullopt if it must.
  std::optional<DetailedWaiver> WhyNoRecovery() const;
  // Why the core of `group` need not answer reads (if `reads`) or writes.
  std::optional<DetailedWaiver> WhyNoResponse(GroupId group, bool reads) const;
  // True if a fault has corrupted the disk of a cluster of one node.
  bool OnlyCopyIsCorrupt() const {
    return cluster_->nodes().size() == 1 && !corrupt_nodes_.empty();
  }
  // True if the node has neither failed permanently nor halted on a damaged
  // disk. It need not be a member of the group.
  bool IsHealed(NodeId node, GroupId group) const {
    return !lost_nodes_.contains(node) && !HaltedOnCorruption(node, group);
  }

 private:
  // One group, as the ClusterState that is passed to the Design.
  class Group final : public GroupState {
   public:
    Group(const Recoverability* owner, const client::GroupNodes* group)
        : GroupState(owner->cluster_, group, &owner->corrupt_nodes_),
          owner_(*owner) {}

    // True if the node has failed or has left the group.
    bool IsLost(NodeId node) const override;
    bool HaltedOnCorruption(NodeId node) const override {
      return owner_.HaltedOnCorruption(node, group());
    }
    const char* DescribeLoss() const override;

   private:
    const Recoverability& owner_;
  };

  // True if the replica has halted because a fault damaged its node's disk.
  bool HaltedOnCorruption(NodeId node, GroupId group) const;
  // True if the fault may have destroyed data that `node` had acknowledged.
  bool MayDestroyData(const FaultSpec& fault, NodeId node) const;
  bool GroupAgrees(const Group& group) const;
  bool StoresAgree(const std::vector<const SimNode*>& core) const;

  const Scenario* const scenario_;
  const Cluster* const cluster_;
  std::vector<std::unique_ptr<Group>> groups_;
  std::set<NodeId> corrupt_nodes_;
  std::set<NodeId> lost_nodes_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_RECOVERABILITY_H_
