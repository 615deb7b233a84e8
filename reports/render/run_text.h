// Formats a run as text for a terminal, and as JSON for a program.
#ifndef WR_REPORTS_RENDER_RUN_TEXT_H_
#define WR_REPORTS_RENDER_RUN_TEXT_H_

#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/render/style.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

// A report, its history and the results of its checks: the input of the
// functions below. Holds references only, so all three must outlive it.
struct CheckedRun {
  const RunReport& report;
  const History& history;
  const std::vector<CheckResult>& checks;
};

struct RunTextOptions {
  bool ledger = false;   // list every fault
  bool verbose = false;  // say what the design guarantees
};

// Returns the main part of the output: statistics, check results, and the
// explanation of the first finding.
std::string RunText(const CheckedRun& run, const RunTextOptions& options,
                    const Style& style);
// Returns the last lines: PASS, FAIL, INCONCLUSIVE or STOPPED, and the digest.
// Adds the replay line, unless the run passed at its planned end and no
// violation was expected.
std::string RunEnding(const RunReport& run, const Style& style);
// One JSON document (format wringer-run-1).
std::string RunJson(const CheckedRun& run);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_RUN_TEXT_H_
