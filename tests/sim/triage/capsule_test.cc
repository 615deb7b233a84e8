#include "sim/triage/capsule.h"

#include <string>

#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_file.h"

namespace wringer::sim {
namespace {

RunResult RunOf(const Scenario& scenario, std::uint64_t seed,
                std::optional<Nanos> until = std::nullopt) {
  RunOptions options;
  options.seed = seed;
  options.until = until;
  auto result = Run(scenario, options);
  EXPECT_TRUE(result.ok()) << result.status();
  return std::move(*result);
}

Scenario Crashing() {
  Scenario scenario;
  scenario.name = "crashing";
  scenario.run.length = 3 * kSecond;
  scenario.faults.random.emplace();
  scenario.faults.random->crash.weight = 1;
  return scenario;
}

Scenario CapsuleOf(const Scenario& scenario, const RunResult& result) {
  Verdict verdict;
  verdict.violations.push_back({{Rule::kLostAcks}, "safety/lost-ack"});
  return MakeCapsule({scenario, result, verdict}, {});
}

TEST(ReplayCapsule, IsSelfContainedAndReproducesTheDigest) {
  const RunResult result = RunOf(Crashing(), 9);
  const std::string text = DumpScenario(CapsuleOf(Crashing(), result));
  EXPECT_LT(text.size(), std::size_t{64} << 10);
  const ParseResult read = ParseScenario(text, "capsule.toml");
  ASSERT_TRUE(read.ok()) << Render(read.diagnostics);
  EXPECT_FALSE(read.scenario->faults.random);
  EXPECT_EQ(read.scenario->seed, 9u);
  EXPECT_EQ(RunOf(*read.scenario, 9).digest, result.digest);
  EXPECT_EQ(read.scenario->capsule->signature, Signature{"safety/lost-ack"});
}

TEST(ReplayCapsule, ReplayMatchesAllDigestCheckpoints) {
  const RunResult result = RunOf(Crashing(), 9);
  const Scenario capsule = CapsuleOf(Crashing(), result);
  const auto trail = DigestTrailOf(*capsule.capsule);
  ASSERT_TRUE(trail.ok());
  EXPECT_GT(trail->checkpoints.size(), 3u);
  EXPECT_FALSE(FirstDifference(*trail, RunOf(capsule, 9), false));
}

TEST(ReplayCapsule, LocatesDivergenceBetweenTwoCheckpoints) {
  const RunResult result = RunOf(Crashing(), 9);
  Scenario capsule = CapsuleOf(Crashing(), result);
  const auto trail = DigestTrailOf(*capsule.capsule);
  ASSERT_TRUE(trail.ok());
  // The run is equal for two seconds; then another fault happens.
  FaultSpec late;
  late.id = "late";
  late.trigger.at = 2 * kSecond;
  late.nodes = {Target::Node(NodeId(2))};
  capsule.faults.timeline.push_back(late);
  const RunResult other = RunOf(capsule, 9);
  const auto window = FirstDifference(*trail, other, false);
  ASSERT_TRUE(window);
  EXPECT_GT(window->after, 0u);
  EXPECT_LE(window->last - window->after, 4096u);
  for (const DigestCheckpoint& mark : trail->checkpoints) {
    if (mark.at < 2 * kSecond) {
      EXPECT_GE(window->after, mark.event_number);
    }
  }
  EXPECT_TRUE(FirstDifference(*trail, RunOf(Crashing(), 10), false));
}

TEST(ReplayCapsule, PartialReplayIsComparedUpToItsStopTime) {
  const RunResult result = RunOf(Crashing(), 9);
  const Scenario capsule = CapsuleOf(Crashing(), result);
  const auto trail = DigestTrailOf(*capsule.capsule);
  ASSERT_TRUE(trail.ok());
  const RunResult part = RunOf(capsule, 9, 1 * kSecond);
  EXPECT_EQ(part.end_reason, RunEnd::kStopped);
  EXPECT_LT(part.events, result.events);
  EXPECT_FALSE(FirstDifference(*trail, part, true));
  EXPECT_TRUE(FirstDifference(*trail, part, false));
}

TEST(ReplayCapsule, RejectsMalformedDigestsAndCheckpoints) {
  CapsuleSpec capsule;
  capsule.digest = "0123456789abcdef";
  EXPECT_TRUE(DigestTrailOf(capsule).ok());
  capsule.checkpoints = {"4096.17"};
  EXPECT_FALSE(DigestTrailOf(capsule).ok());
  capsule.checkpoints.clear();
  capsule.digest = "0123";
  EXPECT_FALSE(DigestTrailOf(capsule).ok());
}

TEST(ReplayCapsule, StaysSmallForLongRuns) {
  RunResult result;
  for (std::uint64_t i = 1; i <= 100'000; ++i) {
    result.digest_marks.push_back({i * 4096, Nanos(i) * kSecond, i});
  }
  const Scenario capsule = CapsuleOf(Scenario{}, result);
  EXPECT_LE(capsule.capsule->checkpoints.size(), kMaxCheckpoints);
  EXPECT_LT(DumpScenario(capsule).size(), std::size_t{64} << 10);
}

}  // namespace
}  // namespace wringer::sim
