#include "sim/verdict/losses.h"

#include <vector>

#include "gtest/gtest.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/verdict/lost_writes.h"

namespace wringer::sim {
namespace {

using reports::CheckResult;
using reports::CheckStatus;

// What the answers of clients show: another one of the kept values was read.
std::vector<CheckResult> LossesSeen() {
  CheckResult lost{.id = "lost-acks"};
  lost.Add({});
  lost.Add({});
  return {CheckResult{.id = "linearizable"}, lost};
}

TEST(LostAckCheck, PassesIfNoWriteWasLostToAConflict) {
  std::vector<CheckResult> checks = LossesSeen();
  AdjustForWriteConflicts({.acknowledged = 9, .lost = 0}, &checks);
  EXPECT_EQ(checks[1].status, CheckStatus::kHolds);
  EXPECT_EQ(checks[1].violations, 0u);
  EXPECT_TRUE(checks[1].findings.empty());
  EXPECT_EQ(checks[1].summary, "9 of 9 acknowledged writes verified");
}

TEST(LostAckCheck, CountsWritesLostToConflicts) {
  std::vector<CheckResult> checks = LossesSeen();
  AdjustForWriteConflicts({.acknowledged = 9, .lost = 4}, &checks);
  EXPECT_EQ(checks[1].status, CheckStatus::kViolated);
  EXPECT_EQ(checks[1].violations, 4u);
  EXPECT_EQ(checks[1].summary, "4 of 9 acknowledged writes");
  EXPECT_EQ(checks[0].violations, 0u);
}

TEST(LostAckCheck, CountsLossesThatNoClientObserved) {
  for (const auto status : {CheckStatus::kHolds, CheckStatus::kNotApplicable}) {
    std::vector<CheckResult> checks = {{.id = "lost-acks", .status = status}};
    AdjustForWriteConflicts({.changes = 9, .changes_missing = 4}, &checks);
    EXPECT_EQ(checks[0].status, CheckStatus::kViolated);
  }
}

// Transaction i + 1 reads and replaces version `replaced[i]` of one key, which
// has the version `last` in the end. The outcome of `unknown` is not known.
CheckResult CheckOf(const std::vector<reports::Tag>& replaced,
                    reports::Tag last, reports::Tag unknown,
                    const Scenario& scenario) {
  RunResult result;
  reports::History& history = result.history;
  const reports::KeyId key = history.InternKey("x");
  for (std::uint64_t i = 0; i < replaced.size(); ++i) {
    reports::Transaction txn{.op_id = i + 1};
    const bool ok = txn.op_id != unknown;
    txn.accesses = {{.key = key,
                     .reads = ok,
                     .writes = true,
                     .observed_tag = replaced[i],
                     .replaced = ok ? replaced[i] : 0}};
    history.CompleteTxn(history.CallTxn(txn, {2 * i + 1, 0}),
                        ok ? reports::Outcome::kOk : reports::Outcome::kUnknown,
                        {2 * i + 2, 0});
  }
  result.txn_versions[key] = last;
  std::vector<CheckResult> checks = {{.id = "lost-acks"}};
  AddLostTransactions(scenario, result, &checks);
  return checks[0];
}

std::uint64_t LostOf(const std::vector<reports::Tag>& replaced,
                     reports::Tag last, reports::Tag unknown = 0) {
  const CheckResult check = CheckOf(replaced, last, unknown, Scenario());
  EXPECT_EQ(check.holds(), check.violations == 0);
  return check.violations;
}

TEST(AddLostTransactions, CountsCommitsMissingFromFinalVersionChain) {
  EXPECT_EQ(LostOf({0, 1, 2, 3}, 4), 0u);
  EXPECT_EQ(LostOf({0, 1, 2, 1}, 4), 2u);
  EXPECT_EQ(LostOf({0, 1, 2, 3}, 1), 3u);
  EXPECT_EQ(LostOf({0, 1, 2, 3}, 0), 4u);
  EXPECT_EQ(LostOf({0, 0, 1, 3}, 4), 1u);
}

TEST(AddLostTransactions, VersionChainIncludesUnknownOutcomes) {
  EXPECT_EQ(LostOf({0, 1, 2, 3}, 4, /*unknown=*/3), 0u);
  EXPECT_EQ(LostOf({0, 1, 1, 3}, 4, /*unknown=*/3), 1u);
}

TEST(AddLostTransactions, IgnoresLostUpdatesUnderReadCommitted) {
  Scenario scenario;
  scenario.workload.levels.isolation = txn::Isolation::kReadCommitted;
  EXPECT_TRUE(CheckOf({0, 1, 1, 3}, 4, 3, scenario).holds());
  // May lose writes.
  Kv(scenario).replication.model = ReplicationModel::kQuorum;
  Kv(scenario).replication.quorum.w = 1;
  EXPECT_EQ(CheckOf({0, 1, 1, 3}, 4, 3, scenario).status,
            CheckStatus::kNotApplicable);
}

}  // namespace
}  // namespace wringer::sim
