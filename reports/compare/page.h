// A comparison as one HTML file that opens offline. It holds the table of
// results as text, the data ("wringer-compare-2", formats.h), and a script. The
// script draws curves, timelines and utilization, and shows every run.
#ifndef WR_REPORTS_COMPARE_PAGE_H_
#define WR_REPORTS_COMPARE_PAGE_H_

#include <string>

#include "reports/compare/comparison.h"

namespace wringer::reports {

std::string ComparisonPage(const Comparison& comparison);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_PAGE_H_
