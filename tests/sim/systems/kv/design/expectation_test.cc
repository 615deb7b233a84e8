#include "sim/systems/kv/design/expectation.h"

#include <utility>

#include "gtest/gtest.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

Scenario LeaseReads() {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.workload.levels.read.kind = ReadLevelSpec::Kind::kLease;
  return scenario;
}

TEST(DesignGuarantees, LeaseReadsToleratePausesAndClockSteps) {
  const Scenario scenario = LeaseReads();
  EXPECT_EQ(ExpectationNames(scenario), "raft, lease reads");
  for (const FaultKind kind :
       {FaultKind::kPause, FaultKind::kSlowDisk, FaultKind::kClockStep}) {
    EXPECT_EQ(AllowedViolations(scenario, {kind}), kNothing);
  }
}

TEST(DesignGuarantees, ExcessiveClockDriftMayBreakLeaseReads) {
  Scenario scenario = LeaseReads();
  FaultSpec drift;
  drift.kind = FaultKind::kClockDrift;
  drift.rate = 2 * std::int64_t{Kv(scenario).replication.raft.drift_bound};
  scenario.faults.timeline = {drift};
  EXPECT_NE(AllowedViolations(scenario, {FaultKind::kClockDrift}) & kLin, 0);
}

TEST(DesignGuarantees, FrozenClockMayBreakPrimaryLeaseReads) {
  Scenario scenario = LeaseReads();
  Kv(scenario).replication.model = ReplicationModel::kPrimaryBackup;
  Kv(scenario).replication.primary_backup.failover = FailoverRule::kFenced;
  FaultSpec freeze;
  freeze.kind = FaultKind::kClockFreeze;
  for (const auto& [ack, design] :
       {std::pair(AckRule::kSync, "primary-backup sync, lease reads"),
        std::pair(AckRule::kSemiSync, "semi-sync blocking, lease reads")}) {
    Kv(scenario).replication.primary_backup.ack = ack;
    scenario.faults.timeline.clear();
    EXPECT_EQ(ExpectationNames(scenario), design);
    EXPECT_EQ(AllowedViolations(scenario, {FaultKind::kPause}), kNothing);
    scenario.faults.timeline = {freeze};
    EXPECT_EQ(AllowedViolations(scenario, {FaultKind::kPause}), kNothing)
        << "the freeze has not fired";
    EXPECT_NE(AllowedViolations(scenario, {FaultKind::kClockFreeze}) & kLin, 0);
  }
}

TEST(DesignGuarantees, PauseMayBreakLeaderReadsWithoutALease) {
  Scenario scenario = LeaseReads();
  scenario.workload.levels.read.kind = ReadLevelSpec::Kind::kLeader;
  EXPECT_NE(AllowedViolations(scenario, {FaultKind::kPause}) & kLin, 0);
}

Scenario LastWriterWins() {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kQuorum;
  Kv(scenario).replication.quorum.versions = VersionScheme::kLastWriterWins;
  Kv(scenario).replication.quorum.repair = RepairRule::kBlocking;
  scenario.workload.levels.read.kind = ReadLevelSpec::Kind::kQuorum;
  return scenario;
}

TEST(DesignGuarantees, ClockSkewMayBreakLastWriterWins) {
  EXPECT_NE(AllowedViolations(LastWriterWins(), {}) & kLin, 0);
}

TEST(DesignGuarantees, ReadBeforeAckDesignMayLoseUnsyncedWrites) {
  Scenario scenario;
  PrimaryBackupOptions& pb = Kv(scenario).replication.primary_backup;
  pb.visible = Visibility::kBeforeAck;
  for (const auto failover : {FailoverRule::kFenced, FailoverRule::kUnfenced}) {
    pb.failover = failover;
    Kv(scenario).wal.sync = SyncPolicy::kGroup;
    EXPECT_EQ(AllowedViolations(scenario, {FaultKind::kPowerLoss}) & kDur, 0);
    Kv(scenario).wal.sync = SyncPolicy::kNone;
    EXPECT_NE(AllowedViolations(scenario, {FaultKind::kPowerLoss}) & kDur, 0);
    // The hazards of its own row apply as well.
    EXPECT_NE(AllowedViolations(scenario, {FaultKind::kCrash}) & kLin, 0);
  }
}

TEST(DesignGuarantees, AbdNeedsALargeEnoughWriteBackQuorum) {
  Scenario scenario = LastWriterWins();
  Kv(scenario).replication.quorum.versions = VersionScheme::kAbd;
  Kv(scenario).replication.quorum.r = 1;
  scenario.workload.levels.write.kind = WriteLevelSpec::Kind::kAll;
  Kv(scenario).replication.quorum.w = 3;
  EXPECT_EQ(ExpectationNames(scenario), "quorum, ABD versions");
  Kv(scenario).replication.quorum.w = 1;
  EXPECT_EQ(ExpectationNames(scenario), "quorum, ABD, late repair");
}

TEST(DesignGuarantees, LastWriterWinsIsLinearizableWithExactClocks) {
  Scenario scenario = LastWriterWins();
  scenario.clocks.offset = {0, 0};
  scenario.clocks.drift = {0, 0};
  EXPECT_EQ(
      AllowedViolations(scenario, {FaultKind::kPartition, FaultKind::kPause}),
      kNothing);
  EXPECT_NE(AllowedViolations(scenario, {FaultKind::kClockStep}) & kDur, 0);
  // After a restart the clock continues from its durable bound, which is
  // ahead.
  EXPECT_NE(AllowedViolations(scenario, {FaultKind::kCrash}) & kDur, 0);
}

}  // namespace
}  // namespace wringer::sim
