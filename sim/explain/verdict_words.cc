#include "sim/explain/verdict_words.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/marks.h"
#include "reports/report/figures.h"
#include "sim/explain/explainer.h"
#include "sim/explain/liveness_words.h"
#include "sim/explain/remarks.h"
#include "sim/explain/service_level_words.h"
#include "sim/verdict/rules/guarantees.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

using reports::LineSign;
using reports::ShortDuration;
using reports::VerdictLine;

VerdictLine Undecided(std::string name, std::string text) {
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
  return absl::StrCat("none of ", planned, " planned faults ",
                      fired ? "had an effect" : "fired");
}

VerdictLine ValidityLine(const JudgedRun& run, const RuleResult& result) {
  switch (result.rule) {
    case Rule::kWithinLimits:
      return Undecided(
          "limits",
          run.result.end == RunEnd::kEventLimit
              ? "the run exceeded its event limit"
              : absl::StrCat("stopped after ",
                             ShortDuration(run.scenario.run.limits.wall),
                             " of real time (run.limits.wall)"));
    case Rule::kHasLoad:
      return Undecided("workload", "no client made a request during the load");
    case Rule::kFaultsAct:
      return Undecided("faults", IdleFaultsText(run.result.ledger));
    case Rule::kReadsEverything:
      return Undecided("final reads", "they could not be completed");
    case Rule::kFaultsAreSeen:
      return ServiceLevelLine(run, result);
    case Rule::kBugsAreReached:
      return Undecided(
          "planted", UnreachedText(run.result.mutants[result.evidence].first));
    default:
      return Undecided("checks",
                       absl::c_any_of(run.result.invariants,
                                      [](const Invariant& one) {
                                        return one.rule == Rule::kAlways &&
                                               one.held > 0;
                                      })
                           ? "no assertion was checked after the first fault"
                           : "none of them had anything to check");
  }
}

// "n2 at 1.2 s: transaction 7", or less if less is known.
std::string FailureText(const Invariant::Failure& failure) {
  return absl::StrCat(
      failure.node == kNoNode ? "still false" : NodeName(failure.node),
      failure.at < 0 ? " before the load" : " at " + ShortDuration(failure.at),
      failure.detail.empty() ? "" : ": ", failure.detail);
}

VerdictLine InvariantLine(const Invariant& one) {
  const bool end = one.rule == Rule::kInTheEnd;
  if (one.failure) {
    return {LineSign::kViolated, one.name, FailureText(*one.failure),
            end ? "LIVENESS" : "SAFETY"};
  }
  if (one.held == 0) {
    return {LineSign::kNeutral, one.name, "not in this run", ""};
  }
  const std::string times =
      one.held == 1 ? "once" : reports::CountText(one.held) + " times";
  return {LineSign::kHolds, one.name,
          end ? "true in the end"
              : (one.rule == Rule::kAlways ? "checked " : "happened ") + times,
          ""};
}

// Nullopt if the result has no line of its own.
std::optional<VerdictLine> LineOf(const JudgedRun& run,
                                  const RuleResult& result) {
  const bool violated = result.status == RuleStatus::kViolated;
  switch (Info(result.rule).kind) {
    case RuleKind::kChecker:
      if (IsOfCheck(result)) return std::nullopt;
      return VerdictLine{
          violated && !result.waiver ? LineSign::kViolated : LineSign::kNeutral,
          "conflicts", ExplainerOf(run.scenario).Describe(run, result),
          violated && !result.waiver ? "SAFETY" : ""};
    case RuleKind::kOracle: {
      if (!violated) return std::nullopt;
      const Finding& finding = run.result.findings[result.evidence];
      return VerdictLine{
          LineSign::kViolated, absl::StrCat("oracle: ", finding.rule),
          absl::StrCat(NodeName(finding.node), ": ", finding.text, " at ",
                       ShortDuration(finding.at)),
          "SAFETY", /*of_oracle=*/true};
    }
    case RuleKind::kInvariant:
      return InvariantLine(run.result.invariants[result.evidence]);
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
          LineSign::kViolated, "coverage probe",
          absl::StrCat(Info(run.scenario.expect.marks[result.evidence]).name,
                       " was not reached"),
          "EXPECTATION"};
    case RuleKind::kValidity:
      break;
  }
  return ValidityLine(run, result);
}

// One line for each reason for which oracles stopped checking.
void AddTurnedOff(const Verdict& verdict, std::vector<VerdictLine>* lines) {
  std::map<Waiver, std::vector<Slice>> rules;
  for (const RuleResult& result : verdict.rules) {
    if (Info(result.rule).kind != RuleKind::kOracle || !result.waiver) continue;
    rules[*result.waiver].push_back(ShortName(result.rule));
  }
  for (const auto& [waiver, names] : rules) {
    lines->push_back(
        {LineSign::kNeutral, "oracles turned off",
         absl::StrCat(absl::StrJoin(names, ", "), ": ", Info(waiver).reason),
         ""});
  }
}

// What went wrong, whereas the name of a check says what must hold.
std::string FailurePhrase(const reports::CheckResult& check, Slice kind) {
  // By the id of the check, or by the kind of the finding.
  constexpr std::pair<Slice, Slice> kPhrases[] = {
      {"lost-ack", "acknowledged write lost"},
      {"staleness", "bounded staleness exceeded"},
      {"stale-read", "stale read"},
      {"dirty-read", "a value was read and then disappeared"},
      {"split-brain", "two leaders served clients"},
      {"phantom", "read of a value that was never written"},
      {"duplicate-apply", "request applied twice"},
      {"linearizable", "not linearizable"},
      {"phantoms", "read of a value that was never written"},
      {"at-most-once", "request applied twice"},
      {"late-convergence", "replicas converged too late"},
      {"convergence", "replicas differ"},
      {"scans", "inconsistent scan"},
      {"sums", "the sum of all accounts changed"},
      {"fencing", "a lock had two users"},
      {"expiry", "a value did not expire on time"}};
  for (const auto& [name, phrase] : kPhrases) {
    if (name == kind || name == check.id) return std::string(phrase);
  }
  return absl::StrCat(check.name, " violated");
}

std::string CheckSummary(const JudgedRun& run, const Violation& violation) {
  const reports::CheckResult& check =
      run.verdict.checks[violation.result.evidence];
  const std::uint64_t most = run.scenario.expect.lost_acks.value_or(0);
  if (violation.result.rule == Rule::kLostAcks && most > 0 &&
      check.violations > most) {
    return absl::StrCat(check.violations, " acknowledged writes lost, ", most,
                        " tolerated");
  }
  if (!violation.finding) return check.summary;
  const reports::Finding& finding = check.findings[*violation.finding];
  std::string phrase = FailurePhrase(check, finding.kind);
  if (const auto* lost = LossBehind(run.verdict, violation)) {
    phrase = absl::StrCat(Counted(lost->violations, "acknowledged write"),
                          " lost, and ", phrase);
  }
  if (finding.key_text.empty()) {
    // The summary of a check describes its first finding.
    const bool other = *violation.finding > 0 && !finding.title.empty();
    return absl::StrCat(phrase, ": ", other ? finding.title : check.summary);
  }
  return absl::StrCat(phrase, ": key \"", finding.key_text, "\" at ",
                      ShortDuration(finding.at_ns));
}

}  // namespace

const reports::CheckResult* LossBehind(const Verdict& verdict,
                                       const Violation& violation) {
  const Rule rule = violation.result.rule;
  if (rule != Rule::kTransactions && rule != Rule::kSums) return nullptr;
  for (const reports::CheckResult& check : verdict.checks) {
    if (check.id == "lost-acks" && check.violations > 0) return &check;
  }
  return nullptr;
}

std::vector<VerdictLine> LinesOf(const JudgedRun& run) {
  std::vector<VerdictLine> lines;
  for (const RuleResult& result : run.verdict.rules) {
    if (auto line = LineOf(run, result)) lines.push_back(*std::move(line));
  }
  AddTurnedOff(run.verdict, &lines);
  AddFinalReads(run, &lines);
  AddWorstService(run, &lines);
  AddRemarks(run, &lines);
  return lines;
}

std::string SummaryOf(const JudgedRun& run, const Violation& violation) {
  const RuleResult& result = violation.result;
  if (IsOfCheck(result)) return CheckSummary(run, violation);
  switch (Info(result.rule).kind) {
    case RuleKind::kOracle: {
      const Finding& finding = run.result.findings[result.evidence];
      return absl::StrCat(finding.text, " (", NodeName(finding.node), " at ",
                          ShortDuration(finding.at), ")");
    }
    case RuleKind::kDefect:
      return result.evidence < run.result.defects.size()
                 ? run.result.defects[result.evidence]
                 : "a read was answered below the level it asked for";
    case RuleKind::kLiveness:
      return LivenessSummary(run, result);
    case RuleKind::kInvariant:
    case RuleKind::kExpectation: {
      const VerdictLine line = *LineOf(run, result);
      return absl::StrCat(
          result.rule == Rule::kAlways || result.rule == Rule::kInTheEnd
              ? "assertion failed: "
              : "",
          line.name, result.rule == Rule::kExpectMarks ? " " : ": ", line.text);
    }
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
    if (check == nullptr && IsOfCheck(result)) {
      check = &run.verdict.checks[result.evidence];
    }
  }
  if (check == nullptr) return {};
  return Undecided(check->name,
                   check->notes.empty() ? check->summary : check->notes[0]);
}

std::string WhyUndecided(const JudgedRun& run) {
  const VerdictLine line = UndecidedLine(run);
  return absl::StrCat(line.name, ": ", line.text);
}

std::string WhyNotJudged(const Verdict& verdict) {
  if (!verdict.waived_from) {
    return "the design guarantees nothing about the others";
  }
  return (verdict.always_allowed & (kLin | kDur)) != 0
             ? "the others are waived because of faults, or by the design"
             : "the others are waived because of faults";
}

std::vector<std::string> WaivedViolations(const JudgedRun& run) {
  std::vector<std::string> out;
  for (const reports::CheckResult& check : run.verdict.checks) {
    if (check.status != reports::CheckStatus::kViolated) continue;
    out.push_back(
        absl::StrCat("\"", check.name, "\" is violated: ", check.summary));
  }
  if (run.result.stuck_waived) {
    out.push_back(
        absl::StrCat("the cluster did not recover: ", WhyNoRecovery(run)));
  }
  return out;
}

}  // namespace wringer::sim
