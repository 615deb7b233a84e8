// Tests which clusters are stuck after the load, and which are only slow.
#include "sim/systems/kv/run/settling.h"

#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

TEST(ConvergenceWait, SnapshotTransferCountsAsProgress) {
  const Backlog before{
      .executed_entries = 100, .snapshot_bytes = 5000, .completed_ops = 20};
  EXPECT_FALSE(MadeProgress(before, before));
  Backlog now = before;
  now.snapshot_bytes += 1000;
  EXPECT_TRUE(MadeProgress(before, now));
  EXPECT_TRUE(IsBusy(before, now));
}

// Every election adds an entry to the logs, so a few entries prove nothing.
TEST(ConvergenceWait, LogCatchUpCountsAsProgress) {
  const Backlog before{.executed_entries = 100, .logged_entries = 100};
  Backlog now = before;
  now.logged_entries += 10;
  EXPECT_FALSE(MadeProgress(before, now));
  now.logged_entries += 500;
  EXPECT_TRUE(MadeProgress(before, now));
  EXPECT_TRUE(IsBusy(before, now));
}

// Repair alone does not prove that a leaderless cluster will ever agree, so it
// gets a limited number of periods more.
TEST(ConvergenceWait, ReplicaRepairCountsAsProgress) {
  const Backlog before{.repaired_versions = 7};
  Backlog now = before;
  ++now.repaired_versions;
  EXPECT_TRUE(MadeProgress(before, now));
  EXPECT_FALSE(IsBusy(before, now));
}

TEST(ConvergenceWait, BusyDiskCountsAsProgress) {
  const Backlog before{.at = 10 * kSecond, .disk_time = 3 * kSecond};
  Backlog now = before;
  now.at += 5 * kSecond;
  now.disk_time += kSecond;
  EXPECT_FALSE(MadeProgress(before, now));
  now.disk_time += 4 * kSecond;
  EXPECT_TRUE(MadeProgress(before, now));
  EXPECT_FALSE(IsBusy(before, now));
  ++now.repaired_versions;
  EXPECT_TRUE(IsBusy(before, now));
}

// n3 misses entries that the leader no longer has. Each round trip brings it
// 1 KiB of a snapshot of 100, which takes longer than the run waits for a
// cluster that makes no progress.
TEST(ConvergenceWait, WaitsForASlowSnapshotTransfer) {
  Scenario scenario = Small();
  scenario.run.length = 4 * kSecond;
  scenario.run.settle = 2 * kSecond;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  Kv(scenario).replication.raft.snapshot_chunk = kKiB;
  Kv(scenario).replication.raft.snapshot_every = 20;
  Kv(scenario).replication.raft.keep_entries = 0;
  scenario.network.quality.latency = {30 * kMillisecond, 30 * kMillisecond, 0};
  scenario.workload.preload = true;
  scenario.workload.keys.count = 100;
  scenario.workload.values = {kKiB, kKiB};
  scenario.workload.timeout = 200 * kMillisecond;
  scenario.workload.retries = 1;
  scenario.faults.timeline = {At("down", FaultKind::kCrash, 200 * kMillisecond,
                                 {Target::Node(NodeId(3))}, 3 * kSecond)};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_GT(*result.converged_after, 3 * kSecond);
}

// The write of a client arrives 2 s after the load, when the replicas are
// equal. They pass it on quickly, so it does not delay the convergence.
TEST(ConvergenceWait, LateWriteDoesNotInflateConvergenceTime) {
  Scenario scenario = Small();
  scenario.run.length = 2 * kSecond;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.workload.timeout = 3 * kSecond;
  scenario.faults.timeline = {
      At("down", FaultKind::kPowerLoss, kSecond,
         {Target::Node(NodeId(1)), Target::Node(NodeId(2)),
          Target::Node(NodeId(3))},
         100 * kMillisecond)};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_GT(result.ended_at - result.load_began, 4 * kSecond);
  EXPECT_LT(*result.converged_after, kSecond);
}

}  // namespace
}  // namespace wringer::sim
