#include "sim/campaign/sweep/sweep_outcome.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

bool IsMarkReachable(const SeedPlan& plan, Slice mark) {
  return absl::c_any_of(plan.scenarios(), [&](const PlannedScenario& s) {
    const System& system = SystemOf(s.scenario);
    return s.path == kSwarmPath ? system.HasKey("expect.marks")
                                : system.CanReachMark(s.scenario, mark);
  });
}

// With fuzzing, a file has generated runs, and runs as it is written.
std::vector<const ScenarioTally*> TalliesOf(const std::string& file,
                                            const SeedPlan& plan,
                                            const Tally& tally) {
  std::vector<const ScenarioTally*> all;
  for (const PlannedScenario& planned : plan.scenarios()) {
    const auto ran = tally.scenarios.find(planned.path);
    if ((planned.file() == file || planned.path == file) &&
        ran != tally.scenarios.end()) {
      all.push_back(&ran->second);
    }
  }
  return all;
}

}  // namespace

std::size_t SweepOutcome::CountScenariosNotRun() const {
  const auto& scenarios = plan->scenarios();
  return static_cast<std::size_t>(
      absl::c_count_if(scenarios, [&](const PlannedScenario& s) {
        return tally->scenarios.count(s.path) == 0;
      }));
}

bool SweepOutcome::ExceedsKnownFailureRate() const {
  return absl::c_any_of(known, [](const KnownFailureResult& one) {
    return one.excess.has_value();
  });
}

bool SweepOutcome::HasCoverageGap() const {
  return !without_effect.empty() || !marks_missed.empty() ||
         absl::c_any_of(missed_steps,
                        [](const auto& step) { return step.happened == 0; });
}

ExitCode SweepOutcome::exit_code() const {
  if (interrupted) return kInterrupted;
  if (!nondeterministic_runs.empty()) return kNotDeterministic;
  if (tally->failed > 0 || ExceedsKnownFailureRate()) return kFinding;
  if (!lost.empty() || !missing_parts.empty()) return kToolFailed;
  if (HasCoverageGap()) return kInconclusive;
  // A sweep with unfinished work is not a success.
  if (CountScenariosNotRun() > 0 || tally->inconclusive > 0)
    return kInconclusive;
  if (!untested_scenarios.empty() || !unreached_mutants.empty())
    return kInconclusive;
  if (unfinished) return kInconclusive;
  const auto tested = [this](Rule rule) {
    return tally->checks.contains(std::string(Info(rule).id));
  };
  return tally->operations > 0 || tally->known > 0 || tested(Rule::kAlways) ||
                 tested(Rule::kInTheEnd)
             ? kHeld
             : kInconclusive;
}

std::vector<std::string> MarksMissed(const SeedPlan& plan, const Tally& tally) {
  std::vector<std::string> missed = tally.NeverChecked();
  std::erase_if(missed, [](const std::string& check) {
    return !absl::StartsWith(check, kSometimesPrefix);
  });
  for (const PlannedScenario& planned : plan.scenarios()) {
    const auto ran = tally.scenarios.find(planned.path);
    if (planned.pinned_seed || !planned.unfuzzed_path.empty() ||
        ran == tally.scenarios.end())
      continue;
    if (ran->second.inconclusive == ran->second.runs) continue;
    for (const Mark mark : planned.scenario.expect.marks) {
      const std::string name(Info(mark).name);
      const auto reached = [&](const ScenarioTally* one) {
        return one->marks.contains(name);
      };
      if (absl::c_any_of(TalliesOf(planned.path, plan, tally), reached))
        continue;
      missed.push_back(absl::StrCat(planned.path, ": ", name));
    }
  }
  return missed;
}

std::vector<KnownFailureResult> KnownFailureResults(const SeedPlan& plan,
                                                    const Tally& tally) {
  std::map<std::string, KnownFailureResult> results;
  for (const PlannedScenario& planned : plan.scenarios()) {
    const auto ran = tally.scenarios.find(planned.path);
    for (const KnownFailure& known : planned.known) {
      KnownFailureResult& result = results[known.path];
      result.failure = &known;
      if (ran == tally.scenarios.end()) continue;
      const auto counted = ran->second.known_by_file.find(known.path);
      const std::uint64_t matched =
          counted == ran->second.known_by_file.end() ? 0 : counted->second;
      if (planned.path == known.path)
        result.stale = matched + ran->second.failed == 0;
      if (planned.is_kept()) continue;
      result.runs += matched;
      const std::optional<Ppm>& rate = known.spec.max_rate;
      if (rate && ExceedsRate(matched, ran->second.runs, *rate))
        result.excess = {planned.path, matched, ran->second.runs};
    }
  }
  std::vector<KnownFailureResult> all;
  for (auto& [path, result] : results) {
    for (const Signature& pattern : result.failure->spec.match) {
      // A rate limits what such a pattern can hide.
      if (ExactPattern(pattern) == ExactPattern({pattern.rule}) &&
          !result.failure->spec.max_rate)
        result.broad_rules.push_back(pattern.rule);
    }
    all.push_back(std::move(result));
  }
  return all;
}

std::vector<std::string> UntestedScenarios(const SeedPlan& plan,
                                           const Tally& tally) {
  std::vector<std::string> paths = tally.UntestedScenarios();
  // Generated runs make up for a run as written, unless it has limits to judge.
  // A kept run that must test something is inconclusive by itself.
  std::erase_if(paths, [&plan](const std::string& path) {
    const PlannedScenario& planned = *plan.Find(path);
    return planned.variations > 0 || (!planned.unfuzzed_path.empty() &&
                                      !HasLimitsToJudge(planned.scenario));
  });
  return paths;
}

std::vector<StepCoverage> StepsMissed(const SeedPlan& plan,
                                      const Tally& tally) {
  std::vector<StepCoverage> steps;
  for (const PlannedScenario& planned : plan.scenarios()) {
    // Generated runs cannot make up for a step that the limits depend on. Any
    // other single run with a missed step is inconclusive by itself.
    const bool as_written = !planned.unfuzzed_path.empty();
    if (planned.scenario.expect.violation)
      continue;  // it says more than a step
    if (as_written ? !HasLimitsToJudge(planned.scenario)
                   : planned.pinned_seed.has_value())
      continue;
    const auto tallies = TalliesOf(planned.path, plan, tally);
    for (const FaultSpec& fault : planned.scenario.faults.timeline) {
      if (fault.optional) continue;
      StepCoverage step{.file = planned.path,
                        .id = fault.id,
                        .reason = "every run ended before it"};
      for (const ScenarioTally* one : tallies) {
        step.runs += one->runs;
        const auto counted = one->steps.find(fault.id);
        if (counted == one->steps.end()) continue;
        step.happened += counted->second.runs_happened;
        if (!counted->second.why_missed.empty())
          step.reason = counted->second.why_missed;
      }
      if (step.happened < step.runs) steps.push_back(std::move(step));
    }
  }
  return steps;
}

std::vector<std::string> MarksNotReached(const SeedPlan& plan,
                                         const Tally& tally,
                                         std::size_t* possible) {
  *possible = 0;
  std::vector<std::string> missing;
  for (std::size_t i = 0; i < kMarkCount; ++i) {
    const std::string name(Info(Mark(i)).name);
    if (!IsMarkReachable(plan, name)) continue;
    ++*possible;
    if (tally.marks.count(name) == 0) missing.push_back(name);
  }
  return missing;
}

}  // namespace wringer::sim
