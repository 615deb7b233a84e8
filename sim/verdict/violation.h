// The result of one rule, and a violation of one, with their evidence as typed
// data. Nothing here points into the RunResult.
#ifndef WR_SIM_VERDICT_VIOLATION_H_
#define WR_SIM_VERDICT_VIOLATION_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "reports/check/check_result.h"
#include "sim/harness/run.h"
#include "sim/scenario/rules/rules.h"
#include "sim/verdict/lost_values.h"

namespace wringer::sim {

enum class RuleStatus : std::uint8_t {
  kHeld,      // it could have been broken, and was not
  kViolated,  // with a waiver, this does not fail the run
  kUntested,  // nothing in the run could have broken it, or it was turned off
  kUndecided,
};

// "held", "violated", "untested", "undecided".
Slice RuleStatusName(RuleStatus status);

// Where the value of a phantom read of a black box came from.
enum class PhantomOrigin : std::uint8_t { kOtherKey, kFailedWrite, kNoWrite };

// What a checker has found in the history. Only a Violation sets more than
// `check`.
struct CheckEvidence {
  std::size_t check = 0;  // in Verdict::checks
  // The anomaly of this kind that is easiest to follow; unset if the check has
  // only a count.
  std::optional<reports::Finding> finding{};
  std::optional<LostValue> lost_value{};  // what became of a lost write
  std::optional<PhantomOrigin> origin{};
  // The name of the check of a log, queue, set ...
  std::string workload_check{};
};

// A call by code of a node that was down.
struct Defect {
  std::string text;
};

// The alternatives by rule:
//
//   checkers                     CheckEvidence
//   oracles                      Finding
//   assertions                   Invariant
//   kNoHalt, kSanitizer          Halt
//   kAvailable, kRecoversInTime, kMetastable   TestedOutage
//   kServes, kSurvives, kNodeLoss   Unanswered
//   kNodesRecover, kReadyInTime  UnreadyNode
//   background work              BackgroundWork
//   kHeals                       LastingMode
//   kNoLeak                      Leak
//   kExpectMarks                 Mark
//   kBugsAreReached              Mutant
//   kStepsHappen                 FaultSpec
//   kFaultsAreSeen               LedgerEntry
//
// A rule that held may have none, and so does kServes if the system did not
// start. The measurements for limits are in Verdict::service_level.
using Evidence = std::variant<std::monostate, CheckEvidence, OracleViolation,
                              Invariant, Halt, TestedOutage, UnservedRequest,
                              UnreadyNode, BackgroundWork, Defect, Mark, Mutant,
                              FaultSpec, LedgerEntry, Leak, LastingMode>;

struct RuleResult {
  Rule rule;
  RuleStatus status = RuleStatus::kHeld;
  std::optional<Waiver> waiver{};  // why it need not hold
  Evidence evidence{};

  // Null if the evidence has another type.
  template <typename T>
  const T* Get() const {
    return std::get_if<T>(&evidence);
  }
  // True if a violation would have failed the run.
  bool tested() const {
    return !waiver &&
           (status == RuleStatus::kHeld || status == RuleStatus::kViolated);
  }
};

// A message that a node has printed since its last start.
struct PrintedLine {
  NodeId node;
  std::string pattern;  // see LogTemplate
  bool is_new = false;  // no node printed it before the first fault
};

struct Violation : RuleResult {
  // The id of the rule, or the more exact name of an anomaly:
  // "safety/lost-ack".
  std::string id{};
  // It does not fail the run: the scenario expects it, or the design does not
  // guarantee the rule.
  bool waived = false;
  // Since the load began. An outage or a window of a limit has a length. Any
  // other violation begins and ends when it was detected.
  reports::Interval time{};
  NodeId node{};  // the node to blame; kNoNode if there is none
  // For an outage: the output of all servers, in the order of first appearance.
  std::vector<PrintedLine> output{};
  std::string limit{};  // if the rule has several: "p99"

  // Null unless a checker has found an anomaly.
  const reports::Finding* anomaly() const {
    const CheckEvidence* const found = Get<CheckEvidence>();
    return found != nullptr && found->finding ? &*found->finding : nullptr;
  }
  // Null unless a lost write could be traced.
  const LostValue* lost_value() const {
    const CheckEvidence* const found = Get<CheckEvidence>();
    return found != nullptr && found->lost_value ? &*found->lost_value
                                                 : nullptr;
  }
};

// One outage may break all these rules. The first explains the others.
inline bool IsAboutOutage(Rule rule) {
  return rule >= Rule::kAnswers && rule <= Rule::kAvailable;
}

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_VIOLATION_H_
