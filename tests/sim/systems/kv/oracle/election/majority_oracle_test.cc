#include "sim/systems/kv/oracle/election/majority_oracle.h"

#include <map>
#include <optional>
#include <vector>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

std::vector<NodeId> NodesNumbered(
    std::initializer_list<std::uint32_t> numbers) {
  std::vector<NodeId> nodes;
  for (const std::uint32_t number : numbers) nodes.push_back(NodeId(number));
  return nodes;
}

class MajorityOracleTest : public testing::Test, public FakeProbe {
 protected:
  explicit MajorityOracleTest(NodeId witness = kNoNode)
      : world_({.seed = 1}),
        log_(&world_),
        oracle_({.witness = witness}, NodesNumbered({1, 2, 3, 4, 5}), this,
                &log_, &world_) {
    Voters({1, 2, 3});
  }

  const replication::Status* StatusOf(NodeId) const override {
    return &status_;
  }
  std::optional<replica::ReplicaView> InspectReplica(NodeId id) const override {
    replica::ReplicaView view;
    view.id = id;
    view.durable.log.index = durable_[id];
    return view;
  }

  void Voters(std::initializer_list<std::uint32_t> now,
              std::initializer_list<std::uint32_t> next = {}) {
    status_.voters = NodesNumbered(now);
    status_.voters_next = NodesNumbered(next);
    ++status_.voters_version;
  }
  void Lead() {
    status_.role = replication::Role::kLeader;
    replica::RoleChanged role;
    role.node = NodeId(1);
    role.role = status_.role;
    oracle_.OnRoleChanged(role);
  }
  void Acknowledges(std::uint32_t node, std::uint64_t index) {
    replication::Promise promise;
    promise.log = {Term(1), LogIndex(index)};
    replica::PromiseSent sent;
    sent.node = NodeId(node);
    sent.promise = &promise;
    oracle_.OnPromise(sent);
  }
  // The leader holds the entry itself unless leader_is_durable_ is false.
  void Commit(std::uint64_t index) {
    durable_[NodeId(1)] = LogIndex(leader_is_durable_ ? index : 0);
    status_.commit = LogIndex(index);
    oracle_.AfterEvent(NodeId(1), &status_);
  }
  std::size_t found() const { return log_.findings().size(); }

  bool leader_is_durable_ = true;
  replication::Status status_;
  mutable std::map<NodeId, LogIndex> durable_;
  World world_;
  FindingLog log_;
  MajorityOracle oracle_;
};

TEST_F(MajorityOracleTest, AcceptsCommitWithTwoOfThreeReplicas) {
  Lead();
  Acknowledges(2, 1);
  Commit(1);
  EXPECT_EQ(found(), 0u);
  EXPECT_EQ(oracle_.check_count(), 1u);
}

TEST_F(MajorityOracleTest, FlagsCommitWithOneOfThreeReplicas) {
  Lead();
  Acknowledges(2, 1);
  Commit(2);
  ASSERT_EQ(found(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "majority");
  EXPECT_EQ(log_.findings()[0].entry, LogIndex(2));
}

TEST_F(MajorityOracleTest, CountsLeaderOnlyOnceItsEntryIsDurable) {
  leader_is_durable_ = false;
  Lead();
  Acknowledges(2, 1);
  Commit(1);
  EXPECT_EQ(found(), 1u);
  Acknowledges(2, 2);
  Acknowledges(3, 2);
  Commit(2);
  EXPECT_EQ(found(), 1u);
}

TEST_F(MajorityOracleTest, DurableCopiesCountWithoutAcknowledgement) {
  Lead();
  durable_[NodeId(3)] = LogIndex(2);
  Commit(2);
  EXPECT_EQ(found(), 0u);
}

TEST_F(MajorityOracleTest, IgnoresAcksFromNonVoters) {
  Lead();
  Acknowledges(4, 1);
  Acknowledges(5, 1);
  Commit(1);
  EXPECT_EQ(found(), 1u);
}

TEST_F(MajorityOracleTest, JointConsensusRequiresBothMajorities) {
  Voters({1, 2, 3}, {1, 4, 5});
  Lead();
  Acknowledges(2, 1);
  Acknowledges(4, 1);
  Commit(1);
  EXPECT_EQ(found(), 0u);
  // Three of five, and one of three.
  Acknowledges(4, 2);
  Acknowledges(5, 2);
  Commit(2);
  EXPECT_EQ(found(), 1u);
}

TEST_F(MajorityOracleTest, AllowsCommitFollowedByVoterChange) {
  Lead();
  Acknowledges(2, 1);
  Commit(1);
  Acknowledges(2, 2);
  Voters({1, 4, 5});
  Commit(2);
  EXPECT_EQ(found(), 0u);
  Acknowledges(2, 3);
  Commit(3);
  EXPECT_EQ(found(), 1u);
}

TEST_F(MajorityOracleTest, EntriesCommittedByAnEarlierLeaderAreNotChecked) {
  status_.commit = LogIndex(7);
  Lead();
  Commit(7);
  EXPECT_EQ(oracle_.check_count(), 0u);
}

TEST_F(MajorityOracleTest, FollowersAreNotChecked) {
  Commit(1);
  EXPECT_EQ(found(), 0u);
}

TEST_F(MajorityOracleTest, StopsCheckingAfterLossOfUnsyncedData) {
  oracle_.OnUnsyncedLoss();
  Lead();
  Commit(1);
  EXPECT_EQ(found(), 0u);
}

class WitnessTest : public MajorityOracleTest {
 protected:
  WitnessTest() : MajorityOracleTest(NodeId(3)) {
    Lead();
    Acknowledges(2, 1);
    Append(1);
    Commit(1);
  }
  void Append(std::uint64_t index) {
    status_.last_log = {Term(1), LogIndex(index)};
    oracle_.AfterEvent(NodeId(1), &status_);
  }
};

TEST_F(WitnessTest, WitnessAckIsIgnoredWhileDataReplicasKeepUp) {
  Append(2);
  Acknowledges(3, 2);
  Commit(2);
  ASSERT_EQ(found(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "majority");
}

TEST_F(WitnessTest, WitnessAckCountsOnceLeaderFallsBackToIt) {
  Append(2);
  ++world_.mark_counts[std::size_t(Mark::kRaftWitnessNeeded)];
  Acknowledges(3, 2);
  Commit(2);
  EXPECT_EQ(found(), 0u);
}

TEST_F(WitnessTest, AcceptsCommitOnTwoDataReplicasPlusWitness) {
  Append(2);
  Acknowledges(2, 2);
  Acknowledges(3, 2);
  Commit(2);
  EXPECT_EQ(found(), 0u);
}

}  // namespace
}  // namespace wringer::sim
