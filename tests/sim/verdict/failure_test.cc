#include "sim/explain/failure.h"

#include <string>

#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "sim/campaign/fingerprint.h"
#include "sim/campaign/run_and_judge.h"

namespace wringer::sim {
namespace {

Verdict VerdictOf(const std::string& id, bool stuck = false) {
  Verdict verdict;
  verdict.violations.push_back({id, {Rule::kLinearizable}});
  if (stuck) verdict.violations.push_back({"liveness/stuck", {Rule::kSettles}});
  reports::CheckResult check;
  check.id = "linearizable";
  reports::Finding finding;
  finding.kind = id.substr(id.find('/') + 1);
  finding.key_text = "k17";
  finding.at_ns = 3'700'000'000;
  check.Add(finding);
  verdict.checks.push_back(check);
  return verdict;
}

TEST(Failure, AMarkThatASweepIgnoresDoesNotChangeTheFingerprint) {
  Scenario scenario;
  scenario.run.length = 300 * kMillisecond;
  scenario.expect.throughput.min = 1'000'000;
  const OneRun run{scenario, /*seed=*/1, "", /*marks_over_all=*/true};
  const RunRecord plain = RunAndJudge(run);
  ASSERT_EQ(plain.violation, "expectation/throughput");
  scenario.expect.marks = {Mark::kQueryRoutedAgain};
  EXPECT_EQ(RunAndJudge(run).fingerprint, plain.fingerprint);
}

JobResult DeathWith(const std::string& output) {
  JobResult death;
  death.fate = JobFate::kCrashed;
  death.signal = 6;
  death.output = output;
  return death;
}

RunResult Loaded() {
  RunResult result;
  result.load_ended = 10 * kSecond;
  return result;
}

TEST(Failure, IsTheFirstViolation) {
  const Failure failure = FailureOf(VerdictOf("safety/lost-ack"));
  EXPECT_TRUE(failure.happened());
  EXPECT_EQ(failure.id, "safety/lost-ack");
  EXPECT_EQ(failure.fingerprint.size(), 6u);
  EXPECT_FALSE(failure.liveness());
  EXPECT_FALSE(FailureOf(Verdict{}).happened());
}

TEST(Failure, OfAScenarioAboutAViolationIsThatOne) {
  Verdict verdict = VerdictOf("safety/stale-read");
  verdict.violations[0].waived = true;
  verdict.expected = "safety/lost-ack";
  EXPECT_EQ(FailureOf(verdict).id, kNotSeen);
  verdict.violations.push_back(
      {"safety/lost-ack", {Rule::kLostAcks}, {}, true});
  verdict.expected_seen = true;
  EXPECT_EQ(FailureOf(verdict).id, "safety/lost-ack");
  verdict.checks[0].summary = "another";
  EXPECT_EQ(FailureOf(JudgedRun{{}, {}, verdict}).summary, "another");
}

TEST(Failure, IsTheUnexpectedViolationBesideAnExpectedOne) {
  Verdict verdict = VerdictOf("safety/promise");
  verdict.violations.push_back(
      {"safety/lost-ack", {Rule::kLostAcks}, {}, true});
  verdict.expected = "safety/lost-ack";
  verdict.expected_seen = true;
  EXPECT_EQ(FailureOf(verdict).id, "safety/promise");
  EXPECT_FALSE(verdict.passed());
  EXPECT_FALSE(verdict.undecided());
  verdict.violations[0].waived = true;
  EXPECT_TRUE(verdict.passed());
  verdict.inconclusive = true;
  EXPECT_TRUE(verdict.undecided());
}

TEST(Failure, OfADeathIsItsAssertionWithoutNumbers) {
  const Failure one =
      FailureOf(DeathWith("noise\nengine/x.cc:12: check failed: a < b: 7\n"));
  const Failure two =
      FailureOf(DeathWith("engine/x.cc:12: check failed: a < b: 912\n"));
  const Failure other =
      FailureOf(DeathWith("engine/y.cc:12: check failed: c < d\n"));
  EXPECT_EQ(one.id, "engine/crash");
  EXPECT_EQ(one.fingerprint, two.fingerprint);
  EXPECT_NE(one.fingerprint, other.fingerprint);
  EXPECT_EQ(FailureOf(DeathWith("")).summary, "died of signal 6");
}

TEST(FailureOfADeath, HasTheFingerprintThatASweepGivesIt) {
  for (const char* line : {"a.cc:8: check failed: a <= b: 7 > 5 at n2",
                           "a.cc:8:3: runtime error: division by zero"}) {
    const Failure failure = FailureOf(DeathWith(line));
    EXPECT_EQ(failure.summary, line);
    EXPECT_EQ(failure.fingerprint,
              FingerprintOf({"engine/crash", CrashRule(line), "", ""}));
  }
}

TEST(ProbeResult, IsOfTheSameClassAndFingerprintOnly) {
  const Failure wanted = FailureOf(VerdictOf("safety/lost-ack"));
  EXPECT_TRUE(
      ProbeResultOf(Loaded(), VerdictOf("safety/lost-ack"), wanted).same);
  EXPECT_FALSE(
      ProbeResultOf(Loaded(), VerdictOf("safety/stale-read"), wanted).same);
  EXPECT_FALSE(ProbeResultOf(Loaded(), Verdict{}, wanted).same);
}

TEST(ProbeResult, AClusterThatNoLongerSettlesIsAnotherFailure) {
  const Failure settled = FailureOf(VerdictOf("safety/lost-ack"));
  const Verdict stuck = VerdictOf("safety/lost-ack", true);
  EXPECT_FALSE(ProbeResultOf(Loaded(), stuck, settled).same);
  EXPECT_TRUE(ProbeResultOf(Loaded(), stuck, FailureOf(stuck)).same);
}

TEST(ProbeResult, CountsTimeByTheClockOfTheScenario) {
  const Verdict verdict = VerdictOf("safety/lost-ack");
  const Failure wanted = FailureOf(verdict);
  EXPECT_EQ(ProbeResultOf(Loaded(), verdict, wanted).seen_at,
            3'700 * kMillisecond);
  EXPECT_EQ(ProbeResultOf(Loaded(), verdict, wanted).story_key, 17u);
  RunResult early = Loaded();
  early.load_ended = 2 * kSecond;  // seen only by the final reads
  EXPECT_EQ(ProbeResultOf(early, verdict, wanted).seen_at, -1);
}

TEST(FindingName, SaysClassKeyAndFingerprint) {
  const Verdict verdict = VerdictOf("safety/lost-ack");
  const Failure failure = FailureOf(verdict);
  EXPECT_EQ(FindingName(verdict, failure),
            "lost-ack-k17-" + failure.fingerprint);
}

}  // namespace
}  // namespace wringer::sim
