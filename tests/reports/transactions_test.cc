// Each anomaly of transactions is found and named, in our own histories and in
// those of Jepsen. Levels that allow it are said to hold.
#include "reports/transactions/transactions.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "gtest/gtest.h"
#include "reports/history/jsonl.h"
#include "reports/transactions/collections.h"
#include "reports/transactions/fencing.h"
#include "reports/transactions/judge_imported.h"

namespace wringer::reports {
namespace {

std::string KindsOf(const CheckResult& result) {
  std::vector<std::string> kinds;
  for (const Finding& finding : result.findings) kinds.push_back(finding.kind);
  std::sort(kinds.begin(), kinds.end());
  kinds.erase(std::unique(kinds.begin(), kinds.end()), kinds.end());
  return absl::StrJoin(kinds, " ");
}

// ---- Jepsen's list-append and rw-register ----

// One transaction a line: "process: steps". All are answered at once, unless
// the line begins with "fail" or "info".
std::string Events(const std::vector<std::string>& txns) {
  std::string calls;
  std::string answers;
  for (std::size_t i = 0; i < txns.size(); ++i) {
    Slice steps = txns[i];
    const char* const type = absl::ConsumePrefix(&steps, "fail ")   ? ":fail"
                             : absl::ConsumePrefix(&steps, "info ") ? ":info"
                                                                    : ":ok";
    const auto event = [&](const char* kind) {
      return absl::StrCat("{:process ", i, " :type ", kind, " :f :txn :value [",
                          steps, "]}\n");
    };
    calls += event(":invoke");
    answers += event(type);
  }
  return calls + answers;
}

CheckResult Judge(const std::string& text, bool lists,
                  TxnLevel level = TxnLevel::kStrict) {
  const auto history = ImportTxns(text, EdnDialect::kEdn, lists);
  EXPECT_TRUE(history.ok()) << history.status();
  const auto result = CheckForeignTxns(*history, level);
  EXPECT_TRUE(result.ok()) << result.status();
  return *result;
}

std::string Lists(const std::vector<std::string>& txns,
                  TxnLevel level = TxnLevel::kStrict) {
  return KindsOf(Judge(Events(txns), /*lists=*/true, level));
}
std::string Registers(const std::vector<std::string>& txns,
                      TxnLevel level = TxnLevel::kStrict) {
  return KindsOf(Judge(Events(txns), /*lists=*/false, level));
}

TEST(ForeignTransactions, NamesTheAnomalyOfLists) {
  EXPECT_EQ(
      Lists({"[:append x 1]", "[:r x [1]] [:append x 2]", "[:r x [1 2]]"}), "");
  // Writes of two transactions are interleaved.
  EXPECT_EQ(Lists({"[:append x 1] [:append y 1]", "[:append x 2] [:append y 2]",
                   "[:r x [1 2]] [:r y [2 1]]"}),
            "G0");
  EXPECT_EQ(Lists({"fail [:append x 1]", "[:r x [1]]"}), "G1a");
  EXPECT_EQ(
      Lists({"[:append x 1] [:append x 2]", "[:r x [1]]", "[:r x [1 2]]"}),
      "G1b");
  EXPECT_EQ(Lists({"[:append x 1] [:r y [1]]", "[:append x 2] [:append y 1]",
                   "[:r x [1 2]]"}),
            "G1c");
  // The second one misses x, and sees y of a transaction that saw x.
  EXPECT_EQ(Lists({"[:append x 1]", "[:r x [1]] [:append y 1]",
                   "[:r y [1]] [:r x []]"}),
            "G-single");
  EXPECT_EQ(Lists({"[:r x []] [:append y 1]", "[:r y []] [:append x 1]"}),
            "G2-item");
  EXPECT_EQ(Lists({"[:r x []] [:append x 1]", "[:r x []] [:append x 2]"}),
            "lost-update");
  EXPECT_EQ(Lists({"[:append x 1]", "[:append y 1]", "[:r x [1]] [:r y []]",
                   "[:r x []] [:r y [1]]"}),
            "G-nonadjacent");
  EXPECT_EQ(
      Lists({"[:append x 1]", "[:append x 2]", "[:r x [1 2]]", "[:r x [2 1]]"}),
      "incompatible-order");
  EXPECT_EQ(Lists({"[:append x 1]", "[:r x [1 1]]"}), "duplicate-elements");
  EXPECT_EQ(Lists({"[:append x 1] [:r x []]", "[:append x 2]"}), "internal");
}

TEST(ForeignTransactions, NamesTheAnomalyOfRegisters) {
  EXPECT_EQ(Registers({"[:w x 1]", "[:r x 1] [:w x 2]", "[:r x 2]"}), "");
  EXPECT_EQ(Registers({"[:r x nil] [:w y 1]", "[:r y nil] [:w x 1]"}),
            "G2-item");
  EXPECT_EQ(Registers({"[:w x 1]", "[:r x 1] [:w y 1]", "[:r y 1] [:r x nil]"}),
            "G-single");
  EXPECT_EQ(Registers({"[:w x 1]", "[:r x 1] [:w x 2]", "[:r x 1] [:w x 3]"}),
            "lost-update");
  EXPECT_EQ(Registers({"fail [:w x 1]", "[:r x 1]"}), "G1a");
  EXPECT_EQ(Registers({"[:w x 1] [:w x 2]", "[:r x 1]"}), "G1b");
  EXPECT_EQ(Registers({"[:w x 1] [:r x 2]", "[:w x 2]"}), "internal");
}

// No read tells which of the two writes was first, and both orders are wrong.
TEST(ForeignTransactions, SearchesForTheOrderOfWrites) {
  const std::vector<std::string> writes = {"[:w x 1] [:w y 1]",
                                           "[:w x 2] [:w y 2]"};
  const auto with = [&writes](const std::string& read) {
    return Registers({writes[0], writes[1], read}, TxnLevel::kSerializable);
  };
  EXPECT_EQ(with("[:r x 1] [:r y 2]"), "G2-item");
  EXPECT_EQ(with("[:r x 1] [:r y 1]"), "");
  // The first choice, the first write, is the wrong one here.
  EXPECT_EQ(Registers({writes[0], "[:w x 2] [:w z 2]", "[:r x 1] [:r z 2]",
                       "[:r x 2]"}),
            "");
}

TEST(ForeignTransactions, WeakerLevelsAllowMore) {
  const std::vector<std::string> skew = {"[:r x []] [:append y 1]",
                                         "[:r y []] [:append x 1]"};
  EXPECT_EQ(Lists(skew, TxnLevel::kSnapshot), "");
  EXPECT_EQ(Lists(skew, TxnLevel::kRepeatableRead), "G2-item");
  EXPECT_EQ(Lists(skew, TxnLevel::kSerializable), "G2-item");
  const std::vector<std::string> two_moments = {
      "[:append x 1]", "[:r x [1]] [:append y 1]", "[:r y [1]] [:r x []]"};
  EXPECT_EQ(Lists(two_moments, TxnLevel::kReadCommitted), "");
  EXPECT_EQ(Lists(two_moments, TxnLevel::kSnapshot), "G-single");
}

// Answered before the other was called, and still not seen.
TEST(ForeignTransactions, RealTimeMattersAtTheStrictLevelOnly) {
  const std::string text =
      "{:process 0 :type :invoke :value [[:append x 1]]}\n"
      "{:process 0 :type :ok :value [[:append x 1]]}\n"
      "{:process 1 :type :invoke :value [[:r x nil]]}\n"
      "{:process 1 :type :ok :value [[:r x []]]}\n"
      "{:process 1 :type :invoke :value [[:r x nil]]}\n"
      "{:process 1 :type :ok :value [[:r x [1]]]}\n";
  const CheckResult result = Judge(text, /*lists=*/true);
  EXPECT_EQ(KindsOf(result), "G-single-realtime");
  EXPECT_EQ(KindsOf(Judge(text, true, TxnLevel::kStrongSession)), "");
  const std::string story = absl::StrJoin(result.findings[0].explanation, "\n");
  EXPECT_TRUE(absl::StrContains(story, "T1 would have to come before itself"))
      << story;
}

TEST(ForeignTransactions, UnknownOutcomesCountIfSomebodySawThem) {
  EXPECT_EQ(Lists({"info [:append x 1]", "[:r x [1]]"}), "");
  EXPECT_EQ(Lists({"info [:append x 1]", "[:r x []]"}), "");
  EXPECT_EQ(Lists({"info [:append x 1] [:append y 1]", "[:r x [1]] [:r y []]"}),
            "G-single");
}

// As in Jepsen's long-fork test, the file does not say who wrote the values.
TEST(ForeignTransactions, ReadsAloneCanShowALongFork) {
  EXPECT_EQ(Registers({"[:r x 1] [:r y nil]", "[:r x nil] [:r y 1]"}),
            "G-nonadjacent");
  EXPECT_EQ(Registers({"[:r x 1] [:r y nil]", "[:r x 1] [:r y 1]"}), "");
}

TEST(ForeignTransactions, ASecondReadIsJudgedLikeTheFirst) {
  const TxnLevel level = TxnLevel::kReadCommitted;
  EXPECT_EQ(Registers({"fail [:w x 1]", "[:r x nil] [:r x 1]"}, level), "G1a");
  EXPECT_EQ(Lists({"fail [:append x 1]", "[:append x 2]",
                   "[:r x []] [:r x [1 2]]", "[:r x [1 2]]"},
                  level),
            "G1a");
  EXPECT_EQ(
      Registers({"[:w x 1] [:r y 1]", "[:r x nil] [:r x 1] [:w y 1]"}, level),
      "G1c");
  const std::vector<std::string> fuzzy = {"[:append x 1]",
                                          "[:r x []] [:r x [1]]"};
  EXPECT_EQ(Lists(fuzzy, level), "");
  EXPECT_EQ(Lists(fuzzy, TxnLevel::kRepeatableRead), "G-single internal");
}

TEST(ForeignTransactions, AValueMustBeWrittenBeforeItIsRead) {
  EXPECT_EQ(Lists({"[:append x 1]", "[:r x [1 99]]"}), "garbage-read");
  EXPECT_EQ(Registers({"[:w x 1]", "[:r x 99]", "[:r x nil]"}), "garbage-read");
  EXPECT_EQ(Registers({"[:w x 1]", "[:r x 98]", "[:r x 99]"}), "garbage-read");
  // 99 may be the initial value.
  EXPECT_EQ(Judge(Events({"[:w x 1]", "[:r x 99]"}), /*lists=*/false).status,
            CheckStatus::kInconclusive);
  EXPECT_EQ(Lists({"[:r x [1]] [:append x 1]"}), "future-read");
  EXPECT_EQ(Registers({"[:r x 1] [:w x 1]"}), "future-read");
}

TEST(ForeignTransactions, AppendsOfOneTransactionKeepTheirOrder) {
  const std::string appends = "[:append x 1] [:append x 2] [:append x 3]";
  EXPECT_EQ(Lists({appends, "[:r x [2 1 3]]"}), "incompatible-order");
  EXPECT_EQ(Lists({appends, "[:r x [1 3]]"}, TxnLevel::kReadCommitted),
            "incompatible-order");
}

TEST(ForeignTransactions, AnotherOrderIsNoDuplicate) {
  EXPECT_EQ(Lists({"[:append x 1]", "[:append x 2]", "[:append x 3]",
                   "[:r x [1]]", "[:r x [2 3]]", "[:r x [2 3 1]]"},
                  TxnLevel::kReadUncommitted),
            "");
}

// A transaction that took no time.
std::string Done(Slice steps) {
  return absl::StrCat("{:type :ok :value [", steps, "]}\n");
}

TEST(ForeignTransactions, ConcurrentWritesHaveOneOrder) {
  for (const std::string how : {"", "info "}) {
    const std::string text =
        Events({how + "[:w x 1]", how + "[:w x 2]", how + "[:w x 3]"}) +
        Done("[:r x 1]");
    EXPECT_TRUE(Judge(text + Done("[:r x 1]"), /*lists=*/false).holds());
    const std::string flips = text + Done("[:r x 2]") + Done("[:r x 1]");
    EXPECT_EQ(Judge(flips, false).status, CheckStatus::kViolated);
    EXPECT_TRUE(Judge(flips, false, TxnLevel::kSerializable).holds());
  }
}

// `count` transactions. Each makes `steps`, with its number in place of "#".
std::string Many(int count, Slice steps) {
  std::string text;
  for (int i = 1; i <= count; ++i) {
    text += Done(absl::StrReplaceAll(steps, {{"#", absl::StrCat(i)}}));
  }
  return text;
}

TEST(ForeignTransactions, ManyUnreadWritesHideNoWriteSkew) {
  for (const bool lists : {false, true}) {
    const std::string text = Many(100, "[:w x #]") +
                             Done("[:r y nil] [:w x 0]") +
                             Done("[:r x nil] [:w y 0]");
    EXPECT_EQ(KindsOf(Judge(
                  absl::StrReplaceAll(text, {{":w", lists ? ":append" : ":w"}}),
                  lists, TxnLevel::kSerializable)),
              "G2-item");
  }
}

TEST(ForeignTransactions, ASpentBudgetIsInconclusive) {
  const std::string text = Many(2100, "[:r x nil]") + Many(2100, "[:w x #]");
  EXPECT_EQ(Judge(text, /*lists=*/false).status, CheckStatus::kInconclusive);
  EXPECT_TRUE(Judge(text, false, TxnLevel::kReadCommitted).holds());
}

TEST(ForeignTransactions, ManyLostUpdatesNeedFewEdges) {
  const CheckResult result =
      Judge(Done("[:w x 0]") + Many(1000, "[:r x 0] [:w x #]"), /*lists=*/false,
            TxnLevel::kSnapshot);
  EXPECT_EQ(KindsOf(result), "lost-update");
  EXPECT_LT(result.steps, 50'000u);
}

TEST(ForeignTransactions, AWriteSkewHidesNoLostUpdate) {
  EXPECT_EQ(Registers({"[:r x nil] [:w y 1]", "[:r y nil] [:w x 1]",
                       "[:r z nil] [:w z 1]", "[:r z nil] [:w z 2]"},
                      TxnLevel::kSnapshot),
            "lost-update");
}

TEST(ForeignTransactions, IndependentTransactionsProveNothing) {
  EXPECT_EQ(Judge(Events({"[:append x 1]", "[:append y 1]"}), true).status,
            CheckStatus::kNotApplicable);
}

TEST(ForeignTransactions, AWriteOfNilIsRefused) {
  const auto history =
      ImportTxns(Done("[:w x nil]"), EdnDialect::kEdn, /*lists=*/false);
  ASSERT_TRUE(history.ok()) << history.status();
  EXPECT_FALSE(CheckForeignTxns(*history, TxnLevel::kStrict).ok());
}

TEST(ForeignTransactions, MalformedFilesNameTheLine) {
  for (const char* text : {"{:type :ok :value [[:r x]]}", "{:type :ok}", "[1]",
                           "{:type :odd :value []}"}) {
    const auto history = ImportTxns(text, EdnDialect::kEdn, /*lists=*/true);
    ASSERT_FALSE(history.ok()) << text;
    EXPECT_TRUE(absl::StrContains(history.status().message(), "line 1"))
        << history.status();
  }
}

// ---- bank, set, counter, queue ----

std::string Collect(Collection collection, const std::string& text) {
  const auto calls = ImportCalls(text, EdnDialect::kEdn);
  EXPECT_TRUE(calls.ok()) << calls.status();
  const auto result = CheckCollection(*calls, collection);
  EXPECT_TRUE(result.ok()) << result.status();
  return KindsOf(*result);
}

TEST(Collections, Bank) {
  const std::string read = "{:type :ok :f :read :value {0 10, 1 20}}\n";
  EXPECT_EQ(Collect(Collection::kBank, read + read), "");
  EXPECT_EQ(Collect(Collection::kBank,
                    read + "{:type :ok :f :read :value {0 10, 1 15}}"),
            "changed-sum");
  EXPECT_EQ(Collect(Collection::kBank,
                    read + "{:type :ok :f :read :value {0 40, 1 -10}}"),
            "negative-balance");
}

TEST(Collections, Set) {
  const std::string adds =
      "{:type :ok :f :add :value 1}\n{:type :ok :f :add :value 2}\n";
  EXPECT_EQ(
      Collect(Collection::kSet, adds + "{:type :ok :f :read :value [1 2]}"),
      "");
  EXPECT_EQ(Collect(Collection::kSet, adds + "{:type :ok :f :read :value [2]}"),
            "lost-ack");
  EXPECT_EQ(
      Collect(Collection::kSet, adds + "{:type :ok :f :read :value [1 2 3]}"),
      "phantom");
  EXPECT_EQ(
      Collect(Collection::kSet, adds + "{:type :ok :f :read :value [9]}\n"
                                       "{:type :ok :f :read :value [1 2]}"),
      "phantom");
}

TEST(Collections, AReadWithoutAnAddTestsNothing) {
  for (const auto& [collection, text] :
       {std::pair(Collection::kSet, "{:type :ok :f :read :value []}"),
        std::pair(Collection::kCounter, "{:type :ok :f :read :value 0}")}) {
    const auto calls = ImportCalls(text, EdnDialect::kEdn);
    EXPECT_EQ(CheckCollection(*calls, collection)->status,
              CheckStatus::kNotApplicable);
  }
}

TEST(Collections, Counter) {
  const std::string adds =
      "{:type :ok :f :add :value 5}\n{:type :ok :f :add :value -2}\n";
  EXPECT_EQ(
      Collect(Collection::kCounter, adds + "{:type :ok :f :read :value 3}"),
      "");
  EXPECT_EQ(
      Collect(Collection::kCounter, adds + "{:type :ok :f :read :value 5}"),
      "stale-read");
}

TEST(Collections, Queue) {
  const std::string in =
      "{:type :ok :f :enqueue :value 1}\n{:type :ok :f :enqueue :value 2}\n";
  EXPECT_EQ(
      Collect(Collection::kQueue, in + "{:type :ok :f :dequeue :value 1}\n"
                                       "{:type :ok :f :drain :value [2]}"),
      "");
  EXPECT_EQ(
      Collect(Collection::kQueue, in + "{:type :ok :f :drain :value [2]}"),
      "lost-ack");
  EXPECT_EQ(
      Collect(Collection::kQueue, in + "{:type :ok :f :dequeue :value 9}"),
      "phantom");
}

// An operation that took no time.
std::string Op(Slice type, Slice f, Slice value) {
  return absl::StrCat("{:type :", type, " :f :", f, " :value ", value, "}\n");
}

TEST(Collections, EveryAddOfAnElementCounts) {
  const std::string add = Op("ok", "add", "1");
  const std::string read = Op("ok", "read", "#{1}");
  EXPECT_EQ(Collect(Collection::kSet, Op("fail", "add", "1") + add + read), "");
  EXPECT_EQ(Collect(Collection::kSet,
                    Op("info", "add", "1") + add + Op("ok", "read", "#{}")),
            "lost-ack");
  EXPECT_EQ(Collect(Collection::kSet, read + add), "phantom");
}

TEST(Collections, AReadMayCountAddsThatOverlapIt) {
  const auto read = [](Slice value) {
    return Collect(
        Collection::kCounter,
        absl::StrCat("{:process 1 :type :invoke :f :read}",
                     Op("ok", "add", "-1"), Op("ok", "add", "1"),
                     "{:process 1 :type :ok :f :read :value ", value, "}"));
  };
  EXPECT_EQ(read("-1"), "");
  EXPECT_EQ(read("-2"), "stale-read");
  EXPECT_EQ(read("2"), "stale-read");
}

TEST(Collections, AMissingElementIsNotAlwaysLost) {
  const std::string one = Op("ok", "enqueue", "1");
  const std::string two = Op("ok", "enqueue", "2");
  const std::string maybe = Op("info", "dequeue", "nil");
  const std::string drain = Op("ok", "drain", "[]");
  const Collection queue = Collection::kQueue;
  EXPECT_EQ(Collect(queue, drain + one), "");
  EXPECT_EQ(Collect(queue, one + maybe + drain), "");
  EXPECT_EQ(Collect(queue, one + drain + maybe), "lost-ack");
  EXPECT_EQ(Collect(queue, one + two + maybe + drain), "lost-ack");
  EXPECT_EQ(Collect(queue, Op("ok", "dequeue", "1") + one), "phantom");
  const auto calls =
      ImportCalls(one + Op("info", "drain", "nil") + drain, EdnDialect::kEdn);
  EXPECT_EQ(CheckCollection(*calls, queue)->status, CheckStatus::kInconclusive);
}

// ---- our own histories ----

// Transactions on keys 0, 1, ... that are called one event after the other, and
// all return later.
struct Txns {
  struct Read {
    KeyId key = 0;
    Tag seen = 0;
  };
  struct Write {
    KeyId key = 0;
    Tag replaced = 0;
  };
  // Returns its tag.
  Tag Add(const std::vector<Read>& reads, const std::vector<Write>& writes,
          Outcome outcome = Outcome::kOk) {
    const Tag tag = history.transactions().size() + 1;
    Transaction txn{.op_id = tag, .client = std::uint32_t(tag)};
    const auto access = [&txn](KeyId key) -> TxnAccess& {
      for (TxnAccess& one : txn.accesses) {
        if (one.key == key) return one;
      }
      return txn.accesses.emplace_back(TxnAccess{.key = key});
    };
    for (const Read& read : reads) {
      access(read.key).reads = true;
      access(read.key).seen = read.seen;
    }
    for (const Write& write : writes) {
      access(write.key).writes = true;
      access(write.key).replaced = write.replaced;
    }
    for (const TxnAccess& one : txn.accesses) {
      while (history.key_count() <= one.key) {
        history.InternKey(absl::StrCat("k", history.key_count()));
      }
    }
    const std::uint64_t call = tag;
    const std::size_t place = history.CallTxn(txn, {call, 0});
    history.CompleteTxn(place, outcome, {1000 + tag, 1000});
    return tag;
  }
  std::string Kinds(TxnLevel level = TxnLevel::kStrict) {
    history.Seal();
    // The result must be the same after writing and reading the history.
    const std::string text = WriteJsonl(history);
    const auto again = ReadJsonl(text);
    EXPECT_TRUE(again.ok()) << again.status();
    EXPECT_EQ(WriteJsonl(*again), text);
    const std::string kinds = KindsOf(CheckTransactions(history, level));
    EXPECT_EQ(KindsOf(CheckTransactions(*again, level)), kinds);
    return kinds;
  }
  History history;
};

TEST(Transactions, KnownVersionsShowEachAnomaly) {
  Txns fine;
  const Tag first = fine.Add({{0, 0}}, {{0, 0}});
  fine.Add({{0, first}}, {{0, first}});
  EXPECT_EQ(fine.Kinds(), "");

  Txns lost;
  lost.Add({{0, 0}}, {{0, 0}});
  lost.Add({{0, 0}}, {{0, 1}});  // read the first version, replaced the second
  EXPECT_EQ(lost.Kinds(TxnLevel::kSnapshot), "lost-update");
  EXPECT_EQ(lost.Kinds(TxnLevel::kReadCommitted), "");

  Txns skew;
  skew.Add({{0, 0}, {1, 0}}, {{0, 0}});
  skew.Add({{0, 0}, {1, 0}}, {{1, 0}});
  EXPECT_EQ(skew.Kinds(), "G2-item");
  EXPECT_EQ(skew.Kinds(TxnLevel::kSnapshot), "");

  Txns two_moments;
  two_moments.Add({}, {{0, 0}, {1, 0}});
  two_moments.Add({{0, 1}, {1, 0}}, {});
  EXPECT_EQ(two_moments.Kinds(TxnLevel::kSnapshot), "G-single");

  Txns interleaved;
  interleaved.Add({}, {{0, 0}, {1, 2}});
  interleaved.Add({}, {{0, 1}, {1, 0}});
  EXPECT_EQ(interleaved.Kinds(TxnLevel::kReadUncommitted), "G0");

  Txns aborted;
  aborted.Add({}, {{0, 0}}, Outcome::kFail);
  aborted.Add({{0, 1}}, {});
  EXPECT_EQ(aborted.Kinds(TxnLevel::kReadCommitted), "G1a");
}

TEST(Transactions, AVersionNeedsACommittedWriteOfItsKey) {
  Txns aborted;
  aborted.Add({}, {{0, aborted.Add({}, {{0, 0}}, Outcome::kFail)}});
  EXPECT_EQ(aborted.Kinds(TxnLevel::kReadCommitted), "G1a");

  Txns other_key;
  other_key.Add({{1, other_key.Add({}, {{0, 0}})}}, {});
  EXPECT_EQ(other_key.Kinds(TxnLevel::kReadCommitted), "G1a");

  Txns fine;
  fine.Add({}, {{0, fine.Add({}, {{0, 0}}, Outcome::kUnknown)}});
  fine.Add({}, {{1, fine.Add({}, {}, Outcome::kUnknown)}});  // still running
  fine.Add({}, {{2, 99}});  // the tag of a plain write
  EXPECT_EQ(fine.Kinds(), "");
}

TEST(Transactions, AnUnknownOutcomeFillsTheGapThatItLeft) {
  Txns run;
  run.Add({}, {{0, 0}});
  run.Add({}, {{0, 0}}, Outcome::kUnknown);  // it replaced version 1
  run.Add({{0, 1}, {1, 4}}, {});
  run.Add({{0, 2}}, {{1, 0}});
  // The third saw what the fourth wrote, but not what the fourth had seen.
  EXPECT_EQ(run.Kinds(TxnLevel::kSnapshot), "G-single");
}

TEST(Transactions, TheSumOfAllAccountsStays) {
  History history;
  history.InternKey("a");
  history.InternKey("b");
  for (const std::int64_t second : {100, 70}) {
    Transaction audit{.op_id = history.transactions().size() + 1,
                      .expected_sum = 200};
    audit.accesses = {{.key = 0, .reads = true, .number = 100},
                      {.key = 1, .reads = true, .number = second}};
    history.CompleteTxn(history.CallTxn(audit, {1, 0}), Outcome::kOk, {2, 0});
  }
  history.Seal();
  const CheckResult result = CheckSums(history);
  EXPECT_EQ(result.violations, 1u);
  EXPECT_EQ(KindsOf(result), "changed-sum");
}

TEST(Transactions, AFormerHolderOfALockHasNoEffect) {
  // Each client writes its token, and reads that of the writer before it.
  const auto check = [](const std::vector<std::int64_t>& tokens) {
    History history;
    const KeyId key = history.InternKey("k1/guarded0");
    std::int64_t before = 0;
    Tag last = kInitialTag;
    for (const std::int64_t token : tokens) {
      const Tag op = history.transactions().size() + 1;
      Transaction txn{.op_id = op};
      txn.accesses = {{.key = key,
                       .reads = true,
                       .writes = true,
                       .seen = last,
                       .replaced = last,
                       .number = before}};
      history.CompleteTxn(history.CallTxn(txn, {op, 0}), Outcome::kOk, {op, 0});
      before = token;
      last = op;
    }
    history.Seal();
    return CheckFencing(history);
  };
  EXPECT_TRUE(check({1, 2, 2, 4, 5}).holds());
  const CheckResult result = check({1, 3, 2, 4, 5});
  EXPECT_EQ(result.violations, 1u);
  EXPECT_EQ(KindsOf(result), "stale-holder");
}

}  // namespace
}  // namespace wringer::reports
