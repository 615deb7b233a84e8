// Variations of a saved run. Any edit of the system shifts its timing, so the
// saved run alone may pass although its bug is still there.
#ifndef WR_SIM_CAMPAIGN_SWEEP_VARIATIONS_H_
#define WR_SIM_CAMPAIGN_SWEEP_VARIATIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/campaign/seed_plan.h"
#include "sim/scenario/file/scenario_file.h"

namespace wringer::sim {

// For each regression in `kept`, in every sweep.
inline constexpr std::uint64_t kKeptVariations = 4;

// The values of --set with which the file of `planned` makes the variation that
// has this seed. Every other one moves some faults by up to 0.4 s. Empty for a
// run that is no variation.
std::vector<std::string> VariationSettings(const PlannedScenario& planned,
                                           std::uint64_t seed);

// Loads the file with these settings. REQUIRES: planned.IsVariation(seed).
ParseResult LoadVariation(const PlannedScenario& planned, std::uint64_t seed);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_VARIATIONS_H_
