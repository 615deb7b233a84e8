#include "sim/systems/kv/oracle/election/commit_oracle.h"

#include <initializer_list>
#include <map>
#include <optional>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

struct Replica {
  replication::Status status;
  replication::LogView log;
  bool up = true;
  bool may_lead = true;
  bool votes = true;
  LogPosition proven;
};

class CommitOracleTest : public testing::Test, public FakeProbe {
 protected:
  CommitOracleTest()
      : world_({.seed = 1}),
        log_(&world_),
        losses_(this, [](NodeId) {}),
        oracle_(kNodes, this, &losses_, &log_) {
    for (const NodeId node : kNodes) replicas_[node].status.voters = kNodes;
  }

  const replication::Status* StatusOf(NodeId id) const override {
    const Replica& replica = replicas_.at(id);
    return replica.up ? &replica.status : nullptr;
  }

  replication::ElectionView ElectionOf(NodeId id) const override {
    const Replica& replica = replicas_.at(id);
    if (!replica.up) return {};
    replication::ElectionView election;
    election.log = &replica.log;
    election.may_lead = replica.may_lead;
    if (replica.votes) election.min_log_for_vote = replica.log.last();
    return election;
  }
  std::optional<replica::ReplicaView> InspectReplica(NodeId id) const override {
    const Replica& replica = replicas_.at(id);
    if (!replica.up) return std::nullopt;
    replica::ReplicaView view;
    view.id = id;
    view.replication = &replica.status;
    view.log_last = view.durable.log = replica.log.last();
    view.log_loss_detectable_upto = replica.proven;
    return view;
  }
  // Sets the node's log, given by the terms of its entries.
  void Log(std::uint32_t node, std::initializer_list<std::uint64_t> terms) {
    replication::LogView& log = replicas_[NodeId(node)].log;
    log = replication::LogView();
    for (const std::uint64_t term : terms) {
      replication::LogEntry entry;
      entry.term = Term(term);
      entry.index = log.last().index.next();
      log.Append(entry);
    }
  }
  void Commits(std::uint32_t node, std::uint64_t index) {
    replicas_[NodeId(node)].status.commit = LogIndex(index);
    Event(node);
  }
  void Event(std::uint32_t node) {
    const auto view = InspectReplica(NodeId(node));
    if (view)
      losses_.OnLogPositions(view->id, view->durable.log,
                             view->log_loss_detectable_upto);
    oracle_.AfterEvent(NodeId(node), StatusOf(NodeId(node)));
  }
  // The node restarts with this log.
  void Reboot(std::uint32_t node, std::initializer_list<std::uint64_t> terms) {
    Log(node, terms);
    const replica::ReplicaView view = *InspectReplica(NodeId(node));
    losses_.OnServing(view);
    oracle_.OnServing(view);
    Event(node);
  }
  std::size_t found() const { return log_.findings().size(); }

  const std::vector<NodeId> kNodes = {NodeId(1), NodeId(2), NodeId(3)};
  World world_;
  FindingLog log_;
  std::map<NodeId, Replica> replicas_;
  SilentLosses losses_;
  CommitOracle oracle_;
};

TEST_F(CommitOracleTest, AcceptsCommitOfEntryOnAMajority) {
  Log(1, {1, 1});
  Log(2, {1, 1});
  Log(3, {1});
  Commits(1, 2);
  EXPECT_EQ(found(), 0u);
  EXPECT_EQ(oracle_.check_count(), 1u);
}

TEST_F(CommitOracleTest, FlagsCommitOfEntryOnOneReplica) {
  Log(1, {1, 1});
  Log(2, {1});
  Log(3, {1});
  Commits(1, 2);
  ASSERT_EQ(found(), 2u);  // n2 and n3 could be elected by each other
  EXPECT_EQ(log_.findings()[0].rule, "commit");
  EXPECT_EQ(log_.findings()[0].entry, LogIndex(2));
}

// Figure 8: a majority holds the entry, but a log that ends in a later term
// still gets their votes.
TEST_F(CommitOracleTest, FlagsCommitOfOverwritableOldTermEntry) {
  Log(1, {1, 2, 4});
  Log(2, {1, 2});
  Log(3, {1, 3});
  Commits(1, 2);
  ASSERT_EQ(found(), 1u);
  EXPECT_EQ(log_.findings()[0].node, NodeId(3));
}

TEST_F(CommitOracleTest, IgnoresNodesThatCannotBecomeLeader) {
  Log(1, {1, 1});
  Log(2, {1});
  Log(3, {1});
  replicas_[NodeId(2)].up = false;
  replicas_[NodeId(3)].may_lead = false;
  Commits(1, 2);
  EXPECT_EQ(found(), 0u);
}

TEST_F(CommitOracleTest, FlagsCommittedEntryLostOnRestart) {
  Log(1, {1, 1});
  Log(2, {1, 1});
  Log(3, {1});
  Commits(1, 2);
  Log(2, {1});
  oracle_.OnServing({});
  Event(2);
  EXPECT_EQ(found(), 2u);
}

// The last entry of n2 is durable, but no later record says so.
TEST_F(CommitOracleTest, ExcusesUndetectableLossOfTheLogTail) {
  Log(1, {1, 1});
  Log(2, {1, 1});
  Log(3, {1});
  replicas_[NodeId(2)].proven = {Term(1), LogIndex(1)};
  Event(2);
  Commits(1, 2);
  losses_.OnDiskCorrupted(NodeId(2));
  Reboot(2, {1});
  EXPECT_EQ(found(), 0u);
}

// n2 forgets two entries, and n3 becomes leader without them. So n1 has to give
// them up when it returns.
TEST_F(CommitOracleTest, AllowsOverwritingEntriesLostToCorruption) {
  Log(1, {1, 1, 1});
  Log(2, {1, 1, 1});
  Log(3, {1});
  replicas_[NodeId(2)].proven = {Term(1), LogIndex(1)};
  Event(2);
  Commits(1, 3);
  replicas_[NodeId(1)].up = false;
  losses_.OnDiskCorrupted(NodeId(2));
  Reboot(2, {1});
  Log(2, {1, 2});
  Log(3, {1, 2});
  replicas_[NodeId(3)].status.term = Term(2);
  Commits(3, 2);
  replicas_[NodeId(1)].up = true;
  replicas_[NodeId(1)].status.commit = LogIndex();
  Reboot(1, {1, 1, 1});
  EXPECT_EQ(found(), 0u);
}

TEST_F(CommitOracleTest, FlagsUnexplainedOrDetectableLossOfEntries) {
  for (const bool damaged : {false, true}) {
    const std::size_t before = found();
    Log(1, {1, 1});
    Log(2, {1, 1});
    Log(3, {1});
    replicas_[NodeId(2)].proven = {Term(1), LogIndex(damaged ? 2u : 1u)};
    Event(2);
    Commits(1, 2);
    if (damaged) losses_.OnDiskCorrupted(NodeId(2));
    Reboot(2, {1});
    EXPECT_EQ(found() - before, 2u) << damaged;
  }
}

TEST_F(CommitOracleTest, ExcusesEntryLossAfterTwoDiskCorruptions) {
  Log(1, {1, 1});
  Log(2, {1, 1});
  Log(3, {1});
  replicas_[NodeId(2)].proven = {Term(1), LogIndex(2)};
  Event(2);
  Commits(1, 2);
  losses_.OnDiskCorrupted(NodeId(2));
  losses_.OnDiskCorrupted(NodeId(2));
  Event(2);
  Reboot(2, {1});
  EXPECT_EQ(found(), 0u);
}

TEST_F(CommitOracleTest, IgnoresEntryLossOnANonVotingNode) {
  Log(1, {1, 1});
  Log(2, {1, 1});
  Log(3, {1});
  Commits(1, 2);
  Log(2, {1});
  replicas_[NodeId(2)].votes = false;
  replicas_[NodeId(2)].may_lead = false;
  oracle_.OnServing({});
  Event(2);
  EXPECT_EQ(found(), 0u);
}

TEST_F(CommitOracleTest, FlagsVoterSetsWithDisjointMajorities) {
  for (const std::uint32_t node : {1U, 2U, 3U}) Log(node, {1});
  struct Case {
    std::vector<NodeId> voters;  // as n1 knows them
    std::vector<NodeId> next;
    std::size_t findings;
  };
  const NodeId n1{1};
  const NodeId n2{2};
  const NodeId n3{3};
  Commits(1, 1);
  for (const Case& c : {Case{{n1}, {}, 2}, Case{{n1}, {n1, n2}, 0},
                        Case{{n1, n2}, {}, 0}, Case{{n1, n2, n3}, {}, 0}}) {
    const std::size_t before = found();
    replicas_[n1].status.voters = c.voters;
    replicas_[n1].status.voters_next = c.next;
    oracle_.OnRoleChanged({});
    Event(1);
    // In the first case n1 could be elected beside n2, and also beside n3.
    ASSERT_EQ(found() - before, c.findings);
    for (std::size_t i = before; i < found(); ++i) {
      EXPECT_EQ(log_.findings()[i].rule, "quorum");
    }
  }
}

TEST_F(CommitOracleTest, AcceptsOutdatedVoterSetOnALaggingNode) {
  Log(1, {1});
  Log(2, {1, 2});
  Log(3, {1, 2});
  replicas_[NodeId(1)].status.voters = {NodeId(1), NodeId(2)};
  Commits(2, 1);
  EXPECT_EQ(found(), 0u);
}

TEST_F(CommitOracleTest, UsesEachCandidatesOwnVoterSet) {
  Log(1, {1, 1});
  Log(2, {1, 1});
  Log(3, {1});
  replicas_[NodeId(3)].status.voters = {NodeId(3)};
  Commits(1, 2);
  // Two nodes of a majority that need not overlap with theirs.
  ASSERT_EQ(found(), 3u);
  EXPECT_EQ(log_.findings()[0].rule, "commit");
}

TEST_F(CommitOracleTest, StopsCheckingAfterLossOfUnsyncedData) {
  oracle_.OnUnsyncedLoss();
  Log(1, {1, 1});
  Commits(1, 2);
  EXPECT_EQ(found(), 0u);
}

}  // namespace
}  // namespace wringer::sim
