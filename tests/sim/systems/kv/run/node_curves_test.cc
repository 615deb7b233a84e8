// The curves of the nodes show which one is behind, and whose disk is slow.
#include <algorithm>

#include "sim/systems/kv/run/curve_recorder.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

constexpr Nanos kFrom = 500 * kMillisecond;
constexpr Nanos kFor = 800 * kMillisecond;
const NodeId kHit(3);

Scenario With(ReplicationModel model, FaultSpec fault) {
  Scenario scenario = Small();
  scenario.run.length = 2 * kSecond;
  Kv(scenario).replication.model = model;
  scenario.faults.timeline = {std::move(fault)};
  return scenario;
}

FaultSpec Isolated(NodeId node) {
  FaultSpec fault = At("f", FaultKind::kPartition, kFrom, {}, kFor);
  fault.partition.shape = PartitionShape::kIsolate;
  fault.partition.isolate = {Target::Node(node)};
  return fault;
}

// The greatest value from one time to another.
std::uint64_t Greatest(const NodeCurves& curves, NodeId node,
                       std::vector<std::uint64_t> NodeCurve::* values,
                       Nanos from, Nanos to) {
  const std::vector<std::uint64_t>& all =
      curves.nodes[node.value() - 1].*values;
  const auto at = [&](Nanos time) {
    const auto bucket = static_cast<std::size_t>(time / curves.bucket_width);
    return all.begin() +
           static_cast<std::ptrdiff_t>(std::min(bucket, all.size() - 1));
  };
  return *std::max_element(at(from), at(to) + 1);
}

// A node is away while the others make checkpoints, and their logs are short.
RunResult WithKeptLog(ReplicationModel model, std::uint64_t keep_log) {
  Scenario scenario = With(
      model, At("f", FaultKind::kCrash, kFrom, {Target::Node(kHit)}, kFor));
  Kv(scenario).replication.keep_log = keep_log;
  Kv(scenario).replication.raft.snapshot_every = 50;
  Kv(scenario).replication.raft.keep_entries = 0;
  Kv(scenario).storage.engine = "lsm";
  Kv(scenario).storage.lsm.memtable_bytes = 4 * kKiB;
  Kv(scenario).wal.segment = 16 * kKiB;
  scenario.workload.clients = 32;
  scenario.workload.timeout = 100 * kMillisecond;
  scenario.workload.retries = 20;
  scenario.workload.mix = {.get = 0, .put = 1};
  Kv(scenario).replication.primary_backup.degrade = DegradeRule::kShrink;
  Kv(scenario).replication.primary_backup.degrade_after = 50 * kMillisecond;
  RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  return result;
}

std::uint64_t LongestLog(const RunResult& result) {
  std::uint64_t longest = 0;
  for (const NodeCurve& curve : result.curves.nodes) {
    longest = std::max(longest, *std::max_element(curve.log_bytes.begin(),
                                                  curve.log_bytes.end()));
  }
  return longest;
}

std::uint64_t SnapshotBytes(const RunResult& result) {
  NodeWork work;
  for (const NodeCurve& curve : result.curves.nodes) {
    for (const NodeWork& one : curve.work) work += one;
  }
  EXPECT_GT(work.flushes, 0u);
  return work.snapshot_bytes_received;
}

class KeptLog : public testing::TestWithParam<ReplicationModel> {};

TEST_P(KeptLog, RetainedLogAvoidsSnapshotButUsesMoreSpace) {
  const RunResult without = WithKeptLog(GetParam(), 0);
  EXPECT_GT(SnapshotBytes(without), 0u);
  const RunResult with = WithKeptLog(GetParam(), 64 * kMiB);
  EXPECT_EQ(SnapshotBytes(with), 0u);
  EXPECT_GT(LongestLog(with), 2 * LongestLog(without));
}

INSTANTIATE_TEST_SUITE_P(Models, KeptLog,
                         testing::Values(ReplicationModel::kRaft,
                                         ReplicationModel::kPrimaryBackup));

class Lag : public testing::TestWithParam<ReplicationModel> {};

TEST_P(Lag, GrowsOnIsolatedNodeAndDropsToZeroAfterHeal) {
  const Scenario scenario = With(GetParam(), Isolated(kHit));
  const RunResult result = MustRun(scenario);
  const auto lag = [&](NodeId node, Nanos from, Nanos to) {
    return Greatest(result.curves, node, &NodeCurve::lag, from, to);
  };
  const bool has_log = GetParam() != ReplicationModel::kQuorum;
  // Without a log, the 16 keys of the workload are counted.
  const std::uint64_t much = has_log ? 50 : 15;
  const Nanos healed = kFrom + kFor;
  EXPECT_LT(lag(kHit, 0, kFrom - 100 * kMillisecond), much / 2);
  EXPECT_GT(lag(kHit, kFrom, healed), much);
  EXPECT_LT(lag(NodeId(2), kFrom, healed), much / 2);
  EXPECT_EQ(result.curves.nodes[kHit.value() - 1].lag.back(), 0u);
}

INSTANTIATE_TEST_SUITE_P(Models, Lag,
                         testing::Values(ReplicationModel::kRaft,
                                         ReplicationModel::kQuorum),
                         [](const auto& model) {
                           return std::string(NameOf(model.param));
                         });

TEST(NodeMetrics, SlowDiskIncreasesDiskQueueLength) {
  FaultSpec fault =
      At("f", FaultKind::kSlowDisk, kFrom, {Target::Node(kHit)}, kFor);
  fault.factor = 200;
  const RunResult result = MustRun(With(ReplicationModel::kRaft, fault));
  const auto queue = [&](NodeId node, Nanos from, Nanos to) {
    return Greatest(result.curves, node, &NodeCurve::disk_queue, from, to);
  };
  EXPECT_LT(queue(kHit, 0, kFrom - 100 * kMillisecond), 300u);
  EXPECT_GT(queue(kHit, kFrom, kFrom + kFor), 900u);
  EXPECT_LT(queue(NodeId(2), kFrom, kFrom + kFor), 300u);
}

TEST(NodeMetrics, LongRunsWidenTimeBucketsToBoundTheirCount) {
  Scenario scenario = Small();
  scenario.run.length = 30 * kSecond;
  scenario.workload.clients = 1;
  scenario.workload.pace.kind = PaceSpec::Kind::kOpen;
  scenario.workload.pace.per_second = 10;
  const RunResult result = MustRun(scenario);
  const NodeCurves& curves = result.curves;
  ASSERT_EQ(curves.nodes.size(), 3u);
  const std::size_t buckets = curves.nodes[0].lag.size();
  EXPECT_LE(buckets, CurveRecorder::kMaxBuckets);
  EXPECT_GT(buckets, CurveRecorder::kMaxBuckets / 3);
  EXPECT_GE(static_cast<Nanos>(buckets) * curves.bucket_width,
            result.ended_at - result.load_began);
  EXPECT_EQ(curves.nodes[0].disk_queue.size(), buckets);
}

}  // namespace
}  // namespace wringer::sim
