#include "sim/campaign/run_and_judge.h"

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/campaign/overdue_run.h"
#include "sim/campaign/reached_sites.h"
#include "sim/explain/remarks.h"
#include "sim/explain/report/print_run.h"
#include "sim/harness/system/host_system.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/triage/signature.h"
#include "sim/triage/worker_pool.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

void FillCounters(const RunResult& result, RunRecord* record) {
  record->digest = result.digest;
  record->events = result.events;
  record->operations = result.metrics.operations.called;
  record->operations_ok = result.metrics.operations.ok;
  record->simulated_ns = result.ended_at;
  const auto tally = result.ledger.Tally();
  for (std::size_t i = 0; i < tally.size(); ++i) {
    const FaultTally& kind = tally[i];
    if (kind.planned == 0) continue;
    record->faults.emplace_back(
        std::string(settings::NameOf(FaultKind(i))),
        FaultCounts{kind.planned, kind.fired, kind.effective, kind.masked});
  }
  record->caveats = result.caveats;
  const FinalReadFacts& reads = result.liveness.final_reads;
  if (!reads.refusing_nodes.empty()) {
    record->caveats.push_back("some nodes refused the final reads");
  }
  for (const auto& [mark, count] : result.marks) {
    if (count > 0) record->marks.emplace_back(Info(mark).name, count);
  }
  for (const auto& [mutant, count] : result.mutants) {
    record->mutants.emplace_back(Info(mutant).name, count);
  }
}

// "always: the files match".
std::string AssertionName(const Invariant& one) {
  return absl::StrCat(ShortName(one.rule), ": ", one.name);
}

void AddOnce(std::string text, std::vector<std::string>* list) {
  if (!absl::c_linear_search(*list, text)) list->push_back(std::move(text));
}

void ListViolatedRules(const JudgedRun& run, RunRecord* record) {
  for (const Violation& violation : run.verdict.violations) {
    if (violation.waived) continue;
    AddOnce(std::string(Info(violation.rule).id), &record->violated);
    if (const Invariant* const broken = violation.Get<Invariant>())
      AddOnce(AssertionName(*broken), &record->violated);
  }
  // One anomaly or outage can break several rules, but is listed only once.
  for (const RuleResult& one : run.verdict.rules) {
    const RuleKind kind = Info(one.rule).kind;
    if ((kind == RuleKind::kChecker || kind == RuleKind::kLiveness) &&
        !one.waiver && one.status == RuleStatus::kViolated) {
      AddOnce(std::string(Info(one.rule).id), &record->violated);
    }
  }
}

// REQUIRES: record->violated is complete.
void ListAllowedViolations(const JudgedRun& run, RunRecord* record) {
  for (const RuleResult& one : run.verdict.rules) {
    if (one.status != RuleStatus::kViolated ||
        Info(one.rule).kind == RuleKind::kValidity) {
      continue;
    }
    const bool is_expected =
        absl::c_any_of(run.verdict.violations, [&](const Violation& violation) {
          return violation.waived && violation.rule == one.rule;
        });
    if (!one.waiver && !is_expected && !run.verdict.passed()) continue;
    std::string name = Info(one.rule).kind == RuleKind::kInvariant
                           ? AssertionName(*one.Get<Invariant>())
                           : std::string(Info(one.rule).id);
    if (!absl::c_linear_search(record->violated, name)) {
      AddOnce(std::move(name), &record->allowed);
    }
  }
}

void ListRules(const RunResult& result, const Verdict& verdict,
               RunRecord* record) {
  std::map<Rule, bool> tested;
  std::set<Waiver> waivers;
  for (const RuleResult& one : verdict.rules) {
    if (Info(one.rule).kind == RuleKind::kValidity) continue;
    if (one.waiver) waivers.insert(*one.waiver);
    // A rule that this design never guarantees does not apply to the run.
    if (one.waiver == Waiver::kWeakDesign) continue;
    if (one.rule == Rule::kSurvives && one.waiver) continue;
    tested[one.rule] |= one.tested();
  }
  for (const auto& [rule, was] : tested) {
    record->checks.emplace_back(Info(rule).id, was ? 1 : 0);
  }
  record->slow = verdict.slow;
  for (const Invariant& one : result.invariants) {
    if (one.rule != Rule::kSometimes) {
      record->assertions.emplace_back(
          AssertionName(one), one.times_held > 0 || one.failure ? 1 : 0);
      continue;
    }
    record->checks.emplace_back(absl::StrCat(kSometimesPrefix, one.name),
                                one.times_held > 0 ? 1 : 0);
  }
  for (const Waiver waiver : waivers) {
    record->waivers.emplace_back(Info(waiver).id, 1);
  }
}

std::uint64_t DecimalDigitCount(std::uint64_t number) {
  return number == 0 ? 0 : 1 + DecimalDigitCount(number / 10);
}

// Wrong or lost data outranks a permanent outage, which outranks everything
// else. Among these, the order of magnitude of the damage decides.
std::uint64_t SeverityOf(const Verdict& verdict, const Violation& violation) {
  constexpr std::uint64_t kTier = 100;
  if (const reports::CheckResult* const check = verdict.CheckOf(violation))
    return 2 * kTier + DecimalDigitCount(check->violations);
  if (violation.rule >= Rule::kAnswers && violation.rule <= Rule::kNodesRecover)
    return kTier;
  return DecimalDigitCount(std::uint64_t(violation.time.length() / kSecond));
}

// Makes the violation under which the run is filed the principal one.
void RecordVerdict(const RunRequest& run, const RunResult& result,
                   Verdict* verdict, RunRecord* record) {
  const JudgedRun judged{run.scenario, result, *verdict};
  if (verdict->passed()) {
    record->summary = RegressionRemark(judged);
    if (verdict->expected_seen) record->expected = verdict->expected;
    return;
  }
  if (verdict->undecided()) {
    record->verdict = RunVerdict::kInconclusive;
    record->summary = WhyUndecided(judged);
    return;
  }
  ClassifyFailure(*verdict, run.known_failures, record);
  MakePrincipal(record->signature, verdict);
  record->summary =
      BriefReportOf({run.scenario, result, *verdict, "", ""}).headline;
  for (const Violation& violation : verdict->violations) {
    if (!violation.waived)
      record->severity =
          std::max(record->severity, SeverityOf(*verdict, violation));
  }
  ListViolatedRules(judged, record);
}

void ListSteps(const JudgedRun& run, RunRecord* record) {
  const std::vector<FaultSpec>& timeline = run.scenario.faults.timeline;
  for (const FaultSpec& step : timeline) {
    const auto happened = [](const LedgerEntry* entry) {
      return entry->happened();
    };
    if (!step.optional &&
        absl::c_any_of(run.result.ledger.EntriesOf(step.id), happened))
      record->steps.push_back(step.id);
  }
  for (const std::size_t step : run.verdict.missed_steps) {
    std::erase(record->steps, timeline[step].id);
    record->missed_steps.emplace_back(timeline[step].id, WhyMissed(run, step));
  }
}

// Returns "" if the run has not found a busy thread.
std::string DescribeBusyThread(const Scenario& scenario,
                               const RunResult& result) {
  for (const auto& [title, text] :
       SystemOf(scenario).Remarks(scenario, result)) {
    if (title == kBusyThreadRemark) return text;
  }
  return "";
}

}  // namespace

RunRecord RecordOfStartFailure(Slice why) {
  RunRecord record;
  record.verdict = RunVerdict::kInconclusive;
  record.summary = absl::StrCat("cannot run: ", why);
  return record;
}

RunRecord RunAndJudge(const RunRequest& run) {
  RunOptions options;
  options.seed = run.seed;
  options.replay_line = run.replay_command;
  options.stack_cache = run.stacks;
  RunRecord record;
  const HostSystem* const host = HostSystemOf(run.scenario);
  const bool measures_coverage = host != nullptr && run.coverage != nullptr;
  if (measures_coverage) host->MeasureCoverage(run.coverage, &options);
  OverdueRun overdue(&options);
  std::optional<SiteCounter> counter;
  if (run.scenario.source.generated && HasProbes(run.scenario))
    counter.emplace(run.scenario, &options);
  const auto result = Run(run.scenario, options);
  if (overdue.state() == OverdueRun::State::kHanging)
    AbandonJob(result.ok() ? DescribeBusyThread(run.scenario, *result) : "");
  if (overdue.state() == OverdueRun::State::kAdvancing) {
    record.verdict = RunVerdict::kInconclusive;
    record.summary =
        "it was still advancing at its limit of real time (run.limits.wall)";
    return record;
  }
  if (measures_coverage) {
    for (PackageCoverage& one : host->TakeNewCoverage(run.coverage)) {
      record.new_functions.push_back({one.program, one.package,
                                      one.function_count,
                                      std::move(one.reached_functions)});
    }
  }
  if (!result.ok()) return RecordOfStartFailure(result.status().message());
  FillCounters(*result, &record);
  record.sites = FaultsBySite(run.scenario, result->ledger);
  if (counter) record.reached = std::move(*counter).Sites();
  if (counter && run.on_sites) run.on_sites(*result, record.reached);
  Verdict verdict = Judge(run.scenario, *result);
  const JudgedRun judged{run.scenario, *result, verdict};
  ListRules(*result, verdict, &record);
  ListSteps(judged, &record);
  if (run.defers_coverage_checks) {
    verdict.missed_steps.clear();
    std::erase_if(verdict.rules, [](const RuleResult& one) {
      return one.rule == Rule::kStepsHappen;
    });
    std::erase_if(verdict.violations, [](const Violation& v) {
      return v.rule == Rule::kExpectMarks;
    });
    // A run that tested nothing is only noted, not inconclusive, because other
    // runs of the campaign may test something.
    if (verdict.undecided() && !verdict.inconclusive) {
      record.untested = WhyUndecided(judged);
    }
    verdict.untested = false;
  }
  const System& system = SystemOf(run.scenario);
  record.model = system.DescriptionOf(run.scenario).model;
  if (record.model.empty()) record.model = std::string(system.name());
  // If no check had anything to check, no answer was judged.
  const bool tested = absl::c_any_of(verdict.rules, [](const RuleResult& one) {
    return Info(one.rule).kind == RuleKind::kChecker && one.tested();
  });
  if (verdict.coverage && tested) {
    record.coverage = {verdict.coverage->responses, verdict.coverage->judged};
  }
  RecordVerdict(run, *result, &verdict, &record);
  ListAllowedViolations(judged, &record);
  return record;
}

}  // namespace wringer::sim
