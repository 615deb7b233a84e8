// One run of unmodified programs: a BlackBox whose servers are guests
// (sim/guest), and whose clients run in the simulator.
#ifndef WR_SIM_PROGRAMS_PROGRAMS_RUN_H_
#define WR_SIM_PROGRAMS_PROGRAMS_RUN_H_

#include "sim/run/run.h"

namespace wringer::sim {

// Fails if this machine cannot run guests, or if a program made a call that the
// supervisor cannot simulate.
absl::StatusOr<RunResult> RunPrograms(const Scenario& scenario,
                                      const RunOptions& options);

}  // namespace wringer::sim

#endif  // WR_SIM_PROGRAMS_PROGRAMS_RUN_H_
