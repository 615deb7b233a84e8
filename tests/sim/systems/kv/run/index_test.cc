// An index whose client leaves before it is complete.
#include "engine/query/parser.h"
#include "sim/systems/kv/run/kv_deployment.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

// Client c1 orders an index of 1,500 records at 300 ms. That takes some steps.
Scenario Indexing() {
  Scenario scenario = Small();
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.run.length = 6 * kSecond;
  scenario.workload.keys.count = 1500;
  scenario.workload.clients = 1;
  scenario.workload.pace.think_time = {100 * kMillisecond, 100 * kMillisecond};
  scenario.workload.records = true;
  scenario.workload.preload = true;
  scenario.workload.index_at = 300 * kMillisecond;
  return scenario;
}

std::string IndexUsed(const Scenario& scenario) {
  RunOptions options;
  options.system_options.As<KvOptions>().query =
      *query::Parse("scan k* where color = 'red' limit 5");
  const RunResult result = MustRun(scenario, options);
  EXPECT_TRUE(Kv(result).query_result.has_value() &&
              Kv(result).query_result->ok());
  return (*Kv(result).query_result)->groups.at(0).index_name;
}

TEST(Index, BuildCompletesAfterItsClientDisconnects) {
  Scenario scenario = Indexing();
  EXPECT_EQ(IndexUsed(scenario), "by_color");
  FaultSpec cut =
      At("cut", FaultKind::kPartition, 304 * kMillisecond, {}, 5 * kSecond);
  cut.partition.shape = PartitionShape::kIsolate;
  cut.partition.isolate = {Target::Node(NodeId(kClientNodeBase + 1))};
  scenario.faults.timeline = {cut};
  EXPECT_EQ(IndexUsed(scenario), "by_color");
  // The leader fails as well: the next one continues.
  scenario.faults.timeline.push_back(At("crash", FaultKind::kCrash,
                                        500 * kMillisecond,
                                        {Target::Of(Role::kLeader)}));
  EXPECT_EQ(IndexUsed(scenario), "by_color");
}

}  // namespace
}  // namespace wringer::sim
