// What sim/systems/kv/design says about a model is what the engine's model can
// do.
#include "sim/systems/kv/design/design.h"

#include <algorithm>
#include <string>

#include "gtest/gtest.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/cluster/translate.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

Scenario ScenarioOf(ReplicationModel model) {
  Scenario scenario;
  Kv(scenario).replication.model = model;
  DesignOf(model).AdaptScenario(&scenario);
  return scenario;
}

template <typename T>
bool Has(const std::vector<T>& all, const T& one) {
  return std::find(all.begin(), all.end(), one) != all.end();
}

TEST(Design, DeclaredPropertiesMatchEngineCapabilities) {
  ASSERT_GE(AllModels().size(), 4u);
  for (const ReplicationModel model : AllModels()) {
    SCOPED_TRACE(std::string(NameOf(model)));
    const Scenario scenario = ScenarioOf(model);
    const auto can = CapabilitiesOf(scenario);
    ASSERT_TRUE(can.ok()) << can.status();
    const DesignFacts& facts = DesignOf(model).facts();
    EXPECT_EQ(facts.has_log, can->has_log);
    EXPECT_EQ(facts.has_leader, can->has_leader);
    EXPECT_EQ(facts.supports_cas, Has(can->operations, wire::OpKind::kCas));
    EXPECT_EQ(DesignOf(model).UsesConfigEpochs(scenario),
              can->needs_config_service);
  }
}

TEST(Design, EngineSupportsEveryAllowedReadAndWriteLevel) {
  for (const ReplicationModel model : AllModels()) {
    SCOPED_TRACE(std::string(NameOf(model)));
    Scenario scenario = ScenarioOf(model);
    Kv(scenario).replication.quorum.versions = VersionScheme::kAbd;
    const auto can = CapabilitiesOf(scenario);
    ASSERT_TRUE(can.ok()) << can.status();
    WorkloadSpec& workload = scenario.workload;
    for (const auto level : DesignOf(model).WriteLevelsOf(scenario)) {
      workload.levels.write.kind = level;
      EXPECT_TRUE(Has(can->write_levels, WriteLevelOf(scenario, *can).kind))
          << "write level " << int(level);
    }
    for (int i = 0; i <= int(ReadLevelSpec::Kind::kStrong); ++i) {
      workload.levels.read.kind = ReadLevelSpec::Kind(i);
      if (!DesignOf(model).CheckReadLevel(scenario).ok()) continue;
      const auto with_leases = CapabilitiesOf(scenario);
      EXPECT_TRUE(Has(with_leases->read_levels, ReadLevelOf(scenario).kind))
          << "read level " << i;
    }
  }
}

TEST(Design, EveryReplicationModelHasGuaranteesAndADescription) {
  for (const ReplicationModel model : AllModels()) {
    const Scenario scenario = ScenarioOf(model);
    EXPECT_FALSE(DesignOf(model).ExpectationsOf(scenario).empty());
    EXPECT_FALSE(DesignOf(model).Summary(scenario).empty());
    EXPECT_FALSE(DesignOf(model).Title(scenario).empty());
  }
}

TEST(Design, RaftWitnessVotesButStoresNoData) {
  Scenario s = ScenarioOf(ReplicationModel::kRaft);
  s.cluster.nodes = 3;
  EXPECT_EQ(DesignOf(s).ReplicationFactor(s), 3u);
  EXPECT_EQ(DesignOf(s).CopiesWhenAcknowledged(s), 2u);
  EXPECT_EQ(DesignOf(s).WitnessOf(s), kNoNode);
  Kv(s).replication.raft.witness = true;
  EXPECT_EQ(DesignOf(s).ReplicationFactor(s), 2u);
  EXPECT_EQ(DesignOf(s).CopiesWhenAcknowledged(s), 1u);
  EXPECT_EQ(DesignOf(s).WitnessOf(s), NodeId(3));
  EXPECT_EQ(DesignOf(s).GuaranteesForOracles(s).witness, NodeId(3));
  EXPECT_EQ(DesignOf(s).Title(s), "Raft with a witness");
}

TEST(Design, RaftWitnessRequiresThreeNodesAndOneGroup) {
  Scenario s = ScenarioOf(ReplicationModel::kRaft);
  const auto fits = [&s](std::uint32_t nodes, std::uint32_t groups) {
    Kv(s).replication.raft.witness = true;
    s.cluster.nodes = nodes;
    Kv(s.cluster).groups = groups;
    DesignOf(s).AdaptScenario(&s);
    return Kv(s).replication.raft.witness;
  };
  EXPECT_FALSE(fits(2, 1));
  EXPECT_TRUE(fits(3, 1));
  EXPECT_TRUE(fits(5, 1));
  EXPECT_FALSE(fits(5, 2));
}

TEST(Design, ChainReplicationForcesSynchronousAcks) {
  Scenario s = ScenarioOf(ReplicationModel::kPrimaryBackup);
  PrimaryBackupOptions& pb = Kv(s).replication.primary_backup;
  for (const ShipTopology ship : {ShipTopology::kChain, ShipTopology::kCraq}) {
    pb.ship = ship;
    pb.ack = AckRule::kAsync;
    pb.visible = Visibility::kBeforeAck;
    pb.degrade = DegradeRule::kAsync;
    DesignOf(s).AdaptScenario(&s);
    EXPECT_EQ(pb.ack, AckRule::kSync);
    EXPECT_EQ(pb.visible, Visibility::kAfterAck);
    EXPECT_EQ(pb.degrade, DegradeRule::kShrink);
  }
}

TEST(Design, LeaseReadReplicaDiffersForStarChainAndCraq) {
  Scenario s = ScenarioOf(ReplicationModel::kPrimaryBackup);
  s.cluster.config_service = ConfigServiceKind::kScripted;
  PrimaryBackupOptions& pb = Kv(s).replication.primary_backup;
  pb.failover = FailoverRule::kFenced;
  s.workload.levels.read.kind = ReadLevelSpec::Kind::kLease;
  EXPECT_TRUE(DesignOf(s).CheckReadLevel(s).ok());
  std::vector<wire::LeaseReader> readers;
  for (const ShipTopology ship :
       {ShipTopology::kStar, ShipTopology::kChain, ShipTopology::kCraq}) {
    pb.ship = ship;
    const auto can = CapabilitiesOf(s);
    ASSERT_TRUE(can.ok()) << can.status();
    readers.push_back(can->lease_reader);
  }
  EXPECT_EQ(readers[0], wire::LeaseReader::kLeader);
  EXPECT_NE(readers[1], wire::LeaseReader::kLeader);
  EXPECT_NE(readers[2], wire::LeaseReader::kLeader);
  EXPECT_NE(readers[1], readers[2]);
}

TEST(Design, MultiLeaderWritesNeedOnlyALocalRegionAck) {
  Scenario s = ScenarioOf(ReplicationModel::kQuorum);
  s.cluster.nodes = 5;
  QuorumOptions& q = Kv(s).replication.quorum;
  EXPECT_FALSE(DesignOf(s).GuaranteesOfCopies(s).leaders_by_region);
  EXPECT_EQ(s.workload.mix.merge, 0u);
  q.scope = QuorumScope::kRegion;
  DesignOf(s).AdaptScenario(&s);
  EXPECT_EQ(q.n, 5u);  // every node keeps every key
  EXPECT_EQ(q.w, 1u);
  EXPECT_EQ(q.r, 1u);
  EXPECT_GT(s.workload.mix.merge, 0u);
  EXPECT_TRUE(DesignOf(s).GuaranteesOfCopies(s).leaders_by_region);
  EXPECT_TRUE(DesignOf(s).ReadsMayMissWrites(s));
  EXPECT_EQ(DesignOf(s).CopiesWhenAcknowledged(s), 1u);
  EXPECT_EQ(DesignOf(s).Title(s), "Multi-leader replication");
  // The versions of ABD need quorums of all owners.
  q.versions = VersionScheme::kAbd;
  DesignOf(s).AdaptScenario(&s);
  EXPECT_EQ(q.scope, QuorumScope::kAll);
}

TEST(Design, VersionSchemeDecidesIfConcurrentWritesAreKept) {
  Scenario s = ScenarioOf(ReplicationModel::kQuorum);
  VersionScheme& versions = Kv(s).replication.quorum.versions;
  const auto keeps = [&] {
    return DesignOf(s).GuaranteesOfCopies(s).keeps_siblings;
  };
  const auto adds = [&] {
    return Has(CapabilitiesOf(s)->operations, wire::OpKind::kBatch);
  };
  versions = VersionScheme::kLastWriterWins;
  EXPECT_FALSE(keeps() || adds());
  versions = VersionScheme::kKeepSiblings;
  EXPECT_TRUE(keeps());
  EXPECT_FALSE(adds());
  versions = VersionScheme::kMergeCrdts;
  EXPECT_TRUE(keeps() && adds());
}

TEST(Design, RaftReliesOnOneDiskOnlyIfOtherVotersAreRemoved) {
  Scenario s;
  s.cluster.nodes = 4;
  Kv(s).replication.model = ReplicationModel::kRaft;
  const auto leave = [&s](std::uint32_t node) {
    FaultSpec fault;
    fault.kind = FaultKind::kMembership;
    fault.membership_action = MembershipAction::kRemove;
    fault.nodes = {Target::Node(NodeId(node))};
    s.faults.timeline.push_back(fault);
  };
  EXPECT_FALSE(DesignOf(s).MayHaveSingleCopy(s, true));
  leave(2);
  leave(3);
  leave(3);
  EXPECT_FALSE(DesignOf(s).MayHaveSingleCopy(s, true));
  leave(4);
  EXPECT_TRUE(DesignOf(s).MayHaveSingleCopy(s, true));
}

}  // namespace
}  // namespace wringer::sim
