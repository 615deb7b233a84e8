// Whether the steps and bursts in workload.changes are well-formed.
#ifndef WR_SIM_SCENARIO_CHECK_LOAD_CHANGES_H_
#define WR_SIM_SCENARIO_CHECK_LOAD_CHANGES_H_

#include "engine/settings/diagnostics_by_path.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

void CheckLoadChanges(const Scenario& scenario, DiagnosticsByPath* diagnostics);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_CHECK_LOAD_CHANGES_H_
