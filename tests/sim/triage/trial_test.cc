#include "sim/triage/trial.h"

#include <pthread.h>

#include <csignal>
#include <cstdlib>
#include <vector>

#include "gtest/gtest.h"
#include "sim/triage/trial_runner.h"

namespace wringer::sim {
namespace {

// Of a run whose only anomaly is about k17, at 3.7 s.
Trial TrialWith(const std::string& id, const TargetFailure& target,
                bool stuck = false, Nanos load = 10 * kSecond) {
  reports::Finding anomaly;
  anomaly.key_text = "k17";
  Verdict verdict;
  verdict.violations.push_back({{Rule::kLinearizable,
                                 RuleStatus::kViolated,
                                 {},
                                 CheckEvidence{.finding = anomaly}},
                                id,
                                false,
                                {3'700 * kMillisecond, 3'700 * kMillisecond}});
  if (stuck) verdict.violations.push_back({{Rule::kSettles}, "liveness/stuck"});
  RunResult result;
  result.load_ended = load;
  result.history.Seal();
  return DecodeTrial(
      EncodeTrial(TrialOf({Scenario(), result, verdict}, target)));
}

const TargetFailure kLostAck{{"safety/lost-ack"}};

TEST(ShrinkTrial, ReproducesOnlyIfSignatureAndLivenessMatch) {
  EXPECT_TRUE(TrialWith("safety/lost-ack", kLostAck).can_replace_original);
  const Trial other = TrialWith("safety/stale-read", kLostAck);
  EXPECT_FALSE(other.can_replace_original || other.shows_failure ||
               other.passes);
  EXPECT_FALSE(TrialWith("safety/lost-ack", kLostAck, /*stuck=*/true)
                   .can_replace_original);
  EXPECT_TRUE(TrialWith("safety/lost-ack",
                        {.signature = kLostAck.signature, .stuck = true},
                        /*stuck=*/true)
                  .can_replace_original);
}

TEST(ShrinkTrial, ReportsFailureTimeRelativeToScenarioStart) {
  EXPECT_EQ(TrialWith("safety/lost-ack", kLostAck).detected_in_load_at,
            3'700 * kMillisecond);
  EXPECT_EQ(TrialWith("safety/lost-ack", kLostAck).witness_key, 17u);
  // Only the final reads see it.
  EXPECT_EQ(TrialWith("safety/lost-ack", kLostAck, false, 2 * kSecond)
                .detected_in_load_at,
            -1);
}

// Eight short runs. From the fourth on, they miss their throughput.
class TrialRunnerTest : public testing::TestWithParam<int> {
 protected:
  TrialRunnerTest() {
    for (std::uint64_t i = 0; i < 8; ++i) {
      Scenario& one = proposals_.emplace_back();
      one.name = "short";
      one.seed = i;
      one.run.length = 200 * kMillisecond;
      if (i < 3) continue;
      one.expect.throughput.window = one.run.length / 2;
      one.expect.throughput.min = 1'000'000;
    }
  }
  static bool Shows(const Trial& trial) { return trial.shows_failure; }
  static bool None(const Trial&) { return false; }

  std::vector<Scenario> proposals_;
  bool go_on_ = true;
  TrialRunner runner_{Scenario(),
                      {{"expectation/throughput"}},
                      {.workers = GetParam(),
                       .tick = [this](std::uint64_t) { return go_on_; }}};
};
INSTANTIATE_TEST_SUITE_P(Workers, TrialRunnerTest, testing::Values(1, 2, 5));

TEST_P(TrialRunnerTest, CountsEachNeededRunOnceAgainstTheBudget) {
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(runner_.FirstAccepted(proposals_, Shows), 3u);
    EXPECT_EQ(runner_.runs(), 4u);
    EXPECT_EQ(runner_.Find(proposals_[4]), nullptr);
  }
  EXPECT_TRUE(runner_.RunVariant(proposals_[4])->shows_failure);
  EXPECT_EQ(runner_.runs(), 5u);
}

TEST_P(TrialRunnerTest, StopsAtEventBudgetWithinMinAndMaxRuns) {
  runner_.SetBudget({.events = 1, .min_runs = 2, .max_runs = 9});
  EXPECT_EQ(runner_.Try(proposals_, None).size(), 2u);
  EXPECT_TRUE(runner_.stopped());
  runner_.SetBudget({.events = 1, .max_runs = 9});
  EXPECT_EQ(runner_.Try(proposals_, None).size(), 3u);
  runner_.SetBudget({.events = 1'000'000'000, .max_runs = 3});
  EXPECT_EQ(runner_.Try(proposals_, None).size(), 6u);
  EXPECT_EQ(runner_.runs(), 6u);
}

TEST_P(TrialRunnerTest, SkipsInvalidScenarioWithoutUsingBudget) {
  proposals_[3].cluster.nodes = 0;
  EXPECT_EQ(runner_.FirstAccepted(proposals_, Shows), 4u);
  EXPECT_EQ(runner_.runs(), 4u);
}

TEST_P(TrialRunnerTest, WorkerCrashCanBeTheReproducedFailure) {
  static bool workers_crash = false;
  ::pthread_atfork(nullptr, nullptr, [] {
    if (workers_crash) std::abort();
  });
  const Signature crash{.rule = "engine/crash",
                        .signal = std::to_string(SIGABRT)};
  TrialRunner of_crash(Scenario(), {crash}, {.workers = GetParam()});
  EXPECT_FALSE(of_crash.RunVariant(proposals_[0])->can_replace_original);
  workers_crash = true;
  EXPECT_TRUE(of_crash.RunVariant(proposals_[1])->can_replace_original);
  EXPECT_FALSE(runner_.RunVariant(proposals_[3])->can_replace_original);
  workers_crash = false;
}

TEST_P(TrialRunnerTest, StopsWhenCancelled) {
  EXPECT_TRUE(runner_.RunVariant(proposals_[0]));
  go_on_ = false;
  EXPECT_FALSE(runner_.RunVariant(proposals_[1]));
  EXPECT_TRUE(runner_.stopped());
}

}  // namespace
}  // namespace wringer::sim
