#include "sim/triage/materialise.h"

#include <string>

#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/swarm.h"
#include "sim/triage/shrink/settings_list.h"
#include "tests/source_path.h"

namespace wringer::sim {
namespace {

RunResult RunWhole(const Scenario& scenario, std::uint64_t seed) {
  RunOptions options;
  options.seed = seed;
  auto result = Run(scenario, options);
  EXPECT_TRUE(result.ok()) << result.status();
  return std::move(*result);
}

// The listed form of a run, as if it had been stored in a file.
Scenario Listed(const Scenario& scenario, const RunResult& drawn) {
  const Scenario listed = Materialise(scenario, drawn);
  const auto stored = ParseScenario(DumpScenario(listed), "dump");
  EXPECT_TRUE(stored.ok()) << Render(stored.diagnostics);
  return stored.scenario.value_or(listed);
}

void ExpectExact(const Scenario& scenario, std::uint64_t seed) {
  const RunResult drawn = RunWhole(scenario, seed);
  const RunResult again = RunWhole(Listed(scenario, drawn), seed);
  EXPECT_EQ(drawn.digest, again.digest) << "seed " << seed;
  EXPECT_EQ(drawn.events, again.events);
}

class EveryDesign : public testing::TestWithParam<const char*> {};

TEST_P(EveryDesign, ExplicitScriptReproducesTheRandomRun) {
  const auto parsed =
      LoadScenario(SourcePath("scenarios/") + GetParam() + ".toml");
  ASSERT_TRUE(parsed.ok());
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const RunResult drawn = RunWhole(*parsed.scenario, seed);
    const Scenario written = Listed(*parsed.scenario, drawn);
    EXPECT_GT(written.workload.script.size(), 100u);
    const RunResult again = RunWhole(written, seed);
    EXPECT_EQ(drawn.digest, again.digest) << GetParam() << " seed " << seed;
    EXPECT_EQ(drawn.events, again.events);
  }
}

INSTANTIATE_TEST_SUITE_P(Materialise, EveryDesign,
                         testing::Values("swarm/raft", "swarm/quorum",
                                         "swarm/primary_backup",
                                         "gallery/async-failover"),
                         [](const auto& row) {
                           std::string name = row.param;
                           for (char& c : name) {
                             if (c == '/' || c == '-') c = '_';
                           }
                           return name;
                         });

// One feature that a list must repeat exactly.
struct FeatureCase {
  const char* name;
  void (*add)(Scenario*);
};

FaultSpec FaultOn(const char* id, FaultKind kind, Nanos at, Target target) {
  FaultSpec fault;
  fault.id = id;
  fault.kind = kind;
  fault.trigger.at = at;
  fault.nodes = {target};
  fault.duration = NanosRange{150 * kMillisecond, 150 * kMillisecond};
  return fault;
}

constexpr FeatureCase kFeatures[] = {
    {"AnOpenLoop",
     [](Scenario* s) {
       s->workload.pace = {PaceSpec::Kind::kOpen, {0, 0}, 300};
     }},
    {"APauseOfClientsWhileOperationsAreDue",
     [](Scenario* s) {
       s->workload.pace = {PaceSpec::Kind::kOpen, {0, 0}, 300};
       s->faults.timeline = {FaultOn("quiet", FaultKind::kPause,
                                     200 * kMillisecond,
                                     Target::Of(Role::kClients))};
     }},
    {"Records", [](Scenario* s) { s->workload.records = true; }},
    {"LettersThatZstdCompresses",
     [](Scenario* s) {
       s->workload.values = {1000, 4000};
       Kv(*s).storage.engine = "lsm";
       Kv(*s).storage.lsm.compression = storage::lsm::Compression::kZstd;
       Kv(*s).storage.lsm.memtable_bytes = 16 * kKiB;
     }},
    {"PipelinesOfRedisCommands",
     [](Scenario* s) { s->workload.through = ClientPath::kResp; }},
    {"ClientsThatWaitForTheirFirstOperation",
     [](Scenario* s) {
       s->workload.pace.think_time = {100 * kMillisecond, 2 * kSecond};
     }},
    {"ALimitThatTheLoadDoesNotReach",
     [](Scenario* s) { s->workload.operations = 100'000; }},
    {"AFaultOnTheOldLeader",
     [](Scenario* s) {
       s->faults.timeline = {
           FaultOn("first", FaultKind::kCrash, 200 * kMillisecond,
                   Target::Of(Role::kLeader)),
           FaultOn("second", FaultKind::kCrash, 250 * kMillisecond,
                   Target::Of(Role::kOldLeader)),
           FaultOn("third", FaultKind::kPause, 700 * kMillisecond,
                   Target::Of(Role::kOldLeader))};
     }},
    {"ALinkBetweenDrawnNodes",
     [](Scenario* s) {
       FaultSpec fault;
       fault.id = "slow";
       fault.kind = FaultKind::kLink;
       fault.trigger.at = 200 * kMillisecond;
       fault.duration = NanosRange{300 * kMillisecond, 300 * kMillisecond};
       fault.link.between = {Target::Of(Role::kAny),
                             Target::Of(Role::kMinority)};
       fault.link.delay = {5 * kMillisecond, 9 * kMillisecond, 0};
       s->faults.timeline = {fault};
     }},
    {"APrimaryThatReachesOnlyTheConfigService",
     [](Scenario* s) {
       Kv(*s).replication.model = ReplicationModel::kPrimaryBackup;
       FaultSpec fault;
       fault.id = "cut";
       fault.kind = FaultKind::kPartition;
       fault.trigger.at = 200 * kMillisecond;
       fault.duration = NanosRange{300 * kMillisecond, 300 * kMillisecond};
       fault.partition.shape = PartitionShape::kIsolate;
       fault.partition.isolate = {Target::Of(Role::kLeader)};
       fault.partition.except = {Target::Of(Role::kConfig)};
       s->faults.timeline = {fault};
     }},
    {"ShardsOfSeveralGroups", [](Scenario* s) { Kv(s->cluster).groups = 3; }},
    {"AFaultOnANewLeaderOfOneOfSeveralGroups",
     [](Scenario* s) {
       Kv(s->cluster).groups = 3;
       FaultSpec fault =
           FaultOn("new", FaultKind::kCrash, 0, Target::Of(Role::kLeader));
       fault.trigger.kind = FaultTrigger::Kind::kEvent;
       fault.trigger.event = FaultEvent::kLeaderChanged;
       s->faults.timeline = {fault};
     }},
};

class EveryFeature : public testing::TestWithParam<FeatureCase> {};

TEST_P(EveryFeature, ExplicitScriptReproducesTheRandomRun) {
  Scenario scenario;
  scenario.run.length = 1 * kSecond;
  scenario.cluster.nodes = 5;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  GetParam().add(&scenario);
  for (std::uint64_t seed = 1; seed <= 2; ++seed) ExpectExact(scenario, seed);
}

INSTANTIATE_TEST_SUITE_P(Materialise, EveryFeature,
                         testing::ValuesIn(kFeatures),
                         [](const auto& row) { return row.param.name; });

TEST(Materialise, ExplicitScriptReproducesFuzzedRuns) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    const Scenario scenario = DrawSwarm(seed);
    const RunResult drawn = RunWhole(scenario, seed);
    const Scenario listed = Listed(scenario, drawn);
    const RunResult again = RunWhole(WithoutUnusedOptions(listed), seed);
    EXPECT_EQ(drawn.digest, again.digest) << "seed " << seed;
  }
}

TEST(Materialise, ConvertsRecoveryRelativeFaultTimesToAbsolute) {
  const ParseResult parsed = ParseScenario(R"(
name = "slow recovery"
run.length = "2s"
replication.model = "single"
cluster.nodes = 1
faults.timeline = [
  { at = "200ms", do = "crash", node = "n1", for = "500ms" },
  { at = "400ms", do = "pause", node = "n1", for = "10ms", service_clock = true },
  { at = "1900ms", do = "pause", node = "n1", for = "10ms", service_clock = true, optional = true },
])",
                                           "test");
  ASSERT_TRUE(parsed.ok()) << Render(parsed.diagnostics);
  const RunResult drawn = RunWhole(*parsed.scenario, 1);
  const Scenario listed = Listed(*parsed.scenario, drawn);
  ASSERT_EQ(listed.faults.timeline.size(), 2u);
  EXPECT_FALSE(listed.faults.timeline[1].trigger.service_clock);
  EXPECT_GT(listed.faults.timeline[1].trigger.at, 900 * kMillisecond);
  EXPECT_EQ(RunWhole(listed, 1).digest, drawn.digest);
}

TEST(Materialise, CanExpandRandomFaultsWithoutOperations) {
  const Scenario scenario = DrawSwarm(3);
  const Scenario listed = WithPlannedFaults(scenario, 3);
  EXPECT_FALSE(listed.faults.random);
  EXPECT_TRUE(listed.workload.script.empty());
  EXPECT_EQ(RunWhole(scenario, 3).digest, RunWhole(listed, 3).digest);
}

TEST(Materialise, RemovingAnOperationKeepsEarlierOnesUnchanged) {
  Scenario scenario;
  scenario.run.length = 500 * kMillisecond;
  const RunResult drawn = RunWhole(scenario, 5);
  Scenario written = Materialise(scenario, drawn);
  const std::size_t half = written.workload.script.size() / 2;
  const Nanos at = written.workload.script[half].at;
  written.workload.script.erase(written.workload.script.begin() +
                                static_cast<std::ptrdiff_t>(half));
  const RunResult again = RunWhole(written, 5);
  for (std::size_t i = 0; i < again.history.size(); ++i) {
    const reports::Operation& op =
        again.history.op(static_cast<reports::OpIndex>(i));
    if (op.call_ns >= at) break;
    EXPECT_EQ(op.op_id,
              drawn.history.op(static_cast<reports::OpIndex>(i)).op_id);
  }
}

}  // namespace
}  // namespace wringer::sim
