// Comparisons of designs: order statistics, needs, the choice of a design, and
// the same results in text and data.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "reports/compare/comparison.h"
#include "reports/compare/formats.h"
#include "reports/compare/page.h"
#include "reports/compare/recommendation.h"
#include "reports/compare/statistics.h"
#include "reports/compare/table.h"
#include "reports/compare/text.h"
#include "reports/compare/yearly.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr std::int64_t kMillisecond = 1'000'000;

// A design whose n-th run has these values of one measure.
ComparedCell Cell(const std::string& name, Measure measure,
                  const std::vector<std::int64_t>& values) {
  ComparedCell cell;
  cell.name = cell.design = name;
  cell.values = {"\"" + name + "\""};
  cell.labels = {name};
  cell.command = "wringer run s.toml --set storage.engine=" + name;
  for (const std::int64_t value : values) {
    ComparedRun run{.seed = cell.runs.size() + 1};
    run.values.fill(kNoValue);
    run.values[std::size_t(measure)] = value;
    run.guarantees.fill(GuaranteeState::kHolds);
    cell.runs.push_back(run);
  }
  return cell;
}

Comparison TwoEngines() {
  Comparison c;
  c.title = "B-tree or <LSM>?";
  c.axes = {"storage.engine"};
  c.best = {Measure::kWriteP99};
  std::vector<std::int64_t> slow;
  std::vector<std::int64_t> fast;
  for (std::int64_t i = 0; i < 8; ++i) {
    slow.push_back((10 + i) * kMillisecond);
    fast.push_back((5 + i) * kMillisecond);
  }
  c.cells = {Cell("btree", Measure::kWriteP99, slow),
             Cell("lsm", Measure::kWriteP99, fast)};
  return c;
}

TEST(Statistics, MedianConfidenceIntervalMatchesThe95PercentTable) {
  EXPECT_FALSE(IntervalOfMedian(0));
  EXPECT_FALSE(IntervalOfMedian(5)) << "2 of 32 outcomes are too many";
  // The usual table of confidence intervals for the median, with ranks from 0.
  const std::size_t table[][3] = {{6, 0, 5},    {8, 0, 7},    {9, 1, 7},
                                  {16, 3, 12},  {20, 5, 14},  {50, 17, 32},
                                  {64, 23, 40}, {100, 39, 60}};
  for (const auto& [n, low, high] : table) {
    const auto ranks = IntervalOfMedian(n);
    ASSERT_TRUE(ranks) << n;
    EXPECT_EQ(ranks->low, low) << n;
    EXPECT_EQ(ranks->high, high) << n;
  }
}

TEST(Statistics, DifferencesArePairedBySeed) {
  const Comparison c = TwoEngines();
  // The seeds differ more than the designs, but the difference is still found.
  const Difference d = DifferenceOf(c.cells[1], c.cells[0], Measure::kWriteP99);
  EXPECT_TRUE(d.is_significant());
  EXPECT_EQ(d.low, -500);  // 5 against 10 ms, in per mille
  EXPECT_EQ(d.high, -294);
  EXPECT_FALSE(DifferenceOf(c.cells[0], c.cells[0], Measure::kWriteP99)
                   .is_significant());
  EXPECT_FALSE(
      DifferenceOf(c.cells[1], c.cells[0], Measure::kReadP99).has_value);
}

TEST(Measures, ValuesAreRoundedToThreeSignificantDigits) {
  EXPECT_EQ(ValueText(Unit::kThousandths, 4'164), "4.16");
  EXPECT_EQ(ValueText(Unit::kThousandths, 4'165), "4.17");
  EXPECT_EQ(ValueText(Unit::kThousandths, 9'995), "10.0");
  EXPECT_EQ(ValueText(Unit::kThousandths, 12'350), "12.4");
}

TEST(Requirements, AreParsedWithUnitsAndRejectedIfMalformed) {
  Constraint need;
  EXPECT_EQ(ParseConstraint("write_p99 < 5.5ms", &need), "");
  EXPECT_EQ(need.value, 5'500'000);
  EXPECT_EQ(ParseConstraint("write_availability>=99.9%", &need), "");
  EXPECT_EQ(need.value, 999'000);
  EXPECT_EQ(ParseConstraint("linearizable", &need), "");
  EXPECT_TRUE(need.is_guarantee);
  for (const char* wrong : {"", "speed==1", "write_p99", "write_p99<",
                            "write_p99<5KiB", "lost_acks==99999999999999"}) {
    EXPECT_NE(ParseConstraint(wrong, &need), "") << wrong;
  }
}

void SetAll(Measure measure, std::int64_t value, ComparedCell* cell) {
  for (ComparedRun& run : cell->runs) run.values[std::size_t(measure)] = value;
}

std::string BriefText(const Comparison& c) {
  return ComparisonText(c, Style(), /*verbose=*/false);
}

std::vector<std::string> ShortTitles(const Comparison& c) {
  std::vector<std::string> titles;
  for (const ComparisonRow& row : ShortTable(FullTable(c))) {
    titles.push_back(row.title);
  }
  return titles;
}

TEST(ComparisonTable, ShortTableOmitsAMedianThatDiffersOnlyByChance) {
  const auto shows_p99 = [](const std::vector<std::int64_t>& a,
                            const std::vector<std::int64_t>& b) {
    Comparison c = TwoEngines();
    c.best.clear();
    c.cells = {Cell("btree", Measure::kWriteP99, a),
               Cell("lsm", Measure::kWriteP99, b)};
    return std::ranges::count(ShortTitles(c), "write, p99") == 1;
  };
  constexpr std::int64_t kLow = kMillisecond;
  constexpr std::int64_t kHigh = 1000 * kMillisecond;
  EXPECT_FALSE(shows_p99({kLow, kLow, kLow, kLow, kHigh, kHigh, kHigh},
                         {kLow, kHigh, kHigh, kHigh, kHigh, kLow, kLow}));
  EXPECT_TRUE(shows_p99(std::vector(7, kLow), std::vector(7, kHigh)));
  EXPECT_TRUE(shows_p99({kLow}, {kHigh})) << "too few seeds for a test";
}

TEST(DesignRecommendation, RequiresAMetricToOptimize) {
  Comparison c = TwoEngines();
  EXPECT_EQ(Recommendation(c), "Recommended: lsm, by write_p99.");
  c.best.clear();
  EXPECT_EQ(Recommendation(c), "");
}

// "lsm" and "memory" are equally fast, and both are faster than "btree".
TEST(DesignRecommendation, SecondaryMetricOnlyBreaksTies) {
  Comparison c = TwoEngines();
  c.cells.push_back(c.cells[1]);
  c.cells[2].name = c.cells[2].design = "memory";
  EXPECT_EQ(Recommendation(c),
            "No clear difference in write_p99 between lsm and memory: they are "
            "within chance or the simulator's accuracy.");
  c.best.push_back(Measure::kDiskUsed);
  for (std::size_t i = 0; i < c.cells.size(); ++i) {
    SetAll(Measure::kDiskUsed, std::int64_t(i + 1) << 20, &c.cells[i]);
  }
  EXPECT_EQ(Recommendation(c), "Recommended: lsm, by disk_used.");
}

TEST(DesignRecommendation, RequiresEnoughSeedsAndTwoDesigns) {
  Comparison c = TwoEngines();
  for (ComparedCell& cell : c.cells) cell.runs.resize(3);
  EXPECT_EQ(Recommendation(c),
            "Too few seeds to recommend a design: use --seeds 6 or more.");
  c.cells.pop_back();
  EXPECT_EQ(Recommendation(c), "");
}

TEST(DesignRecommendation, ExcludesADesignThatViolatesARequirement) {
  Comparison c = TwoEngines();
  c.needs.emplace_back();
  ASSERT_EQ(ParseConstraint("linearizable", &c.needs[0]), "");
  // One run with a violation excludes a design.
  c.cells[1].runs[3].guarantees[*FindGuarantee("linearizable")] =
      GuaranteeState::kViolated;
  EXPECT_EQ(Recommendation(c),
            "Recommended: btree. No other design meets the requirements.");
  EXPECT_EQ(IneligibleCells(c),
            std::vector<std::string>{
                "lsm: linearizability was violated in 1 of 8 runs"});
  EXPECT_EQ(WorstRun(c.cells[1]).seed, 4u);
  c.cells[0].runs[0].defect = "crashed";
  EXPECT_EQ(Recommendation(c), "No design meets the requirements.");
  EXPECT_TRUE(absl::StrContains(BriefText(c), "DEFECT in btree: crashed"));
}

TEST(DesignRecommendation, ListsTheRiskOfTheRecommendedDesignFirst) {
  Comparison c = TwoEngines();
  c.cells[0].risk = "may return stale values";
  c.cells[1].risk = "may lose acknowledged writes";
  c.needs.emplace_back();
  ASSERT_EQ(ParseConstraint("write_p99<1s", &c.needs[0]), "");
  EXPECT_EQ(RiskNotes(c)[0], "lsm: may lose acknowledged writes.");
}

TEST(DesignRecommendation, ListsDataLossRisksFirstIfNoneIsRecommended) {
  Comparison c = TwoEngines();
  c.best.clear();
  c.cells[0].risk = "may return stale values";
  c.cells[1].risk = "may lose acknowledged writes";
  c.cells[1].may_lose_writes = true;
  EXPECT_EQ(RiskNotes(c)[0], "lsm: may lose acknowledged writes.");
}

TEST(DesignRecommendation, ExcludesADesignThatFailedToRecover) {
  Comparison c = TwoEngines();
  c.cells[1].runs[2].dead = "n2 and n3 lost their disks";
  EXPECT_EQ(Recommendation(c),
            "Recommended: btree. No other design meets the requirements.");
  EXPECT_EQ(IneligibleCells(c)[0],
            "lsm: did not recover in 1 of 8 runs (n2 and n3 lost their "
            "disks)");
  EXPECT_EQ(ShortTitles(c)[0], "recovery");
  EXPECT_EQ(WorstRun(c.cells[1]).seed, 3u);
}

TEST(DesignRecommendation, ComparesOutagesByTheWorstRun) {
  Comparison c = TwoEngines();
  const std::int64_t stops = 300 * kMillisecond;
  c.best = {Measure::kWriteOutage};
  c.cells = {Cell("calm", Measure::kWriteOutage, std::vector<std::int64_t>(8)),
             Cell("stops", Measure::kWriteOutage,
                  {0, stops, stops, 0, stops, 0, 0, stops})};
  EXPECT_EQ(Recommendation(c), "Recommended: calm, by write_outage.");
  // A few milliseconds are a slow operation and no outage.
  for (ComparedRun& run : c.cells[1].runs) {
    run.values[std::size_t(Measure::kWriteOutage)] /= 10;
  }
  EXPECT_TRUE(absl::StartsWith(Recommendation(c), "No clear difference"));
}

TEST(DesignRecommendation, SingleOutlierRunIsNotAClearDifference) {
  Comparison c = TwoEngines();
  c.best = {Measure::kWriteAvailability};
  std::vector<std::int64_t> shares(6, 960'000);
  c.cells = {Cell("four", Measure::kWriteAvailability, shares)};
  shares[2] = 900'000;
  c.cells.push_back(Cell("three", Measure::kWriteAvailability, shares));
  EXPECT_TRUE(absl::StartsWith(Recommendation(c), "No clear difference"));
}

TEST(DesignRecommendation, IgnoresDifferencesWithinSimulatorAccuracy) {
  Comparison c = TwoEngines();
  c.best = {Measure::kThroughput};
  SetAll(Measure::kThroughput, 1'022, &c.cells[0]);
  SetAll(Measure::kThroughput, 1'000, &c.cells[1]);
  EXPECT_TRUE(absl::StartsWith(Recommendation(c), "No clear difference"));
}

TEST(DesignRecommendation, IsMadeSeparatelyForEachWorkload) {
  Comparison c = TwoEngines();
  c.cells.insert(c.cells.end(), {c.cells[0], c.cells[1]});
  for (std::size_t i = 0; i < 4; ++i) {
    c.cells[i].load = i < 2 ? "clients 10" : "clients 20";
  }
  EXPECT_EQ(Recommendation(c), "Recommended: lsm, by write_p99.");
  std::swap(c.cells[2].runs, c.cells[3].runs);
  EXPECT_EQ(Recommendation(c),
            "Recommended with clients 10: lsm, by write_p99. Recommended with "
            "clients 20: btree, by write_p99.");
  for (ComparedCell& cell : c.cells) cell.design = "";
  EXPECT_EQ(Recommendation(c), "No design to recommend: only the load varies.");
}

TEST(Bottleneck, IsTheFirstSaturatedResource) {
  ComparedCell cell = TwoEngines().cells[0];
  SetAll(Measure::kCpuBusy, 490'000, &cell);
  EXPECT_EQ(BottleneckOf(cell), std::nullopt);
  SetAll(Measure::kCpuBusy, 790'000, &cell);
  EXPECT_EQ(BottleneckOf(cell), Measure::kCpuBusy);
  SetAll(Measure::kSyncsBusy, 1'000'000, &cell);
  EXPECT_EQ(BottleneckOf(cell), Measure::kSyncsBusy);
  SetAll(Measure::kEngineWritesBusy, 950'000, &cell);
  EXPECT_EQ(BottleneckOf(cell), Measure::kEngineWritesBusy);
  SetAll(Measure::kCpuBusy, 850'000, &cell);
  SetAll(Measure::kNetworkBusy, 900'000, &cell);
  EXPECT_EQ(BottleneckOf(cell), Measure::kNetworkBusy);
}

TEST(ComparisonTable, ListsLostWritesFirstAndOmitsEqualRows) {
  Comparison c = TwoEngines();
  c.best.clear();
  for (const std::int64_t i : {0, 1}) {
    ComparedCell* const cell = &c.cells[std::size_t(i)];
    SetAll(Measure::kLostAcks, i, cell);
    SetAll(Measure::kThroughput, 1'000, cell);
    SetAll(Measure::kMessages, 4'000, cell);
    SetAll(Measure::kSyncs, 1'000 + 2'000 * i, cell);
  }
  c.cells[1].runs[0].guarantees[*FindGuarantee("linearizable")] =
      GuaranteeState::kViolated;
  EXPECT_EQ(ShortTitles(c),
            (std::vector<std::string>{"lost writes (worst)", "linearizability",
                                      "throughput", "write, p99",
                                      "syncs per write"}));
}

TEST(ComparisonTable, OmitsReadAvailabilityIfARunAttemptedNoReads) {
  Comparison c = TwoEngines();
  SetAll(Measure::kReadAvailability, 1'000'000, &c.cells[0]);
  c.cells[0].runs[5].reads_blocked = true;
  EXPECT_EQ(
      SummarizeMeasure(c.cells[0], Measure::kReadAvailability).ranking_value,
      kNoValue);
}

// Every measure has arbitrary values, and some designs fail some checks.
TEST(ComparisonTable, FitsTheScreenAndShowsEveryFailure) {
  std::uint64_t state = 1;
  const auto below = [&state](std::uint64_t limit) {
    state = state * 6'364'136'223'846'793'005u + 1'442'695'040'888'963'407u;
    return (state >> 33) % limit;
  };
  for (int round = 0; round < 200; ++round) {
    Comparison c = TwoEngines();
    c.conditions = "Faults: crash.";
    c.cells.clear();
    for (std::uint64_t left = 1 + below(12); left > 0; --left) {
      ComparedCell cell =
          Cell(absl::StrCat("design-", left), c.best[0], {1, 1});
      for (std::size_t i = 0; i < kMeasureCount; ++i) {
        SetAll(Measure(i), std::int64_t(below(1'000'000)), &cell);
      }
      cell.risk = absl::StrCat("may lose something of kind ", below(4));
      c.cells.push_back(cell);
    }
    const std::size_t broken = 1 + below(kGuaranteeCount - 1);
    c.cells[below(c.cells.size())].runs[1].guarantees[broken] =
        GuaranteeState::kViolated;
    const std::string text = BriefText(c);
    EXPECT_LE(std::ranges::count(text, '\n'), 24) << text;
    EXPECT_TRUE(absl::StrContains(text, "violated in 1 of 2")) << text;
    for (const Slice line : absl::StrSplit(text, '\n')) {
      EXPECT_LE(Utf8Columns(line), 100u) << text;
    }
  }
}

TEST(YearlyEstimate, DowntimeIncludesFailoversAndOverlappingFailures) {
  FailureRates rates;
  ASSERT_EQ(ParseRates("failures=4, repair=1h, disks=2%, rebuild=6h", &rates),
            "");
  EXPECT_DOUBLE_EQ(rates.disk_losses_per_year, 0.02);
  // One node: each failure stops it until it is repaired.
  const YearlyEstimate one =
      EstimateYear(rates, {.nodes = 1, .tolerated_failures = 0, .copies = 1});
  EXPECT_NEAR(one.outage_seconds, 4 * 3'600, 10);
  EXPECT_NEAR(one.disk_losses, 0.02, 1e-9);
  // Three nodes: 12 failovers, and seldom two nodes that are down together:
  // 3 pairs, each for (4 h / 8766 h)^2 of the time.
  const YearlyEstimate three = EstimateYear(rates, {.nodes = 3,
                                                    .tolerated_failures = 1,
                                                    .copies = 2,
                                                    .outage_seconds = 0.5,
                                                    .lost_writes = 2});
  EXPECT_DOUBLE_EQ(three.failover_seconds, 6);
  EXPECT_DOUBLE_EQ(three.lost_writes, 24);
  EXPECT_NEAR(three.outage_seconds - 6, 3 * 4 * 4 * 3'600 / 8'766.0, 0.1);
  EXPECT_LT(three.disk_losses, one.disk_losses / 1'000);
  // Three groups on nine nodes cost three times as much as one on three nodes.
  const YearlyEstimate nine = EstimateYear(rates, {.nodes = 9,
                                                   .groups = 3,
                                                   .group_size = 3,
                                                   .tolerated_failures = 1,
                                                   .copies = 2,
                                                   .outage_seconds = 0.5});
  EXPECT_DOUBLE_EQ(nine.outage_seconds, 3 * three.outage_seconds);
  EXPECT_DOUBLE_EQ(nine.disk_losses, 3 * three.disk_losses);
  for (const char* wrong :
       {"", "failures=4", "failures=4,repair=1,disks=1,rebuild=1h",
        "failures=-1,repair=1h,disks=1,rebuild=1h",
        "failures=nan,repair=1h,disks=1,rebuild=1h", "speed=1"}) {
    EXPECT_NE(ParseRates(wrong, &rates), "") << wrong;
  }
}

// Sets what the runs of one design say about linearizability.
void Judge(const std::vector<GuaranteeState>& states, ComparedCell* cell) {
  for (std::size_t i = 0; i < cell->runs.size(); ++i) {
    cell->runs[i].guarantees[*FindGuarantee("linearizable")] =
        states[i % states.size()];
  }
}

TEST(Guarantees, UntestedGuaranteeIsNeverReportedAsHolding) {
  Comparison c = TwoEngines();
  for (ComparedCell& cell : c.cells) Judge({GuaranteeState::kUntested}, &cell);
  const std::string note = "Not checked in any run: linearizability.";
  const std::string text = ComparisonText(c, Style(), /*verbose=*/true);
  EXPECT_TRUE(absl::StrContains(text, note)) << text;
  EXPECT_TRUE(absl::StrContains(ComparisonPage(c), note));
  EXPECT_TRUE(absl::StrContains(ComparisonJson(c), note));
  EXPECT_TRUE(
      absl::StrContains(ComparisonJson(c), "\"linearizable\":\"........\""));
  EXPECT_TRUE(absl::StrContains(ComparisonCsv(c), ",not checked,"));
  // A condition that was never tested is not fulfilled.
  c.needs.emplace_back();
  ASSERT_EQ(ParseConstraint("linearizable", &c.needs[0]), "");
  EXPECT_EQ(Recommendation(c), "No design meets the requirements.");
  EXPECT_EQ(IneligibleCells(c)[0],
            "btree: linearizable was not tested in any run");
}

TEST(Guarantees, ReportShowsHowManyRunsTestedEach) {
  Comparison c = TwoEngines();
  Judge({GuaranteeState::kUntested, GuaranteeState::kHolds}, &c.cells[0]);
  const auto markdown = [&c] {
    return ComparisonMarkdown(c, /*verbose=*/true);
  };
  EXPECT_TRUE(absl::StrContains(
      markdown(), "| linearizability | not seen (4 of 8 tested) | not seen |"));
  Judge({GuaranteeState::kUntested}, &c.cells[0]);
  EXPECT_TRUE(absl::StrContains(
      markdown(), "| linearizability | not checked | not seen |"));
}

TEST(ComparisonOutput, AllFormatsShowTheSameFigures) {
  const Comparison c = TwoEngines();
  EXPECT_TRUE(absl::StrContains(BriefText(c), "Recommended: lsm"));
  EXPECT_TRUE(absl::StrContains(BriefText(c), "8.0 ms"));
  EXPECT_TRUE(absl::StrContains(ComparisonMarkdown(c, /*verbose=*/false),
                                "| write, p99 | 13 ms | 8.0 ms |"));
  EXPECT_TRUE(absl::StrContains(ComparisonCsv(c), "\nlsm,1,"));
}

TEST(ComparisonOutput, UserTextStaysTextInMarkdownAndCsv) {
  Comparison c = TwoEngines();
  c.cells[0].name = "<img src=x>";
  c.cells[0].values = {"=1+1"};
  c.cells[1].values = {"-5"};
  const std::string markdown = ComparisonMarkdown(c, /*verbose=*/true);
  EXPECT_TRUE(markdown.contains("\\<img")) << markdown;
  for (std::size_t at = markdown.find('<'); at != std::string::npos;
       at = markdown.find('<', at + 1)) {
    EXPECT_EQ(markdown[at - 1], '\\') << markdown.substr(at);
  }
  EXPECT_TRUE(ComparisonCsv(c).contains("\n'=1+1,1,"));
  EXPECT_TRUE(ComparisonCsv(c).contains("\n-5,1,"));
}

TEST(ComparisonOutput, UserTextIsEscapedInHtml) {
  const std::string page = ComparisonPage(TwoEngines());
  EXPECT_TRUE(absl::StrContains(page, "<h1>B-tree or &lt;LSM&gt;?</h1>"));
  EXPECT_FALSE(absl::StrContains(page, "<LSM>"));
  EXPECT_FALSE(absl::StrContains(page, "<!--wringer:"));
}

}  // namespace
}  // namespace wringer::reports
