#include "sim/systems/kv/oracle/log/log_oracle.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

class LogOracleTest : public testing::Test {
 protected:
  LogOracleTest() : world_({.seed = 1}), log_(&world_) {}

  void HoldTo(const OracleGuarantees& promises) {
    oracle_ = std::make_unique<LogOracle>(promises, &log_);
  }
  // Appends entries (term, payload) from `index` on, after an entry of term
  // `before`.
  void Append(NodeId node, std::uint64_t before, std::uint64_t index,
              const std::vector<std::pair<std::uint64_t, std::string>>& what) {
    std::vector<replication::LogEntry> entries;
    for (const auto& [term, payload] : what) {
      entries.push_back({.term = Term(term),
                         .index = LogIndex(index++),
                         .kind = replication::EntryKind::kCommand,
                         .payload = payload});
    }
    oracle_->OnAppended({.node = node,
                         .incarnation = {},
                         .previous_term = Term(before),
                         .entries = &entries});
  }
  std::vector<std::string> Found() const {
    std::vector<std::string> found;
    for (const OracleViolation& f : log_.findings()) found.push_back(f.text);
    return found;
  }
  using V = std::vector<std::string>;

  World world_;
  FindingLog log_;
  std::unique_ptr<LogOracle> oracle_ =
      std::make_unique<LogOracle>(OracleGuarantees(), &log_);
};

TEST_F(LogOracleTest, AcceptsIdenticalEntriesOnSeveralReplicas) {
  Append(kN1, 0, 1, {{1, "a"}, {1, "b"}});
  Append(kN2, 0, 1, {{1, "a"}});
  Append(kN2, 1, 2, {{1, "b"}});
  EXPECT_EQ(Found(), V{});
  EXPECT_EQ(oracle_->check_count(), 4u);
}

TEST_F(LogOracleTest, AllowsDifferentTermsAtTheSameIndex) {
  Append(kN1, 0, 1, {{1, "a"}, {1, "b"}});
  Append(kN2, 1, 2, {{2, "c"}});
  EXPECT_EQ(Found(), V{});
}

TEST_F(LogOracleTest, FlagsDifferentContentsAtSameIndexAndTerm) {
  Append(kN1, 0, 1, {{1, "a"}});
  Append(kN2, 0, 1, {{1, "b"}});
  EXPECT_EQ(Found(),
            V{"appended entry 1 of term 1 with different contents than n1"});
  EXPECT_EQ(log_.findings()[0].rule, "log-matching");
}

TEST_F(LogOracleTest, FlagsSameEntryWithDifferentPreviousTerm) {
  Append(kN1, 0, 1, {{1, "a"}, {3, "c"}});
  Append(kN2, 0, 1, {{2, "b"}, {3, "c"}});
  EXPECT_EQ(
      Found(),
      V{"appended entry 2 of term 3 with a different previous term than n1"});
}

TEST_F(LogOracleTest, ForgetsEntriesHeldOnlyByACrashedReplica) {
  Append(kN1, 0, 1, {{1, "a"}, {1, "b"}});
  Append(kN2, 0, 1, {{1, "a"}});
  oracle_->OnDeath({.node = kN1, .incarnation = {}});
  Append(kN1, 1, 2, {{1, "other"}});
  EXPECT_EQ(Found(), V{});
  Append(kN1, 0, 1, {{1, "other"}});
  EXPECT_EQ(Found(),
            V{"appended entry 1 of term 1 with different contents than n1"});
}

TEST_F(LogOracleTest, EntriesBelowASnapshotAreNotCompared) {
  Append(kN1, 1, 5, {{3, "c"}});
  // The entries before are covered by a snapshot.
  Append(kN2, 0, 5, {{3, "c"}});
  EXPECT_EQ(Found(), V{});
}

TEST_F(LogOracleTest, DesignsWithTwoLeadersInATermAreNotChecked) {
  HoldTo({.one_leader = false});
  Append(kN1, 0, 1, {{1, "a"}});
  Append(kN2, 0, 1, {{1, "b"}});
  HoldTo({.synced = false});
  oracle_->OnUnsyncedLoss();
  Append(kN1, 0, 1, {{1, "a"}});
  Append(kN2, 0, 1, {{1, "b"}});
  EXPECT_EQ(Found(), V{});
}

}  // namespace
}  // namespace wringer::sim
