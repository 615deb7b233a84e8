// Each anomaly of transactions is found and named in the histories of Jepsen.
// Levels that allow it are said to hold.
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "gtest/gtest.h"
#include "reports/transactions/check_foreign_txns.h"
#include "reports/transactions/collections.h"
#include "tests/reports/finding_kinds.h"

namespace wringer::reports {
namespace {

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

TEST(ImportedTransactions, DifferentKeyFieldsAreIndependent) {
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

TEST(ImportedTransactions, ClassifiesListAppendAnomalies) {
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

TEST(ImportedTransactions, ClassifiesRegisterAnomalies) {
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
TEST(ImportedTransactions, SearchesForAValidVersionOrder) {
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

TEST(ImportedTransactions, WeakerIsolationLevelsAllowMoreAnomalies) {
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
TEST(ImportedTransactions, OnlyStrictSerializabilityChecksRealTimeOrder) {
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
  EXPECT_TRUE(absl::StrContains(story, "So T2 made a stale read")) << story;
}

TEST(ImportedTransactions, IndeterminateWritesCountOnlyIfObserved) {
  EXPECT_EQ(Lists({"info [:append x 1]", "[:r x [1]]"}), "");
  EXPECT_EQ(Lists({"info [:append x 1]", "[:r x []]"}), "");
  EXPECT_EQ(Lists({"info [:append x 1] [:append y 1]", "[:r x [1]] [:r y []]"}),
            "G-single");
}

// As in Jepsen's long-fork test, the file does not say who wrote the values.
TEST(ImportedTransactions, ReadsAloneCanShowALongFork) {
  EXPECT_EQ(Registers({"[:r x 1] [:r y nil]", "[:r x nil] [:r y 1]"}),
            "G-nonadjacent");
  EXPECT_EQ(Registers({"[:r x 1] [:r y nil]", "[:r x 1] [:r y 1]"}), "");
}

TEST(ImportedTransactions, RepeatedReadsInATransactionAreAllChecked) {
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
  EXPECT_EQ(Lists(fuzzy, TxnLevel::kRepeatableRead),
            "G-single non-repeatable-read");
}

TEST(ImportedTransactions, AValueMustBeWrittenBeforeItIsRead) {
  EXPECT_EQ(Lists({"[:append x 1]", "[:r x [1 99]]"}), "garbage-read");
  EXPECT_EQ(Registers({"[:w x 1]", "[:r x 99]", "[:r x nil]"}), "garbage-read");
  EXPECT_EQ(Registers({"[:w x 1]", "[:r x 98]", "[:r x 99]"}), "garbage-read");
  // 99 may be the initial value.
  EXPECT_EQ(Judge(Events({"[:w x 1]", "[:r x 99]"}), /*lists=*/false).status,
            CheckStatus::kInconclusive);
  EXPECT_EQ(Lists({"[:r x [1]] [:append x 1]"}), "future-read");
  EXPECT_EQ(Registers({"[:r x 1] [:w x 1]"}), "future-read");
}

TEST(ImportedTransactions, AppendsOfOneTransactionKeepTheirOrder) {
  const std::string appends = "[:append x 1] [:append x 2] [:append x 3]";
  EXPECT_EQ(Lists({appends, "[:r x [2 1 3]]"}), "incompatible-order");
  EXPECT_EQ(Lists({appends, "[:r x [1 3]]"}, TxnLevel::kReadCommitted),
            "incompatible-order");
}

TEST(ImportedTransactions, ReorderedListIsNotReportedAsADuplicate) {
  EXPECT_EQ(Lists({"[:append x 1]", "[:append x 2]", "[:append x 3]",
                   "[:r x [1]]", "[:r x [2 3]]", "[:r x [2 3 1]]"},
                  TxnLevel::kReadUncommitted),
            "");
}

// A transaction that took no time.
std::string Done(Slice steps) {
  return absl::StrCat("{:type :ok :value [", steps, "]}\n");
}

TEST(ImportedTransactions, ReadsMustAgreeOnTheOrderOfConcurrentWrites) {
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

TEST(ImportedTransactions, ManyUnreadWritesDoNotHideWriteSkew) {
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

TEST(ImportedTransactions, SearchDecidesIfTheDependencyGraphIsIncomplete) {
  const std::string text = Many(2100, "[:r x nil]") + Many(2100, "[:w x #]");
  EXPECT_EQ(Judge(text, /*lists=*/false)
                .levels[std::size_t(TxnLevel::kStrict)]
                .status,
            CheckStatus::kHolds);
  const std::string skew =
      Done("[:r y nil] [:w x 0]") + Done("[:r x nil] [:w y 0]");
  EXPECT_EQ(KindsOf(Judge(text + skew, false, TxnLevel::kSerializable)),
            "G2-item");
}

TEST(ImportedTransactions, UnrelatedTransactionsDoNotHideAWriteOrderCycle) {
  const std::string others = Many(200, "[:w # 1]") + Many(200, "[:r # 1]");
  const std::string fractured =
      Events({"[:w x 1] [:w y 1]", "[:w x 2] [:w y 2]", "[:r x 1] [:r y 2]"});
  // Here the writers share only one key.
  const std::string crossed =
      Events({"[:w z 1] [:w a 1]", "[:w z 2] [:w b 1]", "[:r z 1] [:r b 1]",
              "[:r z 2] [:r a 1]"});
  for (const TxnLevel level : {TxnLevel::kRepeatableRead, TxnLevel::kSnapshot,
                               TxnLevel::kSerializable}) {
    EXPECT_EQ(KindsOf(Judge(others + fractured, false, level)), "G-single");
    EXPECT_EQ(KindsOf(Judge(others + crossed, false, level)), "G-single");
  }
  EXPECT_TRUE(
      Judge(others + fractured + crossed, false, TxnLevel::kReadCommitted)
          .holds());
}

// In each round, 20 concurrent writes commit in the reverse order of their
// answers, and the reads come one round too late.
TEST(ImportedTransactions, ManyStaleReadsStillPassSerializability) {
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

TEST(ImportedTransactions, ExhaustedSearchBudgetIsInconclusive) {
  const auto history = ImportTxns(Many(9, "[:w x #]") + Done("[:r x 9]"),
                                  EdnDialect::kEdn, /*lists=*/false);
  for (std::size_t i = 0; i < kTxnLevelCount; ++i) {
    const auto level = TxnLevel(i);
    EXPECT_EQ(CheckForeignTxns(*history, level, /*budget=*/1)->levels[i].status,
              IsolationOf(level) <= TxnIsolation::kCausal
                  ? CheckStatus::kHolds
                  : CheckStatus::kInconclusive);
  }
}

// A write skew, but both transactions also write z.
TEST(ImportedTransactions, WritersOfOneKeyDoNotOverlapInSnapshotIsolation) {
  EXPECT_EQ(Lists({"[:r y []] [:append x 1] [:append z 1]",
                   "[:r x []] [:append y 2] [:append z 2]"},
                  TxnLevel::kSnapshot),
            "G-single");
  EXPECT_EQ(Registers({"[:r y nil] [:w x 1] [:w z 1]",
                       "[:r x nil] [:w y 2] [:w z 2]"},
                      TxnLevel::kSnapshot),
            "G-single");
  EXPECT_TRUE(Judge(Events({"[:r y nil] [:w x 1] [:w z 1]",
                            "[:r x nil] [:w y 2]", "[:w z 2]"}),
                    /*lists=*/false, TxnLevel::kSnapshot)
                  .holds());
}

TEST(ImportedTransactions, ReadsOfOwnAppendsMustAgreeOnTheOrder) {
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
TEST(ImportedTransactions, CyclesAreLabeledWithProcessOrRealTimeOrder) {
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

TEST(ImportedTransactions, SessionOrderContinuesAfterATimeout) {
  const TxnLevel level = TxnLevel::kStrongSession;
  EXPECT_EQ(
      KindsOf(Judge(
          Event(0, "ok", "[:append x 1]") + Event(0, "info", "[:append y 1]") +
              Event(0, "ok", "[:r x []]") + Event(1, "ok", "[:r y [1]]"),
          /*lists=*/true, level)),
      "G-single-process");
  // Only the order of the client says that 1 is older than 2.
  EXPECT_EQ(
      KindsOf(Judge(Event(0, "ok", "[:w x 1]") + Event(0, "ok", "[:w x 2]") +
                        Event(0, "info", "[:w y 1]") +
                        Event(0, "ok", "[:r x 1]") + Event(1, "ok", "[:r y 1]"),
                    /*lists=*/false, level)),
      "G-single-process");
}

TEST(ImportedTransactions, ManyLostUpdatesAreCheckedInFewSteps) {
  const CheckResult result =
      Judge(Done("[:w x 0]") + Many(1000, "[:r x 0] [:w x #]"), /*lists=*/false,
            TxnLevel::kSnapshot);
  EXPECT_EQ(KindsOf(result), "lost-update");
  EXPECT_LT(result.steps, 50'000u);
}

TEST(ImportedTransactions, WriteSkewDoesNotHideALostUpdate) {
  EXPECT_EQ(Registers({"[:r x nil] [:w y 1]", "[:r y nil] [:w x 1]",
                       "[:r z nil] [:w z 1]", "[:r z nil] [:w z 2]"},
                      TxnLevel::kSnapshot),
            "lost-update");
}

TEST(ImportedTransactions, DetectsFracturedReadsAndCausalityViolations) {
  const TxnLevel atomic = *ParseTxnLevel("read-atomic");
  const TxnLevel causal = *ParseTxnLevel("causal-cerone");
  EXPECT_EQ(Registers({"[:w x 1] [:w y 1]", "[:r x 1] [:r y nil]"}, atomic),
            "fractured-read");
  const std::vector<std::string> effect = {"[:w x 1]", "[:r x 1] [:w y 1]",
                                           "[:r y 1] [:r x nil]"};
  EXPECT_EQ(Registers(effect, atomic), "");
  EXPECT_EQ(Registers(effect, causal), "causality-violation");
  EXPECT_EQ(Registers({"[:r x nil] [:w x 1]", "[:r x nil] [:w x 2]"}, causal),
            "");
}

// The writers fill several blocks, and cause and effect are in different ones.
TEST(ImportedTransactions, CausalityIsTrackedThroughALongHistory) {
  std::string text = Done("[:w x 1] [:w 0 1]");
  for (int i = 1; i <= 1200; ++i) {
    text += Done(absl::StrCat("[:r ", i - 1, " 1] [:w ", i, " 1]"));
  }
  const TxnLevel causal = *ParseTxnLevel("causal");
  // The lost update keeps a stronger level from deciding this one.
  text += Many(2, "[:r z nil] [:w z #]");
  EXPECT_EQ(Judge(text + Done("[:r 1200 1] [:r x 1]"), false, causal)
                .levels[std::size_t(causal)]
                .status,
            CheckStatus::kHolds);
  EXPECT_EQ(
      KindsOf(Judge(text + Done("[:r 1200 1] [:r x nil]"), false, causal)),
      "causality-violation");
}

// Two pairs of writes, and no single choice of their order closes a cycle.
TEST(ImportedTransactions, SearchFindsAViolationThatCycleDetectionMisses) {
  const CheckResult result = Judge(
      Events({"[:w x 1] [:w a 1]", "[:w x 2] [:w b 1]", "[:w y 1] [:w c 1]",
              "[:w y 2] [:w d 1]", "[:r x 1] [:r c 1] [:r d 1]",
              "[:r x 2] [:r c 1] [:r d 1]", "[:r y 1] [:r a 1] [:r b 1]",
              "[:r y 2] [:r a 1] [:r b 1]"}),
      /*lists=*/false, TxnLevel::kSnapshot);
  ASSERT_EQ(KindsOf(result), "G-nonadjacent");
  EXPECT_TRUE(
      absl::StrContains(absl::StrJoin(result.findings[0].explanation, " "),
                        "The search found no valid order"));
}

TEST(ImportedTransactions, ExplanationNeverOrdersAVersionBeforeItself) {
  const CheckResult result =
      Judge(Events({"[:r x 2] [:w x 1]", "[:r x 1] [:w x 2]", "[:r x 1]"}),
            /*lists=*/false, TxnLevel::kSerializable);
  for (const Finding& finding : result.findings) {
    const std::string story = absl::StrJoin(finding.explanation, "\n");
    EXPECT_FALSE(absl::StrContains(story, "x = 1, which is older than T2's 1"))
        << story;
  }
}

TEST(ImportedTransactions, CheckIsNotApplicableWithoutDependencies) {
  EXPECT_EQ(Judge(Events({"[:append x 1]", "[:append y 1]"}), true).status,
            CheckStatus::kNotApplicable);
}

TEST(ImportedTransactions, AWriteOfNilIsRefused) {
  const auto history =
      ImportTxns(Done("[:w x nil]"), EdnDialect::kEdn, /*lists=*/false);
  ASSERT_TRUE(history.ok()) << history.status();
  EXPECT_FALSE(CheckForeignTxns(*history, TxnLevel::kStrict).ok());
}

TEST(ImportedTransactions, ParseErrorsIncludeTheLineNumber) {
  for (const char* text : {"{:type :ok :value [[:append x]]}", "{:type :ok}",
                           "[1]", "{:type :odd :value []}"}) {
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

TEST(Collections, BankCheckDetectsChangedTotalsAndNegativeBalances) {
  const std::string read = "{:type :ok :f :read :value {0 10, 1 20}}\n";
  EXPECT_EQ(Collect(Collection::kBank, read + read), "");
  EXPECT_EQ(Collect(Collection::kBank,
                    read + "{:type :ok :f :read :value {0 10, 1 15}}"),
            "changed-sum");
  EXPECT_EQ(Collect(Collection::kBank,
                    read + "{:type :ok :f :read :value {0 40, 1 -10}}"),
            "negative-balance");
}

TEST(Collections, SetCheckDetectsLostAndPhantomElements) {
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

TEST(Collections, CheckDoesNotHoldWithoutAnyAdd) {
  const auto set =
      ImportCalls("{:type :ok :f :read :value []}", EdnDialect::kEdn);
  EXPECT_EQ(CheckCollection(*set, Collection::kSet)->status,
            CheckStatus::kNotApplicable);
  const auto counter =
      ImportCalls("{:type :ok :f :read :value 0}", EdnDialect::kEdn);
  EXPECT_EQ(CheckCollection(*counter, Collection::kCounter)->status,
            CheckStatus::kInconclusive);
}

TEST(Collections, CounterCheckDetectsAStaleRead) {
  const std::string adds =
      "{:type :ok :f :add :value 5}\n{:type :ok :f :add :value -2}\n";
  EXPECT_EQ(
      Collect(Collection::kCounter, adds + "{:type :ok :f :read :value 3}"),
      "");
  EXPECT_EQ(
      Collect(Collection::kCounter, adds + "{:type :ok :f :read :value 5}"),
      "stale-read");
}

TEST(Collections, QueueCheckDetectsLostAndPhantomElements) {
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

TEST(Collections, SetCheckConsidersEveryAddOfTheSameElement) {
  const std::string add = Op("ok", "add", "1");
  const std::string read = Op("ok", "read", "#{1}");
  EXPECT_EQ(Collect(Collection::kSet, Op("fail", "add", "1") + add + read), "");
  EXPECT_EQ(Collect(Collection::kSet,
                    Op("info", "add", "1") + add + Op("ok", "read", "#{}")),
            "lost-ack");
  EXPECT_EQ(Collect(Collection::kSet, read + add), "phantom");
}

TEST(Collections, CounterReadMayIncludeConcurrentAdds) {
  const auto read = [](Slice value) {
    return Collect(
        Collection::kCounter,
        absl::StrCat("{:process 1 :type :invoke :f :read}",
                     Op("ok", "add", "-1"), Op("ok", "add", "1"),
                     "{:process 1 :type :ok :f :read :value ", value, "}"));
  };
  EXPECT_EQ(read("-1"), "");
  EXPECT_EQ(read("-2"), "wrong-sum");
  EXPECT_EQ(read("2"), "wrong-sum");
}

TEST(Collections, IndeterminateDequeueMayExplainAMissingElement) {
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
  EXPECT_EQ(Collect(Collection::kCounter, add + Op("ok", "add", "2 :key 2") +
                                              Op("ok", "read", "3 :key 2")),
            "wrong-sum");
  EXPECT_FALSE(
      ResultOf(Collection::kCounter, add + Op("ok", "read", "1")).ok());
  // Here the pair is an element.
  EXPECT_TRUE(ResultOf(set, Op("ok", "add", "[7 1]") +
                                Answered("read", "nil", "#{[7 1]}"))
                  ->holds());
}

TEST(Collections, ScalarResultForASetReadOrDrainIsRejected) {
  EXPECT_FALSE(ResultOf(Collection::kSet, Op("ok", "read", "1")).ok());
  EXPECT_FALSE(ResultOf(Collection::kQueue, Op("ok", "drain", "1")).ok());
}

TEST(Collections, AddUsesTheInvokedValueRatherThanTheResult) {
  const std::string read = Op("ok", "read", "#{1}");
  EXPECT_EQ(Collect(Collection::kSet, Answered("add", "1", "nil") + read), "");
  EXPECT_EQ(Collect(Collection::kSet, Answered("add", "1", "true") + read), "");
  EXPECT_EQ(Collect(Collection::kSet, Answered("add", "nil", "1") + read), "");
  // Each answer has the new sum, as with INCR of Redis.
  const std::string adds =
      Answered("add", "1", "1") + Answered("add", "1", "2");
  EXPECT_EQ(Collect(Collection::kCounter, adds + Op("ok", "read", "2")), "");
  EXPECT_EQ(Collect(Collection::kCounter, adds + Op("ok", "read", "3")),
            "wrong-sum");
}

TEST(Collections, DequeueOfNilMeansTheQueueWasEmpty) {
  EXPECT_EQ(Collect(Collection::kQueue, Op("ok", "dequeue", "nil")), "");
  EXPECT_FALSE(ResultOf(Collection::kQueue, Op("ok", "enqueue", "nil")).ok());
}

TEST(Collections, SetCheckIsInconclusiveIfTheFinalReadTimesOut) {
  const std::string text = Answered("add", "1", "1") +
                           Answered("read", "nil", "#{1}") +
                           Answered("add", "2", "2");
  EXPECT_EQ(ResultOf(Collection::kSet, text)->notes.size(), 1u);
  EXPECT_EQ(
      ResultOf(Collection::kSet, text + Op("info", "read", "nil"))->status,
      CheckStatus::kInconclusive);
}

TEST(Collections, SetElementThatDisappearsAfterBeingReadIsLost) {
  EXPECT_EQ(Collect(Collection::kSet, Op("info", "add", "1") +
                                          Op("ok", "read", "#{1}") +
                                          Op("ok", "read", "#{}")),
            "lost-ack");
}

TEST(Collections, CompletionThatMismatchesItsInvocationIsRejected) {
  EXPECT_FALSE(ResultOf(Collection::kCounter,
                        Op("invoke", "read", "nil") + Op("ok", "add", "1"))
                   .ok());
}

bool HasNote(const CheckResult& result, Slice text) {
  return absl::StrContains(absl::StrJoin(result.notes, "\n"), text);
}

TEST(ImportedEventOrder, WarnsAboutUnorderedTimesAndMissingInvocations) {
  const auto late_call = [](Slice f, Slice value) {
    return Op("invoke", f, absl::StrCat(value, " :time 1")) +
           Op("ok", f, absl::StrCat(value, " :time 9")) +
           Op("invoke", f, absl::StrCat(value, " :time 5 :process 1"));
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

TEST(Collections, DuplicatesInASetReadProduceAWarning) {
  const std::string text = Op("ok", "add", "1") + Op("ok", "read", "[1 1]");
  EXPECT_TRUE(HasNote(*ResultOf(Collection::kSet, text), "duplicate"));
}

TEST(Collections, SumsDoNotOverflow) {
  const std::string add = Op("info", "add", "4611686018427387904");
  EXPECT_EQ(Collect(Collection::kCounter, add + add + Op("ok", "read", "0")),
            "");
}

}  // namespace
}  // namespace wringer::reports
