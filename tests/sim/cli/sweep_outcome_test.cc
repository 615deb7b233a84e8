// Tests the result of a sweep: its exit code and its text.
#include "sim/campaign/sweep/sweep_outcome.h"

#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "sim/campaign/report/sweep_report.h"

namespace wringer::sim {
namespace {

class SweepOutcomeTest : public testing::Test {
 protected:
  SweepOutcomeTest() : plan_(Scenarios(), 1, 2) {
    outcome_.plan = &plan_;
    outcome_.tally = &tally_;
    tally_.runs = 10;
    tally_.operations = 1000;
    tally_.simulated_ns = 1'000'000'000;
    tally_.scenarios["a.toml"].runs = 10;
  }

  static std::vector<PlannedScenario> Scenarios() {
    std::vector<PlannedScenario> scenarios(1);
    scenarios[0].path = "a.toml";
    scenarios[0].scenario.expect.marks = {Mark::kWalTornTail};
    return scenarios;
  }

  void AddFailure() {
    RunRecord record;
    record.scenario = "a.toml";
    record.verdict = RunVerdict::kFailed;
    record.signature = {"safety/lost-ack"};
    tally_.Add(record);
    const auto& [name, bucket] = *tally_.buckets.begin();
    outcome_.failures = {{&bucket, name, "a <b> is lost", "", ""}};
  }

  std::string Text() const {
    reports::Style style;
    style.ascii = true;
    return SweepText(outcome_, style, verbose_);
  }
  bool Says(const std::string& words) const {
    return Text().find(words) != std::string::npos;
  }

  bool verbose_ = false;
  Tally tally_;
  SeedPlan plan_;
  SweepOutcome outcome_;
};

TEST_F(SweepOutcomeTest, EscapesMarkupInMarkdownHeadings) {
  AddFailure();
  EXPECT_NE(SweepMarkdown(outcome_).find(R"(#### a \<b> is lost)"),
            std::string::npos);
}

TEST_F(SweepOutcomeTest, ListsInconclusiveRuns) {
  for (const std::uint64_t seed : {9U, 7U, 8U, 6U}) {
    RunRecord record;
    record.scenario = "a.toml";
    record.seed = seed;
    record.verdict = RunVerdict::kInconclusive;
    record.summary = "becomes idle: still busy after 20 s";
    tally_.Add(record);
  }
  EXPECT_EQ(outcome_.exit_code(), kInconclusive);
  EXPECT_TRUE(
      Says("No verdict for seed 6: becomes idle: still busy after 20 s"));
  EXPECT_TRUE(Says("seed 8"));
  EXPECT_FALSE(Says("seed 9"));
  EXPECT_TRUE(Says("and 1 more"));
  EXPECT_TRUE(Says("INCONCLUSIVE   4 of 14 runs without a verdict"));
}

// Adds a run that did not fail. `untested`: why it proves nothing alone.
void AddRun(const std::string& untested, Tally* tally) {
  RunRecord record;
  record.scenario = "a.toml";
  record.operations = 100;
  record.untested = untested;
  record.checks = {{"linearizable", untested.empty() ? 1 : 0},
                   {"converges", 0}};
  record.mutants = {{"wal_ack_before_sync", 0}};
  tally->Add(record);
}

TEST_F(SweepOutcomeTest, RunsThatTestedNothingDoNotPass) {
  tally_ = Tally();
  AddRun("checks: nothing to check", &tally_);
  AddRun("checks: nothing to check", &tally_);
  outcome_.untested_scenarios = tally_.UntestedScenarios();
  EXPECT_EQ(outcome_.exit_code(), kInconclusive);
  EXPECT_TRUE(Says("0 passed, 0 failed, 2 untested")) << Text();
  EXPECT_TRUE(Says("a.toml: 2 runs tested nothing; checks: nothing to check"));
  EXPECT_TRUE(Says("INCONCLUSIVE   no run tested anything"));
  // One run that tested something is enough for its scenario.
  AddRun("", &tally_);
  outcome_.untested_scenarios = tally_.UntestedScenarios();
  EXPECT_EQ(outcome_.exit_code(), kHeld);
  EXPECT_TRUE(Says("1 passed, 0 failed, 2 untested"));
}

TEST_F(SweepOutcomeTest, ReportsChecksThatNoRunExercised) {
  AddRun("", &tally_);
  verbose_ = true;
  EXPECT_TRUE(Says("1 of 2 tested")) << Text();
  EXPECT_TRUE(Says("not checked   converges")) << Text();
  EXPECT_NE(SweepJson(outcome_).find("\"converges\":{\"runs\":1,\"tested\":0}"),
            std::string::npos);
  const std::string page = SweepPage(outcome_, ".");
  EXPECT_NE(page.find("converges", page.find("Not tested in any run")),
            std::string::npos);
}

TEST_F(SweepOutcomeTest, UnexecutedPlantedBugIsInconclusive) {
  AddRun("", &tally_);
  outcome_.unreached_mutants = tally_.UnreachedMutants();
  EXPECT_EQ(outcome_.exit_code(), kInconclusive);
  EXPECT_TRUE(Says("a.toml: wal_ack_before_sync was planted, but no run"));
  EXPECT_TRUE(Says("INCONCLUSIVE   no run executed a planted bug"));
  tally_.scenarios["a.toml"].mutants["wal_ack_before_sync"] = 1;
  EXPECT_TRUE(tally_.UnreachedMutants().empty());
}

TEST_F(SweepOutcomeTest, PassesIfAllRunsPass) {
  EXPECT_EQ(outcome_.exit_code(), kHeld);
  EXPECT_TRUE(Says("PASS\n"));
}

TEST_F(SweepOutcomeTest, SweepWithoutRunsIsInconclusive) {
  tally_.runs = 0;
  tally_.scenarios.clear();
  EXPECT_EQ(outcome_.exit_code(), kInconclusive);
  EXPECT_TRUE(Says("no runs were executed"));
}

TEST_F(SweepOutcomeTest, SweepWithoutOperationsIsInconclusive) {
  tally_.operations = 0;
  EXPECT_EQ(outcome_.exit_code(), kInconclusive);
}

TEST_F(SweepOutcomeTest, OneFailedRunFailsTheSweep) {
  AddFailure();
  EXPECT_EQ(outcome_.exit_code(), kFinding);
  EXPECT_TRUE(Says("in 1 of 11 runs"));
}

TEST_F(SweepOutcomeTest, OneInconclusiveRunMakesTheSweepInconclusive) {
  tally_.inconclusive = 1;
  EXPECT_EQ(outcome_.exit_code(), kInconclusive);
  EXPECT_TRUE(Says("INCONCLUSIVE"));
}

TEST_F(SweepOutcomeTest, AFaultWithoutEffectMakesTheSweepInconclusive) {
  tally_.faults["link"] = {30, 25, 0, 0};
  outcome_.without_effect = tally_.FaultKindsWithoutEffect(kMinIdleFaults);
  EXPECT_EQ(outcome_.exit_code(), kInconclusive);
  EXPECT_EQ(SweepVerdict(outcome_),
            "INCONCLUSIVE   fault link fired 25 times and never had an effect");
  outcome_.missed_steps = {
      {"a.toml", "late", 0, 5, "its trigger never occurred"}};
  EXPECT_TRUE(Says("never had an effect (and 1 more)"));
  for (const auto format : {SweepMarkdown, SweepJUnit}) {
    EXPECT_NE(format(outcome_).find("happened in 0 of 5 runs"),
              std::string::npos);
  }
}

TEST_F(SweepOutcomeTest, ExitCodePrefersFailuresOverToolErrors) {
  outcome_.without_effect = {"link"};
  tally_.faults["link"] = {30, 25, 0, 0};
  outcome_.lost = {{0, 5}};
  EXPECT_EQ(outcome_.exit_code(), kToolFailed);
  EXPECT_TRUE(Says("Lost: seed 5 "));
  AddFailure();
  EXPECT_EQ(outcome_.exit_code(), kFinding);
  outcome_.nondeterministic_runs = {"lost-ack-0"};
  EXPECT_EQ(outcome_.exit_code(), kNotDeterministic);
  outcome_.interrupted = true;
  EXPECT_EQ(outcome_.exit_code(), kInterrupted);
}

TEST_F(SweepOutcomeTest, AnIncompleteSweepFailsInJUnit) {
  const auto fails = [](const SweepOutcome& outcome) {
    return SweepJUnit(outcome).find("<failure") != std::string::npos;
  };
  EXPECT_FALSE(fails(outcome_));
  std::vector<SweepOutcome> incomplete(3, outcome_);
  incomplete[0].interrupted = true;
  incomplete[1].lost = {{0, 5}};
  incomplete[2].missing_parts.emplace_back();
  for (const SweepOutcome& outcome : incomplete) EXPECT_TRUE(fails(outcome));
}

TEST_F(SweepOutcomeTest, CoverageProbeHitByOneRunIsNotReportedAsMissed) {
  EXPECT_EQ(MarksMissed(plan_, tally_),
            std::vector<std::string>{"a.toml: wal.torn_tail"});
  tally_.scenarios["a.toml"].marks["wal.torn_tail"] = 1;
  EXPECT_TRUE(MarksMissed(plan_, tally_).empty());
}

TEST_F(SweepOutcomeTest, InconclusiveRunsReportNoMissedCoverageProbes) {
  tally_.scenarios["a.toml"].inconclusive = 10;
  EXPECT_TRUE(MarksMissed(plan_, tally_).empty());
}

TEST_F(SweepOutcomeTest, UnexecutedScenarioReportsNoMissedCoverageProbes) {
  tally_.scenarios.clear();
  EXPECT_TRUE(MarksMissed(plan_, tally_).empty());
}

// The only scenario of the plan uses primary-backup.
TEST_F(SweepOutcomeTest, IgnoresCoverageProbesOfUnusedProtocols) {
  std::size_t possible = 0;
  const std::vector<std::string> missing =
      MarksNotReached(plan_, tally_, &possible);
  EXPECT_EQ(missing.size(), possible);
  EXPECT_LT(possible, kMarkCount);
  for (const std::string& mark : missing) {
    EXPECT_NE(mark.rfind("raft.", 0), 0u) << mark;
    EXPECT_NE(mark.rfind("quorum.", 0), 0u) << mark;
  }
}

TEST_F(SweepOutcomeTest, SummaryIsAsciiOnAPlainTerminal) {
  AddFailure();
  outcome_.marks_missed = {"a.toml: wal.torn_tail"};
  outcome_.nondeterministic_runs = {"x"};
  for (const char c : Text()) {
    EXPECT_GE(c, 0);
  }
}

TEST_F(SweepOutcomeTest, ReportsRunRateAndSpeedupOverRealTime) {
  verbose_ = true;
  outcome_.workers = 2;
  tally_.real_ns = 2'000'000'000;
  tally_.cpu_ns = 2'000'000'000;
  tally_.simulated_ns = 100'000'000'000;
  EXPECT_TRUE(Says("10 runs/s")) << Text();
  EXPECT_TRUE(Says("100x real time on 2 workers")) << Text();
  tally_.real_ns *= 100;
  EXPECT_TRUE(Says("360 runs/h")) << Text();
}

}  // namespace
}  // namespace wringer::sim
