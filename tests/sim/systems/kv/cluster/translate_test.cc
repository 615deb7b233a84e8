// Tests how a scenario becomes options of engine and simulator.
#include "sim/systems/kv/cluster/translate.h"

#include "gtest/gtest.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

TEST(ScenarioToOptions, DefaultsToThreeReplicasAndAConfigService) {
  const Scenario scenario;
  EXPECT_EQ(ReplicasOf(scenario),
            (std::vector<NodeId>{NodeId(1), NodeId(2), NodeId(3)}));
  EXPECT_EQ(ConfigNodesOf(scenario),
            std::vector<NodeId>{NodeId(kConfigNodeBase + 1)});
}

TEST(ScenarioToOptions, RaftAndUnfencedFailoverHaveNoConfigService) {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  EXPECT_FALSE(HasConfigService(scenario));
  Kv(scenario).replication.model = ReplicationModel::kPrimaryBackup;
  Kv(scenario).replication.primary_backup.failover = FailoverRule::kUnfenced;
  EXPECT_FALSE(HasConfigService(scenario));
}

TEST(ScenarioToOptions, PassesSemiSyncReplicaCountToNodes) {
  Scenario scenario;
  Kv(scenario).replication.primary_backup.ack = AckRule::kSemiSync;
  Kv(scenario).replication.primary_backup.k = 2;
  const replica::ReplicaOptions node =
      NodeOptionsOf(scenario, NodeId(2), false, 7);
  EXPECT_EQ(node.replication.primary_backup.ack, AckRule::kSemiSync);
  EXPECT_EQ(node.replication.primary_backup.k, 2u);
  EXPECT_EQ(node.replication.self, NodeId(2));
  EXPECT_EQ(ConfigServiceOptionsOf(scenario).required_backup_acks, 2u);
}

TEST(ScenarioToOptions, LargerCheckpointIntervalReservesMoreDiskSpace) {
  Scenario scenario;
  Kv(scenario).storage.memory.checkpoint_every = 64 * kMiB;
  EXPECT_EQ(NodeOptionsOf(scenario, NodeId(1), true, 7).reserve_bytes(),
            256 * kMiB);
}

TEST(ScenarioToOptions, UnsyncedWalPromisesOnlyPageCacheDurability) {
  Scenario scenario;
  Kv(scenario).wal.sync = SyncPolicy::kNone;
  const replica::ReplicaOptions node =
      NodeOptionsOf(scenario, NodeId(1), true, 7);
  EXPECT_EQ(node.log.wal.sync, wal::SyncPolicy::kNone);
  EXPECT_EQ(node.replication.durable_level, wire::WriteLevelKind::kOs);
  EXPECT_FALSE(OracleGuaranteesOf(scenario).synced);
}

TEST(ScenarioToOptions, ConfigServiceSyncsEvenIfReplicasDoNot) {
  Scenario scenario;
  scenario.cluster.config_service = ConfigServiceKind::kRaft;
  Kv(scenario).wal.sync = SyncPolicy::kNone;
  const NodeId member(kConfigNodeBase + 1);
  EXPECT_EQ(NodeOptionsOf(scenario, member, true, 7).log.wal.sync,
            wal::SyncPolicy::kGroup);
  EXPECT_TRUE(ConfigServiceOptionsOf(scenario).acks_before_sync);
}

TEST(ScenarioToOptions, ScriptedFailoverIsFencedButNotAutomatic) {
  Scenario scenario;
  Kv(scenario).replication.primary_backup.failover = FailoverRule::kScripted;
  EXPECT_FALSE(ConfigServiceOptionsOf(scenario).automatic_failover);
  EXPECT_TRUE(UsesConfigService(
      NodeOptionsOf(scenario, NodeId(1), true, 7).replication.primary_backup));
}

TEST(ScenarioToOptions, PassesDiskSettingsToTheSimulatedDisk) {
  Scenario scenario;
  scenario.disk.capacity = 1 << 20;
  scenario.disk.after_fsync_error = AfterFsyncError::kStaysDirty;
  const absl::StatusOr<DiskOptions> disk =
      DiskOptionsOf(scenario, NodeId(3), 7);
  ASSERT_TRUE(disk.ok()) << disk.status();
  EXPECT_EQ(disk->capacity_bytes, std::uint64_t{1} << 20);
  EXPECT_EQ(disk->disk_id, 3u);
  EXPECT_EQ(disk->profile.sync_failure, SyncFailure::kStaysDirty);
  scenario.disk.after_fsync_error = AfterFsyncError::kReverts;
  EXPECT_EQ(DiskOptionsOf(scenario, NodeId(3), 7)->profile.sync_failure,
            SyncFailure::kReverts);
}

TEST(ScenarioToOptions, SupportsEveryDiskDeviceAndFileSystem) {
  Scenario scenario;
  for (const DiskDevice device :
       {DiskDevice::kHdd7200, DiskDevice::kSataSsd, DiskDevice::kNvmeConsumer,
        DiskDevice::kNvmeDatacenter, DiskDevice::kCloudVolume,
        DiskDevice::kPerfect}) {
    for (const FileSystemProfile file_system :
         {FileSystemProfile::kExt4Ordered, FileSystemProfile::kPosixStrict,
          FileSystemProfile::kExt4Writeback, FileSystemProfile::kXfsLike,
          FileSystemProfile::kCowLike, FileSystemProfile::kPrefix,
          FileSystemProfile::kRaw}) {
      scenario.disk.device = device;
      scenario.disk.file_system = file_system;
      EXPECT_TRUE(DiskOptionsOf(scenario, NodeId(1), 7).ok());
    }
  }
}

TEST(ScenarioToOptions, AsyncReplicationMayRollBackAppliedEntries) {
  Scenario scenario;
  EXPECT_TRUE(OracleGuaranteesOf(scenario).applied_is_final);
  Kv(scenario).replication.primary_backup.ack = AckRule::kAsync;
  EXPECT_FALSE(OracleGuaranteesOf(scenario).applied_is_final);
  scenario = Scenario();
  Kv(scenario).replication.primary_backup.failover = FailoverRule::kUnfenced;
  EXPECT_FALSE(OracleGuaranteesOf(scenario).one_leader);
}

}  // namespace
}  // namespace wringer::sim
