#include "engine/client/client.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "engine/base/marks.h"
#include "engine/client/batches.h"
#include "engine/client/directory_client.h"
#include "engine/client/multi_group_client.h"
#include "tests/engine/client/client_fixture.h"

namespace wringer::client {
namespace {

using wire::OpKind;
using wire::Outcome;

TEST_F(ClientTest, OpensASessionBeforeItsFirstOperation) {
  client_ = std::make_unique<Client>(options_, node_.env(), this);
  client_->Start();
  Submit(1);
  const Sent registration = Take();
  EXPECT_EQ(registration.request.command.kind, OpKind::kRegisterSession);
  EXPECT_TRUE(sent_.empty());
  Answer(registration);
  const Sent put = Take();
  EXPECT_EQ(put.request.command.op, OpId{1});
  EXPECT_EQ(put.request.command.client, registration.request.command.client);
  EXPECT_GT(put.request.command.seq, registration.request.command.seq);
}

TEST_F(ClientTest, AlreadyExpiredOperationFailsAsynchronously) {
  client_ = std::make_unique<Client>(options_, node_.env(), this);
  client_->Start();
  Wait(options_.deadline + kSecond);
  Operation late;
  late.submitted_at = 1;
  client_->Submit(late);
  EXPECT_TRUE(done_.empty());
  Wait(kMillisecond);
  EXPECT_EQ(done_.size(), 1u);
}

TEST_F(ClientTest, AWriteThatWaitsLongForALockGetsANewSequenceNumber) {
  Start();
  Submit(1);
  const Sent locked = Take();
  Answer(locked, Outcome::kLocked);
  Sent later = locked;
  for (std::uint64_t op = 2; op < 200; ++op) {
    Submit(op);
    Answer(later = Take());
  }
  while (sent_.empty()) Wait(kMillisecond);
  const Sent again = Take();
  EXPECT_GT(again.request.command.seq, later.request.command.seq);
  Answer(again);
  EXPECT_EQ(done_.back().op, OpId{1});
  EXPECT_EQ(done_.back().op_outcome, OpOutcome::kOk);
}

TEST_F(ClientTest, SuccessfulResponseCompletesTheOperation) {
  Start();
  Submit(7);
  const Sent put = Take();
  Answer(put);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  EXPECT_EQ(done_[0].node, put.to);
  EXPECT_EQ(done_[0].reply.tag, OpId{7});
  EXPECT_EQ(done_[0].attempts, 1u);
}

TEST_F(ClientTest, ARetryCarriesTheSameSequenceNumber) {
  Start();
  Submit(7);
  const Sent first = Take();
  Wait(options_.attempt_timeout);
  const Sent second = Take();
  EXPECT_EQ(second.request.command.seq, first.request.command.seq);
  EXPECT_EQ(second.request.command.client, first.request.command.client);
  EXPECT_EQ(second.request.attempt, 2u);
  EXPECT_NE(second.to, first.to);
}

TEST_F(ClientTest, LargeWriteGetsALongerTimeoutBeforeFailingOver) {
  Start();
  Operation large;
  large.kind = OpKind::kPut;
  large.value.assign(3 << 20, 'x');
  client_->Submit(large);
  const Sent first = Take();
  Wait(options_.attempt_timeout);
  EXPECT_TRUE(sent_.empty());
  Wait(options_.deadline / 3);
  EXPECT_NE(Take().to, first.to);
}

TEST_F(ClientTest, ARedirectIsFollowedAtOnceAndRemembered) {
  Start();
  Submit(7);
  const Sent first = Take();
  const NodeId leader{first.to == NodeId{3} ? 1u : 3u};
  Answer(first, Outcome::kNotLeader, leader);
  const Sent second = Take();
  EXPECT_EQ(second.to, leader);
  Answer(second);
  Submit(8);
  EXPECT_EQ(Take().to, leader);
}

// n1 is cut off and names a dead leader.
TEST_F(ClientTest, RedirectToAnUnresponsiveNodeIsFollowedOnlyOnce) {
  options_.nodes = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}};
  Start();
  Submit(1);
  const NodeId dead{2};
  const auto asked = Serve([dead](const Sent& sent) -> std::optional<Response> {
    if (sent.to == dead) return std::nullopt;
    if (sent.to == NodeId{4}) return Response{};
    return Response{Outcome::kNotLeader, dead};
  });
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  EXPECT_LE(std::ranges::count(asked, dead), 1);
}

TEST_F(ClientTest, TransactionStepIsResentBeforeItsTimeout) {
  options_.max_attempts = 1;
  Start();
  Submit(1);
  node_.Run([this] { node_.env()->fibers->Sleep(kMillisecond); }, kMillisecond);
  Answer(Take());
  Submit(2, OpKind::kTxn);
  Submit(3);
  const Sent step = Take();
  Take();
  Wait(options_.attempt_timeout / 10);
  ASSERT_EQ(sent_.size(), 1u);
  const Sent again = Take();
  EXPECT_EQ(again.to, step.to);
  EXPECT_EQ(again.request.command.seq, step.request.command.seq);
  Wait(options_.attempt_timeout);
  EXPECT_LE(sent_.size(), 2u);
  ASSERT_EQ(done_.size(), 3u) << "the timeout has not moved";
}

TEST_F(ClientTest, LostMessageUsesOnlyOneRetryAttempt) {
  options_.nodes = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}};
  options_.max_attempts = 2;
  Start();
  Submit(1);
  const NodeId leader = Take().to;
  Serve([leader](const Sent& sent) {
    return sent.to == leader ? Response{}
                             : Response{Outcome::kNotLeader, leader};
  });
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
}

// The client does not know n4, so only a hint can lead to it.
TEST_F(ClientTest, NewLeaderIsRetriedAfterALostResponse) {
  Start();
  Submit(1);
  const NodeId leader{4};
  bool loses = true;
  const auto asked = Serve([&](const Sent& sent) -> std::optional<Response> {
    if (sent.to != leader) return Response{Outcome::kNotLeader, leader};
    if (sent.request.command.kind == OpKind::kPut &&
        std::exchange(loses, false))
      return std::nullopt;
    return Response{};
  });
  EXPECT_EQ(std::ranges::count(asked, leader), 2);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
}

// The first node names the one before it in the ring as leader. That one names
// no leader, so the client goes on to the first node again. The third node must
// still be asked.
TEST_F(ClientTest, RedirectCycleDoesNotPreventTryingOtherNodes) {
  options_.max_attempts = 20;
  Start();
  Submit(1);
  const NodeId first = sent_.front().to;
  const NodeId before(first == NodeId{1} ? 3 : first.value() - 1);
  bool went_round = false;
  for (int i = 0; i < 12 && done_.empty(); ++i) {
    while (sent_.empty()) Wait(10 * kMillisecond);
    const Sent sent = Take();
    if (sent.to == first) {
      Answer(sent, Outcome::kNotLeader, before);
    } else if (sent.to == before) {
      went_round = true;
      Answer(sent, Outcome::kNotLeader);
    } else {
      Answer(sent);
    }
  }
  EXPECT_TRUE(went_round);
  EXPECT_EQ(done_.size(), 1u);
}

// Both are cut off from the cluster, and were so at different times.
TEST_F(ClientTest, EscapesARedirectLoopBetweenTwoNodes) {
  Start();
  Submit(1);
  const NodeId first = sent_.front().to;
  const NodeId second(first.value() % 3 + 1);
  Serve([&](const Sent& sent) {
    if (sent.to != first && sent.to != second) return Response{};
    return Response{Outcome::kNotLeader, sent.to == first ? second : first};
  });
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
}

// A deposed leader refuses without a hint, and its follower still names it.
TEST_F(ClientTest, EscapesStaleRedirectsEvenWithRetriesDisabled) {
  options_.max_attempts = 1;
  Start();
  Submit(1);
  const NodeId deposed = sent_.front().to;
  const NodeId follower(deposed.value() % 3 + 1);
  Serve([&](const Sent& sent) {
    if (sent.to == deposed) return Response{Outcome::kUnavailable};
    if (sent.to == follower) return Response{Outcome::kNotLeader, deposed};
    return Response{};
  });
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  Submit(2);
  EXPECT_EQ(sent_.front().to, NodeId(follower.value() % 3 + 1));
}

TEST_F(ClientTest, UsesAddedNodesAndStopsUsingRemovedNodes) {
  Start();
  Submit(1);
  const Sent first = Take();
  const NodeId left = first.to;
  std::vector<NodeId> nodes = {NodeId{4}};
  for (const NodeId node : options_.nodes) {
    if (node != left) nodes.insert(nodes.end() - 1, node);
  }
  client_->SetNodes(nodes);
  Answer(first, wire::Outcome::kNotLeader, NodeId{4});
  const Sent second = Take();
  EXPECT_EQ(second.to, NodeId{4});
  Answer(second);
  client_->SetNodes({NodeId{1}, NodeId{2}});
  Submit(2);
  EXPECT_EQ(Take().to, NodeId{1});
}

TEST_F(ClientTest, BacksOffBeforeTryingTheNextNodeIfNoLeaderIsKnown) {
  Start();
  Submit(7);
  const Sent first = Take();
  Answer(first, Outcome::kNotLeader);
  EXPECT_TRUE(sent_.empty());
  Wait(options_.backoff_max);
  EXPECT_NE(Take().to, first.to);
}

TEST_F(ClientTest, RequestFailsIfEveryAttemptIsRejected) {
  options_.max_attempts = 2;
  Start();
  Submit(7);
  Answer(Take(), Outcome::kUnavailable);
  Wait(options_.backoff_max);
  Serve([](const Sent&) { return Response{Outcome::kNotLeader}; });
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
  EXPECT_EQ(done_[0].reason, Outcome::kNotLeader);
}

TEST_F(ClientTest, IfTheOnlyNodeHasNoSpaceAWriteFailsAtOnce) {
  options_.nodes = {NodeId{1}};
  Start();
  Submit(7);
  Answer(Take(), Outcome::kNoSpace);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
  EXPECT_EQ(done_[0].reason, Outcome::kNoSpace);
}

TEST_F(ClientTest, LeaderOutOfSpaceErrorIsNotMaskedByARedirect) {
  options_.max_attempts = 2;
  Start();
  Submit(7);
  Answer(Take(), Outcome::kNoSpace);
  Wait(options_.backoff_max);
  Serve([](const Sent&) { return Response{Outcome::kNotLeader}; });
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].reason, Outcome::kNoSpace);
}

TEST_F(ClientTest, UnansweredAttemptMakesTheOutcomeUnknown) {
  options_.max_attempts = 2;
  Start();
  Submit(7);
  Take();  // never answered
  Wait(options_.attempt_timeout);
  Serve([](const Sent&) { return Response{Outcome::kNotLeader}; });
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kUnknown);
}

TEST_F(ClientTest, PlantedBugReportsAnUnknownOutcomeAsAFailure) {
  options_.max_attempts = 2;
  Start();
  Submit(7);
  Take();
  Wait(options_.attempt_timeout);
  node_.world().mutant_on[std::size_t(Mutant::kClientNotLeaderIsFailure)] =
      true;
  Serve([](const Sent&) { return Response{Outcome::kNotLeader}; });
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
}

TEST_F(ClientTest, LateResponseToAnEarlierAttemptIsAccepted) {
  Start();
  Submit(7);
  const Sent first = Take();
  Wait(options_.attempt_timeout);
  Take();
  Answer(first);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
}

TEST_F(ClientTest, LateRejectionOfAnEarlierAttemptTriggersNoRetry) {
  Start();
  Submit(7);
  const Sent first = Take();
  Wait(options_.attempt_timeout);
  Take();
  Answer(first, Outcome::kNotLeader, NodeId{3});
  EXPECT_TRUE(sent_.empty());
  EXPECT_TRUE(done_.empty());
}

TEST_F(ClientTest, WriteWithUnknownOutcomeIsRetriedUntilItSucceeds) {
  Start();
  Submit(7);
  Answer(Take(), Outcome::kUnknown);
  EXPECT_TRUE(done_.empty());
  Wait(options_.backoff_max);
  Answer(Take());
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
}

TEST_F(ClientTest, TimedOutWriteHasAnUnknownOutcome) {
  Start();
  Submit(7);
  Wait(options_.deadline);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kUnknown);
  EXPECT_EQ(done_[0].completed_at - done_[0].submitted_at, options_.deadline);
  EXPECT_EQ(done_[0].node, kNoNode);
}

TEST_F(ClientTest, TimedOutReadFails) {
  Start();
  Submit(7, OpKind::kGet);
  Wait(options_.deadline);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
}

TEST_F(ClientTest, RejectedWriteHasUnknownOutcomeIfLinksDuplicateMessages) {
  options_.network_may_duplicate = true;
  options_.max_attempts = 1;
  Start();
  Submit(7);
  Serve([](const Sent&) { return Response{Outcome::kNotLeader}; });
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kUnknown);
}

TEST_F(ClientTest, WithoutSessionsAnUnansweredWriteIsNotResent) {
  options_.uses_sessions = false;
  options_.leaderless = true;
  Start();
  Submit(7);
  const Sent put = Take();
  Wait(2 * options_.attempt_timeout);
  EXPECT_TRUE(sent_.empty());
  Answer(put);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
}

TEST_F(ClientTest, WithoutSessionsAWriteWaitsForThreeTimeouts) {
  options_.uses_sessions = false;
  options_.leaderless = true;
  Start();
  Submit(7);
  Wait(options_.deadline);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kUnknown);
  EXPECT_EQ(done_[0].completed_at - done_[0].submitted_at,
            3 * options_.attempt_timeout);
}

TEST_F(ClientTest, WithoutSessionsAWriteWithUnknownOutcomeIsNotRetried) {
  options_.uses_sessions = false;
  options_.leaderless = true;
  Start();
  Submit(7);
  Answer(Take(), Outcome::kUnknown);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kUnknown);
}

TEST_F(ClientTest, WithoutSessionsARejectedWriteIsRetried) {
  options_.uses_sessions = false;
  options_.leaderless = true;
  Start();
  Submit(7);
  Answer(Take(), Outcome::kUnavailable);
  Wait(options_.backoff_max);
  EXPECT_EQ(Take().request.attempt, 2u);
}

TEST_F(ClientTest, WithoutSessionsAWriteCarriesTheNodeIncarnation) {
  options_.uses_sessions = false;
  options_.leaderless = true;
  options_.max_attempts = 1;  // the first contact does not count
  Start();
  Submit(7);
  const Sent first = Take();
  EXPECT_EQ(first.request.boot_id, 0u);
  TellBoot(first, 41);
  const Sent again = Take();
  EXPECT_EQ(again.to, first.to);
  EXPECT_EQ(again.request.boot_id, 41u);
  EXPECT_EQ(again.request.command.seq, first.request.command.seq);
  Answer(again);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  Submit(8);
  const Sent next = Take();
  EXPECT_EQ(next.request.boot_id, 41u);
  Answer(next);
  Submit(9, OpKind::kGet);
  EXPECT_EQ(Take().request.boot_id, 0u);
}

TEST_F(ClientTest, WriteOutcomeIsUnknownIfTheNodeRestartedMeanwhile) {
  options_.uses_sessions = false;
  options_.leaderless = true;
  Start();
  Submit(7);
  TellBoot(Take(), 41);
  TellBoot(Take(), 42);  // another copy may have come before the restart
  EXPECT_TRUE(sent_.empty());
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kUnknown);
  Submit(8);
  const Sent silent = Take();
  EXPECT_EQ(silent.request.boot_id, 42u);
  Wait(2 * options_.attempt_timeout);  // it may be restarting
  Answer(silent);
  Submit(9);
  EXPECT_EQ(Take().request.boot_id, 0u);
}

TEST_F(ClientTest, WriteIsRetriedInANewSessionAfterSessionLoss) {
  Start();
  const ClientId old = client_->session();
  Submit(7);
  Answer(Take(), Outcome::kSessionUnknown);
  const Sent registration = Take();
  EXPECT_EQ(registration.request.command.kind, OpKind::kRegisterSession);
  EXPECT_NE(registration.request.command.client, old);
  EXPECT_TRUE(sent_.empty());
  Answer(registration);
  const Sent again = Take();
  EXPECT_EQ(again.request.command.op, OpId{7});
  EXPECT_EQ(again.request.command.client, registration.request.command.client);
  EXPECT_GT(again.request.command.seq, registration.request.command.seq);
  Answer(again);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  EXPECT_EQ(done_[0].attempts, 2u);
}

TEST_F(ClientTest, AttemptLimitAppliesAcrossSessions) {
  options_.max_attempts = 2;
  Start();
  Submit(7);
  Answer(Take(), Outcome::kSessionUnknown);
  Answer(Take());  // the registration
  Answer(Take(), Outcome::kSessionUnknown);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
  EXPECT_EQ(done_[0].reason, Outcome::kSessionUnknown);
}

TEST_F(ClientTest, AWriteThatWaitsForANewSessionKeepsItsDeadline) {
  Start();
  Submit(7);
  Wait(options_.attempt_timeout / 2);
  Answer(Take(), Outcome::kSessionUnknown);
  Wait(options_.deadline);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
  EXPECT_EQ(done_[0].reason, Outcome::kSessionUnknown);
  EXPECT_EQ(done_[0].completed_at - done_[0].submitted_at, options_.deadline);
}

TEST_F(ClientTest, SessionLossAfterATimeoutMakesTheOutcomeUnknown) {
  Start();
  Submit(7);
  Take();
  Wait(options_.attempt_timeout);
  Answer(Take(), Outcome::kSessionUnknown);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kUnknown);
}

TEST_F(ClientTest, AcknowledgesOnlyAContiguousPrefixOfResponses) {
  Start();
  Submit(1);
  Submit(2);
  const Sent one = Take();
  const Sent two = Take();
  Answer(two);
  Submit(3);
  const Sent three = Take();
  EXPECT_EQ(three.request.command.acknowledged_seq,
            one.request.command.seq.prev());
  Answer(one);
  Submit(4);
  EXPECT_EQ(Take().request.command.acknowledged_seq, two.request.command.seq);
}

TEST_F(ClientTest, RequestsCarryTheHighestSessionTokenSeen) {
  Start();
  Submit(1);
  Answer(Take(), Outcome::kOk, kNoNode, LogIndex{40});
  Submit(2);
  const Sent two = Take();
  EXPECT_EQ(two.request.token.index, LogIndex{40});
  Answer(two, Outcome::kOk, kNoNode, LogIndex{30});
  Submit(3);
  EXPECT_EQ(Take().request.token.index, LogIndex{40});
}

TEST_F(ClientTest, SessionTokenIsSharedBetweenClientsOfAGroup) {
  SessionTokens tokens;
  options_.shared_tokens = &tokens;
  Start();
  tokens[options_.group].index = LogIndex{40};
  tokens[kClusterGroup].index = LogIndex{90};
  Submit(1, wire::OpKind::kGet);
  const Sent get = Take();
  EXPECT_EQ(get.request.token.index, LogIndex{40});
  Answer(get, Outcome::kOk, kNoNode, LogIndex{50});
  EXPECT_EQ(tokens[options_.group].index, LogIndex{50});
}

TEST_F(ClientTest, DuplicateResponseCompletesTheOperationOnce) {
  Start();
  Submit(1);
  const Sent put = Take();
  Answer(put);
  Answer(put);
  EXPECT_EQ(done_.size(), 1u);
}

TEST_F(ClientTest, OperationThatTimesOutBeforeBeingSentFails) {
  client_ = std::make_unique<Client>(options_, node_.env(), this);
  client_->Start();
  Submit(1);
  Wait(options_.deadline);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
  EXPECT_EQ(done_[0].attempts, 0u);
  for (const Sent& sent : sent_) {
    EXPECT_EQ(sent.request.command.kind, OpKind::kRegisterSession);
  }
}

TEST_F(ClientTest, OperationsBeyondTheInFlightLimitAreQueued) {
  options_.max_outstanding = 2;
  Start();
  for (std::uint64_t op = 1; op <= 3; ++op) Submit(op);
  EXPECT_EQ(sent_.size(), 2u);
  Answer(Take());
  EXPECT_EQ(sent_.size(), 2u);
  EXPECT_EQ(client_->outstanding(), 2u);
}

TEST_F(ClientTest, LocalReadsCanBeRoutedToTheHomeNode) {
  options_.read_routing = ReadRouting::kHomeNode;
  Start();
  client_->Submit({.op = OpId{1},
                   .kind = OpKind::kGet,
                   .key = "k",
                   .value = {},
                   .expected_tag = {},
                   .write_level = {},
                   .read_level = {wire::ReadLevelKind::kLocal, 0}});
  EXPECT_EQ(Take().to, NodeId{2});
}

TEST_F(ClientTest, LocalReadsAvoidAnUnresponsiveHomeNodeUntilItResponds) {
  options_.read_routing = ReadRouting::kHomeNode;
  Start();
  const auto read = [this](std::uint64_t op) {
    Operation get;
    get.op = OpId{op};
    get.kind = OpKind::kGet;
    get.key = "k";
    get.read_level = {wire::ReadLevelKind::kLocal, 0};
    client_->Submit(get);
    return Take();
  };
  const Sent first = read(1);
  EXPECT_EQ(first.to, NodeId{2});
  Wait(options_.attempt_timeout);
  Answer(Take());
  const Sent second = read(2);
  EXPECT_EQ(second.to, NodeId{3});
  Answer(second);
  Answer(first);
  EXPECT_EQ(read(3).to, NodeId{2});
}

TEST_F(ClientTest, LocalReadsAvoidAnUnavailableNodeEvenIfTheRetrySucceeds) {
  options_.read_routing = ReadRouting::kHomeNode;
  Start();
  Operation get;
  get.op = OpId{1};
  get.kind = OpKind::kGet;
  get.read_level = {wire::ReadLevelKind::kLocal, 0};
  client_->Submit(get);
  const Sent first = Take();
  EXPECT_EQ(first.to, NodeId{2});
  Answer(first, Outcome::kUnavailable);
  Wait(options_.backoff_min);
  Answer(Take());
  get.op = OpId{2};
  client_->Submit(get);
  EXPECT_EQ(Take().to, NodeId{3});
}

TEST_F(ClientTest, LocalReadsAvoidARejectingHomeNodeUntilItServesAProbe) {
  options_.read_routing = ReadRouting::kHomeNode;
  options_.max_attempts = 1;
  Start();
  const auto read = [this](std::uint64_t op) {
    Operation get;
    get.op = OpId{op};
    get.kind = OpKind::kGet;
    get.read_level = {wire::ReadLevelKind::kLocal, 0};
    client_->Submit(get);
    return Take();
  };
  Answer(read(1), Outcome::kNotLeader);
  Wait(options_.backoff_min);
  Answer(Take());  // the refusal has cost no attempt
  EXPECT_EQ(done_.at(0).op_outcome, OpOutcome::kOk);
  for (const NodeId node : {NodeId{1}, NodeId{3}}) AnswerProbes(node);
  AnswerProbes(NodeId{2}, Outcome::kUnavailable);
  node_.Run([&] { node_.env()->fibers->Sleep(kSecond); });
  const Sent second = read(2);
  EXPECT_EQ(second.to, NodeId{3});
  Answer(second);
  AnswerProbes(NodeId{2});
  EXPECT_EQ(read(3).to, NodeId{2});
}

TEST_F(ClientTest, ReadRefusedWithoutAHintGoesToTheLeaderEvenWithoutRetries) {
  options_.read_routing = ReadRouting::kHomeNode;
  options_.home_node = NodeId{3};
  options_.max_attempts = 1;
  Start();
  Submit(1);
  Answer(Take(), Outcome::kNotLeader, NodeId{1});
  Answer(Take());
  Operation get;
  get.op = OpId{2};
  get.kind = OpKind::kGet;
  get.read_level = {wire::ReadLevelKind::kSession, 0};
  client_->Submit(get);
  const auto asked = Serve([](const Sent& sent) {
    return sent.to == NodeId{1} ? Response{} : Response{Outcome::kNotLeader};
  });
  EXPECT_EQ(asked, (std::vector{NodeId{3}, NodeId{1}}));
  EXPECT_EQ(done_.back().op_outcome, OpOutcome::kOk);
}

TEST_F(ClientTest, LocalReadsNeedNoSession) {
  options_.read_routing = ReadRouting::kHomeNode;
  options_.reads_before_session = true;
  client_ = std::make_unique<Client>(options_, node_.env(), this);
  const auto read = [this](std::uint64_t op) {
    client_->Submit({.op = OpId{op},
                     .kind = OpKind::kGet,
                     .key = "k",
                     .value = {},
                     .expected_tag = {},
                     .write_level = {},
                     .read_level = {wire::ReadLevelKind::kLocal, 0}});
  };
  Submit(1);
  Submit(2, OpKind::kGet);  // a strong read waits as well
  read(3);                  // before Start
  client_->Start();
  EXPECT_EQ(Take().request.command.kind, OpKind::kRegisterSession);
  read(4);
  ASSERT_EQ(sent_.size(), 2u);
  for (const std::uint64_t op : {3u, 4u}) {
    Answer(Take());
    EXPECT_EQ(done_.back().op, OpId{op});
    EXPECT_EQ(done_.back().op_outcome, OpOutcome::kOk);
  }
}

TEST_F(ClientTest, IgnoresMalformedAndForeignClusterFrames) {
  Start();
  Submit(1);
  receiver_->OnMessage(NodeId{1}, "garbage");
  wire::ClientReply reply;
  std::string body;
  wire::EncodeReply(reply, &body);
  std::string frame;
  wire::EncodeFrame({.kind = wire::FrameKind::kClientReply, .cluster = 6}, body,
                    &frame);
  receiver_->OnMessage(NodeId{1}, frame);
  EXPECT_TRUE(done_.empty());
}

// The shard of "n" has left the group of "a" and has come back. A replica that
// missed both moves satisfies the session token, but lacks writes of "n".
TEST_F(ClientTest, MultiKeySessionReadBecomesStrongAfterAShardMovesBack) {
  using wire::ReadLevelKind;
  shard::Table table({"x"});
  table.Split("m");
  table.Assign("m", GroupId{3}, ShardEpoch{2});
  table.Assign("m", GroupId{2}, ShardEpoch{3});
  options_.uses_sessions = false;
  MultiGroupClient client(
      {.client = options_,
       .groups = {{GroupId{2}, options_.nodes}, {GroupId{3}, options_.nodes}},
       .directory_nodes = options_.nodes,
       .initial_shards = table,
       .next_op = nullptr},
      OpId{1000}, node_.env(), this);
  client.Start();
  OpId op;
  const auto level_of = [&](std::vector<std::string> keys) {
    sent_.clear();
    client.Submit(ReadOperation(++op, {.keys = std::move(keys)},
                                {ReadLevelKind::kSession, 0}));
    return Take().request.read_level.kind;
  };
  EXPECT_EQ(level_of({"a"}), ReadLevelKind::kSession);
  EXPECT_EQ(level_of({"x", "y"}), ReadLevelKind::kSession);
  EXPECT_EQ(level_of({"a", "n"}), ReadLevelKind::kStrong);
  EXPECT_EQ(level_of({"a", "n", "x"}), ReadLevelKind::kStrong);
}

TEST_F(ClientTest, ShardTableIsKeptAfterADirectoryRestoreUntilDropped) {
  DirectoryClient directory(options_, shard::Table(), nullptr, node_.env());
  directory.Start();
  const auto answer = [this](const txn::MultiReadResult& result) {
    txn::EncodeMultiReadResult(result, &next_value_);
    Answer(Take());
  };
  shard::Directory moved;
  ASSERT_TRUE(moved.Add({shard::Command::Kind::kMove, "k", GroupId{3}}).ok());
  moved.Publish(moved.tasks().front().epoch);
  txn::MultiReadResult rows;
  for (const txn::Op& op :
       moved.DiffBatchFrom(shard::Directory(), OpId{7}).ops) {
    rows.items.push_back({op.key, true, op.op, op.value});
  }
  directory.Refresh(0, [](const absl::Status&) {});
  txn::MultiReadResult head;
  head.items = {rows.items.front()};
  answer(head);
  answer(rows);
  // Group 1 is restored to before its first change.
  head.items = {txn::ReadItem()};
  for (int i = 0; i < 2; ++i) {
    directory.Refresh(0, [](const absl::Status&) {});
    answer(head);
    EXPECT_EQ(directory.cached_directory().table(), shard::Table());
    EXPECT_EQ(directory.table(), moved.table());
  }
  directory.DropNewerTable();
  EXPECT_EQ(directory.table(), shard::Table());
}

TEST_F(ClientTest, DirectoryUpdateTimesOutIfItsWritesKeepFailing) {
  OpId op;
  DirectoryClient directory(
      options_, shard::Table(), [&op] { return ++op; }, node_.env());
  directory.Start();
  Answer(Take());
  absl::Status ended;
  directory.Change(
      [](shard::Directory* next) {
        next->set_paused(true);
        return absl::OkStatus();
      },
      [&ended](const absl::Status& status) { ended = status; });
  txn::MultiReadResult head;
  head.items.emplace_back();
  for (Nanos t = 0; t < 3 * options_.deadline; t += 10 * kMillisecond) {
    Wait(10 * kMillisecond);
    if (sent_.empty()) continue;
    const bool reads = sent_[0].request.command.kind == wire::OpKind::kRead;
    if (reads) txn::EncodeMultiReadResult(head, &next_value_);
    Answer(Take(), reads ? wire::Outcome::kOk : wire::Outcome::kNoSpace);
  }
  EXPECT_EQ(ended, absl::UnavailableError(
                       "group 1 did not accept the change in time"));
}

TEST(ClientOptionsTest, InvalidOptionsAreRejected) {
  ClientOptions options;
  EXPECT_FALSE(Validate(options).ok());
  options.nodes = {NodeId{1}};
  EXPECT_TRUE(Validate(options).ok());
  options.backoff_max = 0;
  EXPECT_FALSE(Validate(options).ok());
}

}  // namespace
}  // namespace wringer::client
