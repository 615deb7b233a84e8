// What else a reader should know about a run. No rule depends on it.
#ifndef WR_SIM_EXPLAIN_REMARKS_H_
#define WR_SIM_EXPLAIN_REMARKS_H_

#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

void AddRemarks(const JudgedRun& run, std::vector<reports::VerdictLine>* lines);

// One of the remarks; empty if there is nothing to say.
//
// The violation that [regression] names appears, but only where the design
// allows it. That does not fail the run, so the user must be told.
std::string RegressionRemark(const JudgedRun& run);

std::string UnreachedMutantText(Mutant mutant);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REMARKS_H_
