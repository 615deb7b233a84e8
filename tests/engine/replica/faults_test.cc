// Nodes under random faults: what was acknowledged is there, nothing is
// executed twice, and replicas that have executed the same entries agree.
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "engine/base/random.h"
#include "engine/client/batches.h"
#include "engine/env/remove_tree.h"
#include "tests/engine/replica/test_cluster.h"

namespace wringer::replica {
namespace {

using client::Completion;
using client::OpOutcome;
using wire::OpKind;

// A register that is only ever changed by compare-and-set to the tag it had:
// the chain of tags breaks at the first lost or doubled write.
class Chain {
 public:
  explicit Chain(TestCluster* cluster) : cluster_(cluster) {}

  // Starts the next operation, or checks whether the last one is done.
  void Step() {
    if (current_ == OpId{}) {
      current_ = in_doubt_ == OpId{}
                     ? cluster_->Start(OpKind::kCas, "chain", "v", tag_)
                     : cluster_->Start(OpKind::kGet, "chain");
    }
    const auto done = cluster_->done.find(current_);
    if (done == cluster_->done.end()) return;
    if (in_doubt_ == OpId{}) {
      Judge(done->second);
    } else {
      Resolve(done->second);
    }
    current_ = {};
  }
  std::uint64_t links() const { return links_; }

 private:
  void Judge(const Completion& cas) {
    if (cas.op_outcome == OpOutcome::kFailed) return;
    if (cas.op_outcome == OpOutcome::kUnknown) {
      in_doubt_ = cas.op;
      return;
    }
    if (!cas.reply.cas_applied) {
      EXPECT_EQ(cas.reply.tag, late_);
      tag_ = cas.reply.tag;
      late_ = kNone;
      return;
    }
    tag_ = cas.op;
    late_ = kNone;
    ++links_;
  }
  // The register holds one of the two tags. A compare-and-set in doubt that has
  // not been executed yet may still be executed until the client's next write.
  // With that write, the client tells the cluster that it has given up the
  // earlier request.
  void Resolve(const Completion& get) {
    if (get.op_outcome != OpOutcome::kOk) return;
    const OpId now = get.reply.tag;
    EXPECT_TRUE(now == tag_ || now == in_doubt_) << "saw tag " << now;
    if (now == tag_) late_ = in_doubt_;
    tag_ = now;
    in_doubt_ = {};
  }

  static constexpr OpId kNone{~std::uint64_t{0}};

  TestCluster* cluster_;
  OpId tag_;
  OpId current_;       // being executed; 0: none
  OpId in_doubt_;      // its outcome is unknown; 0: none
  OpId late_ = kNone;  // not executed at the last read
  std::uint64_t links_ = 0;
};

// Kills, power losses and restarts of at most a minority, for a while.
void Torture(TestCluster& cluster, RandomStream& random, std::uint32_t nodes,
             Chain& chain) {
  NodeId down;
  for (int step = 0; step < 60; ++step) {
    const Nanos until =
        cluster.world().now() + random.Between(1, 200) * kMillisecond;
    while (cluster.world().now() < until) {
      chain.Step();
      cluster.Run(2 * kMillisecond);
    }
    if (down != kNoNode) {
      cluster.Boot(down);
      down = kNoNode;
      continue;
    }
    const NodeId victim{1 + static_cast<std::uint32_t>(random.Below(nodes))};
    if (random.Chance(500'000)) {
      cluster.Kill(victim);
    } else {
      cluster.PowerLoss(victim);
    }
    down = victim;
  }
  if (down != kNoNode) cluster.Boot(down);
}

TestClusterOptions Small(const char* model, std::uint32_t nodes,
                         std::uint64_t seed) {
  TestClusterOptions options;
  options.model = model;
  options.nodes = nodes;
  options.seed = seed;
  options.link.duplicate_ppm = 20'000;
  options.link.loss_ppm = 10'000;
  options.adjust = [](ReplicaOptions* node) {
    node->checkpoint_bytes = 1 << 10;
    node->engine.checkpoint_bytes = 1 << 10;
    node->log.wal.segment = 64 << 10;
    node->limits.apply_slice_entries = 1;
    node->checkpoint_entries = 20;
    node->replication.raft.keep_entries = 5;
    node->replication.raft.snapshot_chunk = 200;
  };
  options.adjust_client = [](client::ClientOptions* client) {
    client->network_may_duplicate = true;
  };
  return options;
}

TEST(Faults, SingleNodeCompareAndSetChainSurvivesCrashes) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    TestCluster cluster(Small("single", 1, seed));
    cluster.BootAll();
    RandomStream random(seed, PurposeId("test"));
    Chain chain(&cluster);
    Torture(cluster, random, 1, chain);
    EXPECT_GT(chain.links(), 30u) << seed;
    EXPECT_EQ(cluster.recorder().states_differ, 0u) << seed;
    EXPECT_EQ(cluster.recorder().payloads_differ, 0u) << seed;
    EXPECT_EQ(cluster.defects(), 0u) << seed;
  }
}

TEST(Faults, RaftCompareAndSetChainSurvivesCrashes) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    TestCluster cluster(Small("raft", 3, seed));
    cluster.BootAll();
    RandomStream random(seed, PurposeId("test"));
    Chain chain(&cluster);
    Torture(cluster, random, 3, chain);
    EXPECT_GT(chain.links(), 30u) << seed;
    EXPECT_TRUE(cluster.recorder().halts.empty()) << seed;
    EXPECT_EQ(cluster.recorder().states_differ, 0u) << seed;
    EXPECT_EQ(cluster.recorder().payloads_differ, 0u) << seed;
    EXPECT_EQ(cluster.defects(), 0u) << seed;
  }
}

TEST(Faults, LogCorruptionNeverCausesAWrongRead) {
  std::uint64_t refused = 0;
  for (std::uint64_t key = 1; key <= 30; ++key) {
    TestCluster cluster({.seed = key});
    cluster.BootAll();
    for (int i = 0; i < 20; ++i) {
      cluster.Put("k" + std::to_string(i), "value " + std::to_string(i));
    }
    // The last record of a busy log cannot be told from one that was being
    // written; an idle log has marked it as durable.
    cluster.Run(5 * kSecond);
    cluster.PowerLoss(NodeId{1});
    cluster.disk(NodeId{1}).FlipRandomBits("/log", 3, {}, key);
    cluster.Boot(NodeId{1});
    cluster.Run(1 * kSecond);
    for (int i = 0; i < 20; ++i) {
      const Completion get = cluster.Get("k" + std::to_string(i));
      if (get.op_outcome != OpOutcome::kOk) {
        ++refused;
        break;
      }
      EXPECT_EQ(get.reply.value, "value " + std::to_string(i)) << key;
    }
  }
  EXPECT_GT(refused, 0u);
}

TEST(Faults, CorruptionBelowTheCheckpointKeepsLaterEntries) {
  TestClusterOptions options = Small("raft", 1, 1);
  options.link = {};
  options.adjust = [small = options.adjust](ReplicaOptions* node) {
    small(node);
    node->replication.raft.keep_entries = 1000;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  cluster.Put("k", "the first value");
  for (int i = 0; i < 50; ++i) cluster.Put("k", std::to_string(i));
  cluster.Run(5 * kSecond);
  cluster.PowerLoss(NodeId{1});
  sim::SimDisk& disk = cluster.disk(NodeId{1});
  int flipped = 0;
  for (const std::string& file : disk.VisibleImage().Files()) {
    const std::size_t at = disk.VisibleImage().Read(file)->find("the first");
    if (at == std::string::npos || file.find("/log") == std::string::npos)
      continue;
    disk.FlipBits(file, at, 1, {});
    ++flipped;
  }
  ASSERT_EQ(flipped, 1);
  cluster.Boot(NodeId{1});
  EXPECT_EQ(cluster.Get("k").reply.value, "49");
}

// Such an engine also refuses some reads. Else the leader would go on to refuse
// them, and no other node would take over.
TEST(Faults, LeaderHaltsAfterAStorageEngineFailure) {
  TestClusterOptions options = Small("raft", 3, 1);
  options.link = {};
  options.adjust = [small = options.adjust](ReplicaOptions* node) {
    small(node);
    node->engine.engine = "sqlite";
  };
  TestCluster cluster(options);
  cluster.BootAll();
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  ASSERT_FALSE(cluster.recorder().roles.empty());
  sim::IoFault fault;
  fault.op = sim::DiskOp::kWrite;
  fault.path = "/engine";
  const NodeId leader = cluster.recorder().roles.back().leader;
  cluster.disk(leader).AddFault(fault);
  // The first read makes the engine write what the put has left in memory.
  for (std::uint64_t i = 1; i <= 3; ++i) {
    client::Operation read = client::ReadOperation(
        OpId{1000 + i}, {.keys = {}, .begin = "a", .end = "z"},
        {wire::ReadLevelKind::kStrong, 0});
    read.node = leader;
    cluster.client().Submit(std::move(read));
    cluster.Run(1 * kSecond);
  }
  ASSERT_FALSE(cluster.recorder().halts.empty());
  EXPECT_EQ(cluster.recorder().halts.front().node, leader);
}

TEST(Faults, JournalLostBeforeTheFirstCheckpointFailsEveryStartup) {
  const std::pair<std::string, std::vector<std::string>> losses[] = {
      {"memory", {"journal"}},
      {"lsm", {"journal"}},
      {"btree", {"journal"}},
      {"sqlite", {"sqlite.db"}},
      {"sqlite", {"sqlite.db-wal", "sqlite.db-wal-seal"}}};
  for (const auto& loss : losses) {
    const std::string& engine = loss.first;
    TestCluster cluster(
        {.model = "quorum", .adjust = [&](ReplicaOptions* node) {
           node->replication.quorum.n = node->replication.quorum.r =
               node->replication.quorum.w = 1;
           node->engine.engine = engine;
           node->engine.journal = true;
         }});
    const NodeId id{1};
    cluster.BootAll();
    auto files = sim::MakeFileSystem(&cluster.disk(id), &cluster.runtime(id));
    cluster.runtime(id).Spawn("remove", [&] {
      for (const std::string& name : loss.second) {
        const std::string path = "/engine/" + name;
        const absl::Status removed = engine == "sqlite"
                                         ? files->Remove(path)
                                         : env::RemoveTree(files.get(), path);
        EXPECT_TRUE(removed.ok());
      }
    });
    cluster.Run(kSecond);
    files.reset();
    for (std::size_t boots = 1; boots <= 2; ++boots) {
      cluster.Kill(id);
      cluster.Boot(id);
      cluster.Run(kSecond);
      ASSERT_EQ(cluster.recorder().halts.size(), boots) << engine;
      EXPECT_TRUE(absl::IsDataLoss(cluster.recorder().halts.back().why));
    }
  }
}

// Flips bits in the storage of node 3, and restarts it until it serves. The
// restarts are those of a service manager.
void DamageAndRestart(TestCluster& cluster) {
  const NodeId victim{3};
  for (std::uint64_t i = 0; i < 20; ++i) {
    cluster.disk(victim).FlipRandomBits("/engine", 8, {}, i);
  }
  cluster.PowerLoss(victim);
  cluster.Boot(victim);
  ASSERT_TRUE(
      cluster.RunUntil([&] { return !cluster.recorder().halts.empty(); }));
  EXPECT_TRUE(absl::IsDataLoss(cluster.recorder().halts[0].why));
  cluster.Kill(victim);
  cluster.Boot(victim);
}

class DamagedStateTest
    : public ::testing::TestWithParam<std::tuple<const char*, const char*>> {};

// A replica whose data is damaged gets it from the others, and the damaged copy
// is kept until then.
TEST_P(DamagedStateTest, CorruptReplicaIsRestoredFromItsPeers) {
  const auto& [model, engine] = GetParam();
  const wire::ReadLevelKind level = std::string(model) == "quorum"
                                        ? wire::ReadLevelKind::kQuorum
                                        : wire::ReadLevelKind::kStrong;
  TestClusterOptions options = Small(model, 3, 1);
  options.link = {};
  options.adjust = [kind = engine,
                    small = options.adjust](ReplicaOptions* node) {
    small(node);
    node->engine.engine = kind;
    node->engine.journal = node->replication.model == "quorum";
  };
  TestCluster cluster(options);
  cluster.BootAll();
  for (int i = 0; i < 200; ++i) {
    cluster.Put("key" + std::to_string(i), std::string(100, 'v'));
  }
  cluster.Run(kSecond);
  DamageAndRestart(cluster);
  const auto restored = [&] {
    const ReplicaView view = cluster.node(NodeId{3}).Inspect();
    return view.replication != nullptr && !view.replication->lost_data &&
           view.state == ReplicaState::kServing;
  };
  ASSERT_TRUE(cluster.RunUntil(restored));
  cluster.Run(kSecond);
  for (const std::string& file :
       cluster.disk(NodeId{3}).VisibleImage().Files()) {
    EXPECT_EQ(file.find(".damaged"), std::string::npos) << file;
  }
  // Without one of the others, its copies are needed.
  cluster.Kill(NodeId{1});
  for (int i = 0; i < 200; ++i) {
    EXPECT_EQ(cluster.Get("key" + std::to_string(i), level).reply.value,
              std::string(100, 'v'))
        << i;
  }
  EXPECT_EQ(cluster.recorder().states_differ, 0u);
  EXPECT_EQ(cluster.defects(), 0u);
}

// No node can replace the data of another, however often they restart.
TEST_P(DamagedStateTest, DataThatAllNodesRejectedReturnsWithItsCauseGone) {
  const auto& [model, engine] = GetParam();
  TestClusterOptions options = Small(model, 3, 1);
  options.link = {};
  options.adjust = [kind = engine,
                    small = options.adjust](ReplicaOptions* node) {
    small(node);
    node->engine.engine = kind;
    node->engine.journal = node->replication.model == "quorum";
    node->replication.raft.keep_entries = 5;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  for (int i = 0; i < 200; ++i) {
    cluster.Put("key" + std::to_string(i), std::string(100, 'v'));
  }
  const std::vector<NodeId> nodes = {NodeId{1}, NodeId{2}, NodeId{3}};
  const auto restart_all = [&] {
    for (const NodeId id : nodes) cluster.PowerLoss(id);
    for (const NodeId id : nodes) cluster.Boot(id);
    cluster.Run(kSecond);
  };
  const sim::IoFaultId cause{7};
  for (const NodeId id : nodes) {
    EXPECT_EQ(cluster.node(id).Inspect().log_base.index > LogIndex{0},
              std::string(model) == "raft");
    cluster.disk(id).AddFault({.id = cause,
                               .path = "/engine",
                               .count = 0,
                               .reports_corruption = true});
  }
  for (int i = 0; i < 4; ++i) restart_all();
  ASSERT_GE(cluster.recorder().halts.size(), nodes.size());
  for (const NodeId id : nodes) cluster.disk(id).RemoveFault(cause);
  restart_all();
  const wire::ReadLevelKind level = std::string(model) == "quorum"
                                        ? wire::ReadLevelKind::kQuorum
                                        : wire::ReadLevelKind::kStrong;
  for (int i = 0; i < 200; ++i) {
    ASSERT_EQ(cluster.Get("key" + std::to_string(i), level).reply.value,
              std::string(100, 'v'))
        << i;
  }
  cluster.Run(kSecond);
  for (const NodeId id : nodes) {
    for (const std::string& file : cluster.disk(id).VisibleImage().Files()) {
      EXPECT_EQ(file.find("/engine."), std::string::npos) << file;
    }
  }
  EXPECT_EQ(cluster.recorder().states_differ, 0u);
  EXPECT_EQ(cluster.defects(), 0u);
}

INSTANTIATE_TEST_SUITE_P(
    AllReplicated, DamagedStateTest,
    ::testing::Combine(::testing::Values("raft", "quorum"),
                       ::testing::Values("memory", "lsm", "btree", "sqlite")),
    [](const auto& test) {
      return std::string(std::get<0>(test.param)) + "_" +
             std::get<1>(test.param);
    });

}  // namespace
}  // namespace wringer::replica
