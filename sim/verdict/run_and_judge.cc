#include "sim/verdict/run_and_judge.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/explore/fingerprint.h"
#include "sim/scenario/names.h"
#include "sim/verdict/failure.h"
#include "sim/verdict/serving.h"
#include "sim/verdict/signature.h"

namespace wringer::sim {
namespace {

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
  for (const auto& [mark, count] : result.marks) {
    if (count > 0) record->marks.emplace_back(Info(mark).name, count);
  }
  for (const auto& [mutant, count] : result.mutants) {
    record->mutants.emplace_back(Info(mutant).name, count);
  }
}

void ListChecks(const Verdict& verdict, RunRecord* record) {
  for (const reports::CheckResult& check : verdict.checks) {
    if (!check.promised) continue;
    const bool tested = check.status == reports::CheckStatus::kHolds ||
                        check.status == reports::CheckStatus::kViolated;
    record->checks.emplace_back(check.name, tested ? 1 : 0);
  }
}

void Conclude(const Verdict& verdict, RunRecord* record) {
  if (verdict.passed()) {
    // The violation that the scenario names in [regression] may have occurred
    // and been excused. Keep the warning about that.
    for (const reports::VerdictLine& line : verdict.lines) {
      if (line.name == "regression") record->summary = line.text;
    }
    return;
  }
  if (verdict.undecided()) {
    record->verdict = RunVerdict::kInconclusive;
    record->summary = WhyUndecided(verdict);
    return;
  }
  record->verdict = RunVerdict::kFailed;
  const reports::Violation* failing = verdict.failing();
  if (failing == nullptr) {
    const Failure failure = FailureOf(verdict);
    record->violation = failure.id;
    record->rule = verdict.expected;
    record->summary = failure.summary;
    record->fingerprint = failure.fingerprint;
    return;
  }
  record->violation = failing->id;
  for (const reports::Violation& other : verdict.violations) {
    if (other.excused || other.id == failing->id) continue;
    if (!absl::c_linear_search(record->also, other.id))
      record->also.push_back(other.id);
  }
  record->rule = verdict.rule;
  record->role = verdict.role;
  record->phase = verdict.phase;
  record->summary = failing->summary;
  record->fingerprint = FailureOf(verdict).fingerprint;
}

}  // namespace

std::string WhyUndecided(const Verdict& verdict) {
  for (const reports::VerdictLine& line : verdict.lines) {
    if (line.sign != reports::LineSign::kWarning || line.word.empty()) continue;
    if (line.word == kNotJudged) continue;
    return absl::StrCat(line.name, ": ", line.text);
  }
  for (const reports::CheckResult& check : verdict.checks) {
    if (!check.promised) continue;
    if (check.status != reports::CheckStatus::kInconclusive) continue;
    return absl::StrCat(check.name, ": ",
                        check.notes.empty() ? check.summary : check.notes[0]);
  }
  return "";
}

RunRecord RunAndJudge(const OneRun& run) {
  RunOptions options;
  options.seed = run.seed;
  options.replay_line = run.replay;
  options.stacks = run.stacks;
  RunRecord record;
  const auto result = Run(run.scenario, options);
  if (!result.ok()) {
    record.verdict = RunVerdict::kFailed;
    record.violation = "scenario/cannot-run";
    record.summary = std::string(result.status().message());
    return record;
  }
  Count(*result, &record);
  for (const FaultSpec& fault : run.scenario.faults.timeline) {
    const LedgerEntry* entry = result->ledger.Find(fault.id);
    if (entry != nullptr && !entry->fired) record.unfired.push_back(fault.id);
  }
  Verdict verdict = Judge(run.scenario, *result);
  ListChecks(verdict, &record);
  if (run.marks_over_all) {
    std::erase_if(verdict.violations, [](const reports::Violation& v) {
      return v.id == "expectation/marks";
    });
    Sign(*result, &verdict);  // another violation may be the first one now
    // A run that tested nothing is only noted, not inconclusive, because other
    // runs of the campaign may test something.
    if (verdict.undecided() && !verdict.inconclusive) {
      record.untested = WhyUndecided(verdict);
    }
    verdict.untested = false;
  }
  for (const reports::VerdictLine& line : verdict.lines) {
    if (line.word == kNotJudged) record.not_judged = line.text;
  }
  record.model = std::string(settings::NameOf(run.scenario.replication.model));
  // If no check had anything to check, no answer was judged.
  const bool tested =
      absl::c_any_of(record.checks, [](const auto& c) { return c.second > 0; });
  if (verdict.coverage && tested) {
    record.coverage = {verdict.coverage->answers, verdict.coverage->judged};
  }
  Conclude(verdict, &record);
  return record;
}

}  // namespace wringer::sim
