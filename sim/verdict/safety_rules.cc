#include "sim/verdict/safety_rules.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "reports/check/check_history.h"
#include "reports/exchanges/check_exchanges.h"
#include "reports/transactions/transactions.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/rules/guarantees.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/inspector.h"
#include "sim/verdict/losses.h"

namespace wringer::sim {
namespace {

using reports::Check;
using reports::CheckResult;
using reports::CheckStatus;

// Whether scans and transactions must be correct. A weaker `consistency`
// applies only to single keys, so it does not cancel the design's guarantees
// for scans and transactions. Only "none" cancels them. Here and below,
// `allowed` holds the Guarantee bits: what the design is allowed to violate.
bool GuaranteesOrder(const ExpectSpec& expect, std::uint8_t allowed) {
  return expect.consistency == Consistency::kLinearizable ||
         (expect.consistency != Consistency::kNone && (allowed & kLin) == 0);
}

// Returns the isolation level that transactions must satisfy. Returns nullopt
// if neither the scenario nor the design guarantees one.
std::optional<reports::TxnLevel> TxnLevelOf(const Scenario& scenario,
                                            std::uint8_t allowed) {
  const ExpectSpec& expect = scenario.expect;
  const bool linear = expect.consistency == Consistency::kLinearizable ||
                      (!expect.consistency && (allowed & kLin) == 0);
  if (!GuaranteesOrder(expect, allowed) && !expect.isolation)
    return std::nullopt;
  switch (expect.isolation.value_or(scenario.workload.levels.isolation)) {
    case txn::Isolation::kSerializable:
      return linear ? reports::TxnLevel::kStrict
                    : reports::TxnLevel::kSerializable;
    case txn::Isolation::kSnapshot:
      return reports::TxnLevel::kSnapshot;
    case txn::Isolation::kReadCommitted:
      break;
  }
  return reports::TxnLevel::kReadCommitted;
}

// When a fault first stopped a clock or changed its rate; nullopt: never.
std::optional<Nanos> ClocksWrongFrom(const RunResult& result) {
  std::optional<Nanos> first;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    const bool wrong = entry.fault.kind == FaultKind::kClockDrift ||
                       entry.fault.kind == FaultKind::kClockFreeze;
    if (!wrong || !entry.fired) continue;
    first = std::min(first.value_or(entry.fired_at), entry.fired_at);
  }
  return first;
}

// The maximum staleness of reads; nullopt if none is guaranteed. A bounded read
// is measured by the clock of the answering node, so the bound allows for
// drift. The bound holds only until a fault stops a clock or changes its rate,
// unless the scenario sets expect.staleness.
std::optional<Nanos> StalenessBound(const Scenario& scenario,
                                    std::uint8_t allowed) {
  constexpr std::int64_t kRates = 1'000;  // ppm
  const ExpectSpec& expect = scenario.expect;
  const ReadLevelSpec& read = scenario.workload.levels.read;
  if (expect.staleness || expect.consistency) return expect.staleness;
  const bool guaranteed = read.kind == ReadLevelSpec::Kind::kBounded &&
                          (allowed & (kLin | kDur)) == 0 &&
                          scenario.clocks.drift.low >= -kRates &&
                          scenario.clocks.drift.high <= kRates;
  if (!guaranteed) return std::nullopt;
  return read.staleness + 2 * kRates * read.staleness / 1'000'000;
}

// The guarantees about the order of one client's operations that must hold.
// Reads of the level `session` guarantee two of them, as long as no committed
// log entry can be lost or undone.
SessionGuarantees SessionGuaranteesOf(const Scenario& scenario,
                                      std::uint8_t allowed) {
  SessionGuarantees sessions = scenario.expect.sessions;
  const WorkloadSpec& workload = scenario.workload;
  const WriteLevelSpec& write = workload.levels.write;
  const bool weak_writes =
      AllowsUnsyncedCopies(write) || write.kind == WriteLevelSpec::Kind::kLocal;
  if (workload.levels.read.kind == ReadLevelSpec::Kind::kSession &&
      TraitsOf(scenario).has_log && !weak_writes &&
      (allowed & (kLin | kDur)) == 0 &&
      scenario.expect.consistency != Consistency::kNone) {
    sessions.read_your_writes = sessions.monotonic_reads = true;
  }
  return sessions;
}

// Sets `guaranteed` separately for the check of each session guarantee.
void MarkSessionChecksGuaranteed(const SessionGuarantees& asked,
                                 std::vector<CheckResult>* checks) {
  const std::pair<const char*, bool> guarantees[] = {
      {"read-your-writes", asked.read_your_writes},
      {"monotonic-reads", asked.monotonic_reads},
      {"monotonic-writes", asked.monotonic_writes},
      {"writes-follow-reads", asked.writes_follow_reads}};
  for (CheckResult& check : *checks) {
    for (const auto& [id, is_asked] : guarantees) {
      if (check.id == id) check.guaranteed = is_asked;
    }
  }
}

// What the run must satisfy: what its scenario states, or else what its design
// guarantees under the faults that had an effect.
reports::CheckOptions RequiredChecks(const Scenario& scenario,
                                     const RunResult& result,
                                     std::uint8_t allowed) {
  const ExpectSpec& expect = scenario.expect;
  reports::CheckOptions options;
  options.skip_weak_reads = true;
  options.may_diverge = (allowed & kConv) != 0;
  options.effects_may_be_undone = (allowed & kDur) != 0;
  InspectorOf(scenario).ChooseChecks(scenario, result, allowed, &options);
  options.guaranteed = {Check::kPhantoms};
  const auto require = [&](Check check) {
    options.guaranteed.push_back(check);
  };
  const bool eventual = expect.consistency == Consistency::kEventual ||
                        expect.consistency == Consistency::kNone;
  const bool states_linear = expect.consistency == Consistency::kLinearizable;
  if (states_linear) options.skip_weak_reads = false;
  if (states_linear || (!expect.consistency && (allowed & kLin) == 0)) {
    require(Check::kLinearizable);
  }
  if (GuaranteesOrder(expect, allowed)) require(Check::kScans);
  if (!result.history.scans().empty()) options.checks.push_back(Check::kScans);
  if (expect.consistency == Consistency::kRegular) {
    options.checks.push_back(Check::kRegular);
    require(Check::kRegular);
  }
  const bool lost_matter = expect.lost_acks.has_value()
                               ? *expect.lost_acks == 0
                               : (allowed & kDur) == 0 && !eventual;
  if (lost_matter) require(Check::kLostAcks);
  // A write that was seen and then undone may be applied a second time.
  const bool undone = options.effects_may_be_undone && (allowed & kLin) != 0;
  if ((allowed & kDur) == 0 && !undone && !eventual)
    require(Check::kAtMostOnce);
  const bool must_agree = expect.consistency == Consistency::kEventual ||
                          expect.converges.has_value();
  const bool agree =
      (allowed & kConv) == 0 && expect.consistency != Consistency::kNone;
  // Replicas that are still changing fail with liveness/stuck instead.
  if ((must_agree || agree) && result.history.final_state().at_rest) {
    require(Check::kConvergence);
  }
  const std::optional<Nanos> bound = StalenessBound(scenario, allowed);
  if (bound && (expect.staleness || !ClocksWrongFrom(result))) {
    options.checks.push_back(Check::kStaleness);
    options.staleness.ns = bound;
    require(Check::kStaleness);
  }
  return options;
}

// The checks judge a read by the level that its answer names. So they do not
// notice if a strong read was answered at a weak level.
bool HasDowngradedReads(const reports::History& history) {
  const auto lowered = [](const auto& read) {
    using reports::ReadLevel;
    return read.read_requested >= ReadLevel::kLeader &&
           read.read_delivered != ReadLevel::kNone &&
           read.read_delivered < ReadLevel::kLeader;
  };
  return absl::c_any_of(history.ops(), lowered) ||
         absl::c_any_of(history.scans(), lowered);
}

RuleStatus StatusOf(const CheckResult& check) {
  switch (check.status) {
    case CheckStatus::kHolds:
      return RuleStatus::kHeld;
    case CheckStatus::kViolated:
      return RuleStatus::kViolated;
    case CheckStatus::kInconclusive:
      return RuleStatus::kUndecided;
    case CheckStatus::kNotApplicable:
      break;
  }
  return RuleStatus::kUntested;
}

class SafetyRules {
 public:
  SafetyRules(const Scenario& scenario, const RunResult& result,
              Verdict* verdict)
      : scenario_(scenario),
        result_(result),
        inspector_(InspectorOf(scenario)),
        verdict_(*verdict) {}

  void Judge() {
    verdict_.waived_guarantees = WaivedGuarantees(scenario_, result_);
    verdict_.always_waived_guarantees =
        SystemOf(scenario_).MayViolate(scenario_, {});
    RunCheckers();
    JudgeDefects();
    JudgeSanitizers();
    JudgeOracles();
    JudgeInvariants();
    JudgeChecks();
    inspector_.CompleteVerdict(scenario_, result_, &verdict_);
  }

 private:
  void RunCheckers() {
    std::vector<CheckResult>& checks = verdict_.checks;
    checks = reports::CheckHistory(
        result_.history,
        RequiredChecks(scenario_, result_, verdict_.waived_guarantees));
    MarkSessionChecksGuaranteed(
        SessionGuaranteesOf(scenario_, verdict_.waived_guarantees), &checks);
    const auto level = TxnLevelOf(scenario_, verdict_.waived_guarantees);
    reports::AddTransactionChecks(result_.history, level, &checks);
    inspector_.AddChecks(scenario_, result_,
                         level == reports::TxnLevel::kStrict, &checks);
    absl::c_move(reports::CheckExchanges(result_.history, result_.model),
                 std::back_inserter(checks));
    CountLostWrites(scenario_, result_, &checks);
    JudgeUnexplained();
    NoteUnsettled();
    if (verdict_.stopped_early) return;
    JudgeHaltedReplicas(scenario_.expect, result_, &checks);
    verdict_.rules_without_data =
        MarkUntested(scenario_.expect, result_, &checks);
  }

  // Says why replicas may differ although the design guarantees convergence.
  void NoteUnsettled() {
    if (result_.history.final_state().at_rest ||
        (verdict_.waived_guarantees & kConv) != 0)
      return;
    for (CheckResult& check : verdict_.checks) {
      if (check.id == reports::kConvergenceCheck &&
          check.status == CheckStatus::kViolated) {
        check.summary += "; they must agree only once the cluster is idle";
      }
    }
  }

  // Checks all answers that no fault waives against the guarantees that the
  // design makes without faults. `always`, here and below, holds the Guarantee
  // bits that the design may violate even without faults.
  void JudgeUnexplained() {
    const ExpectSpec& expect = scenario_.expect;
    if (expect.violation) return;
    const std::uint8_t always = verdict_.always_waived_guarantees;
    verdict_.waived_from = WaivedFrom(scenario_, result_);
    const bool by_design = (always & (kLin | kDur)) != 0;
    Coverage coverage = CoverageOf(result_.history, !by_design);
    if (verdict_.waived_from && coverage.judged > 0) {
      reports::CheckOptions options =
          RequiredChecks(scenario_, result_, always);
      options.checks = {Check::kLinearizable, Check::kLostAcks,
                        Check::kAtMostOnce};
      ReplaceWaivedChecks(inspector_.CheckUnwaived(
          result_, *verdict_.waived_from, options, &coverage));
    }
    if (verdict_.waived_from) JudgeBefore(*verdict_.waived_from, always);
    JudgeEarlyStaleness(always);
    // Report no coverage if the scenario states its own expectations, because
    // `coverage` counts only the answers judged by the guarantees of the
    // design.
    if (!expect.consistency && !expect.lost_acks) verdict_.coverage = coverage;
  }

  // Checks transactions, scans, sessions and phantoms before `until`.
  void JudgeBefore(Nanos until, std::uint8_t always) {
    const reports::History& all = result_.history;
    const SessionGuarantees sessions = SessionGuaranteesOf(scenario_, always);
    const bool waived =
        sessions != SessionGuaranteesOf(scenario_, verdict_.waived_guarantees);
    const bool plain = all.transactions().empty() && all.scans().empty();
    const bool phantoms_waived =
        absl::c_any_of(verdict_.checks, [](const CheckResult& check) {
          return check.id == reports::kPhantomsCheck && !check.guaranteed;
        });
    if (!waived && plain && !phantoms_waived) return;
    reports::History before = all;
    before.TruncateAt(until);
    reports::CheckOptions options = RequiredChecks(scenario_, result_, always);
    options.checks = {Check::kScans, Check::kPhantoms};
    if (waived) options.checks.push_back(Check::kSessions);
    std::vector<CheckResult> checks = reports::CheckHistory(before, options);
    MarkSessionChecksGuaranteed(sessions, &checks);
    reports::AddTransactionChecks(before, TxnLevelOf(scenario_, always),
                                  &checks);
    ReplaceWaivedChecks(checks);
  }

  // If a fault has ended the guarantee of bounded reads, checks the reads
  // before that fault.
  void JudgeEarlyStaleness(std::uint8_t always) {
    const std::optional<Nanos> bound = StalenessBound(scenario_, always);
    const bool judged =
        absl::c_any_of(verdict_.checks, [](const CheckResult& check) {
          return check.id == reports::kStalenessCheck;
        });
    if (!bound || judged) return;
    reports::History before = result_.history;
    before.TruncateAt(
        std::min(verdict_.waived_from.value_or(reports::kNeverNs),
                 ClocksWrongFrom(result_).value_or(reports::kNeverNs)));
    reports::CheckOptions options;
    options.checks = options.guaranteed = {Check::kStaleness};
    options.staleness.ns = bound;
    CheckResult check = std::move(reports::CheckHistory(before, options)[0]);
    if (check.status != CheckStatus::kViolated) return;
    verdict_.checks.push_back(std::move(check));
  }

  // `checks` have judged the part of the history that no fault waives. If one
  // of them shows a broken guarantee, it replaces the waived result of the same
  // check for the whole history.
  void ReplaceWaivedChecks(const std::vector<CheckResult>& checks) {
    for (const CheckResult& check : checks) {
      if (!check.guaranteed || check.status != CheckStatus::kViolated) continue;
      for (CheckResult& whole : verdict_.checks) {
        const bool waived = whole.id == check.id && !whole.guaranteed;
        if (waived) whole = check;
      }
    }
  }

  void JudgeDefects() {
    if (result_.calls_from_down_nodes.empty() &&
        !HasDowngradedReads(result_.history))
      return;
    RuleResult result{Rule::kNoDefect, RuleStatus::kViolated};
    if (!result_.calls_from_down_nodes.empty())
      result.evidence = Defect{result_.calls_from_down_nodes[0]};
    verdict_.rules.push_back(std::move(result));
  }

  void JudgeSanitizers() {
    for (const Halt& halt : result_.halts) {
      if (!halt.is_sanitizer_report) continue;
      verdict_.rules.push_back(
          {Rule::kSanitizer, RuleStatus::kViolated, {}, halt});
    }
  }

  void JudgeOracles() {
    for (std::size_t i = 0; i < result_.findings.size(); ++i) {
      const auto rule = FindRule(RuleKind::kOracle, result_.findings[i].rule);
      WR_CHECK_MSG(rule.has_value(), result_.findings[i].rule);
      if (verdict_.Find(*rule) != nullptr) continue;
      verdict_.rules.push_back(
          {*rule, RuleStatus::kViolated, {}, result_.findings[i]});
    }
    for (std::size_t i = 0; i < kRuleCount; ++i) {
      const RuleCheckStatus& use = result_.oracle_uses[i];
      if ((!use.checked && !use.waiver) || verdict_.Find(Rule(i))) continue;
      verdict_.rules.push_back(
          {Rule(i), use.waiver ? RuleStatus::kUntested : RuleStatus::kHeld,
           use.waiver});
    }
  }

  void JudgeInvariants() {
    for (const Invariant& one : result_.invariants) {
      const RuleStatus status = one.failure          ? RuleStatus::kViolated
                                : one.times_held > 0 ? RuleStatus::kHeld
                                                     : RuleStatus::kUntested;
      verdict_.rules.push_back({one.rule, status, {}, one});
    }
  }

  // Why a check is not guaranteed. `hazard`: the bit that stands for it.
  Waiver WaiverOf(std::uint8_t guarantee) const {
    if ((verdict_.waived_guarantees & ~verdict_.always_waived_guarantees &
         guarantee) != 0) {
      const auto silent = [this](const LedgerEntry& entry) {
        return EffectiveKind(entry) &&
               inspector_.MayViolateAfter(scenario_, result_, entry) ==
                   kAllGuarantees;
      };
      return absl::c_any_of(result_.ledger.entries(), silent)
                 ? Waiver::kSilentLoss
                 : Waiver::kBeyondDesign;
    }
    return (verdict_.waived_guarantees & guarantee) != 0 ||
                   !scenario_.expect.consistency
               ? Waiver::kWeakDesign
               : Waiver::kScenario;
  }

  static std::uint8_t GuaranteeOf(Rule rule) {
    if (rule == Rule::kConvergence) return kConv;
    if (rule == Rule::kLostAcks || rule == Rule::kAtMostOnce) return kDur;
    const bool of_session =
        rule >= Rule::kReadYourWrites && rule <= Rule::kWritesFollowReads;
    return of_session ? kSessions : kLin;
  }

  // A check that is not guaranteed stays in the verdict only if it is violated
  // or undecided. If only faults took its guarantee away, its rule is untested.
  void JudgeChecks() {
    std::vector<CheckResult> all = std::exchange(verdict_.checks, {});
    for (CheckResult& check : all) {
      const auto rule = FindRule(RuleKind::kChecker, check.id);
      WR_CHECK_MSG(rule.has_value(), check.id);
      RuleResult result{
          *rule, StatusOf(check), {}, CheckEvidence{verdict_.checks.size()}};
      const auto most = scenario_.expect.lost_acks;
      const bool tolerated = rule == Rule::kLostAcks && most > 0u;
      check.guaranteed |= tolerated && check.violations > *most;
      // A number of tolerated losses is checked, even if none is lost.
      check.guaranteed |= tolerated && check.violations == 0;
      if (!check.guaranteed) {
        result.waiver = tolerated ? Waiver::kScenario
                        : rule == Rule::kExpiry
                            ? Waiver::kBeyondDesign  // a clock fault
                            : WaiverOf(GuaranteeOf(*rule));
      }
      const bool quiet = result.status == RuleStatus::kHeld ||
                         result.status == RuleStatus::kUntested;
      if (check.guaranteed || !quiet) {
        verdict_.rules.push_back(result);
        verdict_.checks.push_back(std::move(check));
      } else if (result.waiver == Waiver::kBeyondDesign ||
                 result.waiver == Waiver::kSilentLoss) {
        verdict_.rules.push_back({*rule, RuleStatus::kUntested, result.waiver});
      }
    }
  }

  const Scenario& scenario_;
  const RunResult& result_;
  const Inspector& inspector_;
  Verdict& verdict_;
};

}  // namespace

void JudgeSafety(const Scenario& scenario, const RunResult& result,
                 Verdict* verdict) {
  SafetyRules(scenario, result, verdict).Judge();
}

std::string ViolationIdOf(reports::FindingKind kind) {
  return absl::StrCat("safety/", reports::FindingKindName(kind));
}

std::string ViolationIdOf(const CheckResult& check) {
  if (check.id == ShortName(Rule::kLostAcks)) return std::string(kLostAckId);
  return std::string(Info(*FindRule(RuleKind::kChecker, check.id)).id);
}

std::string FirstViolationId(const Verdict& verdict, const RuleResult& result) {
  if (result.status != RuleStatus::kViolated) return "";
  const CheckResult* const check = verdict.CheckOf(result);
  if (check == nullptr) return std::string(Info(result.rule).id);
  return check->findings.empty() ? ViolationIdOf(*check)
                                 : ViolationIdOf(check->findings[0].kind);
}

std::vector<CheckResult> MeasureGuarantees(const Scenario& scenario,
                                           const RunResult& result) {
  Scenario plain = scenario;
  plain.expect = {};
  reports::CheckOptions options =
      RequiredChecks(plain, result, WaivedGuarantees(plain, result));
  options.skip_weak_reads = false;
  std::vector<CheckResult> checks =
      reports::CheckHistory(result.history, options);
  CountLostWrites(plain, result, &checks);
  reports::AddTransactionChecks(result.history, /*level=*/std::nullopt,
                                &checks);
  MarkUntested(plain.expect, result, &checks);
  return checks;
}

}  // namespace wringer::sim
