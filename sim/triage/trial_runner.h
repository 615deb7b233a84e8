// Reruns variants of one failure in worker processes, within a budget. A
// variant may crash or hang without harm, and each distinct one runs once.
//
// The budget counts events and runs, never seconds, and variants are charged in
// the order in which they were proposed. So neither the machine nor the number
// of workers changes the result.
#ifndef WR_SIM_TRIAGE_TRIAL_RUNNER_H_
#define WR_SIM_TRIAGE_TRIAL_RUNNER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "sim/triage/variant_runner.h"
#include "sim/triage/worker_pool.h"

namespace wringer::sim {

struct RerunBudget {
  std::uint64_t events = 0;    // no rerun starts after this many
  std::uint64_t min_runs = 0;  // these start nevertheless
  std::uint64_t max_runs = 0;
};

struct RerunOptions {
  // --reruns: allows exactly this many, however long they are.
  std::optional<std::uint64_t> runs{};
  int workers = 1;
  // Called at least ten times a second with the number of reruns so far; false
  // stops the search. May be empty.
  std::function<bool(std::uint64_t runs)> tick{};
};

// The budget for one failure: 3 to 300 reruns, and a few CPU-seconds.
RerunBudget BudgetOf(const Scenario& scenario, const RerunOptions& options);

class TrialRunner final : public VariantRunner {
 public:
  // Starts with BudgetOf(scenario, options).
  TrialRunner(const Scenario& scenario, TargetFailure target,
              RerunOptions options);

  std::vector<Trial> Try(const std::vector<Scenario>& proposals,
                         const Accept& accept) override;
  bool stopped() const override { return stopped_; }
  std::uint64_t runs() const override { return runs_; }

  const RerunOptions& options() const { return options_; }
  const TargetFailure& target() const { return target_; }
  // The result of an earlier rerun of this variant; null if there was none.
  const Trial* Find(const Scenario& scenario) const;
  // Records a run that the caller has already made, at no cost to the budget.
  void Remember(const Scenario& scenario, Trial trial);
  // Replaces what is left of the budget, and lets a stopped search go on.
  void SetBudget(const RerunBudget& budget);

 private:
  class Batch;

  bool HasBudgetForRerun() const;
  // Runs in the worker.
  std::string RunScenarioText(const std::string& text) const;
  Trial TrialOfJob(const JobResult& result) const;

  const TargetFailure target_;
  const RerunOptions options_;
  WorkerPoolOptions pool_options_;
  RerunBudget limits_;  // in total, with what earlier budgets have spent
  std::uint64_t runs_ = 0;
  std::uint64_t events_ = 0;
  bool stopped_ = false;
  // By the hash of the scenario's text. A worker may have run a variant ahead
  // of its turn; that is charged only if its turn comes.
  std::map<std::uint64_t, Trial> cached_trials_;
  std::set<std::uint64_t> charged_variants_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_TRIAL_RUNNER_H_
