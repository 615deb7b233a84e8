// The verdict on each thing that the liveness experiments may observe.
#include <string>

#include "gtest/gtest.h"
#include "sim/explain/verdict_messages.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/verdict/judge.h"
#include "tests/reports/history_builder.h"

namespace wringer::sim {
namespace {

// A Raft cluster that has recovered after 40 s of load.
class LivenessRulesTest : public testing::Test {
 protected:
  LivenessRulesTest() {
    Kv(scenario_).replication.model = ReplicationModel::kRaft;
    result_.load_ended = facts_.clients_stopped_at = 40 * kSecond;
    result_.converged_after = 10 * kMillisecond;
    result_.metrics.operations.called = result_.metrics.operations.ok = 2;
    facts_.all_requests_probed = true;
    facts_.recovery_time = 5 * kSecond;
    facts_.longest_required_service = 40 * kSecond;
    reports::HistoryBuilder sketch;
    sketch.Get("x", sketch.TagOf(sketch.Put("x", 1, 2)), 3, 4);
    result_.history = sketch.history;
    result_.history.Seal();
  }

  void AddOutage(bool open, std::optional<Waiver> waiver = {}) {
    TestedOutage& outage = facts_.outages.emplace_back(
        Suspicion{.stream = {},
                  .time = {10 * kSecond, 20 * kSecond},
                  .calls = {0, 100},
                  .waiver = waiver,
                  .lasted_to_end = open});
    // One that lasts ends in a fair world, and any other one is stuck there.
    if (!waiver)
      outage.fair = FairRerun{open ? FairRerun::kServed : FairRerun::kStuck};
  }

  void AddFault(FaultKind kind, NodeId node, Nanos at) {
    LedgerEntry& entry = result_.ledger.entries().emplace_back();
    entry.fault.kind = kind;
    entry.nodes = {node};
    entry.fired = true;
    entry.fired_at = entry.ended_at = at;
    entry.effect.count = 1;
  }
  Verdict Judged() const { return Judge(scenario_, result_); }
  // The id of the violation, or else "pass" or "inconclusive".
  std::string Outcome() const {
    const Verdict verdict = Judged();
    // Every verdict must have words.
    EXPECT_FALSE(LinesOf({scenario_, result_, verdict}).empty());
    if (verdict.failing_violation() != nullptr)
      return verdict.failing_violation()->id;
    return verdict.passed() ? "pass" : "inconclusive";
  }

  Scenario scenario_;
  RunResult result_;
  LivenessFacts& facts_ = result_.liveness;
};

TEST_F(LivenessRulesTest, ClusterThatServesRequestsHasRecovered) {
  EXPECT_EQ(Outcome(), "pass");
  EXPECT_EQ(Judged().recovery, Recovery::kRecovered);
  EXPECT_TRUE(Judged().Find(Rule::kAvailable)->tested());
}

TEST_F(LivenessRulesTest, AvailabilityNeedsALongFaultFreePeriod) {
  facts_.longest_required_service = 4 * kSecond;
  EXPECT_EQ(Outcome(), "pass");
  EXPECT_EQ(Judged().Find(Rule::kAvailable)->status, RuleStatus::kUntested);
}

TEST_F(LivenessRulesTest, FaultFreeRerunDetectsMetastableFailure) {
  AddOutage(/*open=*/true);
  facts_.control_run.carries_load = true;
  EXPECT_EQ(Outcome(), "liveness/metastable");
  EXPECT_EQ(Judged().recovery, Recovery::kFailed);
  facts_.control_run.carries_load = false;
  EXPECT_EQ(Outcome(), "pass") << "it sheds the load that it cannot carry";
  Kv(scenario_).overload.protection = false;
  EXPECT_EQ(Outcome(), "inconclusive");
  EXPECT_EQ(Judged().recovery, Recovery::kOverloaded);
}

TEST_F(LivenessRulesTest, TemporaryOutageFailsIfAMajorityWasUp) {
  AddOutage(/*open=*/false, Waiver::kNoMajority);
  EXPECT_EQ(Outcome(), "pass");
  AddOutage(/*open=*/false);
  EXPECT_EQ(Outcome(), "liveness/unavailable");
  EXPECT_EQ(Judged().recovery, Recovery::kRecovered);
}

TEST_F(LivenessRulesTest, OverlappingSymptomsYieldOneViolation) {
  AddOutage(/*open=*/false);
  AddOutage(/*open=*/true);
  facts_.unserved_requests.emplace_back();
  EXPECT_EQ(Outcome(), "liveness/unserved");
  EXPECT_EQ(Judged().violations.size(), 1u);
}

TEST_F(LivenessRulesTest, TotalDataLossPassesOnlyIfScenarioAllowsIt) {
  facts_.unserved_requests.push_back(
      {.stream = {}, .waived = {{Waiver::kNoCopy}}});
  EXPECT_EQ(Outcome(), "liveness/dead");
  scenario_.expect.survives = false;
  EXPECT_EQ(Outcome(), "pass");
  EXPECT_EQ(Judged().recovery, Recovery::kNotRequired);
}

TEST_F(LivenessRulesTest, OutageIsExcusedIfRequiredNodesStayDown) {
  AddOutage(/*open=*/true, Waiver::kNeedsNodes);
  EXPECT_EQ(Outcome(), "pass");
  EXPECT_EQ(Judged().recovery, Recovery::kNotRequired);
}

TEST_F(LivenessRulesTest, HaltIsExcusedOnlyByAnEarlierDiskFault) {
  result_.halts.push_back({.node = NodeId(2), .at = 5 * kSecond});
  AddFault(FaultKind::kPowerLoss, NodeId(2), kSecond);
  AddFault(FaultKind::kIoError, NodeId(1), kSecond);
  AddFault(FaultKind::kIoError, NodeId(2), 6 * kSecond);
  EXPECT_EQ(Outcome(), "liveness/halt");
  AddFault(FaultKind::kIoError, NodeId(2), 4 * kSecond);
  EXPECT_EQ(Outcome(), "pass");
}

TEST_F(LivenessRulesTest, UnfinishedUpgradeFailsUnlessExcused) {
  facts_.work_seen = {Rule::kUpgradeEnds};
  EXPECT_TRUE(Judged().Find(Rule::kUpgradeEnds)->tested());
  EXPECT_EQ(Judged().Find(Rule::kIndexEnds), nullptr);
  facts_.unfinished_work = {{Rule::kUpgradeEnds, 0, NodeId(1)}};
  EXPECT_EQ(Outcome(), "liveness/upgrade");
  facts_.unfinished_work[0].waiver = Waiver::kOldNodes;
  EXPECT_EQ(Outcome(), "pass");
  EXPECT_FALSE(Judged().Find(Rule::kUpgradeEnds)->tested());
}

TEST_F(LivenessRulesTest, DisabledOracleIsReportedAsUntested) {
  result_.oracle_uses[std::size_t(Rule::kCommit)] = {true, {}};
  EXPECT_TRUE(Judged().Find(Rule::kCommit)->tested());
  result_.oracle_uses[std::size_t(Rule::kCommit)].waiver =
      Waiver::kUnsyncedLoss;
  const Verdict verdict = Judged();
  EXPECT_FALSE(verdict.Find(Rule::kCommit)->tested());
  const auto lines = LinesOf({scenario_, result_, verdict});
  EXPECT_NE(std::ranges::find(lines, "oracles turned off",
                              &reports::VerdictLine::outcome),
            lines.end());
}

}  // namespace
}  // namespace wringer::sim
