#include "sim/systems/kv/oracle/leaderless/overlap_oracle.h"

#include <optional>

#include "gtest/gtest.h"
#include "sim/world/core/node_runtime.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

using replication::Version;
using replication::VersionedValue;

// Three owners, of whom a read asks two.
class OverlapOracleTest : public testing::Test {
 protected:
  OverlapOracleTest()
      : world_({.seed = 1}), log_(&world_), mirror_([](Slice) {
          return std::vector<NodeId>{NodeId(1), NodeId(2), NodeId(3)};
        }) {
    Start(/*synced=*/true);
  }

  void Start(bool synced, Nanos keeps_tombstones = 0) {
    oracle_.emplace(CopyGuarantees{.n = 3, .w = 2, .r = 2, .synced = synced},
                    keeps_tombstones, &mirror_, &world_, &log_);
  }
  void Holds(std::uint32_t node, Version version, bool tombstone = false) {
    const VersionedValue held{version, tombstone, "v"};
    oracle_->OnStoreChanged(
        {.node = NodeId(node), .owner = {}, .key = "k", .value = &held});
  }
  void Removes(std::uint32_t node) {
    oracle_->OnStoreChanged(
        {.node = NodeId(node), .owner = {}, .key = "k", .value = nullptr});
  }
  void Acknowledges(Version version) {
    oracle_->OnWriteAcknowledged({.node = NodeId(1),
                                  .key = "k",
                                  .version = version,
                                  .position = {},
                                  .requested_level = {},
                                  .delivered_level = {}});
  }
  bool Reads(Version version) {
    return oracle_->JudgeRead(
        {.op = OpId(1), .key = "k", .observed_write = version.op});
  }
  bool Wrote(Version version) const {
    return oracle_->JudgeWrite({.op = version.op, .key = "k"});
  }
  std::string Rule() const {
    return log_.findings().empty() ? "" : log_.findings()[0].rule;
  }

  World world_;
  FindingLog log_;
  StoreMirror mirror_;
  std::optional<OverlapOracle> oracle_;
};

TEST_F(OverlapOracleTest, AllowsReadToMissAWriteOnTooFewReplicas) {
  for (const std::uint32_t node : {1u, 2u, 3u}) Holds(node, kOld);
  Holds(1, kNew);
  Acknowledges(kNew);
  // An old answer is explained, so the read proves nothing.
  EXPECT_FALSE(Reads(kOld));
  EXPECT_EQ(Rule(), "");
}

TEST_F(OverlapOracleTest, FlagsReadThatMissesAWriteOnAQuorum) {
  for (const std::uint32_t node : {1u, 2u, 3u}) Holds(node, kOld);
  for (const std::uint32_t node : {1u, 3u}) Holds(node, kNew);
  Acknowledges(kNew);
  EXPECT_TRUE(Reads(kNew));
  EXPECT_EQ(Rule(), "");
  EXPECT_TRUE(Reads(kOld));
  EXPECT_EQ(Rule(), "overlap");
}

TEST_F(OverlapOracleTest, SyncedCopiesSurvivePowerLossButNotWipe) {
  for (const bool wiped : {false, true}) {
    Start(/*synced=*/true);
    for (const std::uint32_t node : {1u, 2u}) Holds(node, kNew);
    Acknowledges(kNew);
    for (const std::uint32_t node : {1u, 2u}) {
      oracle_->OnDeath({.node = NodeId(node),
                        .incarnation = {},
                        .power_lost = true,
                        .disk_wiped = wiped});
    }
    EXPECT_EQ(Wrote(kNew), !wiped);
    EXPECT_EQ(Reads(Version()), !wiped);
    EXPECT_EQ(log_.total(), 1u);  // of the disks that kept everything
  }
}

TEST_F(OverlapOracleTest, UnsyncedCopiesSurviveCrashButNotPowerLoss) {
  Start(/*synced=*/false);
  Holds(1, kNew);
  oracle_->OnDeath({.node = NodeId(1), .incarnation = {}});
  EXPECT_TRUE(Wrote(kNew));
  oracle_->OnDeath({.node = NodeId(1), .incarnation = {}, .power_lost = true});
  EXPECT_FALSE(Wrote(kNew));
}

TEST_F(OverlapOracleTest, SkipsWriteVersionedBelowAnEarlierWrite) {
  Holds(1, kNew);
  Acknowledges(kNew);
  Holds(2, kOld);
  EXPECT_FALSE(Wrote(kOld));
  EXPECT_TRUE(Wrote(kNew));
}

TEST_F(OverlapOracleTest, FlagsStoredVersionGoingBackwards) {
  Holds(1, kNew);
  Holds(1, kOld);
  EXPECT_EQ(Rule(), "store");
}

// An operator restored an old copy of the disk.
TEST_F(OverlapOracleTest, ARestoredDiskMayHoldOlderVersions) {
  Start(/*synced=*/true);
  Holds(1, kNew);
  oracle_->OnDiskCorrupted(NodeId(1));
  oracle_->OnBoot(NodeId(1), Incarnation(2));
  Holds(1, kOld);
  EXPECT_EQ(log_.total(), 0u);
  oracle_->OnBoot(NodeId(1), Incarnation(3));
  Holds(1, kNew);
  oracle_->OnBoot(NodeId(1), Incarnation(4));
  Holds(1, kOld);
  EXPECT_EQ(log_.total(), 1u);  // this disk was not damaged
}

// Found by the swarm at seed 0x5745. The read asks n3 first, and n1 last.
TEST_F(OverlapOracleTest, AllowsReadToMissAPurgedTombstone) {
  for (const std::uint32_t node : {1u, 2u, 3u}) Holds(node, kOld);
  for (const std::uint32_t node : {1u, 2u, 3u})
    Holds(node, kNew, /*tombstone=*/true);
  Removes(1);
  EXPECT_FALSE(Reads(kOld));
  EXPECT_EQ(Rule(), "");
}

TEST_F(OverlapOracleTest, FlagsPurgeOfALiveValue) {
  Holds(1, kOld, /*tombstone=*/true);
  Removes(1);
  EXPECT_EQ(Rule(), "");
  Holds(1, kNew);
  Removes(1);
  EXPECT_EQ(Rule(), "store");
}

TEST_F(OverlapOracleTest, FlagsTombstonePurgedWithinGracePeriod) {
  NodeRuntime node(&world_, NodeId(1));
  Start(/*synced=*/true, /*keeps_tombstones=*/10);
  const auto deletion = [&node](Nanos age) {
    return Version{static_cast<std::uint64_t>(node.Wall() - age), NodeId(1),
                   OpId(7)};
  };
  const Version young = deletion(9);
  Holds(1, deletion(10), /*tombstone=*/true);
  oracle_->OnClockStep(NodeId(1));
  node.StepWall(-5);  // after the node has decided to remove the tombstone
  Removes(1);
  EXPECT_EQ(Rule(), "");
  Holds(1, young, /*tombstone=*/true);
  Removes(1);
  EXPECT_EQ(Rule(), "store");
}

TEST_F(OverlapOracleTest, FlagsTombstonePurgeIfPurgingIsDisabled) {
  NodeRuntime node(&world_, NodeId(1));
  Holds(1, kOld, /*tombstone=*/true);
  Removes(1);
  EXPECT_EQ(Rule(), "store");
}

}  // namespace
}  // namespace wringer::sim
