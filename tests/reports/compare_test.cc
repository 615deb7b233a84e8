// Comparisons of designs: order statistics, needs, the choice of a design, and
// the same results in text and data.
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "reports/compare/answer.h"
#include "reports/compare/comparison.h"
#include "reports/compare/formats.h"
#include "reports/compare/loads.h"
#include "reports/compare/page.h"
#include "reports/compare/statistics.h"
#include "reports/compare/text.h"
#include "reports/compare/yearly.h"

namespace wringer::reports {
namespace {

constexpr std::int64_t kMillisecond = 1'000'000;

// A design whose n-th run has these values of one measure.
ComparedCell Cell(const std::string& name, Measure measure,
                  const std::vector<std::int64_t>& values) {
  ComparedCell cell;
  cell.name = name;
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

TEST(Statistics, RanksHoldTheMedianWithAtLeast95Percent) {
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
  EXPECT_TRUE(d.clear());
  EXPECT_EQ(d.low, -500);  // 5 against 10 ms, in per mille
  EXPECT_EQ(d.high, -294);
  EXPECT_FALSE(
      DifferenceOf(c.cells[0], c.cells[0], Measure::kWriteP99).clear());
  EXPECT_FALSE(DifferenceOf(c.cells[1], c.cells[0], Measure::kReadP99).known);
}

TEST(Measures, ThousandthsAreRoundedAsOnThePage) {
  EXPECT_EQ(ValueText(Unit::kThousandths, 4'164), "4.16");
  EXPECT_EQ(ValueText(Unit::kThousandths, 4'165), "4.17");
  EXPECT_EQ(ValueText(Unit::kThousandths, 9'995), "10.0");
  EXPECT_EQ(ValueText(Unit::kThousandths, 12'350), "12.4");
}

TEST(Needs, AreReadWithUnitsAndRefusedWithAReason) {
  Need need;
  EXPECT_EQ(ParseNeed("write_p99 < 5.5ms", &need), "");
  EXPECT_EQ(need.value, 5'500'000);
  EXPECT_EQ(ParseNeed("write_availability>=99.9%", &need), "");
  EXPECT_EQ(need.value, 999'000);
  EXPECT_EQ(ParseNeed("linearizable", &need), "");
  EXPECT_TRUE(need.is_guarantee);
  for (const char* wrong : {"", "speed==1", "write_p99", "write_p99<",
                            "write_p99<5KiB", "lost_acks==99999999999999"}) {
    EXPECT_NE(ParseNeed(wrong, &need), "") << wrong;
  }
}

// "fast" and "small" each win one measure; "btree" is as slow as "small" and
// needs more space.
TEST(Choice, TradeOffsNameTheDesignsThatNoOtherBeats) {
  Comparison c = TwoEngines();
  EXPECT_EQ(TradeOffs(c), "") << "one design is the best";
  c.best.push_back(Measure::kDiskUsed);
  c.cells = {Cell("btree", Measure::kWriteP99, {9}),
             Cell("fast", Measure::kWriteP99, {5}),
             Cell("small", Measure::kWriteP99, {9})};
  const std::int64_t space[] = {30, 20, 10};
  for (std::size_t i = 0; i < c.cells.size(); ++i) {
    c.cells[i].runs[0].values[std::size_t(Measure::kDiskUsed)] = space[i];
  }
  EXPECT_EQ(TradeOffs(c).find("Best trade-offs: fast; small."), 0u);
}

// "lsm" and "memory" are equally fast, and both are faster than "btree".
TEST(Choice, ALaterMeasureOnlyBreaksTies) {
  Comparison c = TwoEngines();
  c.cells.push_back(c.cells[1]);
  c.cells[2].name = "memory";
  c.best.push_back(Measure::kDiskUsed);
  for (std::size_t i = 0; i < c.cells.size(); ++i) {
    for (ComparedRun& run : c.cells[i].runs) {
      run.values[std::size_t(Measure::kDiskUsed)] =
          std::int64_t(i + 1) * 100 * 1024 * 1024;
    }
  }
  EXPECT_EQ(Headline(c),
            "Recommended: lsm. Trade-off: disk space 200 MiB instead of 100 "
            "MiB with btree.");
}

// Designs "a", "b", ... with these median latencies of writes, reads and scans.
Comparison WithLatencies(const std::vector<std::vector<std::int64_t>>& cells) {
  Comparison c;
  c.best = {Measure::kWriteP50, Measure::kReadP50, Measure::kScanP50};
  for (const std::vector<std::int64_t>& values : cells) {
    c.cells.push_back(Cell(std::string(1, char('a' + c.cells.size())),
                           c.best[0], std::vector<std::int64_t>(8)));
    for (ComparedRun& run : c.cells.back().runs) {
      for (std::size_t i = 0; i < values.size(); ++i) {
        run.values[std::size_t(c.best[i])] = values[i];
      }
    }
  }
  return c;
}

TEST(Choice, EqualDesignsDoNotHideADifference) {
  EXPECT_EQ(Headline(WithLatencies({{10, 40}, {10, 40}, {40, 10}, {40, 10}})),
            "Recommended: a, or b. They are equally good.");
  // "c" and "d" are better only within the error of the model.
  EXPECT_EQ(Headline(WithLatencies({{10, 27}, {10, 27}, {90, 26}, {90, 26}})),
            "Recommended: a, or b. They are equally good.");
}

TEST(Choice, DesignsThatBeatEachOtherInACycleLeaveAFront) {
  EXPECT_EQ(Front(WithLatencies({{100, 108, 116},
                                 {116, 100, 108},
                                 {108, 116, 100},
                                 {900, 972, 1044},
                                 {1044, 900, 972},
                                 {972, 1044, 900},
                                 {2000, 2000, 2000}})),
            (std::vector<std::size_t>{0, 1, 2}));
}

TEST(Choice, SmallDifferencesDoNotAddUpAlongAChain) {
  const std::vector<std::size_t> ends = {0, 2};
  EXPECT_EQ(Front(WithLatencies({{100, 90}, {108, 60}, {116, 30}})), ends);
  EXPECT_EQ(Front(WithLatencies({{116, 30}, {108, 60}, {100, 90}})), ends);
}

TEST(Choice, NothingIsRecommendedWithoutEnoughToCompare) {
  Comparison c = TwoEngines();
  for (ComparedCell& cell : c.cells) cell.runs.resize(3);
  EXPECT_EQ(Headline(c),
            "Too few seeds to recommend a design: use --seeds 6 or more.");
  c.cells.pop_back();
  c.left_out = {"lsm: needs a disk"};
  EXPECT_EQ(Headline(c),
            "Nothing to compare: only btree can run this scenario.");
}

TEST(Choice, ADesignThatBreaksANeedIsNeverChosen) {
  Comparison c = TwoEngines();
  EXPECT_EQ(Headline(c), "Recommended: lsm.");
  EXPECT_EQ(Front(c), std::vector<std::size_t>{1});
  c.needs.emplace_back();
  ASSERT_EQ(ParseNeed("linearizable", &c.needs[0]), "");
  // One run with a violation excludes a design.
  c.cells[1].runs[3].guarantees[*FindGuarantee("linearizable")] =
      GuaranteeState::kViolated;
  EXPECT_EQ(Headline(c),
            "Recommended: btree. No other design meets the requirements.");
  EXPECT_EQ(RefusedCells(c),
            std::vector<std::string>{
                "lsm: linearizability was violated in 1 of 8 runs"});
  EXPECT_EQ(WorstRun(c.cells[1]).seed, 4u);
  c.cells[0].runs[0].defect = "crashed";
  EXPECT_EQ(Headline(c), "No design meets the requirements.");
}

// A design that may lose writes is recommended only if no other design is
// safer, even if it lost nothing in these runs.
TEST(Advice, ADesignThatMayLoseWritesElsewhereIsNeverTheFirstAnswer) {
  Comparison c = TwoEngines();
  c.cells[1].loses = 0b110;
  c.cells[1].risk = "may lose acknowledged writes after a power loss";
  c.cells[0].loses = 0b010;
  c.cells[0].risk = "may lose acknowledged writes after a lost disk";
  EXPECT_EQ(Headline(c),
            "Recommended: btree. The other designs are riskier. It may lose "
            "acknowledged "
            "writes after a lost disk. Trade-off: write, p99 13 ms instead of "
            "8.0 ms with lsm.");
  ASSERT_EQ(RiskierCells(c).size(), 1u);
  EXPECT_EQ(RiskierCells(c)[0],
            "lsm may lose acknowledged writes after a power loss. Advantages: "
            "write, p99 8.0 ms instead of 13 ms.");
  // Designs with the same risk are compared, and the answer says the risk.
  c.cells[0].loses = c.cells[1].loses;
  EXPECT_EQ(
      Headline(c),
      "Recommended: lsm. It may lose acknowledged writes after a power loss.");
  EXPECT_TRUE(RiskierCells(c).empty());
}

TEST(Advice, ClassesOfFaultsCountFirstAndThenRanks) {
  const auto cell = [](std::uint32_t loses, std::vector<std::uint32_t> ranks) {
    ComparedCell made;
    made.loses = loses;
    made.risk_ranks = std::move(ranks);
    return made;
  };
  const ComparedCell weak = cell(0b01, {1, 1});
  EXPECT_TRUE(IsSafer(weak, cell(0b11, {0, 0})));
  EXPECT_TRUE(IsSafer(cell(0b01, {0, 1}), weak));
  EXPECT_FALSE(IsSafer(cell(0b01, {0, 2}), weak));
  EXPECT_FALSE(IsSafer(weak, weak));
}

TEST(Advice, ADeadClusterIsOutWhateverItsReason) {
  Comparison c = TwoEngines();
  c.cells[1].runs[2].dead = "n2 and n3 lost their disks";
  EXPECT_EQ(Headline(c),
            "Recommended: btree. No other design meets the requirements.");
  EXPECT_EQ(RefusedCells(c)[0],
            "lsm: did not recover in 1 of 8 runs (n2 and n3 lost their "
            "disks)");
  EXPECT_EQ(WorstRun(c.cells[1]).seed, 3u);
}

TEST(Advice, OfOutagesTheWorstRunCounts) {
  Comparison c = TwoEngines();
  const std::int64_t stops = 300 * kMillisecond;
  c.best = {Measure::kWriteOutage};
  c.cells = {Cell("calm", Measure::kWriteOutage, std::vector<std::int64_t>(8)),
             Cell("stops", Measure::kWriteOutage,
                  {0, stops, stops, 0, stops, 0, 0, stops})};
  EXPECT_EQ(Headline(c), "Recommended: calm.");
  EXPECT_EQ(AnswersOf(c)[0].against, "300 ms less than stops (worst run)");
  // A few milliseconds are a slow operation and no outage.
  for (ComparedRun& run : c.cells[1].runs) {
    run.values[std::size_t(Measure::kWriteOutage)] /= 10;
  }
  EXPECT_EQ(AnswersOf(c)[0].against, "as good as stops");
}

TEST(Advice, OneBadRunMayBeChance) {
  Comparison c = TwoEngines();
  c.best = {Measure::kCanWrite};
  std::vector<std::int64_t> shares(6, 960'000);
  c.cells = {Cell("four", Measure::kCanWrite, shares)};
  shares[2] = 900'000;
  c.cells.push_back(Cell("three", Measure::kCanWrite, shares));
  EXPECT_EQ(Headline(c), "No clear difference between the best designs.");
  // If a later measure decides, the answer warns of that run.
  c.best.push_back(Measure::kSyncs);
  for (std::size_t i = 0; i < shares.size(); ++i) {
    c.cells[0].runs[i].values[std::size_t(Measure::kSyncs)] = 4'000;
    c.cells[1].runs[i].values[std::size_t(Measure::kSyncs)] = 3'000;
  }
  EXPECT_TRUE(
      absl::StartsWith(Headline(c), "Recommended: three. More --seeds may"));
}

// Five nodes eliminate three, and four are between them.
TEST(Advice, ADesignDoesNotWinBecauseItsRivalWasEliminated) {
  Comparison c = TwoEngines();
  c.best = {Measure::kCanWrite, Measure::kSyncs};
  constexpr std::int64_t kLow = 850'000;
  constexpr std::int64_t kHigh = 950'000;
  c.cells = {
      Cell("three", Measure::kCanWrite, {kLow, kLow, kLow, kLow, kLow, kHigh}),
      Cell("four", Measure::kCanWrite,
           {kLow, kHigh, kHigh, kHigh, kHigh, kHigh}),
      Cell("five", Measure::kCanWrite, std::vector<std::int64_t>(6, kHigh))};
  std::int64_t syncs = 3'000;
  for (ComparedCell& cell : c.cells) {
    for (ComparedRun& run : cell.runs) {
      run.values[std::size_t(Measure::kSyncs)] = syncs;
    }
    syncs += 1'000;
  }
  EXPECT_TRUE(absl::StartsWith(Headline(c), "Recommended: five."))
      << Headline(c);
}

TEST(Advice, NamesALowAvailabilityThatWasNotAskedFor) {
  Comparison c = TwoEngines();
  for (std::size_t i = 0; i < c.cells[0].runs.size(); ++i) {
    c.cells[0].runs[i].values[std::size_t(Measure::kCanWrite)] = 1'000'000;
    c.cells[1].runs[i].values[std::size_t(Measure::kCanWrite)] = 450'000;
  }
  EXPECT_EQ(Headline(c),
            "Recommended: lsm. Its write availability is only 45 %, compared "
            "to 100 % "
            "with btree.");
}

TEST(Advice, AgreesWithTheYearlyDowntime) {
  Comparison c = TwoEngines();
  c.best = {Measure::kCanWrite, Measure::kWriteP99};
  c.cells[0].year = Year{.outage_seconds = 4};
  c.cells[1].year = Year{.outage_seconds = 22};
  EXPECT_EQ(Recommendation(c).only, "btree");
  c.cells[1].year->outage_seconds = 5;
  EXPECT_EQ(Recommendation(c).only, "lsm");
}

TEST(Advice, ATimeoutIsNotRecommendedWithoutPauses) {
  Comparison c = TwoEngines();
  c.untested_timeout = "replication.raft.election";
  EXPECT_TRUE(absl::StartsWith(Headline(c), "No recommendation for "));
  EXPECT_TRUE(absl::EndsWith(Headline(c), "Best without pauses: lsm."));
}

TEST(Advice, WhatTheModelCannotTellIsNoDifference) {
  Comparison c = TwoEngines();
  c.best = {Measure::kThroughput};
  c.cells = {
      Cell("btree", Measure::kThroughput, std::vector<std::int64_t>(8, 1'022)),
      Cell("lsm", Measure::kThroughput, std::vector<std::int64_t>(8, 1'000))};
  EXPECT_EQ(AnswersOf(c)[0].against, "as good as lsm");
  EXPECT_EQ(Headline(c), "No clear difference between the best designs.");
}

TEST(Advice, ALoadIsNoDesignToTake) {
  Comparison c = TwoEngines();
  c.axes = {"workload.clients"};
  c.loads = {0};
  c.cells[0].load = "clients 10";
  c.cells[1].load = "clients 20";
  EXPECT_EQ(Headline(c),
            "This compares loads, not designs. write, p99: 13 ms with clients "
            "10, 8.0 ms with clients 20.");
  EXPECT_EQ(AnswersOf(c)[0].cell, "falls");
  c.cells[1].runs = c.cells[0].runs;
  for (ComparedRun& run : c.cells[1].runs) {
    ++run.values[std::size_t(Measure::kWriteP99)];
  }
  EXPECT_EQ(AnswersOf(c)[0].cell, "is equal") << "both print as 13 ms";
  // Two designs under two loads: the answer is a design for each load.
  Comparison both = TwoEngines();
  both.loads = {1};
  both.cells.insert(both.cells.end(), {both.cells[0], both.cells[1]});
  for (std::size_t i = 0; i < 4; ++i) {
    both.cells[i].design = i % 2 == 0 ? "btree" : "lsm";
    both.cells[i].load = i < 2 ? "clients 10" : "clients 20";
  }
  EXPECT_EQ(Headline(both), "Recommended with every load: lsm.");
  std::swap(both.cells[2].runs, both.cells[3].runs);
  EXPECT_EQ(
      Headline(both),
      "Recommended with clients 10: lsm. Recommended with clients 20: btree.");
}

TEST(Advice, TheKneeIsBeforeTheLoadThatMultipliesTheLatency) {
  Curve curve{.design = "", .measure = Measure::kWriteP50, .figures = {}};
  curve.figures = {1'000, 1'200, 2'900, 9'500, 40'000};
  EXPECT_EQ(KneeOf(curve), std::size_t{2});
  curve.figures = {1'000, 2'900, 8'000};
  EXPECT_EQ(KneeOf(curve), std::nullopt);
  // An outage is the worst time of a run. Such measures have no knee.
  curve.measure = Measure::kWriteOutage;
  curve.figures = {1'000, 9'000};
  EXPECT_EQ(KneeOf(curve), std::nullopt);
}

TEST(Advice, SaysWhenALimitOfTheClientsDecides) {
  Comparison c = TwoEngines();
  c.cells[0].runs[0].client_decides = true;
  EXPECT_TRUE(absl::StrContains(FairnessOf(c)[0], "btree (1 of 8)"));
  // Equal outages then say nothing about the designs.
  c.best = {Measure::kWriteOutage};
  const std::vector<std::int64_t> second(8, 1'000 * kMillisecond);
  c.cells = {Cell("fast", Measure::kWriteOutage, second),
             Cell("slow", Measure::kWriteOutage, second)};
  EXPECT_EQ(Headline(c), "No clear difference between the best designs.");
  c.cells[1].runs[0].client_decides = true;
  EXPECT_TRUE(absl::StrContains(Headline(c), "the client timeout may hide"));
}

TEST(Yearly, AddsFailoversAndNodesThatAreDownTogether) {
  FailureRates rates;
  ASSERT_EQ(ParseRates("failures=4, repair=1h, disks=2%, rebuild=6h", &rates),
            "");
  EXPECT_DOUBLE_EQ(rates.disks, 0.02);
  // One node: each failure stops it until it is repaired.
  const Year one = YearOf(rates, {.nodes = 1, .can_lose = 0, .copies = 1});
  EXPECT_NEAR(one.outage_seconds, 4 * 3'600, 10);
  EXPECT_NEAR(one.disk_losses, 0.02, 1e-9);
  // Three nodes: 12 failovers, and seldom two nodes that are down together:
  // 3 pairs, each for (4 h / 8766 h)^2 of the time.
  const Year three = YearOf(rates, {.nodes = 3,
                                    .can_lose = 1,
                                    .copies = 2,
                                    .outage_seconds = 0.5,
                                    .lost_writes = 2});
  EXPECT_DOUBLE_EQ(three.failover_seconds, 6);
  EXPECT_DOUBLE_EQ(three.lost_writes, 24);
  EXPECT_NEAR(three.outage_seconds - 6, 3 * 4 * 4 * 3'600 / 8'766.0, 0.1);
  EXPECT_LT(three.disk_losses, one.disk_losses / 1'000);
  // Three groups on nine nodes cost three times as much as one on three nodes.
  const Year nine = YearOf(rates, {.nodes = 9,
                                   .groups = 3,
                                   .group_size = 3,
                                   .can_lose = 1,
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

TEST(Guarantees, OneThatNoRunTestedIsNeverSaidToHold) {
  Comparison c = TwoEngines();
  for (ComparedCell& cell : c.cells) Judge({GuaranteeState::kUntested}, &cell);
  const std::string note = "Not checked in any run: linearizability.";
  const std::string text =
      ComparisonText(c, {.color = false, .ascii = false, .width = 100});
  EXPECT_TRUE(absl::StrContains(text, note)) << text;
  EXPECT_TRUE(absl::StrContains(ComparisonMarkdown(c), note));
  EXPECT_TRUE(absl::StrContains(ComparisonPage(c), note));
  EXPECT_TRUE(absl::StrContains(ComparisonJson(c), note));
  EXPECT_TRUE(
      absl::StrContains(ComparisonJson(c), "\"linearizable\":\"........\""));
  EXPECT_TRUE(absl::StrContains(ComparisonCsv(c), ",not checked,"));
  // A condition that was never tested is not fulfilled.
  c.needs.emplace_back();
  ASSERT_EQ(ParseNeed("linearizable", &c.needs[0]), "");
  EXPECT_EQ(Headline(c), "No design meets the requirements.");
  EXPECT_EQ(RefusedCells(c)[0],
            "btree: linearizable was not tested in any run");
}

TEST(Guarantees, SayHowManyRunsTestedThem) {
  Comparison c = TwoEngines();
  Judge({GuaranteeState::kUntested, GuaranteeState::kHolds}, &c.cells[0]);
  EXPECT_TRUE(GuaranteesShown(c).empty());
  EXPECT_EQ(GuaranteeNotes(c)[1],
            "Held in the runs that tested it: linearizability (12 of 16).");
  EXPECT_EQ(GuaranteeText(c.cells[0], *FindGuarantee("linearizable")),
            "holds in 4 of 8");
  // The designs differ, so the table shows it.
  Judge({GuaranteeState::kUntested}, &c.cells[0]);
  EXPECT_EQ(GuaranteesShown(c).size(), 1u);
  EXPECT_TRUE(absl::StrContains(ComparisonMarkdown(c),
                                "| linearizability | not checked | holds |"));
}

TEST(Outputs, SayTheAnswerAndFitTheTerminal) {
  const Comparison c = TwoEngines();
  const std::string text =
      ComparisonText(c, {.color = false, .ascii = false, .width = 100});
  EXPECT_TRUE(absl::StrContains(text, "Recommended: lsm."));
  EXPECT_TRUE(absl::StrContains(text, "8.0 ms"));
  for (std::size_t from = 0; from < text.size();) {
    const std::size_t end = text.find('\n', from);
    EXPECT_LE(end - from, 110u) << text.substr(from, end - from);
    from = end + 1;
  }
  EXPECT_TRUE(absl::StrContains(ComparisonMarkdown(c), "| write, p99 |"));
  EXPECT_TRUE(absl::StrContains(ComparisonCsv(c), "\nlsm,1,"));
}

TEST(Outputs, TextOfUsersIsNeverCodeInThePage) {
  const std::string page = ComparisonPage(TwoEngines());
  EXPECT_TRUE(absl::StrContains(page, "<h1>Recommended: lsm.</h1>"));
  EXPECT_FALSE(absl::StrContains(page, "<LSM>"));
  EXPECT_FALSE(absl::StrContains(page, "<!--wringer:"));
}

}  // namespace
}  // namespace wringer::reports
