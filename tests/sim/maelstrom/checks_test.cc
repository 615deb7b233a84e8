// Small histories that the check of each workload must accept or reject.
#include "reports/exchanges/checks.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sim/maelstrom/protocol/message.h"

namespace wringer::sim::maelstrom {
namespace {

using enum ScriptKind;

// Calls that follow each other, 10 ms apart. Bodies are written with ' for ".
class Story {
 public:
  explicit Story(Workload workload) { exercise.workload = workload; }

  // An empty reply never comes. A set's element must be the number of its call.
  Story& Ask(ScriptKind kind, Slice request, Slice reply,
             std::uint32_t node = 1) {
    Call call{
        .op = {.id = transcript.calls.size() + 1, .client = node, .kind = kind},
        .node = NodeId(node),
        .final = final_,
        .request =
            Add(absl::StrCat("c", node), NodeName(NodeId(node)), request)};
    if (!reply.empty()) {
      call.reply = Add(NodeName(call.node), absl::StrCat("c", node), reply);
      call.served = !absl::StrContains(reply, "'code'");
      call.outcome =
          call.served ? reports::Outcome::kOk : reports::Outcome::kFail;
    }
    transcript.calls.push_back(call);
    return *this;
  }
  Story& Finally() {
    final_ = true;
    return *this;
  }
  Story& Log(const char* node, const char* line) {
    transcript.events.push_back({0, node, "", line});
    return *this;
  }

  // The kind of the first finding, or the status of the last check.
  std::string Verdict() const {
    const Judgement judgement = JudgeTranscript(exercise, transcript, {});
    for (const reports::CheckResult& check : judgement.checks) {
      if (!check.findings.empty()) return check.findings[0].kind;
    }
    return std::string(CheckStatusName(judgement.checks.back().status));
  }
  std::string Words() const {
    return absl::StrJoin(JudgeTranscript(exercise, transcript, {})
                             .checks[0]
                             .findings[0]
                             .explanation,
                         " ");
  }

  Exercise exercise;
  Transcript transcript;

 private:
  EventIndex Add(std::string from, std::string to, Slice members) {
    transcript.events.push_back(
        {Nanos(transcript.events.size()) * 10 * kMillisecond, from, to,
         "{" + absl::StrReplaceAll(members, {{"'", "\""}}) + "}"});
    return transcript.events.size() - 1;
  }
  bool final_ = false;
};

TEST(MaelstromChecks, EchoNeedsTheSamePayload) {
  const auto echo = [](Slice reply) {
    return Story(Workload::kEcho)
        .Ask(kPut, "'echo':{'a':1,'b':2}", reply)
        .Verdict();
  };
  EXPECT_EQ(echo("'echo':{'b':2,'a':1}"), "holds");
  EXPECT_EQ(echo("'echo':{'a':1}"), "wrong-echo");
  EXPECT_EQ(echo(""), "not applicable");
}

TEST(MaelstromChecks, IdsOfAnyTypeMustDiffer) {
  Story story(Workload::kUniqueIds);
  story.Ask(kPut, "", "'id':1")
      .Ask(kPut, "", "'id':'1'")
      .Ask(kPut, "", "'id':[1]");
  EXPECT_EQ(story.Verdict(), "holds");
  EXPECT_EQ(story.Ask(kPut, "", "'id':[1]", 2).Verdict(), "duplicate-id");
}

TEST(MaelstromChecks, ACounterHasOneOfThePossibleSums) {
  const auto read = [](int value) {
    return Story(Workload::kPnCounter)
        .Ask(kPut, "'delta':5", "'type':'add_ok'")
        .Ask(kPut, "'delta':-3", "")
        .Ask(kPut, "'delta':1", "'code':11")
        .Ask(kGet, "", "'value':0")
        .Finally()
        .Ask(kGet, "", "'value':5")
        .Ask(kGet, "", absl::StrCat("'value':", value), 2)
        .Verdict();
  };
  for (const int value : {2, 5}) EXPECT_EQ(read(value), "holds");
  for (const int value : {0, 3, 6, 10}) EXPECT_EQ(read(value), "wrong-sum");
}

// 1 is acknowledged, 2 has no answer, and 3 is refused.
Story Broadcasts() {
  Story story(Workload::kBroadcast);
  story.Ask(kPut, "'message':1", "'type':'broadcast_ok'")
      .Ask(kPut, "'message':2", "")
      .Ask(kPut, "'message':3", "'code':11");
  return story;
}

TEST(MaelstromChecks, EveryNodeEndsWithEveryKnownValue) {
  const auto reads = [](Slice early, Slice first, Slice second) {
    return Broadcasts()
        .Ask(kGet, "", absl::StrCat("'messages':", early))
        .Finally()
        .Ask(kGet, "", absl::StrCat("'messages':", first), 1)
        .Ask(kGet, "", absl::StrCat("'messages':", second), 2)
        .Verdict();
  };
  EXPECT_EQ(reads("[]", "[1]", "[1]"), "holds");
  EXPECT_EQ(reads("[2]", "[2,1]", "[1,2]"), "holds");
  EXPECT_EQ(reads("[]", "[]", "[1]"), "lost-ack");
  EXPECT_EQ(reads("[2]", "[1,2]", "[1]"), "lost-ack");
  EXPECT_EQ(reads("[]", "[1,2]", "[1]"), "lost-ack");
  EXPECT_EQ(reads("[]", "[1]", "[1,2]"), "lost-ack");
  EXPECT_EQ(reads("[3]", "[1]", "[1]"), "dirty-read");
  EXPECT_EQ(reads("['1']", "[1]", "[1]"), "phantom");
  EXPECT_EQ(Broadcasts().Verdict(), "not applicable");
}

TEST(MaelstromChecks, LimitsJudgeTheLoad) {
  Story story = Broadcasts();
  // The acknowledgement is at 10 ms, and this read begins at 50 ms.
  story.Ask(kGet, "", "'messages':[]", 2)
      .Finally()
      .Ask(kGet, "", "'messages':[1]");
  story.transcript.server_messages = 8;
  const auto with = [&story](auto limit, auto value) {
    Story limited = story;
    limited.exercise.*limit = value;
    return limited.Verdict();
  };
  EXPECT_EQ(with(&Exercise::max_latency, 40 * kMillisecond), "holds");
  EXPECT_EQ(with(&Exercise::max_latency, 39 * kMillisecond), "violated");
  EXPECT_EQ(with(&Exercise::median_latency, 39 * kMillisecond), "violated");
  EXPECT_EQ(with(&Exercise::messages_per_op, 2u), "holds");
  EXPECT_EQ(with(&Exercise::messages_per_op, 1u), "violated");
  EXPECT_EQ(with(&Exercise::availability, 500'000u), "holds");
  EXPECT_EQ(with(&Exercise::availability, 500'001u), "violated");
}

// Offsets 0 and 5 have the messages 1 and 2; 3 has no answer, and 4 is refused.
Story Sends() {
  Story story(Workload::kKafka);
  story.Ask(kPut, "'key':'k','msg':1", "'offset':0")
      .Ask(kPut, "'key':'k','msg':2", "'offset':5")
      .Ask(kPut, "'key':'k','msg':3", "")
      .Ask(kPut, "'key':'k','msg':4", "'code':11");
  return story;
}

Story Polled(Story story, int from, Slice log) {
  story.Ask(kGet, absl::StrCat("'offsets':{'k':", from, "}"),
            absl::StrCat("'msgs':{'k':", log, "}"));
  return story;
}

TEST(MaelstromChecks, APollIsAPieceOfItsLog) {
  const auto poll = [](int from, Slice log) {
    return Polled(Sends(), from, log).Verdict();
  };
  EXPECT_EQ(poll(0, "[[0,1],[5,2],[9,3]]"), "holds");
  EXPECT_EQ(poll(0, "[[0,1]]"), "holds");
  EXPECT_EQ(poll(1, "[[5,2]]"), "holds");
  EXPECT_EQ(poll(0, "[]"), "not applicable");
  EXPECT_EQ(poll(0, "[[0,1],[9,3]]"), "lost-ack");
  EXPECT_EQ(poll(0, "[[0,3]]"), "offset-conflict");
  EXPECT_EQ(poll(5, "[[5,2],[6,2]]"), "duplicate-apply");
  EXPECT_EQ(poll(5, "[[0,1],[5,2]]"), "non-monotonic-read");
  EXPECT_EQ(poll(0, "[[0,1],[0,1]]"), "non-monotonic-read");
  EXPECT_EQ(poll(6, "[[6,4]]"), "dirty-read");
  EXPECT_EQ(poll(6, "[[6,77]]"), "phantom");
  EXPECT_EQ(Polled(Polled(Sends(), 0, "[[0,1]]"), 0, "[[5,2]]").Verdict(),
            "skipped-offset");
}

TEST(MaelstromChecks, SendsAndCommittedOffsets) {
  EXPECT_EQ(Sends().Ask(kPut, "'key':'k','msg':5", "'offset':5", 2).Verdict(),
            "offset-conflict");
  EXPECT_EQ(Sends().Ask(kPut, "'key':'k','msg':5", "'offset':3").Verdict(),
            "reordered-writes");
  const auto listed = [](int offset) {
    return Polled(Sends(), 0, "[[0,1]]")
        .Ask(kCas, "'offsets':{'k':0}", "'type':'commit_offsets_ok'")
        .Ask(kScan, "'keys':['k']",
             absl::StrCat("'offsets':{'k':", offset, "}"))
        .Verdict();
  };
  EXPECT_EQ(listed(0), "holds");
  EXPECT_EQ(listed(5), "holds");
  EXPECT_EQ(listed(6), "skipped-offset");
}

TEST(MaelstromChecks, RegistersAreExplainedByClientsAndTimes) {
  const auto read = [](Slice value) {
    Story story(Workload::kLinKv);
    story.Ask(kPut, "'type':'write','key':0,'value':1", "'type':'write_ok'")
        .Ask(kCas, "'type':'cas','key':0,'from':1,'to':2", "'type':'cas_ok'")
        .Ask(kPut, "'type':'write','key':0,'value':3", "")
        .Ask(kPut, "'type':'write','key':0,'value':4", "'code':11")
        .Ask(kGet, "'type':'read','key':0", absl::StrCat("'value':", value), 2);
    return story;
  };
  for (const Slice value : {"2", "3"})
    EXPECT_EQ(read(value).Verdict(), "holds");
  for (const Slice value : {"1", "null", "'2'", "[0,2]"}) {
    EXPECT_EQ(read(value).Verdict(), "non-linearizable") << value;
  }
  EXPECT_EQ(read("4").Verdict(), "dirty-read");
  const std::string words = read("1").Words();
  EXPECT_TRUE(absl::StrContains(words, "c2 sent `read key 0` to n2")) << words;
  EXPECT_FALSE(absl::StrContains(words, "line ")) << words;
}

TEST(MaelstromChecks, TransactionsKeepTheChosenLevels) {
  for (const bool lists : {false, true}) {
    Story story(lists ? Workload::kTxnListAppend : Workload::kTxnRwRegister);
    const std::string write = absl::StrCat("'type':'txn','txn':[['",
                                           lists ? "append" : "w", "',1,7]]");
    const std::string read = "'type':'txn','txn':[['r',1,null]]";
    story.Ask(kMulti, write, write).Ask(kMulti, read, read, 2);
    story.Ask(kMulti, read,
              lists ? "'txn':[['r',1,[7]]]" : "'txn':[['r',1,7]]");
    EXPECT_TRUE(absl::EndsWith(story.Verdict(), "-realtime"))
        << story.Verdict();
    story.exercise.consistency = "read-committed, serializable";
    EXPECT_EQ(story.Verdict(), "holds");
  }
}

TEST(MaelstromChecks, StatementsOfOneFactMustAgree) {
  Story story(Workload::kEcho);
  story.Log("n1", "wringer-agree the leader of term 1 = n1")
      .Log("n2", "12:00 wringer-agree the leader of term 1 = n1")
      .Log("n2", "wringer-agree the leader of term 2 = n2");
  EXPECT_EQ(story.Verdict(), "holds");
  EXPECT_EQ(
      story.Log("n3", "wringer-agree the leader of term 2 = n3").Verdict(),
      "disagreement");
}

}  // namespace
}  // namespace wringer::sim::maelstrom
