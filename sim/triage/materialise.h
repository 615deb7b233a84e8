// Writes every random choice of a run into its scenario as an explicit row:
// every fault, where possible with the nodes that it hit, and every operation
// with its client, time, key and size.
//
// With the same seed, the new scenario gives the same digest as the original.
// The rows do not depend on each other, so the shrinker can remove some without
// changing the others.
#ifndef WR_SIM_TRIAGE_MATERIALISE_H_
#define WR_SIM_TRIAGE_MATERIALISE_H_

#include <cstdint>
#include <vector>

#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// `result` must come from a run of `scenario`. The returned scenario has the
// seed result.seed.
Scenario Materialise(const Scenario& scenario, const RunResult& result);

// Like Materialise, but operations are still drawn.
Scenario WithActualFaults(const Scenario& scenario, const RunResult& result);

// Like Materialise, but lists only the faults planned for `seed`, with their
// planned targets. Operations are still drawn. The digest does not change.
Scenario WithPlannedFaults(const Scenario& scenario, std::uint64_t seed);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_MATERIALISE_H_
