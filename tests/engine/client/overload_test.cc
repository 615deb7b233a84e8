// What a client does about nodes that are overloaded, silent or gone.
#include "engine/client/batches.h"
#include "tests/engine/client/client_fixture.h"

namespace wringer::client {
namespace {

using wire::Outcome;

class OverloadTest : public ClientTest {
 protected:
  // Submits a read, and returns its first attempt.
  Sent Read(wire::ReadLevelKind level) {
    Operation read;
    read.kind = wire::OpKind::kGet;
    read.key = "k";
    read.read_level.kind = level;
    client_->Submit(std::move(read));
    return Take();
  }
  // Refuses every attempt until `length` has passed. Returns their number.
  std::size_t RefuseFor(Nanos length) {
    std::size_t attempts = 0;
    for (Nanos passed = 0; passed < length; passed += kMillisecond) {
      for (; !sent_.empty(); ++attempts) {
        const Sent sent = Take();
        Answer(sent, Outcome::kOverloaded, sent.to);
      }
      Wait(kMillisecond);
    }
    return attempts;
  }
  void SubmitMany(std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) Submit(++last_op_);
  }

  std::uint64_t last_op_ = 0;
};

TEST_F(OverloadTest, EachAttemptCarriesItsRemainingTimeout) {
  options_.deadline = options_.attempt_timeout + 50 * kMillisecond;
  Start();
  Submit(1);
  EXPECT_EQ(Take().timeout, options_.attempt_timeout);
  Wait(options_.attempt_timeout + kMillisecond);
  EXPECT_EQ(Take().timeout, 50 * kMillisecond);
}

TEST_F(OverloadTest, NonRetriableWriteCarriesTheFullTimeout) {
  options_.uses_sessions = false;
  Start();
  Submit(1);
  EXPECT_EQ(Take().timeout, 3 * options_.attempt_timeout);
}

TEST_F(OverloadTest, OverloadErrorIsADefiniteFailureAndKeepsTheLeader) {
  options_.max_attempts = 2;
  Start();
  Submit(1);
  const Sent first = Take();
  Answer(first, Outcome::kOverloaded, first.to);
  EXPECT_TRUE(sent_.empty()) << "it pauses";
  Wait(options_.attempt_timeout / 2);
  const Sent second = Take();
  EXPECT_EQ(second.to, first.to);
  Answer(second, Outcome::kOverloaded, second.to);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
  EXPECT_EQ(done_[0].reason, Outcome::kOverloaded);
}

TEST_F(OverloadTest, RejectionAfterATimeoutLeavesTheOutcomeUnknown) {
  Start();
  Submit(1);
  Take();
  RefuseFor(options_.deadline + kMillisecond);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kUnknown);
}

TEST_F(OverloadTest, RetryBudgetLimitsRetriesAndFirstAttempts) {
  Start();
  SubmitMany(100);
  EXPECT_LE(RefuseFor(kSecond), 100u + 12);
  SubmitMany(100);
  EXPECT_LE(RefuseFor(options_.deadline + kMillisecond), 7u);
  ASSERT_EQ(done_.size(), 200u);
  for (const Completion& done : done_)
    EXPECT_EQ(done.op_outcome, OpOutcome::kFailed);
}

TEST_F(OverloadTest, AllOperationsSucceedOnceTheOverloadEnds) {
  Start();
  SubmitMany(100);
  RefuseFor(kSecond);
  for (int i = 0; i < 1500; ++i) {
    while (!sent_.empty()) Answer(Take());
    Wait(kMillisecond);
  }
  ASSERT_EQ(done_.size(), 100u);
  for (const Completion& done : done_)
    EXPECT_EQ(done.op_outcome, OpOutcome::kOk);
}

TEST_F(OverloadTest, RetriesToAnUnresponsiveNodeAreLimited) {
  options_.nodes = {NodeId{1}};
  Start();
  SubmitMany(100);
  Wait(options_.deadline);
  EXPECT_LE(sent_.size(), 100u + 16);
}

TEST_F(OverloadTest, DisablingProtectionDisablesDeadlinesAndRetryBudget) {
  options_.nodes = {NodeId{1}};
  options_.overload_protection = false;
  Start();
  SubmitMany(100);
  Wait(options_.deadline);
  EXPECT_EQ(sent_.size(), 1000u);
  EXPECT_EQ(Take().timeout, 0);
}

TEST_F(OverloadTest, RejectedWritesDoNotThrottleReads) {
  Start();
  SubmitMany(100);
  RefuseFor(options_.attempt_timeout);
  sent_.clear();
  for (int i = 0; i < 50; ++i) Submit(++last_op_, wire::OpKind::kGet);
  EXPECT_EQ(sent_.size(), 50u);
}

TEST_F(OverloadTest, ShardMoveRequestsAreExemptFromLoadShedding) {
  Start();
  SubmitMany(100);
  RefuseFor(options_.attempt_timeout);
  sent_.clear();
  Submit(1000, wire::OpKind::kShard);
  EXPECT_EQ(Take().timeout, 0);
}

TEST_F(OverloadTest, SnapshotReadProbeIsSubjectToLoadShedding) {
  Start();
  SubmitMany(100);
  RefuseFor(options_.attempt_timeout);
  sent_.clear();
  client_->Submit(StepOperation(OpId{1000}, txn::PinProbe(), {}));
  EXPECT_TRUE(sent_.empty());
}

TEST_F(OverloadTest, LockHoldersAreExemptFromLoadShedding) {
  Start();
  SubmitMany(100);
  RefuseFor(options_.attempt_timeout);
  sent_.clear();
  Operation commit;
  commit.kind = wire::OpKind::kBatch;
  commit.urgent = true;
  client_->Submit(commit);
  ASSERT_EQ(sent_.size(), 1u);
  EXPECT_EQ(Take().timeout, 0);
}

TEST_F(OverloadTest, QueuedOperationCloseToItsDeadlineFailsUnsent) {
  options_.max_outstanding = 1;
  Start();
  SubmitMany(2);
  Wait(options_.deadline / 2 + kMillisecond);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op, OpId{2});
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
}

TEST_F(OverloadTest, WritesThatWaitForALockDoNotDelayTransactionSteps) {
  options_.max_outstanding = 2;
  Start();
  for (std::uint64_t op = 1; op <= 3; ++op) Submit(op);
  for (int i = 0; i < 2; ++i) Answer(Take(), wire::Outcome::kLocked);
  EXPECT_TRUE(sent_.empty());
  Submit(4, wire::OpKind::kTxn);
  ASSERT_EQ(sent_.size(), 1u);
  EXPECT_EQ(Take().request.command.op, OpId{4});
}

TEST_F(ClientTest, LockRequestGivesUpAfterHalfItsDeadline) {
  options_.max_attempts = 1;
  Start();
  Operation lock;
  lock.kind = wire::OpKind::kRead;
  lock.may_wait_for_locks = true;
  client_->Submit(lock);
  const Nanos wait = options_.attempt_timeout / 4;
  while (done_.empty()) {
    const Sent sent = Take();
    node_.Run([&] { node_.env()->fibers->Sleep(wait); }, wait);
    Answer(sent, Outcome::kLocked);
    Wait(kMillisecond);
  }
  EXPECT_EQ(done_[0].reason, Outcome::kLocked);
  EXPECT_GE(done_[0].completed_at - done_[0].submitted_at,
            options_.deadline / 2);
  EXPECT_LE(done_[0].completed_at - done_[0].submitted_at,
            options_.deadline / 2 + 2 * wait);
}

TEST_F(ClientTest, LooksForANewLeaderAsSoonAsTheConnectionBreaks) {
  options_.max_attempts = 2;
  Start();
  Submit(1);
  const Sent first = Take();
  receiver_->OnDisconnected(first.to);
  ASSERT_EQ(sent_.size(), 1u);
  // The other nodes name the dead leader until they have elected a new one.
  int attempts = 0;
  for (int ms = 0; ms < 250; ++ms, Wait(kMillisecond)) {
    for (; !sent_.empty(); ++attempts) {
      const Sent sent = Take();
      EXPECT_EQ(sent.request.command.seq, first.request.command.seq);
      sent.to == first.to ? receiver_->OnDisconnected(sent.to)
                          : Answer(sent, Outcome::kNotLeader, first.to);
    }
  }
  EXPECT_LT(attempts, 30);
  Wait(32 * kMillisecond);
  ASSERT_EQ(sent_.size(), 1u);
  Answer(Take());
  EXPECT_EQ(done_.at(0).op_outcome, OpOutcome::kOk);
}

TEST_F(ClientTest, WithoutRetriesOnlyTheFirstDisconnectEndsAWriteEarly) {
  options_.max_attempts = 1;
  options_.nodes = {NodeId{2}};
  Start();
  Submit(1);
  receiver_->OnDisconnected(Take().to);
  EXPECT_EQ(done_.at(0).op_outcome, OpOutcome::kUnknown);
  Submit(2);
  receiver_->OnDisconnected(Take().to);
  EXPECT_EQ(done_.size(), 1u);
  Wait(options_.attempt_timeout);
  EXPECT_EQ(done_.at(1).op_outcome, OpOutcome::kUnknown);
  EXPECT_TRUE(sent_.empty());
}

TEST_F(ClientTest, WithoutSessionsAWriteIsNotResentAfterADisconnect) {
  options_.uses_sessions = false;
  Start();
  Submit(1);
  receiver_->OnDisconnected(Take().to);
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(done_.at(0).op_outcome, OpOutcome::kUnknown);
}

TEST_F(OverloadTest, AfterATimeoutTheLeaderGetsNothingUntilItServesAProbe) {
  options_.max_attempts = 1;
  Start();
  Submit(1, wire::OpKind::kGet);
  const NodeId leader = Take().to;
  Wait(options_.attempt_timeout);
  ASSERT_EQ(done_.size(), 1u);
  Submit(2);
  EXPECT_NE(Take().to, leader);
  AnswerProbes(leader);
  Submit(3);
  EXPECT_EQ(Take().to, leader);
}

TEST_F(OverloadTest, LocalReadsAvoidANodeThatRefusedALastAttempt) {
  options_.max_attempts = 1;
  options_.read_routing = ReadRouting::kHomeNode;
  for (const Outcome refusal : {Outcome::kNotLeader, Outcome::kUnavailable,
                                Outcome::kNoSpace, Outcome::kUnknown}) {
    Start();
    Answer(Read(wire::ReadLevelKind::kLocal), refusal);
    const Sent next = Read(wire::ReadLevelKind::kLocal);
    EXPECT_NE(next.to, options_.home_node) << static_cast<int>(refusal);
    Answer(next);
  }
}

TEST_F(OverloadTest, LocalReadsAvoidANodeWhereAWriteTimedOutUntilItResponds) {
  options_.max_attempts = 1;
  options_.read_routing = ReadRouting::kRandomNode;
  Start();
  const auto reaches = [&](NodeId node) {
    bool reached = false;
    for (int i = 0; i < 50; ++i) {
      const Sent sent = Read(wire::ReadLevelKind::kLocal);
      reached |= sent.to == node;
      Answer(sent);
    }
    return reached;
  };
  Submit(1);
  const NodeId silent = Take().to;
  Wait(options_.attempt_timeout);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_FALSE(reaches(silent));
  AnswerProbes(silent);
  EXPECT_TRUE(reaches(silent));
}

TEST_F(OverloadTest, AfterATimeoutTheNodeThatServesTheProbeLeads) {
  using enum wire::ReadLevelKind;
  options_.max_attempts = 1;
  for (const auto level : {kLeader, kLease, kStrong}) {
    for (const NodeId leader : options_.nodes) {
      Start();
      probes_.clear();
      Read(level);
      Wait(options_.attempt_timeout);
      for (const NodeId node : options_.nodes)
        AnswerProbes(node, node == leader ? Outcome::kOk : Outcome::kNotLeader);
      const Sent next = Read(level);
      EXPECT_EQ(next.to, leader);
      Answer(next);
    }
  }
}

}  // namespace
}  // namespace wringer::client
