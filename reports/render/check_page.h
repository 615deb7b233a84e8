// The page that `wringer check --html` writes: the verdict, and each finding
// with its figure. It is one file, and needs no script.
#ifndef WR_REPORTS_RENDER_CHECK_PAGE_H_
#define WR_REPORTS_RENDER_CHECK_PAGE_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "reports/check/check_result.h"
#include "reports/history/slice.h"

namespace wringer::reports {

// `file` is the name of the history, and `command` repeats the check.
// `overview` is HTML about the whole history, and may be empty.
// `operations_of` returns HTML that shows the operations of a finding.
std::string CheckPage(
    Slice file, Slice command, const std::vector<CheckResult>& results,
    Slice overview,
    absl::FunctionRef<std::string(const Finding&)> operations_of);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_CHECK_PAGE_H_
