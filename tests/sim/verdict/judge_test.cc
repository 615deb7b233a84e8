#include "sim/verdict/judge.h"

#include <utility>

#include "gtest/gtest.h"
#include "sim/explain/verdict_messages.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/run/kv_result.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/verdict/waived_responses.h"
#include "tests/reports/history_builder.h"

namespace wringer::sim {
namespace {

using reports::HistoryBuilder;
using reports::OpIndex;
using reports::Tag;

// An asynchronous primary-backup group whose primary crashes after 100 ms: from
// then on acknowledged writes may be lost.
class JudgeTest : public testing::Test {
 protected:
  JudgeTest() {
    Kv(scenario_).replication.primary_backup.ack = AckRule::kAsync;
    LedgerEntry crash;
    crash.fault.kind = FaultKind::kCrash;
    crash.nodes = {NodeId(1)};
    crash.fired = true;
    crash.fired_at = 100 * kMillisecond;
    crash.effect.count = 1;
    result_.ledger.entries().push_back(std::move(crash));
    result_.load_ended = kSecond;
    result_.converged_after = 0;
    result_.metrics.operations.called = result_.metrics.operations.ok = 2;
  }

  // The logs say that the write was dropped, and whether the next leader never
  // had it.
  void Drops(OpIndex write, bool by_failover) {
    Kv(result_).forks.emplace().dropped = {
        {.op = OpId(s_.TagOf(write)), .by_failover = by_failover}};
    Kv(result_).writes_lost_from_replicas = {write};
  }
  void BecomesLeader(Slice node, std::uint64_t ms, std::uint64_t term) {
    s_.history.AddNodeEvent({.ns = std::int64_t(ms) * kMillisecond,
                             .node = s_.history.InternName(node),
                             .kind = reports::NodeEventKind::kLeader,
                             .term = term,
                             .note = {}});
  }
  Verdict Judged() {
    result_.history = std::move(s_.history);
    result_.history.Seal();
    return Judge(scenario_, result_);
  }

  Scenario scenario_;
  RunResult result_;
  HistoryBuilder s_;
};

TEST_F(JudgeTest, FaultDoesNotExcuseEarlierStaleReads) {
  s_.Put("x", 1, 2);
  s_.Get("x", reports::kInitialTag, 50, 51);
  const Verdict verdict = Judged();
  EXPECT_NE(verdict.failing_violation(), nullptr);
  EXPECT_EQ(verdict.waived_from, 100 * kMillisecond);
}

TEST_F(JudgeTest, FlagsStrongReadDowngradedToLocal) {
  const OpIndex read = s_.Get("x", reports::kInitialTag, 50, 51);
  s_[read].read_requested = reports::ReadLevel::kStrong;
  s_[read].read_delivered = reports::ReadLevel::kLocal;
  EXPECT_EQ(Judged().id(), "engine/defect");
}

TEST_F(JudgeTest, FaultDoesNotExcuseEarlierLostUpdates) {
  // Transaction 2 is still running at the crash. The last one reads its write,
  // and replaces either that version or the same version as transaction 1.
  const auto add = [this](Tag id, Tag seen, Tag replaced, std::int64_t to_ms) {
    reports::Transaction txn{.op_id = id, .client = std::uint32_t(id)};
    txn.accesses = {{.key = s_.history.InternKey("x"),
                     .reads = true,
                     .writes = true,
                     .observed_tag = seen,
                     .replaced = replaced}};
    s_.history.CompleteTxn(s_.history.CallTxn(txn, {id, 0}),
                           reports::Outcome::kOk,
                           {std::uint64_t(to_ms), to_ms * kMillisecond});
  };
  for (const Tag replaced : {Tag{2}, reports::kInitialTag}) {
    s_ = HistoryBuilder();
    add(1, 0, 0, 10);
    add(2, 1, 1, 150);
    add(3, 2, replaced, 50);
    EXPECT_EQ(Judged().id(), replaced == 2 ? "" : "safety/lost-update");
  }
}

TEST_F(JudgeTest, FaultDoesNotExcuseEarlierStaleScans) {
  s_.Put("x", 1, 2);
  s_[0].log_position = {.index = 1};
  reports::Scan scan{.op_id = 99,
                     .read_delivered = reports::ReadLevel::kStrong};
  scan.parts = {{.keys = {{}}}};  // all keys, but it returns no row
  s_.history.CompleteScan(s_.history.CallScan(scan, {1000, 50 * kMillisecond}),
                          reports::Outcome::kOk, {1001, 51 * kMillisecond});
  EXPECT_EQ(Judged().id(), "safety/stale-scan");
}

TEST_F(JudgeTest, WithoutLogsAFaultExcusesAllPermittedLosses) {
  s_.Put("x", 1, 2);
  s_.Get("x", reports::kInitialTag, 150, 151);
  const Verdict verdict = Judged();
  EXPECT_EQ(verdict.failing_violation(), nullptr);
  EXPECT_EQ(verdict.coverage->responses, 2u);
  EXPECT_EQ(verdict.coverage->judged, 1u);
}

TEST_F(JudgeTest, WriteMayBeLostOnlyIfTheNextLeaderNeverHadIt) {
  for (const bool by_failover : {true, false}) {
    s_ = HistoryBuilder();
    const OpIndex write = s_.Put("x", 110, 111);
    s_.Put("y", 112, 113);
    s_.Get("x", reports::kInitialTag, 150, 151);
    Drops(write, by_failover);
    const Verdict verdict = Judged();
    EXPECT_EQ(verdict.failing_violation() == nullptr, by_failover);
    EXPECT_EQ(verdict.coverage->judged, by_failover ? 2u : 3u);
    EXPECT_EQ(verdict.id(), by_failover ? "" : "safety/lost-ack");
  }
}

// Another entry now has the write's place in the log. If the write kept it, the
// checker would assume an order of writes that no replica has.
TEST_F(JudgeTest, WriteLostInFailoverHasNoLogPosition) {
  const OpIndex write = s_.Put("x", 110, 111);
  s_[write].log_position = {.index = 5, .index_in_entry = 0, .term = 1};
  Drops(write, /*by_failover=*/true);
  result_.history = std::move(s_.history);
  result_.history.Seal();
  Coverage coverage;
  const reports::History rest = WithoutWaivedResponses(0, result_, &coverage);
  EXPECT_FALSE(rest.op(write).log_position.present());
}

// A primary refuses a compare-and-set and is replaced. The next one never had
// the refusal, and executes another copy of the request with success.
TEST_F(JudgeTest, RejectedCasMayTakeEffectOnlyAfterFailover) {
  for (const bool by_failover : {true, false}) {
    s_ = HistoryBuilder();
    const Tag old = s_.TagOf(s_.Put("x", 1, 2));
    const Tag lost = s_.TagOf(s_.Put("x", 3, 4));
    const OpIndex cas = s_.Refused("x", old, lost, 110, 111);
    s_.Get("x", s_.TagOf(cas), 150, 151);
    Drops(cas, by_failover);
    Kv(result_).forks->dropped[0].was_duplicate = true;
    Kv(result_).forks->dropped[0].reapplied_after_fork = true;
    Kv(result_).forks->dropped.push_back(
        {.op = OpId(lost), .by_failover = true});
    Kv(result_).writes_lost_from_replicas->clear();
    EXPECT_EQ(Judged().failing_violation() == nullptr, by_failover);
  }
}

// The same for a deletion that found no value. It is recorded as a get.
TEST_F(JudgeTest, NoOpDeleteMayTakeEffectOnlyAfterFailover) {
  for (const bool by_failover : {true, false}) {
    s_ = HistoryBuilder();
    s_.Put("x", 1, 2);
    const Tag lost = s_.TagOf(s_.Delete("x", 3, 4));
    const OpIndex deletion = s_.Get("x", lost, 110, 111);
    s_[deletion].write_requested = reports::WriteLevel::kLocal;
    const OpIndex read = s_.Get("x", s_.TagOf(deletion), 150, 151);
    s_[read].found = false;
    Drops(deletion, by_failover);
    Kv(result_).forks->dropped[0].was_duplicate = true;
    Kv(result_).forks->dropped[0].reapplied_after_fork = true;
    Kv(result_).forks->dropped.push_back(
        {.op = OpId(lost), .by_failover = true});
    Kv(result_).writes_lost_from_replicas->clear();
    EXPECT_EQ(Judged().failing_violation() == nullptr, by_failover);
  }
}

TEST_F(JudgeTest, FlagsReadOfAValueFromARejectedCas) {
  const Tag first = s_.TagOf(s_.Put("x", 1, 2));
  const OpIndex cas = s_.Refused("x", first + 50, first, 110, 111);
  s_.Get("x", s_.TagOf(cas), 150, 151);
  Drops(cas, /*by_failover=*/true);
  Kv(result_).forks->dropped[0].was_duplicate = true;
  Kv(result_).writes_lost_from_replicas->clear();
  EXPECT_EQ(Judged().id(), "safety/phantom");
}

// Raft survives a damaged disk. But if nothing on the disk shows the damage,
// the node forgets what it had acknowledged.
TEST_F(JudgeTest, OnlyUndetectableDiskLossExcusesRaftDataLoss) {
  Kv(scenario_).replication.model = ReplicationModel::kRaft;
  LedgerEntry& entry = result_.ledger.entries()[0];
  for (const FaultKind kind :
       {FaultKind::kLostWrite, FaultKind::kIgnoredSync, FaultKind::kOldDisk}) {
    entry.fault.kind = kind;
    for (const bool silent : {true, false}) {
      s_ = HistoryBuilder();
      entry.effect.silent_losses = silent ? 1 : 0;
      s_.Put("x", 110, 111);
      s_.Get("x", reports::kInitialTag, 150, 151);
      EXPECT_EQ(Judged().failing_violation() == nullptr, silent)
          << NameOf(kind);
    }
  }
}

TEST_F(JudgeTest, StaleReadOfASurvivingWriteIsNotExcused) {
  s_.Put("x", 110, 111);
  s_.Get("x", reports::kInitialTag, 150, 151);
  Kv(result_).forks.emplace();
  EXPECT_NE(Judged().failing_violation(), nullptr);
}

TEST_F(JudgeTest, StaleReadFromADeposedLeaderIsExcused) {
  for (const std::uint64_t successor_ms : {140u, 160u}) {
    s_ = HistoryBuilder();
    s_.Put("x", 110, 111);
    const OpIndex read = s_.Get("x", reports::kInitialTag, 150, 151);
    s_[read].node = s_.history.InternName("n1");
    BecomesLeader("n1", 1, 1);
    BecomesLeader("n2", successor_ms, 2);
    Kv(result_).forks.emplace().surviving_terms = {Term(1), Term(2)};
    EXPECT_EQ(Judged().failing_violation() == nullptr, successor_ms < 150);
  }
}

TEST_F(JudgeTest, StaleReadFromLeaderOfADiscardedTermIsExcused) {
  for (const bool abandoned : {true, false}) {
    s_ = HistoryBuilder();
    s_.Put("x", 110, 111);
    const OpIndex read = s_.Get("x", reports::kInitialTag, 150, 151);
    s_[read].node = s_.history.InternName("n2");
    BecomesLeader("n1", 1, 1);
    BecomesLeader("n2", 120, 2);
    Kv(result_).forks.emplace().surviving_terms = {Term(1)};
    if (!abandoned) Kv(result_).forks->surviving_terms.emplace_back(2);
    EXPECT_EQ(Judged().failing_violation() == nullptr, abandoned);
  }
}

// n3 never leads. The fault strikes at 100 ms.
TEST_F(JudgeTest, StaleFollowerReadIsExcusedOnlyAfterFailover) {
  for (const bool failover : {true, false}) {
    for (const std::uint64_t read_ms : {50u, 150u}) {
      s_ = HistoryBuilder();
      s_.Put("x", 10, 11);
      const OpIndex read =
          s_.Get("x", reports::kInitialTag, read_ms, read_ms + 1);
      s_[read].node = s_.history.InternName("n3");
      BecomesLeader("n1", 1, 1);
      if (failover) BecomesLeader("n2", 20, 2);
      Kv(result_).forks.emplace().surviving_terms = {Term(1), Term(2)};
      EXPECT_EQ(Judged().failing_violation() == nullptr,
                failover && read_ms > 100);
    }
  }
}

TEST_F(JudgeTest, AllowingLostWritesDoesNotExcuseStaleReads) {
  for (const std::uint64_t lost_acks : {0u, 1000u}) {
    s_ = HistoryBuilder();
    scenario_.expect.lost_acks = lost_acks;
    const Tag tag = s_.TagOf(s_.Put("x", 1, 2));
    s_.Get("x", reports::kInitialTag, 50, 51);
    s_.Get("x", tag, 60, 61);
    EXPECT_NE(Judged().failing_violation(), nullptr);
  }
}

TEST_F(JudgeTest, LostWriteLimitAppliesToRunsStoppedEarly) {
  result_.end_reason = RunEnd::kStopped;
  Kv(result_).writes_lost_from_replicas = {s_.Put("x", 110, 111),
                                           s_.Put("y", 112, 113)};
  scenario_.expect.lost_acks = 1;
  EXPECT_EQ(Judged().id(), "safety/lost-ack");
}

TEST_F(JudgeTest, LostCrdtUpdateIsReportedAsALostAck) {
  s_.Put("x", 110, 111);
  Kv(result_).conflicts = WriteConflicts{.changes = 2, .changes_missing = 1};
  scenario_.expect.lost_acks = 0;
  EXPECT_EQ(Judged().id(), "safety/lost-ack");
}

TEST_F(JudgeTest, ReportsRegressionViolationThatTheDesignAllows) {
  scenario_.regression.emplace().violation = "safety/lost-ack";
  Drops(s_.Put("x", 110, 111), /*by_failover=*/true);
  const Verdict verdict = Judged();
  EXPECT_EQ(verdict.failing_violation(), nullptr);
  EXPECT_EQ(LinesOf({scenario_, result_, verdict}).back().name, "regression");
}

}  // namespace
}  // namespace wringer::sim
