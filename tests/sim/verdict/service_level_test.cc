// Expectations about the service: throughput, replication lag, free disk space.
// And what a report says about an outage.
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/explain/outages.h"
#include "sim/explain/verdict_messages.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/verdict/lost_writes.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/losses.h"
#include "tests/reports/history_builder.h"

namespace wringer::sim {
namespace {

using reports::HistoryBuilder;
using reports::OpIndex;

// Raft; a write every 10 ms for 20 s, and none from 8 s to 10 s.
class ServiceLevelTest : public testing::Test {
 protected:
  ServiceLevelTest() {
    Kv(scenario_).replication.model = ReplicationModel::kRaft;
    result_.load_ended = 20 * kSecond;
    result_.converged_after = 10 * kMillisecond;
    result_.metrics.operations.called = result_.metrics.operations.ok = 2;
    for (std::uint64_t t = 0; t < 20'000; t += 10) {
      if (t < 8000 || t >= 10'000) s_.Put("x", t, t + 2);
    }
    s_.Put("x", 8000, 10'000);
    reports::History& history = s_.history;
    for (const char* node : {"n1", "n2", "n3"}) history.InternName(node);
    result_.curves.bucket_width = kSecond;
    for (std::uint32_t node = 1; node <= 3; ++node) {
      NodeCurve& curve = result_.curves.nodes.emplace_back();
      curve.node = NodeId(node);
      curve.lag.resize(20);
      curve.cpu_queue.resize(20);
      curve.disk_queue.resize(20);
      curve.disk_used.resize(20, scenario_.disk.capacity / 2);
    }
  }

  void Seal() {
    result_.history = s_.history;
    result_.history.Seal();
  }
  // Adds a fault that is active during the outage.
  LedgerEntry& AddFault(FaultKind kind, NodeId node, const char* target) {
    LedgerEntry& entry = result_.ledger.entries().emplace_back();
    entry.fault.kind = kind;
    entry.nodes = {node};
    entry.target = target;
    entry.fired = true;
    entry.fired_at = 7 * kSecond;
    entry.effect.count = 1;
    return entry;
  }
  // The id of the violation that fails the run; empty if it passes.
  std::string Failing() {
    Seal();
    const Verdict verdict = Judge(scenario_, result_);
    return verdict.failing_violation() == nullptr
               ? ""
               : verdict.failing_violation()->id;
  }

  Scenario scenario_;
  RunResult result_;
  HistoryBuilder s_;
};

TEST_F(ServiceLevelTest, MinimumThroughputAppliesToEveryWindow) {
  ThroughputSpec& expected = scenario_.expect.throughput;
  expected.min = 90;
  EXPECT_EQ(Failing(), "expectation/throughput");
  expected.min = 70;
  EXPECT_EQ(Failing(), "expectation/throughput");
  expected.window = 10 * kSecond;
  EXPECT_EQ(Failing(), "");
}

TEST_F(ServiceLevelTest, MinimumThroughputSkipsPlannedLoadPauses) {
  scenario_.expect.throughput.min = 90;
  scenario_.workload.changes = {
      {.at = 8 * kSecond, .load = 0, .duration = 2 * kSecond}};
  EXPECT_EQ(Failing(), "");
}

TEST_F(ServiceLevelTest, MinimumThroughputAppliesDespiteShortPauses) {
  scenario_.expect.throughput.min = 90;
  scenario_.workload.changes = {
      {.load = 0, .duration = 10 * kMillisecond, .every = kSecond / 2}};
  EXPECT_EQ(Failing(), "expectation/throughput");
}

TEST_F(ServiceLevelTest, ReportsHowMuchFaultFreeTimeWasChecked) {
  scenario_.expect.throughput.min = 90;
  scenario_.expect.lag.max = 1000;
  scenario_.expect.latency.p99 = kSecond;
  scenario_.expect.throughput.outside_faults = true;
  scenario_.expect.lag.outside_faults = true;
  scenario_.expect.latency.outside_faults = true;
  s_.history.AddFault({.id = "a", .start_ns = 5 * kSecond, .effective = true});
  Seal();
  int said = 0;
  const Verdict verdict = Judge(scenario_, result_);
  for (const auto& line : LinesOf({scenario_, result_, verdict})) {
    said += line.text.find("(5 s of 20 s checked)") != std::string::npos;
  }
  EXPECT_EQ(said, 3);
}

TEST_F(ServiceLevelTest, LagMayExceedLimitWithinTheCatchUpTime) {
  scenario_.expect.lag.max = 1000;
  EXPECT_EQ(Failing(), "");
  std::vector<LagPeriod>& spells = result_.curves.nodes[2].lag_periods;
  spells = {{.first_sample_at = 12 * kSecond,
             .last_sample_at = 15 * kSecond - 1,
             .max_lag = 2000}};
  EXPECT_EQ(Failing(), "expectation/lag");
  scenario_.expect.lag.catch_up = 3 * kSecond;
  EXPECT_EQ(Failing(), "");
  spells[0].last_sample_at += kMillisecond;
  EXPECT_EQ(Failing(), "expectation/lag");
}

TEST_F(ServiceLevelTest, BriefDropInLagDoesNotResetCatchUpTime) {
  scenario_.expect.lag = {.max = 1000, .catch_up = 3 * kSecond};
  const auto failing = [&](std::vector<std::pair<Nanos, Nanos>> spells_ms) {
    std::vector<LagPeriod>& spells = result_.curves.nodes[2].lag_periods;
    spells.clear();
    for (const auto& [first, last] : spells_ms) {
      spells.push_back({first * kMillisecond, last * kMillisecond, 2000});
    }
    return !Failing().empty();
  };
  EXPECT_TRUE(failing({{0, 2000}, {2500, 4500}}));
  EXPECT_TRUE(failing({{0, 2000}, {2200, 2200}, {2500, 4500}}));
  EXPECT_FALSE(failing({{0, 2000}, {3000, 5000}}));
  EXPECT_FALSE(failing({{0, 2900}, {3200, 3210}, {3500, 3510}}));
}

TEST_F(ServiceLevelTest, LagDuringAFaultCountsUnlessTheScenarioExcludesIt) {
  result_.curves.nodes[2].lag_periods = {
      {.first_sample_at = 12 * kSecond,
       .last_sample_at = 12'990 * kMillisecond,
       .max_lag = 2000}};
  scenario_.expect.lag.max = 1000;
  s_.history.AddFault({.id = "away",
                       .start_ns = 12 * kSecond,
                       .stop_ns = 13 * kSecond - 1,
                       .effective = true});
  EXPECT_EQ(Failing(), "expectation/lag");
  scenario_.expect.lag.outside_faults = true;
  EXPECT_EQ(Failing(), "");
}

TEST_F(ServiceLevelTest, LagIsNotMeasuredIfFaultsLeaveTooLittleTime) {
  scenario_.expect.lag = {.max = 1000, .catch_up = kSecond};
  scenario_.expect.lag.outside_faults = true;
  s_.history.AddFault({.id = "away", .start_ns = kSecond, .effective = true});
  Seal();
  EXPECT_TRUE(Judge(scenario_, result_).undecided());
  scenario_.expect.lag.catch_up = kSecond / 2;
  EXPECT_TRUE(Judge(scenario_, result_).passed());
}

TEST_F(ServiceLevelTest, FailsIfFreeDiskSpaceIsBelowTheMinimum) {
  scenario_.expect.disk_free = 500'000;
  EXPECT_EQ(Failing(), "");
  result_.curves.nodes[1].disk_used[7] += 4096;
  EXPECT_EQ(Failing(), "expectation/space");
}

TEST_F(ServiceLevelTest, ReportAndLimitUseTheSameWriteOutage) {
  scenario_.expect.write_outage = kSecond;
  Seal();
  reports::RunReport report;
  FillOutages(result_, &report);
  ASSERT_EQ(report.outages.size(), 1u);
  EXPECT_EQ(report.outages[0].from_ns, 8 * kSecond);
  EXPECT_EQ(report.longest_write_outage->length_ns(), 2 * kSecond);
  EXPECT_EQ(Judge(scenario_, result_).principal_violation()->time.length(),
            2 * kSecond);
  EXPECT_FALSE(report.longest_read_outage);
}

TEST_F(ServiceLevelTest, OutageReportListsErrors) {
  const auto facts = [this] {
    Seal();
    const Verdict verdict = Judge(scenario_, result_);
    return OutageFacts({scenario_, result_, verdict},
                       {8 * kSecond, 10 * kSecond});
  };
  scenario_.workload.clients = 10'000;  // a sketch has one for each call
  EXPECT_EQ(facts(), "");
  const OpIndex refused = s_.Put("x", 9000, 9500);
  s_[refused].outcome = reports::Outcome::kFail;
  s_[refused].error = s_.history.InternName("no space");
  EXPECT_EQ(
      facts(),
      "Between 8 s and 10 s, 1 of 2 writes did not succeed: no space (1).");
}

// ---- lost writes ----

TEST(LostWrites, StrongReadRevealsOnlyTheNewestLostWrite) {
  HistoryBuilder s;
  const OpIndex kept = s.Put("x", 1, 2);
  const OpIndex overwritten = s.Put("x", 3, 4);
  const OpIndex newest = s.Put("x", 5, 6);
  const OpIndex unread = s.Put("y", 5, 6);
  const OpIndex read = s.Get("x", s.TagOf(kept), 7, 8);
  const std::vector<OpIndex> lost = {overwritten, newest, unread};
  // A local read may be old although nothing was lost.
  s[read].read_delivered = reports::ReadLevel::kLocal;
  EXPECT_EQ(CountObservedLosses(s.history, lost), 0u);
  s[read].read_delivered = reports::ReadLevel::kStrong;
  EXPECT_EQ(CountObservedLosses(s.history, lost), 1u);
}

TEST(LostWrites, ReadBeforeAWriteDoesNotRevealItsLoss) {
  HistoryBuilder s;
  const OpIndex first = s.Put("x", 1, 2);
  const OpIndex read = s.Get("x", s.TagOf(first), 3, 4);
  const OpIndex later = s.Put("x", 5, 6);
  s[read].read_delivered = reports::ReadLevel::kStrong;
  EXPECT_EQ(CountObservedLosses(s.history, {later}), 0u);
}

}  // namespace
}  // namespace wringer::sim
