// Statistics over the runs of many seeds: spreads, differences with intervals,
// the best trade-offs, and the choice of a design under given needs.
//
// The code only sorts integers and picks some of them, such as the median. So
// it assumes no distribution and draws no random numbers. Each run is measured
// exactly, so intervals show how much seeds differ, not measurement errors.
#ifndef WR_REPORTS_COMPARE_STATISTICS_H_
#define WR_REPORTS_COMPARE_STATISTICS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "reports/compare/comparison.h"

namespace wringer::reports {

// The values of one measure over all runs that have it.
struct Spread {
  std::size_t runs = 0;  // 0: the other fields are not valid
  std::int64_t median = kNoValue;
  std::int64_t low = kNoValue;  // 5th percentile
  std::int64_t high = kNoValue;
  // The value used to rank the design: the median, or the worst run if
  // MeasureInfo::worst.
  std::int64_t figure = kNoValue;
};
Spread SpreadOf(const ComparedCell& cell, Measure measure);

// Returns two 0-based indexes into `n` sorted runs. The median over all
// possible seeds lies between their values, with a confidence of at least 95 %.
// Returns nullopt if n < 6, because then even the smallest and the largest
// value do not give that confidence.
struct Ranks {
  std::size_t low = 0;
  std::size_t high = 0;
};
std::optional<Ranks> IntervalOfMedian(std::size_t n);

// The difference of `cell` from `base`, seed by seed. In per mille of the base
// for a relative measure, else in the measure's unit. For MeasureInfo::worst,
// `median` is the difference of the two worst runs. The interval is only that
// value if several runs confirm it, and otherwise extends to zero.
struct Difference {
  bool known = false;
  // True if within the error of the simulator's model: MeasureInfo::blur.
  bool blurred = false;
  std::int64_t median = 0;
  bool has_interval = false;
  std::int64_t low = 0;
  std::int64_t high = 0;

  // True if the interval excludes zero and the difference is not blurred.
  bool clear() const {
    return has_interval && !blurred && (low > 0 || high < 0);
  }
};
Difference DifferenceOf(const ComparedCell& cell, const ComparedCell& base,
                        Measure measure);

// The indexes of the cells for which Eligible() is true.
std::vector<std::size_t> EligibleCells(const Comparison& comparison);
// The eligible cells for which no other eligible cell is safer.
std::vector<std::size_t> SafestCells(const Comparison& comparison);

// The cells to recommend; several if they tie. Starts with the safest cells.
// Each measure of `comparison.best`, in order, removes the cells that are
// clearly worse than another remaining one. The downtime in a year, if known,
// is applied before write availability and write outages, or else last.
std::vector<std::size_t> BestCells(const Comparison& comparison);

// The best trade-offs among the safest cells (the Pareto front). A cell beats
// another if it is at least as good in every measure of `comparison.best`, and
// better in one. The downtime in a year counts as a measure, if it is known.
// Differences that are blurred or may be chance do not count. A cell is
// left out if a returned cell beats it, or if it loses against cells that beat
// each other in a cycle.
std::vector<std::size_t> Front(const Comparison& comparison);

// The cell that is best by one measure, and the second best.
struct Choice {
  Measure measure = Measure::kLostAcks;
  std::size_t cell = 0;
  std::optional<std::size_t> next{};
  Difference difference{};  // of `cell` against `next`
};
// Chooses among the safest cells. Returns one Choice for each measure of
// `comparison.best` for which at least one of these cells has a value.
std::vector<Choice> Choose(const Comparison& comparison);

// The run that shows most clearly what is wrong with the cell. Ranks by: a
// defect, a dead cluster, lost writes, violated guarantees, write outage.
const ComparedRun& WorstRun(const ComparedCell& cell);

// The number of seeds for which the faults did not hit the same nodes at the
// same times in all cells.
std::size_t SeedsWithOtherFaults(const Comparison& comparison);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_STATISTICS_H_
