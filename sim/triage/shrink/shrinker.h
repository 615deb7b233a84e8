// Makes a failing scenario as small as possible while it still fails in the
// same way, and reports which parts matter.
//
//   Shrinker shrinker(&prober, options, listener);
//   ShrinkResult result = shrinker.Run(Materialise(scenario, run));
//
// Each pass shrinks one part. Parts that make a run slow come first. The order
// is: faults, operations and their clients, run length, nodes, settings (reset
// to defaults), and details (kinds, values, times, seed). A round runs all
// passes. Rounds repeat until one changes nothing, at most kMaxRounds times.
// Every step must keep the signature. That is a symptom, so the search may
// still reach another bug that has the same one.
//
// If the scenario lists no operations (workload.script), they are drawn at
// random and cannot be removed one by one. The shrinker then tries fewer
// clients instead.
//
// The shrinker proposes smaller scenarios, and the VariantRunner runs them.
// With the same trials from the VariantRunner the result is the same, however
// many proposals run in parallel. If the search stops early, the result is the
// smallest scenario so far.
#ifndef WR_SIM_TRIAGE_SHRINK_SHRINKER_H_
#define WR_SIM_TRIAGE_SHRINK_SHRINKER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/scenario/scenario.h"
#include "sim/triage/shrink/ddmin.h"
#include "sim/triage/shrink/settings_list.h"
#include "sim/triage/trial_runner.h"
#include "sim/triage/variant_runner.h"

namespace wringer::sim {

struct ShrinkOptions {
  // True if the failure is that the cluster did not recover or a client got no
  // response. Such a failure depends on the waiting time (run.settle), so the
  // shrinker does not shorten this time.
  bool is_liveness_failure = false;
  // True if the failure is a missed expectation, such as a minimum throughput.
  // The shrinker then changes only the faults, because a smaller load or
  // cluster could miss the expectation for another reason.
  bool faults_only = false;
  // The settings that this source has written stay, and with a file also the
  // nodes. Only faults, load and time shrink, and what fuzzing has drawn.
  ScenarioSource keeps{};
};

// The effect of one pass, for progress output and the final table.
struct PassReport {
  std::string name;    // "faults"
  std::string before;  // "14"
  std::string after;   // "1"
  std::uint64_t runs = 0;
};

// The size of a scenario at one point of the search.
struct ShrinkSize {
  std::size_t faults = 0;
  std::size_t operations = 0;
  std::uint32_t clients = 0;
  std::uint32_t nodes = 0;
  Nanos length = 0;
  std::size_t settings = 0;

  bool operator==(const ShrinkSize&) const = default;
};
ShrinkSize SizeOf(const Scenario& scenario);

struct ShrinkResult {
  // False: the given scenario does not show the failure.
  bool reproduced = false;
  // RunFirstFailing: index of the scenario that was shrunk.
  std::size_t candidate_index = 0;
  bool complete = false;  // false: the budget or the rounds ran out
  Scenario scenario;
  ShrinkSize before;
  ShrinkSize after;
  std::uint64_t runs = 0;
  // Parts that could be removed without losing the failure.
  std::vector<FaultSpec> faults_dropped;
  std::vector<ChangedSetting> settings_dropped;
  std::vector<std::string> mutants_dropped;
};

ShrinkOptions ShrinkOptionsFor(const TargetFailure& target);

// The arguments for RunFirstFailing: a scenario that lists all operations and
// faults of the run, and one that lists only the faults. Limits and marks are
// left out, because they are meant for the original load, unless a limit is the
// failure.
std::vector<Scenario> ShrinkCandidatesOf(const Scenario& scenario,
                                         const RunResult& result,
                                         const TargetFailure& target);

class Shrinker {
 public:
  // `listener` is called after every pass. Pointers must outlive the shrinker.
  using Listener = std::function<void(const PassReport&)>;
  Shrinker(VariantRunner* runner, ShrinkOptions options, Listener listener)
      : runner_(runner), options_(options), listener_(std::move(listener)) {}

  ShrinkResult Run(const Scenario& scenario);
  // Shrinks the first of these scenarios that shows the failure.
  ShrinkResult RunFirstFailing(const std::vector<Scenario>& scenarios);
  // The smallest scenario so far, for progress output.
  const Scenario& best() const { return best_; }

 private:
  void RunRound();
  // The first proposal that still fails, and has not multiplied the events.
  std::optional<std::size_t> FindFirstAcceptable(
      const std::vector<Scenario>& proposals);
  void ShrinkFaults();
  void DropHeals();
  // Continues with the first proposal that still fails. True if there was one.
  bool AdoptFirstFailing(std::vector<Scenario> proposals);
  // Repeats AdoptFirstFailing as long as `propose` returns new proposals.
  template <typename Propose>
  void AdoptWhileFailing(const Propose& propose);
  void Minimise(std::size_t size,
                Scenario (*edit)(const Scenario&, const Subset&));
  template <typename Edit>
  void MinimiseBy(std::size_t size, const Edit& edit);
  template <typename Body, typename Measure>
  void RunPass(const char* name, const Measure& measure, const Body& body);

  void ShrinkOperations();
  void ShrinkDrawnClients();
  void KeepOnlyWitnessOperations();
  void ShrinkLength();
  void ShrinkNodes();
  std::vector<ChangedSetting> SettingsToReset() const;
  void ShrinkSettings();
  void WeakenFaults();
  void SimplifyOperations();
  void MergeClients();
  void RemoveIdleTime();
  void RoundTimes();
  void TrySmallSeeds();

  VariantRunner* runner_;
  ShrinkOptions options_;
  Listener listener_;
  Scenario best_;
  // Twice those of the original run: a default may be a much faster pace.
  std::uint64_t max_events_ = 0;
  std::vector<FaultSpec> merged_faults_;  // faults that became part of another
};

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_SHRINK_SHRINKER_H_
