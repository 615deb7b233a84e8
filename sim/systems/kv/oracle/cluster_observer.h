// The second base class of a RunObserver that inspects the replicas of the
// built-in database. It receives the same events as the oracles.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_CLUSTER_OBSERVER_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_CLUSTER_OBSERVER_H_

#include <functional>
#include <optional>
#include <vector>

#include "engine/base/group.h"
#include "engine/replica/contract/introspection.h"
#include "engine/shard/table.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

// The initial state of a group.
struct InitialGroup {
  GroupId group;
  std::vector<NodeId> nodes;
  std::vector<shard::KeyRange> keys;  // the keys that the group owns
};

class ClusterObserver : public Oracle {
 public:
  // Returns nullopt for a node that is down. Valid while the run lasts.
  using ReplicaInspector =
      std::function<std::optional<replica::ReplicaView>(NodeId)>;

  // Called before the first event.
  virtual void AttachReplicas(ReplicaInspector) {}
  // Called once for each data group, in order, before the run begins. Returns
  // the object to which the replicas of this group will report, or null. The
  // first data group always reports to the ClusterObserver itself.
  virtual Oracle* AttachGroup(const InitialGroup&) { return nullptr; }
};

// Tells a RunObserver when nodes start and stop.
class LifecycleRelay final : public Oracle {
 public:
  explicit LifecycleRelay(RunObserver* to) : observer_(to) {}
  void OnBoot(NodeId node, Incarnation) override {
    observer_->OnNodeStarted(node);
  }
  void OnDeath(const NodeCrashEvent& death) override {
    observer_->OnNodeStopped(death);
  }

 private:
  RunObserver* const observer_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_CLUSTER_OBSERVER_H_
