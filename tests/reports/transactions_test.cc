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

TEST(ForeignTransactions, TestsWithAnotherKeyShareNoData) {
  const auto read_in = [](Slice key) {
    return KindsOf(Judge(
        absl::StrCat("{:process 0 :type :invoke :key 1 :value [[:append x 1]]}"
                     "{:process 0 :type :ok :value [[:append x 1]]}"
                     "{:process 0 :type :invoke :key 1 :value [[:r x nil]]}"
                     "{:process 0 :type :ok :value [[:r x [1]]]}"
                     "{:process 1 :type :invoke :key ",
                     key,
                     " :value [[:r x nil]]}"
                     "{:process 1 :type :ok :value [[:r x []]]}"),
        /*lists=*/true));
  };
  EXPECT_EQ(read_in("2"), "");
  EXPECT_NE(read_in("1"), "");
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
  EXPECT_EQ(with("[:r x 1] [:r y 2]"), "G-single");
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

TEST(ForeignTransactions, OtherTransactionsHideNoWrongOrderOfWrites) {
  const std::string others = Many(200, "[:w # 1]") + Many(200, "[:r # 1]");
  const std::string fractured =
      Events({"[:w x 1] [:w y 1]", "[:w x 2] [:w y 2]", "[:r x 1] [:r y 2]"});
  // Only the search finds this one.
  const std::string crossed =
      Events({"[:w z 1] [:w a 1]", "[:w z 2] [:w b 1]", "[:r z 1] [:r b 1]",
              "[:r z 2] [:r a 1]"});
  for (const TxnLevel level : {TxnLevel::kRepeatableRead, TxnLevel::kSnapshot,
                               TxnLevel::kSerializable}) {
    EXPECT_EQ(KindsOf(Judge(others + fractured, false, level)), "G-single");
    EXPECT_EQ(KindsOf(Judge(others + crossed, false, level)), "G-nonadjacent");
  }
  EXPECT_TRUE(
      Judge(others + fractured + crossed, false, TxnLevel::kReadCommitted)
          .holds());
}

// In each round, 20 concurrent writes commit in the reverse order of their
// answers, and the reads come one round too late.
TEST(ForeignTransactions, StaleReadsLeaveSerializabilityDecided) {
  std::string text;
  for (int round = 1; round <= 50; ++round) {
    std::vector<std::string> txns;
    for (int i = 0; i < 20; ++i) {
      txns.push_back(absl::StrCat("[:w ", i, " ", 2 * round, "] [:w ", i + 1,
                                  " ", 2 * round + 1, "]"));
      if (round == 1 || i == 0) continue;
      txns.push_back(absl::StrCat("[:r ", i, " ", 2 * round - 1, "]"));
    }
    text += Events(txns);
    if (round > 1) text += Done(absl::StrCat("[:r 1 ", 2 * round - 1, "]"));
  }
  EXPECT_TRUE(Judge(text, /*lists=*/false, TxnLevel::kSerializable).holds());
}

TEST(ForeignTransactions, ASearchThatEndsEarlyIsInconclusive) {
  const auto history = ImportTxns(Many(9, "[:w x #]") + Done("[:r x 9]"),
                                  EdnDialect::kEdn, /*lists=*/false);
  for (std::size_t i = 0; i < kTxnLevelCount; ++i) {
    const auto level = TxnLevel(i);
    EXPECT_EQ(CheckForeignTxns(*history, level, /*budget=*/1)->status,
              level <= TxnLevel::kReadCommitted ? CheckStatus::kHolds
                                                : CheckStatus::kInconclusive);
  }
}

// A write skew, but both transactions also write z.
TEST(ForeignTransactions, WritersOfOneKeyDoNotOverlapInSnapshotIsolation) {
  EXPECT_EQ(Lists({"[:r y []] [:append x 1] [:append z 1]",
                   "[:r x []] [:append y 2] [:append z 2]"},
                  TxnLevel::kSnapshot),
            "G-nonadjacent");
  EXPECT_EQ(Registers({"[:r y nil] [:w x 1] [:w z 1]",
                       "[:r x nil] [:w y 2] [:w z 2]"},
                      TxnLevel::kSnapshot),
            "G-nonadjacent");
  EXPECT_TRUE(Judge(Events({"[:r y nil] [:w x 1] [:w z 1]",
                            "[:r x nil] [:w y 2]", "[:w z 2]"}),
                    /*lists=*/false, TxnLevel::kSnapshot)
                  .holds());
}

TEST(ForeignTransactions, ReadsOfOwnAppendsNeedOneOrderToo) {
  EXPECT_EQ(Lists({"[:append x 1] [:r x [1]]", "[:append x 2] [:r x [2]]"},
                  TxnLevel::kReadCommitted),
            "incompatible-order");
}

std::string Event(int process, Slice type, Slice steps) {
  return absl::StrCat("{:process ", process, " :type :", type, " :value [",
                      steps, "]}\n");
}

// Each cycle needs the order of two transactions: the first is of process 0,
// and the second of the same process or of another one.
TEST(ForeignTransactions, NamesTheOrderThatACycleNeeds) {
  for (const int second : {0, 1}) {
    const auto expect = [second](Slice name, const std::string& text) {
      EXPECT_EQ(KindsOf(Judge(text, /*lists=*/true)),
                absl::StrCat(name, second == 0 ? "-process" : "-realtime"));
      EXPECT_EQ(Judge(text, true, TxnLevel::kStrongSession).holds(),
                second != 0);
      EXPECT_TRUE(Judge(text, true, TxnLevel::kSerializable).holds());
    };
    expect("G0", Event(2, "invoke", "") + Event(0, "ok", "[:append x 1]") +
                     Event(second, "ok", "[:append x 2]") +
                     Event(2, "ok", "[:r x [2 1]]"));
    expect("G1c",
           Event(0, "ok", "[:r x [1]]") + Event(second, "ok", "[:append x 1]"));
    const std::string both = Event(2, "invoke", "") + Event(3, "invoke", "") +
                             Event(0, "ok", "[:append y 1]") +
                             Event(second, "ok", "[:r x []]");
    expect("G2-item", both + Event(2, "ok", "[:r y []] [:append x 1]"));
    expect("G-nonadjacent", both + Event(2, "ok", "[:append x 1]") +
                                Event(3, "ok", "[:r x [1]] [:r y []]"));
  }
}

TEST(ForeignTransactions, ATimeoutDoesNotEndTheOrderOfAClient) {
  const TxnLevel level = TxnLevel::kStrongSession;
  EXPECT_EQ(
      KindsOf(Judge(
          Event(0, "ok", "[:append x 1]") + Event(0, "info", "[:append y 1]") +
              Event(0, "ok", "[:r x []]") + Event(1, "ok", "[:r y [1]]"),
          /*lists=*/true, level)),
      "G-single-process");
  // Only the search knows that 1 is older than 2.
  EXPECT_EQ(
      KindsOf(Judge(Event(0, "ok", "[:w x 1]") + Event(0, "ok", "[:w x 2]") +
                        Event(0, "info", "[:w y 1]") +
                        Event(0, "ok", "[:r x 1]") + Event(1, "ok", "[:r y 1]"),
                    /*lists=*/false, level)),
      "G2-item-process");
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

// The call of an operation and its ok answer.
std::string Answered(Slice f, Slice argument, Slice answer) {
  return Op("invoke", f, argument) + Op("ok", f, answer);
}

absl::StatusOr<CheckResult> ResultOf(Collection collection, Slice text) {
  const auto calls = ImportCalls(text, EdnDialect::kEdn);
  if (!calls.ok()) return calls.status();
  return CheckCollection(*calls, collection);
}

TEST(Collections, EachKeyIsCheckedSeparately) {
  const Collection set = Collection::kSet;
  const std::string adds = Op("ok", "add", "[7 1]") + Op("ok", "add", "[8 2]") +
                           Answered("read", "[8 nil]", "[8 #{2}]");
  EXPECT_TRUE(
      ResultOf(set, adds + Answered("read", "[7 nil]", "[7 #{1}]"))->holds());
  EXPECT_EQ(Collect(set, adds + Answered("read", "[7 nil]", "[7 #{2}]")),
            "lost-ack phantom");
  EXPECT_EQ(ResultOf(set, adds + Op("info", "read", "[7 nil]"))->status,
            CheckStatus::kInconclusive);
  EXPECT_TRUE(
      ResultOf(Collection::kQueue, Op("ok", "enqueue", "[7 1]") +
                                       Answered("drain", "[7 nil]", "[7 [1]]"))
          ->holds());
  const std::string add = Op("ok", "add", "1 :key 1");
  EXPECT_EQ(Collect(Collection::kCounter, add + Op("ok", "read", "1 :key 2")),
            "stale-read");
  EXPECT_FALSE(
      ResultOf(Collection::kCounter, add + Op("ok", "read", "1")).ok());
  // Here the pair is an element.
  EXPECT_TRUE(ResultOf(set, Op("ok", "add", "[7 1]") +
                                Answered("read", "nil", "#{[7 1]}"))
                  ->holds());
}

TEST(Collections, AScalarIsNoEmptyCollection) {
  EXPECT_FALSE(ResultOf(Collection::kSet, Op("ok", "read", "1")).ok());
  EXPECT_FALSE(ResultOf(Collection::kQueue, Op("ok", "drain", "1")).ok());
}

TEST(Collections, AnAnswerDoesNotReplaceTheArgument) {
  const std::string read = Op("ok", "read", "#{1}");
  EXPECT_EQ(Collect(Collection::kSet, Answered("add", "1", "nil") + read), "");
  EXPECT_EQ(Collect(Collection::kSet, Answered("add", "1", "true") + read), "");
  EXPECT_EQ(Collect(Collection::kSet, Answered("add", "nil", "1") + read), "");
  // Each answer has the new sum, as with INCR of Redis.
  const std::string adds =
      Answered("add", "1", "1") + Answered("add", "1", "2");
  EXPECT_EQ(Collect(Collection::kCounter, adds + Op("ok", "read", "2")), "");
  EXPECT_EQ(Collect(Collection::kCounter, adds + Op("ok", "read", "3")),
            "stale-read");
}

TEST(Collections, ADequeueOfNilFoundNoElement) {
  EXPECT_EQ(Collect(Collection::kQueue, Op("ok", "dequeue", "nil")), "");
  EXPECT_FALSE(ResultOf(Collection::kQueue, Op("ok", "enqueue", "nil")).ok());
}

TEST(Collections, ASetNeedsItsFinalRead) {
  const std::string text = Answered("add", "1", "1") +
                           Answered("read", "nil", "#{1}") +
                           Answered("add", "2", "2");
  EXPECT_EQ(ResultOf(Collection::kSet, text)->notes.size(), 1u);
  EXPECT_EQ(
      ResultOf(Collection::kSet, text + Op("info", "read", "nil"))->status,
      CheckStatus::kInconclusive);
}

TEST(Collections, AnElementThatWasReadStays) {
  EXPECT_EQ(Collect(Collection::kSet, Op("info", "add", "1") +
                                          Op("ok", "read", "#{1}") +
                                          Op("ok", "read", "#{}")),
            "lost-ack");
}

TEST(Collections, AnAnswerToAnotherCallIsRefused) {
  EXPECT_FALSE(ResultOf(Collection::kCounter,
                        Op("invoke", "read", "nil") + Op("ok", "add", "1"))
                   .ok());
}

bool HasNote(const CheckResult& result, Slice text) {
  return absl::StrContains(absl::StrJoin(result.notes, "\n"), text);
}

TEST(ForeignOrder, NotesSayWhyTheLinesMayBeInTheWrongOrder) {
  const auto late_call = [](Slice f, Slice value) {
    return Op("invoke", f, value) +
           Op("ok", f, absl::StrCat(value, " :time 9")) +
           Op("invoke", f, absl::StrCat(value, " :time 5"));
  };
  const Slice time = "line 3 has an earlier :time than line 2";
  const Slice call = "without an :invoke event: 1";
  EXPECT_TRUE(HasNote(Judge(late_call("txn", "[[:r x nil]]"), true), time));
  EXPECT_TRUE(
      HasNote(*ResultOf(Collection::kSet, late_call("add", "1")), time));
  EXPECT_TRUE(HasNote(Judge(Done("[:r x nil]"), true), call));
  EXPECT_TRUE(HasNote(*ResultOf(Collection::kSet, Op("ok", "add", "1")), call));
  EXPECT_FALSE(HasNote(Judge(Events({"[:r x nil]"}), true), ":invoke"));
}

TEST(Collections, DuplicatesInASetGiveANote) {
  const std::string text = Op("ok", "add", "1") + Op("ok", "read", "[1 1]");
  EXPECT_TRUE(HasNote(*ResultOf(Collection::kSet, text), "duplicate"));
}

TEST(Collections, SumsDoNotOverflow) {
  const std::string add = Op("info", "add", "4611686018427387904");
  EXPECT_EQ(Collect(Collection::kCounter, add + add + Op("ok", "read", "0")),
            "");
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
    const std::uint64_t call = overlap ? tag : 2 * tag;
    const std::size_t place = history.CallTxn(txn, {call, 0});
    history.CompleteTxn(place, outcome, {call + (overlap ? 1000 : 1), 1000});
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
  bool overlap = true;  // false: each returns before the next one is called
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

TEST(Transactions, SeveralUnknownOutcomesHideNoStaleRead) {
  for (Tag seen = 0; seen <= 7; ++seen) {
    Txns run;
    run.overlap = false;
    run.Add({}, {{0, 0}});
    for (int gap = 0; gap < 3; ++gap) {
      run.Add({}, {{0, run.Add({}, {{0, 0}}, Outcome::kUnknown)}});
    }
    run.Add({{0, seen}}, {});
    EXPECT_EQ(run.Kinds(), seen == 7 ? "" : "G-single-realtime") << seen;
    EXPECT_EQ(run.Kinds(TxnLevel::kSerializable), "") << seen;
  }
}

TEST(Transactions, UnknownOutcomesTakeEffectInAnyOrderButOnlyOnce) {
  for (const bool again : {false, true}) {
    Txns run;
    run.overlap = false;
    run.Add({}, {{0, 0}}, Outcome::kUnknown);
    run.Add({}, {{0, 0}}, Outcome::kUnknown);
    run.Add({{0, 2}}, {});
    run.Add({{0, 1}}, {});
    if (again) run.Add({{0, 2}}, {});
    EXPECT_EQ(run.Kinds(), again ? "G-single-realtime" : "");
  }
}

TEST(Transactions, ATransactionDoesNotReplaceItsOwnVersion) {
  Txns run;
  run.Add({{0, 1}}, {{0, 1}});
  EXPECT_EQ(run.Kinds(), "G1a");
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

TEST(Transactions, AStaleHolderOfALockNeedsNoAnswer) {
  History h;
  const KeyId key = h.InternKey("l/guarded");
  Transaction writer{.op_id = 1};
  writer.accesses = {{.key = key, .writes = true, .number = 3}};
  Transaction reader{.op_id = 2};
  reader.accesses = {{.key = key, .reads = true, .seen = 1, .number = 2}};
  h.CompleteTxn(h.CallTxn(writer, {1, 0}), Outcome::kUnknown, {2, 0});
  h.CompleteTxn(h.CallTxn(reader, {3, 0}), Outcome::kOk, {4, 0});
  EXPECT_EQ(KindsOf(CheckFencing(h)), "stale-holder");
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
