// Decisions of the balancer, without a cluster.
#include "engine/shard/balancer.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "tests/engine/shard/shard_testing.h"

namespace wringer::shard {
namespace {

const std::vector<GroupId> kGroups = {kA, kB};
const BalancerOptions kOptions{.on = true, .split_above = 1000, .hot = 100};

struct Held {
  std::string first;
  GroupId group;
  std::uint64_t bytes = 0;
  std::uint64_t requests = 0;
  bool in_cooldown = false;
  bool idle = false;
};

// The middle of a shard "a" is "a5".
std::optional<Command> Next(const std::vector<Held>& shards) {
  std::vector<Row> rows;
  std::vector<ShardLoad> loads;
  for (const Held& shard : shards) {
    if (!rows.empty()) rows.back().keys.end = shard.first;
    rows.push_back(
        {.keys = {shard.first, ""}, .group = shard.group, .since_epoch = {}});
    loads.push_back({.load = {.bytes = shard.bytes,
                              .requests_per_second = shard.requests,
                              .median_record_key = shard.first + "5",
                              .median_request_key = shard.first + "7"},
                     .in_cooldown = shard.in_cooldown,
                     .idle = shard.idle});
  }
  return NextCommand(*Table::FromRows(rows), loads, kGroups, kOptions);
}

Command Split(std::string key) {
  return {Command::Kind::kSplit, std::move(key)};
}
Command MoveTo(std::string key, GroupId to) {
  return {Command::Kind::kMove, std::move(key), to};
}

TEST(Balancer, ABalancedClusterIsLeftAlone) {
  EXPECT_EQ(Next({{"", kA, 500, 90}, {"m", kB, 400, 80}}), std::nullopt);
}

TEST(Balancer, LargeShardIsSplitAtItsMedianKey) {
  EXPECT_EQ(Next({{"", kA, 1001}, {"m", kB, 900}}), Split("5"));
  EXPECT_EQ(Next({{"", kA, 1001, 0, true}, {"m", kB, 900}}), std::nullopt);
}

TEST(Balancer, HotShardIsSplitAtTheMedianOfItsRequests) {
  EXPECT_EQ(Next({{"", kA, 10, 20}, {"m", kB, 10, 300}}), Split("m7"));
}

TEST(Balancer, LargeShardWithOneHotKeyIsSplitAtItsMedianKey) {
  const Row row{.keys = {}, .group = kA, .since_epoch = {}};
  const Load load{.bytes = 1001,
                  .requests_per_second = 300,
                  .median_record_key = "5",
                  .median_request_key = ""};
  EXPECT_EQ(
      NextCommand(*Table::FromRows({row}), {{.load = load}}, kGroups, kOptions),
      Split("5"));
}

TEST(Balancer, MovesTheShardThatBestEvensOutTheLoad) {
  EXPECT_EQ(Next({{"", kA, 0, 150}, {"d", kA, 0, 90}, {"g", kA, 0, 60}}),
            MoveTo("", kB));
  // The groups differ only in bytes. The shard with 900 bytes is nearest to
  // half of the difference.
  EXPECT_EQ(Next({{"", kA, 900}, {"d", kA, 500}, {"g", kA, 100}, {"m", kB}}),
            MoveTo("", kB));
}

TEST(Balancer, SkipsAMoveThatWouldOnlyReverseTheImbalance) {
  EXPECT_EQ(Next({{"", kA, 1000, 95}, {"m", kB, 10, 90}}), std::nullopt);
}

TEST(Balancer, SmallAndIdleNeighboursOfOneGroupAreMerged) {
  const Command merge{Command::Kind::kMerge, "d"};
  EXPECT_EQ(Next({{"", kA, 10, 0, false, true},
                  {"d", kA, 10, 0, false, true},
                  {"m", kB}}),
            merge);
  EXPECT_EQ(Next({{"", kA, 10, 0, false, true}, {"d", kA, 10}, {"m", kB}}),
            std::nullopt);
  EXPECT_EQ(Next({{"", kA, 10, 0, false, true}, {"d", kB, 10, 0, false, true}}),
            std::nullopt);
}

// With constant loads the balancer stops after some commands, because they do
// not undo each other.
TEST(Balancer, ConvergesUnderConstantLoad) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    // Every key of 0 .. 99 has its own size and load, which stay as they are.
    std::vector<Load> keys(100);
    std::uint64_t x = seed;
    for (Load& key : keys) {
      x = x * 6364136223846793005 + 1442695040888963407;
      key.bytes = (x >> 33) % 200;
      key.requests_per_second = (x >> 43) % 30 == 0 ? (x >> 50) % 90 : 0;
    }
    const auto name = [](std::size_t i) {
      return std::string{char('0' + i / 10), char('0' + i % 10)};
    };
    Directory directory;
    int commands = 0;
    for (; commands < 300; ++commands) {
      std::vector<ShardLoad> loads;
      for (const Row& row : directory.table().rows()) {
        ShardLoad& shard = loads.emplace_back();
        std::vector<std::string> held;
        for (std::size_t i = 0; i < keys.size(); ++i) {
          if (!row.keys.Contains(name(i))) continue;
          held.push_back(name(i));
          shard.load.bytes += keys[i].bytes;
          shard.load.requests_per_second += keys[i].requests_per_second;
        }
        shard.idle = shard.load.requests_per_second == 0;
        if (held.size() < 2) continue;
        shard.load.median_record_key = held[held.size() / 2];
        shard.load.median_request_key = held[held.size() / 2];
      }
      const auto command =
          NextCommand(directory.table(), loads, kGroups, kOptions);
      if (!command) break;
      ASSERT_TRUE(directory.Add(*command).ok()) << CommandText(*command);
      while (!directory.tasks().empty()) {
        const ShardEpoch epoch = directory.tasks().front().epoch;
        directory.Publish(epoch);
        directory.Finish(epoch);
      }
    }
    EXPECT_LT(commands, 300) << "seed " << seed;
  }
}

}  // namespace
}  // namespace wringer::shard
