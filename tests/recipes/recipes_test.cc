// A cluster with the toy model on the toy engine, in the simulator. The suites
// for all engines and all models are linked with this file.
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

Scenario Toys() {
  Scenario scenario = Small();
  Kv(scenario).replication.model = *FindName<ReplicationModel>("toy");
  Kv(scenario).storage.engine = "toy";
  Kv(scenario).storage.memory.checkpoint_every = 4 * kKiB;
  DesignOf(scenario).AdaptScenario(&scenario);
  return scenario;
}

TEST(Recipes, ExampleComponentsServeClientsAndSurvivePowerLoss) {
  Scenario scenario = Toys();
  scenario.faults.timeline = {At("dark", FaultKind::kPowerLoss,
                                 400 * kMillisecond, {Target::Node(NodeId(1))},
                                 50 * kMillisecond)};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_GT(result.metrics.operations.ok, 100u);
}

TEST(Recipes, ExampleLeapSecondFaultTakesEffect) {
  Scenario scenario = Toys();
  scenario.faults.timeline = {At("leap", *FindName<FaultKind>("leap-second"),
                                 400 * kMillisecond,
                                 {Target::Node(NodeId(1))})};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_EQ(result.ledger.entries().at(0).effect.text, "1 s repeated");
}

TEST(Recipes, ScenarioFilesCanSelectExampleComponents) {
  const ParseResult parsed = ParseScenario(
      "format = 1\nname = \"toys\"\n[storage]\nengine = "
      "\"toy\"\n[replication]\nmodel = "
      "\"toy\"\n"
      "[cluster]\nnodes = 1\n[workload]\nmix = { get = 1, put = 1 }\n"
      "[[faults.timeline]]\nid = \"leap\"\ndo = \"leap-second\"\nat = "
      "\"1s\"\nnode = \"n1\"\n",
      "toys.toml");
  ASSERT_TRUE(parsed.ok()) << Render(parsed.diagnostics);
  EXPECT_EQ(DesignOf(*parsed.scenario).Title(*parsed.scenario), "The toy");
}

}  // namespace
}  // namespace wringer::sim
