// Tests the answers to requests whose entry was executed before the model
// decided to answer.
#include "engine/replica/responder.h"

#include <gtest/gtest.h>

namespace wringer::replica {
namespace {

using replication::Ticket;
using wire::ClientReply;
using wire::Outcome;

constexpr LogPosition kWrite{Term{1}, LogIndex{2}};

class PendingWriteTest : public ::testing::Test {
 protected:
  PendingWriteTest() : ticket_(answers_.Open(NodeId{9}, {})) {
    answers_.OnAppended(ticket_, kWrite);
  }
  void Execute(LogPosition at, Outcome outcome = Outcome::kOk) {
    session::Result result;
    result.outcome = outcome;
    result.tag = OpId{at.index.value()};
    result.position = at;
    std::vector<replication::Reply> replies;
    answers_.OnExecuted(at, result, &replies);
    EXPECT_TRUE(replies.empty());
  }
  ClientReply Reply() {
    return answers_.TakeDeferredReply(
        {ticket_, kWrite, {wire::WriteLevelKind::kAll, 0}, {}});
  }

  ReplicaCounters counters_;
  Admission admission_{/*clock=*/nullptr};
  Responder answers_{/*outbox=*/nullptr, &counters_, &admission_};
  const Ticket ticket_;
};

TEST_F(PendingWriteTest, OnlyARetryInTheSameTermAttachesToAPendingRequest) {
  wire::ClientRequest retry;
  retry.attempt = 2;
  EXPECT_FALSE(
      answers_.JoinEarlierAttempt(NodeId{9}, retry, kWrite.term.next()));
  EXPECT_FALSE(answers_.JoinEarlierAttempt(NodeId{8}, retry, kWrite.term));
  EXPECT_TRUE(answers_.JoinEarlierAttempt(NodeId{9}, retry, kWrite.term));
  EXPECT_FALSE(answers_.JoinEarlierAttempt(NodeId{9}, retry,
                                           kWrite.term));  // a duplicate
  retry.attempt = 3;
  ++retry.command.seq;
  EXPECT_FALSE(answers_.JoinEarlierAttempt(NodeId{9}, retry, kWrite.term));
}

TEST_F(PendingWriteTest, ResultIsKeptUntilTheResponseIsSent) {
  Execute(kWrite);
  Execute({kWrite.term, kWrite.index.next()});
  const ClientReply reply = Reply();
  EXPECT_EQ(reply.outcome, Outcome::kOk);
  EXPECT_EQ(reply.tag, OpId{2});
  EXPECT_EQ(reply.write_level.kind, wire::WriteLevelKind::kAll);
}

// The copies of an entry prove nothing about the copies of a later entry.
TEST_F(PendingWriteTest, RetryResultDoesNotAcknowledgeTheOriginalLogEntry) {
  Execute(kWrite, Outcome::kLocked);
  Execute({kWrite.term, kWrite.index.next()});
  EXPECT_EQ(Reply().outcome, Outcome::kLocked);
}

TEST_F(PendingWriteTest, OutcomeIsUnknownIfAnotherLeaderOverwroteTheEntry) {
  Execute({kWrite.term.next(), kWrite.index});
  EXPECT_EQ(Reply().outcome, Outcome::kUnknown);
}

TEST_F(PendingWriteTest, OutcomeIsUnknownIfASnapshotSkippedTheEntry) {
  Execute({kWrite.term, kWrite.index.next()});
  EXPECT_EQ(Reply().outcome, Outcome::kUnknown);
}

TEST_F(PendingWriteTest, LogTruncationFailsRequestsWaitingForTheEntry) {
  const Ticket own = answers_.Open(kNoNode, {});
  answers_.AwaitApply({own, kWrite, {}, {}});
  answers_.FailWaitersAfter(kWrite.index);
  EXPECT_NE(answers_.Find(own), nullptr);
  answers_.FailWaitersAfter(kWrite.index.prev());
  EXPECT_EQ(answers_.Find(own), nullptr);
  EXPECT_NE(answers_.Find(ticket_), nullptr);  // the model still answers it
}

}  // namespace
}  // namespace wringer::replica
