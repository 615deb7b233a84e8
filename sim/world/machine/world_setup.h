// Builds the network, disks and clocks that a scenario describes.
#ifndef WR_SIM_WORLD_MACHINE_WORLD_SETUP_H_
#define WR_SIM_WORLD_MACHINE_WORLD_SETUP_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/scenario/scenario.h"
#include "sim/world/disk/sim_disk.h"
#include "sim/world/fault/fault_target.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

// n1 to n(cluster.nodes).
std::vector<NodeId> ReplicasOf(const Scenario& scenario);
// The nodes of a zone, ascending; empty if there is no such zone.
std::vector<NodeId> ZoneOf(const Scenario& scenario, Slice name);

LinkModel ModelOf(const LinkQuality& quality);
// A network of the replicas and the clients of the workload.
NetworkOptions NetworkOptionsOf(const Scenario& scenario);
// Applies network.links to the network of `cluster`.
void SetLinks(const Scenario& scenario, FaultTarget* cluster);

absl::StatusOr<DiskOptions> DiskOptionsOf(const Scenario& scenario, NodeId node,
                                          std::uint64_t seed);

// Draws the offset and the drift of the node's clocks from the world's seed.
void SetClocks(const ClockSpec& spec, NodeRuntime* runtime);

// Returns the maximum difference between two wall clocks without faults, when
// the simulation has run for the time `elapsed`.
Nanos WallClockSpread(const Scenario& scenario, Nanos elapsed);

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_MACHINE_WORLD_SETUP_H_
