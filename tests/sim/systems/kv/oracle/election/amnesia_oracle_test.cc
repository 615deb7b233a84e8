#include "sim/systems/kv/oracle/election/amnesia_oracle.h"

#include <initializer_list>
#include <optional>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

class AmnesiaOracleTest : public testing::Test, public FakeProbe {
 protected:
  AmnesiaOracleTest()
      : world_({.seed = 1}), log_(&world_), oracle_(this, &log_) {}

  replication::ElectionView ElectionOf(NodeId) const override {
    replication::ElectionView election;
    election.min_log_for_vote = votes_from_;
    return election;
  }

  void Appends(std::initializer_list<LogPosition> positions) {
    std::vector<replication::LogEntry> entries;
    for (const LogPosition& at : positions) {
      entries.push_back({at.term, at.index, {}, ""});
    }
    replica::EntriesAppended appended;
    appended.node = kNode;
    appended.entries = &entries;
    oracle_.OnAppended(appended);
  }
  void Acknowledges(LogPosition at) {
    replication::Promise promise;
    promise.log = at;
    replica::PromiseSent sent;
    sent.node = kNode;
    sent.promise = &promise;
    oracle_.OnPromise(sent);
  }
  void Commit(std::initializer_list<LogPosition> positions) {
    for (const LogPosition& at : positions) {
      replica::EntryApplied applied;
      applied.node = NodeId(3);
      applied.position = at;
      oracle_.OnApplied(applied);
    }
  }
  void Wipe() {
    NodeCrashEvent death;
    death.node = kNode;
    death.disk_wiped = true;
    oracle_.OnDeath(death);
  }
  // The oracle checks a node only after an event of that node.
  void VotesFrom(std::optional<LogPosition> from) {
    votes_from_ = from;
    oracle_.AfterEvent(kNode, nullptr);
  }
  std::size_t found() const { return log_.findings().size(); }

  const NodeId kNode = NodeId(2);
  std::optional<LogPosition> votes_from_;
  World world_;
  FindingLog log_;
  AmnesiaOracle oracle_;
};

TEST_F(AmnesiaOracleTest, FlagsWipedNodeVotingWithoutItsAckedEntries) {
  Appends({At(1, 1), At(1, 2)});
  Acknowledges(At(1, 2));
  Commit({At(1, 1), At(1, 2)});
  Wipe();
  VotesFrom(At(1, 1));
  ASSERT_EQ(found(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "amnesia");
  EXPECT_EQ(log_.findings()[0].entry, LogIndex(2));
}

TEST_F(AmnesiaOracleTest, SkipsWipedNodeUntilItVotes) {
  Appends({At(1, 1)});
  Acknowledges(At(1, 1));
  Commit({At(1, 1)});
  Wipe();
  VotesFrom(std::nullopt);
  EXPECT_EQ(found(), 0u);
  VotesFrom(LogPosition());
  EXPECT_EQ(found(), 1u);
}

TEST_F(AmnesiaOracleTest, AllowsWipedNodeToVoteAfterCatchingUp) {
  Appends({At(1, 1)});
  Acknowledges(At(1, 1));
  Commit({At(1, 1)});
  Wipe();
  VotesFrom(At(1, 1));
  EXPECT_EQ(found(), 0u);
  EXPECT_EQ(oracle_.check_count(), 1u);
}

TEST_F(AmnesiaOracleTest, RequiresAckedEntriesCommittedAfterAWipe) {
  Appends({At(1, 1), At(1, 2)});
  Acknowledges(At(1, 2));
  Commit({At(1, 1)});
  Wipe();
  VotesFrom(At(1, 1));
  EXPECT_EQ(found(), 0u);
  Commit({At(1, 2)});
  VotesFrom(At(1, 1));
  EXPECT_EQ(found(), 1u);
}

TEST_F(AmnesiaOracleTest, DoesNotRequireUnacknowledgedEntries) {
  Appends({At(1, 1), At(1, 2)});
  Acknowledges(At(1, 1));
  Commit({At(1, 1), At(1, 2)});
  Wipe();
  VotesFrom(At(1, 1));
  EXPECT_EQ(found(), 0u);
}

TEST_F(AmnesiaOracleTest, DoesNotRequireOverwrittenEntries) {
  Appends({At(1, 1), At(1, 2), At(1, 3)});
  Acknowledges(At(1, 3));
  Commit({At(1, 1), At(2, 2), At(2, 3)});
  Wipe();
  VotesFrom(At(1, 1));
  EXPECT_EQ(found(), 0u);
}

TEST_F(AmnesiaOracleTest, LogTruncationCancelsEarlierAcks) {
  Appends({At(1, 1), At(1, 2), At(1, 3)});
  Acknowledges(At(1, 3));
  Appends({At(2, 2), At(2, 3)});  // the node dies before it acknowledges these
  Commit({At(1, 1), At(2, 2), At(2, 3)});
  Wipe();
  VotesFrom(At(1, 1));
  EXPECT_EQ(found(), 0u);
}

TEST_F(AmnesiaOracleTest, InstalledSnapshotCountsAsAcknowledged) {
  Commit({At(1, 1), At(1, 2), At(2, 3)});
  replica::SnapshotInstallFinished installed;
  installed.node = kNode;
  installed.position = At(2, 3);
  oracle_.OnSnapshotInstalled(installed);
  Wipe();
  VotesFrom(At(1, 2));
  EXPECT_EQ(found(), 1u);
}

TEST_F(AmnesiaOracleTest, RemembersAcksAcrossRepeatedWipes) {
  Appends({At(1, 1), At(1, 2)});
  Acknowledges(At(1, 2));
  Commit({At(1, 1), At(1, 2)});
  Wipe();
  VotesFrom(std::nullopt);
  Appends({At(1, 1)});
  Acknowledges(At(1, 1));
  Wipe();
  VotesFrom(At(1, 1));
  EXPECT_EQ(found(), 1u);
}

TEST_F(AmnesiaOracleTest, SkipsNodesWithCorruptDisks) {
  Appends({At(1, 1)});
  Acknowledges(At(1, 1));
  Commit({At(1, 1)});
  oracle_.OnDiskCorrupted(kNode);
  Wipe();
  VotesFrom(LogPosition());
  EXPECT_EQ(found(), 0u);
}

TEST_F(AmnesiaOracleTest, StopsCheckingAfterLossOfUnsyncedData) {
  Appends({At(1, 1)});
  Acknowledges(At(1, 1));
  Commit({At(1, 1)});
  Wipe();
  oracle_.OnUnsyncedLoss();
  VotesFrom(LogPosition());
  EXPECT_EQ(found(), 0u);
}

}  // namespace
}  // namespace wringer::sim
