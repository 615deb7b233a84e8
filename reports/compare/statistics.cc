#include "reports/compare/statistics.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "absl/algorithm/container.h"

namespace wringer::reports {
namespace {

// The result of RankingCost() if no run has a value of the measure.
constexpr std::int64_t kNoCost = std::numeric_limits<std::int64_t>::max();

std::int64_t ValueOf(const ComparedRun& run, Measure measure) {
  return run.values[std::size_t(measure)];
}

std::int64_t SquareRoot(std::int64_t n) {
  std::int64_t root = 0;
  for (std::int64_t bit = std::int64_t{1} << 31; bit > 0; bit >>= 1) {
    if ((root + bit) * (root + bit) <= n) root += bit;
  }
  return root;
}

// The greatest k for which n tosses of a coin show fewer than k heads with a
// probability of at most 2.5 %. A run is like a toss: it is below the true
// median with a probability of one half.
std::size_t BinomialLowerBound(std::size_t n) {
  constexpr std::size_t kExact = 60;  // 2^60 outcomes fit into 64 bits
  if (n > kExact) {
    // By the normal distribution: n/2 - 1.96 sqrt(n)/2.
    const auto count = static_cast<std::int64_t>(n);
    return static_cast<std::size_t>(
        (count * 100 - SquareRoot(count * 196 * 196) - 1) / 200);
  }
  const std::uint64_t limit = (std::uint64_t{1} << n) / 40;
  std::uint64_t outcomes = 0;
  std::uint64_t ways = 1;  // n choose k
  std::size_t k = 0;
  while (outcomes + ways <= limit) {
    outcomes += ways;
    // The division is exact, and the product fits into 128 bits.
    ways = static_cast<std::uint64_t>(static_cast<unsigned __int128>(ways) *
                                      (n - k) / (k + 1));
    ++k;
  }
  return k;
}

// The value of the cell's median or worst run (MeasureSummary::ranking_value),
// negated if more is better, so that a lower cost is always better.
std::int64_t RankingCost(const ComparedCell& cell, Measure measure) {
  const MeasureSummary spread = SummarizeMeasure(cell, measure);
  if (spread.run_count == 0) return kNoCost;
  return GetMeasureInfo(measure).more_is_better ? -spread.ranking_value
                                                : spread.ranking_value;
}

// True if so many runs of `worse` are clearly worse than every run of `better`
// that chance is an unlikely cause. If both designs were equal, the k worst of
// 2n runs would all belong to `worse` with the probability
// n/2n * (n-1)/(2n-1) * ... (Rosenbaum, "Tables for a Nonparametric Test of
// Location", 1954). That must be at most 1 in 25, which takes 4 or 5 runs.
bool IsRepeatedlyWorse(const ComparedCell& worse, const ComparedCell& better,
                       Measure measure) {
  const MeasureInfo& info = GetMeasureInfo(measure);
  const MeasureSummary limit = SummarizeMeasure(better, measure);
  std::size_t own = SummarizeMeasure(worse, measure).run_count;
  std::size_t all = own + limit.run_count;
  double chance = 1;
  for (const ComparedRun& run : worse.runs) {
    const std::int64_t value = ValueOf(run, measure);
    if (value == kNoValue || IsWithinNoise(info, value, limit.ranking_value) ||
        (value > limit.ranking_value) == info.more_is_better) {
      continue;
    }
    chance *= static_cast<double>(own--) / static_cast<double>(all--);
  }
  return chance <= 0.04;
}

Difference DifferenceOfWorst(const ComparedCell& cell, const ComparedCell& base,
                             Measure measure) {
  const MeasureSummary ours = SummarizeMeasure(cell, measure);
  const MeasureSummary theirs = SummarizeMeasure(base, measure);
  if (ours.run_count == 0 || theirs.run_count == 0) return {};
  const std::int64_t size = ours.ranking_value - theirs.ranking_value;
  const bool repeats = IsRepeatedlyWorse(cell, base, measure) ||
                       IsRepeatedlyWorse(base, cell, measure);
  return {
      .has_value = true,
      .within_noise = IsWithinNoise(GetMeasureInfo(measure), ours.ranking_value,
                                    theirs.ranking_value),
      .median = size,
      .has_interval =
          IntervalOfMedian(std::min(ours.run_count, theirs.run_count))
              .has_value(),
      .low = repeats ? size : std::min<std::int64_t>(size, 0),
      .high = repeats ? size : std::max<std::int64_t>(size, 0)};
}

}  // namespace

bool IsWithinNoise(const MeasureInfo& info, std::int64_t a, std::int64_t b) {
  // An outage shorter than this is only a slow operation, so it is ignored.
  constexpr std::int64_t kShortestOutage = 50'000'000;
  const std::int64_t larger = std::max(std::abs(a), std::abs(b));
  const bool outage =
      info.worst && info.unit == Unit::kTime && Slice(info.id) != "stale_age";
  if (outage && larger < kShortestOutage) {
    return true;
  }
  return static_cast<__int128>(std::abs(a - b)) * 1'000 <=
         static_cast<__int128>(larger) * info.noise_margin;
}

MeasureSummary SummarizeMeasure(const ComparedCell& cell, Measure measure) {
  const bool needs_reads =
      measure == Measure::kReadAvailability || measure == Measure::kReadOutage;
  std::vector<std::int64_t> values;
  for (const ComparedRun& run : cell.runs) {
    if (needs_reads && run.reads_blocked) return {};
    if (ValueOf(run, measure) != kNoValue) {
      values.push_back(ValueOf(run, measure));
    }
  }
  if (values.empty()) return {};
  absl::c_sort(values);
  const std::size_t last = values.size() - 1;
  const MeasureInfo& info = GetMeasureInfo(measure);
  const std::int64_t worst =
      info.more_is_better ? values.front() : values.back();
  return {values.size(), info.worst ? worst : values[last / 2]};
}

std::optional<Measure> BottleneckOf(const ComparedCell& cell) {
  // At 80 %, requests to an M/M/1 queue wait four times as long as they are
  // served.
  constexpr std::int64_t kSaturated = 800'000;
  using enum Measure;
  // The engine is also busy while it waits for saturated hardware. Syncs come
  // last, because under group commit one is nearly always in progress.
  const std::vector<Measure> layers[] = {{kCpuBusy, kDiskBusy, kNetworkBusy},
                                         {kEngineReadsBusy, kEngineWritesBusy},
                                         {kSyncsBusy}};
  const auto busy = [&cell](Measure one) {
    return SummarizeMeasure(cell, one).ranking_value;
  };
  // A closed loop may wait for several resources in turn, and saturate none.
  constexpr std::int64_t kMostOfTheTime = 500'000;
  for (const std::int64_t least : {kSaturated, kMostOfTheTime}) {
    for (const std::vector<Measure>& layer : layers) {
      const Measure busiest = std::ranges::max(layer, {}, busy);
      if (busy(busiest) >= least) return busiest;
    }
  }
  return std::nullopt;
}

std::optional<RankInterval> IntervalOfMedian(std::size_t n) {
  const std::size_t below = n == 0 ? 0 : BinomialLowerBound(n);
  if (below == 0) return std::nullopt;
  return RankInterval{below - 1, n - below};
}

Difference DifferenceOf(const ComparedCell& cell, const ComparedCell& base,
                        Measure measure) {
  constexpr std::int64_t kPerMille = 1'000;
  if (GetMeasureInfo(measure).worst)
    return DifferenceOfWorst(cell, base, measure);
  std::vector<std::int64_t> differences;
  for (std::size_t i = 0; i < cell.runs.size() && i < base.runs.size(); ++i) {
    const std::int64_t ours = ValueOf(cell.runs[i], measure);
    const std::int64_t theirs = ValueOf(base.runs[i], measure);
    if (ours == kNoValue || theirs == kNoValue) continue;
    if (!GetMeasureInfo(measure).relative_difference || ours == theirs) {
      differences.push_back(ours - theirs);
    } else if (theirs != 0) {
      differences.push_back((ours - theirs) * kPerMille / theirs);
    }
  }
  if (differences.empty()) return {};
  absl::c_sort(differences);
  Difference result{.has_value = true,
                    .within_noise = IsWithinNoise(
                        GetMeasureInfo(measure),
                        SummarizeMeasure(cell, measure).ranking_value,
                        SummarizeMeasure(base, measure).ranking_value),
                    .median = differences[(differences.size() - 1) / 2]};
  if (const auto ranks = IntervalOfMedian(differences.size())) {
    result.has_interval = true;
    result.low = differences[ranks->low];
    result.high = differences[ranks->high];
  }
  return result;
}

DesignChoice ChooseDesign(const Comparison& comparison, Slice load) {
  const std::vector<ComparedCell>& cells = comparison.cells;
  DesignChoice choice;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (cells[i].load == load && IsEligible(comparison, cells[i])) {
      choice.cells.push_back(i);
    }
  }
  if (choice.cells.empty()) return choice;
  for (const Measure measure : comparison.best) {
    const auto cost = [&](std::size_t i) {
      return RankingCost(cells[i], measure);
    };
    const std::size_t best = std::ranges::min(choice.cells, {}, cost);
    const auto is_worse = [&](std::size_t i) {
      return cost(i) > cost(best) &&
             (cost(i) == kNoCost ||
              DifferenceOf(cells[best], cells[i], measure).is_significant());
    };
    if (std::erase_if(choice.cells, is_worse) > 0) choice.decided_by = measure;
  }
  return choice;
}

const ComparedRun& WorstRun(const ComparedCell& cell) {
  const auto badness = [](const ComparedRun& run) {
    const auto violated =
        absl::c_count(run.guarantees, GuaranteeState::kViolated);
    return std::tuple(!run.defect.empty(), !run.dead.empty(),
                      ValueOf(run, Measure::kLostAcks), violated,
                      ValueOf(run, Measure::kWriteOutage));
  };
  return *absl::c_max_element(cell.runs,
                              [&](const ComparedRun& a, const ComparedRun& b) {
                                return badness(a) < badness(b);
                              });
}

std::size_t SeedsWithOtherFaults(const Comparison& comparison) {
  std::size_t others = 0;
  const std::size_t seeds = comparison.cells[0].runs.size();
  for (std::size_t i = 0; i < seeds; ++i) {
    const std::uint64_t first = comparison.cells[0].runs[i].fault_targets_hash;
    others += absl::c_any_of(comparison.cells, [&](const ComparedCell& cell) {
      return cell.runs[i].fault_targets_hash != first;
    });
  }
  return others;
}

}  // namespace wringer::reports
