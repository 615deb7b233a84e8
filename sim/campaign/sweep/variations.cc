#include "sim/campaign/sweep/variations.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/triage/files.h"

namespace wringer::sim {
namespace {

// Moves a timed fault, and all later ones. Each doubling of the distance is
// equally likely.
std::vector<std::string> ShiftedFaults(const Scenario& saved,
                                       std::uint64_t seed) {
  constexpr Nanos kShortestShift = 100 * kMicrosecond;
  constexpr int kDoublings = 11;
  std::vector<const FaultSpec*> timed;
  for (const FaultSpec& fault : saved.faults.timeline) {
    if (fault.trigger.kind == FaultTrigger::Kind::kAt &&
        !fault.trigger.service_clock)
      timed.push_back(&fault);
  }
  if (timed.empty()) return {};
  RandomStream random(seed, PurposeId("variation"));
  const Nanos from =
      timed[std::size_t(random.Between(0, std::ssize(timed) - 1))]->trigger.at;
  const Nanos least = kShortestShift << random.Between(0, kDoublings);
  Nanos shift = random.Between(least, 2 * least) / kMicrosecond * kMicrosecond;
  if (shift <= from && random.Between(0, 1) == 0) shift = -shift;
  std::vector<std::string> settings;
  for (const FaultSpec* fault : timed) {
    if (fault->trigger.at < from) continue;
    settings.push_back(absl::StrCat("faults.timeline.", fault->id,
                                    ".at=", fault->trigger.at + shift, "ns"));
  }
  if (shift > 0)
    settings.push_back(
        absl::StrCat("run.length=", saved.run.length + shift, "ns"));
  return settings;
}

}  // namespace

std::vector<std::string> VariationSettings(const PlannedScenario& planned,
                                           std::uint64_t seed) {
  if (!planned.IsVariation(seed)) return {};
  const Scenario& saved = planned.scenario;
  std::vector<std::string> settings;
  // Shrinking leaves only as much time to recover as the saved run needs.
  const bool depends_on_settle =
      saved.regression && saved.regression->violation.starts_with("liveness/");
  if (!depends_on_settle && saved.run.settle < RunSpec().settle)
    settings.push_back(absl::StrCat("run.settle=", RunSpec().settle, "ns"));
  // Limits were chosen for the written times.
  if ((seed - *planned.pinned_seed) % 2 == 0 || HasLimitsToJudge(saved))
    return settings;
  std::vector<std::string> shifted = ShiftedFaults(saved, seed);
  shifted.insert(shifted.end(), settings.begin(), settings.end());
  return LoadScenarioFile(planned.path, shifted).ok() ? shifted : settings;
}

ParseResult LoadVariation(const PlannedScenario& planned, std::uint64_t seed) {
  return LoadScenarioFile(planned.path, VariationSettings(planned, seed));
}

}  // namespace wringer::sim
