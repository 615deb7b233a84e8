#include "sim/explain/verdict_messages.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "reports/history/describe.h"
#include "reports/report/check_labels.h"
#include "reports/report/format_numbers.h"
#include "sim/explain/explainer.h"
#include "sim/explain/liveness_messages.h"
#include "sim/explain/oracle_messages.h"
#include "sim/explain/remarks.h"
#include "sim/explain/service_level_messages.h"
#include "sim/scenario/rules/guarantees.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/expectations.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

using reports::LineSign;
using reports::ShortDuration;
using reports::VerdictLine;

VerdictLine InconclusiveLine(std::string name, std::string text) {
  return {LineSign::kWarning, std::move(name), std::move(text), "INCONCLUSIVE"};
}

std::string IdleFaultsText(const Ledger& ledger) {
  std::size_t planned = 0;
  bool fired = false;
  for (const LedgerEntry& entry : ledger.entries()) {
    if (entry.fault.kind == FaultKind::kHeal) continue;
    ++planned;
    fired |= entry.fired;
  }
  if (ledger.entries().empty()) return "no fault was generated for this seed";
  if (planned == 0) return "the timeline has only heal faults";
  return absl::StrCat("0 of ", Pluralize(planned, "planned fault"),
                      fired ? " had an effect" : " fired");
}

std::string WhyMissed(const RunResult& result, const FaultSpec& step) {
  const LedgerEntry* const entry = result.ledger.Find(step.id);
  if (entry != nullptr && entry->happened() && WasCutShort(*entry, result)) {
    return absl::StrCat("the run healed it after ",
                        ShortDuration(entry->ended_at - entry->fired_at),
                        " of its ", ShortDuration(entry->fault.duration->low),
                        "; raise run.length, or leave out `for`");
  }
  return entry == nullptr || entry->effect.mask_reason.empty()
             ? "its trigger never occurred"
             : entry->effect.mask_reason;
}

std::string MissedStepText(const JudgedRun& run, const FaultSpec& step) {
  return absl::StrCat("step \"", step.id,
                      "\" did not happen: ", WhyMissed(run.result, step));
}

std::string FailedLoadText(const RunResult& result) {
  const std::uint64_t called = CountLoad(result).called();
  if (called == 0)
    return "no client made a request during the load, and no assertion was "
           "reached";
  return absl::StrCat("0 of ", reports::CountText(called),
                      called == 1 ? " operation" : " operations",
                      " succeeded during the load");
}

VerdictLine ValidityLine(const JudgedRun& run, const RuleResult& result) {
  switch (result.rule) {
    case Rule::kWithinLimits:
      return InconclusiveLine(
          "limits",
          run.result.end_reason == RunEnd::kEventLimit
              ? "the run exceeded its event limit"
              : absl::StrCat("stopped after ",
                             ShortDuration(run.scenario.run.limits.wall),
                             " of real time (run.limits.wall)"));
    case Rule::kHasLoad:
      return InconclusiveLine("workload", FailedLoadText(run.result));
    case Rule::kStepsHappen:
      return InconclusiveLine("timeline",
                              MissedStepText(run, *result.Get<FaultSpec>()));
    case Rule::kFaultsAct:
      return InconclusiveLine("faults", IdleFaultsText(run.result.ledger));
    case Rule::kReadsEverything:
      return InconclusiveLine("final reads", "could not be completed");
    case Rule::kFaultsAreSeen:
      return ServiceLevelLine(run, result);
    case Rule::kBugsAreReached:
      return InconclusiveLine("planted",
                              UnreachedMutantText(*result.Get<Mutant>()));
    default:
      if (const auto* const key = UntestedGuarantee(run.scenario, run.verdict))
        return InconclusiveLine(absl::StrCat("expect.", key->key),
                                ReasonOf(run, *key));
      return InconclusiveLine(
          "checks", absl::c_any_of(run.result.invariants,
                                   [](const Invariant& one) {
                                     return one.rule == Rule::kAlways &&
                                            one.times_held > 0;
                                   })
                        ? "no assertion was checked after the first fault"
                        : "no check had any data to verify");
  }
}

// "n2 at 1.2 s: transaction 7", or less if less is known.
std::string FailureText(const Invariant::Failure& failure) {
  return absl::StrCat(
      failure.node != kNoNode ? NodeName(failure.node)
      : failure.title.empty() ? "still false"
                              : "checked",
      failure.at < 0 ? " before the load" : " at " + ShortDuration(failure.at),
      failure.detail.empty() ? "" : ": ", failure.detail);
}

VerdictLine InvariantLine(const Invariant& one) {
  const bool end = one.rule == Rule::kInTheEnd;
  if (one.failure) {
    VerdictLine line{LineSign::kViolated, one.name, FailureText(*one.failure),
                     end ? "LIVENESS" : "SAFETY"};
    line.outcome = !one.failure->title.empty() ? one.failure->title
                   : one.rule == Rule::kNoException
                       ? "uncaught exception"
                       : "assertion failed: " + one.name;
    return line;
  }
  if (one.times_held == 0) {
    return {LineSign::kNeutral, one.name, "not reached in this run", "",
            VerdictLine::kNotChecked};
  }
  const std::string times = one.times_held == 1
                                ? "once"
                                : reports::CountText(one.times_held) + " times";
  return {LineSign::kHolds, one.name,
          end ? "true at the end"
              : (one.rule == Rule::kAlways ? "checked " : "happened ") + times,
          ""};
}

// Nullopt if the result has no line of its own.
std::optional<VerdictLine> LineOf(const JudgedRun& run,
                                  const RuleResult& result) {
  const bool violated = result.status == RuleStatus::kViolated;
  switch (Info(result.rule).kind) {
    case RuleKind::kChecker:
      if (result.rule != Rule::kConflict) return std::nullopt;
      return VerdictLine{
          violated && !result.waiver ? LineSign::kViolated : LineSign::kNeutral,
          "conflicts",
          ExplainerOf(run.scenario).Describe(run, result),
          violated && !result.waiver ? "SAFETY" : "",
          VerdictLine::kPlain,
          violated && !result.waiver ? "conflicts mishandled" : ""};
    case RuleKind::kOracle: {
      if (!violated) return std::nullopt;
      const std::string id(Info(result.rule).id);
      return VerdictLine{LineSign::kViolated,
                         id,
                         TimestampedFindingText(*result.Get<OracleViolation>()),
                         "SAFETY",
                         VerdictLine::kOracle,
                         /*outcome=*/id};
    }
    case RuleKind::kInvariant:
      return InvariantLine(*result.Get<Invariant>());
    case RuleKind::kSanitizer: {
      const Halt& report = *result.Get<Halt>();
      return VerdictLine{
          LineSign::kViolated,
          "sanitizers",
          absl::StrCat("on ", NodeName(report.node), " ",
                       report.at < 0
                           ? "before the load"
                           : "at " + reports::TimestampText(report.at),
                       ": ", report.Reason()),
          "SAFETY",
          VerdictLine::kPlain,
          "sanitizer report"};
    }
    case RuleKind::kDefect:
      return std::nullopt;
    case RuleKind::kLiveness:
      return LivenessLine(run, result);
    case RuleKind::kExpectation:
      if (result.rule != Rule::kExpectMarks) {
        return ServiceLevelLine(run, result);
      }
      if (!violated) return std::nullopt;
      return VerdictLine{
          LineSign::kViolated,
          "coverage probe",
          absl::StrCat(Info(*result.Get<Mark>()).name, " was not reached"),
          "EXPECTATION",
          VerdictLine::kPlain,
          "coverage probe missed"};
    case RuleKind::kValidity:
      break;
  }
  return ValidityLine(run, result);
}

// One line for each reason for which oracles stopped checking.
void AddDisabledOracleLines(const Verdict& verdict,
                            std::vector<VerdictLine>* lines) {
  std::map<Waiver, std::vector<Slice>> rules;
  for (const RuleResult& result : verdict.rules) {
    if (Info(result.rule).kind != RuleKind::kOracle || !result.waiver) continue;
    rules[*result.waiver].push_back(ShortName(result.rule));
  }
  for (const auto& [waiver, names] : rules) {
    lines->push_back(
        {LineSign::kNeutral, "some internal checks",
         absl::StrCat(absl::StrJoin(names, ", "), ": ", Info(waiver).reason),
         "", VerdictLine::kNotChecked, "oracles turned off"});
  }
}

// A check that is not guaranteed has no line of its own unless it is violated.
// For the two main checks of registers, a pass must still say what it omits.
void AddNotGuaranteedLines(const Verdict& verdict,
                           std::vector<VerdictLine>* lines) {
  const RuleResult* const phantoms = verdict.Find(Rule::kPhantoms);
  if (phantoms == nullptr || !phantoms->tested()) return;  // no registers
  std::vector<Slice> names;
  for (const auto& [rule, name] :
       {std::pair(Rule::kLinearizable, "linearizability"),
        std::pair(Rule::kLostAcks, "durability")}) {
    const bool has_line = absl::c_any_of(
        verdict.checks,
        [rule](const auto& check) { return check.id == ShortName(rule); });
    if (!has_line) names.push_back(name);
  }
  if (names.empty()) return;
  lines->push_back({LineSign::kNeutral, absl::StrJoin(names, ", "),
                    "not guaranteed by this design or scenario", "",
                    VerdictLine::kNotChecked});
}

void AddDroppedExpectations(const Scenario& scenario,
                            std::vector<VerdictLine>* lines) {
  for (const Slice key : scenario.source.dropped_expectations) {
    lines->push_back({LineSign::kNeutral, absl::StrCat("expect.", key),
                      "not judged under generated faults", "",
                      VerdictLine::kNotChecked});
  }
}

// What went wrong; more specific than the label of the check, if possible.
std::string FailurePhrase(const reports::CheckResult& check,
                          reports::FindingKind kind) {
  using enum reports::FindingKind;
  constexpr std::pair<reports::FindingKind, Slice> kPhrases[] = {
      {kLostAck, "acknowledged write lost"},
      {kStaleRead, "stale read"},
      {kDirtyRead, "a value was read and then disappeared"},
      {kSplitBrain, "two leaders served clients"},
      {kPhantom, "read of a value that was never written"},
      {kDuplicateApply, "request applied twice"},
      {kLateConvergence, "replicas converged too late"},
      {kEarlyExpiry, "value expired too early"},
      {kLateExpiry, "value read after its expiry time"},
      {kRevivedValue, "expired value reappeared"},
      {kNoExpiry, "expired value was never deleted"},
      {kNoPurge, "tombstone was never purged"}};
  for (const auto& [known, phrase] : kPhrases) {
    if (known == kind &&
        (kind == kLostAck || check.id != reports::kStalenessCheck))
      return std::string(phrase);
  }
  return reports::CheckLabelsOf(check).violated_text;
}

// Empty unless the finding is a phantom whose value some client did send.
std::string PhantomPhrase(const reports::History& history,
                          const reports::Finding& finding) {
  if (finding.kind != reports::FindingKind::kPhantom ||
      finding.missed_write == reports::kNoOp)
    return "";
  const reports::Operation& write = history.op(finding.missed_write);
  if (write.key != finding.key) return "read of another key's value";
  if (write.outcome == reports::Outcome::kFail || write.WasRefused()) {
    return "read of a value whose write had failed";
  }
  const bool early = finding.proof_op != reports::kNoOp &&
                     history.op(finding.proof_op).return_seq < write.call_seq;
  return early ? "read of a value before it was written" : "";
}

std::string CheckSummary(const JudgedRun& run, const Violation& violation) {
  const reports::CheckResult& check = *run.verdict.CheckOf(violation);
  const std::uint64_t most = run.scenario.expect.lost_acks.value_or(0);
  if (violation.rule == Rule::kLostAcks && most > 0 &&
      check.violations > most) {
    return absl::StrCat(Pluralize(check.violations, "acknowledged write"),
                        " lost, ", most, " tolerated");
  }
  if (violation.anomaly() == nullptr) return check.summary;
  const reports::Finding& finding = *violation.anomaly();
  std::string phrase = PhantomPhrase(run.result.history, finding);
  if (phrase.empty()) phrase = FailurePhrase(check, finding.kind);
  if (const auto* lost = UnderlyingLossCheck(run.verdict, violation)) {
    phrase = absl::StrCat(Pluralize(lost->violations, "acknowledged write"),
                          " lost; ", phrase);
  }
  if (finding.key_text.empty()) {
    // The summary of a check describes its first finding.
    const bool other =
        finding.kind != check.findings[0].kind && !finding.title.empty();
    return absl::StrCat(phrase, ": ", other ? finding.title : check.summary);
  }
  return absl::StrCat(phrase, ": key \"", finding.key_text, "\" at ",
                      ShortDuration(finding.at_ns));
}

}  // namespace

const reports::CheckResult* UnderlyingLossCheck(const Verdict& verdict,
                                                const Violation& violation) {
  const Rule rule = violation.rule;
  if (rule != Rule::kTransactions && rule != Rule::kSums) return nullptr;
  const reports::CheckResult* const lost = LostWritesCheck(verdict);
  return lost != nullptr && lost->violations > 0 ? lost : nullptr;
}

const reports::CheckResult* LostWritesCheck(const Verdict& verdict) {
  const RuleResult* const result = verdict.Find(Rule::kLostAcks);
  const bool counted =
      result != nullptr && (result->status == RuleStatus::kHeld ||
                            result->status == RuleStatus::kViolated);
  return counted ? verdict.CheckOf(*result) : nullptr;
}

std::string GuaranteeOf(const Violation& violation) {
  if (const Invariant* const one = violation.Get<Invariant>()) {
    return one->failure->title.empty()
               ? absl::StrCat("the assertion \"", one->name, "\" holds")
               : one->name;
  }
  // The check of linearizability finds lost writes too, even where only
  // durability is required.
  const bool lost =
      violation.id == kLostAckId && violation.rule == Rule::kLinearizable;
  return std::string(Info(lost ? Rule::kLostAcks : violation.rule).guarantee);
}

std::string WhyMissed(const JudgedRun& run, std::size_t step) {
  return WhyMissed(run.result, run.scenario.faults.timeline[step]);
}

std::string ReasonOf(const JudgedRun& run, const ExpectationResult& result) {
  if (absl::c_linear_search(run.scenario.source.dropped_expectations,
                            result.key)) {
    return "generated runs judge only guarantees";
  }
  if (result.key == "violation") {
    return run.verdict.expected_seen ? "it occurred" : "it did not occur";
  }
  if (!result.decided_by) {
    return result.status == ExpectationResult::Status::kHeld ? ""
           : run.verdict.recovery == Recovery::kNotTested
               ? "the run ended early"
               : "the run had nothing to check";
  }
  const RuleResult& rule = *result.decided_by;
  if (const auto* check = run.verdict.CheckOf(rule)) {
    return check->summary.empty() && !check->notes.empty() ? check->notes[0]
                                                           : check->summary;
  }
  if (const auto line = LineOf(run, rule)) return line->text;
  return result.status == ExpectationResult::Status::kHeld
             ? ""
             : "the run had nothing to check";
}

std::vector<VerdictLine> LinesOf(const JudgedRun& run) {
  std::vector<VerdictLine> lines;
  AddDroppedExpectations(run.scenario, &lines);
  AddNotGuaranteedLines(run.verdict, &lines);
  for (const RuleResult& result : run.verdict.rules) {
    if (auto line = LineOf(run, result)) lines.push_back(*std::move(line));
  }
  AddDisabledOracleLines(run.verdict, &lines);
  AddFinalReadsLine(run, &lines);
  AddOmittedChecks(run, &lines);
  AddRemarks(run, &lines);
  return lines;
}

std::string SummaryOf(const JudgedRun& run, const Violation& violation) {
  const RuleResult& result = violation;
  if (result.Get<CheckEvidence>() != nullptr)
    return CheckSummary(run, violation);
  switch (Info(result.rule).kind) {
    case RuleKind::kOracle:
      return TimestampedFindingText(*result.Get<OracleViolation>());
    case RuleKind::kDefect:
      return result.Get<Defect>() != nullptr
                 ? result.Get<Defect>()->text
                 : "a read was served below the requested consistency level";
    case RuleKind::kLiveness:
      return LivenessSummary(run, result);
    case RuleKind::kInvariant: {
      const VerdictLine line = *LineOf(run, result);
      return absl::StrCat(line.label(), ": ", line.text);
    }
    case RuleKind::kExpectation:
      return absl::StrCat(
          result.rule == Rule::kExpectMarks ? "coverage probe " : "",
          LineOf(run, result)->text);
    default:
      return LineOf(run, result)->text;
  }
}

VerdictLine UndecidedLine(const JudgedRun& run) {
  const auto undecided = [](const RuleResult& result) {
    return !result.waiver && (result.status == RuleStatus::kUndecided ||
                              Info(result.rule).kind == RuleKind::kValidity);
  };
  const reports::CheckResult* check = nullptr;
  for (const RuleResult& result : run.verdict.rules) {
    if (!undecided(result)) continue;
    if (auto line = LineOf(run, result)) return *std::move(line);
    if (check == nullptr) check = run.verdict.CheckOf(result);
  }
  if (check == nullptr) return {};
  return InconclusiveLine(
      reports::CheckLabelsOf(*check).property,
      check->notes.empty() ? check->summary : check->notes[0]);
}

std::string WhyUndecided(const JudgedRun& run) {
  const VerdictLine line = UndecidedLine(run);
  return absl::StrCat(line.name, ": ", line.text);
}

std::string WhyNotJudged(const Verdict& verdict) {
  if (!verdict.waived_from) {
    return "the design gives no guarantee for the others";
  }
  return (verdict.always_waived_guarantees & (kLin | kDur)) != 0
             ? "the others are waived because of faults, or by the design"
             : "the others are waived because of faults";
}

}  // namespace wringer::sim
