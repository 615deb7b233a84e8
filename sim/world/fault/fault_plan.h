// The fault plan: all faults of a run as one explicit list with stable ids,
// from the scenario's timeline and the nemesis. Durations are drawn here, so
// the list says what will happen. Only a target such as "leader" becomes a node
// later, when the fault fires. The ledger records that node.
#ifndef WR_SIM_WORLD_FAULT_FAULT_PLAN_H_
#define WR_SIM_WORLD_FAULT_FAULT_PLAN_H_

#include <cstdint>
#include <vector>

#include "sim/scenario/fault_spec.h"
#include "sim/world/fault/ledger.h"
#include "sim/world/fault/nemesis.h"

namespace wringer::sim {

// Returns the faults of the timeline, each repetition as a separate fault, then
// the faults of the nemesis. Pure: equal arguments give equal plans.
std::vector<FaultSpec> BuildFaultPlan(const FaultsSpec& spec,
                                      const NemesisInput& input);

// Returns the plan as it was executed: each fault that fired names the nodes
// that it hit. A run with this plan as its timeline and no random faults
// usually has the same digest as the original run.
std::vector<FaultSpec> PinnedPlan(const Ledger& ledger);

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_FAULT_FAULT_PLAN_H_
