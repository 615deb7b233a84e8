// Writes check results as JSON, for --json and for programs that read reports.
// Keys are always in the same order, times are in nanoseconds, and there are no
// floats.
#ifndef WR_REPORTS_RENDER_RESULT_JSON_H_
#define WR_REPORTS_RENDER_RESULT_JSON_H_

#include <vector>

#include "reports/check/check_result.h"
#include "reports/history/foreign.h"
#include "reports/history/json_writer.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

// Writes an array with one object for each check.
void WriteResults(const ReportResults& results, JsonWriter* json);
void WriteResults(const History& history,
                  const std::vector<CheckResult>& results, JsonWriter* json);
void WriteForeignResults(const ForeignHistory& history,
                         const std::vector<CheckResult>& results,
                         JsonWriter* json);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_RESULT_JSON_H_
