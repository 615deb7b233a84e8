// Small histories that the check of each data type must accept or reject. Each
// is also saved and read back, which must not change its verdict.
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "reports/exchanges/check_exchanges.h"
#include "reports/history/jsonl.h"
#include "reports/report/sequence.h"

namespace wringer::reports {
namespace {

constexpr std::int64_t kOneMs = 1'000'000;

// Calls that follow each other, 10 ms apart. Bodies are written with ' for ".
class CallSequence {
 public:
  explicit CallSequence(DataType type) : type_(type) {}

  // An empty response never arrives, and one with a code is a definite error.
  CallSequence& Ask(Slice type, Slice request, Slice response,
                    std::uint32_t node = 1) {
    const std::string client = absl::StrCat("c", node);
    const std::string server = absl::StrCat("n", node);
    const Moment sent = Add(client, server, Body(type, request));
    const std::size_t index =
        history.CallExchange({.op_id = history.call_count() + 1,
                              .client = node,
                              .type = type_,
                              .kind = KindOf(type),
                              .phase = phase_,
                              .node = history.InternName(server),
                              .request = Body(type, request),
                              .request_message = sent.seq},
                             sent);
    if (response.empty()) return *this;
    const bool failed = absl::StrContains(response, "'code'");
    Exchange& call = history.exchange(index);
    call.response =
        Body(failed ? "error" : absl::StrCat(type, "_ok"), response);
    const Moment returned = Add(server, client, call.response);
    call.response_message = returned.seq;
    history.CompleteExchange(index, failed ? Outcome::kFail : Outcome::kOk,
                             returned);
    return *this;
  }
  CallSequence& Enter(Phase phase) {
    phase_ = phase;
    return *this;
  }
  CallSequence& Log(const char* node, const char* line) {
    Add(node, "", line);
    return *this;
  }

  // The kind of the first finding, or the status of the last check.
  std::string Verdict() const {
    const std::string text = WriteJsonl(history);
    const absl::StatusOr<History> saved = ReadJsonl(text);
    if (!saved.ok()) return saved.status().ToString();
    EXPECT_EQ(WriteJsonl(*saved), text);
    EXPECT_EQ(VerdictOf(*saved), VerdictOf(history));
    return VerdictOf(history);
  }
  Finding FirstFinding() const {
    return CheckExchanges(history).at(0).findings.at(0);
  }
  std::string Words() const {
    return absl::StrJoin(FirstFinding().explanation, " ");
  }

  History history;

 private:
  static std::string VerdictOf(const History& checked) {
    const std::vector<CheckResult> checks = CheckExchanges(checked);
    for (const CheckResult& check : checks) {
      if (!check.findings.empty())
        return FindingKindName(check.findings[0].kind);
    }
    return std::string(CheckStatusName(checks.back().status));
  }
  static ExchangeKind KindOf(Slice type) {
    if (type == "read" || type == "poll") return ExchangeKind::kRead;
    if (type == "dequeue") return ExchangeKind::kDequeue;
    if (type == "release") return ExchangeKind::kRelease;
    if (type == "cas") return ExchangeKind::kCas;
    if (type == "txn") return ExchangeKind::kTxn;
    if (type == "commit_offsets") return ExchangeKind::kCommitOffsets;
    return type == "list_committed_offsets" ? ExchangeKind::kListOffsets
                                            : ExchangeKind::kWrite;
  }
  static std::string Body(Slice type, Slice members) {
    return absl::StrReplaceAll(
        absl::StrCat("{'type':'", type, members.empty() ? "'" : "',", members,
                     "}"),
        {{"'", "\""}});
  }
  Moment Add(std::string from, std::string to, std::string text) {
    std::vector<Message>& messages = history.message_log().messages;
    const Moment now{messages.size(),
                     std::int64_t(messages.size()) * 10 * kOneMs};
    messages.push_back(
        {now.ns, std::move(from), std::move(to), std::move(text)});
    return now;
  }

  DataType type_;
  Phase phase_ = Phase::kLoad;
};

constexpr char kAck[] = "'in_reply_to':1";

TEST(WorkloadChecks, EchoMustReturnTheRequestPayload) {
  const auto echo = [](Slice reply) {
    return CallSequence(DataType::kEcho)
        .Ask("echo", "'echo':{'a':1,'b':2}", reply)
        .Verdict();
  };
  EXPECT_EQ(echo("'echo':{'b':2,'a':1}"), "holds");
  EXPECT_EQ(echo("'echo':{'a':1}"), "wrong-echo");
  EXPECT_EQ(echo(""), "not applicable");
}

TEST(WorkloadChecks, GeneratedIdsOfAnyTypeMustBeUnique) {
  CallSequence calls(DataType::kUniqueIds);
  calls.Ask("generate", "", "'id':1")
      .Ask("generate", "", "'id':'1'")
      .Ask("generate", "", "'id':[1]");
  EXPECT_EQ(calls.Verdict(), "holds");
  EXPECT_EQ(calls.Ask("generate", "", "'id':[1]", 2).Verdict(), "duplicate-id");
}

TEST(WorkloadChecks, FinalCounterValueMustBeAPossibleSum) {
  const auto read = [](int value) {
    return CallSequence(DataType::kCounter)
        .Ask("add", "'delta':5", kAck)
        .Ask("add", "'delta':-3", "")
        .Ask("add", "'delta':1", "'code':11")
        .Ask("read", "", "'value':0")
        .Enter(Phase::kFinal)
        .Ask("read", "", "'value':5")
        .Ask("read", "", absl::StrCat("'value':", value), 2)
        .Verdict();
  };
  for (const int value : {2, 5}) EXPECT_EQ(read(value), "holds");
  for (const int value : {0, 3, 6, 10}) EXPECT_EQ(read(value), "wrong-sum");
}

TEST(WorkloadChecks, CounterReadMayIncludeOnlyAddsAlreadyInvoked) {
  const auto read = [](int value) {
    return CallSequence(DataType::kCounter)
        .Ask("add", "'delta':5", kAck)
        .Ask("add", "'delta':-3", "")
        .Ask("read", "", absl::StrCat("'value':", value))
        .Ask("add", "'delta':1", kAck)
        .Enter(Phase::kFinal)
        .Ask("read", "", "'value':6")
        .Verdict();
  };
  for (const int value : {-3, 0, 5}) EXPECT_EQ(read(value), "holds");
  for (const int value : {-4, 6}) EXPECT_EQ(read(value), "wrong-sum");
}

// 1 is acknowledged, 2 has no answer, and 3 is refused.
CallSequence Broadcasts() {
  CallSequence calls(DataType::kBroadcast);
  calls.Ask("broadcast", "'message':1", kAck)
      .Ask("broadcast", "'message':2", "")
      .Ask("broadcast", "'message':3", "'code':11");
  return calls;
}

TEST(WorkloadChecks, EveryBroadcastMustReachEveryNode) {
  const auto reads = [](Slice early, Slice first, Slice second) {
    return Broadcasts()
        .Ask("read", "", absl::StrCat("'messages':", early))
        .Enter(Phase::kFinal)
        .Ask("read", "", absl::StrCat("'messages':", first), 1)
        .Ask("read", "", absl::StrCat("'messages':", second), 2)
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
  EXPECT_EQ(Broadcasts().Verdict(), "inconclusive");
}

TEST(WorkloadChecks, LatencyMessageAndAvailabilityLimitsAreEnforced) {
  CallSequence calls = Broadcasts();
  // The acknowledgement is at 10 ms, and this read begins at 50 ms.
  calls.Ask("read", "", "'messages':[]", 2)
      .Enter(Phase::kFinal)
      .Ask("read", "", "'messages':[1]");
  calls.history.message_log().between_servers = 8;
  const auto with = [&calls](auto limit, auto value) {
    CallSequence limited = calls;
    limited.history.requirements().*limit = value;
    return limited.Verdict();
  };
  EXPECT_EQ(with(&Requirements::max_latency_ns, 40 * kOneMs), "holds");
  EXPECT_EQ(with(&Requirements::max_latency_ns, 39 * kOneMs), "violated");
  EXPECT_EQ(with(&Requirements::max_median_latency_ns, 39 * kOneMs),
            "violated");
  EXPECT_EQ(with(&Requirements::max_messages_per_op, 2u), "holds");
  EXPECT_EQ(with(&Requirements::max_messages_per_op, 1u), "violated");
  EXPECT_EQ(with(&Requirements::min_availability_ppm, 500'000u), "holds");
  EXPECT_EQ(with(&Requirements::min_availability_ppm, 500'001u), "violated");
}

// Offsets 0 and 5 have the messages 1 and 2; 3 has no answer, and 4 is refused.
CallSequence Sends() {
  CallSequence calls(DataType::kLog);
  calls.Ask("send", "'key':'k','msg':1", "'offset':0")
      .Ask("send", "'key':'k','msg':2", "'offset':5")
      .Ask("send", "'key':'k','msg':3", "")
      .Ask("send", "'key':'k','msg':4", "'code':11");
  return calls;
}

CallSequence Polled(CallSequence calls, int from, Slice log) {
  calls.Ask("poll", absl::StrCat("'offsets':{'k':", from, "}"),
            absl::StrCat("'msgs':{'k':", log, "}"));
  return calls;
}

TEST(WorkloadChecks, LogPollMaySkipOnlyTrimmedOffsets) {
  const auto poll = [](int start) {
    return Sends()
        .Ask("poll", "'offsets':{'k':0}",
             absl::StrCat("'msgs':{'k':[[9,3]]},'starts':{'k':", start, "}"))
        .Verdict();
  };
  EXPECT_EQ(poll(6), "inconclusive");  // there is no final poll
  EXPECT_EQ(poll(5), "lost-ack");
}

// The elements 1 and 2 are acknowledged, 3 has no response, and 4 is refused.
// Then come dequeues of `elements`, where "" has no response, and a final one
// of nothing.
CallSequence Drained(std::initializer_list<Slice> elements) {
  CallSequence calls(DataType::kQueue);
  calls.Ask("enqueue", "'element':1", kAck)
      .Ask("enqueue", "'element':2", kAck)
      .Ask("enqueue", "'element':3", "")
      .Ask("enqueue", "'element':4", "'code':11");
  for (const Slice element : elements) {
    calls.Ask("dequeue", "",
              element.empty() ? "" : absl::StrCat("'value':", element));
  }
  calls.Enter(Phase::kFinal).Ask("dequeue", "", "'value':null");
  return calls;
}

TEST(WorkloadChecks, QueueMustReturnExactlyWhatWasEnqueued) {
  EXPECT_EQ(Drained({"2", "1"}).Verdict(), "holds");
  EXPECT_EQ(Drained({"1", "null", "2", "3"}).Verdict(), "holds");
  EXPECT_EQ(Drained({"1"}).Verdict(), "lost-ack");
  EXPECT_EQ(Drained({"1", "2", "4"}).Verdict(), "dirty-read");
  EXPECT_EQ(Drained({"1", "2", "9"}).Verdict(), "phantom");
}

TEST(WorkloadChecks, EachTimedOutDequeueMayRemoveOneElement) {
  EXPECT_EQ(Drained({"1", ""}).Verdict(), "holds");
  EXPECT_EQ(Drained({"3", ""}).Verdict(), "lost-ack");
}

TEST(WorkloadChecks, OnlyAnAtLeastOnceQueueMayRepeatAnElement) {
  CallSequence calls = Drained({"1", "2", "1"});
  EXPECT_EQ(calls.Verdict(), "holds");
  calls.history.requirements().fresh_reads = true;
  EXPECT_EQ(calls.Verdict(), "duplicate-apply");
}

TEST(WorkloadChecks, AnOrderedQueueDeliversTheOldestElementFirst) {
  const auto verdict = [](std::initializer_list<Slice> elements, bool once) {
    CallSequence calls = Drained(elements);
    calls.history.requirements().queue_order = true;
    calls.history.requirements().fresh_reads = once;
    return calls.Verdict();
  };
  EXPECT_EQ(verdict({"1", "2", "3"}, true), "holds");
  EXPECT_EQ(verdict({"2", "1"}, true), "queue-order");
  EXPECT_EQ(verdict({"2", "1"}, false), "queue-order");
  EXPECT_EQ(verdict({"1", "3", "2"}, true), "queue-order");
  EXPECT_EQ(verdict({"1", "null", "2"}, true), "queue-order");
  EXPECT_EQ(verdict({"1", "null", "2"}, false), "holds");
  // The dequeue without a response may have been the first delivery of 1.
  EXPECT_EQ(verdict({"", "2", "1"}, false), "holds");
  EXPECT_EQ(verdict({"", "2", "1"}, true), "queue-order");
}

TEST(WorkloadChecks, AQueueThatWasNotDrainedIsInconclusive) {
  EXPECT_EQ(CallSequence(DataType::kQueue)
                .Ask("enqueue", "'element':1", kAck)
                .Ask("enqueue", "'element':2", kAck)
                .Ask("dequeue", "", "'value':1")
                .Verdict(),
            "inconclusive");
}

// A step is "+1": the owner 1 is granted the lock, "x1": it is refused, "?1":
// it gets no response, "-1": it releases the lock, "~1": that has no response.
std::string LockVerdict(std::initializer_list<Slice> steps) {
  CallSequence calls(DataType::kLock);
  calls.history.requirements().fresh_reads = true;
  for (const Slice step : steps) {
    const char kind = step[0];
    calls.Ask(kind == '-' || kind == '~' ? "release" : "acquire",
              absl::StrCat("'key':'k','owner':", step.substr(1)),
              kind == '+'   ? "'granted':true"
              : kind == 'x' ? "'granted':false"
              : kind == '-' ? kAck
                            : "");
  }
  return calls.Verdict();
}

TEST(WorkloadChecks, LockMustHaveAtMostOneHolder) {
  EXPECT_EQ(LockVerdict({"+1", "x2", "-1", "+3", "-3"}), "holds");
  EXPECT_EQ(LockVerdict({"+1", "+2", "-1", "-2"}), "mutual-exclusion");
  EXPECT_EQ(LockVerdict({"+1", "+2", "-2", "-1"}), "mutual-exclusion");
  EXPECT_EQ(LockVerdict({"+1", "~1", "+2", "-1", "x3", "-2"}), "holds");
  EXPECT_EQ(LockVerdict({"+1", "-1", "+2", "-2"}), "not applicable");
}

TEST(WorkloadChecks, LockAcquisitionMayFailOnlyIfTheLockMayBeHeld) {
  EXPECT_EQ(LockVerdict({"+1", "-1", "x2"}), "stale-read");
  EXPECT_EQ(LockVerdict({"+1", "~1", "x2"}), "holds");
  EXPECT_EQ(LockVerdict({"+1", "-1", "?2", "x3"}), "holds");
}

TEST(WorkloadChecks, PollMustReturnAContiguousRangeOfTheLog) {
  const auto poll = [](int from, Slice log) {
    return Polled(Sends(), from, log).Verdict();
  };
  EXPECT_EQ(poll(0, "[[0,1],[5,2],[9,3]]"), "holds");
  // These are legal, but no final poll looks for the other messages.
  EXPECT_EQ(poll(0, "[[0,1]]"), "inconclusive");
  EXPECT_EQ(poll(1, "[[5,2]]"), "inconclusive");
  EXPECT_EQ(poll(0, "[]"), "inconclusive");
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

TEST(WorkloadChecks, DetectsConflictingReorderedAndSkippedOffsets) {
  EXPECT_EQ(Sends().Ask("send", "'key':'k','msg':5", "'offset':5", 2).Verdict(),
            "offset-conflict");
  EXPECT_EQ(Sends().Ask("send", "'key':'k','msg':5", "'offset':3").Verdict(),
            "reordered-writes");
  const auto listed = [](int offset) {
    return Polled(Sends(), 0, "[[0,1],[5,2],[9,3]]")
        .Ask("commit_offsets", "'offsets':{'k':0}", kAck)
        .Ask("list_committed_offsets", "'keys':['k']",
             absl::StrCat("'offsets':{'k':", offset, "}"))
        .Verdict();
  };
  EXPECT_EQ(listed(0), "holds");
  EXPECT_EQ(listed(5), "holds");
  EXPECT_EQ(listed(6), "skipped-offset");
}

TEST(WorkloadChecks, TheFinalPollsReturnEveryAcknowledgedMessage) {
  const auto final_polls = [](Slice first, int from) {
    CallSequence calls = Sends();
    return Polled(Polled(calls.Enter(Phase::kFinal), 0, first), from, "null")
        .Verdict();
  };
  EXPECT_EQ(final_polls("[[0,1],[5,2]]", 6), "holds");
  EXPECT_EQ(final_polls("[[0,1]]", 1), "lost-ack");
}

TEST(WorkloadChecks, EveryPolledNodeMustEventuallyHaveEveryMessage) {
  const auto with_n2 = [](Slice log) {
    CallSequence calls = Sends();
    return Polled(calls.Enter(Phase::kFinal), 0, "[[0,1],[5,2]]")
        .Ask("poll", "'offsets':{'k':0}", "'msgs':{}", 2)
        .Ask("poll", "'offsets':{'k':0}", log, 2)
        .Verdict();
  };
  EXPECT_EQ(with_n2("'msgs':{'k':[[0,1],[5,2]]}"), "holds");
  EXPECT_EQ(with_n2("'msgs':{}"), "stale-read");
}

TEST(WorkloadChecks, CommittedOffsetsMustBeListedBySomeNodeAtTheEnd) {
  const auto listed = [](Slice by_n1, Slice by_n2) {
    const auto offsets = [](Slice one) {
      return absl::StrCat("'offsets':{", one, "}");
    };
    CallSequence calls = Polled(Sends(), 0, "[[0,1],[5,2]]");
    calls.Ask("commit_offsets", offsets("'k':0"), kAck)
        .Ask("commit_offsets", offsets("'k':5"), kAck)
        .Enter(Phase::kFinal)
        .Ask("list_committed_offsets", "'keys':['k']", offsets(by_n1), 1)
        .Ask("list_committed_offsets", "'keys':['k']", offsets(by_n2), 2);
    return calls;
  };
  EXPECT_EQ(listed("'k':5", "").Verdict(), "holds");
  EXPECT_EQ(listed("'k':0", "'k':5").Verdict(), "holds");
  EXPECT_EQ(listed("'k':0", "").Verdict(), "lost-ack");
  EXPECT_TRUE(
      absl::StrContains(listed("", "").Words(), "Maelstrom does not check"));
}

TEST(WorkloadChecks, DetectsAnUnjustifiedCompareAndSetFailure) {
  const auto refused = [](Slice from, Slice code, bool unknown_write = false) {
    CallSequence calls(DataType::kRegister);
    if (unknown_write) calls.Ask("write", "'key':0,'value':9", "");
    calls.Ask("write", "'key':0,'value':1", kAck)
        .Ask("write", "'key':0,'value':2", kAck)
        .Ask("read", "'key':0", "'value':2")
        .Ask("cas", absl::StrCat("'key':0,'to':3,'from':", from),
             absl::StrCat("'code':", code));
    calls.history.exchange(calls.history.exchanges().size() - 1).error =
        calls.history.InternName(code == "11" ? "error 11" : "conflict");
    return calls.Verdict();
  };
  EXPECT_EQ(refused("1", "22"), "holds");
  EXPECT_EQ(refused("2", "11"), "holds");
  EXPECT_EQ(refused("2", "22", /*unknown_write=*/true), "holds");
  EXPECT_EQ(refused("2", "22"), "wrong-refusal");
  EXPECT_EQ(refused("1", "20"), "wrong-refusal");
}

TEST(WorkloadChecks, TransactionsWithUnreadWritesAreInconclusive) {
  CallSequence calls(DataType::kRegisterTxns);
  calls.history.requirements().isolation = "read-uncommitted";
  const std::string read = "'txn':[['r',1,null]]";
  for (int value = 1; value <= 12; ++value) {
    const std::string write = absl::StrCat("'txn':[['w',1,", value, "]]");
    calls.Ask("txn", write, write).Ask("txn", read, read, 2);
  }
  EXPECT_EQ(calls.Verdict(), "inconclusive");
  EXPECT_EQ(calls.Ask("txn", read, "'txn':[['r',1,12]]").Verdict(), "holds");
}

TEST(WorkloadChecks, RegisterViolationIsExplainedInTermsOfClients) {
  const auto read = [](Slice value) {
    CallSequence calls(DataType::kRegister);
    calls.Ask("write", "'key':0,'value':1", kAck)
        .Ask("cas", "'key':0,'from':1,'to':2", kAck)
        .Ask("write", "'key':0,'value':3", "")
        .Ask("write", "'key':0,'value':4", "'code':11")
        .Ask("read", "'key':0", absl::StrCat("'value':", value), 2);
    return calls;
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

TEST(WorkloadChecks, TransactionsAreCheckedAtTheChosenIsolation) {
  for (const bool lists : {false, true}) {
    CallSequence calls(lists ? DataType::kListTxns : DataType::kRegisterTxns);
    const std::string write =
        absl::StrCat("'txn':[['", lists ? "append" : "w", "',1,7]]");
    const std::string read = "'txn':[['r',1,null]]";
    calls.Ask("txn", write, write).Ask("txn", read, read, 2);
    calls.Ask("txn", read, lists ? "'txn':[['r',1,[7]]]" : "'txn':[['r',1,7]]");
    EXPECT_TRUE(absl::EndsWith(calls.Verdict(), "-realtime"))
        << calls.Verdict();
    calls.history.requirements().isolation = "read-committed, serializable";
    EXPECT_EQ(calls.Verdict(), "holds");
  }
}

TEST(WorkloadChecks, NodesMustLogTheSameValueForAnAgreedFact) {
  CallSequence calls(DataType::kEcho);
  calls.Log("n1", "wringer-agree the leader of term 1 = n1")
      .Log("n2", "12:00 wringer-agree the leader of term 1 = n1")
      .Log("n2", "wringer-agree the leader of term 2 = n2");
  EXPECT_EQ(calls.Verdict(), "holds");
  EXPECT_EQ(
      calls.Log("n3", "wringer-agree the leader of term 2 = n3").Verdict(),
      "disagreement");
}

TEST(WorkloadChecks, AvailabilityExcludesTheRecoveryPhase) {
  CallSequence calls = Broadcasts();
  calls.history.requirements().min_availability_ppm = 500'000;
  calls.Enter(Phase::kRecovery);
  for (int i = 0; i < 9; ++i) calls.Ask("read", "", "'messages':[1]");
  EXPECT_EQ(calls.Verdict(), "violated");
}

TEST(WorkloadChecks, StaleReadsFailOnlyIfFreshReadsAreRequired) {
  CallSequence set(DataType::kSet);
  set.Ask("add", "'element':1", kAck)
      .Ask("read", "", "'value':[]", 2)
      .Enter(Phase::kFinal)
      .Ask("read", "", "'value':[1]");
  CallSequence counter(DataType::kCounter);
  counter.Ask("add", "'delta':1", kAck)
      .Ask("read", "", "'value':0", 2)
      .Enter(Phase::kFinal)
      .Ask("read", "", "'value':1");
  CallSequence log = Sends();
  log.Ask("poll", "'offsets':{'k':0},'to_end':true", "'msgs':{'k':[[0,1]]}");
  log = Polled(log, 1, "[[5,2],[9,3]]");
  for (CallSequence* calls : {&set, &counter, &log}) {
    EXPECT_EQ(calls->Verdict(), "holds");
    calls->history.requirements().fresh_reads = true;
    EXPECT_EQ(calls->Verdict(), "stale-read");
  }
}

TEST(WorkloadChecks, FinalPollDetectsALostLogTail) {
  const auto poll = [](Slice log) {
    return Sends()
        .Enter(Phase::kFinal)
        .Ask("poll", "'offsets':{'k':0},'to_end':true",
             absl::StrCat("'msgs':{'k':", log, "}"))
        .Verdict();
  };
  EXPECT_EQ(poll("[[0,1],[5,2]]"), "holds");
  EXPECT_EQ(poll("[[0,1]]"), "lost-ack");
}

TEST(WorkloadChecks, AProtocolErrorIsSavedWithTheHistory) {
  CallSequence calls(DataType::kEcho);
  calls.Log("n1", "(stdout) \xff").history.message_log().error = {
      .line = "\xff", .problem = "it is not JSON"};
  EXPECT_EQ(calls.Verdict(), "malformed-message");
}

TEST(WorkloadChecks, HistoryWithMissingOrInvalidFieldsIsRejected) {
  const auto verdict = [](Slice request, Slice response) {
    return CallSequence(DataType::kLog)
        .Ask("send", request, response)
        .Verdict();
  };
  EXPECT_TRUE(absl::StrContains(verdict("'key':'k'", "'offset':0"),
                                "requires a valid \"msg\""));
  EXPECT_TRUE(absl::StrContains(verdict("'key':'k','msg':1", kAck),
                                "requires \"offset\""));
  CallSequence calls = Sends();
  calls.history.exchange(0).response_message = 99;
  EXPECT_TRUE(absl::StrContains(calls.Verdict(), "earlier message"));
}

TEST(WorkloadChecks, SequenceDiagramEndsAtTheViolation) {
  CallSequence calls(DataType::kEcho);
  calls.Log("n1", "up").Ask("echo", "'echo':1", "'echo':2").Log("n1", "later");
  const Finding finding = calls.FirstFinding();
  const ReportSequence sequence =
      BuildMessageSequence(calls.history, &finding, {});
  EXPECT_EQ(sequence.lanes, (std::vector<std::string>{"c1", "n1"}));
  ASSERT_EQ(sequence.rows.size(), 3u);
  EXPECT_FALSE(sequence.rows[0].in_proof);
  EXPECT_TRUE(sequence.rows[2].in_proof);
  EXPECT_EQ(sequence.until_ns, 20 * kOneMs);
  EXPECT_EQ(sequence.logs.at(0).line_count, 1u);
  EXPECT_TRUE(BuildMessageSequence(History(), nullptr, {}).rows.empty());
}

}  // namespace
}  // namespace wringer::reports
