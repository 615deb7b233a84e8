// Determines which nodes are unavailable or degraded at this moment, because of
// the active faults or the state of the nodes.
#ifndef WR_SIM_WORLD_FAULT_IMPAIRED_NODES_H_
#define WR_SIM_WORLD_FAULT_IMPAIRED_NODES_H_

#include <set>
#include <vector>

#include "engine/base/types.h"
#include "sim/world/fault/resolve.h"

namespace wringer::sim {

struct ImpairedNodes {
  // All nodes with a problem. The others are healthy, and can reach each other.
  std::set<NodeId> nodes;
  // The nodes among them that still take part: they are slow, have a bad disk
  // or clock, or reach only some of the others ("gray failure": Huang et al.,
  // HotOS 2017).
  std::set<NodeId> gray_nodes;
  // The gray nodes whose problem is not only that links are cut. A timeout may
  // never reveal such a leader.
  std::set<NodeId> slow_nodes;
  // A client is paused, or has a bad link to a healthy node.
  bool has_impaired_client = false;
};

// `servers`: the nodes that the group uses. `down`: those that do not serve,
// including the paused ones. Each link with a fault is blamed on one of its
// ends. The function blames as few nodes as it can, and avoids blaming
// `leader`.
ImpairedNodes FindImpairedNodes(
    const std::vector<NodeId>& servers, const std::set<NodeId>& down,
    NodeId leader, const std::vector<const ResolvedFault*>& faults);

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_FAULT_IMPAIRED_NODES_H_
