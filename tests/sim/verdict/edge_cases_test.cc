// Keys and values at the limits pass through every model, engine and client,
// and the checkers understand them.
#include <string>

#include "gtest/gtest.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/verdict/judge.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

// A node restarts, so that the data is also read from disk.
Scenario WithEdgeCases(ReplicationModel model) {
  Scenario s = Small();
  s.run.length = 2 * kSecond;
  Kv(s).replication.model = model;
  if (model != ReplicationModel::kPrimaryBackup) {
    s.cluster.config_service = ConfigServiceKind::kNone;
  }
  s.workload.edge_cases = true;
  s.workload.max_value_size = 1 << 20;
  s.workload.preload = true;
  s.workload.pace.think_time = {kMillisecond, kMillisecond};
  s.workload.mix = {.get = 30, .put = 50, .del = 10};
  s.faults.timeline = {At("crash", FaultKind::kCrash, kSecond,
                          {Target::Node(NodeId(2))}, 100 * kMillisecond)};
  return s;
}

void ExpectPass(const Scenario& scenario) {
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  for (const Violation& violation : Judge(scenario, result).violations) {
    ADD_FAILURE() << violation.id;
  }
  std::size_t of_empty_key = 0;
  for (const reports::Operation& op : result.history.ops()) {
    EXPECT_NE(result.history.name(op.error), "unsupported") << op.op_id;
    of_empty_key +=
        op.WriteAcknowledged() && result.history.key_name(op.key).empty();
  }
  EXPECT_GT(of_empty_key, 0u);
}

TEST(EdgeCaseRuns, UnusualKeysAndValuesWorkOnEveryEngine) {
  for (const char* engine : {"memory", "lsm", "btree", "sqlite"}) {
    SCOPED_TRACE(engine);
    Scenario s = WithEdgeCases(ReplicationModel::kRaft);
    Kv(s).storage.engine = engine;
    s.workload.mix.cas = s.workload.mix.scan = 10;
    ExpectPass(s);
  }
}

TEST(EdgeCaseRuns, UnusualKeysAndValuesWorkOverRedisProtocol) {
  for (const ReplicationModel model :
       {ReplicationModel::kRaft, ReplicationModel::kPrimaryBackup,
        ReplicationModel::kQuorum}) {
    SCOPED_TRACE(NameOf(model));
    Scenario s = WithEdgeCases(model);
    s.workload.through = ClientPath::kResp;
    if (model == ReplicationModel::kQuorum) {
      s.workload.levels.read.kind = ReadLevelSpec::Kind::kQuorum;
    }
    ExpectPass(s);
  }
}

TEST(EdgeCaseRuns, UnusualKeysWorkWithShardsIndexesAndTransactions) {
  for (const auto placement :
       {shard::Placement::kRange, shard::Placement::kHash}) {
    SCOPED_TRACE(int(placement));
    Scenario s = WithEdgeCases(ReplicationModel::kRaft);
    Kv(s.cluster).groups = 2;
    Kv(s.cluster).shards = 16;  // every key begins a range
    Kv(s.cluster).placement = placement;
    s.workload.records = true;
    s.workload.index_at = 200 * kMillisecond;
    s.workload.mix.scan = s.workload.mix.transfer = s.workload.mix.multi = 10;
    FaultSpec move = At("move", FaultKind::kMoveShard, 500 * kMillisecond, {});
    move.key = "k";
    move.group = 3;
    s.faults.timeline.push_back(move);
    ExpectPass(s);
  }
}

}  // namespace
}  // namespace wringer::sim
