#include "sim/triage/causes.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/settings/units.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/triage/materialise.h"
#include "sim/triage/shrink/needed_faults.h"
#include "sim/triage/shrink/settings_list.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxPreventions = 3;  // of each of the two kinds

// A variant is no capsule of the original run, and may reach other marks.
Scenario AsVariant(Scenario scenario) {
  scenario.capsule.reset();
  scenario.expect.marks.clear();
  return scenario;
}

// Runs the variant with this one needed crash a little earlier and later.
TimingSensitivity ShiftCrash(const Scenario& needed, const LedgerEntry& crash,
                             VariantRunner* runner) {
  if (InfoOf(crash.fault.kind).resulting_state < NodeState::kCrashed)
    return TimingSensitivity::kNotTested;
  for (const Nanos shift : {-kCrashShift, kCrashShift}) {
    Scenario variant = needed;
    for (FaultSpec& fault : variant.faults.timeline) {
      if (fault.id != crash.fault.id) continue;
      fault.trigger = FaultTrigger();
      fault.trigger.at = std::max<Nanos>(0, crash.fired_at + shift);
    }
    const std::optional<Trial> trial = runner->RunVariant(variant);
    if (trial && trial->passes) return TimingSensitivity::kMatters;
    if (!trial || !trial->shows_failure) return TimingSensitivity::kNotTested;
  }
  return TimingSensitivity::kDoesNotMatter;
}

// The rerun differs only after the faults, so it cannot miss them by chance.
void TryLongerRecovery(Scenario variant, VariantRunner* runner,
                       Causes* causes) {
  // Redis and nginx give up on a silent peer after 60 s, and must then resume.
  constexpr Nanos kExtraTime = 90 * kSecond;
  variant.run.settle += kExtraTime;
  const std::optional<Trial> trial = runner->RunVariant(variant);
  causes->budget_ended |= !trial;
  if (!trial || !trial->passes) return;
  causes->recovers_late = true;
  causes->preventions.push_back(
      {.change = {{"run.settle=" + settings::DurationText(variant.run.settle)},
                  "Allow more time for the recovery."},
       .write_cost = trial->write_cost});
}

void MarkNeededFaults(const JudgedRun& run, TrialRunner* reruns,
                      Causes* causes) {
  const Scenario whole = AsVariant(WithActualFaults(run.scenario, run.result));
  const Trial trial = TrialOf(run, reruns->target());
  const auto shows = [least = MinOutageToReproduce(run)](const Trial& one) {
    return one.shows_failure && one.write_cost.longest_outage >= least;
  };
  const std::set<std::string> needed =
      NeededFaults(whole, trial, reruns, shows);
  std::vector<const LedgerEntry*> entries;
  for (const LedgerEntry& entry : run.result.ledger.entries()) {
    if (!entry.fired || entry.fault.kind == FaultKind::kHeal) continue;
    ++causes->faults_fired;
    if (needed.contains(entry.fault.id)) entries.push_back(&entry);
  }
  absl::c_stable_sort(entries, [](const auto* a, const auto* b) {
    return a->fired_at < b->fired_at;
  });
  for (const LedgerEntry* entry : entries) {
    std::set<std::string> others = needed;
    others.erase(entry->fault.id);
    const Trial* const without =
        reruns->Find(WithOnlyFaults(whole, trial, others));
    // A scenario that is invalid without the fault proves nothing.
    causes->faults.push_back({entry->fault.id, without != nullptr &&
                                                   without->events > 0 &&
                                                   !shows(*without)});
  }
  causes->budget_ended = reruns->stopped();
  if (reruns->target().may_be_premature && !entries.empty())
    TryLongerRecovery(whole, reruns, causes);
  if (!TraitsOf(whole).white_box && !entries.empty()) {
    causes->timing = ShiftCrash(WithOnlyFaults(whole, trial, needed),
                                *entries.back(), reruns);
  }
}

// The value of a setting as --set takes it: a string needs no quotes.
std::string Unquoted(const std::string& value) {
  const bool quoted = value.size() > 2 && value.front() == '"';
  return quoted ? value.substr(1, value.size() - 2) : value;
}

class SettingSearch {
 public:
  SettingSearch(const JudgedRun& run, VariantRunner* runner, Causes* causes)
      : whole_(AsVariant(WithPlannedFaults(run.scenario, run.result.seed))),
        violation_(run.verdict.principal_violation()->id),
        writes_(WriteCostOf(run.result).writes),
        operations_(run.result.metrics.operations.ok),
        ledger_(run.result.ledger),
        runner_(runner),
        causes_(causes) {}

  void Search(std::uint64_t other_seeds) {
    other_seeds_ = other_seeds;
    const System& system = SystemOf(whole_);
    if (!whole_.mutants.empty()) {
      Scenario sound = whole_;
      sound.mutants.clear();
      causes_->needs_planted_bug = Try(sound, {}).passes;
    }
    std::vector<ChangedSetting> suspects = ChangedSettings(whole_);
    // With less work, any system would pass.
    std::erase_if(suspects, [&](const ChangedSetting& setting) {
      return system.IsUnusedSetting(whole_, setting.path) ||
             (setting.path.starts_with("workload.") &&
              !setting.path.starts_with("workload.levels."));
    });
    FindNeededKernelChoices(&suspects);
    // Another design would only hide a bug.
    std::vector<SettingsChange> remedies;
    if (!causes_->is_bug) remedies = system.SuggestedFixes(whole_, violation_);
    const std::vector<SettingsChange> options =
        system.OtherOptionValues(whole_);
    if (suspects.empty() && remedies.empty() && options.empty()) return;
    while (causes_->failing_seeds <= other_seeds && !causes_->depends_on_seed) {
      const bool shows =
          Try(WithSeed(causes_->failing_seeds), {}).shows_failure;
      if (causes_->budget_ended) return;
      causes_->failing_seeds += shows;
      causes_->depends_on_seed = !shows;
    }
    if (other_seeds > 0 && !causes_->depends_on_seed) {
      TrySuggestedFixes(options);
      Reset(suspects);
    }
    TrySuggestedFixes(remedies);
  }

 private:
  Scenario WithSeed(std::uint64_t number) const {
    Scenario variant = whole_;
    *variant.seed += number;
    return variant;
  }

  Trial Try(const Scenario& variant, const std::vector<std::string>& settings) {
    const ParseResult changed = ParseScenario(
        DumpScenario(variant), "experiment", {.settings = settings});
    if (!changed.ok() ||
        (!settings.empty() &&
         DumpScenario(*changed.scenario) == DumpScenario(variant)))
      return {};
    const std::optional<Trial> trial = runner_->RunVariant(*changed.scenario);
    causes_->budget_ended |= !trial;
    return trial.value_or(Trial());
  }

  // What the kernel is free to choose is tested like a fault, with this seed
  // alone. It is never a fix, so this removes it from `suspects`.
  void FindNeededKernelChoices(std::vector<ChangedSetting>* suspects) {
    std::erase_if(*suspects, [this](const ChangedSetting& one) {
      if (one.path != "network.split" && one.path != "network.unreachable")
        return false;
      const std::string reset =
          absl::StrCat(one.path, "=", Unquoted(one.default_value));
      if (Try(whole_, {reset}).passes) {
        causes_->needed_kernel_choices.push_back(
            absl::StrCat(one.path, " = ", one.value));
      }
      return true;
    });
  }

  // By which factor the trial did less work than the original run, rounded
  // down. Below 2, the work is comparable.
  std::uint64_t WorkReductionFactor(const Trial& trial) const {
    return std::max(
        writes_ / std::max<std::uint64_t>(1, trial.write_cost.writes),
        operations_ / std::max<std::uint64_t>(1, trial.operations));
  }

  // Returns the price of the change, if it prevents the failure with all seeds
  // and with comparable work.
  std::optional<Prevention> Prevents(std::vector<std::string> settings,
                                     bool all_checks) {
    constexpr std::uint64_t kMaxClients = 256;
    const auto passes = [all_checks](const Trial& trial) {
      return trial.passes && (!all_checks || trial.all_checks_hold);
    };
    Trial trial = Try(whole_, settings);
    // A change that keeps a needed fault from having its effect has not met it.
    const auto fired = [&](const CausingFault& fault) {
      const auto again = trial.fired_faults.find(fault.id);
      return again != trial.fired_faults.end() &&
             (again->second.effective ||
              ledger_.Find(fault.id)->verdict() != FaultVerdict::kEffective);
    };
    if (!passes(trial) || !absl::c_all_of(causes_->faults, fired)) return {};
    Prevention prevention{.change = {}, .write_cost = trial.write_cost};
    if (const std::uint64_t factor = WorkReductionFactor(trial); factor >= 2) {
      prevention.clients = std::min<std::uint64_t>(
          kMaxClients, whole_.workload.clients * (factor + 1));
      settings.push_back(absl::StrCat("workload.clients=", prevention.clients));
      trial = Try(whole_, settings);
      if (!passes(trial) || WorkReductionFactor(trial) >= 2) return {};
    }
    for (std::uint64_t i = 1; i <= other_seeds_; ++i) {
      if (!passes(Try(WithSeed(i), settings))) return {};
    }
    prevention.runs_tried = prevention.runs_repaired = 1 + other_seeds_;
    return prevention;
  }

  // Group testing: if the failure stays although a whole group of settings is
  // reset, none of them is needed. Otherwise each half is tested.
  void Reset(std::span<const ChangedSetting> group) {
    if (group.empty() || causes_->budget_ended ||
        causes_->preventions.size() >= kMaxPreventions) {
      return;
    }
    std::vector<std::string> settings;
    for (const ChangedSetting& one : group) {
      settings.push_back(
          absl::StrCat(one.path, "=", Unquoted(one.default_value)));
    }
    if (group.size() > 1) {
      if (group.size() > 2 && Try(whole_, settings).shows_failure) return;
      Reset(group.first(group.size() / 2));
      Reset(group.subspan(group.size() / 2));
    } else if (auto found = Prevents(settings, /*all_checks=*/false)) {
      const ChangedSetting& one = group[0];
      found->change = {settings,
                       absl::StrCat("Leave ", one.path, " at its default, ",
                                    one.default_value, ".")};
      found->needed_setting = absl::StrCat(one.path, " = ", one.value);
      causes_->preventions.push_back(*std::move(found));
    }
  }

  void TrySuggestedFixes(const std::vector<SettingsChange>& remedies) {
    std::vector<Prevention>& found = causes_->preventions;
    std::size_t count = 0;
    for (const SettingsChange& remedy : remedies) {
      if (count == kMaxPreventions || causes_->budget_ended) break;
      auto prevention = Prevents(remedy.settings, /*all_checks=*/true);
      if (!prevention) continue;
      prevention->change = remedy;
      ++count;
      const auto same = absl::c_find_if(found, [&](const Prevention& other) {
        return other.change.settings == remedy.settings;
      });
      if (same == found.end()) {
        found.push_back(*std::move(prevention));
      } else {
        same->change = remedy;
      }
    }
  }

  const Scenario whole_;
  const std::string violation_;
  const std::uint64_t writes_;  // of the original run
  const std::uint64_t operations_;
  std::uint64_t other_seeds_ = 0;
  const Ledger& ledger_;
  VariantRunner* const runner_;
  Causes* const causes_;
};

bool IsBug(const JudgedRun& run) {
  if (!run.scenario.mutants.empty()) return true;
  Scenario plain = run.scenario;
  plain.expect = {};
  return Judge(plain, run.result).failing_violation() != nullptr;
}

}  // namespace

bool Causes::minimal() const {
  return absl::c_all_of(faults, [](const auto& fault) { return fault.proven; });
}

const CausingFault* Causes::Find(Slice id) const {
  for (const CausingFault& fault : faults) {
    if (fault.id == id) return &fault;
  }
  return nullptr;
}

Nanos MinOutageToReproduce(const JudgedRun& run) {
  constexpr Nanos kLongOutage = kSecond;
  const Violation& violation = *run.verdict.principal_violation();
  if (violation.time.length() == 0 || violation.rule == Rule::kExpectLag)
    return 0;
  const Nanos outage = WriteCostOf(run.result).longest_outage;
  return outage >= kLongOutage ? outage / 2 : 0;
}

Causes FindCauses(const JudgedRun& run, SettingTrials settings,
                  TrialRunner* reruns) {
  constexpr std::uint64_t kOtherSeeds = 2;
  Causes causes;
  MarkNeededFaults(run, reruns, &causes);
  causes.is_bug = IsBug(run);
  if (!causes.budget_ended) {
    SettingSearch(run, reruns, &causes)
        .Search(settings == SettingTrials::kAll ? kOtherSeeds : 0);
  }
  causes.runs = reruns->runs();  // the runs of shrinking are experiments too
  return causes;
}

Causes FindCauses(const JudgedRun& run, SettingTrials settings,
                  RerunOptions options) {
  // The experiments are few, so more than this would only serve long timelines.
  constexpr std::uint64_t kMaxRuns = 30;
  if (!HasTargetFailure(run.verdict)) return {};
  RerunBudget budget = BudgetOf(run.scenario, options);
  budget.max_runs = std::min(budget.max_runs, kMaxRuns);
  TrialRunner reruns(run.scenario, TargetFailureOf(run), std::move(options));
  reruns.SetBudget(budget);
  return FindCauses(run, settings, &reruns);
}

}  // namespace wringer::sim
