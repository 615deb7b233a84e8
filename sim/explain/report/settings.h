// The settings of a scenario that differ from the defaults.
#ifndef WR_SIM_EXPLAIN_REPORT_SETTINGS_H_
#define WR_SIM_EXPLAIN_REPORT_SETTINGS_H_

#include <vector>

#include "reports/report/run_report.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// Leaves out what a report shows elsewhere (name, seed, faults, expectations)
// or what does not affect the run, such as tags and [deployment].
std::vector<reports::ReportSetting> SettingsOf(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_SETTINGS_H_
