// Tests that the cluster recovers when only a part of it is healed. After the
// load, the smallest core that the replication model allows stays healthy, and
// all other nodes fail permanently. The core must agree and serve without them.
//
// A cluster that recovers only once every node is healthy again is less
// available than its design promises. TigerBeetle's simulator judges in the
// same way ("liveness mode": a core, and permanent failures outside it).
#ifndef WR_SIM_SYSTEMS_KV_RUN_HEALTHY_CORE_H_
#define WR_SIM_SYSTEMS_KV_RUN_HEALTHY_CORE_H_

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "engine/base/types.h"
#include "sim/scenario/rules/rules.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/design/cluster_state.h"
#include "sim/world/fault/fault_driver.h"

namespace wringer::sim {

// True if the design guarantees that the group serves without its lost nodes.
bool CanServeWithoutLost(const Scenario& scenario, const Cluster& cluster,
                         const ClusterState& group);
// Why the remaining nodes of the group cannot answer reads (if `reads`) or
// writes, although the design could do without the lost ones at another time.
std::optional<DetailedWaiver> WhyGroupCannotServe(const Scenario& scenario,
                                                  const ClusterState& group,
                                                  bool reads);

// Draws a random set of replicas and raft config nodes that the cluster can
// lose all at once. It adds nodes as long as the design allows it. It assumes
// that the nodes in `corrupt` fail in any case, because their disks may have
// lost acknowledged data. Empty if the cluster needs every node.
std::set<NodeId> DrawNodesToFail(const Scenario& scenario,
                                 const Cluster& cluster,
                                 const std::set<NodeId>& corrupt,
                                 std::uint64_t seed);

// Makes the nodes in `lost` fail permanently. The current faults of their
// processes, clocks and disks stay active. Most of these nodes get one more
// fault: they crash, are cut off or paused, or (if the design tolerates that)
// can only send or only receive. All other faults end.
void FailPermanently(const Scenario& scenario, const Cluster& cluster,
                     const std::set<NodeId>& lost, std::uint64_t seed,
                     FaultDriver* driver);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_HEALTHY_CORE_H_
