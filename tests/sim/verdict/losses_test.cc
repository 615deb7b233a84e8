#include "sim/verdict/losses.h"

#include <vector>

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

using reports::CheckResult;
using reports::CheckStatus;

// What the answers of clients show: another one of the kept values was read.
std::vector<CheckResult> Seen() {
  CheckResult lost{.id = "lost-acks"};
  lost.Add({});
  lost.Add({});
  return {CheckResult{.id = "linearizable"}, lost};
}

TEST(CorrectByConflicts, NothingIsLostIfEveryValueIsKnownAtTheEnd) {
  std::vector<CheckResult> checks = Seen();
  CorrectByConflicts({.answered = 9, .lost = 0}, &checks);
  EXPECT_EQ(checks[1].status, CheckStatus::kHolds);
  EXPECT_EQ(checks[1].violations, 0u);
  EXPECT_TRUE(checks[1].findings.empty());
  EXPECT_EQ(checks[1].summary, "9 acknowledged");
}

TEST(CorrectByConflicts, CountsTheWritesThatGaveWay) {
  std::vector<CheckResult> checks = Seen();
  CorrectByConflicts({.answered = 9, .lost = 4}, &checks);
  EXPECT_EQ(checks[1].status, CheckStatus::kViolated);
  EXPECT_EQ(checks[1].violations, 4u);
  EXPECT_EQ(checks[1].summary, "4 of 9 acknowledged writes");
  EXPECT_EQ(checks[0].violations, 0u);
}

TEST(CorrectByConflicts, ALossCountsEvenIfNoClientSawIt) {
  for (const auto status : {CheckStatus::kHolds, CheckStatus::kNotApplicable}) {
    std::vector<CheckResult> checks = {{.id = "lost-acks", .status = status}};
    CorrectByConflicts({.changes = 9, .changes_missing = 4}, &checks);
    EXPECT_EQ(checks[0].status, CheckStatus::kViolated);
  }
}

// Transaction i + 1 replaces version `replaced[i]` of one key, which has the
// version `last` in the end.
std::uint64_t LostOf(const std::vector<reports::Tag>& replaced,
                     reports::Tag last) {
  RunResult result;
  reports::History& history = result.history;
  const reports::KeyId key = history.InternKey("x");
  for (std::uint64_t i = 0; i < replaced.size(); ++i) {
    reports::Transaction txn{.op_id = i + 1};
    txn.accesses = {{.key = key, .writes = true, .replaced = replaced[i]}};
    history.CompleteTxn(history.CallTxn(txn, {2 * i + 1, 0}),
                        reports::Outcome::kOk, {2 * i + 2, 0});
  }
  result.txn_versions[key] = last;
  std::vector<CheckResult> checks = {{.id = "lost-acks"}};
  AddLostTransactions(result, &checks);
  EXPECT_EQ(checks[0].holds(), checks[0].violations == 0);
  return checks[0].violations;
}

TEST(AddLostTransactions, CountsThoseThatDoNotLeadToTheFinalVersion) {
  EXPECT_EQ(LostOf({0, 1, 2, 3}, 4), 0u);
  EXPECT_EQ(LostOf({0, 1, 2, 1}, 4), 2u);
  EXPECT_EQ(LostOf({0, 1, 2, 3}, 1), 3u);
  EXPECT_EQ(LostOf({0, 1, 2, 3}, 0), 4u);
}

}  // namespace
}  // namespace wringer::sim
