// The work of `wringer shrink`: a longer search than the automatic one, also
// for written timelines, expected violations and crashes of the engine.
#ifndef WR_SIM_EXPLAIN_SHRINK_FAILURE_H_
#define WR_SIM_EXPLAIN_SHRINK_FAILURE_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/explain/finding.h"
#include "sim/explain/shrink_text.h"
#include "sim/verdict/exit_code.h"

namespace wringer::sim {

// Why a step of the command has failed.
struct ShrinkError {
  ExitCode code = kUsage;
  std::string message;
  std::string help{};
};

// Call the methods in the order of their declaration.
class FailureShrinker {
 public:
  // `scenario` has its seed. Only `options.tick` ends the search.
  FailureShrinker(Scenario scenario, std::string subject, RerunOptions options);

  // Runs the scenario, at first in a worker, to find what is to be shrunk.
  std::optional<ShrinkError> FindFailure();
  const Signature& signature() const {
    return trial_runner_->target().signature;
  }
  // The smallest scenario so far.
  const Scenario& best() const {
    return shrinker_ ? shrinker_->best() : start_candidates_.front();
  }
  std::uint64_t runs() const {
    return trial_runner_ ? trial_runner_->runs() : 0;
  }

  std::optional<ShrinkError> Shrink(Shrinker::Listener listener);
  // True if the failure needs operations that are drawn, and not listed.
  bool needs_random_operations() const { return shrunk_.candidate_index > 0; }

  // Runs the result, and adapts its expectations to it. `probe`: also tests
  // which times and values matter. Returns the keys of [expect] that it has
  // dropped.
  std::vector<Slice> AnalyzeShrunkRun(bool probe);
  ShrinkReport story() const;
  // Loads and runs the file that has RegressionToml(story()).
  std::optional<ShrinkError> VerifyRegressionFile(const std::string& path);
  // If the scenario is the capsule of `place`, makes the result its saved run.
  absl::Status UpdateFinding(FindingLocation place);

 private:
  bool Tick() const { return options_.tick(runs()); }
  // The number of events before the engine crashes, by binary search.
  std::uint64_t CountEventsBeforeCrash() const;
  // Sets `other_violations_`. Returns the verdict that the written file will
  // get.
  Verdict FindOtherViolations();
  void RemoveRerunBudget();

  Scenario scenario_;
  const std::string scenario_path_;
  const RerunOptions options_;
  ShrunkFrom shrunk_from_;
  std::vector<Scenario> start_candidates_;
  std::unique_ptr<TrialRunner> trial_runner_;
  std::unique_ptr<Shrinker> shrinker_;
  ShrinkResult shrunk_;
  Tolerance tolerance_;
  Trial trial_;
  // Of the result; unset if the engine crashes.
  std::optional<FinishedRun> run_;
  std::string summary_;
  std::string what_happened_;
  std::string digest_;
  std::vector<std::string> other_violations_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_SHRINK_FAILURE_H_
