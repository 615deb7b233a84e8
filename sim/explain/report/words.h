// The sentences of a report: its headline, the faults, and the reasons
// to trust a run that passed.
#ifndef WR_SIM_EXPLAIN_REPORT_WORDS_H_
#define WR_SIM_EXPLAIN_REPORT_WORDS_H_

#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "sim/explain/report/print_run.h"
#include "sim/scenario/fault_spec.h"

namespace wringer::sim {

// Capitalizes the first letter, unless `text` starts with a node name: "n1".
std::string Capital(std::string text);

// "Raft lost 89 of 656 acknowledged writes."
std::string Headline(const PrintedRun& run);

// What the rule of an oracle guarantees: "a new leader has every committed
// entry".
std::string GuaranteeOf(const std::string& rule);

// A fault in the present and past tense: "n2 loses power", "n2 lost power".
struct FaultWords {
  std::string title;
  std::string past;
};
FaultWords WordsFor(const LedgerEntry& entry);
// "at 1.000 s"; for a fault before the load, "0.070 s after the first start".
std::string FiredText(const LedgerEntry& entry);

// The periods of the run in which clients waited. Returns one item per reason,
// which describes the longest period with that reason. Longest first.
std::vector<reports::ReportEvidence> SlowPartsOf(
    const PrintedRun& run, const reports::RunReport& report);

// Returns the reasons to trust a run that passed. The rest of `report` must be
// filled in already. `slow` is the result of SlowPartsOf for this run.
// `repeated` is true if a second run had the same digest.
std::vector<reports::ReportEvidence> EvidenceFor(
    const PrintedRun& run, const reports::RunReport& report,
    std::vector<reports::ReportEvidence> slow, bool repeated);
std::string LimitsOf(const PrintedRun& run);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_WORDS_H_
