#include "sim/campaign/sweep/generated_run.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/random.h"
#include "sim/harness/nemesis/faults.h"
#include "sim/harness/nemesis/run_size.h"
#include "sim/harness/run.h"
#include "sim/harness/system/fixed_keys.h"
#include "sim/scenario/random_kinds.h"

namespace wringer::sim {
namespace {

using settings::Diagnostic;

// Enough for a setting that fits one draw in ten to fail once in 37,000 seeds.
constexpr std::uint64_t kMaxDraws = 100;

// Designs survive the loss of one disk, and a written step has used that up.
std::set<FaultKind> ExcludedKinds(const Scenario& base, bool beyond) {
  std::set<FaultKind> excluded;
  if (base.fuzz)
    excluded = {base.fuzz->exclude.begin(), base.fuzz->exclude.end()};
  const bool damaged = absl::c_any_of(
      base.faults.timeline,
      [](const FaultSpec& step) { return DestroysData(step.kind); });
  for (std::size_t i = 0; damaged && !beyond && i < kFaultKindCount; ++i) {
    if (DestroysData(FaultKind(i))) excluded.insert(FaultKind(i));
  }
  return excluded;
}

void Exclude(const std::set<FaultKind>& kinds, FaultsSpec* faults) {
  if (kinds.empty()) return;
  for (FaultSpec& fault : faults->timeline) {
    if (kinds.contains(fault.kind)) swarm::ReplaceByCrash(&fault);
  }
  std::erase_if(faults->timeline, [&](const FaultSpec& fault) {
    return kinds.contains(fault.kind);
  });
  swarm::DropOrphanedFaults(&faults->timeline);
  if (!faults->random) return;
  bool any = false;
  for (const auto& [kind, options] : RandomKindsOf(&*faults->random)) {
    if (kinds.contains(kind)) options->weight = 0;
    any |= options->weight > 0;
  }
  if (!any) faults->random.reset();
}

// Drops the faults from the index `first` on whose id an earlier one has.
void DropFaultsWithDuplicateIds(std::size_t first,
                                std::vector<FaultSpec>* timeline) {
  std::set<std::string> taken;
  for (std::size_t i = 0; i < first; ++i) taken.insert((*timeline)[i].id);
  timeline->erase(
      std::remove_if(
          timeline->begin() + std::ptrdiff_t(first), timeline->end(),
          [&](const FaultSpec& fault) { return taken.contains(fault.id); }),
      timeline->end());
}

// Puts the written faults before the generated ones of `s`.
void AddWrittenFaults(const FaultsSpec& written, Scenario* s) {
  std::vector<FaultSpec>& timeline = s->faults.timeline;
  for (FaultSpec& fault : timeline) fault.optional = true;
  timeline.insert(timeline.begin(), written.timeline.begin(),
                  written.timeline.end());
  if (written.random) {
    s->faults = written;
  } else if (!written.timeline.empty()) {
    // The limits of generated faults must not apply to the written ones.
    *s = WithRandomFaultsListed(std::move(*s));
    s->faults.random.reset();
    DropFaultsWithDuplicateIds(written.timeline.size(), &s->faults.timeline);
  }
}

bool HasWrittenFault(const FaultsSpec& written, FaultKind kind) {
  const auto is_drawn = [kind](const auto& one) {
    return one.first == kind && one.second->weight > 0;
  };
  return std::ranges::count(written.timeline, kind, &FaultSpec::kind) > 0 ||
         (written.random &&
          absl::c_any_of(RandomKindsOf(&*written.random), is_drawn));
}

bool HasOutcomeExpectations(const ExpectSpec& expect) {
  return absl::c_any_of(NonDefaultExpectKeys(expect), [](Slice key) {
    return ClassOfExpectation(key) == ExpectationClass::kOutcome;
  });
}

void KeepOnlyGuarantees(Scenario* s) {
  for (const Slice key : NonDefaultExpectKeys(s->expect)) {
    if (ClassOfExpectation(key) == ExpectationClass::kGuarantee) continue;
    s->source.dropped_expectations.push_back(key);
  }
  s->expect = GuaranteesOnly(s->expect);
}

// The first error of the scenario; "" if it is valid.
std::string FirstErrorOf(const Scenario& s) {
  for (const Diagnostic& one :
       ParseScenario(DumpScenario(s), "generated").diagnostics) {
    if (one.severity == settings::Severity::kError) return one.message;
  }
  return "";
}

class Generator {
 public:
  Generator(const Scenario& base, const GenerationOptions& choice)
      : base_(base),
        choice_(choice),
        fixed_(&base, base.source.has_file() || (!FixedKeys(&base).empty() &&
                                                 FirstErrorOf(base).empty())),
        excluded_(ExcludedKinds(base, choice.beyond_tolerance)),
        // Without any of the user's choices, every draw is valid.
        constrained_(!fixed_.empty() || swarm::MayShortenLoad(fixed_) ||
                     !excluded_.empty() || base.faults != FaultsSpec{} ||
                     base.expect != ExpectSpec{}) {}

  ParseResult Generate(std::uint64_t seed) {
    for (std::uint64_t i = 0; i < kMaxDraws; ++i) {
      GeneratedScenario draw = SystemOf(base_).DrawSwarm(
          fixed_, i == 0 ? seed : RandomKey(seed, PurposeId("fuzz.redraw"), i),
          choice_);
      if (!Complete(seed, &draw)) continue;
      if (choice_.makes_probe_runs && !base_.faults.random) {
        SystemOf(base_).RetargetFaults(base_.faults.timeline.size(),
                                       &draw.scenario);
      }
      return {std::move(draw.scenario), {}};
    }
    const auto most_frequent =
        absl::c_max_element(errors_, [](const auto& a, const auto& b) {
          return a.second.count < b.second.count;
        });
    return {std::nullopt, {most_frequent->second.error}};
  }

 private:
  // Adds the user's faults and expectations. Returns false, and notes why, if
  // the result cannot be used.
  bool Complete(std::uint64_t seed, GeneratedScenario* draw) {
    if (!draw->conflicting_key.empty())
      return RejectConflict(draw->conflicting_key);
    Scenario& s = draw->scenario;
    s.seed = seed;
    s.source.generated = true;
    s.fuzz.reset();
    s.capsule.reset();
    s.host.reset();
    swarm::DrawEnding(seed, fixed_, &s);
    KeepOnlyGuarantees(&s);
    Exclude(excluded_, &s.faults);
    AddWrittenFaults(base_.faults, &s);
    if (!constrained_) return true;
    const bool adds_faults =
        s.faults.random ||
        s.faults.timeline.size() > base_.faults.timeline.size();
    if (!adds_faults) {
      return Reject("fuzz.exclude", "no fault can be generated",
                    "exclude fewer fault types, here and for single nodes");
    }
    const std::string error = FirstErrorOf(s);
    return error.empty() ||
           Reject(
               "", "no generated run fits the settings: " + error,
               "check the scenario with `run`, or remove names from fuzz.vary");
  }

  bool RejectConflict(const std::string& path) {
    if (choice_.feature.empty()) {
      return Reject(path,
                    absl::StrCat("no generated run can keep `", path, "`"),
                    "also set the keys that this value requires, or remove it");
    }
    return Reject(path,
                  absl::StrCat("--feature ", choice_.feature,
                               " needs another `", path, "`"),
                  "omit --feature, or add the table of this key to fuzz.vary");
  }

  bool Reject(Slice path, const std::string& message, std::string help) {
    Rejection& rejection = errors_[message];
    if (rejection.count++ == 0) {
      rejection.error = base_.source.ErrorAt(path, message, std::move(help));
    }
    return false;
  }

  struct Rejection {
    std::uint64_t count = 0;
    Diagnostic error;
  };

  const Scenario& base_;
  const GenerationOptions& choice_;
  const FixedKeys fixed_;
  const std::set<FaultKind> excluded_;
  const bool constrained_;
  std::map<std::string, Rejection> errors_;  // by message
};

}  // namespace

ParseResult GenerateRun(const Scenario& base, std::uint64_t seed,
                        const GenerationOptions& choice) {
  const System& system = SystemOf(base);
  if (!choice.feature.empty() &&
      !absl::c_linear_search(system.features(), choice.feature)) {
    return {std::nullopt,
            {base.source.ErrorAt(
                "system",
                absl::StrCat("the system \"", system.name(),
                             "\" has no feature \"", choice.feature, "\""),
                absl::StrCat("omit --feature, or use one of ",
                             absl::StrJoin(system.features(), ", ")))}};
  }
  return Generator(base, choice).Generate(seed);
}

DefaultFaults KindsOfGeneratedRuns(const Scenario& base,
                                   const GenerationOptions& choice) {
  DefaultFaults faults =
      SystemOf(base).DefaultFaultsOf(FixedKeys(&base), choice);
  const std::set<FaultKind> excluded =
      ExcludedKinds(base, choice.beyond_tolerance);
  for (auto& [kind, reason] : faults.kinds) {
    if (HasWrittenFault(base.faults, kind)) {
      reason.reset();
    } else if (base.faults.random) {
      reason = LeftOutReason::kRandomFaultsWritten;
    } else if (base.fuzz && absl::c_linear_search(base.fuzz->exclude, kind)) {
      reason = LeftOutReason::kExcluded;
    } else if (!reason && excluded.contains(kind)) {
      reason = LeftOutReason::kDiskAlreadyDamaged;
    }
  }
  return faults;
}

bool NeedsRunAsWritten(const Scenario& base) {
  return base.source.has_file() &&
         (base.faults != FaultsSpec{} || HasOutcomeExpectations(base.expect));
}

bool HasLimitsToJudge(const Scenario& base) {
  return HasOutcomeExpectations(base.expect) && !base.expect.violation;
}

Scenario WithRandomFaultsListed(Scenario scenario) {
  const std::vector<FaultSpec> all = PlanFaults(scenario, *scenario.seed);
  // If nothing is drawn, the table stays: the run is then one without faults.
  if (all.empty()) return scenario;
  scenario.faults.random.reset();
  const auto listed = std::ssize(PlanFaults(scenario, *scenario.seed));
  scenario.faults.timeline.insert(scenario.faults.timeline.end(),
                                  all.begin() + listed, all.end());
  return scenario;
}

}  // namespace wringer::sim
