// A comparison as one HTML file that opens offline. It holds the answer and the
// table as text, the data ("wringer-compare-1", formats.h), and a script. The
// script lets a reader change the conditions and inspect every run.
#ifndef WR_REPORTS_COMPARE_PAGE_H_
#define WR_REPORTS_COMPARE_PAGE_H_

#include <string>

#include "reports/compare/comparison.h"

namespace wringer::reports {

std::string ComparisonPage(const Comparison& comparison);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_PAGE_H_
