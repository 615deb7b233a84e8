#include "sim/verdict/judge.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/named_nodes.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/expectations.h"
#include "sim/verdict/liveness_rules.h"
#include "sim/verdict/safety_rules.h"
#include "sim/triage/signature.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

using reports::CheckResult;
using reports::CheckStatus;

// One outage may break all these rules. The first explains the others.
bool IsAboutOutage(Rule rule) {
  return rule >= Rule::kAnswers && rule <= Rule::kAvailable;
}

class Judgement {
 public:
  Judgement(const Scenario& scenario, const RunResult& result)
      : scenario_(scenario), expect_(scenario.expect), result_(result) {}

  Verdict Decide() {
    verdict_.stopped = result_.end == RunEnd::kStopped;
    const bool whole =
        result_.end == RunEnd::kCompleted || result_.end == RunEnd::kStuck;
    JudgeSafety(scenario_, result_, &verdict_);
    verdict_.lost_values =
        TraceLostValues(result_, verdict_.checks, ReplicasOf(scenario_).size());
    if (whole) {
      JudgeLiveness(scenario_, result_, &verdict_);
      JudgeMarks();
      JudgeServiceLevel(scenario_, result_, &verdict_);
    }
    ListViolations();
    JudgeValidity(whole);
    for (const RuleResult& result : verdict_.rules) {
      if (result.status != RuleStatus::kUndecided || result.waiver) continue;
      // The user did not choose the load of a generated run.
      const bool untested =
          scenario_.source.generated &&
          absl::c_linear_search(verdict_.without_data, result.rule);
      (untested ? verdict_.untested : verdict_.inconclusive) = true;
    }
    if (whole) JudgeEvidence();
    if (expect_.violation) {
      verdict_.expected = *expect_.violation;
      verdict_.expected_seen = verdict_.Shows(verdict_.expected);
    }
    absl::c_stable_partition(verdict_.violations,
                             [](const Violation& v) { return !v.waived; });
    Sign(scenario_, result_, &verdict_);
    verdict_.expectations = ResultsOfExpectations(scenario_, verdict_);
    return std::move(verdict_);
  }

 private:
  // True if the scenario says that this violation may appear.
  bool Named(const std::string& id) const {
    return expect_.violation == id || absl::c_linear_search(expect_.also, id);
  }

  void JudgeMarks() {
    for (std::size_t i = 0; i < expect_.marks.size(); ++i) {
      const bool reached = absl::c_any_of(result_.marks, [&](const auto& m) {
        return m.first == expect_.marks[i] && m.second > 0;
      });
      verdict_.rules.push_back(
          {.rule = Rule::kExpectMarks,
           .status = reached ? RuleStatus::kHeld : RuleStatus::kViolated,
           .evidence = i});
    }
  }

  // ---- from results to violations ----

  void ListViolations() {
    bool outage = false;
    for (const RuleResult& result : verdict_.rules) {
      if (result.status != RuleStatus::kViolated) continue;
      if (IsOfCheck(result)) {
        // A violation that the design allows is listed only if the scenario
        // looks for one.
        if (!result.waiver || expect_.violation) ListFindings(result);
        continue;
      }
      if (result.waiver) continue;
      if (IsAboutOutage(result.rule) && std::exchange(outage, true)) continue;
      std::string id(Info(result.rule).id);
      const bool waived = Named(id);
      Note({.id = std::move(id), .result = result, .waived = waived});
    }
  }

  void ListFindings(const RuleResult& result) {
    const CheckResult& check = verdict_.checks[result.evidence];
    const auto note = [&](std::string id, std::optional<std::size_t> finding) {
      // A limit of [expect] holds even if the violation itself is expected.
      const bool limit =
          result.rule == Rule::kStaleness ||
          (result.rule == Rule::kLostAcks && expect_.lost_acks.value_or(0) > 0);
      const bool waived = result.waiver || (Named(id) && !limit);
      Note({std::move(id), result, finding, waived});
    };
    for (std::size_t i = 0; i < check.findings.size(); ++i) {
      note(absl::StrCat("safety/", check.findings[i].kind), i);
    }
    if (check.findings.empty()) note(ViolationIdOf(check), std::nullopt);
  }

  // Two checks may find the same violation. It is waived only if it is waived
  // for both.
  void Note(Violation violation) {
    std::vector<Violation>& all = verdict_.violations;
    const auto known = absl::c_find_if(
        all, [&](const Violation& one) { return one.id == violation.id; });
    if (known != all.end()) {
      if (known->waived && !violation.waived) *known = std::move(violation);
      return;
    }
    const auto place = absl::c_find_if(all, [&](const Violation& other) {
      return Explains(violation, other);
    });
    all.insert(place, std::move(violation));
  }

  // True if `cause` must be listed before `effect`. A lost write causes stale
  // reads. A program that has exited causes an outage, unfinished work, or a
  // later false assertion.
  bool Explains(const Violation& cause, const Violation& effect) const {
    if (cause.id == kLostAckId) return IsOfCheck(effect.result);
    if (cause.result.rule != Rule::kNoHalt || TraitsOf(scenario_).transparent) {
      return false;
    }
    if (effect.result.rule == Rule::kAlways) {
      const auto& failure = result_.invariants[effect.result.evidence].failure;
      return failure && failure->at > result_.halts[cause.result.evidence].at;
    }
    return IsAboutOutage(effect.result.rule) ||
           effect.result.rule == Rule::kInTheEnd;
  }

  // ---- whether the run proves anything ----

  void Undecided(Rule rule) {
    verdict_.rules.push_back({rule, RuleStatus::kUndecided});
  }
  void Untested(Rule rule, std::size_t evidence = 0) {
    verdict_.untested = true;
    verdict_.rules.push_back({rule, RuleStatus::kUntested, {}, evidence});
  }

  void JudgeValidity(bool whole) {
    if (!whole && !verdict_.stopped) Undecided(Rule::kWithinLimits);
    if (!whole) return;
    if (!result_.liveness.start_failure.empty()) return;
    JudgeSteps();
    JudgeFaults();
    JudgeFinalReads();
    // A scenario that expects a violation fails if that does not appear.
    if (expect_.violation) return;
    const std::uint64_t asked = CountLoad(result_).asked();
    if (asked == 0 && result_.invariants.empty()) Undecided(Rule::kHasLoad);
    // A planted bug whose line never ran changed nothing.
    for (std::size_t i = 0; i < result_.mutants.size(); ++i) {
      if (result_.mutants[i].second == 0) Untested(Rule::kBugsAreReached, i);
    }
  }

  // A violation, even a waived one, explains why the data could not be read.
  void JudgeFinalReads() {
    const LivenessFacts& facts = result_.liveness;
    if (facts.final_reads.status == FinalReadFacts::Status::kIncomplete &&
        facts.unanswered.empty() && verdict_.violations.empty()) {
      Undecided(Rule::kReadsEverything);
    }
  }

  // A violation, even an expected one, says more than a missed step.
  void JudgeSteps() {
    if (expect_.violation) return;
    const std::vector<FaultSpec>& timeline = scenario_.faults.timeline;
    for (std::size_t i = 0; i < timeline.size(); ++i) {
      if (timeline[i].optional ||
          absl::c_any_of(
              result_.ledger.EntriesOf(timeline[i].id),
              [](const LedgerEntry* one) { return one->happened(); })) {
        continue;
      }
      verdict_.missed_steps.push_back(i);
      verdict_.rules.push_back(
          {Rule::kStepsHappen, RuleStatus::kUntested, {}, i});
    }
  }

  // At least one fault must be effective. It is enough that one fired if a
  // violation is expected.
  void JudgeFaults() {
    const auto& entries = result_.ledger.entries();
    const auto counts = [this](const LedgerEntry& entry) {
      return entry.fault.kind != FaultKind::kHeal &&
             (entry.verdict() == FaultVerdict::kEffective ||
              (entry.fired && expect_.violation));
    };
    if ((!entries.empty() || scenario_.faults.random) &&
        absl::c_none_of(entries, counts)) {
      Untested(Rule::kFaultsAct);
    }
  }

  // A run proves nothing if no checker and no limit had anything to check.
  void JudgeEvidence() {
    if (!verdict_.violations.empty() || verdict_.inconclusive) return;
    if (expect_.violation || expect_.converges) return;
    const auto had_evidence = [](const CheckResult& check) {
      return check.status == CheckStatus::kHolds ||
             check.status == CheckStatus::kViolated;
    };
    // An assertion that was checked only before the faults says nothing about
    // them: the program may have hung since.
    Nanos first_fault = kNever;
    for (const LedgerEntry& entry : result_.ledger.entries()) {
      if (entry.verdict() != FaultVerdict::kEffective) continue;
      first_fault = std::min(first_fault, entry.fired_at);
    }
    const auto met = [&](const RuleResult& result) {
      const RuleKind kind = Info(result.rule).kind;
      return kind == RuleKind::kExpectation ||
             (kind == RuleKind::kInvariant && result.tested() &&
              result.rule != Rule::kSometimes &&
              (first_fault == kNever ||
               result_.invariants[result.evidence].last_checked >=
                   first_fault));
    };
    if (absl::c_any_of(verdict_.checks, had_evidence) ||
        absl::c_any_of(verdict_.rules, met)) {
      return;
    }
    // A shrunk regression scenario has almost no load. It still tests for its
    // original violation if that can be detected without client operations.
    if (const auto& old = scenario_.regression) {
      const Slice id = old->violation;
      if (FindRule(RuleKind::kOracle, absl::StripPrefix(id, "safety/")) ||
          absl::StartsWith(id, "liveness/")) {
        return;
      }
    }
    Untested(Rule::kHasEvidence);
  }

  const Scenario& scenario_;
  const ExpectSpec& expect_;
  const RunResult& result_;
  Verdict verdict_;
};

}  // namespace

Verdict Judge(const Scenario& scenario, const RunResult& result) {
  UseNodeNames(scenario);
  return Judgement(scenario, result).Decide();
}

}  // namespace wringer::sim
