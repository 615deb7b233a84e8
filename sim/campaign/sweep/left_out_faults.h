// The default kinds of faults that a fuzzing sweep did not inject, and why.
#ifndef WR_SIM_CAMPAIGN_SWEEP_LEFT_OUT_FAULTS_H_
#define WR_SIM_CAMPAIGN_SWEEP_LEFT_OUT_FAULTS_H_

#include <string>
#include <vector>

#include "sim/campaign/seed_plan.h"
#include "sim/campaign/sweep/options.h"
#include "sim/campaign/tally.h"
#include "sim/harness/system/default_faults.h"

namespace wringer::sim {

struct LeftOutFaults {
  LeftOutReason reason = LeftOutReason::kNotDrawn;
  std::vector<FaultKind> kinds;
  // The scenarios that lack exactly these kinds for this reason. Empty for
  // kNotDrawn, which is about all runs of the sweep.
  std::vector<std::string> scenarios;
};

// Sorted by reason. Empty unless the sweep has made generated runs.
std::vector<LeftOutFaults> FaultsLeftOut(const SwarmFlags& flags,
                                         const SeedPlan& plan,
                                         const Tally& tally);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_LEFT_OUT_FAULTS_H_
