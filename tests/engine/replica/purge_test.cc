// Tombstones are purged in the end, and nothing that relied on them breaks.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/replica/audit/state_audit.h"
#include "engine/shard/change.h"
#include "tests/engine/replica/test_cluster.h"

namespace wringer::replica {
namespace {

using client::OpOutcome;
using txn::Op;

constexpr Nanos kKeep = 200 * kMillisecond;

TestClusterOptions Purging(const std::string& model, std::uint32_t nodes) {
  TestClusterOptions options{.model = model, .nodes = nodes};
  options.adjust = [](ReplicaOptions* node) {
    node->keep_tombstones = kKeep;
    node->checkpoint_entries = 20;
    node->replication.raft.keep_entries = 5;
    node->replication.primary_backup.failover =
        replication::FailoverRule::kNone;
  };
  return options;
}

// All stored keys of the node, with or without a value.
std::vector<std::string> StoredKeys(TestCluster& cluster, NodeId node) {
  std::vector<std::string> keys;
  bool done = false;
  cluster.runtime(node).Spawn("list", [&] {
    const auto add = [&](Slice key, Slice) { keys.emplace_back(key); };
    EXPECT_EQ(AuditState(cluster.node(node).engine(), /*has_log=*/true, add),
              absl::OkStatus());
    done = true;
  });
  EXPECT_TRUE(cluster.RunUntil([&] { return done; }));
  return keys;
}

TEST(Purge, DeletedAndExpiredKeysAreDroppedOnAllReplicas) {
  for (const auto& [model, nodes] : std::map<std::string, std::uint32_t>{
           {"single", 1}, {"primary_backup", 3}, {"raft", 3}}) {
    TestCluster cluster(Purging(model, nodes));
    cluster.BootAll();
    txn::Batch batch;
    for (std::uint64_t i = 0; i < 1200; ++i) {
      batch.ops.push_back({.kind = Op::Kind::kPutWithExpiry,
                           .op = OpId{900 + i},
                           .key = absl::StrCat("k", i),
                           .expiry = {.time = 10, .from_now = true}});
    }
    cluster.Batch(batch);
    cluster.Put("stays", "v");
    cluster.Put("deleted", "v");
    const OpId deletion = cluster.Delete("deleted").op;
    cluster.Run(kKeep / 2);
    EXPECT_EQ(cluster.Get("deleted").reply.tag, deletion);
    cluster.Run(kSecond);
    for (std::uint32_t n = 1; n <= nodes; ++n) {
      EXPECT_EQ(StoredKeys(cluster, NodeId{n}),
                std::vector<std::string>{"stays"})
          << model;
    }
    const std::size_t entries = cluster.recorder().applies.size();
    cluster.Run(5 * kSecond);
    EXPECT_EQ(cluster.recorder().applies.size(), entries) << model;
  }
}

// This is what WATCH needs.
TEST(Purge, CasDetectsACreateAndDeleteAfterTheTombstoneIsPurged) {
  TestCluster cluster(Purging("single", 1));
  cluster.BootAll();
  for (int round = 0; round < 2; ++round) {
    const OpId absent = cluster.Get("k").reply.tag;
    cluster.Put("k", "v");
    cluster.Delete("k");
    cluster.Run(3 * kSecond);
    ASSERT_TRUE(StoredKeys(cluster, NodeId{1}).empty());
    cluster.PowerLoss(NodeId{1});
    cluster.Boot(NodeId{1});
    EXPECT_FALSE(cluster.Cas("k", absent, "v").reply.cas_applied);
  }
  const OpId absent = cluster.Get("k").reply.tag;
  cluster.Run(3 * kSecond);
  EXPECT_TRUE(cluster.Cas("k", absent, "v").reply.cas_applied);
}

TEST(Purge, NoValueIsLostOrResurrectedAcrossCrashes) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    TestClusterOptions options = Purging("raft", 3);
    options.seed = seed;
    TestCluster cluster(options);
    cluster.BootAll();
    RandomStream random(seed, PurposeId("test"));
    std::map<std::string, std::string> model;
    NodeId down;
    for (int i = 1; i <= 300; ++i) {
      const std::string key = absl::StrCat("k", random.Below(20));
      const auto known = model.find(key);
      ASSERT_EQ(cluster.Get(key).reply.value,
                known == model.end() ? "" : known->second);
      if (random.Chance(500'000)) {
        model[key] = absl::StrCat(i);
        ASSERT_EQ(cluster.Put(key, model[key]).op_outcome, OpOutcome::kOk);
      } else {
        model.erase(key);
        ASSERT_EQ(cluster.Delete(key).op_outcome, OpOutcome::kOk);
      }
      cluster.Run(random.Between(0, 30 * kMillisecond));
      if (i % 30 != 0) continue;
      if (down != kNoNode) {
        cluster.Boot(std::exchange(down, kNoNode));
        cluster.Run(kKeep);
        continue;
      }
      down = NodeId{1 + static_cast<std::uint32_t>(random.Below(3))};
      random.Chance(500'000) ? cluster.Kill(down) : cluster.PowerLoss(down);
    }
    cluster.Run(3 * kSecond);
    for (std::uint32_t n = 1; n <= 3; ++n) {
      EXPECT_EQ(StoredKeys(cluster, NodeId{n}).size(), model.size()) << seed;
    }
    EXPECT_EQ(cluster.recorder().states_differ, 0u) << seed;
  }
}

// The old owner has deleted and purged keys that the new owner had copied.
TEST(Purge, ShardCopyThatMissedAPurgedDeletionIsDiscarded) {
  using shard::Change;
  using Status = shard::ChangeResult::Status;
  TestClusterOptions options{.model = "raft"};
  options.adjust = [](ReplicaOptions* node) {
    node->initial_ranges.emplace();
    // The old owner may purge although the new one has not been upgraded.
    node->initial_format = node->newest_format = kFirstFormat;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  const auto execute = [&](const Change& change) {
    std::string bytes;
    shard::EncodeChange(change, &bytes);
    const OpId op = cluster.Start(wire::OpKind::kShard, "", bytes);
    cluster.RunUntil([&] { return cluster.done.contains(op); });
    shard::ChangeResult result;
    EXPECT_TRUE(
        shard::DecodeChangeResult(cluster.done.at(op).reply.value, &result)
            .ok());
    return std::pair(result.status, result.more);
  };
  Change import{.keys = {}, .epoch = ShardEpoch{2}, .term = Term{1}};
  for (std::size_t i = 0; i <= shard::kDropBatchRecords; ++i) {
    import.records.push_back(
        {.key = absl::StrCat("k", i), .tag = OpId{7}, .value = "v"});
  }
  Change grant{
      .kind = Change::Kind::kGrant, .keys = {}, .epoch = ShardEpoch{2}};
  grant.summary.Add("k0", false, OpId{7}, "v", false);
  EXPECT_EQ(execute(import).first, Status::kDone);
  EXPECT_EQ(execute(grant), std::pair(Status::kSummaryMismatch, true));
  EXPECT_EQ(execute(grant), std::pair(Status::kSummaryMismatch, false));
  import.term = Term{2};
  import.records.resize(1);
  EXPECT_EQ(execute(import).first, Status::kDone);
  EXPECT_EQ(execute(grant).first, Status::kDone);
  EXPECT_EQ(StoredKeys(cluster, NodeId{1}), std::vector<std::string>{"k0"});
}

}  // namespace
}  // namespace wringer::replica
