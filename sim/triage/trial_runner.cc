#include "sim/triage/trial_runner.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "engine/base/hash.h"
#include "sim/harness/system/host_system.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/triage/signature.h"
#include "sim/verdict/judge.h"

namespace wringer::sim {

RerunBudget BudgetOf(const Scenario& scenario, const RerunOptions& options) {
  if (options.runs)
    return {.min_runs = *options.runs, .max_runs = *options.runs};
  // Both are a few CPU-seconds. An event of a program costs about 20 times
  // more.
  const std::uint64_t events =
      HostSystemOf(scenario) != nullptr ? 300'000 : 6'000'000;
  return {.events = events, .min_runs = 3, .max_runs = 300};
}

// One call of Try. Workers may run ahead, but results are taken in order.
class TrialRunner::Batch {
 public:
  Batch(TrialRunner* runner, const std::vector<Scenario>& proposals,
        const Accept& accept)
      : runner_(*runner), accept_(accept) {
    for (const Scenario& proposal : proposals) {
      texts_.push_back(DumpScenario(proposal));
      hashes_.push_back(Hash64(texts_.back()));
    }
  }

  std::vector<Trial> Run() {
    TakeResults();
    if (done()) return std::move(trials_);
    WorkerPoolOptions options = runner_.pool_options_;
    options.workers =
        std::min(options.workers, int(texts_.size() - trials_.size()));
    // Workers are forked with their first job, so they inherit the texts.
    WorkerPool pool(options, [this](std::uint64_t job) {
      return runner_.RunScenarioText(texts_[job]);
    });
    while (!done()) {
      next_ = trials_.size();
      pool.Run([this] { return Next(); },
               [this](const JobResult& result) { OnResult(result); },
               [this] { return Tick(); });
    }
    return std::move(trials_);
  }

 private:
  bool done() const {
    return accepted_ || runner_.stopped_ || trials_.size() == texts_.size();
  }

  // Takes and charges the results whose turn has come.
  void TakeResults() {
    while (!done()) {
      const std::uint64_t hash = hashes_[trials_.size()];
      const bool is_free = runner_.charged_variants_.contains(hash);
      runner_.stopped_ = !is_free && !runner_.HasBudgetForRerun();
      const auto known = runner_.cached_trials_.find(hash);
      if (runner_.stopped_ || known == runner_.cached_trials_.end()) return;
      if (!is_free) {
        runner_.charged_variants_.insert(hash);
        // An invalid scenario has no events, and costs nothing.
        runner_.runs_ += known->second.events > 0;
        runner_.events_ += known->second.events;
      }
      trials_.push_back(known->second);
      accepted_ = accept_(trials_.back());
    }
  }

  std::optional<std::uint64_t> Next() {
    while (!done() && next_ < texts_.size()) {
      const std::size_t job = next_++;
      const auto known = runner_.cached_trials_.find(hashes_[job]);
      if (known == runner_.cached_trials_.end()) return job;
      if (accept_(known->second)) next_ = texts_.size();
    }
    return std::nullopt;
  }

  void OnResult(const JobResult& result) {
    // The proposal runs again. After a second kill it shows nothing.
    if (KilledFromOutside(result) && killed_.insert(result.job).second) return;
    const Trial& trial = runner_.cached_trials_[hashes_[result.job]] =
        runner_.TrialOfJob(result);
    if (accept_(trial)) next_ = texts_.size();
    TakeResults();
  }

  bool Tick() {
    const auto& tick = runner_.options_.tick;
    if (tick && !tick(runner_.runs_)) runner_.stopped_ = true;
    return !done();
  }

  TrialRunner& runner_;
  const Accept& accept_;
  std::vector<std::string> texts_;
  std::vector<std::uint64_t> hashes_;
  std::vector<Trial> trials_;
  std::set<std::uint64_t> killed_;
  std::size_t next_ = 0;
  bool accepted_ = false;
};

TrialRunner::TrialRunner(const Scenario& scenario, TargetFailure target,
                         RerunOptions options)
    : target_(std::move(target)),
      options_(std::move(options)),
      limits_(BudgetOf(scenario, options_)) {
  constexpr std::uint64_t kWorkerBytes = std::uint64_t{2} << 30;
  pool_options_.workers = options_.workers;
  pool_options_.job_timeout_ns = scenario.run.limits.wall;
  if (HostSystemOf(scenario) == nullptr)
    pool_options_.max_worker_bytes = kWorkerBytes;
}

std::vector<Trial> TrialRunner::Try(const std::vector<Scenario>& proposals,
                                    const Accept& accept) {
  if (options_.tick && !options_.tick(runs_)) stopped_ = true;
  // DumpScenario is slow for long scenarios.
  if (stopped_) return {};
  return Batch(this, proposals, accept).Run();
}

const Trial* TrialRunner::Find(const Scenario& scenario) const {
  const std::uint64_t hash = Hash64(DumpScenario(scenario));
  return charged_variants_.contains(hash) ? &cached_trials_.at(hash) : nullptr;
}

void TrialRunner::Remember(const Scenario& scenario, Trial trial) {
  const std::uint64_t hash = Hash64(DumpScenario(scenario));
  cached_trials_[hash] = std::move(trial);
  charged_variants_.insert(hash);
}

void TrialRunner::SetBudget(const RerunBudget& budget) {
  limits_ = {events_ + budget.events, runs_ + budget.min_runs,
             runs_ + budget.max_runs};
  stopped_ = false;
}

bool TrialRunner::HasBudgetForRerun() const {
  return runs_ < limits_.min_runs ||
         (runs_ < limits_.max_runs && events_ < limits_.events);
}

std::string TrialRunner::RunScenarioText(const std::string& text) const {
  const ParseResult parsed = ParseScenario(text, "rerun");
  if (!parsed.ok()) return EncodeTrial({});
  const Scenario& scenario = *parsed.scenario;
  RunOptions options;
  options.seed = scenario.seed.value_or(0);
  const absl::StatusOr<RunResult> result = sim::Run(scenario, options);
  if (!result.ok()) return EncodeTrial({TrialMetrics{.events = 1}});
  return EncodeTrial(
      TrialOf({scenario, *result, Judge(scenario, *result)}, target_));
}

Trial TrialRunner::TrialOfJob(const JobResult& result) const {
  if (result.outcome == JobOutcome::kCompleted)
    return DecodeTrial(result.output);
  const bool same = !KilledFromOutside(result) &&
                    Matches(target_.signature, SignatureOf(result));
  // Its events are unknown. A hang has taken longer than any budget allows.
  constexpr std::uint64_t kEventsOfHang = std::uint64_t{1} << 32;
  return {TrialMetrics{
      .shows_failure = same,
      .can_replace_original = same,
      .events = result.outcome == JobOutcome::kHung ? kEventsOfHang : 1}};
}

}  // namespace wringer::sim
