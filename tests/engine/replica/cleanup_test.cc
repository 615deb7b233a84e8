// What a replica releases by itself, although no further write arrives.
#include <gtest/gtest.h>

#include <string>

#include "engine/replica/lock_waiters.h"
#include "tests/engine/replica/test_cluster.h"

namespace wringer::replica {
namespace {

using client::OpOutcome;

constexpr NodeId kNode{1};

// After a failover, a session's token may name an entry that was lost.
TEST(Cleanup, ReadWithASessionTokenBeyondTheLogTimesOut) {
  TestCluster cluster({.model = "raft", .nodes = 3});
  cluster.BootAll();
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  wire::ClientRequest read;
  read.command.key = "k";
  read.read_level.kind = wire::ReadLevelKind::kSession;
  read.token.index = LogIndex{1000};
  std::string body;
  wire::EncodeRequest(read, &body);
  cluster.runtime(kNode).Spawn("request", [&] {
    cluster.node(kNode).OnFrame(
        NodeId{2}, {.kind = wire::FrameKind::kClientRequest}, body);
  });
  cluster.Run(kSecond);
  EXPECT_EQ(cluster.node(kNode).resource_usage().requests, 1u);
  cluster.Run(4 * kSecond);
  EXPECT_EQ(cluster.node(kNode).resource_usage().requests, 0u);
}

TEST(Cleanup, ObsoleteLsmTablesAreRemovedAfterTheirLastReadView) {
  TestClusterOptions options{.model = "raft", .nodes = 3};
  options.adjust = [](ReplicaOptions* node) {
    node->engine.engine = "lsm";
    node->engine.lsm.memtable_bytes = 1 << 10;
    node->engine.lsm.level0_compact = 2;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  const auto write = [&cluster] {
    for (int i = 0; i < 50; ++i) {
      ASSERT_EQ(cluster.Put("k", std::string(500, 'v')).op_outcome,
                OpOutcome::kOk);
    }
    cluster.Run(kSecond);
  };
  storage::StorageEngine& engine = *cluster.node(kNode).engine();
  write();
  auto view = engine.NewReadView();
  write();
  view.reset();
  ASSERT_TRUE(engine.HasWork());
  cluster.Run(2 * kSecond);
  EXPECT_FALSE(engine.HasWork());
}

TEST(Cleanup, AbandonedLockReservationIsRemoved) {
  TestCluster cluster({});
  cluster.BootAll();
  LockWaiters waiters(&cluster.runtime(kNode));
  OpenRequest open;
  open.keys_to_reserve = {"k"};
  waiters.OnResponse(open, wire::Outcome::kLocked);
  waiters.DropExpired();
  EXPECT_EQ(waiters.size(), 1u);
  EXPECT_TRUE(waiters.OldestReservationTime().has_value());
  cluster.Run(kSecond);
  EXPECT_FALSE(waiters.OldestReservationTime().has_value());
  waiters.DropExpired();
  EXPECT_EQ(waiters.size(), 0u);
}

}  // namespace
}  // namespace wringer::replica
