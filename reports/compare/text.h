// A comparison for a terminal.
#ifndef WR_REPORTS_COMPARE_TEXT_H_
#define WR_REPORTS_COMPARE_TEXT_H_

#include <string>

#include "reports/compare/comparison.h"
#include "reports/render/style.h"

namespace wringer::reports {

// One short table and a few sentences. With the caller's title line, that is at
// most 25 lines, unless there are very many designs or failed checks. `verbose`
// prints the full table, the significant differences and what was tested.
std::string ComparisonText(const Comparison& comparison, const Style& style,
                           bool verbose);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_TEXT_H_
