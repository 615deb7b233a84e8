// Comparisons that vary the load, for example the request rate. A user chooses
// a design, but not the load. So the answer says how the measures change with
// the load, and which design is the best under each load.
#ifndef WR_REPORTS_COMPARE_LOADS_H_
#define WR_REPORTS_COMPARE_LOADS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "reports/compare/comparison.h"

namespace wringer::reports {

// One comparison for each load, in the order of the axes. Its title is the
// load, and its cells are the designs.
std::vector<Comparison> UnderEachLoad(const Comparison& comparison);

// How a measure changes from the first load to the last one, for one design.
struct Curve {
  std::string design;  // empty if there is only one
  Measure measure = Measure::kLostAcks;
  std::vector<std::int64_t> figures;  // by load; kNoValue: no run has it
};
// For each design and each measure of `comparison.best`.
std::vector<Curve> CurvesOf(const Comparison& comparison);

// The knee: the index in `figures` of the last load before the latency grows
// more than threefold from one load to the next. Nullopt if that never happens,
// or if the measure is not a latency.
std::optional<std::size_t> KneeOf(const Curve& curve);

// "write, median: 1.2 ms with open 1000/s, 48 ms with open 8000/s."
std::string CurveText(const Comparison& comparison, const Curve& curve);

// Returns the recommendation for each load. If there is only one design, says
// how the first measure changes with the load.
std::string LoadHeadline(const Comparison& comparison);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_LOADS_H_
