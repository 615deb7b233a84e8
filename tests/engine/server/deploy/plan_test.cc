// What `wringer deploy up` would do, from the states of the nodes.
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/server/deploy/deployment.h"
#include "engine/server/deploy/request.h"

namespace wringer::deploy {
namespace {

class DeployPlan : public testing::Test {
 protected:
  DeployPlan() {
    spec.folder = "/d";
    nodes = NodesOf(spec, settings, FirstRoster(3));
    for (const DeployedNode& node : nodes) {
      states.push_back({.formatted = true,
                        .name = node.name,
                        .has_served = true,
                        .options = node.options,
                        .pid = 7,
                        .metrics = {}});
    }
  }
  using Steps = std::vector<Step>;

  DeploymentSpec spec;
  daemon::NodeFile settings;
  std::vector<DeployedNode> nodes;
  std::vector<NodeState> states;
};

TEST_F(DeployPlan, EachNodeHasItsOwnDirectoryAndPorts) {
  EXPECT_EQ(nodes[2].folder, "/d/n3");
  EXPECT_EQ(nodes[2].options.listen.clients, "127.0.0.1:6381");
  EXPECT_EQ(nodes[2].options.members,
            "n1=127.0.0.1:7379 n2=127.0.0.1:7380 n3=127.0.0.1:7381");
}

TEST_F(DeployPlan, PeerAddressesAreDerivedFromSshHosts) {
  spec.hosts = "10.0.0.1 ann@10.0.0.2:2222 db3";
  nodes = NodesOf(spec, settings, FirstRoster(3));
  EXPECT_EQ(nodes[1].host, "ann@10.0.0.2:2222");
  EXPECT_EQ(nodes[1].options.members,
            "n1=10.0.0.1:7379 n2=10.0.0.2:7380 n3=db3:7381");
}

TEST_F(DeployPlan, CommandsAreSentToTheLeaderOfEveryGroup) {
  const auto ask = [this](bool first_is_done) {
    std::string asked;
    const bool done =
        ForEachLeader(states, [&](Slice group, std::size_t leader) {
          absl::StrAppend(&asked, group, "@", states[leader].name, " ");
          return group != "2" || first_is_done;
        });
    return absl::StrCat(asked, done ? "done" : "not done");
  };
  for (NodeState& state : states) {
    state.metrics = {{"leader{group=\"2\"}", 1}, {"leader{group=\"3\"}", 3}};
  }
  states[0].metrics["role{group=\"2\",role=\"leader\"}"] = 1;
  EXPECT_EQ(ask(true), "2@n1 not done");  // group 3 has no leader
  states[2].metrics["role{group=\"3\",role=\"leader\"}"] = 1;
  EXPECT_EQ(ask(true), "2@n1 3@n3 done");
  // The leader of group 3 gets its orders although group 2 is not done.
  EXPECT_EQ(ask(false), "2@n1 3@n3 not done");
}

TEST_F(DeployPlan, IsEmptyIfAllNodesMatchTheConfigFile) {
  const Plan plan = MakePlan(nodes, states, 1);
  EXPECT_EQ(plan.steps, Steps(3, Step::kNothing));
  EXPECT_TRUE(plan.refusals.empty());
}

TEST_F(DeployPlan, OptionsOfAnUnusedModelOrEngineNeedNoRestart) {
  states[0].options.replication.quorum.gc_grace = 60 * kSecond;
  states[1].options.storage.btree.cache_bytes = 1 * kMiB;
  EXPECT_EQ(MakePlan(nodes, states, 1).steps, Steps(3, Step::kNothing));
}

TEST_F(DeployPlan, ANewClusterIsCreatedAndALostNodeIsRestored) {
  EXPECT_EQ(MakePlan(nodes, std::vector<NodeState>(3), 1).steps,
            Steps(3, Step::kCreate));
  states[1] = {};
  states[2].pid = 0;
  EXPECT_EQ(MakePlan(nodes, states, 1).steps,
            (Steps{Step::kNothing, Step::kRestore, Step::kStart}));
  // An interrupted `up`: the directories exist, and nothing was ever promised.
  states[0].has_served = false;
  states[2].has_served = false;
  EXPECT_EQ(MakePlan(nodes, states, 1).steps[1], Step::kCreate);
}

TEST_F(DeployPlan, RefusesToStartIfAMajorityOfNodesLostTheirData) {
  states[0] = {};
  states[1] = {};
  const Plan plan = MakePlan(nodes, states, 1);
  ASSERT_EQ(plan.refusals.size(), 1u);
  EXPECT_TRUE(absl::StrContains(plan.refusals[0].what, "n1, n2"));
}

TEST_F(DeployPlan, RefusesToCreateAClusterWhileAHostIsUnreachable) {
  states.assign(3, {});
  states[2].unreachable_reason = "ssh cannot reach it";
  EXPECT_EQ(MakePlan(nodes, states, 1).refusals.size(), 1u);
}

TEST_F(DeployPlan, MutableOptionsNeedARestartAndOthersAreRefused) {
  states[0].options.replication.raft.heartbeat = 70 * kMillisecond;
  EXPECT_EQ(MakePlan(nodes, states, 1).steps[0], Step::kRestart);
  states[0].options.storage.engine = "btree";
  states[2].name = "n1";
  EXPECT_EQ(MakePlan(nodes, states, 1).refusals.size(), 2u);
  states[1].options.split_at = "m";
  EXPECT_EQ(MakePlan(nodes, states, 1).refusals.size(), 3u);
}

TEST_F(DeployPlan, WalSyncAndWitnessChangesNeedTheNodeStopped) {
  states[0].options.wal.sync = wal::SyncPolicy::kEvery;
  states[1].options.wal.sync = wal::SyncPolicy::kNone;
  states[2].options.replication.raft.witness = true;
  for (const unsigned i : {1u, 2u}) {
    const Plan plan = MakePlan(nodes, states, 1);
    ASSERT_EQ(plan.refusals.size(), 1u);
    EXPECT_TRUE(plan.refusals[0].what.starts_with(nodes[i].name));
    states[i].pid = 0;
  }
  EXPECT_TRUE(MakePlan(nodes, states, 1).refusals.empty());
}

TEST_F(DeployPlan, ReportsHungNodesAndUnreadableDataDirectories) {
  states[1].hangs = true;
  states[2].name = "";
  const Plan plan = MakePlan(nodes, states, 1);
  EXPECT_EQ(plan.steps[1], Step::kUnresponsive);
  ASSERT_EQ(plan.refusals.size(), 1u);
  EXPECT_TRUE(absl::StrContains(plan.refusals[0].what, "cannot read /d/n3"));
}

TEST_F(DeployPlan, JoiningNodeIsNotCountedAsAVoter) {
  Roster roster = FirstRoster(3);
  ASSERT_FALSE(
      BeginRosterChange({.adds_node = true, .node_to_remove = 2}, &roster));
  nodes = NodesOf(spec, settings, roster);
  states.emplace_back();
  for (const unsigned i : {0u, 2u})
    states[i].metrics["serving{group=\"2\"}"] = 1;
  const auto spare = [](std::size_t n) { return (n - 1) / 2; };
  EXPECT_EQ(ComputeServiceStatus(nodes, states, spare).voters,
            3u);  // no leader is known
  states[0].metrics["role{group=\"2\",role=\"leader\"}"] = 1;
  for (const Slice name : {"n1", "n2", "n3"}) {
    states[0].metrics[absl::StrCat("member{group=\"2\",node=\"", name,
                                   "\",role=\"voter\"}")] = 1;
  }
  const ServiceStatus service = ComputeServiceStatus(nodes, states, spare);
  EXPECT_EQ(service.voters, 3u);
  EXPECT_EQ(service.serving_voters, 2u);
  EXPECT_TRUE(service.available);
}

TEST_F(DeployPlan, RefusesToChangeTheReplicationModel) {
  settings.replication.model = wringer::settings::ReplicationModel::kQuorum;
  nodes = NodesOf(spec, settings, FirstRoster(3));
  EXPECT_EQ(nodes[0].options.model(), "quorum");
  const Plan plan = MakePlan(nodes, states, 1);
  ASSERT_EQ(plan.refusals.size(), 3u);
  EXPECT_TRUE(absl::StrContains(plan.refusals[0].remedy, "\"raft\""));
}

TEST_F(DeployPlan, IncludesJoiningAndLeavingNodes) {
  Roster roster = FirstRoster(3);
  ASSERT_FALSE(
      BeginRosterChange({.adds_node = true, .node_to_remove = 2}, &roster));
  nodes = NodesOf(spec, settings, roster);
  EXPECT_EQ(nodes[3].folder, "/d/n4");
  EXPECT_EQ(nodes[0].options.members,
            "n1=127.0.0.1:7379 n2=127.0.0.1:7380 n3=127.0.0.1:7381 "
            "n4=127.0.0.1:7382");
  states.emplace_back();
  EXPECT_EQ(MakePlan(nodes, states, 1).steps,
            (Steps{Step::kRestart, Step::kJoinOrLeave, Step::kRestart,
                   Step::kJoinOrLeave}));
  EXPECT_FALSE(CheckAddresses(nodes));
  spec.peers = "127.0.0.1:6382";
  const std::optional<Refusal> taken =
      CheckAddresses(NodesOf(spec, settings, roster));
  ASSERT_TRUE(taken);
  EXPECT_TRUE(absl::StrContains(taken->what, "127.0.0.1:6382"));
}

// ---- which nodes there are ----

using Numbers = std::vector<std::uint32_t>;

void Finish(Roster* roster) {
  roster->nodes = roster->Voters();
  roster->joining = roster->leaving = 0;
}

TEST(ClusterRoster, NodeIdsAreNeverReused) {
  Roster roster = FirstRoster(3);
  ASSERT_FALSE(BeginRosterChange({.adds_node = true}, &roster));
  EXPECT_EQ(roster.joining, 4u);
  Finish(&roster);
  ASSERT_FALSE(BeginRosterChange({.node_to_remove = 4}, &roster));
  Finish(&roster);
  EXPECT_EQ(roster.nodes, (Numbers{1, 2, 3}));
  roster = *ReadRoster(RosterText(roster));
  ASSERT_FALSE(
      BeginRosterChange({.adds_node = true, .node_to_remove = 1}, &roster));
  EXPECT_EQ(roster.nodes, (Numbers{1, 2, 3, 5}));
  EXPECT_EQ(roster.Voters(), (Numbers{2, 3, 5}));
}

TEST(ClusterRoster, PendingChangeCanBeResumedAndBlocksOtherChanges) {
  Roster roster = FirstRoster(3);
  ASSERT_FALSE(
      BeginRosterChange({.adds_node = true, .node_to_remove = 1}, &roster));
  const Roster begun = roster;
  EXPECT_FALSE(
      BeginRosterChange({.adds_node = true, .node_to_remove = 1}, &roster));
  EXPECT_EQ(roster, begun);
  EXPECT_EQ(ResumeCommand(roster, "f.toml"), "replace f.toml n1");
  for (const RosterChange& other :
       {RosterChange{.adds_node = true}, RosterChange{.node_to_remove = 1},
        RosterChange{.node_to_remove = 4}}) {
    EXPECT_TRUE(BeginRosterChange(other, &roster));
    EXPECT_EQ(roster, begun);
  }
}

TEST(ClusterRoster, PendingNodeAdditionCanBeCancelled) {
  Roster roster = FirstRoster(3);
  ASSERT_FALSE(BeginRosterChange({.adds_node = true}, &roster));
  EXPECT_TRUE(
      BeginRosterChange({.adds_node = true, .node_to_remove = 4}, &roster));
  EXPECT_FALSE(BeginRosterChange({.node_to_remove = 4}, &roster));
  EXPECT_EQ(roster.Voters(), (Numbers{1, 2, 3}));
}

TEST(DeployTimeouts, GrowWithTheElectionTimeout) {
  Request request;
  EXPECT_EQ(TimeoutWithElections(request, kElectionSeconds), kElectionSeconds);
  request.settings.replication.raft.election = {20 * kSecond, 40 * kSecond};
  EXPECT_EQ(TimeoutWithElections(request, kElectionSeconds), 320);
}

TEST(ClusterRoster, RejectsRemovingTheLastNodeOrAnUnknownNode) {
  Roster roster = FirstRoster(1);
  EXPECT_TRUE(BeginRosterChange({.node_to_remove = 1}, &roster));
  EXPECT_TRUE(
      BeginRosterChange({.adds_node = true, .node_to_remove = 7}, &roster));
  EXPECT_EQ(roster, FirstRoster(1));
}

TEST(ClusterRoster, CorruptFileIsRejected) {
  const std::string good = RosterText(FirstRoster(3));
  ASSERT_TRUE(ReadRoster(good).ok());
  for (std::size_t end = 0; end < good.size() - 2; ++end) {
    EXPECT_FALSE(ReadRoster(good.substr(0, end)).ok()) << end;
  }
  EXPECT_FALSE(ReadRoster("nodes = \"n1 n7\"\nnext = \"n4\"\n").ok());
  EXPECT_FALSE(ReadRoster(good + "more = \"n1\"\n").ok());
}

}  // namespace
}  // namespace wringer::deploy
