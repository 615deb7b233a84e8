#include "sim/systems/kv/cluster/group_monitor.h"

#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

constexpr NodeId kOne(1);
constexpr NodeId kTwo(2);

struct Listener final : GroupListener {
  void OnServing(GroupId, NodeId node) override { serving.push_back(node); }
  void OnRole(GroupId, const replica::RoleChanged&) override { ++roles; }
  void OnOwnership(const replica::OwnershipChanged&) override {}
  void OnHalted(const replica::ReplicaHalted&) override {}
  void OnDeleted(const replica::ReplicaDeleted&) override {}

  std::vector<NodeId> serving;
  int roles = 0;
};

struct RecordingOracle final : Oracle {
  void OnDeath(const NodeCrashEvent& death) override {
    wiped.push_back(death.disk_wiped);
  }
  void OnStateLost(NodeId, const absl::Status&) override { ++damaged; }
  void OnViewInstalled(const replica::ViewInstalled&) override { ++views; }
  void OnRoleChanged(const replica::RoleChanged&) override { ++roles; }

  void OnTermReused(Term term) override { reused.push_back(term); }

  std::vector<Term> reused;
  std::vector<bool> wiped;
  int damaged = 0;
  int views = 0;
  int roles = 0;
};

replica::RoleChanged Leads(NodeId node, std::uint64_t term) {
  return {.node = node,
          .incarnation = {},
          .role = replication::Role::kLeader,
          .term = Term(term),
          .leader = node,
          .meta = {}};
}

TEST(GroupMonitor, TracksCurrentAndPreviousLeaderByTerm) {
  Listener listener;
  GroupMonitor watch({.group = kFirstDataGroup}, &listener);
  EXPECT_EQ(watch.leader(), kNoNode);
  watch.OnRoleChanged(Leads(kOne, 1));
  watch.OnRoleChanged(Leads(kTwo, 3));
  watch.OnRoleChanged(Leads(kOne, 2));  // reported late
  watch.OnRoleChanged(Leads(kTwo, 4));
  EXPECT_EQ(watch.leader(), kTwo);
  EXPECT_EQ(watch.former_leader(), kOne);
  EXPECT_EQ(watch.leader_term(), Term(4));
  EXPECT_EQ(listener.roles, 4);
}

TEST(GroupMonitor, TermReuseIsExcusedOnlyByLaterUndetectedDataLoss) {
  Listener listener;
  RecordingOracle observer;
  GroupMonitor watch({.group = kFirstDataGroup}, &listener);
  watch.AddObserver(&observer);
  const auto lead = [&](NodeId node, std::uint64_t term) {
    std::vector<replication::LogEntry> entries(1);
    entries[0].term = Term(term);
    entries[0].index = LogIndex(1);
    watch.OnAppended({.node = node,
                      .incarnation = {},
                      .previous_term = {},
                      .entries = &entries,
                      .is_leader = true});
  };
  lead(kOne, 1);
  watch.OnSilentLoss(kTwo, /*only_log=*/true);
  lead(kTwo, 1);  // a bug, which this loss cannot explain
  watch.OnDeath({.node = kTwo, .incarnation = {}});
  watch.OnSilentLoss(kTwo);
  lead(kOne, 1);  // it still leads
  lead(kOne, 2);
  lead(kTwo, 2);
  EXPECT_TRUE(observer.reused.empty());
  lead(kTwo, 1);
  EXPECT_EQ(observer.reused, std::vector<Term>{Term(1)});
}

TEST(GroupMonitor, ReplicaThatDiscardsItsLogCountsAsWiped) {
  Listener listener;
  RecordingOracle observer;
  GroupMonitor watch({.group = kFirstDataGroup}, &listener);
  watch.AddObserver(&observer);
  // Damage leaves the log as it is; after a divergence the log goes as well.
  watch.OnStateLost(kOne, absl::DataLossError("bad page"));
  watch.OnDeath({.node = kOne, .incarnation = {}});
  watch.OnStateLost(kOne, absl::AbortedError("executed what others lost"));
  watch.OnDeath({.node = kOne, .incarnation = {}});
  watch.OnDeath({.node = kOne, .incarnation = {}});
  EXPECT_EQ(observer.damaged, 1);
  EXPECT_EQ(observer.wiped, (std::vector<bool>{false, true, false}));
}

TEST(GroupMonitor, CorruptReplicaWithoutALogCountsAsWiped) {
  Listener listener;
  RecordingOracle observer;
  GroupMonitor watch({.group = kFirstDataGroup, .has_log = false}, &listener);
  watch.AddObserver(&observer);
  watch.OnStateLost(kOne, absl::DataLossError("bad page"));
  watch.OnDeath({.node = kOne, .incarnation = {}});
  EXPECT_EQ(observer.damaged, 1);
  EXPECT_EQ(observer.wiped, std::vector<bool>{true});
}

TEST(GroupMonitor, ViewObserversReceiveOnlyViewChanges) {
  Listener listener;
  RecordingOracle viewer;
  GroupMonitor watch({.group = kClusterGroup}, &listener);
  watch.AddViewObserver(&viewer);
  watch.OnRoleChanged(Leads(kOne, 1));
  watch.OnViewInstalled({.node = kOne, .incarnation = {}});
  EXPECT_EQ(viewer.views, 1);
  EXPECT_EQ(viewer.roles, 0);
}

}  // namespace
}  // namespace wringer::sim
