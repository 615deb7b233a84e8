#include "engine/replica/maintenance.h"

#include <gtest/gtest.h>

#include "tests/engine/fake_disk.h"
#include "tests/engine/replica/parts_fixture.h"

namespace wringer::replica {
namespace {

using wire::OpKind;

// A replica that has executed two log entries.
class MaintenanceTest : public ::testing::Test {
 protected:
  MaintenanceTest() {
    replica.Write(OpKind::kRegisterSession, 1, "", "");
    replica.Write(OpKind::kPut, 2, "k", "v");
  }
  ~MaintenanceTest() override { node.Kill(); }

  static ReplicaOptions WithoutJournal() {
    ReplicaOptions options;
    options.engine.journal = false;
    options.replication.members = {NodeId{1}, NodeId{2}, NodeId{3}};
    return options;
  }

  // With a scrub of about one step a second.
  void Start() {
    options.scrub_bytes_per_second = 256 << 10;
    maintenance.Start();
  }

  fakes::FakeDisk disk;
  fakes::TestNode node{&disk};
  ReplicaOptions options = WithoutJournal();
  ApplierRig replica{&node, options};
  Maintenance maintenance{options,      node.env(),       &replica.engine,
                          &replica.log, &replica.applier, &replica.host};
};

// A leader may execute entries that only other replicas have made durable. If
// it made a checkpoint of them and crashed, its state would be ahead of its own
// log, and changes of the membership in the log would be lost.
TEST_F(MaintenanceTest, CheckpointWaitsUntilItsLogEntriesAreDurable) {
  replica.log.durable_to = LogPosition{Term{1}, LogIndex{1}};
  bool passed = false;
  node.Run([&] {
    maintenance.AwaitLog(replica.engine.last_sequence());
    passed = true;
  });
  EXPECT_FALSE(passed);
  maintenance.OnDurable();  // but not of these entries
  node.Wait(kSecond);
  EXPECT_FALSE(passed);
  replica.log.durable_to = replica.log.last();
  maintenance.OnDurable();
  node.Wait(kSecond);
  EXPECT_TRUE(passed);
}

// To install a snapshot that ends before the last executed entry, the replica
// first restarts its log at the end of the snapshot. The entries after it are
// then gone from the log. So a checkpoint that contains them must not wait
// until they are durable there.
TEST_F(MaintenanceTest, ACheckpointDoesNotWaitForEntriesThatASnapshotRemoved) {
  replica.log.SubmitRestart({Term{2}, LogIndex{1}});
  replica.log.durable_to = LogPosition{};
  bool passed = false;
  node.Run([&] {
    maintenance.AwaitLog(replica.engine.last_sequence());
    passed = true;
  });
  EXPECT_FALSE(passed);  // the restart is not durable yet
  replica.log.durable_to = replica.log.last();
  maintenance.OnDurable();
  node.Wait(kSecond);
  EXPECT_TRUE(passed);
}

TEST_F(MaintenanceTest, AScrubReadsAtTheGivenRate) {
  Start();
  node.Wait(10 * kSecond);
  EXPECT_NEAR(static_cast<double>(replica.engine.verified), 10, 1);
  maintenance.Stop();
  node.Wait(10 * kSecond);
  EXPECT_LE(replica.engine.verified, 12u);
}

TEST_F(MaintenanceTest, CorruptionFoundByAScrubHaltsTheReplica) {
  Start();
  replica.engine.verify_status = absl::UnavailableError("busy");
  node.Wait(3 * kSecond);
  EXPECT_TRUE(replica.host.halted.ok()) << "not damage";
  replica.engine.verify_status = absl::DataLossError("page 7: wrong checksum");
  node.Wait(3 * kSecond);
  EXPECT_EQ(replica.host.halted, replica.engine.verify_status);
}

TEST_F(MaintenanceTest, CorruptionInTheOnlyReplicaDoesNotHaltIt) {
  options.replication.members = {NodeId{1}};
  Start();
  replica.engine.verify_status = absl::DataLossError("page 7: wrong checksum");
  node.Wait(3 * kSecond);
  EXPECT_TRUE(replica.host.halted.ok());
  EXPECT_EQ(replica.engine.verified, 2u) << "once more, and then never again";
}

TEST_F(MaintenanceTest, ACheckpointKeepsTheEndOfTheLogForOtherReplicas) {
  const auto& entries = replica.log.entries();
  options.keep_log = entries[0].payload.size() + 1;
  options.checkpoint_entries = 3;
  maintenance.Start();
  for (std::uint64_t seq = 3; seq <= 5; ++seq) {
    replica.Write(OpKind::kPut, seq, "k", "v");
  }
  node.Run([this] { maintenance.MaybeSchedule(); });
  node.Wait(kSecond);
  const auto reports = replica.host.Steps<replication::Checkpointed>();
  ASSERT_EQ(reports.size(), 1u);
  const LogIndex upto = reports[0].upto.index;
  EXPECT_LT(upto, replica.log.last().index);
  EXPECT_GE(replica.log.BytesAfter(upto), options.keep_log);
  EXPECT_LT(replica.log.BytesAfter(upto.next()), options.keep_log);
}

TEST_F(MaintenanceTest, PaddingOfTheLogTriggersOneCheckpoint) {
  maintenance.Start();
  replica.Write(OpKind::kPut, 3, "k", "v");
  for (int round = 0; round < 2; ++round) {
    replica.log.padded_bytes +=
        2 * options.checkpoint_bytes + options.log.wal.segment;
    node.Run([this] { maintenance.MaybeSchedule(); });
    node.Wait(kSecond);
    EXPECT_EQ(maintenance.checkpoints(), 1u) << "none without a new entry";
  }
}

TEST_F(MaintenanceTest, NearlyFullDiskTriggersACheckpointAfterEachChange) {
  maintenance.Start();
  node.Run([this] { maintenance.MaybeSchedule(); });
  EXPECT_EQ(maintenance.checkpoints(), 0u);
  disk.set_capacity(options.reserve_bytes() - 1);
  node.Run([this] {
    node.env()->fibers->Sleep(kSecond);
    maintenance.MaybeSchedule();
  });
  EXPECT_EQ(maintenance.checkpoints(), 1u);
  replica.Write(OpKind::kDelete, 3, "k", "");
  node.Wait(10 * kSecond);
  EXPECT_EQ(maintenance.checkpoints(), 2u);
}

}  // namespace
}  // namespace wringer::replica
