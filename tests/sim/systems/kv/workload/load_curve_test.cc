#include "sim/scenario/load_curve.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kUsual = 1'000'000;

TEST(LoadCurve, LoadIsConstantByDefault) {
  const WorkloadSpec spec;
  const LoadCurve curve(&spec);
  EXPECT_EQ(curve.FactorAt(kSecond), kUsual);
  EXPECT_EQ(curve.ScalePause(kSecond, 17), 17);
}

TEST(LoadCurve, StepChangeLastsUntilTheEndOfTheRun) {
  WorkloadSpec spec;
  spec.changes = {{.at = 10 * kSecond, .load = 4'000'000}};
  const LoadCurve curve(&spec);
  EXPECT_EQ(curve.FactorAt(10 * kSecond - 1), kUsual);
  EXPECT_EQ(curve.FactorAt(100 * kSecond), 4 * kUsual);
  EXPECT_EQ(curve.ScalePause(20 * kSecond, 4 * kSecond), kSecond);
  // One second before the step, and three seconds of pause in a quarter of the
  // time.
  EXPECT_EQ(curve.ScalePause(9 * kSecond, 4 * kSecond), 1750 * kMillisecond);
}

TEST(LoadCurve, BurstsRepeatPeriodically) {
  WorkloadSpec spec;
  spec.changes = {{.at = 10 * kSecond,
                   .load = 2'000'000,
                   .duration = kSecond,
                   .every = 5 * kSecond,
                   .times = 2}};
  const LoadCurve curve(&spec);
  for (const Nanos at : {10, 15}) {
    EXPECT_EQ(curve.FactorAt(at * kSecond - 1), kUsual) << at;
    EXPECT_EQ(curve.FactorAt(at * kSecond), 2 * kUsual) << at;
    EXPECT_EQ(curve.FactorAt((at + 1) * kSecond), kUsual) << at;
  }
  EXPECT_EQ(curve.FactorAt(20 * kSecond), kUsual);
  // Both bursts save half a second each.
  EXPECT_EQ(curve.ScalePause(9 * kSecond, 20 * kSecond), 18 * kSecond);
}

TEST(LoadCurve, ZeroLoadPostponesRequests) {
  WorkloadSpec spec;
  spec.changes = {{.at = kSecond, .load = 0, .duration = 3 * kSecond}};
  EXPECT_EQ(LoadCurve(&spec).ScalePause(0, 2 * kSecond), 5 * kSecond);
  spec.changes[0].duration.reset();
  EXPECT_EQ(LoadCurve(&spec).ScalePause(0, 2 * kSecond), LoadCurve::kForever);
}

TEST(LoadCurve, PermanentZeroLoadDelaysOnlyUntilTheTimeLimit) {
  WorkloadSpec spec;
  spec.changes = {{.at = kSecond, .load = 0}};
  spec.day = {.length = kSecond};
  EXPECT_EQ(LoadCurve(&spec, 9 * kSecond).ScalePause(kSecond, 1), 9 * kSecond);
}

TEST(LoadCurve, DailyCyclePeaksAtNoon) {
  WorkloadSpec spec;
  spec.day = {.length = 24 * kSecond, .low = 200'000};
  const LoadCurve curve(&spec);
  EXPECT_EQ(curve.FactorAt(0), 200'000u);
  EXPECT_EQ(curve.FactorAt(12 * kSecond), kUsual);
  EXPECT_EQ(curve.FactorAt(24 * kSecond), 200'000u);
  EXPECT_EQ(curve.ScalePause(12 * kSecond, kSecond), kSecond);
  // The day has 24 hours, whose loads add up to 14.4 hours at noon.
  EXPECT_NEAR(double(curve.ScalePause(0, 14'400 * kMillisecond)),
              double(24 * kSecond), double(20 * kMillisecond));
}

}  // namespace
}  // namespace wringer::sim
