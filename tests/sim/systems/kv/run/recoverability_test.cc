// Tests when a cluster need not recover from its faults, and when nodes are
// restarted to help it.
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

Scenario Raft() {
  Scenario scenario = Small();
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.run.settle = 3 * kSecond;
  return scenario;
}

TEST(RecoverabilityTest, OutageIsExcusedIfAMajorityIsWiped) {
  Scenario scenario = Raft();
  scenario.faults.timeline = {
      At("first", FaultKind::kWipe, 500 * kMillisecond,
         {Target::Node(NodeId(1))}, 100 * kMillisecond),
      At("second", FaultKind::kWipe, 500 * kMillisecond,
         {Target::Node(NodeId(2))}, 100 * kMillisecond)};
  const RunResult result = MustRun(scenario);
  EXPECT_EQ(result.end_reason, RunEnd::kStuck);
  EXPECT_NE(WaiverText(result).find("lost stored data"), std::string::npos)
      << WaiverText(result);
  EXPECT_FALSE(result.history.final_state().at_rest);
}

TEST(RecoverabilityTest, OutageIsExcusedIfConfigMajorityIsWiped) {
  Scenario scenario = Small();
  scenario.cluster.config_service = ConfigServiceKind::kRaft;
  scenario.run.settle = 3 * kSecond;
  scenario.faults.timeline = {
      At("wiped", FaultKind::kWipe, 300 * kMillisecond,
         {Target::Node(NodeId(kConfigNodeBase + 2)),
          Target::Node(NodeId(kConfigNodeBase + 3))},
         100 * kMillisecond),
      At("down", FaultKind::kCrash, 700 * kMillisecond,
         {Target::Node(NodeId(1))}, 100 * kMillisecond)};
  EXPECT_EQ(WaiverText(MustRun(scenario)),
            "the config service has no majority: m2, m3 lost stored data");
}

TEST(RecoverabilityTest, OutageIsExcusedIfFailoverIsManual) {
  Scenario scenario = Small();
  Kv(scenario).replication.primary_backup.failover = FailoverRule::kScripted;
  scenario.run.settle = 3 * kSecond;
  scenario.faults.timeline = {At("one", FaultKind::kCrash, 500 * kMillisecond,
                                 {Target::Node(NodeId(1))},
                                 100 * kMillisecond)};
  const RunResult result = MustRun(scenario);
  EXPECT_EQ(result.end_reason, RunEnd::kStuck);
  EXPECT_NE(WaiverText(result).find("there is no primary"), std::string::npos)
      << WaiverText(result);
}

// A backup in the in-sync set stops because its disk is damaged. With degrade =
// "block" it stays in the set, so every write waits for it.
TEST(RecoverabilityTest, OutageIsExcusedIfSyncBackupIsHalted) {
  Scenario scenario = Small();
  scenario.run.length = 2 * kSecond;
  scenario.run.settle = 3 * kSecond;
  scenario.faults.timeline = {At("down", FaultKind::kCrash, 900 * kMillisecond,
                                 {Target::Node(NodeId(3))},
                                 300 * kMillisecond)};
  // Only the hard state cannot be restored. It has four copies, in a file that
  // is nearly empty.
  for (int i = 0; i < 300; ++i) {
    FaultSpec rot = At(absl::StrCat("rot-", i), FaultKind::kBitRot, kSecond,
                       {Target::Node(NodeId(3))});
    rot.files = FileClass::kMeta;
    rot.bits = {4000, 4000};
    scenario.faults.timeline.push_back(std::move(rot));
  }
  const RunResult result = MustRun(scenario);
  EXPECT_EQ(result.end_reason, RunEnd::kStuck);
  EXPECT_NE(WaiverText(result).find("degrade"), std::string::npos)
      << WaiverText(result);
}

// The config group syncs its log even if the replicas do not. After a power
// loss of all nodes, the replica with the longest log is appointed.
TEST(RecoverabilityTest, UnsyncedReplicasRecoverFromFullPowerLoss) {
  Scenario scenario = Small();
  scenario.cluster.config_service = ConfigServiceKind::kRaft;
  Kv(scenario).wal.sync = SyncPolicy::kNone;
  Kv(scenario).replication.primary_backup.acked_by = AckedBy::kRemoteWrite;
  scenario.faults.timeline = {At("all", FaultKind::kPowerLoss,
                                 500 * kMillisecond, {Target::Of(Role::kAll)},
                                 100 * kMillisecond)};
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    RunOptions options;
    options.seed = seed;
    ExpectHealthy(MustRun(scenario, options));
  }
}

TEST(RecoverabilityTest, WipedMinorityCatchesUp) {
  Scenario scenario = Raft();
  scenario.faults.timeline = {At("one", FaultKind::kWipe, 500 * kMillisecond,
                                 {Target::Node(NodeId(1))},
                                 100 * kMillisecond)};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_TRUE(WaiverText(result).empty());
  EXPECT_TRUE(result.history.final_state().at_rest);
}

// A node whose log was damaged may have acknowledged the lost entries. So it
// votes for no candidate that lacks them. Another node has lost its disk, so
// two of three votes cannot be reached.
TEST(RecoverabilityTest, VoterWithCorruptLogCannotHelpElectALeader) {
  Scenario scenario = Raft();
  const Target n1 = Target::Node(NodeId(1));
  const Target n2 = Target::Node(NodeId(2));
  scenario.faults.timeline = {At("away", FaultKind::kCrash, 300 * kMillisecond,
                                 {Target::Node(NodeId(3))}, 500 * kMillisecond),
                              At("reboot", FaultKind::kCrash,
                                 550 * kMillisecond, {n1}, 100 * kMillisecond),
                              At("wiped", FaultKind::kWipe, 560 * kMillisecond,
                                 {n2}, 100 * kMillisecond)};
  for (const char* id : {"a", "b", "c", "d", "e", "f", "g", "h"}) {
    FaultSpec rot = At(id, FaultKind::kBitRot, 540 * kMillisecond, {n1});
    rot.files = FileClass::kWal;
    rot.bits = {8, 8};
    scenario.faults.timeline.push_back(rot);
  }
  RunOptions options;
  options.seed = 1;
  const RunResult result = MustRun(scenario, options);
  EXPECT_EQ(result.end_reason, RunEnd::kStuck);
  EXPECT_NE(WaiverText(result).find(
                "n1, n2 lost stored data, so the voters (n1, n2, n3)"),
            std::string::npos)
      << WaiverText(result);
}

// n1 and the leader become the only voters while n1 is down, and then the
// leader loses its disk. The other two nodes have the log entry of the change,
// so they need the vote of the former leader. n1 does not have the entry, but
// its log is too short to be elected.
TEST(RecoverabilityTest, ElectabilityUsesEachNodesOwnVoterSet) {
  Scenario scenario = Raft();
  scenario.cluster.nodes = 4;
  const Target n1 = Target::Node(NodeId(1));
  const Target leader = Target::Of(Role::kLeader);
  FaultSpec voters =
      At("voters", FaultKind::kMembership, 600 * kMillisecond, {n1, leader});
  voters.membership_action = MembershipAction::kSetVoters;
  scenario.faults.timeline = {
      At("down", FaultKind::kCrash, 500 * kMillisecond, {n1}, 2 * kSecond),
      voters,
      At("wiped", FaultKind::kWipe, 800 * kMillisecond, {leader},
         100 * kMillisecond)};
  const RunResult result = MustRun(scenario);
  EXPECT_EQ(result.end_reason, RunEnd::kStuck);
  EXPECT_NE(WaiverText(result).find("voters (n1, n3) cannot"),
            std::string::npos)
      << WaiverText(result);
}

// The node stops because of a write that fails shortly after the end of the
// fault. The run must restart it.
TEST(RecoverabilityTest, ANodeThatStoppedForADiskErrorIsRestarted) {
  Scenario scenario = Raft();
  scenario.faults.timeline = {At("full", FaultKind::kDiskFull,
                                 900 * kMillisecond, {Target::Node(NodeId(2))},
                                 100 * kMillisecond)};
  ExpectHealthy(MustRun(scenario));
}

}  // namespace
}  // namespace wringer::sim
