// A cluster must serve its clients again when the faults are over.
#include <string>

#include "gtest/gtest.h"
#include "sim/verdict/judge.h"
#include "tests/reports/sketch.h"

namespace wringer::sim {
namespace {

using reports::OpIndex;
using reports::Outcome;
using reports::Sketch;

constexpr std::uint64_t kFaultAt = 10'000;  // ms
constexpr std::uint64_t kLoad = 40'000;

// Raft, a write every 100 ms for 40 s, and a crash from 10 s to 11 s.
class ServingTest : public testing::Test {
 protected:
  ServingTest() {
    scenario_.replication.model = ReplicationModel::kRaft;
    result_.load_ended = kLoad * kMillisecond;
    result_.converged_after = 10 * kMillisecond;
    result_.metrics.operations.called = result_.metrics.operations.ok = 2;
    reports::History& history = s_.history;
    for (const char* node : {"n1", "n2", "n3"}) history.InternName(node);
    history.AddNodeEvent({.ns = 0,
                          .node = history.InternName("n1"),
                          .kind = reports::NodeEventKind::kLeader,
                          .term = 1});
    result_.curves.bucket = kSecond;
    for (std::uint32_t node = 1; node <= 3; ++node) {
      NodeCurve& curve = result_.curves.nodes.emplace_back();
      curve.node = NodeId(node);
      curve.waiting.resize(40, 3);
      curve.disk_queue.resize(40);
    }
  }

  void AddFault(std::uint64_t from_ms, std::uint64_t to_ms) {
    LedgerEntry entry;
    entry.fault.kind = FaultKind::kCrash;
    entry.fired = true;
    entry.fired_at = Nanos(from_ms) * kMillisecond;
    entry.ended_at = Nanos(to_ms) * kMillisecond;
    entry.effect.count = 1;
    result_.ledger.entries().push_back(std::move(entry));
  }
  // From this time on, no write is answered.
  void WriteUntil(std::uint64_t ms) {
    for (std::uint64_t t = 0; t < kLoad; t += 100) {
      const OpIndex i = s_.Put("x", t, t + 2);
      if (t >= ms) s_[i].outcome = Outcome::kUnknown;
    }
  }
  Verdict Judged() {
    result_.history = s_.history;
    result_.history.Seal();
    return Judge(scenario_, result_);
  }
  static std::string LineOf(const Verdict& verdict) {
    for (const reports::VerdictLine& line : verdict.lines) {
      if (line.name == "serves") return line.text;
    }
    return "";
  }
  static std::string WordOf(const Verdict& verdict) {
    for (const reports::VerdictLine& line : verdict.lines) {
      if (line.name == "serves") return line.word;
    }
    return "";
  }

  Scenario scenario_;
  RunResult result_;
  Sketch s_;
};

TEST_F(ServingTest, AnOverloadThatOutlivesItsCauseIsAFailure) {
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  result_.curves.nodes[1].waiting.assign(40, 5000);
  const Verdict verdict = Judged();
  ASSERT_NE(verdict.failing(), nullptr);
  EXPECT_EQ(verdict.failing()->id, "liveness/metastable");
  EXPECT_NE(LineOf(verdict).find("n2 was overloaded: up to 5,000 messages"),
            std::string::npos)
      << LineOf(verdict);
}

TEST_F(ServingTest, AGroupWithoutALeaderIsAFailure) {
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  s_.history.AddNodeEvent({.ns = Nanos(kFaultAt) * kMillisecond,
                           .node = s_.history.InternName("n1"),
                           .kind = reports::NodeEventKind::kFollower,
                           .term = 1});
  const Verdict verdict = Judged();
  ASSERT_NE(verdict.failing(), nullptr);
  EXPECT_EQ(verdict.failing()->id, "liveness/unserved");
  EXPECT_NE(LineOf(verdict).find("no node led"), std::string::npos)
      << LineOf(verdict);
}

TEST_F(ServingTest, NodesThatHaltedExcuseTheCluster) {
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  result_.halted = {{10 * kSecond, 50 * kSecond}};
  EXPECT_EQ(Judged().failing(), nullptr);
  result_.halted = {{10 * kSecond, 38 * kSecond}};
  EXPECT_EQ(Judged().failing(), nullptr) << "the repair time has not passed";
}

TEST_F(ServingTest, AHaltThatEndedLongAgoIsNoExcuse) {
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  for (const Nanos until : {2 * kSecond, 20 * kSecond}) {
    result_.halted = {{until - kSecond, until}};
    EXPECT_NE(Judged().failing(), nullptr) << until;
  }
}

TEST_F(ServingTest, AFaultUntilTheEndLeavesAWarning) {
  AddFault(kFaultAt, kLoad);
  WriteUntil(kFaultAt);
  const Verdict verdict = Judged();
  EXPECT_EQ(verdict.failing(), nullptr);
  EXPECT_NE(LineOf(verdict).find("but a fault was active"), std::string::npos)
      << LineOf(verdict);
}

TEST_F(ServingTest, SoDoesASlowRequestThatOutlastsItsFault) {
  AddFault(kFaultAt, kFaultAt + 1000);
  result_.ledger.entries().back().effect.lasted_longer = 29 * kSecond;
  WriteUntil(kFaultAt);
  EXPECT_EQ(Judged().failing(), nullptr);
}

TEST_F(ServingTest, DamageToTheOnlyCopyExcusesTheNode) {
  AddFault(kFaultAt, kFaultAt);
  result_.ledger.entries().back().fault.kind = FaultKind::kBitRot;
  WriteUntil(kFaultAt);
  EXPECT_NE(Judged().failing(), nullptr);  // others have copies
  scenario_.cluster.nodes = 1;
  EXPECT_EQ(Judged().failing(), nullptr);
}

TEST_F(ServingTest, ALoadThatIsTooMuchFromTheBeginningProvesNothing) {
  WriteUntil(1000);
  result_.curves.nodes[0].waiting.assign(40, 5000);
  const Verdict verdict = Judged();
  EXPECT_TRUE(verdict.undecided());
  EXPECT_NE(LineOf(verdict).find("only 10 of 400 writes succeeded, and no "
                                 "fault explains it"),
            std::string::npos)
      << LineOf(verdict);
}

TEST_F(ServingTest, ALogThatGrewBeforeTheFaultProvesNothing) {
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  NodeCurve& leader = result_.curves.nodes[0];
  leader.work.assign(40, {.executed = 10});
  leader.backlog.assign(40, 500);
  EXPECT_TRUE(Judged().undecided());
  EXPECT_NE(LineOf(Judged()).find("n1 got more writes than it could commit"),
            std::string::npos);
  std::fill_n(leader.backlog.begin(), 10, 0);
  ASSERT_NE(Judged().failing(), nullptr);
  EXPECT_EQ(Judged().failing()->id, "liveness/metastable");
}

TEST_F(ServingTest, ALeaderThatCommitsNothingIsNotOverloaded) {
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  result_.curves.nodes[0].backlog.assign(40, 500);
  EXPECT_NE(Judged().failing(), nullptr);
  EXPECT_EQ(LineOf(Judged()).find("more writes"), std::string::npos);
}

TEST_F(ServingTest, RefusalsWithoutAFaultAreAFailure) {
  WriteUntil(1000);
  const reports::NameId full = s_.history.InternName("no space");
  for (OpIndex i = 10; i < 400; ++i) {
    s_[i].outcome = Outcome::kFail;
    s_[i].error = full;
  }
  const Verdict verdict = Judged();
  ASSERT_NE(verdict.failing(), nullptr);
  EXPECT_EQ(verdict.failing()->id, "liveness/unserved");
  EXPECT_NE(LineOf(verdict).find("raise disk.capacity"), std::string::npos)
      << LineOf(verdict);
}

TEST_F(ServingTest, EarlyAnswersDoNotHideADeadEnd) {
  WriteUntil(30'000);
  s_.history.AddNodeEvent({.ns = 30 * kSecond,
                           .node = s_.history.InternName("n1"),
                           .kind = reports::NodeEventKind::kFollower,
                           .term = 1});
  ASSERT_NE(Judged().failing(), nullptr);
  EXPECT_EQ(Judged().failing()->id, "liveness/unserved");
  AddFault(kFaultAt, kFaultAt + 1000);
  EXPECT_NE(Judged().failing(), nullptr);
  // A load that stays too high may also depose the leader.
  scenario_.workload.changes = {{.at = 29 * kSecond, .load = 9'000'000}};
  EXPECT_EQ(WordOf(Judged()), "NOT JUDGED");
}

TEST_F(ServingTest, AHarmlessBurstChangesNoVerdict) {
  WriteUntil(kFaultAt);
  result_.curves.nodes[1].waiting.assign(40, 5000);
  AddFault(kFaultAt, kFaultAt + 1000);
  scenario_.workload.changes = {{.load = 1'010'000, .duration = kSecond}};
  EXPECT_EQ(WordOf(Judged()), "LIVENESS");
}

TEST_F(ServingTest, ADeadEndShorterThanTheRepairTimeGivesAWarning) {
  WriteUntil(kLoad - 3000);
  EXPECT_EQ(WordOf(Judged()), "NOT JUDGED");
}

TEST_F(ServingTest, AnOverloadThatOutlivesABurstIsAFailure) {
  WriteUntil(kFaultAt);
  result_.curves.nodes[1].waiting.assign(40, 5000);
  LoadChange& change = scenario_.workload.changes.emplace_back();
  change = {.at = Nanos(kFaultAt) * kMillisecond, .load = 8'000'000};
  EXPECT_EQ(WordOf(Judged()), "NOT JUDGED");  // the load stays too high
  change.duration = kSecond;
  ASSERT_NE(Judged().failing(), nullptr);
  EXPECT_EQ(Judged().failing()->id, "liveness/metastable");
  EXPECT_NE(LineOf(Judged()).find("the burst of load ended at 11 s"),
            std::string::npos);
}

TEST_F(ServingTest, FrequentBurstsDoNotTurnTheCheckOff) {
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  scenario_.workload.changes = {
      {.load = 2'000'000, .duration = kSecond, .every = 2 * kSecond}};
  EXPECT_EQ(WordOf(Judged()), "LIVENESS");
}

TEST_F(ServingTest, ASmallDriftExcusesNothing) {
  AddFault(1000, kLoad);
  FaultSpec& drift = result_.ledger.entries().back().fault;
  drift.kind = FaultKind::kClockDrift;
  drift.rate = 10;
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  EXPECT_NE(Judged().failing(), nullptr);
}

TEST_F(ServingTest, SlightFaultsExcuseNothing) {
  AddFault(1000, kLoad);
  FaultSpec& wire = result_.ledger.entries().back().fault;
  wire.kind = FaultKind::kLink;
  wire.link.delay = {.high = kMillisecond / 10};
  for (std::uint64_t t = 3000; t < kLoad; t += 5000) {
    AddFault(t, t + 10);
    result_.ledger.entries().back().fault.kind = FaultKind::kPause;
  }
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  EXPECT_EQ(WordOf(Judged()), "LIVENESS");
  result_.ledger.entries().front().fault.link.loss = 500'000;
  EXPECT_EQ(WordOf(Judged()), "NOT JUDGED");
  result_.curves.nodes[1].waiting.assign(40, 5000);
  EXPECT_TRUE(Judged().undecided()) << "a long overload does not pass";
}

TEST_F(ServingTest, ASlightFaultMayStartAnOverload) {
  AddFault(kFaultAt, kFaultAt + 10);
  result_.ledger.entries().back().fault.kind = FaultKind::kPause;
  WriteUntil(kFaultAt);
  result_.curves.nodes[1].waiting.assign(40, 5000);
  EXPECT_EQ(WordOf(Judged()), "LIVENESS");
}

TEST_F(ServingTest, ALateFaultExcusesNoEarlierOutage) {
  AddFault(kFaultAt, kFaultAt + 1000);
  AddFault(kLoad - 1000, kLoad - 900);
  WriteUntil(kFaultAt);
  EXPECT_NE(Judged().failing(), nullptr);
  // If the late fault ends the outage, a warning is left.
  for (std::uint64_t t = kLoad - 800; t < kLoad; t += 100)
    s_.Put("y", t, t + 2);
  EXPECT_EQ(Judged().failing(), nullptr);
  EXPECT_NE(LineOf(Judged()).find("until 39"), std::string::npos);
}

TEST_F(ServingTest, AnOutageWithinTheRepairTimeGivesAWarning) {
  scenario_.replication.raft.election = {2 * kSecond, 4 * kSecond};
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kFaultAt);
  EXPECT_EQ(Judged().failing(), nullptr);
  EXPECT_NE(LineOf(Judged()), "");
}

TEST_F(ServingTest, AShortOutageIsNone) {
  AddFault(kFaultAt, kFaultAt + 1000);
  WriteUntil(kLoad);
  const Verdict verdict = Judged();
  EXPECT_EQ(verdict.failing(), nullptr);
  EXPECT_EQ(LineOf(verdict), "");
}

}  // namespace
}  // namespace wringer::sim
