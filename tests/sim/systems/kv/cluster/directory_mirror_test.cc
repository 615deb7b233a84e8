#include "sim/systems/kv/cluster/directory_mirror.h"

#include <gtest/gtest.h>

#include <string>

#include "engine/session/result.h"
#include "engine/wire/messages.h"

namespace wringer::sim {
namespace {

using wire::Outcome;

class DirectoryMirrorTest : public ::testing::Test {
 protected:
  // The log entry of a client that has read the newest directory, and that
  // begins a shard at `key`.
  std::string Split(const std::string& key) {
    shard::Directory after = mirror_.directory();
    EXPECT_TRUE(after.Add({shard::Command::Kind::kSplit, key}).ok());
    wire::Command command;
    command.op = OpId{++ops_};
    command.kind = wire::OpKind::kBatch;
    txn::EncodeBatch(after.DiffBatchFrom(mirror_.directory(), command.op),
                     &command.value);
    std::string payload;
    wire::EncodeCommand(command, &payload);
    return payload;
  }
  // A second later group 1 reaches the entry at `index`, and its result has the
  // position of the entry at `executed_at`.
  void Reach(const std::string& payload, std::uint64_t index, Outcome outcome,
             std::uint64_t executed_at) {
    world_.Schedule(
        {.at = world_.now() + kSecond, .fn = [](void*, std::uint64_t) {}});
    world_.RunUntil(world_.now() + kSecond);
    session::Result result;
    result.outcome = outcome;
    result.cas_applied = outcome == Outcome::kOk;
    result.position = {Term{1}, LogIndex{executed_at}};
    mirror_.OnApplied({.node = NodeId{1},
                       .incarnation = Incarnation{1},
                       .position = {Term{1}, LogIndex{index}},
                       .kind = replication::EntryKind::kCommand,
                       .payload = payload,
                       .result = &result});
  }
  bool BeginsAt(const std::string& key) const {
    return mirror_.directory().table().Find(key).keys.begin == key;
  }

  World world_{WorldOptions{.seed = 1}};
  DirectoryMirror mirror_{&world_, shard::Table()};
  std::uint64_t ops_ = 0;
};

TEST_F(DirectoryMirrorTest, TracksAppliedShardSplits) {
  Reach(Split("d"), 1, Outcome::kOk, 1);
  Reach(Split("h"), 2, Outcome::kOk, 2);
  EXPECT_TRUE(BeginsAt("d"));
  EXPECT_TRUE(BeginsAt("h"));
  EXPECT_EQ(mirror_.TableHistory().size(), 3u);
}

TEST_F(DirectoryMirrorTest, TimestampsAreRelativeToWorkloadStart) {
  Reach(Split("d"), 1, Outcome::kOk, 1);
  Reach(Split("h"), 2, Outcome::kOk, 2);
  world_.StartScenarioClock();
  Reach(Split("k"), 3, Outcome::kOk, 3);
  const std::vector<TimestampedTable> tables = mirror_.TableHistory();
  ASSERT_EQ(tables.size(), 2u);
  EXPECT_EQ(tables[0].since, 0);
  EXPECT_EQ(tables[0].table.rows().size(), 3u);
  EXPECT_EQ(tables[1].since, kSecond);
}

// The group had forgotten the session of the client, which then tries another
// change. That one expects a directory without the refused change.
TEST_F(DirectoryMirrorTest, IgnoresRejectedShardSplits) {
  const std::string refused = Split("d");
  const std::string accepted = Split("h");
  Reach(refused, 1, Outcome::kSessionUnknown, 1);
  Reach(accepted, 2, Outcome::kOk, 2);
  EXPECT_FALSE(BeginsAt("d"));
  EXPECT_TRUE(BeginsAt("h"));
}

TEST_F(DirectoryMirrorTest, IgnoresRetriedShardSplits) {
  const std::string split = Split("d");
  Reach(split, 1, Outcome::kOk, 1);
  Reach(split, 2, Outcome::kOk, 1);
  EXPECT_EQ(mirror_.TableHistory().size(), 2u);
}

}  // namespace
}  // namespace wringer::sim
