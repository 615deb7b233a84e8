// Turns the failed runs of a sweep into its failures. A failure is one
// signature in one scenario file.
#ifndef WR_SIM_CAMPAIGN_SWEEP_FAILURES_H_
#define WR_SIM_CAMPAIGN_SWEEP_FAILURES_H_

#include <map>
#include <string>

#include "sim/campaign/seed_plan.h"
#include "sim/campaign/tally.h"

namespace wringer::sim {

// Returns the failures by their names. The name is FailureName, followed by
// that of the file if several files have this signature:
// "lost-ack-7f3a9c-first". A kept failure is a file of its own, called "kept".
// REQUIRES: the plan has the scenario of each run.
std::map<std::string, FailureBucket> FailuresOf(const SeedPlan& plan,
                                                const Tally& tally);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_FAILURES_H_
