#include "sim/explain/shrink_text.h"

#include <string>

#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

class ShrinkText : public testing::Test {
 protected:
  ShrinkText() {
    Scenario& s = shrunk_.scenario;
    s.name = "before";
    s.seed = 1;
    s.workload.clients = 1;
    s.workload.keys.count = 1;
    s.workload.script = {{.id = 1,
                          .client = 1,
                          .at = 5 * kMillisecond,
                          .kind = ScriptKind::kPut,
                          .key = 0,
                          .value = 8}};
    FaultSpec lose;
    lose.id = "lose";
    lose.kind = FaultKind::kPowerLoss;
    lose.trigger.at = 118 * kMillisecond;
    lose.nodes = {Target::Node(NodeId(1))};
    s.faults.timeline = {lose};
    Kv(s).wal.delay = 7 * kMillisecond;
    tolerance_.fault_times = {{112 * kMillisecond, 131 * kMillisecond}};
    tolerance_.operation_times = {{5 * kMillisecond, 90 * kMillisecond}};
    tolerance_.fails_with_any_size = {true};
    shrunk_.complete = true;
    shrunk_.settings_dropped = {{"wal.sync", "\"every\"", "\"group\""}};
  }
  ShrinkReport Story() const {
    return {shrunk_,           tolerance_, failure_, trial_,
            "a write is gone", "x.toml",   0x5eed,   ""};
  }

  TargetFailure failure_{{"safety/lost-ack"}};
  Trial trial_;
  ShrinkResult shrunk_;
  Tolerance tolerance_;
};

TEST_F(ShrinkText, ShowsExemptNodesAndBridgeNodeOfAPartition) {
  FaultSpec& cut = shrunk_.scenario.faults.timeline[0];
  cut.kind = FaultKind::kPartition;
  cut.partition.except = {Target::Of(Role::kClients)};
  cut.partition.bridge = Target::Node(NodeId(2));
  const std::string text = NeededStepsText(Story());
  EXPECT_NE(text.find("except clients"), std::string::npos) << text;
  EXPECT_NE(text.find("bridged by n2"), std::string::npos) << text;
}

TEST_F(ShrinkText, ListsRequiredStepsWithTheirAllowedRanges) {
  const std::string text = NeededStepsText(Story());
  EXPECT_NE(text.find("put k0 = v1"), std::string::npos) << text;
  EXPECT_NE(text.find("also fails at 90ms; any value size"), std::string::npos)
      << text;
  EXPECT_NE(text.find("power-loss n1"), std::string::npos) << text;
  EXPECT_NE(text.find("also fails at 112ms and 131ms"), std::string::npos)
      << text;
  EXPECT_NE(text.find("Remaining settings: wal.delay = \"7ms\"."),
            std::string::npos);
  EXPECT_LT(text.find("put"), text.find("power-loss"));
}

TEST_F(ShrinkText, IncompleteShrinkMarksNoSettingAsRequired) {
  shrunk_.complete = false;
  EXPECT_EQ(NeededStepsText(Story()).find("Needed:"), std::string::npos);
}

TEST_F(ShrinkText, ListsSettingsThatAreNotNeededToReproduce) {
  EXPECT_NE(NotNeededText(Story()).find("wal.sync = \"every\""),
            std::string::npos);
}

TEST_F(ShrinkText, RealBugIsSavedAsARegressionScenario) {
  const auto read = ParseScenario(RegressionToml(Story()), "r.toml");
  ASSERT_TRUE(read.ok()) << settings::Render(read.diagnostics);
  ASSERT_TRUE(read.scenario->regression);
  EXPECT_EQ(read.scenario->regression->violation, "safety/lost-ack");
  EXPECT_FALSE(read.scenario->expect.violation);
  EXPECT_EQ(read.scenario->workload.script.size(), 1u);
}

TEST_F(ShrinkText, PlantedBugIsSavedWithAnExpectedViolation) {
  shrunk_.scenario.mutants = {Mutant::kWalAckBeforeSync};
  const auto read = ParseScenario(RegressionToml(Story()), "r.toml");
  ASSERT_TRUE(read.ok()) << settings::Render(read.diagnostics);
  EXPECT_EQ(read.scenario->expect.violation, "safety/lost-ack");
  EXPECT_FALSE(read.scenario->regression);
}

TEST_F(ShrinkText, UnexpectedViolationIsNotSavedAsExpected) {
  shrunk_.scenario.expect.violation = "safety/stale-read";
  ShrinkReport story = Story();
  auto read = ParseScenario(RegressionToml(story), "r.toml");
  ASSERT_TRUE(read.ok()) << settings::Render(read.diagnostics);
  EXPECT_FALSE(read.scenario->expect.violation);
  EXPECT_TRUE(read.scenario->regression);
  // The violation of the original stays allowed if the shrunk run shows it.
  story.other_violations = {"safety/phantom", "safety/stale-read"};
  read = ParseScenario(RegressionToml(story), "r.toml");
  ASSERT_TRUE(read.ok()) << settings::Render(read.diagnostics);
  EXPECT_EQ(read.scenario->expect.violation, "safety/stale-read");
  EXPECT_TRUE(read.scenario->expect.also.empty());
}

TEST_F(ShrinkText, PlantedBugScenarioDropsConflictingExpectations) {
  Scenario& s = shrunk_.scenario;
  s.mutants = {Mutant::kWalAckBeforeSync};
  s.regression = RegressionSpec{"safety/lost-ack", "", ""};
  s.expect.lost_acks = 0;
  s.expect.consistency = Consistency::kLinearizable;
  failure_.signature.rule = "safety/non-linearizable";
  ShrinkReport story = Story();
  story.other_violations = {"safety/lost-ack"};
  const auto read = ParseScenario(RegressionToml(story), "r.toml");
  EXPECT_TRUE(read.ok()) << settings::Render(read.diagnostics);
}

}  // namespace
}  // namespace wringer::sim
