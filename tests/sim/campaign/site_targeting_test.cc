#include "sim/systems/kv/site_targeting.h"

#include "absl/algorithm/container.h"
#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "sim/harness/run.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/swarm.h"

namespace wringer::sim {
namespace {

// Three Raft nodes, and one fault that waits for `trigger`.
Scenario WithFault(const std::string& fault) {
  ParseResult parsed = ParseScenario(
      "format = 1\nname = \"aim\"\nrun.length = \"2s\"\nreplication.model = "
      "\"raft\"\n"
      "storage = { engine = \"lsm\", lsm = { memtable = \"4KiB\" } "
      "}\nworkload.clients = 2\n"
      "faults.timeline = [{ " +
          fault + " }]\n",
      "aim");
  EXPECT_TRUE(parsed.ok()) << Render(parsed.diagnostics);
  return *parsed.scenario;
}

constexpr char kAtUnreachableMark[] =
    R"(id = "swarm-moment-1", when = { mark = "quorum.rebuilt", count = 4 }, do = "crash", node = "n2", for = "50ms")";
constexpr char kStallOfNoFile[] =
    R"(id = "swarm-moment-1", when = { call = "fsync", file = "none" }, do = "stall", node = "same", for = "50ms")";

RunResult RunWithSeed(const Scenario& scenario, std::uint64_t seed) {
  RunOptions options;
  options.seed = seed;
  return Run(scenario, options).value();
}

TEST(FaultTargeting, FirstTargetedFaultFiresAtItsPlannedTime) {
  for (const char* const fault : {kAtUnreachableMark, kStallOfNoFile}) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
      Scenario scenario = WithFault(fault);
      RetargetToReachedSites(seed, 0, &scenario);
      ASSERT_TRUE(ParseScenario(DumpScenario(scenario), "aimed").ok());
      const RunResult result = RunWithSeed(scenario, seed);
      const LedgerEntry& entry = result.ledger.entries().front();
      EXPECT_TRUE(entry.fired) << fault << seed;
      EXPECT_EQ(entry.fired_at, scenario.faults.timeline[0].trigger.from);
    }
  }
}

TEST(FaultTargeting, PlantedBugDoesNotChangeTheFaultSchedule) {
  Scenario clean = WithFault(kAtUnreachableMark);
  Scenario planted = clean;
  planted.mutants = {Mutant::kWalAckBeforeSync};
  RetargetToReachedSites(3, 0, &clean);
  RetargetToReachedSites(3, 0, &planted);
  EXPECT_EQ(clean.faults, planted.faults);
}

TEST(FaultTargeting, LeavesUserWrittenFaultsUnchanged) {
  const Scenario stated = WithFault(
      R"(id = "mine", when = { mark = "wal.torn_tail" }, do = "crash", node = "n2")");
  Scenario aimed = stated;
  RetargetToReachedSites(1, 0, &aimed);
  EXPECT_EQ(aimed, stated);
}

// Only the fiber that makes the call waits, so the leader still leads.
TEST(StallFault, BlocksOneFsyncForTheFaultDuration) {
  const RunResult result = RunWithSeed(
      WithFault(
          R"(when = { call = "fsync", file = "log/wal/*", node = "leader", from = "1s" }, do = "stall", node = "same", for = "100ms")"),
      1);
  const LedgerEntry& entry = result.ledger.entries().front();
  EXPECT_EQ(entry.ended_at - entry.fired_at, 100 * kMillisecond);
  EXPECT_TRUE(entry.interrupted_call.starts_with("fsync log/wal/"))
      << entry.interrupted_call;
  EXPECT_TRUE(result.findings.empty());
}

TEST(StallFault, StalledWalFsyncDelaysWritesOnASingleNode) {
  Scenario scenario = WithFault(
      R"(when = { call = "fsync", file = "log/wal/*", from = "1s" }, do = "stall", node = "same", for = "100ms")");
  scenario.cluster.nodes = 1;
  const RunResult result = RunWithSeed(scenario, 1);
  EXPECT_TRUE(
      absl::c_any_of(result.history.ops(), [](const reports::Operation& op) {
        return op.call_ns > kSecond / 2 &&
               op.return_ns - op.call_ns >= 100 * kMillisecond;
      }));
}

TEST(LoadMetrics, SyncsPerWriteExcludeStartup) {
  Scenario scenario;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.workload.clients = 1;
  scenario.workload.pace.think_time = {20 * kMillisecond, 20 * kMillisecond};
  scenario.workload.mix = {.get = 0, .put = 1};
  const auto syncs_per_write = [&](Nanos length) {
    scenario.run.length = length;
    const LoadCounters load = RunWithSeed(scenario, 1).metrics.load;
    return double(load.syncs) / double(load.writes);
  };
  EXPECT_LT(syncs_per_write(600 * kMillisecond),
            1.15 * syncs_per_write(6 * kSecond));
}

}  // namespace
}  // namespace wringer::sim
