// tests/sim/cli/causes_test.py tests what the experiments find.
#include "sim/triage/causes.h"

#include <algorithm>

#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/triage/rerun.h"

namespace wringer::sim {
namespace {

TEST(RootCauseSearch, FindsRequiredFaultsEvenIfOverBudget) {
  const ParseResult parsed = ParseScenario(R"(
    name = "unsynced"
    seed = 1
    run.length = "300ms"
    cluster.nodes = 1
    replication.model = "single"
    wal.sync = "none"
    expect.lost_acks = 0
    faults.timeline = [
      { at = "50ms", do = "slow-cpu", node = "n1", factor = 2, for = "50ms" },
      { id = "power", at = "200ms", do = "power-loss", node = "n1", keep = "0%", for = "9ms" },
    ])",
                                           "test", {});
  ASSERT_TRUE(parsed.ok());
  const auto run = RunOnce(*parsed.scenario, 1);
  ASSERT_TRUE(run.ok());
  TrialRunner reruns(run->scenario, TargetFailureOf(run->judged()), {});
  RerunBudget budget = BudgetOf(run->scenario, {});
  budget.events = 1;
  reruns.SetBudget(budget);
  const Causes causes = FindCauses(run->judged(), SettingTrials::kAll, &reruns);
  ASSERT_EQ(causes.faults.size(), 1u);
  EXPECT_EQ(causes.faults[0].id, "power");
  EXPECT_TRUE(causes.minimal());
  EXPECT_TRUE(causes.preventions.empty());
}

TEST(RootCauseSearch, TriesStrongReadsForAStaleReadButNotForALostWrite) {
  const ParseResult parsed = ParseScenario("name = \"any\"", "test", {});
  ASSERT_TRUE(parsed.ok());
  const auto tries_strong_reads = [&scenario =
                                       *parsed.scenario](Slice violation) {
    return std::ranges::any_of(
        SystemOf(scenario).SuggestedFixes(scenario, violation),
        [](const SettingsChange& fix) {
          return fix.settings[0] == "workload.levels.read=strong";
        });
  };
  EXPECT_TRUE(tries_strong_reads("safety/stale-read"));
  EXPECT_FALSE(tries_strong_reads("safety/lost-ack"));
}

}  // namespace
}  // namespace wringer::sim
