// Records a run for a later report: gets everything that oracles get, every
// event and every message, and may inspect nodes between events.
#ifndef WR_SIM_KV_ORACLE_CLUSTER_OBSERVER_H_
#define WR_SIM_KV_ORACLE_CLUSTER_OBSERVER_H_

#include <functional>
#include <optional>
#include <vector>

#include "engine/base/group.h"
#include "engine/replica/contract/introspection.h"
#include "engine/shard/table.h"
#include "sim/kv/oracle/oracle.h"
#include "sim/world/core/message_watcher.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class SimDisk;

// The initial state of a group.
struct FirstGroup {
  GroupId group;
  std::vector<NodeId> nodes;
  std::vector<shard::KeyRange> keys;  // the keys that the group owns
};

class RunObserver : public Oracle, public WorldObserver, public MessageWatcher {
 public:
  // Returns nullopt for a node that is down. Valid while the run lasts.
  using LookAt = std::function<std::optional<replica::ReplicaView>(NodeId)>;

  // Returns null if there is no such node. Valid while the run lasts.
  using DiskOf = std::function<SimDisk*(NodeId)>;

  // Called before the first event. An observer must never change the run.
  virtual void Attach(const World*, LookAt) {}
  virtual void AttachDisks(DiskOf) {}
  // Called once for each data group, in order, before the run begins. Returns
  // the object to which the replicas of this group will report, or null. The
  // first data group always reports to the RunObserver itself.
  virtual Oracle* AttachGroup(const FirstGroup&) { return nullptr; }
};

}  // namespace wringer::sim

#endif  // WR_SIM_KV_ORACLE_CLUSTER_OBSERVER_H_
