#include "sim/harness/liveness/success_rate.h"

#include <functional>

#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

// A fault at 2 s; the time from 5 s to 20 s is judged.
constexpr Nanos kFault = 2 * kSecond;
constexpr reports::Interval kJudged{5 * kSecond, 20 * kSecond};

const WorkloadSpec kWorkload;
const LoadCurve kSteady(&kWorkload);

struct Behavior {
  Ppm failures = 0;
  Nanos gap = 20 * kMillisecond;
};

CallsByStream Generate(std::uint64_t seed, Behavior before, Behavior after) {
  RandomStream random(seed, PurposeId("test"));
  CallsByStream streams;
  for (Nanos at = 0; at < kJudged.to_ns;) {
    const Behavior& now = at < kFault ? before : after;
    streams[{}].Add(at, at + kMillisecond, !random.Chance(now.failures));
    at += now.gap;
  }
  streams[{}].Sort();
  return streams;
}

// In how many of 200 seeds the run is judged worse than its control.
int Failures(Behavior before, Behavior after, std::uint32_t nodes = 3) {
  int failures = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const CallsByStream run = Generate(seed, before, after);
    const CallsByStream control = Generate(seed + 1000, before, before);
    const SuccessRate rate(run, kFault, 10 * kSecond, kSteady, true);
    bool worse = false;
    for (const Suspicion& suspect : rate.SuspectedOutages(run, kJudged)) {
      const auto [result, usual] =
          CompareWithControl(suspect, control, kJudged.to_ns, nodes);
      worse |= result == ControlComparison::Result::kWorse &&
               !IsBasedOnFewOutages(suspect, usual);
    }
    failures += worse;
  }
  return failures;
}

TEST(SuccessRate, UnchangedErrorRateAfterFaultPasses) {
  for (const Ppm failures : {0u, 50'000u, 200'000u, 500'000u, 800'000u}) {
    EXPECT_EQ(Failures({failures}, {failures}), 0) << failures;
    const Behavior few_calls{failures, 400 * kMillisecond};
    EXPECT_EQ(Failures(few_calls, few_calls), 0) << failures;
  }
}

TEST(SuccessRate, BaselineThroughputExcludesBurstsAndPauses) {
  // The load changes for 1.5 s before the fault. Afterwards, calls have `gap`.
  const auto suspects = [](Ppm load, Nanos gap) {
    WorkloadSpec workload;
    workload.changes = {{.load = load, .duration = 1500 * kMillisecond}};
    const LoadCurve curve(&workload);
    CallsByStream calls;
    for (Nanos at = 0; at < kJudged.to_ns;
         at += curve.ScalePause(at, at < kFault ? 20 * kMillisecond : gap)) {
      calls[{}].Add(at, at + kMillisecond, true);
    }
    calls[{}].Sort();
    return SuccessRate(calls, kFault, 10 * kSecond, curve, true)
        .SuspectedOutages(calls, kJudged)
        .size();
  };
  EXPECT_EQ(suspects(8'000'000, 20 * kMillisecond), 0u);
  EXPECT_EQ(suspects(0, 60 * kMillisecond), 1u);
}

TEST(SuccessRate, ErrorRateRisingTo25PercentAlwaysFails) {
  EXPECT_EQ(Failures({}, {250'000}), 200);
}

TEST(SuccessRate, ToleratesHigherVariationInAClusterThanOnOneNode) {
  EXPECT_EQ(Failures({330'000}, {600'000}, /*nodes=*/1), 200);
  EXPECT_EQ(Failures({330'000}, {600'000}, /*nodes=*/3), 0);
}

// Of the calls in `episode`, 70 % fail; of the others, `failures`.
CallsByStream WithEpisode(reports::Interval episode, Ppm failures) {
  RandomStream random(1, PurposeId("test"));
  CallsByStream streams;
  for (Nanos at = 0; at < kJudged.to_ns; at += 20 * kMillisecond) {
    const bool inside = at >= episode.from_ns && at < episode.to_ns;
    streams[{}].Add(at, at + kMillisecond,
                    !random.Chance(inside ? 700'000 : failures));
  }
  streams[{}].Sort();
  return streams;
}

TEST(SuccessRate, ErrorBurstAlsoSeenWithoutFaultsPasses) {
  const reports::Interval end{15 * kSecond, 20 * kSecond};
  const CallsByStream run = WithEpisode(end, 50'000);
  std::vector<Suspicion> suspects =
      SuccessRate(run, kFault, 10 * kSecond, kSteady, true)
          .SuspectedOutages(run, end);
  ASSERT_FALSE(suspects.empty());
  const auto fails = [&](reports::Interval episode, Ppm failures) {
    return CompareWithControl(suspects[0], WithEpisode(episode, failures),
                              kJudged.to_ns, 3)
               .result == ControlComparison::Result::kWorse;
  };
  EXPECT_FALSE(fails({6 * kSecond, 12 * kSecond}, 50'000));
  EXPECT_TRUE(fails({0, 5 * kSecond}, 50'000)) << "only a slow warm-up";
  EXPECT_TRUE(fails({6 * kSecond, 12 * kSecond}, 0)) << "clean at that time";
}

// After the fault, all calls fail for `length` in each `period`.
CallsByStream WithOutages(Nanos length, Nanos period) {
  CallsByStream streams;
  for (Nanos at = 0; at < kJudged.to_ns; at += 20 * kMillisecond) {
    streams[{}].Add(at, at + kMillisecond,
                    at < kFault || at % period >= length);
  }
  streams[{}].Sort();
  return streams;
}

TEST(SuccessRate, FailuresWithinOneOutageCountAsOneSample) {
  const auto fails = [](Nanos length_ms, Nanos period_ms) {
    const CallsByStream run =
        WithOutages(length_ms * kMillisecond, period_ms * kMillisecond);
    std::vector<Suspicion> suspects =
        SuccessRate(run, kFault, 10 * kSecond, kSteady, true)
            .SuspectedOutages(run, kJudged);
    bool worse = false;
    bool often = false;
    for (const Suspicion& suspect : suspects) {
      const auto [result, usual] =
          CompareWithControl(suspect, Generate(1, {}, {}), kJudged.to_ns, 3);
      if (result == ControlComparison::Result::kNormal) continue;
      worse = true;
      often |= !IsBasedOnFewOutages(suspect, usual);
    }
    EXPECT_TRUE(worse) << "as independent samples, these calls would fail";
    return often;
  };
  EXPECT_FALSE(fails(800, 4000));
  EXPECT_FALSE(fails(14'000, 20'000))
      << "once, although it halves the throughput";
  EXPECT_TRUE(fails(200, 700));
  EXPECT_TRUE(fails(2400, 3000));
}

TEST(SuccessRate, NeedsEnoughOutagesForStatisticalSignificance) {
  const CallsByStream few = WithOutages(800 * kMillisecond, 4 * kSecond);
  EXPECT_TRUE(IsConclusive(few, kJudged));
  EXPECT_FALSE(HasEnoughOutages(few, kJudged));
  EXPECT_TRUE(HasEnoughOutages(
      WithOutages(200 * kMillisecond, 700 * kMillisecond), kJudged));
  EXPECT_TRUE(HasEnoughOutages(Generate(1, {}, {250'000}), kJudged));
}

TEST(SuccessRate, ThroughputDroppingToAThirdAlwaysFails) {
  EXPECT_EQ(Failures({}, {0, 60 * kMillisecond}), 200);
  EXPECT_EQ(Failures({}, {0, 30 * kMillisecond}), 0);
}

NodeSample SampleWith(Nanos latency, std::uint64_t failures = 0) {
  NodeSample sample;
  sample.calls = {.ok = 100 - failures, .all = 100};
  sample.latency = latency;
  return sample;
}

TEST(SuccessRate, OneBriefOutageDoesNotMarkANodeAsDegraded) {
  const auto is_worse = [](std::uint64_t runs, std::uint64_t length) {
    NodeSample sample = SampleWith(kMillisecond, runs * length);
    for (std::uint64_t i = 0; i < runs; ++i) sample.failure_streaks.Add(length);
    return DegradationOf(std::vector{sample},
                         std::vector{SampleWith(kMillisecond)}, 0)
        .has_value();
  };
  EXPECT_FALSE(is_worse(1, 20));
  EXPECT_TRUE(is_worse(20, 1));
  EXPECT_TRUE(is_worse(1, 100));
}

TEST(SuccessRate, ConsistentlySlowSystemIsNotFlaggedAsDegraded) {
  EXPECT_FALSE(
      IsSuspectSample(SampleWith(200 * kMillisecond), 80 * kMillisecond));
  EXPECT_TRUE(IsSuspectSample(SampleWith(200 * kMillisecond), 0));
  EXPECT_TRUE(
      IsSuspectSample(SampleWith(kMillisecond, /*failures=*/1), kSecond));
}

TEST(SuccessRate, EveryFailingLatencyIsFlaggedAsSuspicious) {
  for (Nanos usual = kMicrosecond; usual < kSecond; usual *= 3) {
    for (Nanos latency = usual; latency < 60 * kSecond; latency *= 2) {
      const NodeSample sample = SampleWith(latency);
      if (!DegradationOf(std::vector{sample}, std::vector{SampleWith(usual)},
                         0))
        continue;
      // Even if the fastest call took twice the control run's median.
      EXPECT_TRUE(IsSuspectSample(sample, 2 * usual))
          << usual << " " << latency;
    }
  }
}

TEST(SuccessRate, NeedsEnoughRequestsForStatisticalSignificance) {
  const auto conclusive = [](int calls, int failing_every) {
    CallsByStream streams;
    for (int i = 1; i <= calls; ++i) {
      streams[{}].Add(i * kMillisecond, i * kMillisecond,
                      i % failing_every != 0);
    }
    return IsConclusive(streams, {0, kSecond});
  };
  EXPECT_FALSE(conclusive(100, 7));
  EXPECT_TRUE(conclusive(170, 7));
  EXPECT_FALSE(conclusive(300, 20));
  EXPECT_TRUE(conclusive(480, 25));
  EXPECT_TRUE(conclusive(100, 50));  // too few to matter
}

TEST(SuccessRate, RecoveryRequiresNormalErrorRateAndThroughput) {
  const auto recovered = [](Behavior after) {
    const CallsByStream run = Generate(1, {}, after);
    return SuccessRate(run, kFault, 10 * kSecond, kSteady, true)
        .LooksRecovered(run, {kFault, kJudged.to_ns});
  };
  EXPECT_TRUE(recovered({}));
  EXPECT_TRUE(recovered({20'000}));
  EXPECT_FALSE(recovered({250'000}));
  EXPECT_FALSE(recovered({0, 60 * kMillisecond}));
}

}  // namespace
}  // namespace wringer::sim
