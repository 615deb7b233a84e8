#include "sim/campaign/report/sweep_messages.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "reports/render/run_text.h"
#include "reports/report/format_numbers.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/explain/report/program.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

constexpr Ppm kFullSharePpm = 1'000'000;

// True if the user has given only this file. Kept failures come with it.
bool IsOnlyFile(const SweepOutcome& o, const std::string& file) {
  return absl::c_all_of(
      o.plan->scenarios(), [&](const PlannedScenario& planned) {
        return planned.file() == file ||
               absl::c_linear_search(planned.parent_scenarios, file);
      });
}

// "a.toml: " if the sweep has several files.
std::string FilePrefix(const SweepOutcome& o, const std::string& file) {
  return IsOnlyFile(o, file) ? "" : file + ": ";
}

// "3 of 100 runs".
std::string RunFractionText(std::uint64_t count, std::uint64_t runs) {
  return absl::StrCat(CountText(count), " of ", Plural(runs, "run"));
}

std::string ExampleText(const SweepOutcome& o, std::uint64_t count,
                        const RunKey& run) {
  return absl::StrCat(count == 1 ? ": " : ", such as ", RunText(o, run));
}

std::string StepText(const SweepOutcome& o, const StepCoverage& step) {
  return absl::StrCat(FilePrefix(o, step.file), "step \"", step.id,
                      "\" happened in ",
                      RunFractionText(step.happened, step.runs),
                      step.happened == 0 ? ": " + step.reason : "");
}

// Says what became of the keys of [expect] that generated runs do not judge.
void AddOutcomeNotes(const SweepOutcome& o, const PlannedScenario& planned,
                     std::vector<std::string>* notes) {
  const auto ran = o.tally->scenarios.find(planned.path);
  if (planned.unfuzzed_path.empty() || ran == o.tally->scenarios.end()) return;
  const ExpectSpec& expect = planned.scenario.expect;
  // A run also passes if the scenario permits it to miss a limit.
  const bool held =
      !expect.violation && expect.also.empty() &&
      ran->second.failed + ran->second.known + ran->second.inconclusive +
              ran->second.untested ==
          0 &&
      absl::c_none_of(o.missed_steps, [&](const StepCoverage& step) {
        return step.file == planned.path;
      });
  const std::string prefix = FilePrefix(o, planned.file());
  std::vector<std::string> limits;
  for (const Slice key : NonDefaultExpectKeys(expect)) {
    if (ClassOfExpectation(key) == ExpectationClass::kOutcome &&
        key != "violation") {
      limits.push_back(absl::StrCat("expect.", key));
    }
  }
  if (!limits.empty()) {
    // A known failure may have ended its run early.
    const std::uint64_t judged = ran->second.runs - ran->second.inconclusive -
                                 ran->second.untested - ran->second.known;
    notes->push_back(
        absl::StrCat(prefix, absl::StrJoin(limits, ", "),
                     held ? " held in " : " judged in ", Plural(judged, "run"),
                     " as written; not judged under generated faults"));
  }
  if (expect.violation) {
    notes->push_back(absl::StrCat(
        prefix, *expect.violation,
        " is expected as written, and permitted under generated faults"));
  }
}

// The violation that all runs show as expected, in words.
std::string ExpectationText(const SweepOutcome& o) {
  std::set<std::string> ids;
  for (const PlannedScenario& planned : o.plan->scenarios()) {
    if (planned.is_kept()) continue;
    ids.insert(planned.scenario.expect.violation.value_or(""));
  }
  return ids.size() == 1 ? *ids.begin()
                         : "the violation that its scenario expects";
}

std::vector<std::string> CoverageGaps(const SweepOutcome& o) {
  std::vector<std::string> texts;
  for (const std::string& kind : o.without_effect) {
    texts.push_back(absl::StrCat("fault ", kind, " fired ",
                                 Plural(o.tally->faults.at(kind).fired, "time"),
                                 " and never had an effect"));
  }
  for (Slice mark : o.marks_missed) {
    texts.push_back(absl::ConsumePrefix(&mark, kSometimesPrefix)
                        ? absl::StrCat("never true in ",
                                       Plural(o.tally->runs, "run"), ": ", mark)
                        : absl::StrCat("no run reached the probe ", mark));
  }
  for (const StepCoverage& step : o.missed_steps) {
    if (step.happened == 0) texts.push_back(StepText(o, step));
  }
  return texts;
}

// Null if no run has lost writes with permission.
const PropertyTally* PermittedLoss(const Tally& tally) {
  const auto found =
      tally.properties.find(std::string(Info(Rule::kLostAcks).id));
  return found != tally.properties.end() && found->second.allowed > 0
             ? &found->second
             : nullptr;
}

std::string WhyFailed(const SweepOutcome& o) {
  if (o.failures.empty())
    return "a known failure is more frequent than its max_rate";
  const std::size_t others = o.failures.size() - 1;
  return o.failures[0].headline +
         (others == 0
              ? ""
              : absl::StrCat(" (and ", Plural(others, "other failure"), ")"));
}

std::string WhyInconclusive(const SweepOutcome& o) {
  if (const std::vector<std::string> gaps = CoverageGaps(o); !gaps.empty()) {
    return gaps[0] + (gaps.size() > 1
                          ? absl::StrCat(" (and ", gaps.size() - 1, " more)")
                          : "");
  }
  if (o.tally->runs == 0) return "no runs were executed";
  if (o.unfinished) return "not every seed ran: resume without a budget";
  if (o.CountScenariosNotRun() > 0) return "not every scenario ran";
  if (o.tally->inconclusive > 0)
    return RunFractionText(o.tally->inconclusive, o.tally->runs) +
           " without a verdict";
  const std::size_t scenarios = o.plan->scenarios().size();
  if (o.untested_scenarios.size() == scenarios) return "no run tested anything";
  if (!o.untested_scenarios.empty())
    return absl::StrCat(o.untested_scenarios.size(), " of ",
                        Plural(scenarios, "scenario"), " tested nothing");
  return o.unreached_mutants.empty() ? "no client made a request"
                                     : "no run executed a planted bug";
}

SweepHeadline HeadlineOfPass(const SweepOutcome& o) {
  const Tally& t = *o.tally;
  if (t.expected > 0 && t.passed() + t.known + t.untested == 0) {
    return {"EXPECTED VIOLATION", "every run shows " + ExpectationText(o)};
  }
  std::vector<std::string> parts;
  if (const PropertyTally* loss = PermittedLoss(t)) {
    parts.push_back(RunFractionText(loss->allowed, t.runs) +
                    " lost acknowledged writes, which is permitted");
  } else if (t.expected > 0) {
    parts.push_back(Plural(t.expected, "expected violation"));
  }
  if (t.known > 0)
    parts.push_back("known failures in " + RunFractionText(t.known, t.runs));
  return {"PASS", absl::StrJoin(parts, "; ")};
}

}  // namespace

SweepHeadline HeadlineOf(const SweepOutcome& o) {
  switch (o.exit_code()) {
    case kInterrupted:
      return {"INTERRUPTED", "the results are incomplete"};
    case kNotDeterministic:
      return {"FAIL", "not deterministic"};
    case kFinding:
      return {"FAIL", WhyFailed(o)};
    case kToolFailed:
      return {"FAIL",
              o.missing_parts.empty()
                  ? Plural(o.lost.size(), "run") + " lost"
                  : Plural(o.missing_parts.size(), "part") + " missing"};
    case kInconclusive:
      return {"INCONCLUSIVE", WhyInconclusive(o)};
    default:
      return HeadlineOfPass(o);
  }
}

std::string SweepCounts(const SweepOutcome& o) {
  const Tally& t = *o.tally;
  std::string text = absl::StrCat(CountText(t.passed()), " passed, ",
                                  CountText(t.failed), " failed");
  for (const auto& [count, name] : {std::pair(t.known, " known"),
                                    std::pair(t.inconclusive, " inconclusive"),
                                    std::pair(t.untested, " untested")}) {
    if (count > 0) absl::StrAppend(&text, ", ", CountText(count), name);
  }
  if (t.expected > 0)
    absl::StrAppend(&text, ", ", Plural(t.expected, "expected violation"));
  return text;
}

std::string SweepTime(const SweepOutcome& o) {
  return absl::StrCat(DurationText(o.real_ns), " for the runs; ",
                      DurationText(o.cpu.total_ns()), " of CPU in all");
}

std::string AbbreviatedList(const std::vector<std::string>& names) {
  constexpr std::size_t kShown = 3;
  if (names.size() <= kShown + 1) return absl::StrJoin(names, ", ");
  return absl::StrCat(
      absl::StrJoin(names.begin(), names.begin() + kShown, ", "), " and ",
      names.size() - kShown, " more");
}

std::string RunText(const SweepOutcome& o, const RunKey& run) {
  const auto& [seed, path] = run;
  return absl::StrCat("seed ", SeedText(seed),
                      IsOnlyFile(o, path) ? "" : " of " + path);
}

std::string ReplayCommandOf(const SweepOutcome& o, const RunKey& run) {
  return o.replay_command_of ? o.replay_command_of(run) : "";
}

std::string OccurrenceText(const SweepOutcome& o, const FailureBucket& bucket) {
  const FailureExample& example = bucket.examples[0];
  const std::string& file = o.plan->Find(example.scenario)->file();
  std::uint64_t runs = 0;
  for (const auto& [path, ran] : o.tally->scenarios) {
    if (o.plan->Find(path)->file() == file) runs += ran.runs;
  }
  return absl::StrCat(
      "in ", RunFractionText(bucket.count, runs),
      ExampleText(o, bucket.count, {example.seed, example.scenario}));
}

std::vector<std::string> OtherViolations(const FailureBucket& bucket) {
  std::vector<std::string> texts;
  for (const auto& [signature, runs] : bucket.also) {
    std::string text = signature.rule;
    for (const auto& [key, value] : FieldsOf(signature) | std::views::drop(1))
      absl::StrAppend(&text, key == "name" ? "" : ", " + std::string(key), " ",
                      value);
    texts.push_back(absl::StrCat(text, " (", Plural(runs, "run"), ")"));
  }
  return texts;
}

std::string StoryText(const SweepFailure& failure) {
  if (!failure.report) return "";
  return std::string(absl::StripPrefix(
      reports::ExplanationText(*failure.report, {}, {}), "\n"));
}

std::vector<std::string> KnownFailures(const SweepOutcome& o) {
  std::vector<std::string> texts;
  for (const KnownFailureResult& known : o.known) {
    const auto& [path, spec] = *known.failure;
    std::uint64_t runs = 0;
    for (const auto& [name, scenario] : o.tally->scenarios) {
      if (scenario.known_by_file.contains(path))
        runs += scenario.known_by_file.at(path);
    }
    if (runs == 0) continue;
    texts.push_back(absl::StrCat(Plural(runs, "run"),
                                 runs == 1 ? " matches " : " match ", path,
                                 spec.reason.empty() ? "" : ": ", spec.reason));
  }
  return texts;
}

std::string RateExceededText(const KnownFailureResult& known) {
  return absl::StrCat(
      known.failure->path, " matches ",
      RunFractionText(known.excess->matched, known.excess->runs), " of ",
      known.excess->scenario, ", significantly more than its max_rate of ",
      reports::ShareText(*known.failure->spec.max_rate),
      "; a second bug may have the same symptom");
}

std::vector<std::string> PermittedViolations(const SweepOutcome& o, bool all) {
  std::vector<std::string> texts;
  for (const auto& [name, property] : o.tally->properties) {
    const bool is_loss = &property == PermittedLoss(*o.tally);
    if (property.allowed == 0 || !(all || is_loss || property.only_allowed()))
      continue;
    texts.insert(
        is_loss ? texts.begin() : texts.end(),
        absl::StrCat(
            Plural(property.allowed, "run"),
            is_loss ? " lost acknowledged writes" : " violated " + name,
            ExampleText(o, property.allowed, *property.first_allowed)));
  }
  return texts;
}

std::vector<std::string> UncheckedRuleLines(const SweepOutcome& o) {
  std::vector<std::string> texts;
  for (const auto& [model, judged] : o.tally->judged) {
    if (judged.mean_share_ppm() == kFullSharePpm) continue;
    // Rounded up, so that a few responses do not become "0 %".
    constexpr Ppm kLastDigit = 1'000;
    texts.push_back(absl::StrCat(
        reports::ShareText(kFullSharePpm -
                           judged.mean_share_ppm() / kLastDigit * kLastDigit),
        " of the responses", o.tally->judged.size() > 1 ? " of " + model : ""));
  }
  for (const std::string& name : o.tally->NeverChecked()) {
    if (!absl::c_linear_search(o.marks_missed, name)) texts.push_back(name);
  }
  return texts;
}

std::vector<std::string> SweepNotes(const SweepOutcome& o) {
  std::vector<std::string> texts;
  for (const PlannedScenario& planned : o.plan->scenarios()) {
    AddOutcomeNotes(o, planned, &texts);
  }
  for (const StepCoverage& step : o.missed_steps) {
    if (step.happened > 0) texts.push_back(StepText(o, step));
  }
  if (o.tally->slow > 0) {
    texts.push_back(absl::StrCat("in ", Plural(o.tally->slow, "run"),
                                 ": the service was slow, but recovers with "
                                 "fast machines and a light load"));
  }
  for (const auto& [caveat, runs] : o.tally->caveats) {
    texts.push_back(absl::StrCat("in ", Plural(runs, "run"), ": ", caveat));
  }
  for (const auto& [path, scenario] : o.tally->scenarios) {
    if (scenario.untested == 0 || scenario.untested == scenario.runs) continue;
    texts.push_back(absl::StrCat(
        Plural(scenario.untested, "run"),
        o.tally->scenarios.size() > 1 ? " of " + path : "",
        " tested nothing, for example: ", scenario.untested_reason));
  }
  return texts;
}

std::vector<std::string> SweepWarnings(const SweepOutcome& o) {
  std::vector<std::string> texts;
  for (const KnownFailureResult& known : o.known) {
    const std::string& path = known.failure->path;
    if (known.stale)
      texts.push_back(path +
                      " no longer fails: it is fixed or stale. If it is fixed, "
                      "delete its `known` keys");
    for (const std::string& rule : known.broad_rules) {
      texts.push_back(
          absl::StrCat(path, " may hide every ", rule,
                       "; add a field to its match, or set known.max_rate"));
    }
  }
  if (o.corrupt_lines > 0)
    texts.push_back(Plural(o.corrupt_lines, "record") +
                    " truncated and ignored, for example after a kill");
  texts.insert(texts.end(), o.warnings.begin(), o.warnings.end());
  return texts;
}

std::vector<SweepProblem> SweepProblems(const SweepOutcome& o) {
  std::vector<SweepProblem> problems;
  if (o.tally->runs > 0 && o.CountScenariosNotRun() > 0 &&
      !o.stopped_at_failure) {
    problems.push_back(
        {"Not run", absl::StrCat(o.CountScenariosNotRun(), " of ",
                                 Plural(o.plan->scenarios().size(), "scenario"),
                                 " within the budget")});
  }
  for (const std::string& path : o.untested_scenarios) {
    const ScenarioTally& scenario = o.tally->scenarios.at(path);
    problems.push_back(
        {"Not tested",
         absl::StrCat(path, ": ", Plural(scenario.runs, "run"),
                      " tested nothing; ", scenario.untested_reason)});
  }
  for (const std::string& mutant : o.unreached_mutants)
    problems.push_back(
        {"Not tested", mutant + " was planted, but no run executed it"});
  for (std::string& gap : CoverageGaps(o))
    problems.push_back({"Not covered", std::move(gap)});
  for (const KnownFailureResult& known : o.known) {
    if (known.excess)
      problems.push_back({"Too frequent", RateExceededText(known), true});
  }
  for (const std::string& name : o.nondeterministic_runs) {
    problems.push_back(
        {"Not deterministic",
         absl::StrCat("a second run of ", name, " had a different digest"),
         true});
  }
  for (const PlannedRun& run : o.lost) {
    problems.push_back(
        {"Lost",
         RunText(o, {run.seed, o.plan->scenarios()[run.scenario].path}) +
             " has no record, or its worker was killed externally twice (out "
             "of memory?); --resume tries again",
         true});
  }
  for (const Part& part : o.missing_parts) {
    problems.push_back(
        {"Incomplete",
         absl::StrCat("part ", part.number, "/", part.count,
                      " did not finish: some of its runs are missing"),
         true});
  }
  return problems;
}

}  // namespace wringer::sim
