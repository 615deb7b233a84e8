// Tests the answers to requests whose entry was executed before the model
// decided to answer.
#include "engine/replica/answers.h"

#include <gtest/gtest.h>

namespace wringer::replica {
namespace {

using replication::Ticket;
using session::SessionTable;
using wire::ClientReply;
using wire::OpKind;
using wire::Outcome;

constexpr ClientId kClient{1};
constexpr LogPosition kWrite{Term{1}, LogIndex{2}};

class LateAnswerTest : public ::testing::Test {
 protected:
  LateAnswerTest() : sessions_({.max_sessions = 1}) {
    Register(kClient, LogIndex{1});
  }
  void Register(ClientId client, LogIndex at) {
    EXPECT_TRUE(sessions_.Register(client, RequestSeq{1}, at, &batch_));
  }
  void ExecuteWrite(LogPosition at = kWrite) {
    session::Result result;
    result.tag = OpId{7};
    result.position = at;
    sessions_.Remember(kClient, RequestSeq{2}, RequestSeq{1}, result,
                       kNewestFormat, &batch_);
  }
  ClientReply ReplyTo(OpKind kind) {
    wire::ClientRequest request;
    request.command.client = kClient;
    request.command.seq = RequestSeq{2};
    request.command.kind = kind;
    const Ticket ticket = answers_.Open(NodeId{9}, request);
    replication::ReplyAfterApply waiter;
    waiter.ticket = ticket;
    waiter.at = kWrite;
    return answers_.ReplyFromSession(waiter, kWrite.term, sessions_);
  }

  ReplicaCounters counters_;
  Answers answers_{/*outbox=*/nullptr, &counters_};
  storage::WriteBatch batch_;
  SessionTable sessions_;
};

TEST_F(LateAnswerTest, TheSessionKnowsTheResult) {
  ExecuteWrite();
  const ClientReply reply = ReplyTo(OpKind::kPut);
  EXPECT_EQ(reply.outcome, Outcome::kOk);
  EXPECT_EQ(reply.tag, OpId{7});
}

// The copies of an entry prove nothing about the copies of a later entry.
TEST_F(LateAnswerTest, TheResultOfALaterAttemptIsNotAcknowledged) {
  ExecuteWrite({kWrite.term, kWrite.index.next()});
  EXPECT_EQ(ReplyTo(OpKind::kPut).outcome, Outcome::kUnknown);
}

// The write had its effect, so the reply must not say that it was refused.
TEST_F(LateAnswerTest, AnEvictedSessionHasLostTheResult) {
  ExecuteWrite();
  Register(ClientId{2}, LogIndex{3});
  EXPECT_EQ(ReplyTo(OpKind::kPut).outcome, Outcome::kUnknown);
}

// With the level `all`, an entry is executed before its reply may be sent.
TEST_F(LateAnswerTest, ARefusalIsKnownAlthoughNoSessionStoresIt) {
  session::Result result;
  result.outcome = Outcome::kWrongShard;
  std::vector<replication::Reply> replies;
  answers_.OnExecuted(kWrite, result, &replies);
  EXPECT_EQ(ReplyTo(OpKind::kPut).outcome, Outcome::kWrongShard);
}

TEST_F(LateAnswerTest, ARegistrationThatWasEvictedIsRefused) {
  Register(ClientId{2}, LogIndex{3});
  EXPECT_EQ(ReplyTo(OpKind::kRegisterSession).outcome,
            Outcome::kSessionUnknown);
}

}  // namespace
}  // namespace wringer::replica
