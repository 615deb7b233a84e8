// The steps that the runs of all systems have in common.
#ifndef WR_SIM_HARNESS_RUN_PARTS_H_
#define WR_SIM_HARNESS_RUN_PARTS_H_

#include <vector>

#include "sim/harness/run.h"

namespace wringer::sim {

// `stacks` is used if the options have none.
WorldOptions WorldOptionsOf(const Scenario& scenario, const RunOptions& options,
                            fiber::StackReserve* stacks);

// Gives the world the replay line and the observers of `options`.
void Watch(const RunOptions& options, World* world);

// True if a fault waits for a file operation.
bool WantsDiskEvents(const std::vector<FaultSpec>& plan);

// Stores the ledger in the result, and the faults that fired in its history.
void CollectFaults(const Ledger& ledger, RunResult* result);

// Stores the digest, the time, and the counts of events, marks and mutants.
void CollectWorld(const World& world, RunResult* result);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RUN_PARTS_H_
