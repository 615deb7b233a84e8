// Three nodes under each replication model with a log: the same promises.
#include <gtest/gtest.h>

#include <algorithm>

#include "engine/base/marks.h"
#include "engine/storage/factory.h"
#include "tests/engine/replica/test_cluster.h"

namespace wringer::replica {
namespace {

using client::Completion;
using client::OpOutcome;
using replication::Role;
using wire::OpKind;

class RaftNodes : public ::testing::Test {
 protected:
  static TestClusterOptions Three() {
    TestClusterOptions options;
    options.model = "raft";
    options.nodes = 3;
    options.adjust = [](ReplicaOptions* node) {
      node->checkpoint_bytes = 2 << 10;
      node->engine.checkpoint_bytes = 2 << 10;
      node->checkpoint_entries = 50;
      node->replication.raft.keep_entries = 10;
      node->replication.raft.snapshot_chunk = 500;
    };
    return options;
  }
  static NodeId Leader(TestCluster& cluster) {
    for (std::uint32_t i = 1; i <= 3; ++i) {
      const ReplicaView view = cluster.node(NodeId{i}).Inspect();
      if (view.replication != nullptr &&
          view.replication->role == Role::kLeader) {
        return NodeId{i};
      }
    }
    return kNoNode;
  }
  static bool Converged(TestCluster& cluster) {
    const ReplicaView first = cluster.node(NodeId{1}).Inspect();
    for (std::uint32_t i = 2; i <= 3; ++i) {
      const ReplicaView view = cluster.node(NodeId{i}).Inspect();
      if (view.applied != first.applied) return false;
      if (view.state_digest != first.state_digest) return false;
    }
    return true;
  }
};

TEST_F(RaftNodes, AnswerWritesAndReads) {
  TestCluster cluster(Three());
  cluster.BootAll();
  EXPECT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  EXPECT_EQ(cluster.Get("k").reply.value, "v");
  EXPECT_TRUE(cluster.RunUntil([&] { return Converged(cluster); }));
  EXPECT_EQ(cluster.recorder().states_differ, 0u);
}

TEST_F(RaftNodes, SlowWriteCompletesAfterItsSessionResultIsEvicted) {
  TestClusterOptions options = Three();
  options.adjust = [](ReplicaOptions* node) { node->sessions.max_results = 4; };
  TestCluster cluster(options);
  cluster.BootAll();
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  const NodeId follower{Leader(cluster).value() % 3 + 1};
  cluster.Kill(follower);
  const OpId op{1000};
  cluster.client().Submit({.op = op,
                           .kind = OpKind::kPut,
                           .key = "waits",
                           .value = "v",
                           .expected_tag = {},
                           .write_level = {wire::WriteLevelKind::kAll, 0},
                           .read_level = {}});
  for (int i = 0; i < 10; ++i)
    ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  EXPECT_FALSE(cluster.done.contains(op));
  cluster.Boot(follower);
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.done.contains(op); }));
  EXPECT_EQ(cluster.done.at(op).op_outcome, OpOutcome::kOk);
  EXPECT_EQ(cluster.done.at(op).reply.tag, op);
}

// A read without a round of answers is right only if no other node can lead.
TEST_F(RaftNodes, OnlyASoleVoterReadsWithoutAQuorumCheck) {
  StoredValue found;
  TestCluster three(Three());
  three.BootAll();
  ASSERT_EQ(three.Put("k", "v").op_outcome, OpOutcome::kOk);
  for (std::uint32_t i = 1; i <= 3; ++i) {
    EXPECT_FALSE(three.node(NodeId{i}).ReadNow("k", &found));
  }

  TestClusterOptions one = Three();
  one.nodes = 1;
  TestCluster cluster(one);
  cluster.BootAll();
  ASSERT_TRUE(cluster.node(NodeId{1}).ReadNow("k", &found));
  EXPECT_TRUE(found.tombstone);
  for (int i = 0; i < 200; ++i) {
    const std::string value = std::to_string(i);
    ASSERT_EQ(cluster.Put("k" + std::to_string(i % 7), value).op_outcome,
              OpOutcome::kOk);
    if (cluster.node(NodeId{1}).ReadNow("k" + std::to_string(i % 7), &found)) {
      EXPECT_EQ(found.value, value);
    }
  }
  ASSERT_TRUE(cluster.node(NodeId{1}).ReadNow("k1", &found));
  EXPECT_FALSE(found.tombstone);
  ASSERT_EQ(cluster.Delete("k1").op_outcome, OpOutcome::kOk);
  ASSERT_TRUE(cluster.node(NodeId{1}).ReadNow("k1", &found));
  EXPECT_TRUE(found.tombstone);
  // A change of the members has begun, so another node may soon lead.
  cluster.node(NodeId{1}).ChangeMembers(
      {.ticket = {}, .voters = {NodeId{1}, NodeId{2}}, .learners = {}});
  EXPECT_FALSE(cluster.node(NodeId{1}).ReadNow("k1", &found));
}

TEST_F(RaftNodes, KeepAcknowledgedWritesWhenTheLeaderLosesPower) {
  TestCluster cluster(Three());
  cluster.BootAll();
  for (int round = 0; round < 5; ++round) {
    const std::string value = "v" + std::to_string(round);
    ASSERT_EQ(cluster.Put("k", value).op_outcome, OpOutcome::kOk);
    const NodeId leader = Leader(cluster);
    ASSERT_NE(leader, kNoNode);
    cluster.PowerLoss(leader);
    EXPECT_EQ(cluster.Get("k").reply.value, value);
    cluster.Boot(leader);
    cluster.Run(1 * kSecond);
  }
  EXPECT_TRUE(cluster.RunUntil([&] { return Converged(cluster); }));
  EXPECT_EQ(cluster.recorder().payloads_differ, 0u);
  EXPECT_EQ(cluster.recorder().states_differ, 0u);
  EXPECT_EQ(cluster.defects(), 0u);
}

TEST_F(RaftNodes, LaggingReplicaCatchesUpFromASnapshot) {
  TestCluster cluster(Three());
  cluster.BootAll();
  cluster.Put("k", "v");
  NodeId laggard = Leader(cluster) == NodeId{1} ? NodeId{2} : NodeId{1};
  cluster.Kill(laggard);
  cluster.Run(1 * kSecond);  // so that the leader keeps no entries for it
  for (int i = 0; i < 200; ++i) {
    cluster.Put("k" + std::to_string(i), std::string(50, 'x'));
  }
  cluster.Boot(laggard);
  EXPECT_TRUE(cluster.RunUntil([&] { return Converged(cluster); }));
  EXPECT_GT(cluster.node(laggard).Inspect().log_base.index, LogIndex{100});
  EXPECT_EQ(cluster.recorder().states_differ, 0u);
}

// The stream of a snapshot does not depend on the engine that it comes from.
TEST_F(RaftNodes, LogCompactionBeforeAPendingLogFetchIsHarmless) {
  TestCluster cluster({.model = "raft", .nodes = 3});
  cluster.BootAll();
  const NodeId leader = Leader(cluster);
  const NodeId follower{leader.value() % 3 + 1};
  cluster.Kill(follower);
  // More entries than the leader keeps in memory.
  for (int i = 0; i < 4200; ++i) cluster.Put("k", "v");
  cluster.Boot(follower);
  const auto fetches = [&] {
    return std::ranges::any_of(
        cluster.runtime(leader).fibers(),
        [](const sim::FiberInfo& fiber) { return fiber.name == "log fetch"; });
  };
  ASSERT_TRUE(cluster.RunUntil(fetches));
  // The fiber has not run yet. Drop the entries, as a checkpoint does.
  const_cast<log_store::LogStore&>(cluster.node(leader).log())
      .SubmitDropPrefix(cluster.node(leader).applied());
  EXPECT_TRUE(cluster.RunUntil([&] { return !fetches(); }));
  EXPECT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
}

TEST_F(RaftNodes, SendSnapshotsBetweenAllKindsOfEngines) {
  constexpr NodeId kLaggard{3};
  for (const std::string& from : storage::StorageEngineNames()) {
    for (const std::string& to : storage::StorageEngineNames()) {
      SCOPED_TRACE(from + " to " + to);
      TestClusterOptions options = Three();
      options.adjust = [&, adjust = options.adjust](ReplicaOptions* node) {
        adjust(node);
        node->engine.engine = node->replication.self == kLaggard ? to : from;
      };
      TestCluster cluster(options);
      cluster.BootAll();
      cluster.Put("k", "v");
      cluster.Kill(kLaggard);
      for (int i = 0; i < 60; ++i) {
        cluster.Put("k" + std::to_string(i), std::string(50, 'x'));
      }
      // Only a log that was truncated after a checkpoint makes a snapshot
      // necessary.
      ASSERT_TRUE(cluster.RunUntil([&] {
        return cluster.node(NodeId{1}).Inspect().log_base.index > LogIndex{9} &&
               cluster.node(NodeId{2}).Inspect().log_base.index > LogIndex{9};
      }));
      cluster.Boot(kLaggard);
      EXPECT_TRUE(cluster.RunUntil([&] { return Converged(cluster); }));
      EXPECT_GT(cluster.world()
                    .mark_counts[std::size_t(Mark::kRaftSnapshotInstalled)],
                0u);
      EXPECT_EQ(cluster.recorder().states_differ, 0u);
    }
  }
}

TEST_F(RaftNodes, InstallASnapshotOnceThereIsSpaceForIt) {
  for (const std::string& engine : storage::StorageEngineNames()) {
    TestClusterOptions options = Three();
    options.adjust = [&, adjust = options.adjust](ReplicaOptions* node) {
      adjust(node);
      node->engine.engine = engine;
    };
    TestCluster cluster(options);
    cluster.BootAll();
    cluster.Put("k", "v");
    const NodeId laggard = Leader(cluster) == NodeId{1} ? NodeId{2} : NodeId{1};
    cluster.Kill(laggard);
    cluster.Run(1 * kSecond);  // so that the leader keeps no entries for it
    for (int i = 0; i < 100; ++i) {
      cluster.Put("k" + std::to_string(i), std::string(2000, 'x'));
    }
    cluster.Boot(laggard);
    // Enough for the log, which is small, and not for the snapshot.
    cluster.disk(laggard).SetFull(100 << 10);
    cluster.Run(5 * kSecond);
    EXPECT_TRUE(cluster.recorder().halts.empty()) << engine;
    EXPECT_FALSE(Converged(cluster)) << engine;
    cluster.disk(laggard).SetNotFull();
    EXPECT_TRUE(cluster.RunUntil([&] { return Converged(cluster); })) << engine;
    EXPECT_GT(cluster.world().mark_counts[std::size_t(Mark::kSnapshotNoSpace)],
              0u)
        << engine;
  }
}

TEST_F(RaftNodes, ExecuteEveryRequestOnceThroughLeaderChanges) {
  TestCluster cluster(Three());
  cluster.BootAll();
  // A chain of compares: any double execution breaks it.
  OpId expected;
  for (int round = 0; round < 30; ++round) {
    const OpId op = cluster.Start(OpKind::kCas, "k", "v", expected);
    if (round % 5 == 4) {
      cluster.Run(Nanos(round) * 20 * kMicrosecond);
      const NodeId leader = Leader(cluster);
      if (leader != kNoNode) {
        cluster.Kill(leader);
        cluster.Run(10 * kMillisecond);
        cluster.Boot(leader);
      }
    }
    ASSERT_TRUE(cluster.RunUntil([&] { return cluster.done.contains(op); }));
    const Completion& cas = cluster.done.at(op);
    ASSERT_EQ(cas.op_outcome, OpOutcome::kOk) << round;
    ASSERT_TRUE(cas.reply.cas_applied) << round;
    expected = op;
  }
  EXPECT_TRUE(cluster.RunUntil([&] { return Converged(cluster); }));
  EXPECT_EQ(cluster.recorder().states_differ, 0u);
}

TEST(PrimaryBackupNodes, ShipTheLogAndConverge) {
  TestClusterOptions options;
  options.model = "primary_backup";
  options.nodes = 3;
  options.adjust = [](ReplicaOptions* node) {
    node->replication.primary_backup.failover =
        replication::FailoverRule::kNone;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  for (int i = 0; i < 20; ++i) {
    ASSERT_EQ(cluster.Put("k" + std::to_string(i), "v").op_outcome,
              OpOutcome::kOk);
  }
  EXPECT_EQ(cluster.Get("k7").reply.value, "v");
  cluster.Run(1 * kSecond);
  const std::uint64_t digest = cluster.node(NodeId{1}).Inspect().state_digest;
  EXPECT_EQ(cluster.node(NodeId{2}).Inspect().state_digest, digest);
  EXPECT_EQ(cluster.node(NodeId{3}).Inspect().state_digest, digest);
  EXPECT_EQ(cluster.recorder().states_differ, 0u);
}

TEST(PrimaryBackupNodes, LaggingBackupCatchesUpFromThePrimarysDisk) {
  TestClusterOptions options{.model = "primary_backup", .nodes = 2};
  options.adjust = [](ReplicaOptions* node) {
    node->replication.primary_backup.ack = replication::AckRule::kAsync;
    node->replication.primary_backup.failover =
        replication::FailoverRule::kNone;
  };
  constexpr NodeId kPrimary{1};
  constexpr NodeId kBackup{2};
  TestCluster cluster(options);
  cluster.BootAll();
  cluster.Put("k", "v");
  cluster.Kill(kBackup);
  // More entries than the primary keeps in memory.
  for (int i = 0; i < 4200; ++i) cluster.Put("k", std::to_string(i));
  cluster.Boot(kBackup);
  EXPECT_TRUE(cluster.RunUntil([&] {
    return cluster.node(kBackup).Inspect().state_digest ==
           cluster.node(kPrimary).Inspect().state_digest;
  }));
  // A snapshot would have moved the start of the log.
  EXPECT_EQ(cluster.node(kBackup).Inspect().log_base.index, LogIndex{0});
}

TEST(QuorumNodes, RejectAWriteLevelAboveTheReplicaCount) {
  TestClusterOptions options{.model = "quorum", .nodes = 3};
  options.adjust = [](ReplicaOptions* node) { node->engine.journal = true; };
  TestCluster cluster(options);
  cluster.BootAll();
  for (const std::uint8_t copies : {std::uint8_t{3}, std::uint8_t{4}}) {
    const OpId op{copies};
    cluster.client().Submit(
        {.op = op,
         .kind = OpKind::kPut,
         .key = "k",
         .value = "v",
         .expected_tag = {},
         .write_level = {wire::WriteLevelKind::kCopies, copies},
         .read_level = {}});
    ASSERT_TRUE(cluster.RunUntil([&] { return cluster.done.contains(op); }));
  }
  EXPECT_EQ(cluster.done.at(OpId{3}).op_outcome, OpOutcome::kOk);
  EXPECT_EQ(cluster.done.at(OpId{4}).op_outcome, OpOutcome::kFailed);
  EXPECT_EQ(cluster.done.at(OpId{4}).reason, wire::Outcome::kUnsupported);
}

TEST(QuorumNodes, MergeVersionsAndConverge) {
  TestClusterOptions options;
  options.model = "quorum";
  options.nodes = 3;
  options.adjust = [](ReplicaOptions* node) { node->engine.journal = true; };
  TestCluster cluster(options);
  cluster.BootAll();
  for (int i = 0; i < 20; ++i) {
    const Completion put = cluster.Put("k" + std::to_string(i % 4), "v");
    ASSERT_EQ(put.op_outcome, OpOutcome::kOk);
  }
  const Completion last = cluster.Put("k1", "last");
  ASSERT_EQ(last.op_outcome, OpOutcome::kOk);
  const Completion get = cluster.Get("k1", wire::ReadLevelKind::kQuorum);
  EXPECT_EQ(get.op_outcome, OpOutcome::kOk);
  EXPECT_EQ(get.reply.value, "last");
  cluster.Run(1 * kSecond);
  const std::uint64_t digest = cluster.node(NodeId{1}).Inspect().state_digest;
  EXPECT_EQ(cluster.node(NodeId{2}).Inspect().state_digest, digest);
  EXPECT_EQ(cluster.node(NodeId{3}).Inspect().state_digest, digest);
  cluster.PowerLoss(NodeId{2});
  cluster.Boot(NodeId{2});
  cluster.Run(100 * kMillisecond);
  EXPECT_EQ(cluster.node(NodeId{2}).Inspect().state_digest, digest);
}

}  // namespace
}  // namespace wringer::replica
