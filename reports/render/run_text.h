// Formats a run for a terminal, and as JSON for a program. `run` prints
// RunSummaryText, ExplanationText and RunFooterText, in this order.
#ifndef WR_REPORTS_RENDER_RUN_TEXT_H_
#define WR_REPORTS_RENDER_RUN_TEXT_H_

#include <string>
#include <vector>

#include "reports/history/json_writer.h"
#include "reports/render/style.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

struct RunTextOptions {
  bool show_ledger = false;    // list every fault
  bool verbose = false;        // every check, fault and observation
  bool show_real_time = true;  // false: equal runs give equal texts
};

// The picture of the run, and its checks. Unless `verbose`, the checks that
// held share one line, and so do those that were not made.
std::string RunSummaryText(const RunReport& report,
                           const RunTextOptions& options, const Style& style);

// The story of the failure, what it needs, and what prevents it. It begins with
// an empty line. Empty if the report has no story.
std::string ExplanationText(const RunReport& report,
                            const RunTextOptions& options, const Style& style);

// The command that repeats the run, unless it simply passed; the path of a
// saved report; and last the line with the verdict.
std::string RunFooterText(const RunReport& report, const Style& style);

// PASS, FAIL, EXPECTED VIOLATION, DATA LOST, INCONCLUSIVE or STOPPED.
Slice VerdictLabel(const RunReport& report);

// What the run says nothing about: "session guarantees", "3 of 80 responses".
std::vector<std::string> NotChecked(const RunReport& report);

// "2 of the 5 faults, and wal.sync = \"none\""; empty without experiments.
std::string NeededCausesText(const ReportCauses& causes);
// "shrunk from 292 operations and 12 faults, with the same symptom".
std::string ShrunkText(const ReportFailure::ShrunkFrom& from);
// The first `count` lines of the log excerpt, by time.
std::vector<std::string> LogExcerptLines(const RunReport& report,
                                         std::size_t count);

// One JSON document (format wringer-run-1). Its field "failure" describes
// `explained`, if that is not null.
std::string RunJson(const RunReport& report,
                    const RunReport* explained = nullptr);

// Writes the fields that all documents about a run share: "result",
// "lost_writes" and "longest_outage".
void WriteKeyMetrics(const RunReport& report, JsonWriter* json);

// "in 5 of 8 failed runs tried".
std::string RepairedRunsText(const ReportRemedy& fix);
// "2 earlier faults that no rerun has ruled out"; empty if there are none.
std::string OmittedFaultsText(const ReportStory& story);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_RUN_TEXT_H_
