// Raft's rules, each tested next to the sentence that defines it. "Figure 2"
// and the sections are those of Ongaro, Ousterhout 2014 (extended version).
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/engine/replication/raft_by_hand.h"

namespace wringer::replication {
namespace {

using raft::Append;
using raft::AppendReply;
using raft::VoteReply;
using raft::VoteRequest;

LogEntry Entry(std::uint64_t term, std::uint64_t index) {
  return {Term{term}, LogIndex{index}, EntryKind::kCommand, "x"};
}
LogPosition At(std::uint64_t term, std::uint64_t index) {
  return {Term{term}, LogIndex{index}};
}

class RaftPaper : public RaftByHand {};

// Figure 2, "Persistent state on all servers": "(Updated on stable storage
// before responding to RPCs)".
TEST_F(RaftPaper, VoteAndTermArePersistedBeforeResponding) {
  Boot();
  const Ready ready = Hear(2, 4, VoteRequest{false, false, {}});
  ASSERT_TRUE(ready.meta.has_value());
  ASSERT_EQ(ready.sends.size(), 1u);
  EXPECT_EQ(ready.sends[0].promise.meta, ready.meta->version);
}

// A candidate that asks twice gets two answers. Both depend on the first
// version of the hard state that held the vote.
TEST_F(RaftPaper, RepeatedVoteDependsOnTheOriginalHardStateWrite) {
  Boot();
  const Ready first = Hear(2, 4, VoteRequest{false, false, {}});
  Hear(2, 4, VoteRequest{false, false, {}});
  EXPECT_EQ(model_->election().hard_state_version, first.meta->version);
  const Ready next = Hear(3, 5, VoteRequest{false, false, {}});
  EXPECT_EQ(model_->election().hard_state_version, next.meta->version);
}

TEST_F(RaftPaper, EntriesArePersistedBeforeResponding) {
  Boot();
  const Ready ready = Hear(2, 1, Append{{}, {}, 0, {Entry(1, 1)}});
  ASSERT_FALSE(ready.sends.empty());
  EXPECT_EQ(ready.sends.back().promise.log, At(1, 1));
}

// AppendEntries 1: "Reply false if term < currentTerm" (section 5.1).
TEST_F(RaftPaper, AnAppendOfAnOldTermIsRefused) {
  Boot({}, 5);
  const Ready ready = Hear(2, 4, Append{{}, {}, 0, {Entry(4, 1)}});
  const auto reply = Said<AppendReply>(ready);
  ASSERT_TRUE(reply.has_value());
  EXPECT_FALSE(reply->ok);
  EXPECT_TRUE(ready.append.empty());
}

// AppendEntries 2: "Reply false if log doesn't contain an entry at
// prevLogIndex whose term matches prevLogTerm" (section 5.3).
TEST_F(RaftPaper, AnAppendAfterAnEntryThatIsMissingIsRefused) {
  Boot({Entry(1, 1)}, 1);
  const auto reply =
      Said<AppendReply>(Hear(2, 1, Append{At(1, 2), {}, 0, {Entry(1, 3)}}));
  ASSERT_TRUE(reply.has_value());
  EXPECT_FALSE(reply->ok);
}

TEST_F(RaftPaper, AnAppendAfterAnEntryOfAnotherTermIsRefused) {
  Boot({Entry(1, 1), Entry(1, 2)}, 2);
  const Ready ready = Hear(2, 2, Append{At(2, 2), {}, 0, {Entry(2, 3)}});
  EXPECT_FALSE(Said<AppendReply>(ready)->ok);
  EXPECT_FALSE(ready.truncate_after.has_value());
}

// AppendEntries 3: "If an existing entry conflicts with a new one (same index
// but different terms), delete the existing entry and all that follow it".
TEST_F(RaftPaper, AConflictDeletesTheEntryAndAllThatFollow) {
  Boot({Entry(1, 1), Entry(1, 2), Entry(1, 3)}, 2);
  const Ready ready = Hear(2, 2, Append{At(1, 1), {}, 0, {Entry(2, 2)}});
  EXPECT_EQ(ready.truncate_after, LogIndex{1});
  EXPECT_EQ(status().last_log, At(2, 2));
}

// AppendEntries 4: "Append any new entries not already in the log".
TEST_F(RaftPaper, EntriesAlreadyInTheLogAreNotAppendedAgain) {
  Boot({Entry(1, 1), Entry(1, 2)}, 1);
  const Ready ready =
      Hear(2, 1, Append{{}, {}, 0, {Entry(1, 1), Entry(1, 2), Entry(1, 3)}});
  ASSERT_EQ(ready.append.size(), 1u);
  EXPECT_EQ(ready.append[0].position(), At(1, 3));
}

TEST_F(RaftPaper, DelayedShorterAppendDoesNotTruncateTheLog) {
  Boot({Entry(1, 1), Entry(1, 2), Entry(1, 3)}, 1);
  const Ready ready = Hear(2, 1, Append{{}, {}, 0, {Entry(1, 1)}});
  EXPECT_FALSE(ready.truncate_after.has_value());
  EXPECT_EQ(status().last_log, At(1, 3));
}

// AppendEntries 5: "If leaderCommit > commitIndex, set commitIndex =
// min(leaderCommit, index of last new entry)". What lies beyond the last new
// entry is not known to agree.
TEST_F(RaftPaper, TheCommitIndexStopsAtTheLastNewEntry) {
  Boot({Entry(1, 1), Entry(1, 2), Entry(1, 3)}, 2);
  Hear(2, 2, Append{{}, LogIndex{3}, 0, {Entry(1, 1)}});
  EXPECT_EQ(status().commit, LogIndex{1});
}

// Figure 2, followers: "If election timeout elapses without receiving
// AppendEntries RPC from current leader or granting vote to candidate: convert
// to candidate". Else a candidate that can never win could delay the others.
TEST_F(RaftPaper, ARefusedCandidateDoesNotDelayTheNextElection) {
  Boot({Entry(1, 1)}, 1);
  const auto delays = [](const Ready& ready) {
    return std::any_of(ready.timers.begin(), ready.timers.end(),
                       [](const auto& timer) { return timer.id == 0; });
  };
  const Ready refused = Hear(2, 2, VoteRequest{false, false, {}});
  EXPECT_FALSE(Said<VoteReply>(refused)->granted);
  EXPECT_FALSE(delays(refused));
  const Ready granted = Hear(3, 2, VoteRequest{false, false, At(1, 1)});
  EXPECT_TRUE(Said<VoteReply>(granted)->granted);
  EXPECT_TRUE(delays(granted));
}

// RequestVote 1: "Reply false if term < currentTerm" (section 5.1).
TEST_F(RaftPaper, ACandidateOfAnOldTermGetsNoVote) {
  Boot({}, 5);
  const auto reply = Said<VoteReply>(Hear(2, 4, VoteRequest{false, false, {}}));
  ASSERT_TRUE(reply.has_value());
  EXPECT_FALSE(reply->granted);
}

// RequestVote 2: "If votedFor is null or candidateId, and candidate's log is
// at least as up-to-date as receiver's log, grant vote" (5.2, 5.4).
TEST_F(RaftPaper, ANodeVotesOncePerTermAndRepeatsThatVote) {
  Boot();
  const VoteRequest request{false, false, {}};
  EXPECT_TRUE(Said<VoteReply>(Hear(2, 1, request))->granted);
  EXPECT_FALSE(Said<VoteReply>(Hear(3, 1, request))->granted);
  EXPECT_TRUE(Said<VoteReply>(Hear(2, 1, request))->granted);
}

// Section 5.4.1: "If the logs have last entries with different terms, then the
// log with the later term is more up-to-date."
TEST_F(RaftPaper, VoteGoesToAHigherLastTermOverALongerLog) {
  Boot({Entry(1, 1), Entry(1, 2), Entry(1, 3)}, 2);
  EXPECT_TRUE(Said<VoteReply>(Hear(2, 3, VoteRequest{false, false, At(2, 1)}))
                  ->granted);
}

// "If the logs end with the same term, then whichever log is longer is more
// up-to-date."
TEST_F(RaftPaper, ShorterLogWithTheSameLastTermGetsNoVote) {
  Boot({Entry(1, 1), Entry(1, 2)}, 2);
  EXPECT_FALSE(Said<VoteReply>(Hear(2, 3, VoteRequest{false, false, At(1, 1)}))
                   ->granted);
}

// All servers: "If RPC request or response contains term T > currentTerm: set
// currentTerm = T, convert to follower" (section 5.1).
TEST_F(RaftPaper, LeaderStepsDownOnAResponseWithAHigherTerm) {
  Boot();
  Lead(1);
  AppendReply reply;
  Hear(3, 9, reply);
  EXPECT_EQ(status().role, Role::kFollower);
  EXPECT_EQ(status().term, Term{9});
}

// Followers: "If election timeout elapses without receiving AppendEntries RPC
// from current leader or granting vote to candidate: convert to candidate".
// Candidates: "Increment currentTerm. Vote for self. Reset election timer.
// Send RequestVote RPCs to all other servers."
TEST_F(RaftPaper, ATimeoutStartsAnElection) {
  Boot({}, 3);
  const Ready ready = Campaign();
  EXPECT_EQ(status().role, Role::kCandidate);
  EXPECT_EQ(status().term, Term{4});
  EXPECT_EQ(status().voted_for, NodeId{1});
  EXPECT_EQ(ready.sends.size(), 2u);
  ASSERT_FALSE(ready.timers.empty());
  EXPECT_TRUE(ready.timers[0].armed);
}

// "If AppendEntries RPC received from new leader: convert to follower."
TEST_F(RaftPaper, ACandidateFollowsTheLeaderOfItsTerm) {
  Boot();
  Keep(Campaign());
  Hear(2, 1, Append{});
  EXPECT_EQ(status().role, Role::kFollower);
  EXPECT_EQ(status().leader, NodeId{2});
}

// "If election timeout elapses: start new election."
TEST_F(RaftPaper, ASplitVoteIsRepeatedInTheNextTerm) {
  Boot();
  Keep(Campaign());
  Campaign();
  EXPECT_EQ(status().term, Term{2});
  // A vote from the previous term does not count in this one.
  Hear(2, 1, VoteReply{false, true});
  EXPECT_EQ(status().role, Role::kCandidate);
}

// Section 8: "Raft handles this by having each leader commit a blank no-op
// entry into the log at the start of its term."
TEST_F(RaftPaper, ACandidateWaitsForASyncThatTakesLongerThanTheTimeout) {
  Boot();
  const Ready first = Campaign();
  Campaign();
  Campaign();
  EXPECT_EQ(status().term, Term{1});
  Keep(first);
  Hear(2, 1, raft::VoteReply{false, true});
  EXPECT_EQ(status().role, Role::kLeader);
}

TEST_F(RaftPaper, AVoterStartsNoElectionBeforeItsVoteIsDurable) {
  Boot();
  const Ready voted = Hear(2, 1, raft::VoteRequest{});
  Campaign();
  EXPECT_EQ(status().term, Term{1});
  Keep(voted);
  Campaign();
  EXPECT_EQ(status().term, Term{2});
}

TEST_F(RaftPaper, ALeaderBeginsWithANoOp) {
  Boot({Entry(1, 1)}, 1);
  Keep(Campaign());
  const Ready ready = Hear(2, 2, VoteReply{false, true});
  ASSERT_EQ(ready.append.size(), 1u);
  EXPECT_EQ(ready.append[0].kind, EntryKind::kNoop);
  EXPECT_EQ(ready.append[0].position(), At(2, 2));
}

// Leaders: "If there exists an N such that N > commitIndex, a majority of
// matchIndex[i] >= N, and log[N].term == currentTerm: set commitIndex = N"
// (sections 5.3, 5.4).
TEST_F(RaftPaper, OnlyCurrentTermEntriesCommitByCountingReplicas) {
  Boot({Entry(1, 1), Entry(1, 2)}, 1);
  Lead(2);
  AppendReply reply;
  reply.ok = true;
  // A majority holds 1/2, but that is of an older term.
  reply.match = LogIndex{2};
  Hear(2, 2, reply);
  EXPECT_EQ(status().commit, LogIndex{0});
  reply.match = LogIndex{3};  // now the leader's own entry as well
  Hear(2, 2, reply);
  EXPECT_EQ(status().commit, LogIndex{3});
}

// "If AppendEntries fails because of log inconsistency: decrement nextIndex and
// retry" (section 5.3); the hint skips many at once.
TEST_F(RaftPaper, RejectedAppendIsRetriedFromAnEarlierIndex) {
  Boot({Entry(1, 1), Entry(1, 2)}, 1);
  Lead(2);
  AppendReply reply;
  reply.rejected_index = LogIndex{2};
  reply.hint = At(1, 1);
  const auto again = Said<Append>(Hear(3, 2, reply));
  ASSERT_TRUE(again.has_value());
  EXPECT_EQ(again->prev, At(1, 1));
  EXPECT_EQ(again->entries.size(), 2u);
  // A late or repeated answer belongs to an earlier question and is ignored.
  EXPECT_FALSE(Said<Append>(Hear(3, 2, reply)).has_value());
}

// Section 5.3, Leader Append-Only: "a leader never overwrites or deletes
// entries in its log; it only appends new entries".
TEST_F(RaftPaper, LeaderNeverTruncatesItsOwnLog) {
  Boot();
  Lead(1);
  const Ready ready = Hear(3, 1, Append{{}, {}, 0, {Entry(1, 1), Entry(1, 2)}});
  EXPECT_FALSE(ready.truncate_after.has_value());
  EXPECT_TRUE(ready.append.empty());
  EXPECT_EQ(status().role, Role::kLeader);
}

// Section 5.2: "Each server will vote for at most one candidate in a given
// term", even if it restarts in between.
TEST_F(RaftPaper, AVoteSurvivesARestart) {
  Boot();
  const Ready voted = Hear(2, 1, VoteRequest{false, false, {}});
  ASSERT_TRUE(voted.meta.has_value());
  Start start;
  start.meta = *voted.meta;
  start.incarnation = Incarnation{2};
  ReplicationOptions options;
  options.model = "raft";
  options.self = NodeId{1};
  options.members = {NodeId{1}, NodeId{2}, NodeId{3}};
  options.raft.check_quorum = false;
  model_ = *NewReplicator(options);
  Give(start);
  EXPECT_FALSE(
      Said<VoteReply>(Hear(3, 1, VoteRequest{false, false, {}}))->granted);
}

}  // namespace
}  // namespace wringer::replication
