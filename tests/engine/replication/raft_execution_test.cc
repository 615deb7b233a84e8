// A leader whose disk hangs still sends heartbeats, but executes no entry and
// so answers no client.
#include <gtest/gtest.h>

#include "tests/engine/replication/raft_by_hand.h"

namespace wringer::replication {
namespace {

using raft::AppendReply;

// The other two nodes answer everything that n1 sends.
class RaftExecution : public RaftByHand {
 protected:
  void SetUp() override {
    Boot();
    Lead(1);
  }
  // All entries of the log become committed.
  void Commit() {
    AppendReply reply;
    reply.ok = true;
    reply.match = status().last_log.index;
    Hear(2, 1, reply);
  }
  void Execute() { Give(Applied{.upto = status().last_log}); }
  // Appends and commits one more entry.
  void Write() {
    Submit submit;
    submit.ticket = Ticket{1};
    submit.request.command.kind = wire::OpKind::kPut;
    submit.payload = "x";
    Keep(Give(submit));
    Commit();
  }
  void PassElectionTimeouts(int count) {
    for (int i = 0; i < count; ++i) Give(Timer{.id = 0});
  }
  bool Leads() const { return status().role == Role::kLeader; }
};

TEST_F(RaftExecution, LeaderStepsDownIfApplyStalls) {
  Commit();
  PassElectionTimeouts(9);
  EXPECT_TRUE(Leads());
  PassElectionTimeouts(1);
  EXPECT_EQ(status().role, Role::kFollower);
  // It would hang again, so it is no candidate.
  PassElectionTimeouts(20);
  EXPECT_EQ(status().role, Role::kFollower);
  EXPECT_EQ(status().term, Term{1});
}

TEST_F(RaftExecution, StalledNodeCampaignsAgainAfterApplyingAnEntry) {
  Commit();
  PassElectionTimeouts(10);
  ASSERT_FALSE(Leads());
  Execute();
  PassElectionTimeouts(1);
  EXPECT_EQ(status().role, Role::kCandidate);
}

TEST_F(RaftExecution, LeaderThatAppliesSlowlyDoesNotStepDown) {
  Commit();
  for (int i = 0; i < 5; ++i) {
    PassElectionTimeouts(9);
    Execute();
    Write();
  }
  EXPECT_TRUE(Leads());
}

TEST_F(RaftExecution, IdleLeaderDoesNotStepDown) {
  Commit();
  Execute();
  PassElectionTimeouts(50);
  EXPECT_TRUE(Leads());
  Write();
  PassElectionTimeouts(9);
  EXPECT_TRUE(Leads());
}

// With a witness, entries commit only after the leader has stored them.
TEST_F(RaftExecution, LeaderStepsDownIfItsLogWritesStall) {
  Commit();
  Execute();
  Submit submit;
  submit.request.command.kind = wire::OpKind::kPut;
  submit.payload = "x";
  const Ready written = Give(submit);
  PassElectionTimeouts(9);
  EXPECT_TRUE(Leads());
  PassElectionTimeouts(1);
  EXPECT_EQ(status().role, Role::kFollower);
  PassElectionTimeouts(1);
  EXPECT_EQ(status().role, Role::kFollower);
  Keep(written);
  PassElectionTimeouts(1);
  EXPECT_EQ(status().role, Role::kCandidate);
}

// Entries that no majority holds cannot be executed. That is no fault of the
// leader's disk.
TEST_F(RaftExecution, UncommittedEntriesDoNotCountAsAnApplyStall) {
  PassElectionTimeouts(50);
  EXPECT_TRUE(Leads());
}

class RaftFollower : public RaftByHand {};

TEST_F(RaftFollower, RefusesAReadWhoseReadIndexNeverArrives) {
  Boot();
  Keep(Hear(2, 1, raft::Append{}));
  Submit read;
  read.ticket = Ticket{7};
  read.request.read_level.kind = wire::ReadLevelKind::kStrong;
  ASSERT_TRUE(Said<raft::ReadIndexRequest>(Give(read)));
  std::string heartbeat;
  raft::Encode({Term{1}, raft::Append{}}, &heartbeat);
  const auto replies_at = [&](Nanos time) {
    Ready ready;
    model_->Step({{.monotonic = time}, Receive{NodeId{2}, heartbeat}}, ready);
    return ready.replies;
  };
  EXPECT_TRUE(replies_at(2 * kSecond).empty());
  const std::vector<Reply> replies = replies_at(4 * kSecond);
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(replies[0].ticket, read.ticket);
  EXPECT_EQ(replies[0].reply.outcome, wire::Outcome::kUnavailable);
}

}  // namespace
}  // namespace wringer::replication
