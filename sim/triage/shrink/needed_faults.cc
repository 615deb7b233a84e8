#include "sim/triage/shrink/needed_faults.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "sim/triage/shrink/ddmin.h"

namespace wringer::sim {
namespace {

struct Suspect {
  std::string id;
  FiredFault fired;  // at kNever if it did not fire
};
using Suspects = std::vector<Suspect>;  // by time

std::set<std::string> IdsOf(const Suspects& suspects) {
  std::set<std::string> ids;
  for (const Suspect& suspect : suspects) ids.insert(suspect.id);
  return ids;
}

Suspects SuspectsOf(const Scenario& scenario, const Trial& trial) {
  Suspects suspects;
  for (const FaultSpec& fault : scenario.faults.timeline) {
    if (fault.kind == FaultKind::kHeal) continue;
    const auto fired = trial.fired_faults.find(fault.id);
    suspects.push_back({fault.id, fired != trial.fired_faults.end()
                                      ? fired->second
                                      : FiredFault{kNever}});
  }
  absl::c_stable_sort(suspects, [](const Suspect& a, const Suspect& b) {
    return a.fired.at < b.fired.at;
  });
  return suspects;
}

// A long run has dozens of faults, which would use up the budget of delta
// debugging. Mostly the last one or three before the harm are enough. If the
// crash that lost a write is known, it is preferred to others that lose one
// too.
std::vector<Suspects> LatestSuspectSets(const Suspects& suspects,
                                        const Trial& trial) {
  const bool traced = trial.lost_at >= 0;
  const Nanos struck_at = traced ? trial.lost_at : trial.detected_at;
  const auto end = absl::c_find_if(
      suspects, [=](const Suspect& one) { return one.fired.at > struck_at; });
  std::vector<Suspects> sets;
  for (const std::ptrdiff_t count : {1, 3}) {
    if (end - suspects.begin() < count ||
        (!traced && std::ssize(suspects) < 3 * count + 3))
      break;
    sets.emplace_back(end - count, end);
  }
  return sets;
}

}  // namespace

std::set<std::string> NeededFaults(const Scenario& scenario, const Trial& trial,
                                   VariantRunner* runner,
                                   const VariantRunner::Accept& accept) {
  Suspects best = SuspectsOf(scenario, trial);
  const auto take_first = [&](const std::vector<Suspects>& sets) {
    std::vector<Scenario> proposals;
    for (const Suspects& set : sets)
      proposals.push_back(WithOnlyFaults(scenario, trial, IdsOf(set)));
    const std::optional<std::size_t> hit =
        runner->FirstAccepted(proposals, accept);
    if (hit) best = sets[*hit];
    return hit;
  };
  // Most faults that came later or had no effect can go in one step.
  Suspects likely = best;
  std::erase_if(likely, [&](const Suspect& one) {
    return one.fired.at > trial.detected_at || !one.fired.effective;
  });
  if (likely.size() < best.size()) take_first({likely});
  take_first(LatestSuspectSets(best, trial));
  const Suspects all = best;
  MinimalSubset(all.size(), [&](const std::vector<Subset>& subsets) {
    std::vector<Suspects> sets;
    for (const Subset& subset : subsets) {
      Suspects& set = sets.emplace_back();
      for (const std::size_t i : subset) set.push_back(all[i]);
    }
    return take_first(sets);
  });
  return IdsOf(best);
}

Scenario WithOnlyFaults(const Scenario& scenario, const Trial& trial,
                        const std::set<std::string>& ids) {
  const auto is_gone = [&ids](const std::string& id) {
    return !ids.contains(id);
  };
  Scenario variant = scenario;
  variant.faults.timeline.clear();
  for (FaultSpec fault : scenario.faults.timeline) {
    if (fault.kind == FaultKind::kHeal) {
      const bool ends_all = fault.faults.empty();
      std::erase_if(fault.faults, is_gone);
      if (ends_all ? ids.empty() : fault.faults.empty()) continue;
    } else if (is_gone(fault.id)) {
      continue;
    }
    if (WaitsForFault(fault.trigger) && is_gone(fault.trigger.fault)) {
      const auto fired = trial.fired_faults.find(fault.id);
      if (fired == trial.fired_faults.end()) continue;
      fault.trigger = FaultTrigger();
      fault.trigger.at = fired->second.at;
    }
    variant.faults.timeline.push_back(std::move(fault));
  }
  return variant;
}

}  // namespace wringer::sim
