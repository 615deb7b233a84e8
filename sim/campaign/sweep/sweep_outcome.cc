#include "sim/campaign/sweep/sweep_outcome.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/campaign/sweep/drawn_run.h"
#include "sim/explain/run_and_judge.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"

namespace wringer::cli {
namespace {

bool Possible(const sim::SeedPlan& plan, Slice mark) {
  return absl::c_any_of(plan.scenarios(), [&](const sim::PlannedScenario& s) {
    const sim::System& system = sim::SystemOf(s.scenario);
    return s.path == kSwarmPath ? system.HasKey("expect.marks")
                                : system.CanReach(s.scenario, mark);
  });
}

}  // namespace

std::size_t SweepOutcome::Count(sim::KindStatus status) const {
  return static_cast<std::size_t>(absl::c_count_if(
      kinds, [&](const sim::ComparedKind& k) { return k.status == status; }));
}

std::size_t SweepOutcome::NeverRan() const {
  const auto& scenarios = plan->scenarios();
  return static_cast<std::size_t>(
      absl::c_count_if(scenarios, [&](const sim::PlannedScenario& s) {
        return tally->scenarios.count(s.path) == 0;
      }));
}

std::size_t SweepOutcome::Blamed() const {
  const std::size_t fresh = Count(sim::KindStatus::kNew);
  return baseline_asked ? fresh : fresh + Count(sim::KindStatus::kOngoing);
}

bool SweepOutcome::SettingNeverHeld() const {
  return absl::c_any_of(changed_settings, [this](const auto& changed) {
    return changed.second == sampled;
  });
}

ExitCode SweepOutcome::exit_code() const {
  if (interrupted) return kInterrupted;
  if (!unstable.empty()) return kNotDeterministic;
  if (Blamed() > 0) return kFinding;
  if (!lost.empty() || !missing.empty()) return kToolFailed;
  if (SelfTestFailed()) return kSelfTestFailed;
  // A sweep with unfinished work is not a success.
  if (NeverRan() > 0 || tally->inconclusive > 0) return kInconclusive;
  if (!untested.empty() || !unreached.empty()) return kInconclusive;
  if (unfinished || SettingNeverHeld()) return kInconclusive;
  const auto tested = [this](sim::Rule rule) {
    return tally->checks.contains(std::string(Info(rule).id));
  };
  return tally->operations > 0 || tested(sim::Rule::kAlways) ||
                 tested(sim::Rule::kInTheEnd)
             ? kHeld
             : kInconclusive;
}

std::vector<std::string> MarksMissed(const sim::SeedPlan& plan,
                                     const sim::Tally& tally) {
  std::vector<std::string> missed = tally.NeverChecked();
  std::erase_if(missed, [](const std::string& check) {
    return !absl::StartsWith(check, sim::kSometimesPrefix);
  });
  for (const sim::PlannedScenario& planned : plan.scenarios()) {
    const auto ran = tally.scenarios.find(planned.path);
    if (planned.pinned || ran == tally.scenarios.end()) continue;
    if (ran->second.inconclusive == ran->second.runs) continue;
    for (const Mark mark : planned.scenario.expect.marks) {
      const std::string name(Info(mark).name);
      if (ran->second.marks.count(name) > 0) continue;
      missed.push_back(absl::StrCat(planned.path, ": ", name));
    }
  }
  return missed;
}

std::vector<std::string> MarksNotReached(const sim::SeedPlan& plan,
                                         const sim::Tally& tally,
                                         std::size_t* possible) {
  *possible = 0;
  std::vector<std::string> missing;
  for (std::size_t i = 0; i < kMarkCount; ++i) {
    const std::string name(Info(Mark(i)).name);
    if (!Possible(plan, name)) continue;
    ++*possible;
    if (tally.marks.count(name) == 0) missing.push_back(name);
  }
  return missing;
}

}  // namespace wringer::cli
