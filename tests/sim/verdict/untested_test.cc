// A run passes only if it tested what its scenario states.
#include <string>
#include <utility>

#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "sim/explain/verdict_messages.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/verdict/judge.h"
#include "tests/reports/history_builder.h"

namespace wringer::sim {
namespace {

using reports::HistoryBuilder;

// Three nodes. A client writes a key and reads it, and two replicas hold it in
// the end.
class InconclusiveRunTest : public testing::Test {
 protected:
  InconclusiveRunTest() {
    result_.load_ended = kSecond;
    result_.converged_after = 10 * kMillisecond;
    result_.metrics.operations.called = result_.metrics.operations.ok = 2;
    write_ = s_.Put("x", 1, 2);
    s_.Get("x", s_.TagOf(write_), 3, 4);
    reports::FinalState& end = s_.history.final_state();
    end.recorded = true;
    end.healed_ns = result_.load_ended;
    end.converged_ns = result_.load_ended + *result_.converged_after;
    for (const char* node : {"n2", "n3"}) Holds(node);
  }

  void Holds(const char* node) {
    const reports::Operation& op = s_[write_];
    reports::FinalReplica replica{.node = s_.history.InternName(node)};
    replica.entries.push_back({.key = op.key,
                               .tag = op.op_id,
                               .digest = op.written_digest,
                               .found = true});
    s_.history.final_state().replicas.push_back(std::move(replica));
  }
  LedgerEntry& AddFault(std::uint64_t effects) {
    LedgerEntry entry;
    entry.fault.kind = FaultKind::kCrash;
    entry.fired = true;
    entry.effect.count = effects;
    result_.ledger.entries().push_back(std::move(entry));
    return result_.ledger.entries().back();
  }
  Verdict Judged() {
    result_.history = s_.history;
    result_.history.Seal();
    return Judge(scenario_, result_);
  }
  std::string LineOf(const Verdict& verdict, const std::string& name) {
    for (const auto& line : LinesOf({scenario_, result_, verdict})) {
      if (line.name == name) return line.text;
    }
    return "";
  }
  static const reports::CheckResult& CheckOf(const Verdict& verdict,
                                             const std::string& id) {
    for (const reports::CheckResult& check : verdict.checks) {
      if (check.id == id) return check;
    }
    ADD_FAILURE() << "no check " << id;
    return verdict.checks.front();
  }

  Scenario scenario_;
  RunResult result_;
  HistoryBuilder s_;
  reports::OpIndex write_ = 0;
};

TEST_F(InconclusiveRunTest, ConvergenceIsInconclusiveWithOneReplica) {
  EXPECT_TRUE(Judged().passed());
  s_.history.final_state().replicas.pop_back();
  EXPECT_TRUE(Judged().passed());
  scenario_.expect.converges = kSecond;
  EXPECT_TRUE(Judged().undecided());
  scenario_.expect.converges.reset();
  scenario_.expect.consistency = Consistency::kEventual;
  EXPECT_TRUE(Judged().undecided());
}

TEST_F(InconclusiveRunTest, OutOfServiceReplicaFailsExpectedConvergence) {
  result_.halted_by_corruption = {NodeId(1)};
  Verdict verdict = Judged();
  EXPECT_TRUE(verdict.passed());
  EXPECT_EQ(
      CheckOf(verdict, "convergence").summary,
      "2 of 3 replicas, 10 ms after the load ended; n1 is out of service");
  scenario_.expect.converges = kSecond;
  verdict = Judged();
  ASSERT_NE(verdict.failing_violation(), nullptr);
  EXPECT_EQ(verdict.failing_violation()->id, "safety/late-convergence");
}

TEST_F(InconclusiveRunTest, StuckClusterFailsExpectedConvergence) {
  result_.end_reason = RunEnd::kStuck;
  result_.converged_after.reset();
  result_.stuck_waiver = {Waiver::kDamagedDisk};
  EXPECT_EQ(Judged().failing_violation(), nullptr);
  scenario_.expect.converges = kSecond;
  const Verdict verdict = Judged();
  ASSERT_NE(verdict.failing_violation(), nullptr);
  EXPECT_EQ(verdict.failing_violation()->id, "liveness/slow-convergence");
}

TEST_F(InconclusiveRunTest, DurabilityIsInconclusiveIfNoNodeRecovers) {
  scenario_.expect.lost_acks = 0;
  scenario_.expect.survives = false;
  EXPECT_TRUE(Judged().passed());
  result_.end_reason = RunEnd::kStuck;
  result_.converged_after.reset();
  result_.stuck_waiver = {Waiver::kNoCopy};
  result_.liveness.unserved_requests = {
      {.stream = {}, .waived = result_.stuck_waiver}};
  EXPECT_TRUE(Judged().undecided());
}

TEST_F(InconclusiveRunTest, IsolationIsInconclusiveWithoutTransactions) {
  scenario_.expect.isolation = txn::Isolation::kSerializable;
  EXPECT_TRUE(Judged().undecided());
}

TEST_F(InconclusiveRunTest, SessionChecksAreInconclusiveWithoutReads) {
  scenario_.expect.sessions.read_your_writes = true;
  s_[write_ + 1].client = s_[write_].client;
  EXPECT_TRUE(Judged().passed());
  result_.load_ended = 3 * kMillisecond;
  s_.history.CompleteScan(s_.history.CallScan({.op_id = 9}, {5, 0}),
                          reports::Outcome::kOk, {6, 1});
  EXPECT_EQ(CheckOf(Judged(), "read-your-writes").status,
            reports::CheckStatus::kInconclusive);
}

TEST_F(InconclusiveRunTest, RunIsInconclusiveIfNoFaultHadAnEffect) {
  AddFault(0);
  AddFault(0);
  const Verdict verdict = Judged();
  EXPECT_TRUE(verdict.undecided());
  EXPECT_EQ(LineOf(verdict, "faults"), "0 of 2 planned faults had an effect");
  scenario_.faults.random.emplace();
  EXPECT_TRUE(Judged().undecided());
  scenario_.faults.random.reset();
  AddFault(1);
  EXPECT_TRUE(Judged().passed());
}

TEST_F(InconclusiveRunTest, HealDoesNotCountAsAnEffectiveFault) {
  AddFault(0);
  AddFault(1).fault.kind = FaultKind::kHeal;
  EXPECT_TRUE(Judged().undecided());
}

TEST_F(InconclusiveRunTest, RunIsInconclusiveIfNoFaultWasGenerated) {
  scenario_.faults.random.emplace();
  EXPECT_TRUE(Judged().undecided());
  EXPECT_EQ(LineOf(Judged(), "faults"), "no fault was generated for this seed");
}

TEST_F(InconclusiveRunTest, RunIsInconclusiveIfPlantedBugIsNotReached) {
  result_.mutants = {{Mutant::kRaftCommitsOldTerm, 1}};
  EXPECT_TRUE(Judged().passed());
  result_.mutants = {{Mutant::kRaftCommitsOldTerm, 0}};
  const Verdict verdict = Judged();
  EXPECT_TRUE(verdict.undecided());
  EXPECT_EQ(LineOf(verdict, "planted"),
            "raft_commits_old_term was never reached: this run does not test "
            "it");
  // The run was told to stop early, so it does not promise a verdict.
  result_.end_reason = RunEnd::kStopped;
  EXPECT_FALSE(Judged().undecided());
}

TEST_F(InconclusiveRunTest, ExplainsWhySomeResponsesWereNotChecked) {
  EXPECT_EQ(WhyNotJudged(Judged()),
            "the design gives no guarantee for the others");
  Kv(scenario_).replication.primary_backup.ack = AckRule::kAsync;
  AddFault(1);
  EXPECT_EQ(WhyNotJudged(Judged()), "the others are waived because of faults");
}

}  // namespace
}  // namespace wringer::sim
