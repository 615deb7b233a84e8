// Reports the first event that differs between two runs that should be equal:
// its number, simulated time, node and kind, and the last equal event.
#ifndef WR_SIM_EXPLAIN_DIVERGENCE_REPORT_H_
#define WR_SIM_EXPLAIN_DIVERGENCE_REPORT_H_

#include <cstdint>
#include <string>

#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/world/core/divergence.h"

namespace wringer::cli {

sim::DigestTrail TrailOf(const sim::RunResult& result);

// Reports on two runs of this build that differ within `window`. Repeats both
// runs to find the first event that differs.
std::string DivergenceReport(const sim::Scenario& scenario, std::uint64_t seed,
                             sim::EventWindow window);

// Reports on a run of this build that differs within `window` from the run in a
// capsule. A capsule stores no events, only digests at some points. So the
// report shows the last point at which both runs agree, and the next events of
// this build.
std::string CapsuleDivergenceReport(const sim::Scenario& capsule,
                                    std::uint64_t seed,
                                    sim::EventWindow window);

// For a system that runs on this machine (sim/harness/system/runs_on_host.h):
// makes two more runs, and shows the first syscall in which they differ.
// Returns "" for other systems.
std::string CallDivergenceReport(const sim::Scenario& scenario,
                                 std::uint64_t seed);

}  // namespace wringer::cli

#endif  // WR_SIM_EXPLAIN_DIVERGENCE_REPORT_H_
