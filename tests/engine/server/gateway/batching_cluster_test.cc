// Operations of several connections become one, and each gets its own result.
#include "engine/server/gateway/batching/batching_cluster.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "engine/base/check.h"
#include "engine/client/batches.h"
#include "tests/engine/server/gateway/fake_cluster.h"

namespace wringer::gateway {
namespace {

using client::OpOutcome;
using wire::OpKind;
using Kinds = std::vector<OpKind>;

// Has one timer, which fires when the test says so.
class OneTimer final : public env::Fibers {
 public:
  env::FiberId Spawn(Slice, absl::AnyInvocable<void()>) override { return {}; }
  void Sleep(Nanos) override {}
  void Park() override {}
  void Unpark(env::FiberId) override {}
  env::FiberId self() const override { return {}; }
  [[noreturn]] void Exit() override { std::abort(); }
  env::TimerId ArmTimer(Nanos, env::TimerTarget* target,
                        std::uint64_t) override {
    WR_CHECK(target_ == nullptr);
    target_ = target;
    return env::TimerId{1};
  }
  bool CancelTimer(env::TimerId) override {
    return std::exchange(target_, nullptr) != nullptr;
  }
  void EndTurn() {
    if (target_ != nullptr) std::exchange(target_, nullptr)->OnTimer(0);
  }

 private:
  env::TimerTarget* target_ = nullptr;
};

// What one connection has got.
struct Result final : OperationSink {
  void OnOperationDone(client::Completion& done) override {
    ++calls;
    op_outcome = done.op_outcome;
    found = done.reply.found;
    value = done.reply.value;
  }
  int calls = 0;
  OpOutcome op_outcome = OpOutcome::kUnknown;
  bool found = false;
  std::string value;
};

class ShortcutsTest : public ::testing::Test {
 protected:
  void Start(OpKind kind, const std::string& key, const std::string& value,
             Result* result,
             wire::WriteLevelKind level = wire::WriteLevel().kind) {
    client::Operation operation;
    operation.kind = kind;
    operation.key = key;
    operation.value = value;
    operation.write_level.kind = level;
    shortcuts_.Submit(0, std::move(operation), result);
  }
  void RunAll(OpOutcome op_outcome = OpOutcome::kOk) {
    fibers_.EndTurn();
    while (cluster_.Step(op_outcome)) {
    }
  }

  FakeCluster cluster_;
  OneTimer fibers_;
  BatchingCluster shortcuts_{&cluster_, &fibers_, true,
                             [](Slice, LocalValue*) { return false; }};
};

TEST_F(ShortcutsTest, OperationsOfOneLoopIterationAreBatched) {
  std::vector<Result> sets(3);
  std::vector<Result> gets(4);
  for (std::size_t i = 0; i < 3; ++i) {
    Start(OpKind::kPut, "k" + std::to_string(i), std::to_string(i), &sets[i]);
  }
  EXPECT_EQ(cluster_.waiting(), 0u);
  RunAll();
  for (std::size_t i = 0; i < 4; ++i) {
    Start(OpKind::kGet, "k" + std::to_string(i), "", &gets[i]);
  }
  RunAll();
  EXPECT_EQ(cluster_.executed, (Kinds{OpKind::kBatch, OpKind::kRead}));
  for (const Result& set : sets) EXPECT_EQ(set.op_outcome, OpOutcome::kOk);
  for (std::size_t i = 0; i < 4; ++i) {
    EXPECT_EQ(gets[i].calls, 1);
    EXPECT_EQ(gets[i].found, i < 3);
    EXPECT_EQ(gets[i].value, i < 3 ? std::to_string(i) : "");
  }
  // Each value has a tag of its own: WATCH compares them.
  EXPECT_NE(cluster_.data["k0"].tag, cluster_.data["k1"].tag);
}

TEST_F(ShortcutsTest, OnlyPutPipelinesAreMergedIntoASharedBatch) {
  txn::Batch puts;
  for (const char* key : {"a", "b"}) {
    puts.ops.push_back({.kind = txn::Op::Kind::kPut,
                        .op = cluster_.ReserveOpIds(1),
                        .key = key,
                        .value = std::string(300, 'v'),
                        .is_blind_write = true});
  }
  txn::Batch adds;
  adds.ops = {{.kind = txn::Op::Kind::kAdd, .op = OpId{9}, .key = "n"}};
  std::vector<Result> results(4);
  for (std::size_t i = 0; i < 2; ++i) {
    shortcuts_.Submit(0, client::BatchOperation({}, puts, {}), &results[i]);
  }
  Start(OpKind::kPut, "c", "1", &results[2]);
  shortcuts_.Submit(0, client::BatchOperation({}, adds, {}), &results[3]);
  RunAll();
  EXPECT_EQ(cluster_.executed, (Kinds{OpKind::kBatch, OpKind::kBatch}));
  EXPECT_EQ(cluster_.data.size(), 4u);
  txn::BatchResult result;
  ASSERT_TRUE(txn::DecodeBatchResult(results[1].value, &result).ok());
  EXPECT_EQ(result.results.size(), 2u);
}

TEST_F(ShortcutsTest, PutsAreBatchedWhileAnEarlierWriteIsInFlight) {
  std::vector<Result> sets(5);
  Start(OpKind::kPut, "a", "1", &sets[0]);
  fibers_.EndTurn();
  for (std::size_t i = 1; i < 4; ++i) Start(OpKind::kPut, "b", "1", &sets[i]);
  EXPECT_EQ(cluster_.waiting(), 1u);
  cluster_.Step();
  EXPECT_EQ(sets[0].calls, 1);
  fibers_.EndTurn();
  EXPECT_EQ(cluster_.waiting(), 1u);
  // Not for long: the timer fires although the earlier ones have no result.
  Start(OpKind::kPut, "c", "1", &sets[4]);
  EXPECT_EQ(cluster_.waiting(), 1u);
  fibers_.EndTurn();
  EXPECT_EQ(cluster_.waiting(), 2u);
  RunAll();
  EXPECT_EQ(cluster_.executed,
            (Kinds{OpKind::kPut, OpKind::kBatch, OpKind::kPut}));
  for (const Result& set : sets) EXPECT_EQ(set.calls, 1);
}

TEST_F(ShortcutsTest, LargePutsDeletesAndMixedLevelsAreNotBatched) {
  std::vector<Result> results(5);
  Start(OpKind::kPut, "a", "1", &results[0]);
  RunAll();
  Start(OpKind::kPut, "b", std::string(1 << 20, 'x'), &results[1]);
  Start(OpKind::kDelete, "a", "", &results[2]);
  // Each write keeps the level that it was asked for.
  Start(OpKind::kPut, "c", "1", &results[3], wire::WriteLevelKind::kLocal);
  Start(OpKind::kPut, "d", "1", &results[4], wire::WriteLevelKind::kOs);
  RunAll();
  EXPECT_EQ(cluster_.executed,
            (Kinds{OpKind::kPut, OpKind::kPut, OpKind::kDelete, OpKind::kPut,
                   OpKind::kPut}));
  for (const Result& result : results) EXPECT_EQ(result.calls, 1);
}

TEST_F(ShortcutsTest, BatchedOperationsShareTheOutcomeOfTheBatch) {
  std::vector<Result> sets(2);
  for (Result& set : sets) Start(OpKind::kPut, "k", "v", &set);
  RunAll(OpOutcome::kUnknown);
  for (const Result& set : sets) {
    EXPECT_EQ(set.calls, 1);
    EXPECT_EQ(set.op_outcome, OpOutcome::kUnknown);
  }
}

TEST_F(ShortcutsTest, ReadsThatOverflowABatchedResponseAreResent) {
  cluster_.max_items = 2;
  for (const char* key : {"a", "b", "c"}) cluster_.data[key] = {OpId{1}, key};
  std::vector<Result> gets(3);
  Start(OpKind::kGet, "a", "", &gets[0]);
  Start(OpKind::kGet, "b", "", &gets[1]);
  Start(OpKind::kGet, "c", "", &gets[2]);
  RunAll();
  EXPECT_EQ(gets[2].value, "c");
  EXPECT_EQ(cluster_.executed, (Kinds{OpKind::kRead, OpKind::kGet}));
}

}  // namespace
}  // namespace wringer::gateway
