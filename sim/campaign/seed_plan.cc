#include "sim/campaign/seed_plan.h"

#include <algorithm>

#include "absl/strings/str_format.h"
#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "sim/harness/nemesis/sites.h"
#include "sim/scenario/file/scenario_file.h"

namespace wringer::sim {

SeedPlan::SeedPlan(std::vector<PlannedScenario> scenarios, std::uint64_t first,
                   std::optional<std::uint64_t> last)
    : scenarios_(std::move(scenarios)), first_seed_(first), last_seed_(last) {
  if (last) WR_CHECK(first <= *last);
  for (std::size_t i = 0; i < scenarios_.size(); ++i) {
    if (scenarios_[i].pinned_seed) {
      for (std::uint64_t k = 0; k <= scenarios_[i].variations; ++k)
        pinned_runs_.push_back({i, *scenarios_[i].pinned_seed + k});
    } else {
      unpinned_scenarios_.push_back(i);
    }
  }
  for (std::uint64_t seed = 1; seed <= swarm::kLastProbe; ++seed) {
    for (const std::size_t i : unpinned_scenarios_) {
      if (seed <= EarlyProbeCount(scenarios_[i]))
        pinned_runs_.push_back({i, seed});
    }
  }
}

std::uint64_t SeedPlan::LastProbeFor(const PlannedRun& run) const {
  return scenarios_[run.scenario].has_probes ? swarm::LastProbeFor(run.seed)
                                             : 0;
}

std::uint64_t SeedPlan::EarlyProbeCount(const PlannedScenario& scenario) const {
  if (!scenario.has_probes || first_seed_ == 0) return 0;
  return std::min(first_seed_ - 1, swarm::kLastProbe);
}

const PlannedScenario* SeedPlan::Find(Slice path) const {
  const auto found =
      std::ranges::find(scenarios_, path, &PlannedScenario::path);
  return found == scenarios_.end() ? nullptr : &*found;
}

std::optional<PlannedRun> SeedPlan::At(std::uint64_t n) const {
  if (n < pinned_runs_.size()) return pinned_runs_[n];
  if (unpinned_scenarios_.empty()) return std::nullopt;
  const std::uint64_t behind = n - pinned_runs_.size();
  const std::uint64_t step = behind / unpinned_scenarios_.size();
  if (last_seed_ && step > *last_seed_ - first_seed_) return std::nullopt;
  PlannedRun run{unpinned_scenarios_[behind % unpinned_scenarios_.size()],
                 first_seed_ + step};
  const PlannedScenario& planned = scenarios_[run.scenario];
  const std::optional<std::uint64_t>& own = planned.scenario.seed;
  if (!planned.unfuzzed_path.empty() && own && (step == 0 || run.seed == own))
    run.seed = step == 0 ? *own : first_seed_;
  return run;
}

std::optional<std::uint64_t> SeedPlan::size() const {
  if (unpinned_scenarios_.empty()) return pinned_runs_.size();
  // A range of all 2^64 seeds counts as endless, too.
  if (!last_seed_ || *last_seed_ - first_seed_ >=
                         UINT64_MAX / unpinned_scenarios_.size() - 1) {
    return std::nullopt;
  }
  return pinned_runs_.size() +
         (*last_seed_ - first_seed_ + 1) * unpinned_scenarios_.size();
}

std::string IdentityOf(const Scenario& scenario) {
  Scenario seedless = scenario;
  seedless.seed.reset();
  return absl::StrFormat("%016x", Hash64(DumpScenario(seedless)));
}

}  // namespace wringer::sim
