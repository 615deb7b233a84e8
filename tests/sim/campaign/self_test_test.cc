// Tests the checks of `wringer doctor`: every fault has an effect, and a
// disabled one is noticed.
#include "sim/systems/kv/doctor/self_test.h"

#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

TEST(SelfTest, EveryFaultKindHasAnEffectUnlessDisabled) {
  for (const FaultKind kind : CheckedKinds()) {
    const FaultCheck check = CheckFault(kind);
    EXPECT_TRUE(check.had_effect) << NameOf(kind) << ": " << check.effect;
    EXPECT_TRUE(check.no_effect_when_disabled) << NameOf(kind);
    EXPECT_NE(check.effect, "") << NameOf(kind);
  }
}

// New kinds of fault must be tested, too.
TEST(SelfTest, ChecksTheExpectedNumberOfFaultKinds) {
  EXPECT_EQ(CheckedKinds().size(), kFaultKindCount - 6);
}

// The doctor's scenarios can be written to a file, checked and replayed like
// any others.
TEST(SelfTest, BuiltInScenariosRoundTripThroughScenarioFiles) {
  std::vector<Scenario> all = {CanaryScenario()};
  for (const FaultKind kind : CheckedKinds()) {
    all.push_back(ScenarioForCheck(kind));
  }
  for (const Scenario& scenario : all) {
    const std::string text = DumpScenario(scenario);
    const ParseResult parsed = ParseScenario(text, "x");
    ASSERT_TRUE(parsed.ok()) << Render(parsed.diagnostics);
    EXPECT_EQ(DumpScenario(*parsed.scenario), text);
  }
}

}  // namespace
}  // namespace wringer::sim
