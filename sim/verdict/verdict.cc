#include "sim/verdict/verdict.h"

#include "absl/algorithm/container.h"

namespace wringer::sim {

Slice RuleStatusName(RuleStatus status) {
  constexpr Slice kNames[] = {"held", "violated", "untested", "undecided"};
  return kNames[std::size_t(status)];
}

Slice RecoveryName(Recovery recovery) {
  constexpr Slice kNames[] = {"not tested", "recovered", "not required",
                              "overloaded", "failed"};
  return kNames[std::size_t(recovery)];
}

const Violation* Verdict::failing_violation() const {
  for (const Violation& violation : violations) {
    if (!violation.waived) return &violation;
  }
  return nullptr;
}

const Violation* Verdict::principal_violation() const {
  if (const Violation* const first = failing_violation()) return first;
  for (const Violation& violation : violations) {
    if (violation.id == expected) return &violation;
  }
  if (!expected.empty() && !stopped_early) return nullptr;  // it did not appear
  for (const Violation& violation : violations) {
    if (violation.rule == Rule::kLostAcks) return &violation;
  }
  return permitted_loss ? &*permitted_loss : nullptr;
}

bool Verdict::passed() const {
  if (failing_violation() != nullptr || undecided()) return false;
  // In a run that stopped early, the expected violation might have come later.
  return expected.empty() || expected_seen || stopped_early;
}

bool Verdict::HasViolation(Slice wanted) const {
  return absl::c_any_of(
      violations, [wanted](const Violation& one) { return one.id == wanted; });
}

const RuleResult* Verdict::Find(Rule wanted) const {
  for (const RuleResult& result : rules) {
    if (result.rule == wanted) return &result;
  }
  return nullptr;
}

}  // namespace wringer::sim
