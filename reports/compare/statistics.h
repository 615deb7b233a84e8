// Statistics over the runs of many seeds: spreads, differences with intervals,
// the bottleneck, and the choice of a design under given constraints.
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
struct MeasureSummary {
  std::size_t run_count = 0;  // 0: the other fields are not valid
  // The value used to rank the design: the median, or the worst run if
  // MeasureInfo::worst.
  std::int64_t ranking_value = kNoValue;
};
// Empty for the availability and the outage of reads if one run had
// ComparedRun::reads_blocked, because the worst run is then unknown.
MeasureSummary SummarizeMeasure(const ComparedCell& cell, Measure measure);

// True if `a` and `b` differ by less than the error of the simulator's model.
bool IsWithinNoise(const MeasureInfo& info, std::int64_t a, std::int64_t b);

// The resource that limits the throughput of the design, as its measure of
// utilization. Nullopt if each is idle for most of the time.
std::optional<Measure> BottleneckOf(const ComparedCell& cell);

// Returns two 0-based indexes into `n` sorted runs. The median over all
// possible seeds lies between their values, with a confidence of at least 95 %.
// Returns nullopt if n < 6, because then even the smallest and the largest
// value do not give that confidence.
struct RankInterval {
  std::size_t low = 0;
  std::size_t high = 0;
};
std::optional<RankInterval> IntervalOfMedian(std::size_t n);

// The difference of `cell` from `base`, seed by seed. In per mille of the base
// for a relative measure, else in the measure's unit. For MeasureInfo::worst,
// `median` is the difference of the two worst runs. The interval is only that
// value if several runs confirm it, and otherwise extends to zero.
struct Difference {
  bool has_value = false;
  // True if within the error of the simulator's model:
  // MeasureInfo::noise_margin.
  bool within_noise = false;
  std::int64_t median = 0;
  bool has_interval = false;
  std::int64_t low = 0;
  std::int64_t high = 0;

  // True if the interval excludes zero and the difference exceeds the noise
  // margin.
  bool is_significant() const {
    return has_interval && !within_noise && (low > 0 || high < 0);
  }
};
Difference DifferenceOf(const ComparedCell& cell, const ComparedCell& base,
                        Measure measure);

// Chooses among the eligible cells that have one load. Each measure of
// `comparison.best`, in order, removes the cells that are clearly worse than
// the best remaining one.
struct DesignChoice {
  std::vector<std::size_t> cells;       // several if they tie
  std::optional<Measure> decided_by{};  // the last measure that removed a cell
};
DesignChoice ChooseDesign(const Comparison& comparison, Slice load);

// The run that shows most clearly what is wrong with the cell. Ranks by: a
// defect, a dead cluster, lost writes, violated guarantees, write outage.
const ComparedRun& WorstRun(const ComparedCell& cell);

// The number of seeds for which the faults did not hit the same nodes at the
// same times in all cells.
std::size_t SeedsWithOtherFaults(const Comparison& comparison);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_STATISTICS_H_
