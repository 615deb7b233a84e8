// Faults in a simulated cluster: each has an effect, ends, and leaves nothing
// behind.
#include <algorithm>
#include <utility>

#include "engine/base/marks.h"
#include "sim/systems/kv/run/kv_result.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

constexpr Nanos kFaultAt = 300 * kMillisecond;
constexpr Nanos kFaultFor = 300 * kMillisecond;

Scenario With(FaultSpec fault) {
  Scenario scenario = Small();
  scenario.run.length = 2 * kSecond;
  scenario.run.limits.events = 200'000;
  // The workload's strong reads need this if the model is "quorum".
  Kv(scenario).replication.quorum.versions = VersionScheme::kAbd;
  scenario.faults.timeline = {std::move(fault)};
  return scenario;
}

FaultSpec Sample(FaultKind kind) {
  FaultSpec fault =
      At("f", kind, kFaultAt, {Target::Node(NodeId(2))}, kFaultFor);
  fault.by = -400 * kMillisecond;
  fault.rate = 500;
  fault.keep = 0;
  fault.factor = 20;
  fault.on.sync = true;
  fault.writes = 0;
  if (kind == FaultKind::kPartition) {
    fault.nodes.clear();
    fault.partition.shape = PartitionShape::kIsolate;
    fault.partition.isolate = {Target::Of(Role::kLeader)};
  }
  if (kind == FaultKind::kLink) {
    fault.nodes.clear();
    fault.link.from = {Target::Of(Role::kLeader)};
    fault.link.to = {Target::Of(Role::kOthers)};
    fault.link.delay = {kMillisecond, 2 * kMillisecond, 0};
  }
  return fault;
}

class ClusterFault : public testing::TestWithParam<FaultKind> {};

TEST_P(ClusterFault, TakesEffectAndClusterSurvives) {
  const RunResult result = MustRun(With(Sample(GetParam())));
  for (const OracleViolation& f : result.findings) {
    ADD_FAILURE() << NodeName(f.node) << " " << f.rule << ": " << f.text;
  }
  for (const std::string& defect : result.calls_from_down_nodes)
    ADD_FAILURE() << defect;
  const LedgerEntry& entry = result.ledger.entries()[0];
  EXPECT_EQ(entry.verdict(), FaultVerdict::kEffective);
  EXPECT_NE(entry.effect.text, "");
  EXPECT_GE(entry.ended_at, entry.fired_at);
  ASSERT_EQ(result.history.faults().size(), 1u);
  EXPECT_TRUE(result.history.faults()[0].effective);
  EXPECT_GT(result.metrics.operations.ok, 50u);
}

TEST_P(ClusterFault, DisabledFaultIsReportedAsHavingNoEffect) {
  RunOptions options;
  options.disabled_fault_kind = GetParam();
  const RunResult result = MustRun(With(Sample(GetParam())), options);
  EXPECT_EQ(result.ledger.KindsWithoutEffect(),
            std::vector<FaultKind>{GetParam()});
}

std::string KindName(const testing::TestParamInfo<FaultKind>& info) {
  std::string name(NameOf(info.param));
  for (char& c : name) {
    if (c == '-') c = '_';
  }
  return name;
}

INSTANTIATE_TEST_SUITE_P(
    Kinds, ClusterFault,
    testing::Values(FaultKind::kCrash, FaultKind::kPowerLoss, FaultKind::kPause,
                    FaultKind::kWipe, FaultKind::kPartition, FaultKind::kLink,
                    FaultKind::kClockStep, FaultKind::kClockDrift,
                    FaultKind::kClockFreeze, FaultKind::kDiskFull,
                    FaultKind::kIoError, FaultKind::kIoHang,
                    FaultKind::kSlowDisk, FaultKind::kSlowCpu,
                    FaultKind::kBitRot, FaultKind::kLostWrite,
                    FaultKind::kOsCrash, FaultKind::kBadSector,
                    FaultKind::kIgnoredSync, FaultKind::kOldDisk,
                    FaultKind::kForeignDisk, FaultKind::kConfig),
    KindName);

TEST(ClusterFaults, TheLeaderCrashesAndAnotherTakesOver) {
  const RunResult result = MustRun(
      With(At("f", FaultKind::kCrash, kFaultAt, {Target::Of(Role::kLeader)})));
  ExpectHealthy(result);
  EXPECT_EQ(result.ledger.entries()[0].target, "n1");
  std::vector<std::string> leaders;
  for (const reports::NodeEvent& event : result.history.node_events()) {
    if (event.kind != reports::NodeEventKind::kLeader) continue;
    leaders.push_back(std::string(result.history.name(event.node)));
  }
  ASSERT_GE(leaders.size(), 2u);
  EXPECT_EQ(leaders[0], "n1");
  EXPECT_NE(leaders[1], "n1");
}

TEST(ClusterFaults, ClusterWidePowerLossKeepsAcknowledgedWrites) {
  FaultSpec fault = At("f", FaultKind::kPowerLoss, kFaultAt,
                       {Target::Of(Role::kAll)}, kFaultFor);
  fault.keep = 0;
  ExpectHealthy(MustRun(With(fault)));
}

// Without syncs, a crash of the process alone loses nothing on disk.
TEST(ClusterFaults, AnOsCrashLosesThePageCache) {
  std::vector<std::uint64_t> lost;
  for (const FaultKind kind : {FaultKind::kCrash, FaultKind::kOsCrash}) {
    Scenario scenario = With(Sample(kind));
    Kv(scenario).wal.sync = SyncPolicy::kNone;
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    lost.push_back(result.ledger.entries()[0].effect.lost_on_disk);
  }
  EXPECT_EQ(lost[0], 0u);
  EXPECT_GT(lost[1], 0u);
}

// All nodes lose power while their disks write. This also damages sectors
// beside the new bytes. Engines must not lose synced data by it.
TEST(ClusterFaults, TornWritesDoNotLoseAcknowledgedData) {
  for (const char* engine : {"memory", "lsm", "btree", "sqlite"}) {
    FaultSpec fault =
        At("f", FaultKind::kPowerLoss, 0, {Target::Of(Role::kAll)}, kFaultFor);
    fault.trigger.kind = FaultTrigger::Kind::kEvent;
    fault.trigger.event = FaultEvent::kDiskWrite;
    fault.trigger.after = 20 * kMicrosecond;
    Scenario scenario = With(fault);
    scenario.disk.device = DiskDevice::kSataSsd;
    scenario.disk.torn_garbage = 500'000;
    scenario.disk.neighbour_damage = true;
    Kv(scenario).storage.engine = engine;
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
      SCOPED_TRACE(testing::Message() << engine << ", seed " << seed);
      scenario.faults.timeline[0].trigger.count = 50 + 7 * seed;
      RunOptions options;
      options.seed = seed;
      ExpectHealthy(MustRun(scenario, options));
    }
  }
}

TEST(ClusterFaults, NodeRefusesToStartOnAnotherNodesDisk) {
  for (const ReplicationModel model :
       {ReplicationModel::kRaft, ReplicationModel::kPrimaryBackup,
        ReplicationModel::kQuorum}) {
    SCOPED_TRACE(std::string(NameOf(model)));
    Scenario scenario = With(Sample(FaultKind::kForeignDisk));
    Kv(scenario).replication.model = model;
    if (model != ReplicationModel::kPrimaryBackup) {
      scenario.cluster.config_service = ConfigServiceKind::kNone;
    }
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    ASSERT_EQ(result.halts.size(), 1u);
    EXPECT_NE(result.halts[0].message.find("belongs to n1, but this is n2"),
              std::string::npos)
        << result.halts[0].message;
  }
}

// A fault on n2 that lasts kFaultFor.
FaultSpec OnN2(std::string id, FaultKind kind, Nanos at) {
  FaultSpec fault = Sample(kind);
  fault.id = std::move(id);
  fault.trigger.at = at;
  return fault;
}

RunResult RunHealthy(std::vector<FaultSpec> timeline) {
  Scenario scenario = With({});
  scenario.faults.timeline = std::move(timeline);
  RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  return result;
}

TEST(ClusterFaults, DiskSwapIsSkippedIfEitherNodeHasNoData) {
  const auto masked = [](const FaultSpec& fault) {
    return RunHealthy({fault}).ledger.entries()[0].effect.mask_reason;
  };
  EXPECT_EQ(masked(OnN2("f", FaultKind::kForeignDisk, 0)),
            "n2 would find no data for its groups on that disk");
  FaultSpec config = Sample(FaultKind::kForeignDisk);
  config.nodes = {Target::Of(Role::kConfig)};
  EXPECT_EQ(masked(config), "m1 has no disk");
}

TEST(ClusterFaults, DiskSwapIsSkippedIfReplicaGroupsDiffer) {
  FaultSpec fault = At("f", FaultKind::kForeignDisk, kFaultAt,
                       {Target::Node(NodeId(1))}, kFaultFor);
  fault.disk_of = NodeId(4);
  Scenario scenario = With(fault);
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  scenario.cluster.nodes = 5;
  Kv(scenario.cluster).groups = 3;
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_EQ(result.ledger.entries()[0].verdict(), FaultVerdict::kMasked);
}

TEST(ClusterFaults, DiskFaultsAreSkippedWhileADiskIsSwapped) {
  for (const FaultKind kind :
       {FaultKind::kForeignDisk, FaultKind::kWipe, FaultKind::kOldDisk}) {
    const RunResult result =
        RunHealthy({Sample(FaultKind::kForeignDisk),
                    OnN2("g", kind, kFaultAt + kFaultFor / 2)});
    EXPECT_EQ(result.ledger.Find("g")->effect.mask_reason,
              "n2 had the disk of another node");
  }
}

TEST(ClusterFaults, APowerLossOrOsCrashAfterACrashLosesThePageCache) {
  for (const FaultKind kind : {FaultKind::kPowerLoss, FaultKind::kOsCrash}) {
    Scenario scenario = With(Sample(FaultKind::kCrash));
    scenario.faults.timeline.push_back(
        OnN2("g", kind, kFaultAt + kMillisecond));
    Kv(scenario).wal.sync = SyncPolicy::kNone;
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    EXPECT_GT(result.ledger.Find("g")->effect.lost_on_disk, 0u);
  }
}

Scenario With(FaultSpec fault, ReplicationModel model) {
  Scenario scenario = With(std::move(fault));
  Kv(scenario).replication.model = model;
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  return scenario;
}

TEST(ClusterFaults, ConvergenceCheckWaitsForDelayedMessages) {
  FaultSpec fault = Sample(FaultKind::kLink);
  fault.link.delay = {20 * kSecond, 20 * kSecond, 0};
  fault.link.from = {Target::Of(Role::kAll)};
  fault.link.to = {Target::Node(NodeId(2))};
  ExpectHealthy(MustRun(With(fault, ReplicationModel::kRaft)));
}

// The crash causes a term that the restored group then uses again.
TEST(ClusterFaults, OldBackupLosesDataOnlyIfRestoredOnAllReplicas) {
  for (const Role role : {Role::kAll, Role::kFollowers}) {
    Scenario scenario = With(At("f", FaultKind::kOldDisk, 590 * kMillisecond,
                                {Target::Of(role)}, kSecond),
                             ReplicationModel::kRaft);
    scenario.faults.timeline.push_back(
        At("g", FaultKind::kCrash, 600 * kMillisecond,
           {Target::Of(Role::kLeader)}, 100 * kMillisecond));
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    EXPECT_EQ(result.ledger.Find("f")->effect.silent_losses > 0,
              role == Role::kAll);
  }
}

TEST(ClusterFaults, ANodeWipedRightAfterItsFirstWriteRebuildsItsData) {
  FaultSpec fault =
      At("f", FaultKind::kWipe, 0, {Target::Of(Role::kAny)}, kMillisecond);
  fault.trigger.kind = FaultTrigger::Kind::kEvent;
  fault.trigger.event = FaultEvent::kWriteAcked;
  Scenario scenario = With(fault, ReplicationModel::kQuorum);
  scenario.workload.preload = true;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    RunOptions options;
    options.seed = seed;
    ExpectHealthy(MustRun(scenario, options));
  }
}

TEST(ClusterFaults, FollowerFaultIsSkippedInALeaderlessCluster) {
  const RunResult result = MustRun(
      With(At("f", FaultKind::kCrash, kFaultAt, {Target::Of(Role::kFollowers)}),
           ReplicationModel::kQuorum));
  EXPECT_EQ(result.ledger.entries()[0].effect.mask_reason,
            "no node has that role");
}

TEST(ClusterFaults, RestartedFollowerFiresRoleTriggerAgain) {
  FaultSpec fault =
      At("g", FaultKind::kPause, 0, {Target::Node(NodeId(3))}, kMillisecond);
  fault.trigger.kind = FaultTrigger::Kind::kRole;
  fault.trigger.role = Role::kFollowers;
  fault.trigger.node = Target::Node(NodeId(2));
  fault.trigger.count = 2;
  const RunResult result = RunHealthy({Sample(FaultKind::kCrash), fault});
  EXPECT_GE(result.ledger.Find("g")->fired_at, kFaultAt + kFaultFor);
}

TEST(ClusterFaults, LeaderChangeInAnyGroupCanTriggerAFault) {
  FaultSpec fault = OnN2("f", FaultKind::kClockStep, 0);
  fault.trigger.kind = FaultTrigger::Kind::kEvent;
  fault.trigger.event = FaultEvent::kLeaderChanged;
  fault.trigger.count = 4;  // three groups and the directory
  Scenario scenario = With(fault, ReplicationModel::kRaft);
  Kv(scenario.cluster).groups = 3;
  EXPECT_TRUE(MustRun(scenario).ledger.entries()[0].fired);
}

TEST(ClusterFaults, ACrashEndsAPause) {
  FaultSpec crash =
      OnN2("crash", FaultKind::kCrash, kFaultAt + 50 * kMillisecond);
  crash.duration = NanosRange{kMillisecond, kMillisecond};
  const RunResult result = RunHealthy(
      {Sample(FaultKind::kPause), crash,
       OnN2("again", FaultKind::kPause, kFaultAt + 100 * kMillisecond)});
  EXPECT_EQ(result.ledger.Find("f")->effect.text, "was paused for 50 ms");
  for (const reports::NodeEvent& event : result.history.node_events()) {
    if (event.kind != reports::NodeEventKind::kResumed) continue;
    EXPECT_EQ(event.ns, result.ledger.Find("again")->ended_at);
  }
}

TEST(ClusterFaults, OverlappingCpuSlowdownsKeepTheStrongerOne) {
  FaultSpec mild = OnN2("mild", FaultKind::kSlowCpu, kFaultAt + kMillisecond);
  mild.factor = 2;
  mild.duration = NanosRange{kMillisecond, kMillisecond};
  const FaultSpec severe = Sample(FaultKind::kSlowCpu);
  EXPECT_EQ(RunHealthy({severe, mild}).ledger.Find("f")->effect.count,
            RunHealthy({severe}).ledger.Find("f")->effect.count);
}

TEST(ClusterFaults, RunTerminatesIfRequestRateStaysZero) {
  Scenario scenario = Small();
  scenario.workload.changes = {{.at = kFaultAt, .load = 0}};
  scenario.workload.day.length = kSecond;
  ExpectHealthy(MustRun(scenario));
}

// When n2 was started again during the load.
std::vector<Nanos> StartsOfN2(const RunResult& result) {
  std::vector<Nanos> starts;
  for (const reports::NodeEvent& event : result.history.node_events()) {
    const bool own = result.history.name(event.node) == "n2";
    const bool up = event.kind == reports::NodeEventKind::kUp;
    const bool again = event.ns > kFaultAt && event.ns < result.load_ended;
    if (own && up && again) starts.push_back(event.ns);
  }
  return starts;
}

TEST(ClusterFaults, ASupervisorRestartsANodeThatHalted) {
  Scenario scenario = With(Sample(FaultKind::kIoError));
  scenario.cluster.restart_halted = 500 * kMillisecond;
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  ASSERT_EQ(result.halts.size(), 1u);
  const std::vector<Nanos> starts = StartsOfN2(result);
  ASSERT_EQ(starts.size(), 1u);
  EXPECT_GE(starts[0], kFaultAt + 500 * kMillisecond);
  scenario.cluster.restart_halted = 0;
  EXPECT_TRUE(StartsOfN2(MustRun(scenario)).empty());
}

TEST(ClusterFaults, NodeUpTriggerIgnoresTheFirstStart) {
  FaultSpec again = At("again", FaultKind::kPause, 0, {Target::Node(NodeId(3))},
                       50 * kMillisecond);
  again.trigger.kind = FaultTrigger::Kind::kEvent;
  again.trigger.event = FaultEvent::kNodeUp;
  Scenario scenario = With(again);
  EXPECT_FALSE(MustRun(scenario).ledger.entries()[0].fired);
  scenario.faults.timeline.push_back(Sample(FaultKind::kCrash));
  const RunResult result = MustRun(scenario);
  ASSERT_TRUE(result.ledger.entries()[0].fired);
  EXPECT_GE(result.ledger.entries()[0].fired_at, kFaultAt + kFaultFor);
}

TEST(ClusterFaults, AcknowledgedWriteCanTriggerAFault) {
  FaultSpec fault =
      At("f", FaultKind::kCrash, 0, {Target::Node(NodeId(3))}, kFaultFor);
  fault.trigger.kind = FaultTrigger::Kind::kEvent;
  fault.trigger.event = FaultEvent::kWriteAcked;
  fault.trigger.count = 20;
  const RunResult result = MustRun(With(fault));
  EXPECT_EQ(result.ledger.entries()[0].verdict(), FaultVerdict::kEffective);
  std::uint64_t acked = 0;
  for (const reports::Operation& op : result.history.ops()) {
    acked += op.WriteAcknowledged() &&
             op.return_ns <= result.ledger.entries()[0].fired_at;
  }
  EXPECT_EQ(acked, 20u);
}

TEST(ClusterFaults, DiskSyncCanTriggerAFault) {
  FaultSpec fault =
      At("f", FaultKind::kPowerLoss, 0, {Target::Node(NodeId(2))}, kFaultFor);
  fault.trigger.kind = FaultTrigger::Kind::kEvent;
  fault.trigger.event = FaultEvent::kDiskSync;
  fault.trigger.node = Target::Node(NodeId(2));
  fault.trigger.count = 30;
  const RunResult result = MustRun(With(fault));
  ExpectHealthy(result);
  EXPECT_EQ(result.ledger.entries()[0].verdict(), FaultVerdict::kEffective);
}

// The first state loses nothing, and the last one loses most.
TEST(ClusterFaults, PowerLossCanSelectACrashStateByIndex) {
  FaultSpec fault =
      At("f", FaultKind::kPowerLoss, 0, {Target::Node(NodeId(2))}, kFaultFor);
  fault.trigger.kind = FaultTrigger::Kind::kEvent;
  fault.trigger.event = FaultEvent::kDiskChange;
  fault.trigger.node = Target::Node(NodeId(2));
  fault.trigger.count = 40;
  std::vector<std::uint64_t> lost;
  for (const std::uint64_t state : {1U, 64U}) {
    fault.state = state;
    const RunResult result = MustRun(With(fault));
    ExpectHealthy(result);
    const LedgerEntry& entry = result.ledger.entries()[0];
    EXPECT_EQ(entry.trigger_count, 40u);
    EXPECT_GT(entry.effect.crash_states, 1u);
    lost.push_back(entry.effect.lost_on_disk);
  }
  EXPECT_EQ(lost[0], 0u);
  EXPECT_GT(lost[1], 0u);
}

TEST(ClusterFaults, ClusterSurvivesRandomMixedFaults) {
  Scenario scenario = Small();
  scenario.run.length = 4 * kSecond;
  scenario.run.settle = 20 * kSecond;
  RandomFaultsSpec random;
  random.gap = {100 * kMillisecond, 800 * kMillisecond};
  random.crash.weight = 3;
  random.power_loss.weight = 3;
  random.pause.weight = 1;
  random.partition.weight = 3;
  random.link.weight = 2;
  random.clock_step.weight = 1;
  random.slow_disk.weight = 1;
  scenario.faults.random = random;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    RunOptions options;
    options.seed = seed;
    ExpectHealthy(MustRun(scenario, options));
  }
}

TEST(ClusterFaults, OverwrittenLostWriteCountsAsNoEffect) {
  FaultSpec fault = Sample(FaultKind::kLostWrite);
  fault.writes = 1;
  fault.files = FileClass::kWal;
  const RunResult result = MustRun(With(fault));
  ExpectHealthy(result);
  const LedgerEntry& entry = result.ledger.entries()[0];
  EXPECT_EQ(entry.verdict(), FaultVerdict::kMasked);
  EXPECT_EQ(entry.effect.mask_reason, "1 write lost, but later overwritten");
}

// Changes of names fail, or the file system turns read-only. The node then
// stops serving, and starts again when the fault ends.
TEST(ClusterFaults, SurvivesMetadataErrorsAndReadOnlyFileSystem) {
  for (IoCalls one : {IoCalls{.names = true}, IoCalls{.journal = true}}) {
    SCOPED_TRACE(one.names ? "names" : "journal");
    FaultSpec fault = Sample(FaultKind::kIoError);
    fault.on = one;
    fault.errors = 0;
    Scenario scenario = With(fault);
    Kv(scenario).wal.segment = 16 * kKiB;
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    const LedgerEntry& entry = result.ledger.entries()[0];
    EXPECT_EQ(entry.verdict(), FaultVerdict::kEffective);
    const bool read_only =
        entry.effect.text.find("read-only") != std::string::npos;
    EXPECT_EQ(read_only, one.journal) << entry.effect.text;
  }
}

// The disk of n2 loses pages of the storage engine, and then n2 loses power.
RunResult LosePagesOf(const std::string& engine, std::uint64_t seed) {
  FaultSpec lost = Sample(FaultKind::kLostWrite);
  lost.files = FileClass::kStorage;
  Scenario scenario = With(lost);
  scenario.faults.timeline.push_back(At("unplug", FaultKind::kPowerLoss,
                                        kFaultAt + kFaultFor * 9 / 10,
                                        lost.nodes, kFaultFor));
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  Kv(scenario).replication.raft.snapshot_every = 20;
  Kv(scenario).storage.engine = engine;
  Kv(scenario).storage.lsm.memtable_bytes = 2 * kKiB;
  Kv(scenario).storage.lsm.block_bytes = 512;
  Kv(scenario).storage.btree.page_bytes = 1 * kKiB;
  // Lost writes would hit the log of SQLite first in the mode `wal`, and SQLite
  // detects those.
  Kv(scenario).storage.sqlite.journal_mode =
      storage::sqlite::JournalMode::kDelete;
  scenario.workload.keys.count = 200;
  RunOptions options;
  options.seed = seed;
  return MustRun(scenario, options);
}

TEST(ClusterFaults, OwnEnginesNeverServeStaleDataAfterLostWrites) {
  for (const char* engine : {"memory", "lsm", "btree"}) {
    std::uint64_t effective = 0;
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
      SCOPED_TRACE(testing::Message() << engine << ", seed " << seed);
      const RunResult result = LosePagesOf(engine, seed);
      ExpectHealthy(result);
      effective +=
          result.ledger.entries()[0].verdict() == FaultVerdict::kEffective;
    }
    EXPECT_GT(effective, 0u) << engine;
  }
}

// SQLite does not detect the lost write and serves the old page. The oracles
// must report this; otherwise the test above would prove nothing.
TEST(ClusterFaults, OraclesDetectStaleSqlitePageAfterALostWrite) {
  std::size_t findings = 0;
  for (std::uint64_t seed = 1; seed <= 8 && findings == 0; ++seed) {
    findings = LosePagesOf("sqlite", seed).findings.size();
  }
  EXPECT_GT(findings, 0u);
}

// Four sectors of one disk cannot be read, and then the node starts again.
RunResult BreakSectorsOf(const std::string& engine, FileClass files,
                         std::uint64_t seed) {
  Scenario scenario = With(Sample(FaultKind::kCrash));
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  Kv(scenario).replication.raft.snapshot_every = 20;
  Kv(scenario).storage.engine = engine;
  Kv(scenario).storage.lsm.memtable_bytes = 2 * kKiB;
  scenario.workload.keys.count = 200;
  for (const char* id : {"a", "b", "c", "d"}) {
    FaultSpec broken = Sample(FaultKind::kBadSector);
    broken.id = id;
    broken.files = files;
    broken.trigger.at = kFaultAt * 9 / 10;
    scenario.faults.timeline.push_back(std::move(broken));
  }
  RunOptions options;
  options.seed = seed;
  return MustRun(scenario, options);
}

TEST(ClusterFaults, BadSectorsNeverCauseWrongResults) {
  for (const char* engine : {"memory", "lsm", "btree", "sqlite"}) {
    for (const FileClass files : {FileClass::kStorage, FileClass::kWal}) {
      for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        SCOPED_TRACE(testing::Message()
                     << engine << " " << NameOf(files) << ", seed " << seed);
        const RunResult result = BreakSectorsOf(engine, files, seed);
        for (const OracleViolation& f : result.findings) {
          ADD_FAILURE() << NodeName(f.node) << " " << f.rule << ": " << f.text;
        }
        for (const std::string& defect : result.calls_from_down_nodes) {
          ADD_FAILURE() << defect;
        }
        EXPECT_EQ(result.ledger.entries()[1].verdict(),
                  FaultVerdict::kEffective);
      }
    }
  }
}

// Reads of the disk of n2 return the bytes of other places while it starts
// again.
RunResult MisdirectReadsOf(const std::string& engine, std::uint64_t reads,
                           bool sticky, std::uint64_t seed) {
  FaultSpec fault = Sample(FaultKind::kMisdirectedRead);
  fault.reads = reads;
  fault.sticky = sticky;
  fault.files = FileClass::kStorage;
  Scenario scenario = With(fault);
  scenario.faults.timeline.push_back(At("unplug", FaultKind::kPowerLoss,
                                        kFaultAt + kFaultFor / 2, fault.nodes,
                                        kFaultFor / 6));
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  Kv(scenario).replication.raft.snapshot_every = 20;
  Kv(scenario).storage.engine = engine;
  Kv(scenario).storage.lsm.memtable_bytes = 2 * kKiB;
  Kv(scenario).storage.scrub = 16 * kMiB;
  scenario.workload.keys.count = 200;
  RunOptions options;
  options.seed = seed;
  return MustRun(scenario, options);
}

TEST(ClusterFaults, MisdirectedReadsNeverCauseWrongResults) {
  for (const char* engine : {"memory", "lsm", "btree", "sqlite"}) {
    std::uint64_t effective = 0;
    for (const auto& [reads, sticky] :
         {std::pair(1U, false), std::pair(3U, true), std::pair(0U, false)}) {
      for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        SCOPED_TRACE(testing::Message()
                     << engine << ", " << reads << (sticky ? " sticky" : "")
                     << " reads, seed " << seed);
        const RunResult result = MisdirectReadsOf(engine, reads, sticky, seed);
        ExpectHealthy(result);
        effective +=
            result.ledger.entries()[0].verdict() == FaultVerdict::kEffective;
      }
    }
    EXPECT_GT(effective, 6u) << engine;
  }
}

// A second read is right, so the node keeps its data. Where a place stays
// wrong, the node sets its data aside and gets it from the others.
TEST(ClusterFaults, OnlyPersistentMisdirectedReadsForceARebuild) {
  for (const bool sticky : {false, true}) {
    int effective = 0;
    int set_aside = 0;
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
      const RunResult result = MisdirectReadsOf("btree", 1, sticky, seed);
      ExpectHealthy(result);
      effective += result.ledger.entries()[0].effect.count > 0;
      set_aside += std::any_of(
          result.marks.begin(), result.marks.end(), [](const auto& mark) {
            return mark.first == Mark::kDamagedStateSetAside;
          });
    }
    EXPECT_GT(effective, 0);
    EXPECT_EQ(set_aside > 0, sticky);
  }
}

// The promise oracle detects this planted bug of the WAL without any fault, by
// a recovery of the durable image.
TEST(ClusterFaults, AckBeforeSyncIsDetectedWithoutAnyFault) {
#ifndef WR_MUTANTS_ENABLED
  GTEST_SKIP() << "planted bugs are not compiled in";
#endif
  Scenario scenario = Small();
  const RunResult healthy = MustRun(scenario);
  ExpectHealthy(healthy);
  EXPECT_GT(Kv(healthy).shadow_recoveries, 5u);
  scenario.mutants = {Mutant::kWalAckBeforeSync};
  const RunResult result = MustRun(scenario);
  ASSERT_FALSE(result.findings.empty());
  EXPECT_EQ(result.findings[0].rule, "promise");
  EXPECT_NE(result.findings[0].text.find("would not survive a power loss"),
            std::string::npos);
}

// The promise oracle also detects the bug at the next boot after a power loss.
TEST(ClusterFaults, AckBeforeSyncIsDetectedAfterPowerLoss) {
#ifndef WR_MUTANTS_ENABLED
  GTEST_SKIP() << "planted bugs are not compiled in";
#endif
  FaultSpec fault = At("f", FaultKind::kPowerLoss, kFaultAt,
                       {Target::Of(Role::kAll)}, kFaultFor);
  fault.keep = 0;
  Scenario scenario = With(fault);
  scenario.mutants = {Mutant::kWalAckBeforeSync};
  // With this device a sync takes so long that the power can fail during it.
  scenario.disk.device = DiskDevice::kSataSsd;
  bool caught = false;
  std::string texts;
  for (std::uint64_t seed = 1; seed <= 10 && !caught; ++seed) {
    RunOptions options;
    options.seed = seed;
    const RunResult result = MustRun(scenario, options);
    for (const OracleViolation& f : result.findings) {
      texts += f.text + "\n";
      caught |= f.rule == "promise" &&
                f.text.find("but restarted") != std::string::npos;
    }
  }
  EXPECT_TRUE(caught) << texts;
}

FaultSpec MembershipChangeAt(const char* id, MembershipAction action,
                             std::uint32_t node, Nanos at) {
  FaultSpec change =
      At(id, FaultKind::kMembership, at, {Target::Node(NodeId(node))});
  change.membership_action = action;
  return change;
}

// A change of members does not affect nodes that it does not name. A change
// that the leader refuses counts as a fault without effect.
TEST(ClusterFaults, MembershipChangeAffectsOnlyTheNamedNodes) {
  Scenario scenario = Small();
  scenario.cluster.nodes = 5;
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.run.length = 2 * kSecond;
  using Action = MembershipAction;
  scenario.faults.timeline = {
      MembershipChangeAt("remove", Action::kRemove, 5, 600 * kMillisecond),
      MembershipChangeAt("learn", Action::kAddLearner, 4, 800 * kMillisecond),
      MembershipChangeAt("again", Action::kAddLearner, 4, 1000 * kMillisecond),
      MembershipChangeAt("add", Action::kAdd, 5, 1200 * kMillisecond)};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  const auto& entries = result.ledger.entries();
  ASSERT_EQ(entries.size(), 4u);
  for (const LedgerEntry& entry : entries) {
    const bool refused = entry.fault.id == "again";
    EXPECT_EQ(entry.verdict(),
              refused ? FaultVerdict::kMasked : FaultVerdict::kEffective)
        << entry.fault.id << ": " << entry.effect.text
        << entry.effect.mask_reason;
    if (entry.fault.id == "add") {
      EXPECT_NE(entry.effect.text.find("voters n1 n2 n3 n5, learners n4"),
                std::string::npos)
          << entry.effect.text;
    }
  }
}

}  // namespace
}  // namespace wringer::sim
