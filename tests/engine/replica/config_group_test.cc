// Replicas n1 to n3 whose epochs are granted by a Raft group of real nodes, n4
// to n6. Only the simulator's cluster is not used.
#include <gtest/gtest.h>

#include "engine/wire/messages.h"
#include "tests/engine/replica/test_cluster.h"

namespace wringer::replica {
namespace {

using client::OpOutcome;
using replication::Role;

const std::vector<NodeId> kReplicas = {NodeId{1}, NodeId{2}, NodeId{3}};
const std::vector<NodeId> kMembers = {NodeId{4}, NodeId{5}, NodeId{6}};

TestClusterOptions Six(Nanos lease = 0) {
  TestClusterOptions options;
  options.model = "primary_backup";
  options.nodes = 6;
  options.adjust = [lease](ReplicaOptions* node) {
    replication::ReplicationOptions& model = node->replication;
    config_service::ConfigServiceOptions service;
    service.members = kReplicas;
    service.first_primary = NodeId{1};
    service.failover_after = 300 * kMillisecond;
    service.requires_all_acks = true;
    service.lease = lease;
    if (model.self > NodeId{3}) {
      node->group = kClusterGroup;
      node->config_group = service;
      model.model = "raft";
      model.members = kMembers;
      model.random_key = model.self.value();
      return;
    }
    model.members = kReplicas;
    model.primary_backup.lease = lease;
    model.primary_backup.lease_reads = lease > 0;
    node->config_nodes = kMembers;
  };
  options.adjust_client = [](client::ClientOptions* client) {
    client->nodes = kReplicas;
  };
  return options;
}

class ConfigGroupTest : public ::testing::Test {
 protected:
  static bool Up(TestCluster& cluster, NodeId id, Role role) {
    const ReplicaView view = cluster.node(id).Inspect();
    return view.replication != nullptr && view.replication->role == role;
  }
  static NodeId GroupLeader(TestCluster& cluster, NodeId except = kNoNode) {
    for (const NodeId id : kMembers) {
      if (id != except && Up(cluster, id, Role::kLeader)) return id;
    }
    return kNoNode;
  }
  static Epoch EpochOf(TestCluster& cluster, NodeId id) {
    return Epoch(cluster.node(id).Inspect().replication->term.value());
  }
};

TEST_F(ConfigGroupTest, AppointsTheFirstPrimaryWhichThenServesClients) {
  TestCluster cluster(Six());
  cluster.BootAll();
  EXPECT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  EXPECT_EQ(cluster.Get("k").reply.value, "v");
  EXPECT_NE(GroupLeader(cluster), kNoNode);
  EXPECT_TRUE(Up(cluster, NodeId{1}, Role::kLeader));
}

// It has commands of its own, which are the same in all formats.
TEST_F(ConfigGroupTest, IsUnaffectedByADataFormatUpgrade) {
  TestClusterOptions options = Six();
  options.adjust = [six = options.adjust](ReplicaOptions* node) {
    six(node);
    node->initial_format = kFirstFormat;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  cluster.Run(3 * kSecond);
  EXPECT_TRUE(cluster.recorder().halts.empty());
  EXPECT_EQ(cluster.node(NodeId{1}).format(), kNewestFormat);
  EXPECT_NE(GroupLeader(cluster), kNoNode);
}

// The group asks its own log only for the durability that this log can give.
TEST_F(ConfigGroupTest, FailsOverEvenIfWalSyncIsDisabled) {
  TestClusterOptions options = Six();
  options.adjust = [six = options.adjust](ReplicaOptions* node) {
    six(node);
    node->log.wal.sync = wal::SyncPolicy::kNone;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  cluster.Kill(NodeId{1});
  EXPECT_TRUE(cluster.RunUntil([&] {
    return Up(cluster, NodeId{2}, Role::kLeader) ||
           Up(cluster, NodeId{3}, Role::kLeader);
  }));
}

TEST_F(ConfigGroupTest, ReplacesADeadPrimaryByAnInSyncBackup) {
  TestCluster cluster(Six());
  cluster.BootAll();
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  cluster.PowerLoss(NodeId{1});
  EXPECT_EQ(cluster.Get("k").reply.value, "v");
  const replication::ClusterView* view =
      cluster.node(GroupLeader(cluster)).config_view();
  EXPECT_NE(view->primary, NodeId{1});
  EXPECT_EQ(view->in_sync.size(), 2u);
  // The old primary restarts, and the new one takes it back into the set.
  cluster.Boot(NodeId{1});
  EXPECT_TRUE(cluster.RunUntil([&] {
    const NodeId leader = GroupLeader(cluster);
    return leader != kNoNode &&
           cluster.node(leader).config_view()->in_sync.size() == 3;
  }));
  EXPECT_EQ(cluster.defects(), 0u);
}

// The primary still runs and sends heartbeats, but a call of its disk never
// returns: first one of its log, then one of its data.
TEST_F(ConfigGroupTest, ReplacesAPrimaryWhoseDiskHangs) {
  for (const char* const folder : {"/log", "/engine"}) {
    TestClusterOptions options = Six();
    options.adjust = [six = options.adjust](ReplicaOptions* node) {
      six(node);
      node->engine.engine = "lsm";
      node->engine.lsm.memtable_bytes = 4 * kKiB;
    };
    TestCluster cluster(options);
    cluster.BootAll();
    ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
    sim::IoFault hang;
    hang.op = sim::DiskOp::kWrite;
    hang.path = folder;
    hang.hangs = true;
    cluster.disk(NodeId{1}).AddFault(hang);
    const std::string value(1 * kKiB, 'v');
    for (int i = 0; i < 40; ++i) cluster.Start(wire::OpKind::kPut, "x", value);
    const auto replaced = [&] {
      return !Up(cluster, NodeId{1}, Role::kLeader) &&
             (Up(cluster, NodeId{2}, Role::kLeader) ||
              Up(cluster, NodeId{3}, Role::kLeader));
    };
    EXPECT_TRUE(cluster.RunUntil(replaced)) << folder;
    // The service does not appoint it again while its disk hangs.
    cluster.Run(10 * kSecond);
    EXPECT_TRUE(replaced()) << folder;
  }
}

TEST_F(ConfigGroupTest, EpochSurvivesAPowerLossOfAllMembers) {
  TestCluster cluster(Six());
  cluster.BootAll();
  cluster.PowerLoss(NodeId{1});
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  const replication::ClusterView before =
      *cluster.node(GroupLeader(cluster)).config_view();
  ASSERT_GT(before.epoch, Epoch{1});
  for (const NodeId id : kMembers) cluster.PowerLoss(id);
  for (const NodeId id : kMembers) cluster.Boot(id);
  ASSERT_TRUE(cluster.RunUntil([&] {
    const NodeId leader = GroupLeader(cluster);
    return leader != kNoNode &&
           cluster.node(leader).config_view()->epoch >= before.epoch;
  }));
  EXPECT_EQ(cluster.node(GroupLeader(cluster)).config_view()->primary,
            before.primary);
  EXPECT_EQ(cluster.Put("k", "w").op_outcome, OpOutcome::kOk);
}

TEST_F(ConfigGroupTest, FailsOverAlthoughItsOwnLeaderCrashes) {
  TestCluster cluster(Six());
  cluster.BootAll();
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  const NodeId judge = GroupLeader(cluster);
  cluster.Kill(judge);
  cluster.PowerLoss(NodeId{1});
  EXPECT_EQ(cluster.Get("k").reply.value, "v");
  EXPECT_EQ(cluster.Put("k", "w").op_outcome, OpOutcome::kOk);
  cluster.Boot(judge);
  cluster.Boot(NodeId{1});
  cluster.Run(2 * kSecond);
  EXPECT_EQ(EpochOf(cluster, NodeId{1}), EpochOf(cluster, NodeId{2}));
  EXPECT_EQ(cluster.defects(), 0u);
}

TEST_F(ConfigGroupTest, AppointsOnlyInSyncReplicas) {
  TestCluster cluster(Six());
  cluster.BootAll();
  const NodeId judge = GroupLeader(cluster);
  ASSERT_TRUE(cluster.node(judge).Appoint(NodeId{1}, {NodeId{1}, NodeId{2}}));
  ASSERT_TRUE(cluster.RunUntil(
      [&] { return cluster.node(judge).config_view()->in_sync.size() == 2; }));
  EXPECT_FALSE(cluster.node(judge).Appoint(NodeId{3}, {}));
  for (const NodeId id : kMembers) {
    if (id == judge) continue;
    EXPECT_FALSE(cluster.node(id).Appoint(NodeId{2}, {}));  // it does not lead
  }
  // Only members of the config group can appoint.
  EXPECT_FALSE(cluster.node(NodeId{2}).Appoint(NodeId{2}, {}));
}

TEST_F(ConfigGroupTest, LeaseReadsFallBackToStrongReadsAfterLeaseExpiry) {
  TestCluster cluster(Six(/*lease=*/400 * kMillisecond));
  cluster.BootAll();
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  const client::Completion read = cluster.Get("k", wire::ReadLevelKind::kLease);
  EXPECT_EQ(read.reply.value, "v");
  EXPECT_EQ(read.reply.read_level.kind, wire::ReadLevelKind::kLease);
  // Without the group the lease is not renewed: the next read asks the
  // backups, and its reply says so.
  for (const NodeId id : kMembers) cluster.Kill(id);
  cluster.Run(1 * kSecond);
  const client::Completion later =
      cluster.Get("k", wire::ReadLevelKind::kLease);
  EXPECT_EQ(later.reply.value, "v");
  EXPECT_EQ(later.reply.read_level.kind, wire::ReadLevelKind::kStrong);
}

TEST_F(ConfigGroupTest, BackupsServeBoundedStalenessReads) {
  TestCluster cluster(Six());
  cluster.BootAll();
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  const client::Completion read =
      cluster.Get("k", wire::ReadLevelKind::kBounded);
  EXPECT_EQ(read.op_outcome, OpOutcome::kOk);
  EXPECT_EQ(read.reply.value, "v");
}

TEST_F(ConfigGroupTest, ConfigNodesRejectClientWrites) {
  TestClusterOptions options = Six();
  options.adjust_client = [](client::ClientOptions* client) {
    client->nodes = {NodeId{4}};
    client->group = kClusterGroup;
    client->uses_sessions = false;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  EXPECT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kFailed);
}

}  // namespace
}  // namespace wringer::replica
