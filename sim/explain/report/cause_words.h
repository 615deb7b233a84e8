// The results of the experiments (sim/triage/causes.h) in words, for pages and
// for the terminal.
#ifndef WR_SIM_EXPLAIN_REPORT_CAUSE_WORDS_H_
#define WR_SIM_EXPLAIN_REPORT_CAUSE_WORDS_H_

#include <string>

#include "reports/render/style.h"
#include "reports/report/run_report.h"
#include "sim/triage/causes.h"

namespace wringer::sim {

reports::ReportCauses ReportCausesOf(const JudgedRun& run,
                                     const Incident& incident,
                                     const Causes& causes);

// A heading and its lines, after an empty line. `why` may be empty. The text is
// empty for a run without an incident.
std::string CausesText(const reports::ReportCauses& causes,
                       const std::string& why, const reports::Style& style);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_CAUSE_WORDS_H_
