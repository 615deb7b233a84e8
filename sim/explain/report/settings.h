// The settings of a scenario that differ from the defaults.
#ifndef WR_SIM_EXPLAIN_REPORT_SETTINGS_H_
#define WR_SIM_EXPLAIN_REPORT_SETTINGS_H_

#include <vector>

#include "reports/report/run_report.h"
#include "sim/scenario/scenario.h"

namespace wringer::cli {

// Leaves out what a report shows elsewhere (name, seed, faults, expectations)
// or what does not affect the run, such as tags and [deployment].
std::vector<reports::ReportSetting> SettingsOf(const sim::Scenario& scenario);

}  // namespace wringer::cli

#endif  // WR_SIM_EXPLAIN_REPORT_SETTINGS_H_
