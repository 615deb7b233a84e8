// Expectations about the service: throughput, replication lag, free disk space.
// And why it was slow.
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/explain/slow_periods.h"
#include "sim/explain/verdict_words.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/verdict/lost_writes.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/losses.h"
#include "tests/reports/sketch.h"

namespace wringer::sim {
namespace {

using reports::OpIndex;
using reports::Sketch;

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
    result_.curves.bucket = kSecond;
    for (std::uint32_t node = 1; node <= 3; ++node) {
      NodeCurve& curve = result_.curves.nodes.emplace_back();
      curve.node = NodeId(node);
      curve.lag.resize(20);
      curve.waiting.resize(20);
      curve.disk_queue.resize(20);
      curve.disk_used.resize(20, scenario_.disk.capacity / 2);
    }
  }

  void Leads(const char* node, Nanos at, std::uint64_t term,
             reports::NodeEventKind kind = reports::NodeEventKind::kLeader) {
    s_.history.AddNodeEvent({.ns = at,
                             .node = s_.history.InternName(node),
                             .kind = kind,
                             .term = term});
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
  // Replaces the history by one without the outage.
  void ServeEvenly() {
    s_ = Sketch();
    for (std::uint64_t t = 0; t < 20'000; t += 5) s_.Put("x", t, t + 2);
    Leads("n1", 0, 1);
  }
  // The reason for the outage.
  std::string Why() {
    Seal();
    const std::vector<SlowPeriod> spells =
        SlowPeriods(scenario_, result_, Streams(result_));
    return spells.size() == 1 ? spells[0].why : "";
  }
  // The id of the violation that fails the run; empty if it passes.
  std::string Failing() {
    Seal();
    const Verdict verdict = Judge(scenario_, result_);
    return verdict.failing() == nullptr ? "" : verdict.failing()->id;
  }

  Scenario scenario_;
  RunResult result_;
  Sketch s_;
};

TEST_F(ServiceLevelTest, ThroughputHasAFloorInEveryWindow) {
  ThroughputSpec& expected = scenario_.expect.throughput;
  expected.min = 90;
  EXPECT_EQ(Failing(), "expectation/throughput");
  expected.min = 70;
  EXPECT_EQ(Failing(), "expectation/throughput");
  expected.window = 10 * kSecond;
  EXPECT_EQ(Failing(), "");
}

TEST_F(ServiceLevelTest, APlannedPauseOfTheLoadHasNoFloor) {
  scenario_.expect.throughput.min = 90;
  scenario_.workload.changes = {
      {.at = 8 * kSecond, .load = 0, .duration = 2 * kSecond}};
  EXPECT_EQ(Failing(), "");
}

TEST_F(ServiceLevelTest, ShortPausesDoNotTurnTheFloorOff) {
  scenario_.expect.throughput.min = 90;
  scenario_.workload.changes = {
      {.load = 0, .duration = 10 * kMillisecond, .every = kSecond / 2}};
  EXPECT_EQ(Failing(), "expectation/throughput");
}

TEST_F(ServiceLevelTest, ALineSaysHowMuchTimeFaultsLeftToJudge) {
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

TEST_F(ServiceLevelTest, AReplicaMayBeBehindForAShortTime) {
  scenario_.expect.lag.max = 1000;
  EXPECT_EQ(Failing(), "");
  std::vector<LagSpell>& spells = result_.curves.nodes[2].lag_spells;
  spells = {
      {.first = 12 * kSecond, .last = 15 * kSecond - 1, .greatest = 2000}};
  EXPECT_EQ(Failing(), "expectation/lag");
  scenario_.expect.lag.catch_up = 3 * kSecond;
  EXPECT_EQ(Failing(), "");
  spells[0].last += kMillisecond;
  EXPECT_EQ(Failing(), "expectation/lag");
}

TEST_F(ServiceLevelTest, ADipOfTheLagIsNotCatchingUp) {
  scenario_.expect.lag = {.max = 1000, .catch_up = 3 * kSecond};
  const auto failing = [&](std::vector<std::pair<Nanos, Nanos>> spells_ms) {
    std::vector<LagSpell>& spells = result_.curves.nodes[2].lag_spells;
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
  result_.curves.nodes[2].lag_spells = {
      {.first = 12 * kSecond, .last = 12'990 * kMillisecond, .greatest = 2000}};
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

TEST_F(ServiceLevelTest, SoMuchOfEachDiskStaysFree) {
  scenario_.expect.disk_free = 500'000;
  EXPECT_EQ(Failing(), "");
  result_.curves.nodes[1].disk_used[7] += 4096;
  EXPECT_EQ(Failing(), "expectation/space");
}

TEST_F(ServiceLevelTest, AnOutageIsExplainedByTheElectionBehindIt) {
  Leads("n1", 0, 1);
  Leads("n1", 8 * kSecond, 1, reports::NodeEventKind::kFollower);
  Leads("n2", 9900 * kMillisecond, 2);
  Seal();
  const std::vector<SlowPeriod> spells =
      SlowPeriods(scenario_, result_, Streams(result_));
  ASSERT_EQ(spells.size(), 1u);
  EXPECT_EQ(spells[0].time.from_ns, 8 * kSecond);
  EXPECT_EQ(spells[0].time.to_ns, 10 * kSecond);
  EXPECT_EQ(spells[0].why, "there was no leader");
}

TEST_F(ServiceLevelTest, ADeadPrimaryIsNotExplainedAsADeadBackup) {
  Kv(scenario_).replication.model = ReplicationModel::kPrimaryBackup;
  Kv(scenario_).replication.primary_backup.ack = replication::AckRule::kSync;
  Leads("n1", 0, 1);
  Leads("n1", 8 * kSecond, 1, reports::NodeEventKind::kDown);
  EXPECT_EQ(Why(), "the leader n1 was down, and no other node took over");
  Leads("n2", 8500 * kMillisecond, 2);
  EXPECT_EQ(Why(), "the leader n1 was down, and n2 took over at 8.5 s");
  Leads("n3", 8600 * kMillisecond, 1, reports::NodeEventKind::kDown);
  EXPECT_TRUE(Why().starts_with("n1, n3 were down, and writes wait for every"));
}

TEST_F(ServiceLevelTest, WritesToThreeCopiesNeedAllOfThreeReplicas) {
  WriteLevelSpec& level = scenario_.workload.levels.write;
  level.kind = WriteLevelSpec::Kind::kCount;
  Leads("n1", 0, 1);
  Leads("n3", 8 * kSecond, 1, reports::NodeEventKind::kDown);
  for (const std::uint8_t copies : {std::uint8_t{2}, std::uint8_t{3}}) {
    level.copies = copies;
    EXPECT_EQ(Why().find("wait for every replica") != std::string::npos,
              copies == 3);
  }
}

TEST_F(ServiceLevelTest, APartitionOfAFollowerDoesNotHideOtherReasons) {
  Leads("n1", 0, 1);
  AddFault(FaultKind::kPartition, NodeId(3), "c1 -> n3");
  EXPECT_EQ(Why(), "the network was partitioned, c1 -> n3");
  result_.curves.nodes[0].disk_queue[8] = 50'000;
  EXPECT_TRUE(Why().starts_with("the disk of n1 was busy"));
  AddFault(FaultKind::kPartition, NodeId(1), "n1 | the rest");
  EXPECT_EQ(Why(), "the network was partitioned, n1 | the rest");
}

TEST_F(ServiceLevelTest, APartitionDoesNotHideTheCrashOfTheLeader) {
  Leads("n1", 0, 1);
  Leads("n1", 8 * kSecond, 1, reports::NodeEventKind::kDown);
  Leads("n2", 9 * kSecond, 2);
  AddFault(FaultKind::kPartition, NodeId(3), "c1 -> n3");
  EXPECT_EQ(Why(), "the leader n1 was down, and n2 took over at 9 s");
  Leads("n3", 9900 * kMillisecond, 3);
  EXPECT_EQ(Why(),
            "the leader n1 was down, and the leader changed 2 times, until n3 "
            "took over at 9.9 s");
}

TEST_F(ServiceLevelTest, AnOutageIsExplainedByChangesOfTheLeader) {
  Leads("n1", 0, 1);
  Leads("n2", 8500 * kMillisecond, 2);
  Leads("n3", 9500 * kMillisecond, 3);
  EXPECT_EQ(Why(), "the leader changed 2 times");
}

TEST_F(ServiceLevelTest, ALargerDiskDoesNotHelpAgainstAFaultThatFillsIt) {
  const OpIndex refused = s_.Put("x", 9000, 9001);
  s_[refused].outcome = reports::Outcome::kFail;
  s_[refused].error = s_.history.InternName("no space");
  EXPECT_EQ(Why(), "the disks were full: raise disk.capacity");
  AddFault(FaultKind::kDiskFull, NodeId(1), "n1");
  EXPECT_EQ(Why(), "a fault filled the disk of n1");
  AddFault(FaultKind::kDiskFull, NodeId(9), "n9");
  AddFault(FaultKind::kDiskFull, NodeId(3), "n3");
  EXPECT_EQ(Why(), "a fault filled the disk of n1, n3");
}

TEST_F(ServiceLevelTest, AnOutageIsExplainedByTheFaultsThatSlowNodesDown) {
  Leads("n1", 0, 1);
  AddFault(FaultKind::kSlowCpu, NodeId(9), "n9");
  EXPECT_EQ(Why(), "no response came in time");
  AddFault(FaultKind::kSlowDisk, NodeId(3), "n3");
  EXPECT_EQ(Why(), "the disk of n3 was slow");
  AddFault(FaultKind::kSlowCpu, NodeId(1), "n1");
  EXPECT_EQ(Why(), "the CPU of n1 was slow; the disk of n3 was slow");
}

TEST_F(ServiceLevelTest, AnOutageIsExplainedByTheTimeoutOfTheClients) {
  Leads("n1", 0, 1);
  Leads("n1", 7990 * kMillisecond, 1, reports::NodeEventKind::kDown);
  Leads("n1", 8100 * kMillisecond, 1, reports::NodeEventKind::kUp);
  Leads("n2", 8200 * kMillisecond, 2);
  scenario_.workload.timeout = 2 * kSecond;
  EXPECT_EQ(Why(),
            "n1 went down, and clients waited for their timeout of 2 s "
            "(workload.timeout)");
  scenario_.workload.timeout = 100 * kMillisecond;
  EXPECT_EQ(Why(), "no response came in time");
}

TEST_F(ServiceLevelTest, AFastFailoverIsNotBlamedForTheTimeoutOfTheClients) {
  Leads("n1", 0, 1);
  Leads("n1", 8 * kSecond, 1, reports::NodeEventKind::kPaused);
  Leads("n2", 8200 * kMillisecond, 2);
  scenario_.workload.timeout = 2 * kSecond;
  EXPECT_TRUE(
      Why().ends_with("(workload.timeout): they reached the new leader 1.8 s "
                      "after it took over"))
      << Why();
  scenario_.workload.timeout = 100 * kMillisecond;
  EXPECT_EQ(Why(), "the leader n1 was down, and n2 took over at 8.2 s");
}

TEST_F(ServiceLevelTest, ClientsDoNotWaitForTheTimeoutOfAFollower) {
  Leads("n1", 0, 1);
  Leads("n2", 7990 * kMillisecond, 1, reports::NodeEventKind::kDown);
  scenario_.workload.timeout = 2 * kSecond;
  EXPECT_EQ(Why(), "n2 was down");
}

TEST_F(ServiceLevelTest, ALongDeadNodeCountsOnlyForAMissingMajority) {
  Leads("n1", 0, 1);
  Leads("n3", kSecond, 1, reports::NodeEventKind::kDown);
  AddFault(FaultKind::kSlowDisk, NodeId(2), "n2");
  EXPECT_EQ(Why(), "the disk of n2 was slow");
  Leads("n1", 8 * kSecond, 1, reports::NodeEventKind::kDown);
  EXPECT_EQ(Why(), "the leader n1 was down, and no other node took over");
  Leads("n1", 9900 * kMillisecond, 2);
  EXPECT_EQ(Why(), "n1, n3 were down");
}

TEST_F(ServiceLevelTest, ASymptomDoesNotHideTheFaults) {
  AddFault(FaultKind::kIoError, NodeId(2), "n2").fired_at = 8 * kSecond;
  AddFault(FaultKind::kPartition, NodeId(9), "n9").fired_at = 8 * kSecond;
  EXPECT_EQ(Why(), "there was no leader; the disk of n2 failed");
}

TEST_F(ServiceLevelTest, AConfigServiceThatIsDownIsNamed) {
  Leads("n1", 0, 1);
  for (const char* node : {"m1", "m2", "n3"}) {
    Leads(node, 8 * kSecond, 1, reports::NodeEventKind::kDown);
  }
  EXPECT_EQ(Why(), "n3 was down; the config service was down");
}

TEST_F(ServiceLevelTest, ConflictsAndLostMessagesAreCausesToo) {
  Leads("n1", 0, 1);
  scenario_.network.quality.loss = 10'000;
  EXPECT_EQ(Why(), "the scenario's network drops messages");
  scenario_.network.quality.loss = 0;
  const std::size_t txn = s_.history.CallTxn(
      {.op_id = 1'000'000, .attempts = 5}, {1'000'000, 8 * kSecond});
  s_.history.CompleteTxn(txn, reports::Outcome::kOk, {1'000'001, 10 * kSecond});
  EXPECT_EQ(Why(), "transactions conflicted and restarted");
}

TEST_F(ServiceLevelTest, AShortFaultIsNamedAndAHarmlessLongOneIsNot) {
  ServeEvenly();
  for (std::uint64_t t = 8000; t < 8200; t += 10) s_.Put("y", t, t + 30);
  AddFault(FaultKind::kSlowDisk, NodeId(3), "n3");
  LedgerEntry& brief = AddFault(FaultKind::kSlowCpu, NodeId(1), "n1");
  brief.fired_at = 8 * kSecond;
  brief.ended_at = 8200 * kMillisecond;
  EXPECT_EQ(Why(), "the CPU of n1 was slow");
}

TEST_F(ServiceLevelTest, FailedCallsAndOneLongCallAreNotEvenService) {
  ServeEvenly();
  s_.Put("y", 3000, 5500);
  for (std::uint64_t t = 9100; t < 9110; ++t) {
    s_[s_.Put("y", t, t + 2)].outcome = reports::Outcome::kFail;
  }
  Seal();
  const std::vector<SlowPeriod> spells =
      SlowPeriods(scenario_, result_, Streams(result_));
  ASSERT_EQ(spells.size(), 2u);
  EXPECT_EQ(spells[0].what, "a client waited 2.5 s");
  EXPECT_EQ(spells[1].what, "10 of 210 calls failed or got no response");
}

TEST_F(ServiceLevelTest, NeighboursAreOneSpellAndTheRestIsCounted) {
  s_ = Sketch();
  result_.load_ended = 40 * kSecond;
  // Every 3 s, two outages of 200 ms follow each other.
  for (std::uint64_t t = 0; t < 36'000; t += 10) {
    const bool outage = t % 3000 == 1000 || t % 3000 == 1400;
    s_.Put("x", t, t + (outage ? 200 : 2));
    if (outage) t += 200;
  }
  Seal();
  std::size_t left_out = 0;
  const std::vector<SlowPeriod> spells =
      SlowPeriods(scenario_, result_, Streams(result_), &left_out);
  ASSERT_EQ(spells.size(), 8u);
  EXPECT_EQ(spells[0].time.length(), 600 * kMillisecond);
  EXPECT_EQ(left_out, 4u);
}

TEST_F(ServiceLevelTest, MostOfARunMayBeSlow) {
  s_ = Sketch();
  for (std::uint64_t t = 0; t < 19'900; t += 10) {
    s_.Put("x", t, t + (t < 5000 ? 2 : 30));
  }
  EXPECT_NE(Why(), "");
}

TEST_F(ServiceLevelTest, AnOutageIsExplainedByABusyDisk) {
  Leads("n1", 0, 1);
  result_.curves.nodes[0].disk_queue[8] = 50'000;
  result_.curves.nodes[0].disk_queue[9] = 30'000;
  Seal();
  const std::vector<SlowPeriod> spells =
      SlowPeriods(scenario_, result_, Streams(result_));
  ASSERT_EQ(spells.size(), 1u);
  EXPECT_EQ(spells[0].why,
            "the disk of n1 was busy: up to 50 requests were queued");
}

TEST_F(ServiceLevelTest, AnOutageIsExplainedByADiskWithOneBusyUser) {
  Leads("n1", 0, 1);
  result_.curves.nodes[0].disk_queue.assign(20, 1'000);
  Seal();
  const std::vector<SlowPeriod> spells =
      SlowPeriods(scenario_, result_, Streams(result_));
  ASSERT_EQ(spells.size(), 1u);
  EXPECT_EQ(spells[0].why, "the disk of n1 was busy");
}

TEST_F(ServiceLevelTest, AnOutageIsExplainedByTheWorkOfAStorageEngine) {
  Leads("n1", 0, 1);
  NodeCurve& curve = result_.curves.nodes[0];
  curve.work.resize(10);
  curve.work[8] = {
      .stalled = 900 * kMillisecond, .flushes = 2, .merged = 3 * kMiB};
  EXPECT_EQ(Why(),
            "writes on n1 waited 900 ms for its storage engine, which merged "
            "3,072 KiB and wrote 2 checkpoints");
  // Without a stall, the merge is a reason only if the disk was busy.
  curve.work[8].stalled = 0;
  EXPECT_EQ(Why(), "no response came in time");
  curve.disk_queue[8] = curve.disk_queue[9] = 50'000;
  EXPECT_EQ(Why(),
            "the disk of n1 was busy: up to 50 requests were queued while n1 "
            "merged 3,072 KiB and wrote 2 checkpoints");
  curve.disk_queue[8] = curve.disk_queue[9] = 0;
  curve.work[9] = {.received = 20 * kMiB};
  EXPECT_EQ(Why(),
            "n1 received 20 MiB of a replica snapshot and merged 3,072 KiB and "
            "wrote 2 checkpoints");
}

// ---- lost writes ----

TEST(LostWrites, AnAnswerShowsTheLossOfTheNewestOneOnly) {
  Sketch s;
  const OpIndex kept = s.Put("x", 1, 2);
  const OpIndex overwritten = s.Put("x", 3, 4);
  const OpIndex newest = s.Put("x", 5, 6);
  const OpIndex unread = s.Put("y", 5, 6);
  const OpIndex read = s.Get("x", s.TagOf(kept), 7, 8);
  const std::vector<OpIndex> lost = {overwritten, newest, unread};
  // A local read may be old although nothing was lost.
  s[read].read_given = reports::ReadLevel::kLocal;
  EXPECT_EQ(CountNoticed(s.history, lost), 0u);
  s[read].read_given = reports::ReadLevel::kStrong;
  EXPECT_EQ(CountNoticed(s.history, lost), 1u);
}

TEST(LostWrites, AReadBeforeTheWriteShowsNothing) {
  Sketch s;
  const OpIndex first = s.Put("x", 1, 2);
  const OpIndex read = s.Get("x", s.TagOf(first), 3, 4);
  const OpIndex later = s.Put("x", 5, 6);
  s[read].read_given = reports::ReadLevel::kStrong;
  EXPECT_EQ(CountNoticed(s.history, {later}), 0u);
}

}  // namespace
}  // namespace wringer::sim
