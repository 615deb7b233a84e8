#include "sim/campaign/sweep/left_out_faults.h"

#include <map>
#include <set>
#include <utility>

#include "sim/campaign/sweep/generated_run.h"

namespace wringer::sim {

std::vector<LeftOutFaults> FaultsLeftOut(const SwarmFlags& flags,
                                         const SeedPlan& plan,
                                         const Tally& tally) {
  if (!flags.enabled) return {};
  using Kinds = std::vector<FaultKind>;
  std::map<std::pair<LeftOutReason, Kinds>, std::vector<std::string>> scenarios;
  std::set<FaultKind> not_drawn;
  for (const PlannedScenario& planned : plan.scenarios()) {
    if (planned.is_kept() || !planned.unfuzzed_path.empty() ||
        !tally.scenarios.contains(planned.path)) {
      continue;
    }
    const DefaultFaults faults = KindsOfGeneratedRuns(
        planned.scenario, {flags.beyond_fault_tolerance, flags.feature});
    std::map<LeftOutReason, Kinds> withheld;
    for (const auto& [kind, reason] : faults.kinds) {
      if (reason) {
        withheld[*reason].push_back(kind);
      } else if (!tally.faults.contains(std::string(InfoOf(kind).name))) {
        not_drawn.insert(kind);
      }
    }
    for (const auto& [reason, kinds] : withheld)
      scenarios[{reason, kinds}].push_back(planned.path);
  }
  std::vector<LeftOutFaults> all;
  all.reserve(scenarios.size() + 1);
  for (auto& [what, paths] : scenarios)
    all.push_back({what.first, what.second, std::move(paths)});
  if (!not_drawn.empty()) {
    all.push_back(
        {LeftOutReason::kNotDrawn, {not_drawn.begin(), not_drawn.end()}, {}});
  }
  return all;
}

}  // namespace wringer::sim
