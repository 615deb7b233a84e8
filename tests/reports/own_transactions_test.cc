// Each anomaly of transactions is found and named in our own histories.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "reports/history/jsonl.h"
#include "reports/transactions/fencing.h"
#include "reports/transactions/transactions.h"
#include "tests/reports/finding_kinds.h"

namespace wringer::reports {
namespace {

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
      access(read.key).observed_tag = read.seen;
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

TEST(Transactions, DetectsEachAnomalyFromRecordedVersions) {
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

TEST(Transactions, TwoWritesReplacingOneVersionAreAlwaysALostUpdate) {
  Txns fork;
  fork.Add({}, {{0, 0}});
  fork.Add({}, {{0, 0}});
  EXPECT_EQ(fork.Kinds(TxnLevel::kReadUncommitted), "lost-update");
}

TEST(Transactions, VersionWithoutACommittedWriteIsAnAbortedRead) {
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

TEST(Transactions, IndeterminateWriteIsInferredFromAVersionGap) {
  Txns run;
  run.Add({}, {{0, 0}});
  run.Add({}, {{0, 0}}, Outcome::kUnknown);  // it replaced version 1
  run.Add({{0, 1}, {1, 4}}, {});
  run.Add({{0, 2}}, {{1, 0}});
  // The third saw what the fourth wrote, but not what the fourth had seen.
  EXPECT_EQ(run.Kinds(TxnLevel::kSnapshot), "G-single");
}

TEST(Transactions, IndeterminateWritesDoNotHideAStaleRead) {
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

TEST(Transactions, OverwritingItsOwnVersionIsAnAnomaly) {
  Txns run;
  run.Add({{0, 1}}, {{0, 1}});
  EXPECT_EQ(run.Kinds(), "G1a");
}

TEST(Transactions, DetectsAChangedSumOfAccountBalances) {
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

TEST(Transactions, DetectsAStaleFencingTokenInAnIndeterminateWrite) {
  History h;
  const KeyId key = h.InternKey("l/guarded");
  Transaction writer{.op_id = 1};
  writer.accesses = {{.key = key, .writes = true, .number = 3}};
  Transaction reader{.op_id = 2};
  reader.accesses = {
      {.key = key, .reads = true, .observed_tag = 1, .number = 2}};
  h.CompleteTxn(h.CallTxn(writer, {1, 0}), Outcome::kUnknown, {2, 0});
  h.CompleteTxn(h.CallTxn(reader, {3, 0}), Outcome::kOk, {4, 0});
  EXPECT_EQ(KindsOf(CheckFencing(h)), "stale-holder");
}

TEST(Transactions, DetectsAWriteWithAStaleFencingToken) {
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
                       .observed_tag = last,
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
