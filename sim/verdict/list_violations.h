// Turns the results of the rules into violations: one for each symptom, with
// its time, its node and its evidence.
#ifndef WR_SIM_VERDICT_LIST_VIOLATIONS_H_
#define WR_SIM_VERDICT_LIST_VIOLATIONS_H_

#include "sim/verdict/verdict.h"

namespace wringer::sim {

// Sets Verdict::violations and Verdict::permitted_loss from Verdict::rules.
void ListViolations(const Scenario& scenario, const RunResult& result,
                    Verdict* verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_LIST_VIOLATIONS_H_
