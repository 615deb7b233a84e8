// What the report infers from the messages of a Raft program. Each rule has a
// history that keeps it and one that breaks it.
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "reports/render/story.h"
#include "reports/report/raft/explain.h"
#include "reports/report/raft/messages.h"
#include "reports/report/raft/replay.h"
#include "reports/report/sequence.h"

namespace wringer::reports::raft {
namespace {

using enum RaftRule;

bool Mentions(const std::string& text, const std::string& part) {
  return absl::StrContains(text, part);
}

// Three nodes. A message takes 1 ms, and nothing else happens meanwhile.
class RaftReport : public testing::Test {
 protected:
  RaftReport() {
    for (const char* node : {"n1", "n2", "n3"})
      Send("c0", node, "'type':'init'");
  }

  MessageIndex Post(Slice from, Slice to, Slice members) {
    const std::string text = absl::StrReplaceAll(members, {{"'", "\""}});
    messages_.push_back({Tick(), std::string(from), std::string(to),
                         to.empty() ? text : "{" + text + "}"});
    return messages_.size() - 1;
  }
  MessageIndex Deliver(MessageIndex message) {
    messages_[message].arrivals_ns.push_back(Tick());
    return message;
  }
  MessageIndex Send(Slice from, Slice to, Slice members) {
    return Deliver(Post(from, to, members));
  }
  void Restart(Slice node) {
    for (const auto kind : {NodeEventKind::kDown, NodeEventKind::kUp}) {
      history_.AddNodeEvent({Tick(), history_.InternName(node), kind});
    }
  }

  static std::string Ask(Term term, Position last = {}) {
    return absl::StrCat("'type':'ask','term':", term,
                        ",'last_log_term':", last.term,
                        ",'last_log_index':", last.index);
  }
  static std::string Append(Term term, Position previous,
                            std::vector<Term> entries, Index commit = 0) {
    return absl::StrCat(
        "'type':'append','term':", term, ",'prev_log_term':", previous.term,
        ",'prev_log_index':", previous.index, ",'leader_commit':", commit,
        ",'entries':[",
        absl::StrJoin(entries, ",",
                      [](auto* out, Term one) {
                        absl::StrAppend(out, "{'term':", one, "}");
                      }),
        "]");
  }
  static std::string Reply(Slice type, Term term, bool ok = true) {
    return absl::StrCat("'type':'", type, "','term':", term,
                        ",'yes':", ok ? "true" : "false");
  }
  MessageIndex Elect(Slice candidate, Slice voter, Term term,
                     Position last = {}) {
    const MessageIndex request = Send(candidate, voter, Ask(term, last));
    Send(voter, candidate, Reply("ballot", term));
    Post(candidate, "", "wringer-state leader");
    return request;
  }
  MessageIndex Replicate(Slice leader, Slice follower, Term term,
                         Position previous, std::vector<Term> entries) {
    const MessageIndex request =
        Send(leader, follower, Append(term, previous, std::move(entries)));
    Send(follower, leader, Reply("ack", term));
    return request;
  }
  // n1 leads term 1, and n2 has its two entries.
  void StartWithTwoEntries() {
    Elect("n1", "n2", 1);
    Replicate("n1", "n2", 1, {}, {1, 1});
  }

  Replay Result() {
    return ReplayRaft(history_, InferProtocol(messages_), messages_.size());
  }
  std::string Broken() {
    const Replay replay = Result();
    return replay.deviations.empty() ? "" : replay.deviations[0].text;
  }
  void ExpectFirst(RaftRule rule, Slice node, std::optional<MessageIndex> cause,
                   const std::string& words) {
    const Replay replay = Result();
    ASSERT_FALSE(replay.deviations.empty());
    const Deviation& first = replay.deviations[0];
    EXPECT_EQ(first.rule, rule) << first.text;
    EXPECT_EQ(first.node, node);
    EXPECT_EQ(first.cause, cause);
    EXPECT_PRED2(Mentions, first.text, words);
  }
  // The terminal report, with single spaces between its words.
  std::string Text() {
    const std::string text =
        SectionsText(Explain(history_, messages_.size()).sections, {});
    return absl::StrJoin(
        absl::StrSplit(text, absl::ByAnyChar(" \n"), absl::SkipEmpty()), " ");
  }

  std::int64_t Tick() { return now_ += 1'000'000; }

  History history_;
  std::vector<Message>& messages_ = history_.message_log().messages;
  std::int64_t now_ = 0;
};

TEST_F(RaftReport, FlagsExitInsteadOfRejectingMismatchedAppend) {
  StartWithTwoEntries();
  const MessageIndex heartbeat = Send("n1", "n3", Append(1, {1, 2}, {}, 2));
  Post("n3", "", absl::StrCat(kExitLinePrefix, "1)"));
  ExpectFirst(kCheckPrevious, "n3", heartbeat, "exits instead of refusing");
}

TEST_F(RaftReport, BlamesNodeExitOnTheLastMessageReceived) {
  StartWithTwoEntries();
  const MessageIndex late = Send("n3", "n1", Reply("ballot", 1));
  Post("n1", "", absl::StrCat(kExitLinePrefix, "1)"));
  ExpectFirst(kHandleAnyMessage, "n1", late, "exits as a leader of term 1");
}

TEST_F(RaftReport, DoesNotBlameAnOldMessageForANodeExit) {
  StartWithTwoEntries();
  now_ += 1'000'000'000;
  Post("n2", "", absl::StrCat(kExitLinePrefix, "1)"));
  EXPECT_EQ(Broken(), "");
}

TEST_F(RaftReport, FirstDeliveredRetryIsNotTreatedAsADuplicate) {
  StartWithTwoEntries();
  const std::string append = Append(1, {}, {1, 1});
  Post("n1", "n3", append);
  const MessageIndex lost = Post("n1", "n3", append);
  const MessageIndex arrived = Send("n1", "n3", append);
  const MessageIndex again = Send("n1", "n3", append);
  const std::vector<bool> routine =
      Explain(history_, messages_.size()).is_routine_message;
  EXPECT_TRUE(routine[lost]);
  EXPECT_FALSE(routine[arrived]);
  EXPECT_TRUE(routine[again]);
}

TEST_F(RaftReport, RecognizesAlternativeRpcFieldNames) {
  for (const char* members :
       {"'term':3,'prevLogIndex':4,'prevLogTerm':2,'entries':[{'Term':3}],"
        "'leaderCommit':1",
        "'args':{'Term':3,'PrevIdx':4,'PrevTerm':2,'Log':[[3,'x']],'Commit':1}",
        "'epoch':3,'prefix_len':4,'prefix_epoch':2,'suffix':[{'epoch':3}],"
        "'commit_length':1"}) {
    Send("n1", "n2", absl::StrCat("'type':'x',", members));
    EXPECT_EQ(Describe(InferProtocol(messages_).rpcs.back()),
              "`x` (term 3, entry 5 after entry 4 of term 2, commit 1)");
  }
  Send("n2", "n1", "'type':'y','term':3,'rejected':true");
  EXPECT_EQ(Describe(InferProtocol(messages_).rpcs.back()),
            "`y` (term 3, refused)");
  EXPECT_PRED2(Mentions, Text(), "`y` (term = `term`, result = `rejected`)");
  EXPECT_PRED2(Mentions, Text(), "not found; its rules are not checked");
}

TEST_F(RaftReport, IsEmptyForNonRaftProtocols) {
  Send("n1", "n2", "'type':'gossip','epoch':3,'values':[1]");
  Send("n2", "n1", "'type':'gossip_ok','ok':true");
  Send("n1", "n2", "'type':'pre_vote','term':9,'last_term':0,'last_index':0");
  Send("n1", "n2", "not JSON");
  Send("n1", "n2", "'term':1,'prev_index':9223372036854775807,'prev_term':1");
  EXPECT_EQ(Text(), "");
}

TEST_F(RaftReport, ReconstructsACorrectRun) {
  StartWithTwoEntries();
  Post("n1", "n3", Append(1, {1, 2}, {1}, /*commit=*/2));
  Elect("n2", "n3", 2, {1, 2});
  Replicate("n2", "n1", 2, {1, 2}, {2, 2});
  EXPECT_EQ(Broken(), "");
  EXPECT_PRED2(Mentions, Text(), "no incorrect step found");
  EXPECT_PRED2(Mentions, Text(), "n1 follower 2 - 2 1-2:t1 3-4:t2");
  EXPECT_PRED2(Mentions, Text(), "n3 follower 2 n2 0 empty");
}

TEST_F(RaftReport, FlagsVoteForgottenInARestart) {
  Elect("n1", "n2", 1);
  Restart("n2");
  const MessageIndex second = Elect("n3", "n2", 1);
  ExpectFirst(kVoteOnce, "n2", second, "was the vote synced");
}

TEST_F(RaftReport, FlagsTermForgottenInARestart) {
  Send("n1", "n2", Ask(4));
  Restart("n1");
  Send("n1", "n2", Ask(1));
  ExpectFirst(kPersistTerm, "n1", {}, "already reached term 4");
}

TEST_F(RaftReport, FlagsVoteForCandidateWithShorterLog) {
  StartWithTwoEntries();
  const MessageIndex request = Elect("n3", "n2", 2, {1, 1});
  ExpectFirst(kVoteUpToDate, "n2", request, "own log has entry 2 of term 1");
  EXPECT_PRED2(Mentions, Text(),
               "n2 received `ask` (term 2, last entry 1 of term 1) from n3");
  EXPECT_EQ(Explain(history_, messages_.size()).marked_messages,
            (std::vector{request, request + 1}));
}

TEST_F(RaftReport, FlagsCountingAVoteFromAnOlderTerm) {
  Send("n1", "n2", Ask(1));
  const MessageIndex late = Post("n2", "n1", Reply("ballot", 1));
  Post("n1", "n2", Ask(2));
  Deliver(late);
  EXPECT_EQ(Broken(), "");
  Post("n1", "n2", Append(2, {}, {}));
  ExpectFirst(kElectByMajority, "n1", late, "only itself");
}

TEST_F(RaftReport, FlagsAcceptingARequestFromAnOlderTerm) {
  StartWithTwoEntries();
  Post("n2", "n3", Ask(2, {1, 2}));
  Send("n1", "n2", Append(1, {1, 2}, {}));
  Post("n2", "n1", Reply("ack", 2, /*ok=*/false));
  EXPECT_EQ(Broken(), "");
  const MessageIndex request = Replicate("n1", "n2", 1, {1, 2}, {1});
  ExpectFirst(kRejectOldTerm, "n2", request, "already reached term 2");
}

TEST_F(RaftReport, AnIgnoredRequestIsNotPairedWithALaterResponse) {
  StartWithTwoEntries();
  Elect("n3", "n1", 2, {1, 2});
  const MessageIndex late = Post("n3", "n2", Append(2, {1, 2}, {}));
  Elect("n3", "n2", 3, {1, 2});
  Deliver(late);
  Replicate("n3", "n2", 3, {1, 2}, {3});
  EXPECT_EQ(Broken(), "");
}

TEST_F(RaftReport, FlagsLeaderThatIgnoresANewerTerm) {
  StartWithTwoEntries();
  Send("n1", "n3", Append(1, {1, 2}, {}));
  const MessageIndex refusal = Send("n3", "n1", Reply("ack", 5, false));
  Post("n1", "n2", Append(1, {1, 2}, {}));
  EXPECT_EQ(Broken(), "");
  now_ += 1'000'000'000;
  Post("n1", "n2", Append(1, {1, 2}, {}));
  ExpectFirst(kStepDown, "n1", refusal, "has seen term 5");
}

TEST_F(RaftReport, FlagsHeartbeatAcceptedWithoutPreviousEntry) {
  StartWithTwoEntries();
  const MessageIndex heartbeat = Replicate("n1", "n3", 1, {1, 2}, {});
  ExpectFirst(kCheckPrevious, "n3", heartbeat, "its log has no entry there");
}

TEST_F(RaftReport, FlagsLogTruncationByADelayedAppend) {
  Elect("n1", "n2", 1);
  const MessageIndex late = Post("n1", "n2", Append(1, {}, {1}));
  Replicate("n1", "n2", 1, {}, {1, 1});
  Deliver(late);
  Send("n2", "n1", Reply("ack", 1));
  EXPECT_EQ(Broken(), "");
  Post("n2", "n3", Ask(2, {1, 1}));
  ExpectFirst(kKeepEntries, "n2", late, "did it delete the later entries?");
}

TEST_F(RaftReport, OnlyAcknowledgedEntriesMustSurviveARestart) {
  Elect("n1", "n2", 1);
  const MessageIndex request = Replicate("n1", "n2", 1, {}, {1});
  Restart("n1");
  Post("n1", "n3", Ask(2));
  EXPECT_EQ(Broken(), "");
  Restart("n2");
  Post("n2", "n3", Ask(3));
  ExpectFirst(kKeepEntries, "n2", request, "was the entry synced");
  EXPECT_PRED2(Mentions, Text(), "s goes down");
}

TEST_F(RaftReport, FlagsCommitBeyondTheAcknowledgedIndex) {
  StartWithTwoEntries();
  const MessageIndex ack = messages_.size() - 1;
  Post("n1", "n2", Append(1, {1, 2}, {1}, /*commit=*/2));
  EXPECT_EQ(Broken(), "");
  Post("n1", "", "wringer-agree the committed entry at index 3 = x");
  ExpectFirst(kCommitByMajority, "n1", ack, "n2 up to index 2");
}

TEST_F(RaftReport, FlagsCommitOfOldTermEntryByCountingReplicas) {
  StartWithTwoEntries();
  Elect("n2", "n3", 2, {1, 2});
  const MessageIndex request = Replicate("n2", "n3", 2, {}, {1, 1});
  Post("n2", "n1", Append(2, {1, 2}, {}, /*commit=*/2));
  ExpectFirst(kCommitOwnTerm, "n2", request + 1, "entry 2 of term 1");
}

TEST_F(RaftReport, FlagsFollowerApplyingAConflictingEntry) {
  StartWithTwoEntries();
  Post("n1", "n3", Append(1, {1, 2}, {1}));
  Elect("n2", "n3", 2, {1, 2});
  Replicate("n2", "n3", 2, {}, {1, 1, 2});
  const MessageIndex heartbeat = Send("n2", "n1", Append(2, {1, 2}, {}, 3));
  Post("n1", "", "wringer-state follower");
  Post("n1", "", "wringer-agree the committed entry at index 2 = of term 1");
  EXPECT_EQ(Broken(), "");
  Post("n1", "", "wringer-agree the committed entry at index 3 = of term 1");
  ExpectFirst(kApplyCommitted, "n1", heartbeat, "committed entry 3 of term 2");
}

TEST_F(RaftReport, FlagsReadServedByADeposedLeader) {
  StartWithTwoEntries();
  const auto read = [this](int id) {
    const MessageIndex request =
        Send("c1", "n1", absl::StrCat("'type':'read','msg_id':", id));
    Send("n1", "c1", absl::StrCat("'type':'read_ok','in_reply_to':", id));
    return request;
  };
  read(1);
  EXPECT_EQ(Broken(), "");
  Elect("n2", "n3", 2, {1, 2});
  ExpectFirst(kRespondAfterCommit, "n1", read(2), "n2 is already the leader");
}

TEST_F(RaftReport, MarksHeartbeatsAndClientRejectionsAsRoutine) {
  StartWithTwoEntries();
  const MessageIndex first = Replicate("n1", "n2", 1, {1, 2}, {});
  Send("c1", "n3", "'type':'read','msg_id':1");
  Send("n3", "c1", "'type':'error','code':11,'in_reply_to':1");
  Send("n1", "n2", Append(1, {1, 2}, {1}));
  const std::vector<bool> all =
      Explain(history_, messages_.size()).is_routine_message;
  EXPECT_EQ(
      std::vector<bool>(all.begin() + std::ptrdiff_t(first) - 1, all.end()),
      (std::vector{false, true, true, true, true, false}));
}

TEST_F(RaftReport, FlagsDuplicateVoteCountedTwice) {
  for (const char* node : {"n4", "n5"}) Send("c0", node, "'type':'init'");
  Send("n1", "n2", Ask(1));
  const MessageIndex vote = Send("n2", "n1", Reply("ballot", 1));
  Deliver(vote);
  Post("n1", "", "wringer-state leader");
  ExpectFirst(kElectByMajority, "n1", vote, "of 5 nodes only itself and n2");
  EXPECT_PRED2(Mentions, Text(), "from n2, a duplicate");
}

TEST_F(RaftReport, FlagsLeadingANewTermWithoutAnElection) {
  StartWithTwoEntries();
  Send("n1", "n3", Append(1, {1, 2}, {}));
  const MessageIndex refusal = Send("n3", "n1", Reply("ack", 5, false));
  Post("n1", "n2", Append(5, {1, 2}, {}));
  ExpectFirst(kElectByMajority, "n1", refusal, "the leader of term 5");
}

TEST_F(RaftReport, FlagsCountingAnAckFromAnOlderTerm) {
  Elect("n1", "n2", 1);
  Send("n1", "n2", Append(1, {}, {1}));
  const MessageIndex late = Post("n2", "n1", Reply("ack", 1));
  Elect("n1", "n3", 2, {1, 1});
  now_ += 100'000'000;
  Deliver(late);
  Post("n1", "n3", Append(2, {1, 1}, {2}, /*commit=*/1));
  ExpectFirst(kCommitByMajority, "n1", late, "no node has acknowledged");
  EXPECT_PRED2(Mentions, Text(), "(term 1, accepted) from n2, sent at 0.0");
}

TEST_F(RaftReport, FlagsWriteAcknowledgedBeforeReplication) {
  StartWithTwoEntries();
  Send("c1", "n1", "'type':'write','msg_id':1");
  Replicate("n1", "n2", 1, {1, 2}, {1});
  Send("n1", "c1", "'type':'write_ok','in_reply_to':1");
  EXPECT_EQ(Broken(), "");
  const MessageIndex write = Send("c1", "n1", "'type':'write','msg_id':2");
  Send("n1", "c1", "'type':'write_ok','in_reply_to':2");
  ExpectFirst(kRespondAfterCommit, "n1", write, "responds with `write_ok`");
}

TEST_F(RaftReport, FlagsFollowerThatLostAnAcknowledgedEntry) {
  StartWithTwoEntries();
  const MessageIndex stored = messages_.size() - 2;
  Send("n1", "n3", Append(1, {1, 2}, {}));
  Send("n3", "n1", Reply("ack", 1, /*ok=*/false));
  EXPECT_EQ(Broken(), "");
  Restart("n2");
  Send("n1", "n2", Append(1, {1, 2}, {}));
  Send("n2", "n1", Reply("ack", 1, /*ok=*/false));
  ExpectFirst(kKeepEntries, "n2", stored, "refuses a request that follows");
  EXPECT_TRUE(Result().final_state.at("n2").log.size() < 2);
}

TEST_F(RaftReport, FlagsLeaderOverwritingItsOwnEntry) {
  StartWithTwoEntries();
  Elect("n1", "n2", 2, {1, 2});
  Post("n1", "n2", Append(2, {1, 1}, {2}));
  ExpectFirst(kKeepEntries, "n1", {}, "sends entry 2 of term 2, but it should");
}

TEST_F(RaftReport, MatchesOutOfOrderResponsesByMessageId) {
  Elect("n1", "n2", 1);
  Send("n1", "n2", Append(1, {1, 1}, {1}) + ",'msg_id':8");
  Send("n1", "n2", Append(1, {}, {1}) + ",'msg_id':7");
  Send("n2", "n1", "'type':'ack','ok':true,'in_reply_to':7");
  Send("n2", "n1", "'type':'ack','ok':true,'in_reply_to':8");
  Post("n1", "n2", Append(1, {1, 2}, {}, /*commit=*/2));
  EXPECT_EQ(Broken(), "");
  EXPECT_PRED2(Mentions, Text(), "n2 follower 1 n1 0 1-2:t1");
}

TEST_F(RaftReport, SupportsLogsThatStartWithADummyEntry) {
  Elect("n1", "n2", 1, {0, 1});
  Send("n1", "n2", Append(1, {0, 1}, {1}, /*commit=*/1));
  Send("n2", "n1", Reply("ack", 1));
  Post("n1", "n2", Append(1, {1, 2}, {}, /*commit=*/2));
  EXPECT_EQ(Broken(), "");
  EXPECT_PRED2(Mentions, Text(), "n1 leader 1 n1 2 2:t1");
}

TEST_F(RaftReport, SupportsZeroBasedLogIndexes) {
  Elect("n1", "n2", 1, {-1, -1});
  Send("n1", "n2", Append(1, {-1, -1}, {1, 1}, /*commit=*/-1));
  Send("n2", "n1", Reply("ack", 1));
  Post("n1", "n2", Append(1, {1, 1}, {}, /*commit=*/1));
  Elect("n2", "n3", 2, {1, 1});
  EXPECT_EQ(Broken(), "");
  EXPECT_PRED2(Mentions, Text(), "n2 leader 2 n2 0 0-1:t1");
}

TEST_F(RaftReport, ASnapshotMayReplaceALog) {
  StartWithTwoEntries();
  Send("n1", "n3", "'type':'InstallSnapshot','term':1");
  Replicate("n1", "n3", 1, {1, 2}, {1});
  EXPECT_EQ(Broken(), "");
  EXPECT_PRED2(Mentions, Text(), "n3 follower 1 - 0 1-3:t1");
}

TEST_F(RaftReport, AnUnansweredRequestMayHaveChangedTheLog) {
  Elect("n3", "n2", 1);
  Post("n3", "n2", Append(1, {}, {1}));
  Elect("n1", "n2", 2);
  Replicate("n1", "n2", 2, {}, {2});
  Replicate("n1", "n3", 2, {}, {});
  Send("n1", "n3", Append(2, {}, {2}));
  Restart("n3");
  Replicate("n1", "n3", 2, {2, 1}, {});
  EXPECT_EQ(Broken(), "");
}

TEST_F(RaftReport, AllowsPausedLeaderTimeToNoticeANewerTerm) {
  StartWithTwoEntries();
  Send("n1", "n3", Append(1, {1, 2}, {}));
  Send("n3", "n1", Reply("ack", 5, false));
  now_ += 1'000'000'000;
  history_.AddNodeEvent(
      {Tick(), history_.InternName("n1"), NodeEventKind::kResumed});
  Post("n1", "n2", Append(1, {1, 2}, {}));
  EXPECT_EQ(Broken(), "");
}

TEST_F(RaftReport, ShowsEachRuleOnceAndShortensLongLists) {
  Elect("n1", "n2", 6);
  const MessageIndex stored = Replicate("n1", "n2", 6, {}, {1, 2, 3, 4, 5, 6});
  Restart("n2");
  for (Term term = 7; term < 17; ++term) Send("n3", "n2", Ask(term));
  Post("n2", "n1", Ask(20));
  Elect("n3", "n1", 30);
  Elect("n3", "n1", 31);
  ExpectFirst(kKeepEntries, "n2", stored, "with an empty log");
  const std::string text = Text();
  EXPECT_PRED2(Mentions, text, "n2 follower 6 n1 0 ... 3:t3 4:t4 5:t5 6:t6");
  EXPECT_PRED2(Mentions, text, "cause receives `append`");
  EXPECT_PRED2(Mentions, text, "from n1 ... ");
  EXPECT_EQ(Result().deviations.size(), 2u);  // n1 has voted wrongly twice
  EXPECT_PRED2(Mentions, Text(), "Later, possibly as a consequence");
}

TEST_F(RaftReport, DiagramMarksTheCauseAndEndsAtTheViolation) {
  StartWithTwoEntries();
  const MessageIndex heartbeat = Replicate("n1", "n2", 1, {1, 2}, {});
  const std::int64_t before = now_;
  const MessageIndex request = Elect("n3", "n2", 2, {1, 1});
  const ReportSequence whole =
      BuildMessageSequence(history_, nullptr, std::nullopt);
  EXPECT_EQ(whole.sections.at(0).title, "Raft: first incorrect step");
  EXPECT_TRUE(whole.rows.at(request).in_proof);
  EXPECT_TRUE(whole.rows.at(heartbeat).is_routine);
  EXPECT_FALSE(whole.rows.at(heartbeat).in_proof);
  EXPECT_EQ(
      BuildMessageSequence(history_, nullptr, before).sections.at(0).title,
      "Raft: no incorrect step found");
}

TEST_F(RaftReport, FlagsVoteForLongerLogWithOlderLastTerm) {
  Elect("n1", "n2", 2);
  Replicate("n1", "n2", 2, {}, {2});
  Elect("n1", "n2", 3, {2, 1});
  EXPECT_EQ(Broken(), "");
  const MessageIndex request = Elect("n3", "n2", 4, {1, 9});
  ExpectFirst(kVoteUpToDate, "n2", request, "ends with entry 9 of term 1");
}

TEST_F(RaftReport, AllowsRepeatedVoteForTheSameCandidate) {
  const MessageIndex request = Elect("n1", "n2", 1);
  Deliver(request);
  Send("n2", "n1", Reply("ballot", 1));
  Send("n3", "n2", Ask(1));
  Send("n2", "n3", Reply("ballot", 1, /*ok=*/false));
  EXPECT_EQ(Broken(), "");
  const MessageIndex rival = Send("n1", "n3", Ask(1));
  Send("n3", "n1", Reply("ballot", 1));
  ExpectFirst(kVoteOnce, "n3", rival, "has already voted for n3");
}

TEST_F(RaftReport, FlagsAppendAcceptedDespitePrevTermMismatch) {
  Elect("n1", "n3", 1);
  Post("n1", "n2", Append(1, {}, {1}));
  Elect("n2", "n3", 2);
  Replicate("n2", "n3", 2, {}, {2});
  const MessageIndex request = Replicate("n2", "n1", 2, {2, 1}, {2});
  ExpectFirst(kCheckPrevious, "n1", request, "has entry 1 of term 1 there");
}

TEST_F(RaftReport, AllowsCommittingOldEntryViaCurrentTermEntry) {
  StartWithTwoEntries();
  Elect("n2", "n3", 2, {1, 2});
  Replicate("n2", "n3", 2, {}, {1, 1, 2});
  for (const Index index : {1, 2, 3}) {
    Post("n2", "",
         absl::StrCat("wringer-agree committed index ", index, " = x"));
  }
  EXPECT_EQ(Broken(), "");
  EXPECT_PRED2(Mentions, Text(), "n2 leader 2 n2 3 1-2:t1 3:t2");
}

TEST_F(RaftReport, ANewLeaderMayKeepTheCommitIndexOfItsPredecessor) {
  StartWithTwoEntries();
  Send("n1", "n2", Append(1, {1, 2}, {}, /*commit=*/2));
  Send("n2", "n1", Reply("ack", 1));
  Elect("n2", "n3", 2, {1, 2});
  Post("n2", "n3", Append(2, {1, 2}, {}, /*commit=*/2));
  EXPECT_EQ(Broken(), "");
}

TEST_F(RaftReport, FlagsAckWithoutReplacingAConflictingEntry) {
  Elect("n1", "n3", 1);
  Post("n1", "n2", Append(1, {}, {1}));
  Elect("n2", "n3", 2);
  const MessageIndex request = Replicate("n2", "n1", 2, {}, {2});
  Send("n2", "n1", Append(2, {2, 1}, {}, /*commit=*/1));
  Post("n1", "", "wringer-agree the committed entry at index 1 = of term 1");
  ExpectFirst(kApplyCommitted, "n1", request, "did it replace its own?");
}

TEST_F(RaftReport, RulesAboutUnrecognizedResponsesAreNotChecked) {
  Send("n1", "n2", Ask(1));
  Send("n2", "n1", "'type':'granted','term':1");
  Send("n1", "n2", Append(1, {}, {1}));
  Send("n2", "n1", "'type':'stored','term':1");
  Post("n1", "n2", Append(1, {1, 1}, {}, /*commit=*/1));
  EXPECT_EQ(Broken(), "");
  EXPECT_PRED2(Mentions, Text(), "its response not found");
}

TEST_F(RaftReport, ShowsCommittedEntriesOfACrashedNode) {
  StartWithTwoEntries();
  Post("n1", "n2", Append(1, {1, 2}, {1}, /*commit=*/2));
  history_.AddNodeEvent(
      {Tick(), history_.InternName("n1"), NodeEventKind::kDown});
  Post("n2", "", "a log line");
  EXPECT_PRED2(Mentions, Text(), "n1 down 1 n1 2 1-2:t1 n2");
}

// A broken program can send anything, and its report must still be written.
TEST_F(RaftReport, ProducesAReportForRandomMessages) {
  std::uint64_t state = 1;
  const auto below = [&state](std::int64_t limit) {
    state = state * 6364136223846793005u + 1442695040888963407u;
    return std::int64_t(state >> 33) % limit;
  };
  for (int i = 0; i < 600; ++i) {
    const std::string from = absl::StrCat("n", 1 + below(3));
    const std::string to = absl::StrCat("n", 1 + below(3));
    const Term term = below(4) + i / 50;
    const Position position{below(term + 1), below(6) - 1};
    const std::string bodies[] = {
        Ask(term, position), Append(term, position, {term}, below(6)),
        Reply("ballot", term, below(2) == 0), Reply("ack", term, below(4) > 0)};
    const MessageIndex message = Post(from, to, bodies[below(4)]);
    for (std::int64_t copies = below(3); copies > 0; --copies) Deliver(message);
    if (below(40) == 0) Restart(from);
    if (i % 100 == 99) {
      EXPECT_PRED2(Mentions, Text(), "Raft: first incorrect step");
    }
  }
}

}  // namespace
}  // namespace wringer::reports::raft
