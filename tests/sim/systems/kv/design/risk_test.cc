// What a design may lose under any fault, and how many nodes it can lose.
#include "sim/systems/kv/design/risk.h"

#include <functional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/design/fault_tolerance.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

Scenario LwwQuorum() {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kQuorum;
  Kv(scenario).replication.quorum.versions = VersionScheme::kLastWriterWins;
  Kv(scenario).replication.quorum.repair = RepairRule::kBlocking;
  scenario.workload.levels.read.kind = ReadLevelSpec::Kind::kQuorum;
  return scenario;
}

// The scenarios have no faults: the risk is a fact about the design.
TEST(DesignRisk, UnsyncedWritesMayBeLostInAPowerLoss) {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kSingle;
  scenario.cluster.nodes = 1;
  EXPECT_EQ(RiskText(RiskOf(scenario)),
            "may lose acknowledged writes after a disk failure");
  Kv(scenario).wal.sync = SyncPolicy::kInterval;
  EXPECT_EQ(
      RiskText(RiskOf(scenario)),
      "may lose acknowledged writes after a power loss or a disk failure");
}

TEST(DesignRisk, SqliteWithoutSyncedCommitsMayLoseWrites) {
  using storage::sqlite::Synchronous;
  const std::string always =
      "may revert to older data if a disk silently drops a write";
  const std::string loses =
      "may lose acknowledged writes after a power loss, and " + always;
  Scenario raft;
  Kv(raft).replication.model = ReplicationModel::kRaft;
  Kv(raft).storage.engine = "sqlite";
  EXPECT_EQ(RiskText(RiskOf(raft)), always);
  Kv(raft).storage.sqlite.synchronous = Synchronous::kOff;
  EXPECT_EQ(RiskText(RiskOf(raft)), loses);
  Kv(raft).storage.sqlite.synchronous = Synchronous::kNormal;
  EXPECT_EQ(RiskText(RiskOf(raft)), always) << "the log has what SQLite loses";

  Scenario quorum = LwwQuorum();
  Kv(quorum).replication.quorum.versions = VersionScheme::kAbd;
  EXPECT_EQ(RiskText(RiskOf(quorum)), "");
  Kv(quorum).storage = Kv(raft).storage;
  EXPECT_EQ(RiskText(RiskOf(quorum)), loses);

  Kv(raft).storage.sqlite.journal_mode =
      storage::sqlite::JournalMode::kTruncate;
  EXPECT_EQ(RiskText(RiskOf(raft)), loses);
}

TEST(DesignRisk, SingleNodeRaftMayLoseWritesOnDiskFailure) {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  EXPECT_EQ(RiskText(RiskOf(scenario)), "");
  scenario.cluster.nodes = 1;
  EXPECT_EQ(RiskText(RiskOf(scenario)),
            "may lose acknowledged writes after a disk failure");
}

TEST(DesignRisk, ReadCommittedTransfersMayLoseUpdates) {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.workload.levels.isolation = txn::Isolation::kReadCommitted;
  EXPECT_EQ(RiskText(RiskOf(scenario)), "");
  scenario.workload.mix.transfer = 1;
  EXPECT_EQ(RiskText(RiskOf(scenario)),
            "may lose acknowledged writes even without a fault");
  scenario.workload.levels.isolation = txn::Isolation::kSnapshot;
  EXPECT_EQ(RiskText(RiskOf(scenario)), "");
}

TEST(DesignRisk, SnapshotIsolationAllowsWriteSkew) {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.workload.mix.pair = 1;
  EXPECT_EQ(RiskText(RiskOf(scenario)), "");
  scenario.workload.levels.isolation = txn::Isolation::kSnapshot;
  EXPECT_NE(RiskText(RiskOf(scenario)).find("write skew"), std::string::npos);
  scenario.workload.levels.isolation = txn::Isolation::kReadCommitted;
  EXPECT_EQ(RiskText(RiskOf(scenario)),
            "may lose acknowledged writes even without a fault");
}

TEST(DesignRisk, LongPartitionMayResurrectDeletedKeys) {
  const auto fears_partitions = [](const Scenario& s) {
    return (RiskOf(s).data_loss_causes >>
                std::uint32_t(FaultClass::kPartition) &
            1) != 0;
  };
  Scenario scenario = LwwQuorum();
  scenario.clocks.offset = {};
  scenario.clocks.drift = {};
  EXPECT_FALSE(fears_partitions(scenario));
  scenario.workload.mix.del = 1;
  EXPECT_TRUE(fears_partitions(scenario));
  Kv(scenario).replication.quorum.gc_grace = 0;
  EXPECT_FALSE(fears_partitions(scenario));
}

TEST(DesignRisk, WritesInMemoryMayBeLostInACrash) {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kSingle;
  scenario.cluster.nodes = 1;
  scenario.workload.levels.write.kind = WriteLevelSpec::Kind::kMem;
  EXPECT_NE(AllowedViolations(scenario, {FaultKind::kCrash}) & kDur, 0);
  scenario.workload.levels.write.kind = WriteLevelSpec::Kind::kOs;
  EXPECT_EQ(AllowedViolations(scenario, {FaultKind::kCrash}) & kDur, 0);
}

TEST(DesignRisk, ReportsNonOverlappingQuorums) {
  Scenario scenario = LwwQuorum();
  Kv(scenario).replication.quorum.r = 2;
  Kv(scenario).replication.quorum.w = 1;
  const Risk weak = RiskOf(scenario);
  EXPECT_NE(RiskText(weak).find("R + W <= N"), std::string::npos);
  Kv(scenario).replication.quorum.w = 2;
  const Risk overlaps = RiskOf(scenario);
  EXPECT_EQ(RiskText(overlaps).find("R + W <= N"), std::string::npos);
  EXPECT_EQ(overlaps.data_loss_causes & ~weak.data_loss_causes, 0u)
      << "it must be the safer one";
  EXPECT_NE(overlaps.data_loss_causes, weak.data_loss_causes);
}

TEST(DesignRisk, DependsOnClientReadAndWriteLevels) {
  Scenario scenario;
  scenario.workload.levels.write.kind = WriteLevelSpec::Kind::kLocal;
  EXPECT_EQ(
      RiskText(RiskOf(scenario)),
      "may lose acknowledged writes after any kind of fault, and may stop "
      "accepting writes while one node is down");
  scenario.workload.levels.write.kind = WriteLevelSpec::Kind::kDefault;
  scenario.workload.levels.read.kind = ReadLevelSpec::Kind::kLocal;
  EXPECT_EQ(RiskText(RiskOf(scenario)),
            "may return stale values even without a fault, and may stop "
            "accepting writes "
            "while one node is down");
}

TEST(FaultTolerance, TolerableNodeLossesDependOnTheDesign) {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 1u);
  scenario.cluster.nodes = 5;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 2u);
  Kv(scenario.cluster).groups = 4;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 1u) << "a group has three copies";
  Kv(scenario.cluster).groups = 1;
  Kv(scenario).replication.model = ReplicationModel::kPrimaryBackup;
  Kv(scenario).replication.primary_backup.ack = AckRule::kSync;
  Kv(scenario).replication.primary_backup.degrade = DegradeRule::kBlock;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 0u)
      << "writes wait for every node";
  Kv(scenario).replication.model = ReplicationModel::kSingle;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 0u);
}

// Every design that people choose between, and the sentence beside it.
struct Row {
  const char* name;
  std::function<void(Scenario*)> set;
  const char* text;
};

std::vector<Row> PrimaryBackups() {
  const auto ack = [](AckRule rule) {
    return
        [rule](Scenario* s) { Kv(*s).replication.primary_backup.ack = rule; };
  };
  return {
      {"sync", ack(AckRule::kSync),
       "may stop accepting writes while one node is down"},
      {"async", ack(AckRule::kAsync),
       "may lose acknowledged writes after any kind of fault, and may stop "
       "serving reads while one node is down"},
      {"semi-sync that goes on alone",
       [](Scenario* s) {
         Kv(*s).replication.primary_backup.ack = AckRule::kSemiSync;
         Kv(*s).replication.primary_backup.degrade = DegradeRule::kAsync;
       },
       "may lose acknowledged writes after any kind of fault, and may stop "
       "serving reads while one node is down"},
      {"semi-sync that goes on alone, and shows writes early",
       [](Scenario* s) {
         Kv(*s).replication.primary_backup.ack = AckRule::kSemiSync;
         Kv(*s).replication.primary_backup.degrade = DegradeRule::kAsync;
         Kv(*s).replication.primary_backup.visible = Visibility::kBeforeAck;
       },
       "may lose acknowledged writes after any kind of fault, and may stop "
       "serving reads while one node is down"},
      {"all replicas of a set that may shrink",
       [](Scenario* s) {
         Kv(*s).replication.primary_backup.degrade = DegradeRule::kShrink;
         s->workload.levels.write.kind = WriteLevelSpec::Kind::kAll;
       },
       "may lose acknowledged writes after a disk failure or an operator "
       "command"},
      {"copies in the page cache",
       [](Scenario* s) {
         Kv(*s).replication.primary_backup.acked_by = AckedBy::kRemoteWrite;
       },
       "may lose acknowledged writes after a power loss or a disk failure, "
       "and may stop accepting writes while one node is down"},
      {"reads at a primary that may be a former one",
       [](Scenario* s) {
         s->workload.levels.read.kind = ReadLevelSpec::Kind::kLeader;
       },
       "may return stale values after a network partition or clock skew, and "
       "may stop accepting writes while one node is down"},
  };
}

TEST(DesignRisk, IsDescribedForEachPrimaryBackupMode) {
  for (const Row& row : PrimaryBackups()) {
    Scenario scenario;
    Kv(scenario).replication.model = ReplicationModel::kPrimaryBackup;
    PrimaryBackupOptions& pb = Kv(scenario).replication.primary_backup;
    pb.failover = FailoverRule::kFenced;
    pb.degrade = DegradeRule::kBlock;
    row.set(&scenario);
    EXPECT_EQ(RiskText(RiskOf(scenario)), row.text) << row.name;
  }
}

TEST(DesignRisk, PrimaryWithoutFailoverIsASinglePointOfFailure) {
  Scenario scenario;
  PrimaryBackupOptions& pb = Kv(scenario).replication.primary_backup;
  pb.ack = AckRule::kSemiSync;
  EXPECT_FALSE(RiskOf(scenario).has_spof_for_writes);
  for (const auto rule : {FailoverRule::kNone, FailoverRule::kScripted}) {
    pb.failover = rule;
    EXPECT_TRUE(RiskOf(scenario).has_spof_for_writes);
  }
}

TEST(DesignRisk, ComparisonListsOnlyRisksThatDiffer) {
  Scenario synced;
  Kv(synced).replication.model = ReplicationModel::kSingle;
  synced.cluster.nodes = 1;
  Scenario unsynced = synced;
  Kv(unsynced).wal.sync = SyncPolicy::kNone;
  ASSERT_NE(RiskText(RiskOf(synced)), "") << "it has only one disk";
  const std::vector<Risk> risks = RisksOf({synced, unsynced});
  EXPECT_EQ(RiskText(risks[0]), "");
  EXPECT_NE(RiskText(risks[1]).find("a power loss"), std::string::npos);
  EXPECT_EQ(RiskText(risks[1]).find("disk"), std::string::npos);
}

// A fault in the plan must not change the answer: it is about all faults.
TEST(DesignRisk, DoesNotDependOnTheFaultsOfTheScenario) {
  for (const ReplicationModel model : AllModels()) {
    Scenario scenario;
    Kv(scenario).replication.model = model;
    DesignOf(model).AdaptScenario(&scenario);
    const Risk calm = RiskOf(scenario);
    FaultSpec fault;
    fault.id = "power";
    fault.kind = FaultKind::kPowerLoss;
    scenario.faults.timeline = {fault};
    EXPECT_EQ(RiskOf(scenario).data_loss_causes, calm.data_loss_causes);
    EXPECT_EQ(RiskOf(scenario).stale_read_causes, calm.stale_read_causes);
  }
}

// What the table of expectations allows for a fault is part of the risk, so
// that advice never promises more than the verdict of a run.
TEST(DesignRisk, IncludesEveryDataLossThatTheChecksAllow) {
  for (const ReplicationModel model : AllModels()) {
    Scenario scenario;
    Kv(scenario).replication.model = model;
    DesignOf(model).AdaptScenario(&scenario);
    for (std::size_t i = 0; i < kFaultKindCount; ++i) {
      const auto kind = FaultKind(i);
      if ((AllowedViolations(scenario, {kind}) & kDur) == 0) continue;
      const std::uint32_t none = 1u << std::uint32_t(FaultClass::kNone);
      const std::uint32_t bit = 1u << std::uint32_t(InfoOf(kind).fault_class);
      EXPECT_NE(RiskOf(scenario).data_loss_causes & (bit | none), 0u)
          << InfoOf(kind).name;
    }
  }
}

TEST(FaultTolerance, TolerableNodeLossesDependOnQuorumSizes) {
  Scenario scenario = LwwQuorum();
  QuorumOptions& quorum = Kv(scenario).replication.quorum;
  scenario.cluster.nodes = 5;
  quorum.n = 5;
  quorum.w = quorum.r = 3;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 2u);
  quorum.w = 5;
  quorum.r = 1;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 0u) << "a write asks all five";
  quorum.w = 1;
  quorum.r = 2;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 4u);
  quorum.n = 3;
  quorum.w = 2;
  quorum.sloppy = true;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 3u)
      << "any two nodes take a write";
  quorum.versions = VersionScheme::kKeepSiblings;
  EXPECT_EQ(ToleratedNodeFailures(scenario), 1u)
      << "a write reads from two owners";
}

}  // namespace
}  // namespace wringer::sim
