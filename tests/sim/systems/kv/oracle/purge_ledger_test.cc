#include "sim/systems/kv/oracle/log/purge_ledger.h"

#include <vector>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

constexpr GroupId kFirstGroup{2};
constexpr GroupId kSecondGroup{3};

class PurgeLedgerTest : public testing::Test {
 protected:
  void Apply(NodeId node, LogPosition at, GroupId group = kFirstGroup) {
    replica::EntryApplied applied;
    applied.node = node;
    applied.position = at;
    ledger_.ObserverOf(group)->OnApplied(applied);
  }
  // Purges the tombstone `tag` of the key "k".
  void BeginPurge(NodeId node, LogPosition at, std::uint64_t tag,
                  GroupId group = kFirstGroup) {
    const std::vector<replica::Tombstone> tombstones = {{"k", OpId(tag)}};
    ledger_.ObserverOf(group)->OnPurging({node, at, &tombstones});
  }
  void Purge(NodeId node, LogPosition at, std::uint64_t tag,
             GroupId group = kFirstGroup) {
    BeginPurge(node, at, tag, group);
    Apply(node, at, group);
  }
  void Boot(NodeId node, LogPosition applied) {
    replica::ReplicaView view;
    view.id = node;
    view.applied = applied;
    ledger_.ObserverOf(kFirstGroup)->OnServing(view);
  }
  std::uint64_t Purged(LogPosition at, GroupId group = kFirstGroup) const {
    return ledger_.LastPurged(group, at, "k").value();
  }

  PurgeLedger ledger_{shard::Placement::kRange, /*witness=*/kN3};
};

TEST_F(PurgeLedgerTest, ReturnsLastPurgeUpToALogPosition) {
  Apply(kN1, At(1, 1));
  Purge(kN1, At(1, 2), 20);
  Apply(kN1, At(1, 3));
  Purge(kN1, At(1, 4), 40);
  EXPECT_EQ(Purged(At(0, 0)), 0u);
  EXPECT_EQ(Purged(At(1, 1)), 0u);
  EXPECT_EQ(Purged(At(1, 2)), 20u);
  EXPECT_EQ(Purged(At(1, 3)), 20u);
  EXPECT_EQ(Purged(At(1, 4)), 40u);
  EXPECT_EQ(ledger_.LastPurged(kFirstGroup, At(1, 4), "other"), OpId{});
}

TEST_F(PurgeLedgerTest, LaggingReplicaDoesNotHideLaterPurges) {
  Purge(kN1, At(1, 1), 10);
  Purge(kN1, At(1, 2), 20);
  Purge(kN2, At(1, 1), 10);
  EXPECT_EQ(Purged(At(1, 2)), 20u);
  EXPECT_EQ(ledger_.PurgedOn(kFirstGroup, kN1).at("k"), OpId(20));
  EXPECT_EQ(ledger_.PurgedOn(kFirstGroup, kN2).at("k"), OpId(10));
}

TEST_F(PurgeLedgerTest, IgnoresPurgesInOverwrittenLogEntries) {
  Purge(kN1, At(1, 1), 10);
  Purge(kN2, At(1, 1), 10);
  Purge(kN1, At(1, 2), 20);
  Apply(kN2, At(2, 2));
  Apply(kN2, At(2, 3));
  EXPECT_EQ(Purged(At(1, 2)), 20u);
  EXPECT_EQ(Purged(At(2, 3)), 10u);
}

TEST_F(PurgeLedgerTest, ReusedLogPositionForgetsItsOldPurge) {
  Apply(kN1, At(1, 1));
  Purge(kN1, At(1, 2), 20);
  Boot(kN1, At(1, 1));
  Apply(kN1, At(1, 2));
  EXPECT_EQ(Purged(At(1, 2)), 0u);
}

TEST_F(PurgeLedgerTest, CountsPurgeAppliedJustBeforeACrash) {
  BeginPurge(kN1, At(1, 1), 10);
  Boot(kN1, At(1, 1));
  Apply(kN1, At(1, 2));
  EXPECT_EQ(Purged(At(1, 2)), 10u);
}

TEST_F(PurgeLedgerTest, SnapshotIncludesEarlierPurges) {
  Purge(kN1, At(1, 1), 10);
  EXPECT_TRUE(ledger_.PurgedOn(kFirstGroup, kN2).empty());
  ledger_.ObserverOf(kFirstGroup)
      ->OnSnapshotInstalled({kN2, Incarnation(1), At(1, 1)});
  Apply(kN2, At(2, 2));
  EXPECT_EQ(Purged(At(2, 2)), 10u);
}

TEST_F(PurgeLedgerTest, IgnoresWitnessReplicas) {
  Purge(kN1, At(1, 1), 10);
  Apply(kN3, At(1, 1));
  EXPECT_EQ(Purged(At(1, 1)), 10u);
}

TEST_F(PurgeLedgerTest, PurgeHistoryFollowsAKeyAcrossShardMoves) {
  Purge(kN1, At(1, 1), 10);
  Apply(kN2, At(1, 7), kSecondGroup);
  Purge(kN2, At(1, 8), 80, kSecondGroup);
  Apply(kN1, At(1, 2));
  EXPECT_EQ(Purged(At(1, 1)), 10u);
  EXPECT_EQ(Purged(At(1, 7), kSecondGroup), 10u);
  EXPECT_EQ(Purged(At(1, 8), kSecondGroup), 80u);
  EXPECT_EQ(Purged(At(1, 2)), 80u);
}

}  // namespace
}  // namespace wringer::sim
