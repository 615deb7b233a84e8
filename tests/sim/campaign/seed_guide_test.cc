// The guide prefers seeds whose designs still show something new, and chooses
// the same seeds with any number of workers and after an interruption.
#include "sim/campaign/seed_guide.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/campaign/campaign_fixture.h"

namespace wringer::sim {
namespace {

// One seed in eight draws SQLite.
Scenario Drawn(std::uint64_t seed) {
  Scenario scenario;
  Kv(scenario).storage.engine = seed % 8 == 0 ? "sqlite" : "memory";
  return scenario;
}

bool IsRare(std::uint64_t seed) { return seed % 8 == 0; }

std::size_t CountRare(const std::vector<std::uint64_t>& seeds) {
  return static_cast<std::size_t>(
      std::count_if(seeds.begin(), seeds.end(), IsRare));
}

TEST(SeedGuide, ChoosesWhatStillReachesSomethingNew) {
  SeedGuide guide(1, Drawn);
  const std::size_t at_first = CountRare(guide.round());
  std::size_t most = 0;
  for (int round = 0; round < 4; ++round) {
    ASSERT_EQ(guide.round().size(), SeedGuide::kRound);
    for (const std::uint64_t seed : guide.round()) {
      guide.Learn(seed, IsRare(seed)
                            ? std::vector<std::string>{absl::StrCat(seed)}
                            : std::vector<std::string>{"same"});
    }
    ASSERT_TRUE(guide.Advance());
    most = std::max(most, CountRare(guide.round()));
  }
  EXPECT_GE(most, 2 * at_first);
  // Other designs are not forgotten.
  EXPECT_LT(CountRare(guide.round()), SeedGuide::kRound * 3 / 4);
}

TEST(SeedGuide, WaitsForEveryRunOfARound) {
  SeedGuide guide(1, Drawn);
  const std::vector<std::uint64_t> round = guide.round();
  for (std::size_t i = 1; i < round.size(); ++i) guide.Learn(round[i], {"a"});
  EXPECT_FALSE(guide.Advance());
  EXPECT_EQ(guide.round(), round);
  guide.Learn(round[0], {});
  EXPECT_TRUE(guide.Advance());
  EXPECT_GT(guide.round().front(), round.back());
}

RunRecord Reaches(const PlannedScenario& scenario, std::uint64_t seed) {
  RunRecord record = Passes(scenario, seed);
  record.model = "raft";
  record.marks = {{absl::StrCat("m", seed % 13), 1}};
  if (IsRare(seed)) record.marks.push_back({absl::StrCat("n", seed), 1});
  return record;
}

// Returns the seeds that the campaign ran. `results` may be null.
std::set<std::uint64_t> SeedsOf(int workers, std::uint64_t runs,
                                const ResultsDir* results, bool resume) {
  PlannedScenario planned;
  planned.path = "invented.toml";
  std::vector<PlannedScenario> scenarios;
  scenarios.push_back(std::move(planned));
  const SeedPlan plan(std::move(scenarios), 1, std::nullopt);
  SeedGuide guide(1, Drawn);
  CampaignOptions options = TwoWorkers();
  options.pool.workers = workers;
  options.runs = runs;
  options.guide = &guide;
  std::set<std::uint64_t> seeds;
  const auto note = [&seeds](const RunRecord& record, bool) {
    seeds.insert(record.seed);
  };
  Campaign campaign(options, &plan, results, Reaches);
  if (resume) {
    EXPECT_TRUE(campaign.Resume(false, note).ok());
  }
  EXPECT_TRUE(campaign.Run(note, kGoOn).ok());
  return seeds;
}

TEST(SeedGuide, WorkersAndInterruptionsChangeNoSeed) {
  constexpr std::uint64_t kRuns = 200;
  const std::set<std::uint64_t> alone = SeedsOf(1, kRuns, nullptr, false);
  EXPECT_EQ(alone.size(), kRuns);
  EXPECT_EQ(SeedsOf(3, kRuns, nullptr, false), alone);
  const Scratch scratch;
  const auto results = ResultsDir::Create(scratch.path(), "t");
  ASSERT_TRUE(results.ok()) << results.status();
  EXPECT_EQ(SeedsOf(2, 90, &*results, false).size(), 90u);
  EXPECT_EQ(SeedsOf(2, kRuns, &*results, true), alone);
}

}  // namespace
}  // namespace wringer::sim
