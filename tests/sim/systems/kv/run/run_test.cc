// A run from boot to the last look.
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/systems/kv/run/kv_result.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/workload/script_ids.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

TEST(RunTest, HealthyClusterServesRequestsAndConverges) {
  const RunResult result = MustRun(Small());
  ExpectHealthy(result);
  EXPECT_GT(result.metrics.operations.ok, 100u);
  EXPECT_EQ(result.metrics.operations.unknown, 0u);
  EXPECT_EQ(result.load_began, 0);
  EXPECT_EQ(result.load_ended, kSecond);
  EXPECT_GT(Kv(result).promises_checked, 0u);
  EXPECT_GT(Kv(result).entries_checked, 0u);
  const reports::FinalState& final_state = result.history.final_state();
  ASSERT_TRUE(final_state.recorded);
  ASSERT_EQ(final_state.replicas.size(), 3u);
  int authoritative = 0;
  for (const reports::FinalReplica& replica : final_state.replicas) {
    EXPECT_TRUE(replica.reachable);
    EXPECT_GT(replica.entries.size(), 0u);
    EXPECT_EQ(replica.applied, final_state.replicas[0].applied);
    authoritative += replica.authoritative;
  }
  EXPECT_EQ(authoritative, 1);
}

// The load is four times what the disks can sync. The queue must stay bounded,
// and the cluster must come to rest soon after the load.
TEST(RunTest, OverloadedPrimaryShedsLoad) {
  Scenario scenario = Small();
  scenario.run.length = 4 * kSecond;
  Kv(scenario).wal.sync = SyncPolicy::kEvery;
  scenario.disk.device = DiskDevice::kHdd7200;
  scenario.workload.pace.kind = PaceSpec::Kind::kOpen;
  scenario.workload.pace.per_second = 400;
  for (const bool protection : {false, true}) {
    Kv(scenario).overload.protection = protection;
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    const Mark refusal = protection ? Mark::kRequestShed : Mark::kWriteShed;
    std::uint64_t shed = 0;
    for (const auto& [mark, count] : result.marks) {
      if (mark == refusal) shed = count;
    }
    EXPECT_GT(shed, 0u);
  }
}

TEST(RunTest, HistoryRecordsIdsTimesAndLogPositions) {
  const RunResult result = MustRun(Small());
  for (const reports::Operation& op : result.history.ops()) {
    EXPECT_NE(op.op_id, 0u);
    if (op.outcome != reports::Outcome::kOk) continue;
    EXPECT_LT(op.call_seq, op.return_seq);
    EXPECT_LE(op.call_ns, op.return_ns);
    if (op.WriteAcknowledged()) {
      EXPECT_NE(op.log_position.index, 0u);
    }
  }
}

TEST(RunTest, PendingOperationsAtTheEndCountAsUnknown) {
  Scenario scenario = Small();
  scenario.workload.clients = 64;
  RunOptions options;
  options.until = 500 * kMillisecond;
  const RunResult result = MustRun(scenario, options);
  const WorkloadCounts& counts = result.metrics.operations;
  EXPECT_GT(counts.unknown, 0u);
  EXPECT_EQ(counts.called, counts.ok + counts.failed + counts.unknown);
}

TEST(RunTest, FinalReadsMatchTheAuthoritativeReplica) {
  const RunResult result = MustRun(Small());
  const reports::FinalReplica* authority = nullptr;
  for (const auto& replica : result.history.final_state().replicas) {
    if (replica.authoritative) authority = &replica;
  }
  ASSERT_NE(authority, nullptr);
  std::size_t compared = 0;
  for (const reports::Operation& op : result.history.ops()) {
    if (op.client != 5 || op.outcome != reports::Outcome::kOk) continue;
    for (const reports::FinalEntry& entry : authority->entries) {
      if (entry.key != op.key) continue;
      EXPECT_EQ(entry.tag, op.observed_tag);
      EXPECT_EQ(entry.found, op.found);
      if (op.found) {
        EXPECT_EQ(entry.digest, op.observed_digest);
      }
      ++compared;
    }
  }
  EXPECT_GT(compared, 10u);
}

TEST(RunTest, PreloadedKeysAreThereBeforeTheScenarioStarts) {
  Scenario scenario = Small();
  scenario.workload.preload = true;
  scenario.workload.mix = {.get = 1, .put = 0, .del = 0, .cas = 0};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_GT(result.load_began, 0);
  for (const reports::Operation& op : result.history.ops()) {
    if (op.kind == reports::OpKind::kGet &&
        op.outcome == reports::Outcome::kOk) {
      EXPECT_TRUE(op.found);
    }
  }
}

TEST(RunTest, WorkloadStopsAtTheOperationLimit) {
  Scenario scenario = Small();
  scenario.workload.operations = 10;
  scenario.workload.final_reads = false;
  const RunResult result = MustRun(scenario);
  EXPECT_EQ(result.metrics.operations.called, 10u);
}

TEST(RunTest, OpenLoopWorkloadKeepsItsRequestRate) {
  Scenario scenario = Small();
  scenario.workload.pace.kind = PaceSpec::Kind::kOpen;
  scenario.workload.pace.per_second = 500;
  scenario.workload.final_reads = false;
  const RunResult result = MustRun(scenario);
  EXPECT_NEAR(double(result.metrics.operations.called), 500, 80);
}

TEST(RunTest, StopsAtTheEventLimit) {
  Scenario scenario = Small();
  scenario.run.limits.events = 1000;
  const RunResult result = MustRun(scenario);
  EXPECT_EQ(result.end_reason, RunEnd::kEventLimit);
  EXPECT_EQ(result.events, 1000u);
}

TEST(RunTest, SingleNodeAndPrimaryBackupServeRequests) {
  for (const ReplicationModel model :
       {ReplicationModel::kSingle, ReplicationModel::kPrimaryBackup}) {
    Scenario scenario = Small();
    Kv(scenario).replication.model = model;
    if (model == ReplicationModel::kSingle) scenario.cluster.nodes = 1;
    SCOPED_TRACE(std::string(NameOf(model)));
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    EXPECT_GT(result.metrics.operations.ok, 100u);
  }
}

// The history lacks these writes, so the test looks for them in the trace.
TEST(Run, FinalPhaseWritesEveryKey) {
  const Scenario scenario = Small();
  std::set<std::string> done;
  RunOptions options;
  options.trace_filter.components = {env::Component::kClient};
  options.trace_sink = [&done](const TraceLine& line) {
    if (line.event_name != "op.done") return;
    done.emplace(line.detail.substr(0, line.detail.find(" attempts=")));
  };
  ExpectHealthy(MustRun(scenario, options));
  for (std::uint64_t key = 0; key < scenario.workload.keys.count; ++key) {
    const OpId op = ScriptOpId(kLastWriteIds, key);
    EXPECT_TRUE(done.contains(absl::StrCat("op=", op.value(), " ok"))) << key;
  }
}

// A leaderless cluster has no log that shows what was lost. So a write counts
// as lost if no replica has it in its store.
TEST(Run, LeaderlessWriteOnNoReplicaIsReportedAsLost) {
  Scenario scenario = Small();
  Kv(scenario).replication.model = ReplicationModel::kQuorum;
  Kv(scenario).wal.sync = SyncPolicy::kNone;
  scenario.workload.mix = {.get = 0, .put = 1};
  scenario.faults.timeline = {At("all", FaultKind::kPowerLoss, kSecond / 2,
                                 {Target::Of(Role::kAll)}, 50 * kMillisecond)};
  scenario.faults.timeline[0].keep = 0;
  EXPECT_FALSE(Kv(MustRun(scenario)).writes_lost_from_replicas->empty());
  Kv(scenario).wal.sync = SyncPolicy::kGroup;
  EXPECT_TRUE(Kv(MustRun(scenario)).writes_lost_from_replicas->empty());
}

}  // namespace
}  // namespace wringer::sim
