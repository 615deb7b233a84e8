#include "sim/systems/kv/oracle/leaderless/conflict_oracle.h"

#include <string>

#include "engine/replication/dotted.h"
#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

using replication::VersionedValue;

VersionedValue Written(std::uint64_t time, NodeId by,
                       const std::string& value) {
  return {{time, by, OpId(time)}, false, value};
}

class ConflictOracleTest : public testing::Test {
 protected:
  void Holds(NodeId node, const VersionedValue& value) {
    oracle_.OnStoreChanged({.node = node,
                            .space = replication::StoreSpace::kData,
                            .owner = {},
                            .key = "k",
                            .value = &value});
  }
  void Removes(NodeId node) {
    oracle_.OnStoreChanged({.node = node,
                            .space = replication::StoreSpace::kData,
                            .owner = {},
                            .key = "k",
                            .value = nullptr});
  }
  void Answers(const VersionedValue& value) {
    oracle_.OnWriteAcknowledged({.node = value.version.node,
                                 .key = "k",
                                 .version = value.version,
                                 .position = {},
                                 .requested_level = {},
                                 .delivered_level = {}});
  }

  WriteConflicts Count(const ConflictOracle::CallEventByOp& called = {}) const {
    return oracle_.CountConflicts(called);
  }

  World world_{{.seed = 1}};
  ConflictOracle oracle_{&world_};
};

TEST_F(ConflictOracleTest, CausallyOrderedWritesAreNotLost) {
  const VersionedValue a = Written(1, kN1, "a");
  const VersionedValue b = Written(2, kN2, "b");
  Holds(kN1, a);
  Answers(a);
  Holds(kN2, a);
  Holds(kN2, b);
  Answers(b);
  Holds(kN1, b);
  EXPECT_EQ(Count().acknowledged, 2u);
  EXPECT_EQ(Count().lost, 0u);
}

TEST_F(ConflictOracleTest, OverwrittenConcurrentWriteIsLost) {
  const VersionedValue a = Written(1, kN1, "a");
  const VersionedValue b = Written(2, kN2, "b");
  Holds(kN1, a);
  Answers(a);
  Holds(kN2, b);
  Answers(b);
  EXPECT_EQ(Count().lost, 0u);  // n1 still has it
  Holds(kN1, b);
  EXPECT_EQ(Count().lost, 1u);
}

TEST_F(ConflictOracleTest, SequentialWritesFromOneNodeAreNotLost) {
  std::uint64_t time = 0;
  for (const NodeId node : {kN2, kN1, kN1}) {
    const VersionedValue value = Written(++time, node, "x");
    Holds(kN1, value);
    Holds(kN2, value);
    Answers(value);
  }
  EXPECT_EQ(Count().lost, 0u);
}

TEST_F(ConflictOracleTest, WriteStaysLostAfterItsNodeWritesAgain) {
  const VersionedValue b = Written(2, kN2, "b");
  const VersionedValue c = Written(3, kN1, "c");
  Holds(kN1, Written(1, kN1, "a"));
  Answers(Written(1, kN1, "a"));
  for (const VersionedValue& value : {b, c}) {
    Holds(kN2, value);
    Holds(kN1, value);
    Answers(value);
  }
  EXPECT_EQ(Count().lost, 1u);
}

TEST_F(ConflictOracleTest, ConcurrentWritesKeptAsSiblingsAreNotLost) {
  const VersionedValue a = ApplyWrite({}, Written(1, kN1, "a"), false);
  const VersionedValue b = ApplyWrite({}, Written(2, kN2, "b"), false);
  Holds(kN1, a);
  Answers(a);
  Holds(kN2, b);
  Answers(b);
  Holds(kN1, MergeVersioned(a, b));
  Holds(kN2, MergeVersioned(a, b));
  EXPECT_EQ(Count().lost, 0u);
  EXPECT_EQ(Count().dropped, 0u);
}

// The next write of n1 seems to know all earlier ones of n1.
TEST_F(ConflictOracleTest, DroppedSiblingIsLostDespiteLaterWrites) {
  const VersionedValue a = ApplyWrite({}, Written(1, kN1, "a"), false);
  const VersionedValue b = ApplyWrite({}, Written(2, kN2, "b"), false);
  Holds(kN1, a);
  Answers(a);
  Holds(kN2, b);
  Holds(kN1, b);
  Holds(kN1, ApplyWrite(b, Written(3, kN1, "c"), false));
  EXPECT_EQ(Count().lost, 1u);
  EXPECT_EQ(Count().dropped, 1u);
}

TEST_F(ConflictOracleTest, ValueLostInARestartIsNotADroppedSibling) {
  Holds(kN1, ApplyWrite({}, Written(1, kN1, "a"), false));
  oracle_.OnBoot(kN1, Incarnation(2));
  Holds(kN1, ApplyWrite({}, Written(2, kN2, "b"), false));
  EXPECT_EQ(Count().dropped, 0u);
}

TEST_F(ConflictOracleTest, CountsResurrectedOverwrittenValues) {
  const VersionedValue a = ApplyWrite({}, Written(1, kN1, "a"), false);
  Holds(kN2, a);
  const VersionedValue b = ApplyWrite(a, Written(2, kN2, "b"), false);
  Holds(kN2, b);
  Answers(b);
  // n2 held `a` in event 0, and the write of `b` was called in event 5.
  EXPECT_EQ(Count({{OpId(2), 5}}).resurrected, 0u);
  // As if the write of `b` had not known `a`.
  const VersionedValue alone = ApplyWrite({}, Written(2, kN2, "b"), false);
  Holds(kN2, MergeVersioned(a, alone));
  EXPECT_EQ(Count({{OpId(2), 5}}).resurrected, 1u);
  EXPECT_EQ(Count({{OpId(2), 0}}).resurrected, 0u);  // they were concurrent
}

TEST_F(ConflictOracleTest, AllowsResurrectionAfterTombstonePurge) {
  const VersionedValue a = ApplyWrite({}, Written(1, kN1, "a"), false);
  Holds(kN2, a);
  VersionedValue none = Written(2, kN2, "");
  none.tombstone = true;
  const VersionedValue deletion = ApplyWrite(a, none, false);
  Holds(kN2, deletion);
  Answers(deletion);
  Holds(kN2, MergeVersioned(a, ApplyWrite({}, none, false)));
  EXPECT_EQ(Count({{OpId(2), 5}}).resurrected, 1u);
  Holds(kN2, deletion);
  Removes(kN2);
  Holds(kN2, a);  // from a node that was down
  EXPECT_EQ(Count({{OpId(2), 5}}).resurrected, 0u);
}

TEST_F(ConflictOracleTest, MergesCountersFromAllReplicas) {
  const auto counts = [&](NodeId node, const VersionedValue& value) {
    oracle_.OnStoreChanged({.node = node,
                            .space = replication::StoreSpace::kData,
                            .owner = {},
                            .key = "counter/0",
                            .value = &value});
  };
  counts(kN1, ApplyWrite({}, Written(1, kN1, "2"), true));
  counts(kN2, ApplyWrite({}, Written(2, kN2, "3"), true));
  EXPECT_EQ(oracle_.FinalMergedValues().at("counter/0"), "5");
  EXPECT_EQ(Count().acknowledged, 0u);
}

}  // namespace
}  // namespace wringer::sim
