#include "sim/campaign/run_and_judge.h"

#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/campaign/fingerprint.h"
#include "sim/triage/worker_pool.h"
#include "sim/explain/failure.h"
#include "sim/explain/remarks.h"
#include "sim/harness/system/runs_on_host.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/verdict/safety_rules.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

NamedCounts SitesOf(const Ledger& ledger) {
  std::map<std::string, std::uint64_t> sites;
  for (const LedgerEntry& entry : ledger.entries()) {
    const FaultTrigger& trigger = entry.fault.trigger;
    if (trigger.kind == FaultTrigger::Kind::kFunction) {
      sites["function " + trigger.text] += entry.fired;
    }
    if (trigger.kind == FaultTrigger::Kind::kLog)
      sites["log " + trigger.text] += entry.fired;
    if (trigger.kind != FaultTrigger::Kind::kCall) continue;
    sites[trigger.text + " " + (trigger.file.empty() ? "*" : trigger.file)] +=
        entry.fired;
  }
  return {sites.begin(), sites.end()};
}

void Count(const RunResult& result, RunRecord* record) {
  record->digest = result.digest;
  record->events = result.events;
  record->operations = result.metrics.operations.called;
  record->operations_ok = result.metrics.operations.ok;
  record->simulated_ns = result.ended;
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
  if (!reads.refusing.empty()) {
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

// The verdict has one violation of each rule. This also lists the other
// crashes, assertions and causes of lost writes, so that a known one cannot
// hide them.
void ListViolated(const JudgedRun& run, RunRecord* record) {
  const RunResult& result = run.result;
  for (const Violation& violation : run.verdict.violations) {
    if (violation.waived) continue;
    AddOnce(std::string(Info(violation.result.rule).id), &record->violated);
    if (violation.id != record->violation) AddOnce(violation.id, &record->also);
    const Halt* last_halt = nullptr;
    for (const RuleResult& one : run.verdict.rules) {
      if (one.status != RuleStatus::kViolated || one.waiver ||
          one.rule != violation.result.rule) {
        continue;
      }
      if (Info(one.rule).kind == RuleKind::kInvariant) {
        AddOnce(AssertionName(result.invariants[one.evidence]),
                &record->violated);
      } else if (one.rule == Rule::kNoHalt) {
        // A crash is followed by the exit of the same program.
        const Halt& halt = result.halts[one.evidence];
        const Halt* const before = std::exchange(last_halt, &halt);
        if (before != nullptr && before->node == halt.node &&
            halt.at - before->at < kMillisecond) {
          continue;
        }
      } else {
        continue;
      }
      const std::string message = MessageOf(result, one);
      if (message == record->message) continue;
      AddOnce(absl::StrCat(violation.id, ": ", message), &record->also);
    }
  }
  for (const reports::CheckResult& check : run.verdict.checks) {
    for (const reports::Finding& finding : check.findings) {
      const std::string message = MessageOf(run.scenario, result, finding);
      if (message.empty() || message == record->message) continue;
      AddOnce(absl::StrCat("safety/", finding.kind, ": ", message),
              &record->also);
    }
  }
  if (absl::c_any_of(run.verdict.violations, [](const Violation& one) {
        return one.id == kLostAckId && !one.waived;
      })) {
    for (const LostValue& value : run.verdict.lost_values) {
      const bool names_bucket = record->violation == kLostAckId &&
                                &value == &run.verdict.lost_values.front();
      if (names_bucket) continue;
      AddOnce(absl::StrCat(kLostAckId, ": ", CauseOf(result, value)),
              &record->also);
    }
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
void ListAllowed(const JudgedRun& run, RunRecord* record) {
  for (const RuleResult& one : run.verdict.rules) {
    if (one.status != RuleStatus::kViolated ||
        Info(one.rule).kind == RuleKind::kValidity) {
      continue;
    }
    const bool is_expected =
        absl::c_any_of(run.verdict.violations, [&](const Violation& violation) {
          return violation.waived && violation.result.rule == one.rule;
        });
    if (!one.waiver && !is_expected && !run.verdict.passed()) continue;
    std::string name = Info(one.rule).kind == RuleKind::kInvariant
                           ? AssertionName(run.result.invariants[one.evidence])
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
  for (const Invariant& one : result.invariants) {
    if (one.rule != Rule::kSometimes) {
      record->assertions.emplace_back(AssertionName(one),
                                      one.held > 0 || one.failure ? 1 : 0);
      continue;
    }
    record->checks.emplace_back(absl::StrCat(kSometimesPrefix, one.name),
                                one.held > 0 ? 1 : 0);
  }
  for (const Waiver waiver : waivers) {
    record->waivers.emplace_back(Info(waiver).id, 1);
  }
}

void Conclude(const JudgedRun& run, RunRecord* record) {
  const Verdict& verdict = run.verdict;
  if (verdict.passed()) {
    record->summary = RegressionRemark(run);
    if (verdict.expected_seen) record->expected = verdict.expected;
    return;
  }
  if (verdict.undecided()) {
    record->verdict = RunVerdict::kInconclusive;
    record->summary = WhyUndecided(run);
    return;
  }
  record->verdict = RunVerdict::kFailed;
  const Failure failure = FailureOf(run);
  record->summary = failure.summary;
  record->fingerprint = failure.fingerprint;
  const Violation* failing = verdict.failing();
  if (failing == nullptr) {
    record->violation = failure.id;
    record->rule = verdict.expected;
    return;
  }
  record->violation = failing->id;
  record->rule = verdict.rule;
  record->role = verdict.role;
  record->phase = verdict.phase;
  record->message = verdict.message;
  record->circumstance = verdict.circumstance;
  record->severity = SeverityOf(run.result, verdict);
  ListViolated(run, record);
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

RunRecord RecordOfNoRun(Slice why) {
  RunRecord record;
  record.verdict = RunVerdict::kInconclusive;
  record.summary = absl::StrCat("cannot run: ", why);
  return record;
}

RunRecord RunAndJudge(const OneRun& run) {
  RunOptions options;
  options.seed = run.seed;
  options.replay_line = run.replay;
  options.stacks = run.stacks;
  RunRecord record;
  const RunsOnHost* const host = HostSystemOf(run.scenario);
  const bool measures_coverage = host != nullptr && run.coverage != nullptr;
  if (measures_coverage) host->MeasureCoverage(run.coverage, &options);
  bool overdue = false;
  if (host != nullptr) {
    options.out_of_time = [&overdue] { return overdue = JobIsOverdue(); };
  }
  const auto result = Run(run.scenario, options);
  if (overdue) {
    AbandonJob(result.ok() ? DescribeBusyThread(run.scenario, *result) : "");
  }
  if (measures_coverage) {
    for (PackageCoverage& one : host->TakeNewCoverage(run.coverage)) {
      record.new_functions.push_back(
          {one.program, one.package, one.functions, std::move(one.reached)});
    }
  }
  if (!result.ok()) return RecordOfNoRun(result.status().message());
  Count(*result, &record);
  record.sites = SitesOf(result->ledger);
  Verdict verdict = Judge(run.scenario, *result);
  const JudgedRun judged{run.scenario, *result, verdict};
  ListRules(*result, verdict, &record);
  for (const std::size_t step : verdict.missed_steps) {
    record.missed_steps.emplace_back(run.scenario.faults.timeline[step].id,
                                     WhyMissed(judged, step));
  }
  if (run.marks_over_all) {
    verdict.missed_steps.clear();
    std::erase_if(verdict.rules, [](const RuleResult& one) {
      return one.rule == Rule::kStepsHappen;
    });
    std::erase_if(verdict.violations, [](const Violation& v) {
      return v.result.rule == Rule::kExpectMarks;
    });
    // Another violation may be the first one now.
    Sign(run.scenario, *result, &verdict);
    // A run that tested nothing is only noted, not inconclusive, because other
    // runs of the campaign may test something.
    if (verdict.undecided() && !verdict.inconclusive) {
      record.untested = WhyUndecided(judged);
    }
    verdict.untested = false;
  }
  const System& system = SystemOf(run.scenario);
  record.model = system.WordsFor(run.scenario).model;
  if (record.model.empty()) record.model = std::string(system.name());
  // If no check had anything to check, no answer was judged.
  const bool tested = absl::c_any_of(verdict.rules, [](const RuleResult& one) {
    return Info(one.rule).kind == RuleKind::kChecker && one.tested();
  });
  if (verdict.coverage && tested) {
    record.coverage = {verdict.coverage->answers, verdict.coverage->judged};
  }
  Conclude(judged, &record);
  ListAllowed(judged, &record);
  return record;
}

}  // namespace wringer::sim
