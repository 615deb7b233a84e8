// Writes a finding as Markdown that can be pasted into an issue tracker. Its
// reader is a maintainer of the tested system, who need not know Wringer.
#ifndef WR_SIM_EXPLAIN_REPORT_BUG_REPORT_H_
#define WR_SIM_EXPLAIN_REPORT_BUG_REPORT_H_

#include <string>

#include "reports/report/run_report.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

// `run.scenario` is the capsule, which names the programs that were used.
// `report` is complete (see Reporter). The text has no passwords, and its
// replay command needs only the scenario that it includes.
std::string BugReportMarkdown(const JudgedRun& run,
                              const reports::RunReport& report);

// Returns one line of Markdown, without the stack trace that `text` may end
// with. What programs print must not become markup or a mention.
std::string Prose(Slice text);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_BUG_REPORT_H_
