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
#include "sim/verdict/list_violations.h"
#include "sim/verdict/liveness_rules.h"
#include "sim/verdict/safety_rules.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

using reports::CheckResult;
using reports::CheckStatus;

class RunJudge {
 public:
  RunJudge(const Scenario& scenario, const RunResult& result)
      : scenario_(scenario), expect_(scenario.expect), result_(result) {}

  Verdict Decide() {
    verdict_.stopped_early = result_.end_reason == RunEnd::kStopped;
    const bool whole = result_.end_reason == RunEnd::kCompleted ||
                       result_.end_reason == RunEnd::kStuck;
    JudgeSafety(scenario_, result_, &verdict_);
    if (whole) {
      JudgeLiveness(scenario_, result_, &verdict_);
      JudgeMarks();
      JudgeServiceLevel(scenario_, result_, &verdict_);
    }
    ListViolations(scenario_, result_, &verdict_);
    JudgeValidity(whole);
    for (const RuleResult& result : verdict_.rules) {
      if (result.status != RuleStatus::kUndecided || result.waiver) continue;
      // The user did not choose the load of a generated run.
      const bool untested =
          scenario_.source.generated &&
          (result.rule == Rule::kHasLoad ||
           absl::c_linear_search(verdict_.rules_without_data, result.rule));
      (untested ? verdict_.untested : verdict_.inconclusive) = true;
    }
    if (expect_.violation) {
      verdict_.expected = *expect_.violation;
      verdict_.expected_seen = verdict_.HasViolation(verdict_.expected);
    }
    verdict_.expectations = ResultsOfExpectations(scenario_, verdict_);
    if (whole) JudgeEvidence();
    return std::move(verdict_);
  }

 private:
  void JudgeMarks() {
    for (std::size_t i = 0; i < expect_.marks.size(); ++i) {
      const bool reached = absl::c_any_of(result_.marks, [&](const auto& m) {
        return m.first == expect_.marks[i] && m.second > 0;
      });
      verdict_.rules.push_back(
          {.rule = Rule::kExpectMarks,
           .status = reached ? RuleStatus::kHeld : RuleStatus::kViolated,
           .evidence = expect_.marks[i]});
    }
  }

  // ---- whether the run proves anything ----

  void Undecided(Rule rule) {
    verdict_.rules.push_back({rule, RuleStatus::kUndecided});
  }
  void Untested(Rule rule, Evidence evidence = {}) {
    verdict_.untested = true;
    verdict_.rules.push_back(
        {rule, RuleStatus::kUntested, {}, std::move(evidence)});
  }

  void JudgeValidity(bool whole) {
    if (!whole && !verdict_.stopped_early) Undecided(Rule::kWithinLimits);
    if (!whole) return;
    if (!result_.liveness.start_failure.empty()) return;
    JudgeSteps();
    JudgeFaults();
    JudgeFinalReads();
    // A scenario that expects a violation fails if that does not appear.
    if (expect_.violation) return;
    const LoadCounts load = CountLoad(result_);
    if (load.called() == 0 && result_.invariants.empty() && NeedsLoad())
      Undecided(Rule::kHasLoad);
    // A fix may rightly refuse the few operations of a shrunk regression.
    if (load.called() > 0 && load.ok() == 0 && !scenario_.regression)
      Untested(Rule::kHasLoad);
    // A planted bug whose line never ran changed nothing.
    for (const auto& [mutant, reached] : result_.mutants) {
      if (reached == 0) Untested(Rule::kBugsAreReached, mutant);
    }
  }

  // A violation, even a waived one, explains why the data could not be read.
  void JudgeFinalReads() {
    const LivenessFacts& facts = result_.liveness;
    if (facts.final_reads.status == FinalReadFacts::Status::kIncomplete &&
        facts.unserved_requests.empty() && verdict_.violations.empty()) {
      Undecided(Rule::kReadsEverything);
    }
  }

  // A violation, even an expected one, says more than a missed step.
  void JudgeSteps() {
    if (expect_.violation) return;
    const std::vector<FaultSpec>& timeline = scenario_.faults.timeline;
    const auto happened = [&](const LedgerEntry* one) {
      return one->happened() && !WasCutShort(*one, result_);
    };
    for (std::size_t i = 0; i < timeline.size(); ++i) {
      if (timeline[i].optional ||
          absl::c_any_of(result_.ledger.EntriesOf(timeline[i].id), happened)) {
        continue;
      }
      verdict_.missed_steps.push_back(i);
      verdict_.rules.push_back(
          {Rule::kStepsHappen, RuleStatus::kUntested, {}, timeline[i]});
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

  // A run proves nothing if a guarantee of [expect] was not tested, or if no
  // checker and no limit had anything to check.
  void JudgeEvidence() {
    if (!verdict_.violations.empty() || verdict_.inconclusive) return;
    if (expect_.violation) return;
    if (!verdict_.untested && UntestedGuarantee(scenario_, verdict_) != nullptr)
      return Untested(Rule::kHasEvidence);
    if (expect_.converges) return;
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
               result.Get<Invariant>()->last_checked >= first_fault));
    };
    if (absl::c_any_of(verdict_.checks, had_evidence) ||
        absl::c_any_of(verdict_.rules, met)) {
      return;
    }
    if (NeedsLoad()) Untested(Rule::kHasEvidence);
  }

  // A shrunk regression scenario may have no load. It still tests for its
  // original violation if that can be detected without client operations.
  bool NeedsLoad() const {
    if (!scenario_.regression) return true;
    const Slice id = scenario_.regression->violation;
    return !FindRule(RuleKind::kOracle, absl::StripPrefix(id, "safety/")) &&
           !absl::StartsWith(id, "liveness/") &&
           !absl::StartsWith(id, "engine/");
  }

  const Scenario& scenario_;
  const ExpectSpec& expect_;
  const RunResult& result_;
  Verdict verdict_;
};

}  // namespace

Verdict Judge(const Scenario& scenario, const RunResult& result) {
  UseNodeNames(scenario);
  return RunJudge(scenario, result).Decide();
}

}  // namespace wringer::sim
