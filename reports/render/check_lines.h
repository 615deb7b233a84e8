// One line for each check:
//
//   ✓ linearizable                64 keys
//   ✗ acknowledged writes lost    3 of 811 acknowledged writes        SAFETY
//   ! convergence                 undecided: ...                INCONCLUSIVE
#ifndef WR_REPORTS_RENDER_CHECK_LINES_H_
#define WR_REPORTS_RENDER_CHECK_LINES_H_

#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/render/style.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

VerdictLine LineOfCheck(const CheckResult& result);

// Each line ends in a newline. A violated check that cannot fail the run is
// marked with a dot and the word "not guaranteed".
std::string CheckLines(const std::vector<CheckResult>& results,
                       const Style& style);

// Formats a line with the same columns for other pass/fail results, such as
// availability and latency.
std::string CheckLine(LineSign sign, Slice name, Slice text, Slice verdict,
                      const Style& style);

// The columns that CheckLine has for `text`, if `verdict` is empty.
std::size_t CheckTextColumns(const Style& style);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_CHECK_LINES_H_
