#include "sim/systems/kv/oracle/election/vote_oracle.h"

#include <map>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

class VoteOracleTest : public testing::Test, public FakeProbe {
 protected:
  VoteOracleTest() : world_({.seed = 1}), log_(&world_) {
    for (std::uint32_t n = 1; n <= 3; ++n) {
      nodes_[NodeId(n)].voters = {NodeId(1), NodeId(2), NodeId(3)};
    }
  }

  replication::ElectionView ElectionOf(NodeId id) const override {
    replication::ElectionView election;
    election.hard_state_version = hard_state_[id];
    return election;
  }
  MetaVersion DurableMetaOf(NodeId id) const override { return durable_[id]; }

  void Event(std::uint32_t node) {
    oracle_.AfterEvent(NodeId(node), &nodes_[NodeId(node)]);
  }
  void Votes(std::uint32_t node, std::uint64_t term, std::uint32_t candidate) {
    nodes_[NodeId(node)].term = Term(term);
    nodes_[NodeId(node)].voted_for = NodeId(candidate);
    hard_state_[NodeId(node)] = hard_state_[NodeId(node)].next();
    Event(node);
  }
  void Syncs(std::uint32_t node) {
    durable_[NodeId(node)] = hard_state_[NodeId(node)];
    Event(node);
  }
  void Dies(std::uint32_t node, bool wiped = false) {
    oracle_.OnDeath({.node = NodeId(node),
                     .incarnation = Incarnation(1),
                     .power_lost = true,
                     .disk_wiped = wiped});
  }
  void Leads(std::uint32_t node) {
    replica::RoleChanged changed;
    changed.node = NodeId(node);
    changed.role = replication::Role::kLeader;
    changed.term = nodes_[NodeId(node)].term;
    oracle_.OnRoleChanged(changed);
    Event(node);
  }
  std::size_t found() const { return log_.findings().size(); }

  World world_;
  FindingLog log_;
  std::map<NodeId, replication::Status> nodes_;
  mutable std::map<NodeId, MetaVersion> hard_state_;
  mutable std::map<NodeId, MetaVersion> durable_;
  VoteOracle oracle_{this, &log_};
};

TEST_F(VoteOracleTest, AcceptsElectionByAMajorityOfDurableVotes) {
  for (const std::uint32_t node : {1U, 2U}) {
    Votes(node, 2, 1);
    Syncs(node);
  }
  Leads(1);
  EXPECT_EQ(found(), 0u);
  EXPECT_EQ(oracle_.check_count(), 1u);
}

TEST_F(VoteOracleTest, FlagsElectionThatReliesOnAnUnsyncedVote) {
  Votes(1, 2, 1);
  Syncs(1);
  Votes(2, 2, 1);
  Leads(1);
  ASSERT_EQ(found(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "election");
}

TEST_F(VoteOracleTest, CountsDurableVoteOfANodeThatLaterDies) {
  for (const std::uint32_t node : {1U, 2U}) {
    Votes(node, 2, 1);
    Syncs(node);
  }
  Dies(2, /*wiped=*/true);
  Leads(1);
  EXPECT_EQ(found(), 0u);
}

TEST_F(VoteOracleTest, FlagsDoubleVoteInOneTermAcrossARestart) {
  Votes(3, 2, 1);
  Syncs(3);
  Dies(3);
  Votes(3, 2, 2);
  ASSERT_EQ(found(), 1u);
  EXPECT_EQ(log_.findings()[0].node, NodeId(3));
}

TEST_F(VoteOracleTest, AllowsRevoteIfFirstVoteWasNeverDurable) {
  Votes(3, 2, 1);
  Dies(3);
  Votes(3, 2, 2);
  EXPECT_EQ(found(), 0u);
}

TEST_F(VoteOracleTest, AllowsRevoteAfterDiskCorruption) {
  Votes(3, 2, 1);
  Syncs(3);
  oracle_.OnDiskCorrupted(NodeId(3));
  Dies(3);
  Votes(3, 2, 2);
  EXPECT_EQ(found(), 0u);
}

TEST_F(VoteOracleTest, JointConsensusElectionNeedsBothMajorities) {
  nodes_[NodeId(1)].voters_next = {NodeId(1), NodeId(4), NodeId(5)};
  for (const std::uint32_t node : {1U, 2U}) {
    Votes(node, 2, 1);
    Syncs(node);
  }
  Leads(1);
  EXPECT_EQ(found(), 1u);
}

}  // namespace
}  // namespace wringer::sim
