#include "sim/campaign/sweep/fix_trials.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "sim/triage/trial_runner.h"

namespace wringer::sim {
namespace {

bool IsPartOf(const Prevention& part, const Prevention& whole) {
  const std::vector<std::string>& all = whole.change.settings;
  return part.change.settings.size() < all.size() &&
         std::ranges::all_of(
             part.change.settings,
             [&all](const auto& one) {
               return std::ranges::find(all, one) != all.end();
             });
}

}  // namespace

void CountRepairedRuns(const Signature& failure, std::size_t runs,
                       ChangedRun changed, const RerunOptions& options,
                       Causes* causes) {
  if (runs == 0) return;
  std::vector<Prevention> counted = causes->preventions;
  for (Prevention& fix : counted) {
    std::vector<Scenario> variants;
    for (std::size_t run = 0; run < runs; ++run) {
      ParseResult variant = changed(run, fix.change);
      if (variant.ok()) variants.push_back(*std::move(variant.scenario));
    }
    fix.runs_tried = runs;
    fix.runs_repaired = 0;
    if (variants.empty()) continue;
    TrialRunner runner(variants[0], {failure},
                       {runs, options.workers, options.tick});
    for (const Trial& trial :
         runner.Try(variants, [](const Trial&) { return false; }))
      fix.runs_repaired += trial.passes;
    if (runner.stopped()) return;
  }
  std::erase_if(counted, [all = counted](const Prevention& fix) {
    return fix.runs_repaired == 0 ||
           std::ranges::any_of(all, [&fix](const Prevention& other) {
             return IsPartOf(other, fix) &&
                    other.runs_repaired >= fix.runs_repaired;
           });
  });
  std::ranges::stable_sort(counted, std::greater<>(),
                           &Prevention::runs_repaired);
  causes->preventions = std::move(counted);
}

}  // namespace wringer::sim
