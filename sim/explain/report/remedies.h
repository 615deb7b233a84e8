// Finds design changes that would have avoided a violation. Runs the scenario
// again with the same seed and faults, and one changed design choice.
#ifndef WR_SIM_EXPLAIN_REPORT_REMEDIES_H_
#define WR_SIM_EXPLAIN_REPORT_REMEDIES_H_

#include <vector>

#include "reports/report/run_report.h"
#include "sim/explain/report/print_run.h"

namespace wringer::cli {

// Returns at most three choices with which no check finds a violation. Returns
// an empty list if no choice helps, or if the run is too long to repeat.
// REQUIRES: checks found violations that the design allows.
std::vector<reports::ReportRemedy> RemediesFor(const PrintedRun& run);

}  // namespace wringer::cli

#endif  // WR_SIM_EXPLAIN_REPORT_REMEDIES_H_
