// Which nodes of a group a design must do without at this moment, because of
// the faults in force or the state of the nodes.
#ifndef WR_SIM_KV_RUN_TROUBLE_H_
#define WR_SIM_KV_RUN_TROUBLE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "sim/kv/cluster/cluster.h"
#include "sim/world/fault/resolve.h"

namespace wringer::sim {

struct Trouble {
  // All nodes with a problem. The others are sound, and reach each other.
  std::set<NodeId> nodes;
  // The nodes among them that still take part: they are slow, have a bad disk
  // or clock, or reach only some of the others ("gray failure": Huang et al.,
  // HotOS 2017).
  std::set<NodeId> gray;
  // The gray nodes whose problem is not only that links are cut. A timeout may
  // never reveal such a leader.
  std::set<NodeId> slow;
  // A client is paused, or has a bad link to a sound node.
  bool clients = false;
};

// `servers`: the nodes that the group uses. `down`: those that do not serve.
// Each link with a fault is blamed on one of its ends. The function blames few
// nodes, and rather others than `leader`.
Trouble FindTrouble(const std::vector<NodeId>& servers,
                    const std::set<NodeId>& down, NodeId leader,
                    const std::vector<const ResolvedFault*>& faults);

// Which replicas are still fetching what they missed during the faults.
//
// A node that is back may first need a replica snapshot or many log entries.
// That takes a time that depends on the data, so no recovery time covers it.
// Until then, a design that waits for this replica does not have its nodes.
//
// The goal is fixed when the faults change: the newest entry that a replica had
// executed then. So a replica that never catches up with the load, or that
// makes no progress, is not waived for long.
class CatchUp {
 public:
  // `cluster` must outlive this object.
  explicit CatchUp(const Cluster* cluster) : cluster_(*cluster) {}

  // Call when a fault has begun or ended.
  void SetGoals();
  // Notes the progress of the replicas that have not reached their goal.
  void Look();
  // Those among them that have made progress lately.
  std::set<NodeId> NodesOf(GroupId group) const;

 private:
  struct Behind {
    LogPosition goal;
    // Changes with each entry or snapshot part. Unset until the replica serves.
    std::optional<std::uint64_t> progress{};
    std::optional<Nanos> progressed_at{};
  };

  const Cluster& cluster_;
  std::map<std::pair<GroupId, NodeId>, Behind> behind_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_KV_RUN_TROUBLE_H_
