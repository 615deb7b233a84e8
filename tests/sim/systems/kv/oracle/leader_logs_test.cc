#include "sim/systems/kv/oracle/log/leader_logs.h"

#include <vector>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

class LeaderLogsTest : public testing::Test {
 protected:
  void Append(NodeId node, LogPosition at) { Append(node, std::vector{at}); }
  void Append(NodeId node, const std::vector<LogPosition>& positions) {
    std::vector<replication::LogEntry> entries;
    for (const LogPosition at : positions) {
      entries.push_back({.term = at.term, .index = at.index, .payload = {}});
    }
    leader_logs_.OnAppended({.node = node,
                             .incarnation = {},
                             .previous_term = {},
                             .entries = &entries});
  }
  void Lead(NodeId node, LogPosition first) {
    Append(node, first);
    leader_logs_.OnRoleChanged({.node = node,
                                .incarnation = {},
                                .role = replication::Role::kLeader,
                                .term = first.term,
                                .leader = node,
                                .meta = {}});
  }
  void Reboot(NodeId node, LogPosition finds) {
    leader_logs_.OnDeath({.node = node, .incarnation = {}, .power_lost = true});
    leader_logs_.OnBoot(node, Incarnation(2));
    replica::ReplicaView view;
    view.id = node;
    view.log_last = finds;
    leader_logs_.OnServing(view);
  }

  LeaderLogs leader_logs_;
};

TEST_F(LeaderLogsTest, NewLeaderHasOnlyEntriesReplicatedToIt) {
  Append(kN1, At(1, 1));
  Append(kN2, At(1, 1));
  Append(kN1, At(1, 2));  // n2 never gets it
  Append(kN2, At(2, 2));
  Append(kN1, At(2, 2));  // a follower does not begin the term again
  EXPECT_TRUE(leader_logs_.LeaderHad(Term(2), At(1, 1)));
  EXPECT_FALSE(leader_logs_.LeaderHad(Term(2), At(1, 2)));
  EXPECT_FALSE(leader_logs_.LeaderHad(Term(3), At(1, 1)));
}

// The new leader cuts its own log before it appends the first entry.
TEST_F(LeaderLogsTest, CountsEntriesThatTheNewLeaderTruncated) {
  for (std::uint64_t i = 1; i <= 3; ++i) Append(kN2, At(1, i));
  Append(kN2, At(2, 2));
  EXPECT_TRUE(leader_logs_.LeaderHad(Term(2), At(1, 2)));
  EXPECT_TRUE(leader_logs_.LeaderHad(Term(2), At(1, 3)));
}

TEST_F(LeaderLogsTest, ExcludesEntriesLostInAPowerLoss) {
  for (std::uint64_t i = 1; i <= 3; ++i) Append(kN1, At(1, i));
  Reboot(kN1, At(1, 1));
  Append(kN1, At(2, 2));
  EXPECT_TRUE(leader_logs_.LeaderHad(Term(2), At(1, 1)));
  EXPECT_FALSE(leader_logs_.LeaderHad(Term(2), At(1, 2)));
}

TEST_F(LeaderLogsTest, HandlesAppendBeforeRecoveryIsReported) {
  for (std::uint64_t i = 1; i <= 3; ++i) Append(kN1, At(1, i));
  leader_logs_.OnBoot(kN1, Incarnation(2));
  Append(kN1, At(2, 2));
  EXPECT_FALSE(leader_logs_.LeaderHad(Term(2), At(1, 2)));
}

TEST_F(LeaderLogsTest, LeaderMayRestartTermAfterLosingFirstEntry) {
  for (std::uint64_t i = 1; i <= 3; ++i) Append(kN1, At(1, i));
  Lead(kN1, At(2, 4));
  Reboot(kN1, At(1, 2));
  Lead(kN1, At(2, 3));
  EXPECT_TRUE(leader_logs_.LeaderHad(Term(2), At(1, 2)));
  EXPECT_FALSE(leader_logs_.LeaderHad(Term(2), At(1, 3)));
}

// n1 led term 1 and followed n2 in term 2. Then n3, which has only entries of
// term 1, replaces what n1 got from n2.
TEST_F(LeaderLogsTest, ReceivingOwnOldEntriesDoesNotRestartATerm) {
  Lead(kN1, At(1, 1));
  Append(kN1, At(1, 2));
  Append(kN2, At(1, 1));
  Lead(kN2, At(2, 2));
  Append(kN1, At(2, 2));
  Append(kN1, At(1, 2));
  EXPECT_FALSE(leader_logs_.LeaderHad(Term(1), At(2, 2)));
}

// A leader of term 1 may append an entry and begin term 2 in one step.
TEST_F(LeaderLogsTest, CountsEntriesBatchedWithFirstEntryOfATerm) {
  Append(kN1, At(1, 1));
  Append(kN1, {At(1, 2), At(2, 3)});
  EXPECT_TRUE(leader_logs_.LeaderHad(Term(2), At(1, 2)));
}

}  // namespace
}  // namespace wringer::sim
