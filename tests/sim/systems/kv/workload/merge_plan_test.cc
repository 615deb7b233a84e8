// Changes of counters and sets: what must be there at the end.
#include "sim/systems/kv/workload/merge_plan.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

namespace wringer::sim {
namespace {

using Values = std::map<std::string, std::string>;

// A history in which a client makes the changes 1 to `count`, one after the
// other. `values_` has what the counters and sets then hold.
class MergePlanTest : public testing::Test {
 protected:
  void Make(std::uint64_t count, reports::Outcome outcome) {
    for (std::uint64_t id = 1; id <= count; ++id) Change(id, outcome);
  }
  void Change(std::uint64_t id, reports::Outcome outcome) {
    const MergePlan plan = PlanMerge(OpId(id));
    reports::Operation op;
    op.op_id = id;
    op.client = 1;
    op.kind = reports::OpKind::kPut;
    op.key = history_.InternKey(plan.key);
    const reports::OpIndex index = history_.Call(op, Next());
    history_.op(index).found =
        IsSetKey(plan.key) && HasElement(plan, values_[plan.key]);
    history_.Complete(index, outcome, Next());
    values_[plan.key] = ApplyMergePlan(plan, values_[plan.key]);
  }
  // Inserts or removes one certain element, each time with a new id.
  void ChangeShared(bool removes,
                    reports::Outcome outcome = reports::Outcome::kOk) {
    do {
      shared_ = PlanMerge(OpId(++id_));
    } while (shared_.element != "v0+1024" || shared_.removes != removes);
    Change(id_, outcome);
  }
  std::uint64_t MissingIfSetIs(const std::string& value) {
    values_[shared_.key] = value;
    return Losses().missing;
  }
  reports::Moment Next() { return {++seq_, Nanos(seq_)}; }
  MergeLosses Losses() const { return CompareMerges(history_, values_); }

  reports::History history_;
  Values values_;
  std::uint64_t seq_ = 0;
  std::uint64_t id_ = 0;
  MergePlan shared_;
};

TEST_F(MergePlanTest, GeneratesCounterAndSetUpdatesAndRemovals) {
  std::set<std::string> keys;
  std::size_t removals = 0;
  for (std::uint64_t id = 1; id <= 200; ++id) {
    const MergePlan plan = PlanMerge(OpId(id));
    keys.insert(plan.key);
    if (plan.removes) ++removals;
  }
  EXPECT_EQ(keys, (std::set<std::string>{"counter/0", "counter/1", "set/0",
                                         "set/1"}));
  EXPECT_GT(removals, 10u);
}

TEST_F(MergePlanTest, ReportsNoLossIfAllUpdatesWereApplied) {
  Make(200, reports::Outcome::kOk);
  EXPECT_EQ(Losses().missing + Losses().applied_twice, 0u);
  EXPECT_GT(Losses().acknowledged, 150u);
}

TEST_F(MergePlanTest, CountsLostAndDuplicatedIncrements) {
  Make(200, reports::Outcome::kOk);
  std::string& counter = values_["counter/0"];
  const std::uint64_t sum = std::stoull(counter);
  counter = std::to_string(sum - 3);
  EXPECT_EQ(Losses().missing, 3u);
  EXPECT_EQ(Losses().applied_twice, 0u);
  counter = std::to_string(sum + 2);
  EXPECT_EQ(Losses().missing, 0u);
  EXPECT_EQ(Losses().applied_twice, 2u);
}

TEST_F(MergePlanTest, CountsElementsMissingFromASet) {
  Make(200, reports::Outcome::kOk);
  values_["set/0"] = "{}";
  EXPECT_GT(Losses().missing, 5u);
}

TEST_F(MergePlanTest, RemovedSetElementMustNotReappear) {
  ChangeShared(/*removes=*/false);
  ChangeShared(/*removes=*/true);
  EXPECT_EQ(MissingIfSetIs("{}"), 0u);
  EXPECT_EQ(MissingIfSetIs("{v0+1024}"), 1u);
}

TEST_F(MergePlanTest, AddWinsOverConcurrentRemove) {
  ChangeShared(/*removes=*/false);
  values_.clear();  // another region
  ChangeShared(/*removes=*/true);
  EXPECT_EQ(MissingIfSetIs("{v0+1024}"), 0u);
  EXPECT_EQ(MissingIfSetIs("{}"), 1u);
}

TEST_F(MergePlanTest, ReinsertedSetElementMustBePresent) {
  for (const bool removes : {false, true, false}) ChangeShared(removes);
  EXPECT_EQ(MissingIfSetIs("{v0+1024}"), 0u);
  EXPECT_EQ(MissingIfSetIs("{}"), 1u);
}

TEST_F(MergePlanTest, RemoveWithUnknownOutcomeMayApplyAnyTime) {
  ChangeShared(/*removes=*/true, reports::Outcome::kUnknown);
  ChangeShared(/*removes=*/false);
  EXPECT_EQ(MissingIfSetIs("{v0+1024}"), 0u);
  EXPECT_EQ(MissingIfSetIs("{}"), 0u);
}

TEST_F(MergePlanTest, UpdateWithUnknownOutcomeMayBeMissing) {
  Make(200, reports::Outcome::kUnknown);
  EXPECT_EQ(Losses().missing + Losses().applied_twice, 0u);
  values_.clear();
  EXPECT_EQ(Losses().missing + Losses().applied_twice, 0u);
}

}  // namespace
}  // namespace wringer::sim
