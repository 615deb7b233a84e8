// run.limits.wall: the real time that a run may take. A run that exceeds it is
// inconclusive.
//
// The run checks the time between events. If a single event never ends, a
// timer signal ends the process a little later, with the exit code
// "inconclusive".
#ifndef WR_SIM_TRIAGE_EXECUTE_H_
#define WR_SIM_TRIAGE_EXECUTE_H_

#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"

namespace wringer::cli {

// Starts to measure the time. REQUIRES: `run->trace_sink`, if any, is already
// set. Call EndWallLimit after the run.
void KeepWallLimit(const sim::Scenario& scenario, sim::RunOptions* run);
void EndWallLimit();

}  // namespace wringer::cli

#endif  // WR_SIM_TRIAGE_EXECUTE_H_
