#include "tests/sim/campaign/campaign_fixture.h"

namespace wringer::sim {
namespace {

std::vector<PlannedScenario> Three() {
  std::vector<PlannedScenario> scenarios(3);
  scenarios[0].path = "a";
  scenarios[1].path = "b";
  scenarios[1].pinned_seed = 77;
  scenarios[2].path = "c";
  return scenarios;
}

TEST(SeedPlan, ScenariosWithFixedSeedsRunFirstAndOnce) {
  const SeedPlan plan(Three(), 5, 6);
  EXPECT_EQ(plan.size(), 5u);
  const std::vector<PlannedRun> expected = {
      {1, 77}, {0, 5}, {2, 5}, {0, 6}, {2, 6}};
  for (std::size_t i = 0; i < expected.size(); ++i) {
    EXPECT_EQ(plan.At(i), expected[i]) << i;
  }
  EXPECT_EQ(plan.At(5), std::nullopt);
}

TEST(SeedPlan, ProbeSeedsRunBeforeTheRequestedRange) {
  std::vector<PlannedScenario> scenarios = Three();
  scenarios[2].has_probes = true;
  const SeedPlan plan(scenarios, 3, 3);
  EXPECT_EQ(plan.size(), 5u);
  const std::vector<PlannedRun> expected = {
      {1, 77}, {2, 1}, {2, 2}, {0, 3}, {2, 3}};
  for (std::size_t i = 0; i < expected.size(); ++i) {
    EXPECT_EQ(plan.At(i), expected[i]) << i;
  }
  EXPECT_EQ(SeedPlan(scenarios, 1, 20).size(), 1u + 2 * 20);
  EXPECT_EQ(SeedPlan(scenarios, 101, 120).size(), 1u + 8 + 2 * 20);
}

TEST(SeedPlan, FileAsWrittenBeginsWithItsOwnSeedAndRepeatsNone) {
  const auto seeds_with = [](std::uint64_t own) {
    std::vector<PlannedScenario> scenarios(1);
    scenarios[0].unfuzzed_path = "a";
    scenarios[0].scenario.seed = own;
    const SeedPlan plan(scenarios, 5, 7);
    std::vector<std::uint64_t> seeds;
    while (const auto run = plan.At(seeds.size())) seeds.push_back(run->seed);
    return seeds;
  };
  using Seeds = std::vector<std::uint64_t>;
  EXPECT_EQ(seeds_with(5), (Seeds{5, 6, 7}));
  EXPECT_EQ(seeds_with(7), (Seeds{7, 6, 5}));
  EXPECT_EQ(seeds_with(77), (Seeds{77, 6, 7}));
}

TEST(SeedPlan, IsUnboundedWithoutALastSeed) {
  const SeedPlan plan(Three(), UINT64_MAX, std::nullopt);
  EXPECT_EQ(plan.size(), std::nullopt);
  EXPECT_EQ(plan.At(1), (PlannedRun{0, UINT64_MAX}));
  EXPECT_EQ(plan.At(3), (PlannedRun{0, 0}));
}

TEST(SeedPlan, IsFiniteIfAllScenariosHaveFixedSeeds) {
  std::vector<PlannedScenario> scenarios = Three();
  scenarios.erase(scenarios.begin() + 2);
  scenarios.erase(scenarios.begin());
  const SeedPlan plan(std::move(scenarios), 1, std::nullopt);
  EXPECT_EQ(plan.size(), 1u);
  EXPECT_EQ(plan.At(1), std::nullopt);
}

TEST(SeedPlan, ScenarioIdentityDependsOnSettingsButNotOnSeed) {
  Scenario scenario;
  const std::string identity = IdentityOf(scenario);
  scenario.seed = 5;
  EXPECT_EQ(IdentityOf(scenario), identity);
  scenario.workload.clients = 3;
  EXPECT_NE(IdentityOf(scenario), identity);
}

}  // namespace
}  // namespace wringer::sim
