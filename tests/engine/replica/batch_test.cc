// Batches and reads of many keys from end to end, under each model with a log.
#include <gtest/gtest.h>

#include "engine/base/marks.h"
#include "engine/shard/load.h"
#include "tests/engine/replica/test_cluster.h"

namespace wringer::replica {
namespace {

using client::Completion;
using client::OpOutcome;
using txn::Expect;
using txn::Op;

Op Add(const std::string& key, std::int64_t number) {
  return {.kind = Op::Kind::kAdd,
          .op = OpId{1'000'000},
          .key = key,
          .number = number};
}

class Batches : public ::testing::TestWithParam<const char*> {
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

TEST_P(Batches, TransferBetweenTwoKeysIsAtomic) {
  TestCluster cluster(Options());
  cluster.BootAll();
  cluster.Put("a", "100");
  const Completion moved = cluster.Batch(
      {.expects = {{Expect::Kind::kPresent, "a"}, {Expect::Kind::kAbsent, "b"}},
       .ops = {Add("a", -30), Add("b", 30)}});
  ASSERT_EQ(moved.op_outcome, OpOutcome::kOk);
  EXPECT_TRUE(moved.reply.cas_applied);
  const auto result = client::BatchResultOf(moved);
  ASSERT_TRUE(result.ok());
  EXPECT_EQ(result->results[0].number, 70);
  EXPECT_EQ(result->results[1].number, 30);
  const auto read =
      client::ReadResultOf(cluster.Read({.keys = {"b", "none", "a"}}));
  ASSERT_TRUE(read.ok());
  ASSERT_EQ(read->items.size(), 3u);
  EXPECT_EQ(read->items[0].value, "30");
  EXPECT_FALSE(read->items[1].found);
  EXPECT_EQ(read->items[2].value, "70");
}

TEST_P(Batches, FailedPreconditionWritesNothing) {
  TestCluster cluster(Options());
  cluster.BootAll();
  cluster.Put("a", "100");
  const Completion refused = cluster.Batch(
      {.expects = {{Expect::Kind::kAbsent, "a"}}, .ops = {Add("a", 1)}});
  ASSERT_EQ(refused.op_outcome, OpOutcome::kOk);
  EXPECT_FALSE(refused.reply.cas_applied);
  EXPECT_EQ(client::BatchResultOf(refused)->failed_expect_index, 0u);
  EXPECT_EQ(cluster.Get("a").reply.value, "100");
}

INSTANTIATE_TEST_SUITE_P(LogModels, Batches,
                         ::testing::Values("single", "primary_backup", "raft"));

TEST(MultiRead, RangeReadIsPaginatedAndSkipsDeletedKeys) {
  TestCluster cluster({});
  cluster.BootAll();
  for (const char* key : {"a", "b", "c", "d", "e"}) cluster.Put(key, key);
  cluster.Delete("c");
  txn::MultiRead read{.keys = {}, .begin = "b", .end = "e", .limit = 1};
  const auto first = client::ReadResultOf(cluster.Read(read));
  ASSERT_EQ(first->items.size(), 1u);
  EXPECT_EQ(first->items[0].key, "b");
  EXPECT_TRUE(first->has_more);
  read.begin = first->next_key;
  const auto second = client::ReadResultOf(cluster.Read(read));
  ASSERT_EQ(second->items.size(), 1u);
  EXPECT_EQ(second->items[0].key, "d");
  EXPECT_FALSE(second->has_more);
}

// Every request arrives twice, and every batch counts once.
TEST(ReplicaBatch, ABatchThatIsDeliveredTwiceIsExecutedOnce) {
  sim::LinkModel doubling;
  doubling.duplicate_ppm = 1'000'000;
  TestCluster cluster({.link = doubling});
  cluster.BootAll();
  for (int i = 1; i <= 20; ++i) {
    const Completion added =
        cluster.Batch({.expects = {}, .ops = {Add("n", 1)}});
    ASSERT_EQ(client::BatchResultOf(added)->results[0].number, i);
  }
  cluster.Run(1 * kSecond);
  EXPECT_EQ(cluster.Get("n").reply.value, "20");
  EXPECT_GT(cluster.node(NodeId{1}).counters().retries_deduplicated, 0u);
}

// Transactions on the key "k". Each one asks for the lock directly behind the
// decision of the one before, so the key is never free.
class BackToBack {
 public:
  explicit BackToBack(TestCluster* cluster) : cluster_(cluster) {}

  // Returns whether the next transaction got the lock.
  bool Next() {
    if (holds_) {
      Send({.kind = txn::Step::Kind::kDecide, .txns = {txn_}, .commit = true});
    }
    const OpId op = Send({.txns = {++txn_},
                          .groups = {kFirstDataGroup},
                          .part = {.expects = {}, .ops = {Add("k", 1)}}});
    cluster_->RunUntil([&] { return cluster_->done.contains(op); });
    holds_ = client::StepResultOf(cluster_->done.at(op)).value().vote ==
             txn::StepResult::Vote::kYes;
    cluster_->Run(5 * kMillisecond);
    return holds_;
  }

 private:
  OpId Send(const txn::Step& step) {
    std::string bytes;
    txn::EncodeStep(step, &bytes);
    return cluster_->Start(wire::OpKind::kTxn, "", bytes);
  }

  TestCluster* const cluster_;
  OpId txn_{1000};
  bool holds_ = false;
};

TEST(ReplicaBatch, TransactionsDoNotStarveOtherOperations) {
  std::string batch;
  txn::EncodeBatch({.expects = {}, .ops = {Add("k", 1)}}, &batch);
  for (const auto& [kind, value] :
       {std::pair<wire::OpKind, std::string>{wire::OpKind::kPut, "7"},
        {wire::OpKind::kGet, ""},
        {wire::OpKind::kBatch, batch}}) {
    TestCluster cluster({.model = "raft", .nodes = 3});
    cluster.BootAll();
    BackToBack transactions(&cluster);
    ASSERT_TRUE(transactions.Next());
    const OpId op = cluster.Start(kind, "k", value);
    while (!cluster.done.contains(op)) transactions.Next();
    const Completion& done = cluster.done.at(op);
    EXPECT_EQ(done.op_outcome, OpOutcome::kOk);
    EXPECT_LT(done.completed_at - done.submitted_at, 100 * kMillisecond);
    EXPECT_TRUE(transactions.Next() || transactions.Next());
    EXPECT_EQ(cluster.recorder().states_differ, 0u);
  }
}

TEST(ReplicaBatch, TheBalancerSeesTheLoadOfTransactions) {
  TestClusterOptions options{.model = "raft", .nodes = 3};
  options.adjust = [](ReplicaOptions* node) {
    node->initial_ranges = {{shard::KeyRange{}}};
  };
  TestCluster cluster(options);
  cluster.BootAll();
  BackToBack transactions(&cluster);
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(transactions.Next());
  std::string ranges;
  shard::EncodeRanges({{"k", "l"}}, &ranges);
  const OpId op = cluster.Start(wire::OpKind::kMeasure, "", ranges);
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.done.contains(op); }));
  std::vector<shard::Load> loads;
  ASSERT_TRUE(shard::DecodeLoads(cluster.done.at(op).reply.value, &loads).ok());
  EXPECT_GT(loads.at(0).requests_per_second, 0u);
}

TEST(ReplicaBatch, AMalformedBatchIsRefused) {
  TestCluster cluster({});
  cluster.BootAll();
  for (const wire::OpKind kind :
       {wire::OpKind::kBatch, wire::OpKind::kRead, wire::OpKind::kTxn,
        wire::OpKind::kShard, wire::OpKind::kFormat, wire::OpKind::kQuery,
        wire::OpKind::kExpire, wire::OpKind::kPurge}) {
    const OpId op = cluster.Start(kind, "", "\xff garbage");
    cluster.RunUntil([&] { return cluster.done.contains(op); });
    EXPECT_EQ(cluster.done.at(op).op_outcome, OpOutcome::kFailed);
    EXPECT_EQ(cluster.done.at(op).reason, wire::Outcome::kUnsupported);
  }
  EXPECT_TRUE(cluster.recorder().halts.empty());
  EXPECT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
}

}  // namespace
}  // namespace wringer::replica
