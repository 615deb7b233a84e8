#include "reports/compare/statistics.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "absl/algorithm/container.h"

namespace wringer::reports {
namespace {

// The result of Cost() if no run has a value of the measure.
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
std::size_t CoinsBelow(std::size_t n) {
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

// The value of the cell's median or worst run (Spread::figure), negated if more
// is better, so that a lower cost is always better.
std::int64_t Cost(const ComparedCell& cell, Measure measure) {
  const Spread spread = SpreadOf(cell, measure);
  if (spread.runs == 0) return kNoCost;
  return Info(measure).more_is_better ? -spread.figure : spread.figure;
}

// True if `a` and `b` differ by less than the error of the simulator's model.
bool Blurred(const MeasureInfo& info, std::int64_t a, std::int64_t b) {
  // An outage shorter than this is only a slow operation, so it is ignored.
  constexpr std::int64_t kShortestOutage = 50'000'000;
  const std::int64_t larger = std::max(std::abs(a), std::abs(b));
  const bool outage =
      info.worst && info.unit == Unit::kTime && Slice(info.id) != "stale_age";
  if (outage && larger < kShortestOutage) {
    return true;
  }
  return static_cast<__int128>(std::abs(a - b)) * 1'000 <=
         static_cast<__int128>(larger) * info.blur;
}

// The yearly estimate includes the mean failover time of only a few runs, so
// only a large difference counts.
bool HasLessDowntime(const ComparedCell& a, const ComparedCell& b) {
  constexpr double kMargin = 1.5;
  return a.year && b.year &&
         kMargin * a.year->outage_seconds < b.year->outage_seconds;
}

bool Dominates(const ComparedCell& a, const ComparedCell& b,
               const std::vector<Measure>& measures) {
  if (HasLessDowntime(b, a)) return false;
  bool better = HasLessDowntime(a, b);
  for (const Measure measure : measures) {
    const std::int64_t cost_a = Cost(a, measure);
    const std::int64_t cost_b = Cost(b, measure);
    const bool known = std::max(cost_a, cost_b) != kNoCost;
    if (known && Blurred(Info(measure), cost_a, cost_b)) continue;
    const Difference difference = DifferenceOf(a, b, measure);
    if (difference.has_interval && !difference.clear()) continue;
    if (cost_a > cost_b) return false;
    better = better || cost_a < cost_b;
  }
  return better;
}

// True if so many runs of `worse` are clearly worse than every run of `better`
// that chance is an unlikely cause. If both designs were equal, the k worst of
// 2n runs would all belong to `worse` with the probability
// n/2n * (n-1)/(2n-1) * ... (Rosenbaum, "Tables for a Nonparametric Test of
// Location", 1954). That must be at most 1 in 25, which takes 4 or 5 runs.
bool IsRepeatedlyWorse(const ComparedCell& worse, const ComparedCell& better,
                       Measure measure) {
  const MeasureInfo& info = Info(measure);
  const Spread limit = SpreadOf(better, measure);
  std::size_t own = SpreadOf(worse, measure).runs;
  std::size_t all = own + limit.runs;
  double chance = 1;
  for (const ComparedRun& run : worse.runs) {
    const std::int64_t value = ValueOf(run, measure);
    if (value == kNoValue || Blurred(info, value, limit.figure) ||
        (value > limit.figure) == info.more_is_better) {
      continue;
    }
    chance *= static_cast<double>(own--) / static_cast<double>(all--);
  }
  return chance <= 0.04;
}

Difference DifferenceOfWorst(const ComparedCell& cell, const ComparedCell& base,
                             Measure measure) {
  const Spread ours = SpreadOf(cell, measure);
  const Spread theirs = SpreadOf(base, measure);
  if (ours.runs == 0 || theirs.runs == 0) return {};
  const std::int64_t size = ours.figure - theirs.figure;
  const bool repeats = IsRepeatedlyWorse(cell, base, measure) ||
                       IsRepeatedlyWorse(base, cell, measure);
  return {.known = true,
          .blurred = Blurred(Info(measure), ours.figure, theirs.figure),
          .median = size,
          .has_interval =
              IntervalOfMedian(std::min(ours.runs, theirs.runs)).has_value(),
          .low = repeats ? size : std::min<std::int64_t>(size, 0),
          .high = repeats ? size : std::max<std::int64_t>(size, 0)};
}

// Removes the cells that are clearly worse in `measure` than another one. A
// cell without a value is worse than any cell with a value.
void KeepBest(const Comparison& comparison, Measure measure,
              std::vector<std::size_t>* cells) {
  const std::vector<std::size_t> rivals = *cells;
  std::erase_if(*cells, [&](std::size_t i) {
    const ComparedCell& cell = comparison.cells[i];
    const std::int64_t cost = Cost(cell, measure);
    return absl::c_any_of(rivals, [&](std::size_t other) {
      const ComparedCell& rival = comparison.cells[other];
      if (Cost(rival, measure) >= cost) return false;
      return cost == kNoCost || DifferenceOf(rival, cell, measure).clear();
    });
  });
}

// Removes the cells with clearly more downtime in a year than another one.
void KeepLeastDowntime(const Comparison& comparison,
                       std::vector<std::size_t>* cells) {
  const std::vector<std::size_t> rivals = *cells;
  std::erase_if(*cells, [&](std::size_t i) {
    return absl::c_any_of(rivals, [&](std::size_t other) {
      return HasLessDowntime(comparison.cells[other], comparison.cells[i]);
    });
  });
}

}  // namespace

Spread SpreadOf(const ComparedCell& cell, Measure measure) {
  std::vector<std::int64_t> values;
  for (const ComparedRun& run : cell.runs) {
    if (ValueOf(run, measure) != kNoValue) {
      values.push_back(ValueOf(run, measure));
    }
  }
  if (values.empty()) return {};
  absl::c_sort(values);
  const std::size_t last = values.size() - 1;
  const MeasureInfo& info = Info(measure);
  const std::int64_t worst =
      info.more_is_better ? values.front() : values.back();
  return {values.size(), values[last / 2], values[last * 5 / 100],
          values[(last * 95 + 99) / 100],
          info.worst ? worst : values[last / 2]};
}

std::optional<Ranks> IntervalOfMedian(std::size_t n) {
  const std::size_t below = n == 0 ? 0 : CoinsBelow(n);
  if (below == 0) return std::nullopt;
  return Ranks{below - 1, n - below};
}

Difference DifferenceOf(const ComparedCell& cell, const ComparedCell& base,
                        Measure measure) {
  constexpr std::int64_t kPerMille = 1'000;
  if (Info(measure).worst) return DifferenceOfWorst(cell, base, measure);
  std::vector<std::int64_t> differences;
  for (std::size_t i = 0; i < cell.runs.size() && i < base.runs.size(); ++i) {
    const std::int64_t ours = ValueOf(cell.runs[i], measure);
    const std::int64_t theirs = ValueOf(base.runs[i], measure);
    if (ours == kNoValue || theirs == kNoValue) continue;
    if (!Info(measure).relative || ours == theirs) {
      differences.push_back(ours - theirs);
    } else if (theirs != 0) {
      differences.push_back((ours - theirs) * kPerMille / theirs);
    }
  }
  if (differences.empty()) return {};
  absl::c_sort(differences);
  Difference result{
      .known = true,
      .blurred = Blurred(Info(measure), SpreadOf(cell, measure).figure,
                         SpreadOf(base, measure).figure),
      .median = differences[(differences.size() - 1) / 2]};
  if (const auto ranks = IntervalOfMedian(differences.size())) {
    result.has_interval = true;
    result.low = differences[ranks->low];
    result.high = differences[ranks->high];
  }
  return result;
}

std::vector<std::size_t> EligibleCells(const Comparison& comparison) {
  std::vector<std::size_t> cells;
  for (std::size_t i = 0; i < comparison.cells.size(); ++i) {
    if (Eligible(comparison, comparison.cells[i])) cells.push_back(i);
  }
  return cells;
}

std::vector<std::size_t> SafestCells(const Comparison& comparison) {
  const std::vector<std::size_t> eligible = EligibleCells(comparison);
  std::vector<std::size_t> safest;
  for (const std::size_t i : eligible) {
    const bool riskier = absl::c_any_of(eligible, [&](std::size_t other) {
      return IsSafer(comparison.cells[other], comparison.cells[i]);
    });
    if (!riskier) safest.push_back(i);
  }
  return safest;
}

std::vector<std::size_t> BestCells(const Comparison& comparison) {
  // "Not clearly worse" is not transitive. Without the front, a design could
  // win only because a third one has eliminated a better rival.
  std::vector<std::size_t> cells = Front(comparison);
  for (const Measure measure : comparison.best) {
    const bool write_availability =
        measure == Measure::kCanWrite || measure == Measure::kWriteOutage;
    if (write_availability) KeepLeastDowntime(comparison, &cells);
    KeepBest(comparison, measure, &cells);
  }
  KeepLeastDowntime(comparison, &cells);
  return cells;
}

std::vector<std::size_t> Front(const Comparison& comparison) {
  const auto beaten_by = [&](const std::vector<std::size_t>& others) {
    return [&](std::size_t cell) {
      return absl::c_any_of(others, [&](std::size_t other) {
        return Dominates(comparison.cells[other], comparison.cells[cell],
                         comparison.best);
      });
    };
  };
  // The "front" is the set of cells that no other cell beats. Dominates ignores
  // small differences, but they can add up: if A beats B and B beats C, A may
  // not beat C. So only an unbeaten cell may remove another cell.
  std::vector<std::size_t> front = SafestCells(comparison);
  for (;;) {
    std::vector<std::size_t> unbeaten = front;
    std::erase_if(unbeaten, beaten_by(front));
    if (std::erase_if(front, beaten_by(unbeaten)) == 0) break;
  }
  // Cells may beat each other in a cycle, and then none of them is unbeaten.
  // Remove a cell if another one beats it, directly or through others, and is
  // not in a cycle with it.
  const std::vector<std::size_t> left = front;
  const auto with_all_above = [&](std::size_t cell) {
    std::vector<std::size_t> above = {cell};
    for (std::size_t i = 0; i < above.size(); ++i) {
      for (const std::size_t other : left) {
        if (!absl::c_linear_search(above, other) &&
            beaten_by({other})(above[i])) {
          above.push_back(other);
        }
      }
    }
    return above;
  };
  std::erase_if(front, [&](std::size_t cell) {
    return absl::c_any_of(with_all_above(cell), [&](std::size_t other) {
      return !absl::c_linear_search(with_all_above(other), cell);
    });
  });
  return front;
}

std::vector<Choice> Choose(const Comparison& comparison) {
  const std::vector<std::size_t> cells = SafestCells(comparison);
  std::vector<Choice> choices;
  for (const Measure measure : comparison.best) {
    std::vector<std::size_t> order;
    for (const std::size_t i : cells) {
      if (SpreadOf(comparison.cells[i], measure).runs > 0) order.push_back(i);
    }
    if (order.empty()) continue;
    absl::c_stable_sort(order, [&](std::size_t a, std::size_t b) {
      return Cost(comparison.cells[a], measure) <
             Cost(comparison.cells[b], measure);
    });
    Choice choice{.measure = measure, .cell = order[0]};
    if (order.size() > 1) {
      choice.next = order[1];
      choice.difference = DifferenceOf(comparison.cells[order[0]],
                                       comparison.cells[order[1]], measure);
    }
    choices.push_back(choice);
  }
  return choices;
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
    const std::uint64_t first = comparison.cells[0].runs[i].faults_hash;
    others += absl::c_any_of(comparison.cells, [&](const ComparedCell& cell) {
      return cell.runs[i].faults_hash != first;
    });
  }
  return others;
}

}  // namespace wringer::reports
