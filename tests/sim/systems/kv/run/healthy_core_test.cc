// Tests runs in which only a core of the nodes stays healthy and the others
// fail permanently: the size of the core, how the others fail, and that a core
// that does not serve is reported.
#include <algorithm>
#include <set>

#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

Scenario WithSmallCore(ReplicationModel model, std::uint32_t nodes) {
  Scenario scenario = Small();
  Kv(scenario).replication.model = model;
  scenario.cluster.nodes = nodes;
  scenario.run.core = HealedCore::kSmallest;
  return scenario;
}

RunResult RunSeed(const Scenario& scenario, std::uint64_t seed) {
  RunOptions options;
  options.seed = seed;
  return MustRun(scenario, options);
}

// The ways in which the other nodes failed.
std::set<std::string> FatesOf(const RunResult& result) {
  std::set<std::string> fates;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (!entry.fault.id.starts_with("for-good-")) continue;
    EXPECT_EQ(entry.verdict(), FaultVerdict::kEffective) << entry.fault.id;
    EXPECT_EQ(entry.ended_at, -1) << entry.fault.id;
    const PartitionShape shape = entry.fault.partition.shape;
    fates.insert(entry.fault.kind != FaultKind::kPartition
                     ? std::string(NameOf(entry.fault.kind))
                 : shape == PartitionShape::kSides       ? "cut off"
                 : entry.fault.partition.to.size() == 1u ? "deaf"
                                                         : "mute");
  }
  return fates;
}

TEST(PermanentFailures, RaftMajorityServesDespiteAnyMinorityFailure) {
  const Scenario scenario = WithSmallCore(ReplicationModel::kRaft, 5);
  std::set<std::string> fates;
  std::set<std::vector<NodeId>> lost;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    const RunResult result = RunSeed(scenario, seed);
    ExpectHealthy(result);
    EXPECT_EQ(result.lost_nodes.size(), 2u) << seed;
    lost.insert(result.lost_nodes);
    fates.merge(FatesOf(result));
  }
  EXPECT_EQ(fates, (std::set<std::string>{"crash", "cut off", "deaf", "mute",
                                          "pause"}));
  EXPECT_GE(lost.size(), 8u) << "of the ten pairs";
}

TEST(PermanentFailures, SurvivingLeaderlessReplicasConvergeAndServe) {
  Scenario scenario = WithSmallCore(ReplicationModel::kQuorum, 5);
  scenario.workload.mix.cas = 0;
  Kv(scenario).replication.quorum.anti_entropy = 1 * kSecond;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult result = RunSeed(scenario, seed);
    ExpectHealthy(result);
    EXPECT_EQ(result.lost_nodes.size(), 1u) << seed;
  }
}

TEST(PermanentFailures, LastInSyncReplicaServesAlone) {
  Scenario scenario = WithSmallCore(ReplicationModel::kPrimaryBackup, 3);
  Kv(scenario).replication.primary_backup.degrade = DegradeRule::kShrink;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult result = RunSeed(scenario, seed);
    ExpectHealthy(result);
    EXPECT_EQ(result.lost_nodes.size(), 2u) << seed;
  }
}

TEST(PermanentFailures, MinorityOfConfigServiceMayAlsoFail) {
  Scenario scenario = WithSmallCore(ReplicationModel::kPrimaryBackup, 3);
  scenario.cluster.config_service = ConfigServiceKind::kRaft;
  Kv(scenario).replication.primary_backup.degrade = DegradeRule::kShrink;
  const RunResult result = RunSeed(scenario, 3);
  ExpectHealthy(result);
  EXPECT_EQ(std::count_if(result.lost_nodes.begin(), result.lost_nodes.end(),
                          IsConfigNode),
            1);
}

TEST(PermanentFailures, AreNotInjectedIfTheDesignNeedsAllNodes) {
  Scenario blocks = WithSmallCore(ReplicationModel::kPrimaryBackup, 3);
  Kv(blocks).replication.primary_backup.degrade = DegradeRule::kBlock;
  EXPECT_TRUE(RunSeed(blocks, 1).lost_nodes.empty());
  Scenario all = WithSmallCore(ReplicationModel::kRaft, 3);
  all.workload.levels.write.kind = WriteLevelSpec::Kind::kAll;
  EXPECT_TRUE(RunSeed(all, 1).lost_nodes.empty());
}

// A node that is down when the load ends stays down.
// It reads its data back from nearly all other nodes, so it may fail
// permanently itself, but no other node.
TEST(PermanentFailures, OnlyTheNodeRestoredFromBackupMayStayDown) {
  Scenario scenario = WithSmallCore(ReplicationModel::kQuorum, 5);
  scenario.workload.mix.cas = 0;
  Kv(scenario).replication.quorum.anti_entropy = 1 * kSecond;
  FaultSpec backup = At("backup", FaultKind::kOldDisk, scenario.run.length / 2,
                        {Target::Node(NodeId{5})});
  backup.duration = NanosRange{scenario.run.length, scenario.run.length};
  scenario.faults.timeline = {backup};
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult result = RunSeed(scenario, seed);
    ExpectHealthy(result);
    EXPECT_EQ(result.lost_nodes, std::vector<NodeId>{NodeId{5}}) << seed;
  }
}

TEST(PermanentFailures, FaultsOnAbandonedNodesAreNeverHealed) {
  Scenario scenario = WithSmallCore(ReplicationModel::kRaft, 3);
  scenario.faults.timeline = {At("early", FaultKind::kCrash, 500 * kMillisecond,
                                 {Target::Node(NodeId(2))})};
  bool kept = false;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult result = RunSeed(scenario, seed);
    ExpectHealthy(result);
    const bool lost = result.lost_nodes == std::vector<NodeId>{NodeId(2)};
    EXPECT_EQ(result.ledger.Find("early")->ended_at < 0, lost);
    kept |= lost;
  }
  EXPECT_TRUE(kept);
}

// n1 and n2 have no link to each other. With n3 the cluster works. Without n3
// it does not, and no fault waives this.
TEST(PermanentFailures, UnavailableSurvivingMajorityIsReported) {
  Scenario scenario = WithSmallCore(ReplicationModel::kRaft, 3);
  LinkSpec broken;
  broken.between = {Target::Node(NodeId(1)), Target::Node(NodeId(2))};
  broken.loss = 1'000'000;
  scenario.network.links = {broken};
  scenario.run.settle = 2 * kSecond;
  bool found = false;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult result = RunSeed(scenario, seed);
    if (result.lost_nodes != std::vector<NodeId>{NodeId(3)}) continue;
    if (FatesOf(result).empty()) continue;  // n3 got no other fault
    EXPECT_EQ(result.end_reason, RunEnd::kStuck) << seed;
    EXPECT_EQ(WaiverText(result), "") << seed;
    found = true;
  }
  EXPECT_TRUE(found);
}

}  // namespace
}  // namespace wringer::sim
