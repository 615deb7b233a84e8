// Turns every random choice of a run into an explicit row of its scenario:
// every fault with its victims, every operation with its client, time, key and
// size.
//
// Under the same seed the new scenario has the same digest. Its rows do not
// depend on each other, so the shrinker can remove some without changing the
// others.
#ifndef WR_SIM_EXPLORE_MATERIALISE_H_
#define WR_SIM_EXPLORE_MATERIALISE_H_

#include <cstdint>
#include <vector>

#include "sim/run/run.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// `result` must come from a run of `scenario`. The returned scenario has the
// seed result.seed.
Scenario Materialise(const Scenario& scenario, const RunResult& result);

// Lists only the planned faults of the seed, with the targets that they were
// planned for. Operations are still drawn. The digest is the same.
Scenario WithPlannedFaults(const Scenario& scenario, std::uint64_t seed);

// The operations of the run's clients, ordered by time, without preloading and
// final reads. Includes the operation that each client waited to call when the
// load ended: it is never called, but its timer is part of the run.
std::vector<ScriptedOp> OperationsOf(const Scenario& scenario,
                                     const RunResult& result);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLORE_MATERIALISE_H_
