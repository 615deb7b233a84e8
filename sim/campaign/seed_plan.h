// The list of runs of a campaign. Each run depends only on its number, so a
// resumed campaign continues with the same list.
//
// The order is:
// 1. Each scenario that has a fixed seed (`pinned`), once.
// 2. The explicitly requested seeds (a corpus).
// 3. All other scenarios with the first seed, then with the second seed, and so
//    on. So even a short campaign runs each of them.
#ifndef WR_SIM_CAMPAIGN_SEED_PLAN_H_
#define WR_SIM_CAMPAIGN_SEED_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/scenario/scenario.h"

namespace wringer::sim {

struct PlannedScenario {
  std::string path;
  Scenario scenario;
  std::string identity;  // see IdentityOf
  // If set, the scenario runs once, with this seed.
  std::optional<std::uint64_t> pinned;
  // Set for the one run in which fuzzing takes a file as it is written: the
  // path of that file. `path` is then only a name.
  std::string as_written{};

  const std::string& file() const {
    return as_written.empty() ? path : as_written;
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
  // plan is endless and continues with 0 after 2^64 - 1. `extra`: explicitly
  // requested runs.
  SeedPlan(std::vector<PlannedScenario> scenarios, std::uint64_t first,
           std::optional<std::uint64_t> last,
           std::vector<PlannedRun> extra = {});

  const std::vector<PlannedScenario>& scenarios() const { return scenarios_; }
  // Null if the plan has no scenario with this path.
  const PlannedScenario* Find(Slice path) const;

  // Returns run number `n`, counted from 0, or nullopt if the plan is shorter.
  std::optional<PlannedRun> At(std::uint64_t n) const;
  // True if run `n` equals an earlier run. This happens if an explicitly
  // requested seed is also in the range.
  bool Repeats(std::uint64_t n) const;
  // The number of different runs; unset if the plan is endless.
  std::optional<std::uint64_t> size() const;

 private:
  std::vector<PlannedScenario> scenarios_;
  std::uint64_t first_;
  std::optional<std::uint64_t> last_;
  std::vector<PlannedRun> named_;                // pinned, then extra
  std::map<PlannedRun, std::uint64_t> numbers_;  // run -> first index in named_
  std::vector<std::size_t> unpinned_;  // indexes of the other scenarios
};

// A hash of the scenario as sixteen hex digits. Ignores comments, the order of
// keys and the seed.
std::string IdentityOf(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SEED_PLAN_H_
