// Times to live, from end to end: under each model, and while nodes die and
// their clocks differ.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/replica/state/keyspace.h"
#include "engine/shard/change.h"
#include "engine/txn/step.h"
#include "tests/engine/replica/test_cluster.h"

namespace wringer::replica {
namespace {

using client::OpOutcome;
using txn::Op;
using txn::ReadItem;

Op PutFor(std::uint64_t id, const std::string& key, std::int64_t ms) {
  return {.kind = Op::Kind::kPutWithExpiry,
          .op = OpId{id},
          .key = key,
          .value = "v",
          .expiry = {.time = ms, .from_now = true}};
}

ReadItem Look(TestCluster& cluster, const std::string& key) {
  const auto read = client::ReadResultOf(cluster.Read({.keys = {key}}));
  return read.ok() ? read->items.at(0) : ReadItem();
}

// How many records say that a value of the node may end.
std::size_t EndsOn(TestCluster& cluster, NodeId node) {
  std::size_t ends = 0;
  bool done = false;
  cluster.runtime(node).Spawn("count", [&] {
    const auto it = cluster.node(node).engine()->NewIterator();
    for (it->Seek(kExpiryPrefix); it->Valid() && IsExpiryKey(it->key());
         it->Next()) {
      ++ends;
    }
    done = true;
  });
  EXPECT_TRUE(cluster.RunUntil([&] { return done; }));
  return ends;
}

class Expiry : public ::testing::TestWithParam<const char*> {
 protected:
  static TestClusterOptions Options() {
    TestClusterOptions options;
    options.model = GetParam();
    options.nodes = options.model == "single" ? 1 : 3;
    options.adjust = [](ReplicaOptions* node) {
      node->replication.primary_backup.failover =
          replication::FailoverRule::kNone;
    };
    return options;
  }
};

TEST_P(Expiry, ValueIsReadableUntilItsTtlExpires) {
  TestCluster cluster(Options());
  cluster.BootAll();
  const std::uint64_t before = cluster.recorder().applies.size();
  cluster.Batch({.expects = {},
                 .ops = {PutFor(901, "a", 300), PutFor(902, "b", 300),
                         PutFor(903, "c", 100'000)}});
  cluster.Put("b", "for ever");
  EXPECT_TRUE(Look(cluster, "a").found);
  EXPECT_GT(Look(cluster, "a").expires_at_ms, 0);
  cluster.Run(200 * kMillisecond);
  EXPECT_TRUE(Look(cluster, "a").found);
  cluster.Run(200 * kMillisecond);
  const ReadItem gone = Look(cluster, "a");
  EXPECT_FALSE(gone.found);
  EXPECT_EQ(gone.tag, wire::ExpiredTag(OpId{901}));
  EXPECT_EQ(Look(cluster, "b").value, "for ever");
  EXPECT_EQ(EndsOn(cluster, NodeId{1}), 1u);  // of c
  // It does not fill the log while it waits for c.
  cluster.Run(20 * kSecond);
  EXPECT_LT(cluster.recorder().applies.size(), before + 50);
}

TEST_P(Expiry, TtlSurvivesARestart) {
  TestCluster cluster(Options());
  cluster.BootAll();
  cluster.Batch({.expects = {}, .ops = {PutFor(901, "a", 2000)}});
  cluster.Run(1 * kSecond);
  cluster.PowerLoss(NodeId{1});
  cluster.Boot(NodeId{1});
  cluster.Run(500 * kMillisecond);
  EXPECT_TRUE(Look(cluster, "a").found);
  cluster.Run(3 * kSecond);
  EXPECT_FALSE(Look(cluster, "a").found);
}

INSTANTIATE_TEST_SUITE_P(LogModels, Expiry,
                         ::testing::Values("single", "primary_backup", "raft"));

TEST(Expiry, MovedShardLeavesNoPendingExpirations) {
  TestClusterOptions options{.model = "raft"};
  options.adjust = [](ReplicaOptions* node) {
    node->initial_ranges = {{shard::KeyRange{}}};
  };
  TestCluster cluster(options);
  cluster.BootAll();
  cluster.Batch({.expects = {}, .ops = {PutFor(901, "a", 300)}});
  ASSERT_EQ(EndsOn(cluster, NodeId{1}), 1u);
  for (const auto kind :
       {shard::Change::Kind::kFreeze, shard::Change::Kind::kDrop}) {
    std::string change;
    shard::EncodeChange(
        {.kind = kind, .keys = {}, .epoch = ShardEpoch{2}, .to = GroupId{3}},
        &change);
    cluster.Start(wire::OpKind::kShard, "", change);
    cluster.Run(1 * kSecond);  // the value expires while its shard is frozen
  }
  cluster.Run(2 * kSecond);
  EXPECT_EQ(EndsOn(cluster, NodeId{1}), 0u);
  EXPECT_LT(cluster.recorder().applies.size(), 20u);
}

// A transaction that locks "a" keeps the leader from deleting its value.
void StartLockStep(TestCluster& cluster, txn::Step::Kind kind) {
  std::string step;
  txn::EncodeStep({.kind = kind,
                   .txns = {OpId{7001}},
                   .groups = {GroupId{2}, GroupId{3}},
                   .part = {.expects = {}, .ops = {{.key = "a"}}}},
                  &step);
  cluster.Start(wire::OpKind::kTxn, "", step);
}

TEST(Expiry, NoReadSeesAnExpiredValueThatIsStillStored) {
  TestCluster cluster({.model = "raft"});
  cluster.BootAll();
  cluster.Batch({.expects = {}, .ops = {PutFor(901, "a", 100)}});
  StartLockStep(cluster, txn::Step::Kind::kPrepare);
  cluster.Run(300 * kMillisecond);
  ASSERT_EQ(EndsOn(cluster, NodeId{1}), 1u);
  EXPECT_FALSE(cluster.Get("a").reply.found);
  EXPECT_FALSE(cluster.Get("a", wire::ReadLevelKind::kLocal).reply.found);
  EXPECT_EQ(Look(cluster, "a").tag, wire::ExpiredTag(OpId{901}));
  EXPECT_TRUE(client::ReadResultOf(cluster.Read({}))->items.empty());
  StoredValue stored;
  EXPECT_FALSE(cluster.node(NodeId{1}).ReadNow("a", &stored));
  StartLockStep(cluster, txn::Step::Kind::kDecide);
  cluster.Run(300 * kMillisecond);
  EXPECT_EQ(EndsOn(cluster, NodeId{1}), 0u);
  EXPECT_EQ(Look(cluster, "a").tag, wire::ExpiredTag(OpId{901}));
}

// Writes "a" to "e", and lets the clock of the leader jump past their time.
// The leader needs up to a second to notice that it can delete them.
void ExpireUnnoticed(TestCluster& cluster) {
  txn::Batch batch;
  for (const char* key : {"a", "b", "c", "d", "e"}) {
    batch.ops.push_back(PutFor(901, key, 60'000));
  }
  const NodeId leader = cluster.Batch(batch).node;
  cluster.runtime(leader).StepWall(61 * kSecond);
}

TEST_P(Expiry, NoWriteSeesAnExpiredValueThatIsStillStored) {
  TestCluster cluster(Options());
  cluster.BootAll();
  ExpireUnnoticed(cluster);
  const auto done = client::BatchResultOf(cluster.Batch(
      {.expects = {{txn::Expect::Kind::kAbsent, "a"}},
       .ops = {{.kind = Op::Kind::kExpire, .op = OpId{902}, .key = "a"},
               {.kind = Op::Kind::kPut,
                .op = OpId{903},
                .key = "b",
                .value = "new",
                .when = Op::When::kAbsent},
               {.kind = Op::Kind::kAdd,
                .op = OpId{904},
                .key = "c",
                .number = 1}}}));
  ASSERT_EQ(done->results.size(), 3u);
  EXPECT_EQ(done->results[0].number, 0);
  EXPECT_FALSE(cluster.Delete("d").reply.found);
  EXPECT_FALSE(cluster.Cas("e", OpId{901}, "new").reply.cas_applied);
  EXPECT_EQ(EndsOn(cluster, NodeId{1}), 5u);  // the leader has deleted nothing
  cluster.Run(3 * kSecond);
  EXPECT_FALSE(Look(cluster, "a").found);
  EXPECT_EQ(Look(cluster, "b").value, "new");
  EXPECT_EQ(Look(cluster, "c").value, "1");
  EXPECT_EQ(EndsOn(cluster, NodeId{1}), 0u);
  // The clocks of the other nodes have not jumped.
  EXPECT_EQ(cluster.recorder().states_differ, 0u);
}

// During an upgrade, all replicas must do what the old program does.
TEST(Expiry, BeforeFormat6WritesSeeExpiredValuesUntilDeleted) {
  TestClusterOptions options;
  options.adjust = [](ReplicaOptions* node) {
    node->initial_format = node->newest_format = 5;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  ExpireUnnoticed(cluster);
  EXPECT_TRUE(cluster.Delete("d").reply.found);
}

// The leader proposes the renewal just before the value expires, and executes
// it just after.
TEST_P(Expiry, ValueWhoseTtlIsRenewedInTimeIsNeverMissing) {
  TestCluster cluster(Options());
  cluster.BootAll();
  constexpr Nanos kStep = 50 * kMicrosecond;
  int renewed = 0;
  for (std::uint64_t i = 1; i <= 10; ++i) {
    const auto put =
        cluster.Batch({.expects = {}, .ops = {PutFor(900 + i, "a", 50)}});
    const Nanos end = Look(cluster, "a").expires_at_ms * kMillisecond;
    cluster.Run(end - cluster.runtime(put.node).Wall() - Nanos(i) * kStep);
    const OpId renewal{5000 + i};
    cluster.client().Submit(client::BatchOperation(
        renewal,
        {.expects = {},
         .ops = {{.kind = Op::Kind::kExpire, .op = renewal, .key = "a"}}},
        put.operation.write_level));
    std::vector<OpId> reads;
    while (reads.size() < 20) {
      reads.push_back(cluster.Start(wire::OpKind::kGet, "a"));
      cluster.Run(kStep);
    }
    cluster.Run(200 * kMillisecond);
    if (!Look(cluster, "a").found) continue;  // the renewal came too late
    ++renewed;
    for (const OpId read : reads)
      EXPECT_TRUE(cluster.done.at(read).reply.found);
  }
  EXPECT_GT(renewed, 0);
  EXPECT_LT(renewed, 10);
}

// A replica sends no heartbeats while it executes one entry.
TEST(Expiry, MassExpirationIsSplitIntoSeveralLogEntries) {
  TestCluster cluster({});
  cluster.BootAll();
  txn::Batch batch;
  for (std::uint64_t i = 0; i < 2000; ++i) {
    batch.ops.push_back(PutFor(900 + i, absl::StrCat("k", i), 500));
  }
  const LogIndex before = cluster.Batch(batch).reply.position.index;
  cluster.Run(kSecond);
  EXPECT_EQ(EndsOn(cluster, NodeId{1}), 0u);
  const LogIndex after =
      cluster.Batch({.expects = {}, .ops = {PutFor(1, "k", 1)}})
          .reply.position.index;
  EXPECT_EQ(after.value() - before.value(), 4u + 1);
}

// Writes of clients wait behind the proposal, so it must stay small.
TEST(Expiry, UncommittedExpirationEntriesAreLimited) {
  TestClusterOptions options{.model = "raft", .nodes = 2};
  options.adjust = [](ReplicaOptions* node) {
    node->replication.raft.check_quorum = false;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  LogIndex written;
  for (std::uint64_t i = 0; i < 6000;) {
    txn::Batch batch;
    for (; batch.ops.size() < 2000; ++i) {
      batch.ops.push_back(PutFor(900 + i, absl::StrCat("k", i), 500));
    }
    written = cluster.Batch(batch).reply.position.index;
  }
  const NodeId leader = cluster.node(NodeId{1}).status()->leader;
  const NodeId follower{3 - leader.value()};
  cluster.Kill(follower);
  cluster.Run(4 * kSecond);
  EXPECT_EQ(cluster.node(leader).status()->last_log.index, written + 4);
  cluster.Boot(follower);
  cluster.Run(5 * kSecond);
  EXPECT_EQ(EndsOn(cluster, leader), 0u);
}

// The expirer looks for values while a write waits for a flush.
TEST(Expiry, NoExpirationIsMissedDuringWriteStalls) {
  TestClusterOptions options;
  options.adjust = [](ReplicaOptions* node) {
    node->engine.engine = "lsm";
    node->engine.lsm.memtable_bytes = 1 << 10;
  };
  TestCluster cluster(options);
  cluster.BootAll();
  for (std::uint64_t i = 0; i < 300; ++i) {
    Op put = PutFor(900 + i, absl::StrCat("k", i), 5);
    put.value.resize(2000);
    cluster.Batch({.expects = {}, .ops = {put}});
  }
  cluster.Run(3 * kSecond);
  EXPECT_EQ(EndsOn(cluster, NodeId{1}), 0u);
}

TEST(Expiry, ValuesExpireUnderLeaderlessReplication) {
  TestCluster cluster({.model = "quorum", .nodes = 3});
  cluster.BootAll();
  const Nanos wall = cluster.client_env()->clock->Wall();
  cluster.client().Submit({.op = OpId{901},
                           .kind = wire::OpKind::kPut,
                           .key = "a",
                           .value = "v",
                           .expected_tag = {},
                           .write_level = {wire::WriteLevelKind::kQuorum, 0},
                           .read_level = {},
                           .time = wall / kMillisecond + 500});
  ASSERT_TRUE(
      cluster.RunUntil([&] { return cluster.done.contains(OpId{901}); }));
  const auto level = wire::ReadLevelKind::kQuorum;
  EXPECT_EQ(cluster.Get("a", level).reply.value, "v");
  cluster.Run(600 * kMillisecond);
  EXPECT_FALSE(cluster.Get("a", level).reply.found);
  cluster.Put("a", "new");
  cluster.Run(60 * kSecond);  // all owners have compared their values
  EXPECT_EQ(cluster.Get("a", level).reply.value, "new");
}

// What a client knows about a key that is written once.
struct Written {
  Nanos earliest = 0;     // its value may end from here on
  bool for_ever = false;  // a later write took its end away
  bool gone = false;      // a reader has found no value
};

void Check(TestCluster& cluster, std::uint64_t id, Written* written) {
  const ReadItem item = Look(cluster, absl::StrCat("k", id));
  if (item.found) {
    EXPECT_FALSE(written->gone) << "k" << id << " came back";
    return;
  }
  EXPECT_FALSE(written->for_ever) << "k" << id << " is lost";
  EXPECT_GE(cluster.world().now(), written->earliest) << "k" << id;
  EXPECT_EQ(item.tag, wire::ExpiredTag(OpId{id}));
  written->gone = true;
}

// The clocks of two nodes differ by up to 100 ms, so a value may end so much
// earlier if another node leads than when it was written.
TEST(Expiry, NoValueExpiresEarlyOrReappearsAcrossCrashes) {
  constexpr Nanos kOff = 50 * kMillisecond;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    TestClusterOptions options{.model = "raft", .nodes = 3, .seed = seed};
    options.adjust = [](ReplicaOptions* node) {
      node->checkpoint_entries = 20;
      node->replication.raft.keep_entries = 5;
    };
    TestCluster cluster(options);
    cluster.BootAll();
    RandomStream random(seed, PurposeId("test"));
    for (std::uint32_t n = 1; n <= 3; ++n) {
      cluster.runtime(NodeId{n}).SetWallOffset(random.Between(-kOff, kOff));
    }
    std::map<std::uint64_t, Written> all;
    NodeId down;
    for (std::uint64_t id = 1001; id <= 1120; ++id) {
      const std::int64_t ms = random.Between(100, 3000);
      const Nanos called = cluster.world().now();
      const std::string key = absl::StrCat("k", id);
      const auto put =
          cluster.Batch({.expects = {}, .ops = {PutFor(id, key, ms)}});
      if (put.op_outcome != OpOutcome::kOk) continue;
      Written& written = all[id];
      written.earliest = called + ms * kMillisecond - 2 * kOff;
      if (random.Chance(100'000)) {
        written.for_ever =
            cluster.Put(key, "for ever").op_outcome == OpOutcome::kOk &&
            cluster.world().now() < written.earliest;
        if (!written.for_ever) all.erase(id);
      }
      for (auto& [other, known] : all) {
        if (random.Chance(100'000)) Check(cluster, other, &known);
      }
      if (id % 10 != 0) continue;
      if (down != kNoNode) {
        cluster.Boot(std::exchange(down, kNoNode));
        continue;
      }
      down = NodeId{1 + static_cast<std::uint32_t>(random.Below(3))};
      random.Chance(500'000) ? cluster.Kill(down) : cluster.PowerLoss(down);
    }
    if (down != kNoNode) cluster.Boot(down);
    cluster.Run(10 * kSecond);
    for (auto& [id, written] : all) {
      Check(cluster, id, &written);
      EXPECT_NE(written.gone, written.for_ever) << "k" << id << " stays";
    }
    for (std::uint32_t n = 1; n <= 3; ++n) {
      EXPECT_EQ(EndsOn(cluster, NodeId{n}), 0u) << "n" << n;
    }
    EXPECT_EQ(cluster.recorder().states_differ, 0u) << seed;
    EXPECT_EQ(cluster.defects(), 0u) << seed;
  }
}

}  // namespace
}  // namespace wringer::replica
