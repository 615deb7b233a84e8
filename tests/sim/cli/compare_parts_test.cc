// Parts of `wringer compare`: what is a load, what was tested, and what workers
// send.
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gtest/gtest.h"
#include "sim/campaign/compare/compared_run.h"
#include "sim/campaign/compare/test_conditions.h"
#include "sim/scenario/file/scenario_file.h"

namespace wringer::cli {
namespace {

TEST(ComparisonSettings, SeparatesWorkloadKeysFromDesignKeys) {
  for (const char* load :
       {"workload.clients", "workload.keys.count", "workload.mix.get",
        "workload.pace", "workload.protocol", "faults.random", "clocks.drift",
        "run.length"}) {
    EXPECT_TRUE(sim::IsTestConditionKey(load)) << load;
  }
  for (const char* design :
       {"storage.engine", "replication.raft.election", "cluster.nodes",
        "workload.levels.read", "workload.levels.write", "workload.timeout",
        "workload.route", "network.regions", "disk.device", "wal.sync"}) {
    EXPECT_FALSE(sim::IsTestConditionKey(design)) << design;
  }
}

TEST(ComparisonAxes, ParsesNumericValuesInBaseUnits) {
  EXPECT_EQ(sim::NumberIn("10_000"), 10'000);
  EXPECT_EQ(sim::NumberIn("8KiB"), 8'192);
  EXPECT_EQ(sim::NumberIn("open 300/s"), 300);
  EXPECT_EQ(sim::NumberIn("150ms..300ms"), 150'000'000);
  for (const char* word : {"lsm", "n1", "hdd-7200", "unlimited", ""}) {
    EXPECT_EQ(sim::NumberIn(word), std::nullopt) << word;
  }
}

std::string TestedIn(const std::vector<std::string>& files,
                     std::uint64_t kinds_fired = 0) {
  std::vector<sim::DesignCell> cells;
  for (const std::string& file : files) {
    sim::ParseResult read = sim::ParseScenario(
        absl::StrCat("format = 1\nname = \"tested\"\n", file), "tested.toml");
    EXPECT_TRUE(read.ok()) << file;
    if (!read.ok()) return "";
    cells.push_back({.values = {},
                     .labels = {},
                     .settings = {},
                     .scenario = *std::move(read.scenario)});
  }
  return absl::StrJoin(sim::DescribeTestConditions(cells, kinds_fired), "\n");
}

TEST(ComparisonSummary, ListsFaultKindsThatWereNotTested) {
  const std::string calm = TestedIn({""});
  EXPECT_TRUE(absl::StrContains(calm, "Faults planned for each run: none."));
  EXPECT_TRUE(absl::StrContains(calm, "a power loss")) << calm;
  const std::string power = TestedIn(
      {"[faults]\ntimeline = [ { id = \"a\", at = \"1s\", do = \"power-loss\", "
       "node = \"n1\", for = \"1s\" } ]\n"},
      sim::FaultKindBit(sim::FaultKind::kPowerLoss));
  EXPECT_TRUE(
      absl::StrContains(power, "Faults planned for each run: 1 power-loss."));
  const std::size_t not_tried = power.find("Not tested: ");
  ASSERT_NE(not_tried, std::string::npos);
  EXPECT_EQ(power.find("a power loss", not_tried), std::string::npos) << power;
}

TEST(ComparisonSummary, SlowCpuAndCrashesDoNotCoverOtherFaultKinds) {
  const std::string text = TestedIn(
      {"[faults]\ntimeline = [ { id = \"a\", at = \"1s\", do = \"slow-cpu\", "
       "node = \"n1\", factor = 2 } ]\nrandom.crash.weight = 1\n"},
      sim::FaultKindBit(sim::FaultKind::kSlowCpu) |
          sim::FaultKindBit(sim::FaultKind::kCrash));
  EXPECT_TRUE(
      absl::StrContains(text,
                        "Not tested: a power loss, a network partition, "
                        "clock skew, a disk failure, a pause or a slow disk."))
      << text;
}

TEST(ComparisonSummary, NotesExpectationsThatDoNotApply) {
  EXPECT_TRUE(
      absl::StrContains(TestedIn({"expect.lost_acks = 5"}), "[expect]"));
  EXPECT_FALSE(
      absl::StrContains(TestedIn({"expect.lost_acks = 0"}), "[expect]"));
  EXPECT_FALSE(absl::StrContains(TestedIn({"expect.lag.max = 9"}), "[expect]"));
}

TEST(ComparisonSummary, ShowsWhichWorkloadSettingsVary) {
  const std::string text =
      TestedIn({"[workload]\nclients = 4\n", "[workload]\nclients = 8\n"});
  EXPECT_TRUE(absl::StrContains(text, "Workload: varied clients, ")) << text;
  EXPECT_TRUE(absl::StrContains(text, " on 64 keys")) << text;
}

TEST(ComparisonSummary, ShowsRegionsAndTheSourceOfTheirLatencies) {
  const std::string text =
      TestedIn({"[network]\nregions = \"three-continents\"\n"});
  EXPECT_TRUE(absl::StrContains(text, "Tokyo")) << text;
  EXPECT_TRUE(absl::StrContains(text, "1-3 158ms")) << text;
  EXPECT_TRUE(absl::StrContains(text, "Azure, April 2024")) << text;
  EXPECT_FALSE(absl::StrContains(TestedIn({""}), "Regions"));
}

reports::ComparedRun SomeRun() {
  reports::ComparedRun run{.seed = 7, .digest = 0xfeed};
  run.values.fill(reports::kNoValue);
  run.values[std::size_t(reports::Measure::kWriteP50)] = 1'500'000;
  run.guarantees.fill(reports::GuaranteeState::kHolds);
  run.guarantees[0] = reports::GuaranteeState::kViolated;
  return run;
}

TEST(ComparedRuns, RoundTripThroughEncoding) {
  const std::string texts[] = {"", "x", "12 34 56", "n1 lost its disk\nand n2",
                               " begins with a blank"};
  for (const std::string& dead : texts) {
    for (const std::string& defect : texts) {
      reports::ComparedRun run = SomeRun();
      run.dead = dead;
      run.defect = defect;
      run.unmet_expectation = defect + dead;
      run.timeline = {5, {1, 2}, {3, 4}, {{dead, 6, 7}}};
      run.digest = ~std::uint64_t{0};
      run.ends_in_outage = !defect.empty();
      run.reads_blocked = dead != defect;
      run.expectation_unmeasured = dead == defect;
      const auto back = sim::DecodeComparedRun(sim::EncodeComparedRun(run));
      ASSERT_TRUE(back.ok()) << back.status();
      EXPECT_TRUE(*back == run);
    }
  }
}

TEST(ComparedRuns, DecodingRejectsTruncatedOrCorruptInput) {
  reports::ComparedRun run = SomeRun();
  run.dead = "dead";
  const std::string text = sim::EncodeComparedRun(run);
  // Without the end of its text, or with fewer numbers.
  for (const std::size_t size :
       {text.size() - 1, text.size() / 2, std::size_t{5}, std::size_t{0}}) {
    EXPECT_FALSE(sim::DecodeComparedRun(text.substr(0, size)).ok()) << size;
  }
  EXPECT_FALSE(sim::DecodeComparedRun("x" + text).ok());
}

}  // namespace
}  // namespace wringer::cli
