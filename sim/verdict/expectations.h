// Says for each written key of [expect] whether it held, from the rules'
// results.
#ifndef WR_SIM_VERDICT_EXPECTATIONS_H_
#define WR_SIM_VERDICT_EXPECTATIONS_H_

#include <vector>

#include "sim/scenario/scenario.h"
#include "sim/verdict/verdict.h"

namespace wringer::sim {

// A key that only permits something, such as `also`, always holds. A key that a
// generated run has dropped is unjudged.
std::vector<ExpectationResult> ResultsOfExpectations(const Scenario& scenario,
                                                     const Verdict& verdict);

// The first guarantee of [expect] that differs from its default, and that
// nothing in the run could have broken. Null if there is none.
const ExpectationResult* UntestedGuarantee(const Scenario& scenario,
                                           const Verdict& verdict);

// True if the end of the load has ended the step before its `for` was over.
bool WasCutShort(const LedgerEntry& entry, const RunResult& result);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_EXPECTATIONS_H_
