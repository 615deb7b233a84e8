#include "sim/systems/kv/oracle/leaderless/hint_oracle.h"

#include <optional>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

using replication::StoreSpace;
using replication::Version;
using replication::VersionedValue;
using wire::WriteLevelKind;

class HintOracleTest : public testing::Test {
 protected:
  HintOracleTest() : world_({.seed = 1}), log_(&world_) {}

  HintOracle& Judge(bool hints_count = false, bool synced = true) {
    oracle_.emplace(CopyGuarantees{.n = 3,
                                   .w = 2,
                                   .hints_count_as_copies = hints_count,
                                   .hint_ttl = 10 * kSecond,
                                   .synced = synced},
                    &mirror_, &world_, &log_);
    return *oracle_;
  }
  void Tell(const replica::StoreChanged& change) {
    mirror_.OnStoreChanged(change);
    oracle_->OnStoreChanged(change);
  }
  void Holds(std::uint32_t node, Version version, bool tombstone = false) {
    const VersionedValue held{version, tombstone, "v"};
    Tell({.node = NodeId(node),
          .space = StoreSpace::kData,
          .owner = {},
          .key = "k",
          .value = &held});
  }
  // Without a version, the hint is dropped.
  void Hints(std::uint32_t node, std::uint32_t owner,
             std::optional<Version> version) {
    const VersionedValue held{version.value_or(Version{}), false, "v"};
    Tell({.node = NodeId(node),
          .space = StoreSpace::kHint,
          .owner = NodeId(owner),
          .key = "k",
          .value = version ? &held : nullptr});
  }
  void Acks(WriteLevelKind given,
            WriteLevelKind asked = WriteLevelKind::kQuorum) {
    oracle_->OnWriteAcknowledged({.node = NodeId(1),
                                  .key = "k",
                                  .version = kNew,
                                  .position = {},
                                  .requested_level = {asked, 0},
                                  .delivered_level = {given, 0}});
  }
  void Reboots(std::uint32_t node, std::optional<Version> finds,
               bool power_lost = true, bool wiped = false) {
    const NodeCrashEvent death{.node = NodeId(node),
                               .incarnation = Incarnation(1),
                               .power_lost = power_lost,
                               .disk_wiped = wiped};
    mirror_.OnDeath(death);
    oracle_->OnDeath(death);
    mirror_.OnBoot(NodeId(node), Incarnation(2));
    oracle_->OnBoot(NodeId(node), Incarnation(2));
    if (finds) Holds(node, *finds);
    replica::ReplicaView view;
    view.id = NodeId(node);
    view.replication = &status_;
    oracle_->OnServing(view);
  }
  std::string Rule() const {
    return log_.findings().empty() ? "" : log_.findings()[0].rule;
  }

  World world_;
  replication::Status status_;
  FindingLog log_;
  StoreMirror mirror_{[](Slice) {
    return std::vector<NodeId>(std::begin(kOwners), std::end(kOwners));
  }};
  std::optional<HintOracle> oracle_;
};

TEST_F(HintOracleTest, QuorumCountsReplicasWithSameOrNewerVersion) {
  Judge();
  Holds(1, kNew);
  Holds(2, {10, NodeId(2), OpId(1)});
  Acks(WriteLevelKind::kQuorum);
  EXPECT_EQ(Rule(), "");
  Acks(WriteLevelKind::kAll);
  EXPECT_EQ(Rule(), "hint");
}

TEST_F(HintOracleTest, OlderVersionDoesNotCountTowardQuorum) {
  Judge();
  Holds(1, kNew);
  Holds(2, kOld);
  Acks(WriteLevelKind::kQuorum);
  EXPECT_EQ(Rule(), "hint");
}

TEST_F(HintOracleTest, CopyOnNonOwnerDoesNotCountTowardQuorum) {
  Judge();
  Holds(1, kNew);
  Holds(7, kNew);
  Acks(WriteLevelKind::kQuorum);
  EXPECT_EQ(Rule(), "hint");
}

TEST_F(HintOracleTest, HintsCountTowardASloppyQuorum) {
  Judge(/*hints_count=*/true);
  Holds(1, kNew);
  Hints(1, 3, kNew);
  Acks(WriteLevelKind::kAny);
  EXPECT_EQ(Rule(), "");
}

TEST_F(HintOracleTest, FlagsAckThatReliesOnAMissingHint) {
  Judge(/*hints_count=*/true);
  Holds(1, kNew);
  Acks(WriteLevelKind::kAny);
  EXPECT_EQ(Rule(), "hint");
}

TEST_F(HintOracleTest, HintsDoNotCountTowardAStrictQuorum) {
  Judge();
  Holds(1, kNew);
  Hints(1, 3, kNew);
  Acks(WriteLevelKind::kAny);
  EXPECT_EQ(Rule(), "hint");
}

TEST_F(HintOracleTest, FlagsHintDeletedBeforeHandoff) {
  Judge();
  Hints(1, 3, kNew);
  Holds(3, kNew);
  Hints(1, 3, std::nullopt);
  EXPECT_EQ(Rule(), "");
  Hints(1, 2, kNew);
  Hints(1, 2, std::nullopt);
  EXPECT_EQ(Rule(), "hint");
}

TEST_F(HintOracleTest, FlagsDurableVersionMissingAfterRestart) {
  Judge();
  Holds(1, kNew);
  Reboots(1, kNew);
  EXPECT_EQ(Rule(), "");
  Reboots(1, kOld);
  EXPECT_EQ(Rule(), "store");
}

TEST_F(HintOracleTest, ExcusesLossFromWipeOrUnsyncedPowerLoss) {
  Judge(false, /*synced=*/false);
  Holds(1, kNew);
  Reboots(1, std::nullopt);
  EXPECT_EQ(Rule(), "");
  Judge();
  Holds(1, kNew);
  Reboots(1, std::nullopt, true, /*wiped=*/true);
  EXPECT_EQ(Rule(), "");
  // A process crash loses nothing, even if it was not synced.
  Judge(false, /*synced=*/false);
  Holds(1, kNew);
  Reboots(1, std::nullopt, /*power_lost=*/false);
  EXPECT_EQ(Rule(), "store");
}

// The data of a node are an old copy, and it gets the others before it serves.
TEST_F(HintOracleTest, ExcusesCorruptionOnlyIfNodeReportsDataLoss) {
  for (const bool damaged : {false, true}) {
    for (const bool lost_data : {false, true}) {
      Judge();
      const std::uint64_t before = log_.total();
      status_.lost_data = lost_data;
      Holds(1, kNew);
      if (damaged) oracle_->OnDiskCorrupted(NodeId(1));
      Reboots(1, kOld);
      EXPECT_EQ(log_.total() == before, damaged && lost_data);
    }
  }
}

TEST_F(HintOracleTest, DetectsWhetherAllReplicasOfAKeyAgree) {
  Judge();
  EXPECT_TRUE(mirror_.OwnersAgree());
  Holds(1, kNew);
  EXPECT_FALSE(mirror_.OwnersAgree());
  Holds(2, kNew);
  Holds(3, kNew);
  Holds(7, kOld);  // n7 is not an owner
  EXPECT_TRUE(mirror_.OwnersAgree());
  mirror_.OnBoot(NodeId(2), Incarnation(2));
  EXPECT_FALSE(mirror_.OwnersAgree());
}

TEST_F(HintOracleTest, DetectsWhetherASubsetOfReplicasAgrees) {
  Judge();
  const std::set<NodeId> two{NodeId(1), NodeId(3)};
  Holds(1, kNew);
  EXPECT_FALSE(mirror_.OwnersAgreeAmong(two));
  Holds(3, kNew);
  EXPECT_TRUE(mirror_.OwnersAgreeAmong(two));
  EXPECT_FALSE(mirror_.OwnersAgreeAmong({NodeId(1), NodeId(2)}));
  EXPECT_TRUE(mirror_.OwnersAgreeAmong({NodeId(2)}));
}

}  // namespace
}  // namespace wringer::sim
