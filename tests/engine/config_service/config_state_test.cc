// Tests of the rules by which a view changes.
#include "engine/config_service/config_state.h"

#include "gtest/gtest.h"
#include "tests/engine/config_service/config_testing.h"

namespace wringer::config_service {
namespace {

using Kind = ConfigCommand::Kind;
using replication::ClusterView;

ClusterView Three() { return FirstView({kA, kB, kC}, kA); }

TEST(ConfigState, EpochIsAssignedToOnlyOnePrimary) {
  ClusterView view = Three();
  const ConfigCommand to_b{Kind::kAppoint, Epoch{1}, kB, {kB, kC}};
  const ConfigCommand to_c{Kind::kAppoint, Epoch{1}, kC, {kB, kC}};
  EXPECT_EQ(Execute(to_b, &view), ConfigResult::kInstalled);
  EXPECT_EQ(Execute(to_c, &view), ConfigResult::kStaleEpoch);
  EXPECT_EQ(view.epoch, Epoch{2});
  EXPECT_EQ(view.primary, kB);
}

TEST(ConfigState, OnlyMembersInSyncAreAppointed) {
  ClusterView view = Three();
  ASSERT_EQ(Execute({Kind::kInSync, Epoch{1}, kA, {kA, kB}}, &view),
            ConfigResult::kInstalled);
  EXPECT_EQ(Execute({Kind::kAppoint, Epoch{2}, kC, {kC}}, &view),
            ConfigResult::kRefused);
  // An appointment cannot add members to the in-sync set either.
  EXPECT_EQ(Execute({Kind::kAppoint, Epoch{2}, kB, {kB, kC}}, &view),
            ConfigResult::kRefused);
  EXPECT_EQ(Execute({Kind::kAppoint, Epoch{2}, kB, {kB}}, &view),
            ConfigResult::kInstalled);
}

TEST(ConfigState, PrimaryCanChangeTheInSyncSetButCannotLeaveIt) {
  ClusterView view = Three();
  EXPECT_EQ(Execute({Kind::kInSync, Epoch{1}, kA, {kB, kC}}, &view),
            ConfigResult::kRefused);
  EXPECT_EQ(Execute({Kind::kInSync, Epoch{1}, kB, {kB, kC}}, &view),
            ConfigResult::kRefused);
  EXPECT_EQ(Execute({Kind::kInSync, Epoch{1}, kA, {kA}}, &view),
            ConfigResult::kInstalled);
  EXPECT_EQ(Execute({Kind::kInSync, Epoch{2}, kA, {kA, kB, kC}}, &view),
            ConfigResult::kInstalled);
  EXPECT_EQ(view.epoch, Epoch{3});
}

TEST(ConfigState, FencedEpochHasNoPrimaryUntilOneIsAppointed) {
  ClusterView view = Three();
  EXPECT_EQ(Execute({Kind::kSeal, Epoch{1}, kA, view.in_sync}, &view),
            ConfigResult::kRefused);
  EXPECT_EQ(Execute({Kind::kSeal, Epoch{1}, kNoNode, {kA, kB}}, &view),
            ConfigResult::kRefused);
  ASSERT_EQ(Execute({Kind::kSeal, Epoch{1}, kNoNode, view.in_sync}, &view),
            ConfigResult::kInstalled);
  EXPECT_EQ(view.primary, kNoNode);
  EXPECT_EQ(view.in_sync, Three().in_sync);
  // It cannot be sealed twice, and the former primary cannot change it any
  // more.
  EXPECT_EQ(Execute({Kind::kSeal, Epoch{2}, kNoNode, view.in_sync}, &view),
            ConfigResult::kRefused);
  EXPECT_EQ(Execute({Kind::kInSync, Epoch{2}, kA, {kA, kB}}, &view),
            ConfigResult::kRefused);
  EXPECT_EQ(Execute({Kind::kAppoint, Epoch{2}, kNoNode, {kB}}, &view),
            ConfigResult::kRefused);
  EXPECT_EQ(Execute({Kind::kAppoint, Epoch{2}, kB, {kB, kC}}, &view),
            ConfigResult::kInstalled);
}

TEST(ConfigState, RequiredLogPositionNeverDecreases) {
  ClusterView view = Three();
  const LogPosition high{Term{1}, LogIndex{9}};
  ASSERT_EQ(Execute({Kind::kAppoint, Epoch{1}, kB, {kB, kC}, high}, &view),
            ConfigResult::kInstalled);
  EXPECT_EQ(view.min_primary_log, high);
  ASSERT_EQ(Execute({Kind::kInSync, Epoch{2}, kB, {kB}, {}}, &view),
            ConfigResult::kInstalled);
  EXPECT_EQ(view.min_primary_log, high);
}

// An operator or the last resort may appoint a member whose log is below the
// floor. That member must be able to begin its epoch.
TEST(ConfigState, PrimaryMayBeAppointedBelowTheRequiredLogPosition) {
  ClusterView view = Three();
  view.min_primary_log = view.primary_log = {Term{1}, LogIndex{9}};
  const LogPosition low{Term{1}, LogIndex{4}};
  ASSERT_EQ(Execute({Kind::kAppoint, Epoch{1}, kB, {kB}, low}, &view),
            ConfigResult::kInstalled);
  EXPECT_EQ(view.primary_log, low);
  EXPECT_GT(view.min_primary_log, low);
}

TEST(ConfigState, UnknownAndDuplicateMembersAreRefused) {
  ClusterView view = Three();
  EXPECT_EQ(Execute({Kind::kInSync, Epoch{1}, kA, {kA, NodeId{9}}}, &view),
            ConfigResult::kRefused);
  EXPECT_EQ(Execute({Kind::kInSync, Epoch{1}, kA, {kA, kA}}, &view),
            ConfigResult::kRefused);
  EXPECT_EQ(view, Three());
}

TEST(ConfigState, CommandsRoundTrip) {
  const ConfigCommand command{Kind::kInSync, Epoch{300}, kB, {kA, kB}};
  std::string bytes;
  EncodeConfigCommand(command, &bytes);
  ConfigCommand back;
  ASSERT_TRUE(DecodeConfigCommand(bytes, &back).ok());
  EXPECT_EQ(back, command);
  for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
    EXPECT_FALSE(DecodeConfigCommand(Slice(bytes).substr(0, cut), &back).ok());
  }
  EXPECT_FALSE(DecodeConfigCommand(bytes + "x", &back).ok());
}

// An operator has promoted a replica by hand. The next granted epoch must be
// higher, and must leave room in its round for the next promotion by hand.
TEST(ConfigState, SkipsEpochsReservedForManualPromotion) {
  ClusterView view = Three();
  view.epoch = Epoch{replication::kEpochsPerRound / 2 - 1};
  ASSERT_EQ(Execute({Kind::kAppoint, view.epoch, kB, {kB}}, &view),
            ConfigResult::kInstalled);
  EXPECT_EQ(view.epoch, Epoch{replication::kEpochsPerRound});
}

TEST(ConfigState, NextEpochExceedsThatOfAManualPromotion) {
  constexpr std::uint64_t kRound = replication::kEpochsPerRound;
  ClusterView view = Three();
  ConfigCommand command{Kind::kAppoint, Epoch{1}, kB, {kB}};
  command.epoch_floor = Epoch{kRound + 2};
  ASSERT_EQ(Execute(command, &view), ConfigResult::kInstalled);
  EXPECT_EQ(view.epoch, Epoch{2 * kRound});

  std::string bytes;
  EncodeConfigCommand(command, &bytes);
  ConfigCommand back;
  ASSERT_TRUE(DecodeConfigCommand(bytes, &back).ok());
  EXPECT_EQ(back, command);

  command = {Kind::kAppoint, view.epoch, kB, {kB}};
  command.epoch_floor = Epoch{3};  // older than the current epoch
  ASSERT_EQ(Execute(command, &view), ConfigResult::kInstalled);
  EXPECT_EQ(view.epoch, Epoch{2 * kRound + 1});
}

}  // namespace
}  // namespace wringer::config_service
