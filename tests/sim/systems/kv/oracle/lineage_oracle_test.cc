#include "sim/systems/kv/oracle/log/lineage_oracle.h"

#include "engine/wire/messages.h"
#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

class LineageOracleTest : public testing::Test {
 protected:
  void Apply(NodeId node, std::uint64_t term, std::uint64_t index,
             std::uint64_t digest) {
    replica::EntryApplied applied;
    applied.node = node;
    applied.position = {Term(term), LogIndex(index)};
    applied.state_digest = digest;
    oracle_.OnApplied(applied);
  }
  // Executes the write `op` of a client.
  void Write(NodeId node, LogPosition at, std::uint64_t digest,
             std::uint64_t op) {
    wire::Command command;
    command.op = OpId(op);
    command.kind = wire::OpKind::kPut;
    std::string payload;
    wire::EncodeCommand(command, &payload);
    replica::EntryApplied applied;
    applied.node = node;
    applied.position = at;
    applied.kind = replication::EntryKind::kCommand;
    applied.payload = payload;
    applied.state_digest = digest;
    oracle_.OnApplied(applied);
  }
  void Install(NodeId node, std::uint64_t term, std::uint64_t index,
               std::uint64_t digest) {
    replica::SnapshotInstallFinished installed;
    installed.node = node;
    installed.position = {Term(term), LogIndex(index)};
    installed.state_digest = digest;
    oracle_.OnSnapshotInstalled(installed);
  }
  void Answer(NodeId node, std::uint64_t index, std::uint64_t write) {
    replica::WriteAcknowledged answer;
    answer.node = node;
    answer.position.index = LogIndex(index);
    answer.version.op = OpId(write);
    oracle_.OnWriteAcknowledged(answer);
  }
  using Fates = absl::flat_hash_map<OpId, bool>;

  LineageOracle oracle_;
};

TEST_F(LineageOracleTest, WriteAppliedOnASurvivingReplicaIsKept) {
  Apply(kN1, 1, 1, 10);
  Answer(kN1, 1, 7);
  Apply(kN2, 1, 1, 10);
  EXPECT_EQ(oracle_.SurvivalByOp({{kN2, LogIndex(1)}}),
            (Fates{{OpId(7), true}}));
}

TEST_F(LineageOracleTest, WriteOverwrittenByANewPrimaryIsLost) {
  for (const NodeId node : {kN1, kN2}) Apply(node, 1, 1, 10);
  Apply(kN1, 1, 2, 20);  // only on n1
  Answer(kN1, 2, 7);
  Apply(kN2, 2, 2, 21);
  Apply(kN2, 2, 3, 31);
  Answer(kN2, 2, 8);
  // The old primary is rebuilt from the new one.
  Install(kN1, 2, 3, 31);
  EXPECT_EQ(oracle_.SurvivalByOp({{kN1, LogIndex(3)}, {kN2, LogIndex(3)}}),
            (Fates{{OpId(7), false}, {OpId(8), true}}));
}

TEST_F(LineageOracleTest, WriteForgottenInAPowerLossIsLost) {
  for (std::uint64_t i = 1; i <= 3; ++i) Apply(kN1, 1, i, 10 * i);
  Answer(kN1, 2, 7);
  Answer(kN1, 3, 8);
  oracle_.OnDeath({.node = kN1, .incarnation = {}, .power_lost = true});
  Apply(kN1, 2, 3, 31);
  EXPECT_EQ(oracle_.SurvivalByOp({{kN1, LogIndex(3)}}),
            (Fates{{OpId(7), true}, {OpId(8), false}}));
}

TEST_F(LineageOracleTest, WriteOnlyOnAWipedDiskIsLost) {
  Apply(kN1, 1, 1, 10);
  Answer(kN1, 1, 7);
  oracle_.OnDeath({.node = kN1, .incarnation = {}, .disk_wiped = true});
  Apply(kN1, 2, 1, 11);
  EXPECT_EQ(oracle_.SurvivalByOp({{kN1, LogIndex(1)}}),
            (Fates{{OpId(7), false}}));
}

TEST_F(LineageOracleTest, GivesNoVerdictAfterAnUnknownSnapshot) {
  Apply(kN1, 1, 1, 10);
  Answer(kN1, 1, 7);
  Install(kN2, 3, 5, 99);  // an entry that no replica was seen to execute
  EXPECT_TRUE(oracle_.SurvivalByOp({{kN2, LogIndex(5)}}).empty());
}

TEST_F(LineageOracleTest, ReportsDroppedWriteAndItsReplacementTerm) {
  const LogPosition first{Term(1), LogIndex(1)};
  const LogPosition second{Term(1), LogIndex(2)};
  for (const NodeId node : {kN1, kN2}) Write(node, first, 10, 7);
  Write(kN1, second, 20, 8);
  Apply(kN2, 3, 2, 10);
  // The request is sent again to the new primary.
  Write(kN2, {Term(3), LogIndex(3)}, 30, 8);
  const auto forks = oracle_.ForksFrom({{kN2, LogIndex(3)}});
  ASSERT_TRUE(forks.has_value());
  ASSERT_EQ(forks->dropped.size(), 1u);
  EXPECT_EQ(forks->dropped[0].op, OpId(8));
  EXPECT_EQ(forks->dropped[0].entry, second);
  EXPECT_EQ(forks->dropped[0].replacing_term, Term(3));
  EXPECT_FALSE(forks->dropped[0].was_duplicate);
  EXPECT_TRUE(forks->dropped[0].reapplied_after_fork);
  EXPECT_EQ(forks->surviving_terms.back(), Term(3));
  const auto other = oracle_.ForksFrom({{kN1, LogIndex(2)}});
  ASSERT_TRUE(other.has_value());
  EXPECT_LT(other->surviving_terms.back(), Term(3));
}

TEST_F(LineageOracleTest, DroppedDuplicateRequestIsNotALostWrite) {
  Write(kN1, {Term(1), LogIndex(1)}, 10, 7);
  Write(kN2, {Term(1), LogIndex(1)}, 10, 7);
  Write(kN1, {Term(1), LogIndex(2)}, 10, 7);
  const auto forks = oracle_.ForksFrom({{kN2, LogIndex(1)}});
  ASSERT_TRUE(forks.has_value());
  ASSERT_EQ(forks->dropped.size(), 1u);
  EXPECT_TRUE(forks->dropped[0].was_duplicate);
  EXPECT_FALSE(forks->dropped[0].reapplied_after_fork);
}

// The primary of term 2 replaces entry 2. The other replica stores its
// snapshot, and dies before it reports that.
TEST_F(LineageOracleTest, DetectsSnapshotInstalledJustBeforeACrash) {
  Apply(kN1, 1, 1, 10);
  Write(kN1, {Term(1), LogIndex(2)}, 20, 7);
  Apply(kN2, 1, 1, 10);
  Apply(kN2, 2, 2, 30);
  replica::ReplicaView view;
  view.id = kN1;
  view.applied = {Term(2), LogIndex(2)};
  view.state_digest = 30;
  oracle_.OnServing(view);
  Apply(kN1, 2, 3, 40);
  const auto forks = oracle_.ForksFrom({{kN1, LogIndex(3)}});
  ASSERT_TRUE(forks.has_value());
  ASSERT_EQ(forks->dropped.size(), 1u);
  EXPECT_EQ(forks->dropped[0].op, OpId(7));
}

}  // namespace
}  // namespace wringer::sim
