// The verdict on a run, as data: one result for each rule that applied to it
// (sim/scenario/rules), and the violations among them. It contains no messages;
// sim/explain formats them afterwards.
#ifndef WR_SIM_VERDICT_VERDICT_H_
#define WR_SIM_VERDICT_VERDICT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "sim/harness/run.h"
#include "sim/scenario/rules/rules.h"
#include "sim/verdict/coverage.h"
#include "sim/verdict/lost_values.h"
#include "sim/verdict/service_level.h"
#include "sim/verdict/violation.h"

namespace wringer::sim {

// The result of one key of [expect].
struct ExpectationResult {
  enum class Status : std::uint8_t { kHeld, kViolated, kUnjudged };
  Slice key;  // in [expect]
  Status status = Status::kHeld;
  // The result that decides the status; unset if no rule applied to the run.
  std::optional<RuleResult> decided_by{};
};

// The result of the liveness phase.
enum class Recovery : std::uint8_t {
  kNotTested,  // the run ended before it
  kRecovered,
  kNotRequired,  // the cluster did not serve, and has a waiver
  kOverloaded,   // it does not carry this load, even without faults
  kFailed,
};
// "not tested", "recovered", "not required", "overloaded", "failed".
Slice RecoveryName(Recovery recovery);

struct Verdict {
  // A rule has several results if it has several pieces of evidence.
  std::vector<RuleResult> rules;
  // The violation that explains the others comes first, waived ones come last.
  // An id appears once for each halt, assertion, or fate of lost writes.
  std::vector<Violation> violations;
  // Lost writes that the design or the scenario permits, if they are not among
  // the violations.
  std::optional<Violation> permitted_loss;
  Recovery recovery = Recovery::kNotTested;
  bool slow =
      false;  // an outage was no violation, because it ends in a fair world
  // One for each key that the scenario has written in [expect].
  std::vector<ExpectationResult> expectations;

  // ---- evidence that is not in the RunResult ----
  std::vector<reports::CheckResult> checks;
  ServiceLevel service_level;
  // The guarantees that the design may violate under the faults of the run, and
  // without any fault, as bits of Guarantee (sim/scenario/rules/guarantees.h).
  std::uint8_t waived_guarantees = 0;
  std::uint8_t always_waived_guarantees = 0;
  // Time of the first fault that can waive a violation.
  // Unset if there was none.
  std::optional<Nanos> waived_from;
  // How many responses were judged, which means that an unexplained loss or a
  // wrong result would have failed the run. Unset if the scenario sets
  // expect.violation, expect.consistency or expect.lost_acks.
  std::optional<Coverage> coverage;

  bool inconclusive = false;
  // True if the run tested nothing: no planned fault had an effect, a planted
  // bug was not reached, no check had anything to check, or a generated run had
  // no data for a written guarantee. (With expect.violation, it is enough that
  // a fault fired.) A single run is then inconclusive; a sweep may still pass
  // because of its other runs.
  bool untested = false;
  // The required steps that did not happen, as indexes into the timeline. As
  // above, a sweep needs only one run in which a step happens.
  std::vector<std::size_t> missed_steps;
  // The checks that [expect] asks for, but that had no data to verify.
  std::vector<Rule> rules_without_data;
  // The run was told to stop early. Only violations up to that time are judged;
  // expectations about the end of the run are not.
  bool stopped_early = false;
  // Set if the scenario says that a violation must appear.
  std::string expected;
  bool expected_seen = false;
  // The first violation that fails the run; null if none does.
  const Violation* failing_violation() const;
  // The violation that all outputs are about: failing_violation(), or else the
  // expected one, or else the permitted loss. Null if there is none.
  const Violation* principal_violation() const;
  bool passed() const;
  bool failed() const { return !passed() && !undecided(); }
  // Neither passed nor failed.
  bool undecided() const {
    return failing_violation() == nullptr &&
           (inconclusive || untested || !missed_steps.empty());
  }
  // The first violation's class and name; empty if none.
  std::string id() const { return violations.empty() ? "" : violations[0].id; }
  bool HasViolation(Slice id) const;
  // The first result of the rule; null if it did not apply.
  const RuleResult* Find(Rule wanted) const;
  // Null unless a checker has made the result, and is in `checks`.
  const reports::CheckResult* CheckOf(const RuleResult& result) const {
    const CheckEvidence* const found = result.Get<CheckEvidence>();
    return found == nullptr ? nullptr : &checks[found->check];
  }
};

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_VERDICT_H_
