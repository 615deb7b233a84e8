// The page that `wringer check --html` writes: the verdict, and each finding
// with its figure. It is one file, and needs no script.
#ifndef WR_SIM_CLI_CHECK_CHECK_PAGE_H_
#define WR_SIM_CLI_CHECK_CHECK_PAGE_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/base/slice.h"
#include "reports/check/check_result.h"

namespace wringer::cli {

// `file` is the name of the history, and `command` repeats the check.
// `overview` is HTML about the whole history, and may be empty.
// `operations_of` returns HTML that shows the operations of a finding.
std::string CheckPage(
    Slice file, Slice command, const std::vector<reports::CheckResult>& results,
    Slice overview,
    absl::FunctionRef<std::string(const reports::Finding&)> operations_of);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CHECK_CHECK_PAGE_H_
