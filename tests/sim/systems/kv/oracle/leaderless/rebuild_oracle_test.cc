#include "sim/systems/kv/oracle/leaderless/rebuild_oracle.h"

#include <optional>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

using replication::Version;
using replication::VersionedValue;

class RebuildOracleTest : public testing::Test {
 protected:
  RebuildOracleTest() : world_({.seed = 1}), log_(&world_) {}

  void Holds(std::uint32_t node, Version version, bool tombstone = false) {
    const VersionedValue held{version, tombstone, "v"};
    Changes(node, &held);
  }
  void Removes(std::uint32_t node) { Changes(node, nullptr); }
  void Changes(std::uint32_t node, const VersionedValue* held) {
    const replica::StoreChanged change{
        .node = NodeId(node), .owner = {}, .key = "k", .value = held};
    mirror_.OnStoreChanged(change);
    oracle_.OnStoreChanged(change);
  }
  void Dies(std::uint32_t node, bool wiped) {
    oracle_.OnDeath({.node = NodeId(node),
                     .incarnation = Incarnation(1),
                     .power_lost = true,
                     .disk_wiped = wiped});
    mirror_.OnBoot(NodeId(node), Incarnation(2));
  }
  // The number of findings after an answer with that version, or without a
  // value.
  std::size_t FindingsOfAnswer(std::uint32_t node,
                               std::optional<Version> version) {
    const std::size_t before = log_.findings().size();
    const VersionedValue held{version.value_or(Version{}), false, "v"};
    oracle_.OnStoreRead(
        {.node = NodeId(node), .key = "k", .value = version ? &held : nullptr});
    return log_.findings().size() - before;
  }

  World world_;
  FindingLog log_;
  StoreMirror mirror_{[](Slice) {
    return std::vector<NodeId>(std::begin(kOwners), std::end(kOwners));
  }};
  RebuildOracle oracle_{2, true, &mirror_, &log_};
};

TEST_F(RebuildOracleTest, WipedReplicaMustReturnDataHeldByOthers) {
  Holds(1, kNew);
  Holds(2, kNew);
  Holds(3, kOld);
  Dies(1, /*wiped=*/true);
  ASSERT_EQ(FindingsOfAnswer(1, std::nullopt), 1u);
  EXPECT_EQ(FindingsOfAnswer(1, kOld), 1u);
  EXPECT_EQ(FindingsOfAnswer(1, kNew), 0u);
  EXPECT_EQ(log_.findings()[0].rule, "rebuild");
  EXPECT_EQ(oracle_.check_count(), 3u);
}

TEST_F(RebuildOracleTest, SkipsReplicasThatWereNotWiped) {
  Holds(1, kNew);
  Holds(2, kNew);
  Dies(1, /*wiped=*/true);
  EXPECT_EQ(FindingsOfAnswer(3, std::nullopt), 0u);
  Dies(3, /*wiped=*/false);
  EXPECT_EQ(FindingsOfAnswer(3, std::nullopt), 0u);
  EXPECT_EQ(oracle_.check_count(), 0u);
}

TEST_F(RebuildOracleTest, DoesNotRequireVersionsOnTooFewReplicas) {
  Holds(1, kNew);
  Holds(2, kOld);
  Dies(1, /*wiped=*/true);
  EXPECT_EQ(FindingsOfAnswer(1, std::nullopt), 0u);
}

TEST_F(RebuildOracleTest, DoesNotRequirePurgedTombstones) {
  Holds(1, kOld);
  Holds(2, kOld);
  Dies(1, /*wiped=*/true);
  Removes(2);
  EXPECT_EQ(FindingsOfAnswer(1, std::nullopt), 0u);
}

TEST_F(RebuildOracleTest, RebuiltReplicaMayPurgeANewerTombstone) {
  for (const std::uint32_t node : {1u, 2u, 3u}) Holds(node, kOld);
  Dies(1, /*wiped=*/true);
  Holds(1, kNew, /*tombstone=*/true);
  EXPECT_EQ(FindingsOfAnswer(1, std::nullopt), 1u);
  Removes(1);
  EXPECT_EQ(FindingsOfAnswer(1, std::nullopt), 0u);
}

TEST_F(RebuildOracleTest, OlderTombstoneDoesNotExcuseMissingData) {
  for (const std::uint32_t node : {1u, 2u, 3u}) Holds(node, kNew);
  Dies(1, /*wiped=*/true);
  Holds(1, kOld, /*tombstone=*/true);
  Removes(1);
  EXPECT_EQ(FindingsOfAnswer(1, std::nullopt), 1u);
}

TEST_F(RebuildOracleTest, WipedTombstoneDoesNotExcuseMissingData) {
  for (const std::uint32_t node : {1u, 2u, 3u}) Holds(node, kOld);
  Dies(1, /*wiped=*/true);
  Holds(1, kNew, /*tombstone=*/true);
  Dies(1, /*wiped=*/true);
  Removes(1);
  EXPECT_EQ(FindingsOfAnswer(1, std::nullopt), 1u);
}

TEST_F(RebuildOracleTest, StopsCheckingAfterASecondReplicaLosesData) {
  for (const bool wiped : {true, false}) {
    Holds(1, kNew);
    Holds(2, kNew);
    Holds(3, kNew);
    Dies(1, /*wiped=*/true);
    EXPECT_EQ(FindingsOfAnswer(1, std::nullopt), 1u);
    if (wiped) {
      Dies(2, /*wiped=*/true);
    } else {
      oracle_.OnDiskCorrupted(NodeId(2));
    }
    EXPECT_EQ(FindingsOfAnswer(1, std::nullopt), 0u);
  }
}

TEST_F(RebuildOracleTest, KeepsCheckingIfOneReplicaIsWipedTwice) {
  Holds(1, kNew);
  Holds(2, kNew);
  Dies(1, /*wiped=*/true);
  Dies(1, /*wiped=*/true);
  EXPECT_EQ(FindingsOfAnswer(1, std::nullopt), 1u);
}

}  // namespace
}  // namespace wringer::sim
