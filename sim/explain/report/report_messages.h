// The sentences of a report: its headline, the faults, and the reasons
// to trust a run that passed.
#ifndef WR_SIM_EXPLAIN_REPORT_REPORT_MESSAGES_H_
#define WR_SIM_EXPLAIN_REPORT_REPORT_MESSAGES_H_

#include <optional>
#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

// Capitalizes the first letter, unless `text` starts with a node name: "n1".
std::string Capitalize(std::string text);

// RunReport::headline: "Raft lost 89 of 656 acknowledged writes".
std::string HeadlineOf(const JudgedRun& run);

// A fault in the present and past tense: "n2 loses power", "n2 lost power".
struct FaultDescription {
  std::string present_tense;
  std::string past_tense;
};
FaultDescription FaultDescriptionOf(const LedgerEntry& entry);
// "at 1.000 s"; for a fault before the load, "0.070 s after the first start".
std::string FaultTimeText(const LedgerEntry& entry);

// The longest time without a successful response, and the background work in
// that time. REQUIRES: the rest of `report` is filled in.
std::optional<reports::ReportEvidence> LongestWaitOf(
    const reports::RunReport& report);

// Returns the reasons to trust a run that passed. The rest of `report` must be
// filled in already. `repeated` is true if a second run had the same digest.
std::vector<reports::ReportEvidence> EvidenceFor(
    const JudgedRun& run, const reports::RunReport& report, bool repeated);
// `path` is that of the scenario; it may be empty.
std::string SingleSeedCaveat(const std::string& path);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_REPORT_MESSAGES_H_
