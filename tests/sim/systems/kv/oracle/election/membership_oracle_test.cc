#include "sim/systems/kv/oracle/election/membership_oracle.h"

#include <string>
#include <utility>
#include <vector>

#include "engine/replication/log_view.h"
#include "engine/replication/raft/membership.h"
#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

using NodeList = std::vector<NodeId>;

constexpr NodeId kFirstMember{1};

class MembershipOracleTest : public testing::Test, public FakeProbe {
 protected:
  MembershipOracleTest() : world_({.seed = 1}), log_(&world_) {
    status_.role = replication::Role::kFollower;
    Count(all_);
  }

  replication::ElectionView ElectionOf(NodeId) const override {
    replication::ElectionView election;
    election.log = &held_;
    return election;
  }

  void Append(std::uint64_t term, std::uint64_t index, const NodeList& voters,
              const NodeList& former = {}) {
    replication::raft::Membership members;
    members.voters = {voters, former};
    std::string payload;
    replication::raft::EncodeMembership(members, &payload);
    const replication::LogEntry entry{Term(term), LogIndex(index),
                                      replication::EntryKind::kConfig, payload};
    const std::vector<replication::LogEntry> entries{entry};
    oracle_.OnAppended({.node = kFirstMember,
                        .incarnation = {},
                        .previous_term = {},
                        .entries = &entries});
    held_.Append(entry);
  }
  void Execute(std::uint64_t term, std::uint64_t index) {
    replica::EntryApplied applied;
    applied.position = {Term(term), LogIndex(index)};
    applied.kind = replication::EntryKind::kConfig;
    oracle_.OnApplied(applied);
  }
  void Count(NodeList now, NodeList next = {}) {
    status_.voters = std::move(now);
    status_.voters_next = std::move(next);
    ++status_.voters_version;
  }
  std::string Found() {
    status_.last_log = held_.last();
    oracle_.AfterEvent(kFirstMember, &status_);
    return log_.findings().empty() ? "" : log_.findings().back().text;
  }

  const NodeList all_{NodeId(1), NodeId(2), NodeId(3)};
  const NodeList two_{NodeId(1), NodeId(2)};
  World world_;
  FindingLog log_;
  replication::LogView held_;
  replication::Status status_;
  MembershipOracle oracle_{all_, this, &log_};
};

TEST_F(MembershipOracleTest, VoterChangeTakesEffectWhenAppended) {
  EXPECT_EQ(Found(), "");
  Append(1, 1, two_);
  Count(two_);
  EXPECT_EQ(Found(), "");
  EXPECT_EQ(oracle_.check_count(), 2u);
}

TEST_F(MembershipOracleTest, FlagsIgnoredVoterChange) {
  Append(1, 1, two_);
  EXPECT_EQ(Found(),
            "uses the voter set n1 n2 n3, but its log specifies n1 n2");
}

TEST_F(MembershipOracleTest, FlagsVoterChangeKeptAfterLogTruncation) {
  Append(1, 1, two_);
  Count(two_);
  EXPECT_EQ(Found(), "");
  held_.TruncateAfter(LogIndex(0));
  EXPECT_EQ(Found(),
            "uses the voter set n1 n2, but its log specifies n1 n2 n3");
}

TEST_F(MembershipOracleTest, AcceptsJointConfigWithOldAndNewVoters) {
  Append(1, 1, two_, all_);
  Count(all_, two_);
  EXPECT_EQ(Found(), "");
}

TEST_F(MembershipOracleTest, RemembersVoterChangesAfterLogCompaction) {
  Append(1, 1, two_);
  Execute(1, 1);
  held_.DropPrefix({Term(1), LogIndex(5)});
  EXPECT_EQ(Found(),
            "uses the voter set n1 n2 n3, but its log specifies n1 n2");
}

TEST_F(MembershipOracleTest, FlagsVoterChangeBeforeCommitInOwnTerm) {
  Append(1, 1, all_);
  status_.role = replication::Role::kLeader;
  status_.term = Term(2);
  status_.commit = LogIndex(1);
  Append(2, 2, two_);
  Count(two_);
  EXPECT_EQ(
      Found(),
      "changed the membership at entry 2 before it had committed an entry "
      "of its own term");
}

TEST_F(MembershipOracleTest, FlagsOverlappingVoterChanges) {
  Append(1, 1, all_);
  status_.role = replication::Role::kLeader;
  status_.term = Term(1);
  status_.commit = LogIndex(1);
  Append(1, 2, two_);
  Count(two_);
  EXPECT_EQ(Found(), "");
  Append(1, 3, all_);
  Count(all_);
  EXPECT_EQ(Found(),
            "changed the membership at entry 3 before it had committed the "
            "previous change");
}

TEST_F(MembershipOracleTest, FlagsVoterThatDeletesItsReplica) {
  oracle_.OnDeleted({.node = NodeId(3), .group = GroupId(2)});
  EXPECT_EQ(log_.findings().size(), 1u);
}

// The first leader has put n3 back, but that entry was cut off.
TEST_F(MembershipOracleTest, AllowsRemovedVoterToDeleteItsReplica) {
  Append(1, 1, two_);
  Execute(1, 1);
  Append(1, 2, all_);
  Count(all_);
  status_.commit = LogIndex(9);
  EXPECT_EQ(Found(), "");
  oracle_.OnDeleted({.node = NodeId(3), .group = GroupId(2)});
  EXPECT_EQ(log_.findings().size(), 0u);
}

}  // namespace
}  // namespace wringer::sim
