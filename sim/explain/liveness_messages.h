// Formats the results of the liveness rules.
#ifndef WR_SIM_EXPLAIN_LIVENESS_MESSAGES_H_
#define WR_SIM_EXPLAIN_LIVENESS_MESSAGES_H_

#include <optional>
#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

// Nullopt if the result needs no line, or if another line already reports it.
std::optional<reports::VerdictLine> LivenessLine(const JudgedRun& run,
                                                 const RuleResult& result);
// One line about a result that is not kHeld.
std::string LivenessSummary(const JudgedRun& run, const RuleResult& result);

// Why a stuck cluster need not recover; empty if it is not stuck, or must.
std::string WhyRecoveryNotRequired(const JudgedRun& run);
// Why the liveness phase did not end with Recovery::kRecovered; else empty.
std::string WhyNotRecovered(const JudgedRun& run);

// Says which nodes the final reads covered, or that there were none.
void AddFinalReadsLine(const JudgedRun& run,
                       std::vector<reports::VerdictLine>* lines);

// Adds what a short ending leaves out, unless a rule's own line says so.
void AddOmittedChecks(const JudgedRun& run,
                      std::vector<reports::VerdictLine>* lines);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_LIVENESS_MESSAGES_H_
