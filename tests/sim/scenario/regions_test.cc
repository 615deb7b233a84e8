// A topology by its name is short for zones and links.
#include "sim/scenario/regions.h"

#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_file.h"

namespace wringer::sim {
namespace {

constexpr char kFile[] = R"(
format = 1
name = "regions"
[network]
regions = "three-continents"
[cluster]
nodes = 5
[workload]
clients = 4
)";

TEST(Regions, PresetDefinesZonesAndLatencies) {
  const ParseResult read = ParseScenario(kFile, "regions.toml");
  ASSERT_TRUE(read.ok());
  const Scenario& s = *read.scenario;
  ASSERT_EQ(s.cluster.zones.size(), kRegionCount);
  EXPECT_EQ(s.cluster.zones[0].nodes, (std::vector{NodeId(1), NodeId(4)}));
  ASSERT_NE(TopologyOf(s), nullptr);
  EXPECT_EQ(TopologyOf(s)->name, "three-continents");
  // From region 1 to region 2, half of the published round trip.
  ASSERT_EQ(s.network.links.size(), 6u);
  EXPECT_EQ(s.network.links[0].from.size(), 5u) << "n1, n4, config, c1, c4";
  EXPECT_EQ(s.network.links[0].latency->low, 42 * kMillisecond);
}

TEST(Regions, ExpandedPresetRoundTripsThroughDump) {
  const ParseResult read = ParseScenario(kFile, "regions.toml");
  ASSERT_TRUE(read.ok());
  const std::string dump = DumpScenario(*read.scenario);
  const ParseResult again = ParseScenario(dump, "dump.toml");
  ASSERT_TRUE(again.ok()) << dump;
  EXPECT_TRUE(*again.scenario == *read.scenario);
}

TEST(Regions, UnknownPresetErrorListsValidNames) {
  const ParseResult read = ParseScenario(
      "format = 1\nname = \"x\"\n[network]\nregions = \"moon\"\n", "x.toml");
  ASSERT_FALSE(read.ok());
  EXPECT_NE(read.diagnostics[0].help.find("three-continents"),
            std::string::npos);
}

}  // namespace
}  // namespace wringer::sim
