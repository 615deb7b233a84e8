// Reports the first event that differs between two runs that should be equal:
// its number, simulated time, node and kind, and the last equal event.
#ifndef WR_SIM_CLI_DIVERGENCE_REPORT_H_
#define WR_SIM_CLI_DIVERGENCE_REPORT_H_

#include <cstdint>
#include <string>

#include "sim/core/divergence.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"

namespace wringer::cli {

sim::DigestTrail TrailOf(const sim::RunResult& result);

// For two runs of this build that differ within `window`. Runs both again to
// find the event.
std::string DivergenceReport(const sim::Scenario& scenario, std::uint64_t seed,
                             sim::EventWindow window);

// For a run of this build that differs within `window` from the run that a
// capsule describes. A capsule has digests of some moments and no events, so
// the report shows the last moment at which both agree, and the events of this
// build after it.
std::string CapsuleDivergenceReport(const sim::Scenario& capsule,
                                    std::uint64_t seed,
                                    sim::EventWindow window);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_DIVERGENCE_REPORT_H_
