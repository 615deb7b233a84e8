// Topologies by name: three regions, and how long messages travel between them.
//
//   [network]
//   regions = "three-continents"
//
// Nodes, members of the config service and clients are assigned round-robin:
// n1, n4, m1, c1, c4 are in region1, n2 and c2 in region2, n3 and c3 in
// region3. Links within a region use the settings of [network]. A topology is a
// shorthand for the zones and links that `wringer scenario dump` prints.
#ifndef WR_SIM_SCENARIO_REGIONS_H_
#define WR_SIM_SCENARIO_REGIONS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "engine/base/slice.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

inline constexpr std::size_t kRegionCount = 3;

struct Topology {
  Slice name;
  Slice locations;  // where the three regions are
  // Medians of the round trips between regions 1 and 2, 1 and 3, 2 and 3.
  Nanos round_trip[kRegionCount];
};

const std::vector<Topology>& Topologies();
const Topology* FindTopology(Slice name);

// Adds zones, unless the scenario has some, and links between the regions.
// Links that the scenario already has take precedence.
void SetRegions(const Topology& topology, Scenario* scenario);

// The topology whose links the scenario has; null if it has none.
const Topology* TopologyOf(const Scenario& scenario);

// Returns the region of node or client `number` (1 for n1 and c1). Regions are
// numbered from 0.
inline std::size_t RegionOf(std::uint32_t number) {
  return (number - 1) % kRegionCount;
}

// A node in the same region as `client`; kNoNode if that region has no nodes.
inline NodeId NodeInClientRegion(std::uint32_t client, std::uint32_t nodes) {
  const auto region = static_cast<std::uint32_t>(RegionOf(client));
  if (region >= nodes) return kNoNode;
  constexpr std::uint32_t kRound = kRegionCount;
  const std::uint32_t there = (nodes - region + kRound - 1) / kRound;
  return NodeId(region + 1 + (client - 1) / kRound % there * kRound);
}

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_REGIONS_H_
