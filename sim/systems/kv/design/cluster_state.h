// A read-only view of a running cluster between two events. A design uses it to
// decide whether the cluster can continue. sim/harness implements it.
#ifndef WR_SIM_SYSTEMS_KV_DESIGN_CLUSTER_STATE_H_
#define WR_SIM_SYSTEMS_KV_DESIGN_CLUSTER_STATE_H_

#include <optional>
#include <vector>

#include "engine/base/types.h"
#include "engine/replication/replicator.h"

namespace wringer::sim {

class ClusterState {
 public:
  virtual ~ClusterState() = default;

  // Every node that stores data or may be chosen to store it, in ascending
  // order.
  virtual const std::vector<NodeId>& Replicas() const = 0;
  // False if `node` has not been chosen to store data yet.
  virtual bool HostsReplica(NodeId) const { return true; }
  // The members of a config service that is a Raft group; empty if the config
  // service runs outside the cluster, or if there is none.
  virtual std::vector<NodeId> ConfigGroup() const = 0;
  // True if this member of ConfigGroup() runs, but may not vote because it lost
  // stored data.
  virtual bool ConfigMemberLostState(NodeId) const { return false; }
  // The config service's current view of the cluster; null if there is none.
  virtual const replication::ClusterView* ConfigView() const = 0;

  // The status that the replication model of a replica reports. Null while the
  // node is down or boots, and after the replica has halted.
  virtual const replication::Status* StatusOf(NodeId replica) const = 0;
  // The replica votes only for candidates whose logs reach at least this
  // position; nullopt: it votes for no candidate. REQUIRES: StatusOf(replica)
  // != nullptr.
  virtual std::optional<LogPosition> MinLogPositionForVote(
      NodeId replica) const = 0;
  // The end of the durable part of the replica's log. REQUIRES:
  // StatusOf(replica) != nullptr.
  virtual LogPosition DurableLogEnd(NodeId replica) const = 0;

  // True if the other nodes must continue without `node`, for example because
  // it has failed permanently or has left the group.
  virtual bool IsLost(NodeId node) const = 0;
  // True if the node's replica has halted, and a fault damaged its disk.
  virtual bool HaltedOnCorruption(NodeId node) const = 0;
  // True if a fault damaged the replica's disk, and its durable log is shorter
  // than it once was. REQUIRES: StatusOf(replica) != nullptr.
  virtual bool LogWasRolledBack(NodeId) const { return false; }
  // What happened to lost nodes, as the end of a sentence that begins with
  // their names: " lost stored data".
  virtual const char* DescribeLoss() const = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_DESIGN_CLUSTER_STATE_H_
