// Tests how far each mutant came, and how many runs its detection took.
#include "sim/campaign/score/score_board.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "sim/campaign/score/score_text.h"

namespace wringer::cli {
namespace {

using sim::RunRecord;
using sim::RunVerdict;

constexpr Mutant kAnywhere = Mutant::kWalAckBeforeSync;  // every model has it
constexpr Mutant kOfRaft = Mutant::kRaftForgetsVote;
constexpr std::uint64_t kCleanDigest = 0xc1ea;

RunRecord Clean() {
  RunRecord record;
  record.digest = kCleanDigest;
  record.simulated_ns = 1'000'000'000;
  return record;
}

RunRecord Failing(std::string violation) {
  RunRecord record = Clean();
  record.verdict = RunVerdict::kFailed;
  record.signature.rule = std::move(violation);
  return record;
}

RunRecord Inconclusive() {
  RunRecord record = Clean();
  record.verdict = RunVerdict::kInconclusive;
  return record;
}

// The record after the mutated line was executed `count` times.
RunRecord Reaching(RunRecord record, std::uint64_t count) {
  record.mutants = {{"wal_ack_before_sync", count}};
  return record;
}

RunRecord Other(RunRecord record) {
  record.digest = kCleanDigest + 1;
  return record;
}

// The stage of a mutant after one run whose clean run passed.
std::string StageAfter(RunRecord record) {
  sim::ScoreBoard board({kAnywhere});
  board.AddCleanRun("", 1, Clean());
  board.AddMutantRun(0, 1, std::move(record));
  return std::string(sim::StageName(board.ScoreOf(0)));
}

TEST(MutationScore, UnexecutedMutantIsReportedAsNotReached) {
  EXPECT_EQ(StageAfter(Clean()), "not reached");
  EXPECT_EQ(StageAfter(Reaching(Clean(), 0)), "not reached");
  // A different digest without reaching the line is not caused by the mutant.
  EXPECT_EQ(StageAfter(Other(Clean())), "not reached");
}

TEST(MutationScore, ExecutedMutantWithoutEffectIsReportedAsReached) {
  EXPECT_EQ(StageAfter(Reaching(Clean(), 3)), "reached");
}

TEST(MutationScore, MutantThatChangesTheDigestIsReportedAsInfected) {
  EXPECT_EQ(StageAfter(Other(Reaching(Clean(), 3))), "infected");
  // An inconclusive check has detected nothing.
  EXPECT_EQ(StageAfter(Other(Reaching(Inconclusive(), 3))), "infected");
}

TEST(MutationScore, MutantThatFailsARunIsReportedAsDetected) {
  EXPECT_EQ(StageAfter(Other(Reaching(Failing("safety/lost-ack"), 3))),
            "detected");
}

TEST(MutationScore, MutantThatKillsTheWorkerCountsAsDetected) {
  for (const char* death : {"engine/crash", "engine/hang", "engine/memory"}) {
    sim::ScoreBoard board({kAnywhere});
    board.AddCleanRun("", 1, Clean());
    RunRecord record;  // the worker died, so there are no counters
    record.verdict = RunVerdict::kFailed;
    record.signature.rule = death;
    board.AddMutantRun(0, 1, record);
    const sim::MutantScore score = board.ScoreOf(0);
    EXPECT_EQ(sim::StageName(score), "detected") << death;
    EXPECT_EQ(score.reached, 1u) << death;
    EXPECT_EQ(score.infected, 1u) << death;
  }
}

TEST(MutationScore, CountsRunsOnlyUpToTheFirstDetectingSeed) {
  sim::ScoreBoard board({kAnywhere});
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    board.AddCleanRun("", seed, Clean());
  }
  // Add the runs in any order, because workers finish in any order.
  board.AddMutantRun(0, 4, Reaching(Failing("safety/phantom"), 1));
  board.AddMutantRun(0, 1, Clean());
  board.AddMutantRun(0, 3, Other(Reaching(Failing("safety/lost-ack"), 7)));
  board.AddMutantRun(0, 2, Other(Reaching(Clean(), 1)));
  const sim::MutantScore score = board.ScoreOf(0);
  EXPECT_EQ(score.runs, 3u);
  EXPECT_EQ(score.reached, 2u);
  EXPECT_EQ(score.infected, 2u);
  EXPECT_EQ(score.detected, 1u);
  EXPECT_EQ(score.seed, 3u);
  EXPECT_EQ(score.check, "safety/lost-ack");
  EXPECT_EQ(score.simulated_ns, 3'000'000'000);
}

TEST(MutationScore, SeedThatFailsWithoutTheMutantIsNotADetection) {
  sim::ScoreBoard board({kAnywhere});
  board.AddCleanRun("", 1, Failing("safety/lost-ack"));
  board.AddCleanRun("", 2, Inconclusive());
  for (const std::uint64_t seed : {1u, 2u}) {
    board.AddMutantRun(0, seed, Other(Reaching(Failing("safety/lost-ack"), 1)));
  }
  EXPECT_FALSE(board.Detected(0));
  EXPECT_EQ(sim::StageName(board.ScoreOf(0)), "infected");
  EXPECT_EQ(board.ScoreOf(0).runs, 2u);
}

TEST(MutationScore, IgnoresSeedUntilItsBaselineRunFinishes) {
  sim::ScoreBoard board({kAnywhere});
  board.AddMutantRun(0, 1, Reaching(Failing("safety/lost-ack"), 1));
  EXPECT_FALSE(board.Detected(0));
  EXPECT_EQ(board.ScoreOf(0).runs, 0u);
  board.AddCleanRun("", 1, Clean());
  EXPECT_TRUE(board.Detected(0));
}

TEST(MutationScore, UsesTheBaselineRunOfTheSameReplicationModel) {
  sim::ScoreBoard board({kAnywhere, kOfRaft});
  board.AddCleanRun("", 1, Failing("safety/lost-ack"));
  board.AddCleanRun("raft", 1, Clean());
  board.AddMutantRun(0, 1, Failing("safety/lost-ack"));
  board.AddMutantRun(1, 1, Failing("safety/one-leader"));
  EXPECT_FALSE(board.Detected(0));
  EXPECT_TRUE(board.Detected(1));
}

TEST(MutationScore, FailedBaselineRunsAreFalseAlarms) {
  sim::ScoreBoard board({kAnywhere, kOfRaft});
  board.AddCleanRun("", 1, Clean());
  board.AddCleanRun("", 2, Inconclusive());
  board.AddCleanRun("raft", 1, Failing("liveness/stuck"));
  EXPECT_EQ(board.clean_runs(), 3u);
  EXPECT_EQ(board.clean_inconclusive(), 1u);
  const auto alarms = board.FalseAlarms();
  ASSERT_EQ(alarms.size(), 1u);
  EXPECT_EQ(alarms[0].signature.rule, "liveness/stuck");
  EXPECT_EQ(alarms[0].scenario, "raft");
  EXPECT_EQ(alarms[0].seed, 1u);
}

// Mutant i is detected by run i + 1; `missed` further mutants are not
// detected.
sim::ScoreBoard Ladder(std::size_t detected, std::size_t missed) {
  sim::ScoreBoard board(std::vector<Mutant>(detected + missed, kAnywhere));
  for (std::size_t seed = 1; seed <= detected; ++seed) {
    board.AddCleanRun("", seed, Clean());
    for (std::size_t i = 0; i < detected + missed; ++i) {
      const bool shows = i < detected && seed == i + 1;
      board.AddMutantRun(i, seed, shows ? Failing("safety/lost-ack") : Clean());
    }
  }
  return board;
}

TEST(MutationScore, ReportsMedianAndP95RunsToDetection) {
  const sim::DetectionCost of_20 = Ladder(20, 3).MeasureDetectionCost();
  EXPECT_EQ(of_20.runs_median, 10u);
  EXPECT_EQ(of_20.runs_p95, 19u);
  EXPECT_EQ(of_20.simulated_ns_median, 10'000'000'000);
  EXPECT_EQ(of_20.simulated_ns_p95, 19'000'000'000);
  const sim::DetectionCost of_3 = Ladder(3, 0).MeasureDetectionCost();
  EXPECT_EQ(of_3.runs_median, 2u);
  EXPECT_EQ(of_3.runs_p95, 3u);
  const sim::DetectionCost of_1 = Ladder(1, 0).MeasureDetectionCost();
  EXPECT_EQ(of_1.runs_median, 1u);
  EXPECT_EQ(of_1.runs_p95, 1u);
}

TEST(MutationScore, RunsToDetectionAreZeroWithoutDetections) {
  sim::ScoreBoard board({kAnywhere});
  board.AddCleanRun("", 1, Clean());
  board.AddMutantRun(0, 1, Clean());
  EXPECT_EQ(board.MeasureDetectionCost().runs_median, 0u);
  EXPECT_EQ(board.MeasureDetectionCost().runs_p95, 0u);
}

TEST(MutationScoreText, ShowsMissedMutantsAndRunsToDetection) {
  reports::Style style;
  style.ascii = true;
  const std::string text = ScoreText(Ladder(20, 1), {}, style);
  EXPECT_NE(text.find("20 of 21 detected: median 10 runs (10 s simulated), "
                      "p95 19 runs (19 s)"),
            std::string::npos)
      << text;
  EXPECT_NE(text.find("0 of 20 runs without a mutant failed\n"),
            std::string::npos);
  EXPECT_NE(text.find("missed: wal_ack_before_sync\n"), std::string::npos);
}

TEST(MutationScoreText, ShowsCommandToReproduceAFalseAlarm) {
  sim::ScoreBoard board({kOfRaft});
  board.AddCleanRun("raft", 9, Failing("liveness/stuck"));
  reports::Style style;
  style.ascii = true;
  const std::string text = ScoreText(board, {"a=b"}, style);
  EXPECT_NE(text.find("1 of 1 run without a mutant failed\n"),
            std::string::npos);
  EXPECT_NE(text.find("fuzz --seed 9 --set replication.model=raft --set a=b\n"),
            std::string::npos)
      << text;
}

TEST(ModelOf, ReturnsTheReplicationModelOfAMutant) {
  EXPECT_EQ(sim::ModelOf(Mutant::kWalAckBeforeSync), "");
  EXPECT_EQ(sim::ModelOf(Mutant::kPbTruncateToSafe), "primary_backup");
  EXPECT_EQ(sim::ModelOf(Mutant::kRaftForgetsVote), "raft");
  EXPECT_EQ(sim::ModelOf(Mutant::kQuorumHintsCount), "quorum");
}

}  // namespace
}  // namespace wringer::cli
