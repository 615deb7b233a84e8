// Judges the safety rules: the history with the checkers, and the nodes with
// the findings of the oracles. A rule must hold if the scenario states it, or
// else if the design guarantees it under the faults that had an effect.
#ifndef WR_SIM_VERDICT_SAFETY_RULES_H_
#define WR_SIM_VERDICT_SAFETY_RULES_H_

#include <string>
#include <vector>

#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/verdict.h"

namespace wringer::sim {

inline constexpr Slice kLostAckId = "safety/lost-ack";

// Adds the results of the checkers, the oracles and Rule::kNoDefect, and fills
// in the verdict's evidence for them.
void JudgeSafety(const Scenario& scenario, const RunResult& result,
                 Verdict* verdict);

// The violation id for a violated check that has no findings.
std::string ViolationIdOf(const reports::CheckResult& check);
// "safety/lost-ack".
std::string ViolationIdOf(reports::FindingKind kind);
// The id of the first violation of a rule, even if it is waived. Empty if the
// rule is not violated. REQUIRES: `result` is one of verdict.rules.
std::string FirstViolationId(const Verdict& verdict, const RuleResult& result);

// Runs every checker on every response, whatever the design guarantees and the
// levels claim. This decides no verdict; it measures what a design delivers.
std::vector<reports::CheckResult> MeasureGuarantees(const Scenario& scenario,
                                                    const RunResult& result);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_SAFETY_RULES_H_
