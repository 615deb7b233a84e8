// Decides whether a cluster must recover after all faults have been healed. If
// it must and does not, that is a liveness bug. If it need not, the faults
// exceeded what the design promises to survive.
//
// A node whose disk a fault has damaged may refuse its log for good. This is
// correct, because the log may lack what the node had promised. Such nodes are
// excused, and so are nodes that failed for good (healthy_core.h). The others,
// the core, must agree and serve, unless the core lacks what the replication
// model needs: each file of sim/design says what that is (WhyNoService,
// WhyExcused).
#ifndef WR_SIM_RUN_RECOVERABILITY_H_
#define WR_SIM_RUN_RECOVERABILITY_H_

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "sim/cluster/cluster.h"
#include "sim/design/design.h"
#include "sim/fault/ledger.h"
#include "sim/run/cluster_look.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

class Recoverability {
 public:
  // REQUIRES: both outlive this.
  Recoverability(const Scenario* scenario, const Cluster* cluster);

  // Takes over which disks the faults of the run have damaged. To be called
  // again after further faults.
  void NoteFaults(const Ledger& ledger);
  // These nodes fail for good.
  void GiveUp(std::set<NodeId> lost) { lost_ = std::move(lost); }
  // Nodes whose disks may have lost something promised, or will when a fault
  // ends.
  const std::set<NodeId>& damaged() const { return damaged_; }

  // The node failed for good; or it stopped for good and a fault on its own
  // disk explains that; or it left all its groups.
  bool Excused(const SimNode& node) const;
  // Nodes that stopped for good because a fault damaged their disks.
  std::vector<NodeId> Refusing() const;
  // The replicas that are not excused.
  std::vector<const SimNode*> Core() const;
  // The node is in the core, and has not left the group.
  bool IsMember(NodeId node, GroupId group) const;
  // The core agrees, and can serve without the other nodes.
  bool CoreAgrees() const;
  // Some node leads each group, or the model has no leaders. CoreAgrees is not
  // enough, because replicas that have all lost their disks agree, too. The
  // leader may be a node outside the core that can still work in part.
  bool HasLeader() const;
  bool CoreConverged() const { return CoreAgrees() && HasLeader(); }
  // Transactions have locked keys in the core. A node that has left a group
  // keeps its old locks. They block no client, because it gets no requests.
  bool HasLocks() const;
  // Log entries that the core has executed, all nodes added up. Grows while the
  // core makes progress.
  std::uint64_t Progress() const;
  // Log entries that the core holds, all nodes added up. A new primary may have
  // to send its whole log before any replica executes an entry.
  std::uint64_t LogProgress() const;
  // Bytes of replica snapshots that the core has received, all nodes added up.
  // A snapshot that starts again and again adds nothing.
  std::uint64_t SnapshotProgress() const;
  // Why the core need not recover; empty if it must.
  std::string WhyNot() const;
  // The same for one group.
  std::string WhyNot(GroupId group) const;

 private:
  // One group, as the design looks at it.
  class Group final : public ClusterLook {
   public:
    Group(const Recoverability* owner, const client::GroupNodes* group)
        : ClusterLook(owner->cluster_, group), owner_(*owner) {}

    // Failed, or left the group.
    bool IsLost(NodeId node) const override;
    bool Refuses(NodeId node) const override {
      return owner_.Refuses(node, group());
    }
    const char* HowLost() const override;

   private:
    const Recoverability& owner_;
  };

  // The replica has stopped because a fault damaged the disk of its node.
  bool Refuses(NodeId node, GroupId group) const;
  // The fault may have destroyed something that `node` had promised.
  bool Damages(const FaultSpec& fault, NodeId node) const;
  bool GroupAgrees(const Group& group) const;
  bool StoresAgree(const std::vector<const SimNode*>& core) const;

  const Scenario* const scenario_;
  const Cluster* const cluster_;
  std::vector<std::unique_ptr<Group>> groups_;
  std::set<NodeId> damaged_;
  std::set<NodeId> lost_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_RUN_RECOVERABILITY_H_
