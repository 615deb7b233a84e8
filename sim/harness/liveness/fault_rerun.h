// Tests whether faults have caused the outage that they seem to waive. A rerun
// ends them as soon as the outage has begun, or leaves them out.
#ifndef WR_SIM_HARNESS_LIVENESS_FAULT_RERUN_H_
#define WR_SIM_HARNESS_LIVENESS_FAULT_RERUN_H_

#include <vector>

#include "sim/harness/liveness/experiments.h"

namespace wringer::sim {

// The longest outage whose waiver depends on the active faults; null if there
// is none.
TestedOutage* OutageToTest(std::vector<TestedOutage>* outages);

// The interventions to try for `outage`, the most promising first. Empty if
// every fault of that time may be its cause.
std::vector<Intervention> InterventionsFor(const Suspicion& outage,
                                           const Ledger& ledger);

// Sets TestedOutage::remains of OutageToTest, if it remains without a waiver.
void TestWaiver(const RerunInputs& inputs, RunResult* result);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_FAULT_RERUN_H_
