// Runs the variants of a failing scenario that the shrinker and the experiments
// propose. TrialRunner (trial_runner.h) is the implementation; tests have their
// own.
#ifndef WR_SIM_TRIAGE_VARIANT_RUNNER_H_
#define WR_SIM_TRIAGE_VARIANT_RUNNER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "sim/scenario/scenario.h"
#include "sim/triage/trial.h"

namespace wringer::sim {

class VariantRunner {
 public:
  using Accept = std::function<bool(const Trial&)>;

  virtual ~VariantRunner() = default;

  // The trials of the first proposals, in their order. The list ends with the
  // first one that `accept` accepts, or where the search was stopped. An
  // invalid scenario shows nothing.
  virtual std::vector<Trial> Try(const std::vector<Scenario>& proposals,
                                 const Accept& accept) = 0;
  // True if the budget is spent, or the user has stopped the search.
  virtual bool stopped() const = 0;
  virtual std::uint64_t runs() const = 0;

  // Nullopt if the search was stopped.
  std::optional<Trial> RunVariant(const Scenario& scenario) {
    std::vector<Trial> trials =
        Try({scenario}, [](const Trial&) { return true; });
    return trials.empty() ? std::nullopt : std::optional(std::move(trials[0]));
  }
  // The index of the first accepted proposal; nullopt if there is none, or if
  // the search was stopped.
  std::optional<std::size_t> FirstAccepted(
      const std::vector<Scenario>& proposals, const Accept& accept) {
    const std::vector<Trial> trials = Try(proposals, accept);
    if (trials.empty() || !accept(trials.back())) return std::nullopt;
    return trials.size() - 1;
  }
  // Trial::same of each proposal; false for those that were not tried.
  std::vector<bool> WhichStillFail(const std::vector<Scenario>& proposals) {
    std::vector<bool> failing;
    for (const Trial& trial :
         Try(proposals, [](const Trial&) { return false; }))
      failing.push_back(trial.can_replace_original);
    failing.resize(proposals.size());
    return failing;
  }
};

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_VARIANT_RUNNER_H_
