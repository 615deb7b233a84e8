// The list of runs of a campaign. Each run depends only on its number, so a
// resumed campaign continues with the same list.
//
// The order is:
// 1. Each scenario that has a fixed seed (`pinned_seed`), and its variations.
// 2. The probes (sim/harness/nemesis/sites.h) below the first seed.
// 3. All other scenarios with the first seed, then with the second seed, and so
//    on. So even a short campaign runs each of them. If fuzzing takes a file as
//    it is written, the file's own seed changes places with the first seed.
#ifndef WR_SIM_CAMPAIGN_SEED_PLAN_H_
#define WR_SIM_CAMPAIGN_SEED_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/campaign/known_failures.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

struct PlannedScenario {
  std::string path;
  Scenario scenario;
  std::string identity;  // see IdentityOf
  // If set, the scenario runs once, with this seed.
  std::optional<std::uint64_t> pinned_seed;
  // Set for the runs in which fuzzing takes a file as it is written: the path
  // of that file. `path` is then only a name.
  std::string unfuzzed_path{};
  // Set for a kept failure, which is never fuzzed: the scenarios of the sweep
  // that it belongs to.
  std::vector<std::string> parent_scenarios{};
  std::vector<KnownFailure> known{};  // these do not fail its runs
  bool has_probes = false;            // it is fuzzed, and is a black box

  // How many of the seeds after `pinned_seed` it also runs with
  // (sweep/variations.h).
  std::uint64_t variations = 0;

  bool IsVariation(std::uint64_t seed) const {
    return variations > 0 && seed != pinned_seed;
  }
  bool is_kept() const { return !parent_scenarios.empty(); }
  const std::string& file() const {
    return unfuzzed_path.empty() ? path : unfuzzed_path;
  }
};

struct PlannedRun {
  std::size_t scenario = 0;  // index in SeedPlan::scenarios
  std::uint64_t seed = 0;
  auto operator<=>(const PlannedRun&) const = default;
};

class SeedPlan {
 public:
  // Uses the seeds from `first` to `last`, both included. Without `last` the
  // plan is endless and continues with 0 after 2^64 - 1.
  SeedPlan(std::vector<PlannedScenario> scenarios, std::uint64_t first,
           std::optional<std::uint64_t> last);

  const std::vector<PlannedScenario>& scenarios() const { return scenarios_; }
  // Null if the plan has no scenario with this path.
  const PlannedScenario* Find(Slice path) const;

  // Returns run number `n`, counted from 0, or nullopt if the plan is shorter.
  std::optional<PlannedRun> At(std::uint64_t n) const;
  // The run needs the probes of its scenario up to this seed; 0 if none.
  std::uint64_t LastProbeFor(const PlannedRun& run) const;
  // How many probes of the scenario come before the first seed.
  std::uint64_t EarlyProbeCount(const PlannedScenario& scenario) const;
  // The number of runs; unset if the plan is endless.
  std::optional<std::uint64_t> size() const;

 private:
  std::vector<PlannedScenario> scenarios_;
  std::uint64_t first_seed_;
  std::optional<std::uint64_t> last_seed_;
  std::vector<PlannedRun> pinned_runs_;  // and the early probes
  // Indexes of the other scenarios.
  std::vector<std::size_t> unpinned_scenarios_;
};

// A hash of the scenario as sixteen hex digits. Ignores comments, the order of
// keys and the seed.
std::string IdentityOf(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SEED_PLAN_H_
