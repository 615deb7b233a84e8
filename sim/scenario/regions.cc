#include "sim/scenario/regions.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

// Adds the nodes or clients of `region`. Their ids follow `base`.
void AddRegionMembers(std::uint32_t base, std::uint32_t count,
                      std::size_t region, std::vector<Target>* out) {
  for (std::uint32_t i = 1; i <= count; ++i) {
    if (RegionOf(i) != region) continue;
    out->push_back(Target::Node(NodeId(base + i)));
  }
}

std::vector<Target> MembersOfRegion(const Scenario& s, std::size_t region) {
  std::vector<Target> parties;
  AddRegionMembers(0, s.cluster.nodes, region, &parties);
  if (s.cluster.config_service == ConfigServiceKind::kRaft) {
    AddRegionMembers(kConfigNodeBase, s.cluster.config_nodes, region, &parties);
  } else if (s.cluster.config_service == ConfigServiceKind::kScripted &&
             region == 0) {
    parties.push_back(Target::Of(Role::kConfig));  // its node has no name
  }
  AddRegionMembers(kClientNodeBase, s.workload.clients, region, &parties);
  return parties;
}

// Half of the round trip. The published data (see Topologies) has only medians,
// so the random variation of the delay is a guess.
Delay OneWayDelay(Nanos round_trip) {
  return {round_trip / 2, round_trip / 2 + round_trip / 50, round_trip / 100};
}

// The links of a topology, one row for each direction between two regions.
std::vector<LinkSpec> LinksOf(const Topology& topology, const Scenario& s) {
  constexpr std::size_t kPairs[kRegionCount][2] = {{0, 1}, {0, 2}, {1, 2}};
  std::vector<LinkSpec> links;
  for (std::size_t i = 0; i < kRegionCount; ++i) {
    const std::vector<Target> a = MembersOfRegion(s, kPairs[i][0]);
    const std::vector<Target> b = MembersOfRegion(s, kPairs[i][1]);
    if (a.empty() || b.empty()) continue;
    for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)}) {
      LinkSpec link;
      link.from = from;
      link.to = to;
      link.latency = OneWayDelay(topology.round_trip[i]);
      links.push_back(std::move(link));
    }
  }
  return links;
}

}  // namespace

// Source: Microsoft, "Azure network round-trip latency statistics", medians of
// the 30 days up to 9 April 2024. Both directions agree within 2 ms.
const std::vector<Topology>& Topologies() {
  static const std::vector<Topology> kAll = {
      {"three-regions-of-europe",
       "Ireland, the Netherlands, Frankfurt",
       {20 * kMillisecond, 26 * kMillisecond, 11 * kMillisecond}},
      {"three-continents",
       "Virginia, the Netherlands, Tokyo",
       {84 * kMillisecond, 158 * kMillisecond, 226 * kMillisecond}},
  };
  return kAll;
}

const Topology* FindTopology(Slice name) {
  for (const Topology& topology : Topologies()) {
    if (topology.name == name) return &topology;
  }
  return nullptr;
}

const Topology* TopologyOf(const Scenario& scenario) {
  const std::vector<LinkSpec>& all = scenario.network.links;
  if (all.empty()) return nullptr;  // LinksOf is slow with many clients
  for (const Topology& topology : Topologies()) {
    const std::vector<LinkSpec> links = LinksOf(topology, scenario);
    if (!links.empty() && links.size() <= all.size() &&
        std::equal(links.begin(), links.end(), all.begin())) {
      return &topology;
    }
  }
  return nullptr;
}

void SetRegions(const Topology& topology, Scenario* scenario) {
  const std::vector<LinkSpec> links = LinksOf(topology, *scenario);
  std::vector<LinkSpec>& all = scenario->network.links;
  all.insert(all.begin(), links.begin(), links.end());
  if (!scenario->cluster.zones.empty()) return;
  for (std::size_t region = 0; region < kRegionCount; ++region) {
    Zone zone{absl::StrCat("region", region + 1), {}};
    for (std::uint32_t n = 1; n <= scenario->cluster.nodes; ++n) {
      if (RegionOf(n) == region) zone.nodes.emplace_back(n);
    }
    if (!zone.nodes.empty()) scenario->cluster.zones.push_back(zone);
  }
}

}  // namespace wringer::sim
