// Whether the node, client or zone that a scenario names exists in its cluster.
#ifndef WR_SIM_SCENARIO_CHECK_TARGET_H_
#define WR_SIM_SCENARIO_CHECK_TARGET_H_

#include "engine/base/slice.h"
#include "engine/settings/diagnostics_by_path.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// Reports an error and returns false if the target does not exist.
bool CheckTarget(const Scenario& scenario, const Target& target, Slice path,
                 DiagnosticsByPath* diagnostics);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_CHECK_TARGET_H_
