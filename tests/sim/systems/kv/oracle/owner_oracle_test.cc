#include "sim/systems/kv/oracle/owner_oracle.h"

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

using shard::Change;
using shard::Ownership;

constexpr GroupId kA{2};
constexpr GroupId kB{3};

class OwnerOracleTest : public testing::Test {
 protected:
  OwnerOracleTest() : world_({.seed = 1}), log_(&world_) {}

  // A replica of `group` executes `change` as entry `index` of its log.
  void Execute(GroupId group, Ownership* owned, std::uint64_t index,
               const Change& change, shard::RangeSummary held = {}) {
    ASSERT_EQ(owned->Apply(change), shard::ChangeResult::Status::kDone);
    oracle_.OnOwnershipChanged({.node = NodeId(1),
                                .group = group,
                                .position = {Term(1), LogIndex(index)},
                                .change = &change,
                                .owned = owned,
                                .range_contents = held});
  }
  static Change Of(Change::Kind kind) {
    return {.kind = kind, .keys = {"a", "m"}, .epoch = ShardEpoch(1)};
  }

  World world_;
  FindingLog log_;
  shard::Table table_{{"m"}};
  OwnerOracle oracle_{table_, &log_};
  Ownership a_{std::vector<shard::KeyRange>{{.begin = "", .end = "m"}}};
  Ownership b_{std::vector<shard::KeyRange>{{.begin = "m", .end = ""}}};
};

TEST_F(OwnerOracleTest, AcceptsShardMoveThatFreezesSourceFirst) {
  Execute(kA, &a_, 5, Of(Change::Kind::kFreeze));
  Execute(kB, &b_, 9, Of(Change::Kind::kGrant));
  table_.Split("a");
  table_.Assign("a", kB, ShardEpoch(1));
  oracle_.OnTable(table_);
  EXPECT_EQ(log_.total(), 0u);
  EXPECT_EQ(oracle_.check_count(), 2u);
}

TEST_F(OwnerOracleTest, FlagsShardGrantedBeforeSourceIsFrozen) {
  Execute(kB, &b_, 9, Of(Change::Kind::kGrant));
  ASSERT_EQ(log_.total(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "one-owner");
}

TEST_F(OwnerOracleTest, FlagsDirectoryUpdateBeforeShardHandover) {
  Execute(kA, &a_, 5, Of(Change::Kind::kFreeze));
  table_.Split("a");
  table_.Assign("a", kB, ShardEpoch(1));
  oracle_.OnTable(table_);
  ASSERT_EQ(log_.total(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "one-owner");
}

TEST_F(OwnerOracleTest, AllowsOldOwnerInDirectoryOnlyDuringAMove) {
  Execute(kA, &a_, 5, Of(Change::Kind::kFreeze));
  oracle_.OnTable(table_);
  EXPECT_EQ(log_.total(), 0u);
  oracle_.OnShardsIdle();
  EXPECT_EQ(log_.total(), 1u);
}

TEST_F(OwnerOracleTest, FlagsShardWhoseDataChangesDuringAMove) {
  shard::RangeSummary held;
  held.Add("b", false, OpId(7), "value", false);
  Execute(kA, &a_, 5, Of(Change::Kind::kFreeze), held);
  Execute(kB, &b_, 9, Of(Change::Kind::kGrant));
  ASSERT_EQ(log_.total(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "shard-move");
}

TEST_F(OwnerOracleTest, FlagsGroupServingKeysThatItDoesNotOwn) {
  Execute(kA, &a_, 5, Of(Change::Kind::kFreeze));
  Execute(kB, &b_, 9, Of(Change::Kind::kGrant));
  const auto serve = [this](GroupId group, std::uint64_t epoch,
                            std::uint64_t at) {
    oracle_.OnServed({.node = NodeId(1),
                      .group = group,
                      .keys = {"b", "c"},
                      .routing_epoch = ShardEpoch(epoch),
                      .at = LogIndex(at)});
  };
  serve(kA, 0, 4);   // before it was frozen
  serve(kB, 1, 12);  // after it was granted
  EXPECT_EQ(log_.total(), 0u);
  serve(kA, 0, 6);
  serve(kB, 1, 8);
  serve(kB, 0, 12);         // by a table from before the move
  serve(GroupId(9), 0, 1);  // has never owned a shard
  EXPECT_EQ(log_.total(), 4u);
  EXPECT_EQ(log_.findings()[0].rule, "served");
}

}  // namespace
}  // namespace wringer::sim
