#include "sim/triage/causes.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/triage/materialise.h"
#include "sim/triage/shrink/ddmin.h"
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

class FaultSearch {
 public:
  FaultSearch(const JudgedRun& run, Experiments* experiments)
      : ledger_(run.result.ledger),
        whole_(AsVariant(WithActualFaults(run.scenario, run.result))),
        experiments_(experiments) {
    for (const LedgerEntry& entry : ledger_.entries()) {
      if (entry.fired && entry.fault.kind != FaultKind::kHeal) {
        suspects_.push_back(&entry);
      }
    }
    absl::c_stable_sort(suspects_, [](const auto* a, const auto* b) {
      return a->fired_at < b->fired_at;
    });
  }

  void Search(const Incident& incident, Causes* causes) {
    const Nanos seen_at = incident.at;
    causes->faults_fired = suspects_.size();
    // Most faults that came later or had no effect can go in one step.
    Faults likely = suspects_;
    std::erase_if(likely, [seen_at](const LedgerEntry* entry) {
      return entry->fired_at > seen_at ||
             entry->verdict() != FaultVerdict::kEffective;
    });
    if (likely != suspects_ && Shows(likely).value_or(false)) {
      suspects_ = likely;
    }
    TryLatestFaults(incident);
    const Faults needed =
        Pick(MinimalSubset(suspects_.size(), [this](const auto& proposals) {
          return FirstShowing(proposals);
        }));
    for (const LedgerEntry* entry : needed) {
      Faults others = needed;
      std::erase(others, entry);
      const bool proven = harmless_.contains(IdsOf(others));
      causes->faults.push_back({entry->fault.id, proven});
      causes->budget_ended |= !proven;
    }
    if (!TraitsOf(whole_).transparent && !causes->budget_ended) {
      causes->timing = ShiftLastCrash(needed);
    }
  }

 private:
  using Faults = std::vector<const LedgerEntry*>;

  // A long run has dozens of faults, which would use up the budget of delta
  // debugging. Mostly the last few before the harm are enough. If the crash
  // that lost a write is known, it is preferred to others that lose one too.
  void TryLatestFaults(const Incident& incident) {
    const std::optional<LostValue>& lost = incident.lost_value;
    const Nanos struck_at = lost ? lost->at : incident.at;
    const auto end = absl::c_find_if(suspects_, [=](const LedgerEntry* entry) {
      return entry->fired_at > struck_at;
    });
    for (const std::ptrdiff_t count : {1, 3}) {
      if (end - suspects_.begin() < count ||
          (!lost && std::ssize(suspects_) < 3 * count + 3))
        return;
      if (Faults latest(end - count, end); Shows(latest).value_or(false)) {
        suspects_ = std::move(latest);
        return;
      }
    }
  }

  Faults Pick(const Subset& subset) const {
    Faults faults;
    for (const std::size_t i : subset) faults.push_back(suspects_[i]);
    return faults;
  }

  std::optional<std::size_t> FirstShowing(const std::vector<Subset>& subsets) {
    for (std::size_t i = 0; i < subsets.size(); ++i) {
      const std::optional<bool> shows = Shows(Pick(subsets[i]));
      if (!shows) break;
      if (*shows) return i;
    }
    return std::nullopt;
  }

  std::optional<bool> Shows(const Faults& faults) {
    const auto trial =
        experiments_->Try(WithOnly(faults), {}, /*seeks_faults=*/true);
    if (trial && !trial->shows) harmless_.insert(IdsOf(faults));
    return trial ? std::optional(trial->shows) : std::nullopt;
  }

  // If the shifted run passes, it is also the best run to compare logs with,
  // because its nodes restart too.
  Timing ShiftLastCrash(const Faults& needed) {
    if (needed.empty() ||
        InfoOf(needed.back()->fault.kind).causes < NodeState::kCrashed) {
      return Timing::kNotTested;
    }
    const LedgerEntry& crash = *needed.back();
    for (const Nanos shift : {-kCrashShift, kCrashShift}) {
      Scenario variant = WithOnly(needed);
      for (FaultSpec& fault : variant.faults.timeline) {
        if (fault.id != crash.fault.id) continue;
        fault.trigger = FaultTrigger();
        fault.trigger.at = std::max<Nanos>(0, crash.fired_at + shift);
      }
      const std::optional<Trial> trial = experiments_->Try(variant);
      if (trial && trial->passes) return Timing::kMatters;
      if (!trial || !trial->shows) return Timing::kNotTested;
    }
    return Timing::kDoesNotMatter;
  }

  static std::set<std::string> IdsOf(const Faults& faults) {
    std::set<std::string> ids;
    for (const LedgerEntry* entry : faults) ids.insert(entry->fault.id);
    return ids;
  }

  // Also keeps the heal faults that end one of `faults`, because without them
  // a fault would last longer.
  Scenario WithOnly(const Faults& faults) const {
    const std::set<std::string> kept = IdsOf(faults);
    const auto is_gone = [&](const std::string& id) {
      return !kept.contains(id);
    };
    Scenario variant = whole_;
    variant.faults.timeline.clear();
    for (FaultSpec fault : whole_.faults.timeline) {
      const LedgerEntry& entry = *ledger_.Find(fault.id);
      if (fault.kind == FaultKind::kHeal) {
        const bool ends_all = fault.faults.empty();
        std::erase_if(fault.faults, is_gone);
        if (ends_all ? kept.empty() : fault.faults.empty()) continue;
        if (!entry.fired) continue;
      } else if (is_gone(fault.id)) {
        continue;
      }
      // A fault that only triggered another one is no cause.
      if (WaitsForFault(fault.trigger) && is_gone(fault.trigger.fault)) {
        fault.trigger = FaultTrigger();
        fault.trigger.at = entry.fired_at;
      }
      variant.faults.timeline.push_back(std::move(fault));
    }
    return variant;
  }

  const Ledger& ledger_;
  const Scenario whole_;
  Experiments* const experiments_;
  Faults suspects_;  // by time
  // The sets of faults with which the run did not show the incident.
  std::set<std::set<std::string>> harmless_;
};

// The value of a setting as --set takes it: a string needs no quotes.
std::string Unquoted(const std::string& value) {
  const bool quoted = value.size() > 2 && value.front() == '"';
  return quoted ? value.substr(1, value.size() - 2) : value;
}

class SettingSearch {
 public:
  SettingSearch(const JudgedRun& run, Experiments* experiments, Causes* causes)
      : whole_(AsVariant(WithPlannedFaults(run.scenario, run.result.seed))),
        writes_(WriteCostOf(run.result).writes),
        operations_(run.result.metrics.operations.ok),
        experiments_(experiments),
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
      return system.IsUnused(whole_, setting.path) ||
             (setting.path.starts_with("workload.") &&
              !setting.path.starts_with("workload.levels."));
    });
    // Another design would only hide a bug.
    std::vector<Alternative> remedies;
    if (!causes_->bug) remedies = system.Remedies(whole_);
    const std::vector<Alternative> options = system.OtherOptionValues(whole_);
    if (suspects.empty() && remedies.empty() && options.empty()) return;
    while (causes_->seeds <= other_seeds && !causes_->depends_on_seed) {
      const bool shows = Try(WithSeed(causes_->seeds), {}).shows;
      if (causes_->budget_ended) return;
      causes_->seeds += shows;
      causes_->depends_on_seed = !shows;
    }
    if (other_seeds > 0 && !causes_->depends_on_seed) {
      TryRemedies(options);
      Reset(suspects);
    }
    TryRemedies(remedies);
  }

 private:
  Scenario WithSeed(std::uint64_t number) const {
    Scenario variant = whole_;
    *variant.seed += number;
    return variant;
  }

  Trial Try(const Scenario& variant, const std::vector<std::string>& settings) {
    const std::optional<Trial> trial = experiments_->Try(variant, settings);
    causes_->budget_ended |= !trial;
    return trial.value_or(Trial());
  }

  // By which factor the trial did less work than the original run, rounded
  // down. Below 2, the work is comparable.
  std::uint64_t Shortfall(const Trial& trial) const {
    return std::max(writes_ / std::max<std::uint64_t>(1, trial.price.writes),
                    operations_ / std::max<std::uint64_t>(1, trial.operations));
  }

  // Returns the price of the change, if it prevents the incident with all seeds
  // and with comparable work.
  std::optional<Prevention> Prevents(std::vector<std::string> settings,
                                     bool all_checks) {
    constexpr std::uint64_t kMaxClients = 256;
    const auto passes = [all_checks](const Trial& trial) {
      return trial.passes && (!all_checks || trial.all_checks_hold);
    };
    Trial trial = Try(whole_, settings);
    // A change that keeps a needed fault from firing has not met it.
    const auto fired = [&trial](const CausingFault& fault) {
      return trial.fired.contains(fault.id);
    };
    if (!passes(trial) || !absl::c_all_of(causes_->faults, fired)) return {};
    Prevention prevention{.change = {}, .price = trial.price};
    if (const std::uint64_t factor = Shortfall(trial); factor >= 2) {
      prevention.clients = std::min<std::uint64_t>(
          kMaxClients, whole_.workload.clients * (factor + 1));
      settings.push_back(absl::StrCat("workload.clients=", prevention.clients));
      trial = Try(whole_, settings);
      if (!passes(trial) || Shortfall(trial) >= 2) return {};
    }
    for (std::uint64_t i = 1; i <= other_seeds_; ++i) {
      if (!passes(Try(WithSeed(i), settings))) return {};
    }
    return prevention;
  }

  // Group testing: if the incident stays although a whole group of settings is
  // reset, none of them is needed. Otherwise each half is tested.
  void Reset(std::span<const ChangedSetting> group) {
    if (group.empty() || causes_->budget_ended ||
        causes_->preventions.size() >= kMaxPreventions) {
      return;
    }
    std::vector<std::string> settings;
    for (const ChangedSetting& one : group) {
      settings.push_back(absl::StrCat(one.path, "=", Unquoted(one.standard)));
    }
    if (group.size() > 1) {
      if (group.size() > 2 && Try(whole_, settings).shows) return;
      Reset(group.first(group.size() / 2));
      Reset(group.subspan(group.size() / 2));
    } else if (auto found = Prevents(settings, /*all_checks=*/false)) {
      const ChangedSetting& one = group[0];
      found->change = {settings,
                       absl::StrCat("Leave ", one.path, " at its default, ",
                                    one.standard, ".")};
      found->needed_setting = absl::StrCat(one.path, " = ", one.value);
      causes_->preventions.push_back(*std::move(found));
    }
  }

  void TryRemedies(const std::vector<Alternative>& remedies) {
    std::vector<Prevention>& found = causes_->preventions;
    std::size_t count = 0;
    for (const Alternative& remedy : remedies) {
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
  const std::uint64_t writes_;  // of the original run
  const std::uint64_t operations_;
  std::uint64_t other_seeds_ = 0;
  Experiments* const experiments_;
  Causes* const causes_;
};

bool IsBug(const JudgedRun& run) {
  if (!run.scenario.mutants.empty()) return true;
  Scenario plain = run.scenario;
  plain.expect = {};
  return Judge(plain, run.result).failing() != nullptr;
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

Causes FindCauses(const JudgedRun& run, const Incident& incident,
                  const ExperimentOptions& options) {
  Causes causes;
  Experiments experiments(run, incident, options);
  FaultSearch(run, &experiments).Search(incident, &causes);
  causes.bug = IsBug(run);
  if (!causes.budget_ended) {
    SettingSearch(run, &experiments, &causes).Search(options.other_seeds);
  }
  causes.runs = experiments.runs();
  causes.passing_log = experiments.PassingLog();
  return causes;
}

}  // namespace wringer::sim
