#include "engine/shard/table.h"

#include <gtest/gtest.h>

namespace wringer::shard {
namespace {

constexpr GroupId kLow{2};
constexpr GroupId kHigh{3};

TEST(ShardTable, WithoutShardsTheFirstGroupHasAllKeys) {
  const Table table;
  EXPECT_EQ(table.Find("").group, kFirstDataGroup);
  EXPECT_EQ(table.Find("zebra").keys, KeyRange{});
  EXPECT_EQ(table.epoch(), ShardEpoch{0});
}

TEST(ShardTable, FindsTheShardOfKeysAtARangeBoundary) {
  const Table table({"m"});
  EXPECT_EQ(table.Find("lzzz").group, kLow);
  EXPECT_EQ(table.Find("m").group, kHigh);
  EXPECT_EQ(table.Find("m").keys.begin, "m");
}

TEST(ShardTable, SplitKeepsTheOwnerAndMoveUpdatesTheEpoch) {
  Table table({"m"});
  EXPECT_TRUE(table.Split("t"));
  EXPECT_FALSE(table.Split("t"));
  EXPECT_EQ(table.Find("t").group, kHigh);
  table.Assign("x", kLow, ShardEpoch{1});
  EXPECT_EQ(table.Find("t").group, kLow);
  EXPECT_EQ(table.Find("s").group, kHigh);
  EXPECT_EQ(table.Find("s").since_epoch, ShardEpoch{0});
  EXPECT_EQ(table.epoch(), ShardEpoch{1});
}

TEST(ShardTable, TableEpochIsTheMaximumShardEpoch) {
  Table table({"m"});
  table.Assign("m", kLow, ShardEpoch{2});
  const Table copy = *Table::FromRows(table.rows());
  EXPECT_EQ(copy.epoch(), ShardEpoch{2});
  table.Merge("m");
  EXPECT_EQ(table.epoch(), ShardEpoch{0});
}

}  // namespace
}  // namespace wringer::shard
