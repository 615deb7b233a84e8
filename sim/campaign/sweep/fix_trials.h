// Tries the fixes that a shrunk run suggests on the failed runs of a sweep.
// They share a symptom, but may have different causes.
#ifndef WR_SIM_CAMPAIGN_SWEEP_FIX_TRIALS_H_
#define WR_SIM_CAMPAIGN_SWEEP_FIX_TRIALS_H_

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/triage/causes.h"

namespace wringer::sim {

// Returns the scenario of a failed run with the change, and with its seed.
using ChangedRun =
    absl::FunctionRef<ParseResult(std::size_t run, const SettingsChange&)>;

// Sets the counts of each prevention to those of the `runs` failed runs. Drops
// the preventions that repair none, or no more than a part of them does, and
// puts the best one first. Changes nothing if the user stops it.
void CountRepairedRuns(const Signature& failure, std::size_t runs,
                       ChangedRun changed, const RerunOptions& options,
                       Causes* causes);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_FIX_TRIALS_H_
