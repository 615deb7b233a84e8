// The facts about outages: how long they were, which errors clients got, and
// which nodes the design needs. Only experiments name their causes.
#ifndef WR_SIM_EXPLAIN_OUTAGES_H_
#define WR_SIM_EXPLAIN_OUTAGES_H_

#include <optional>
#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "reports/stats/availability.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

// Sets the two longest outages, by LongestOutageOf, and `outages`.
void FillOutages(const RunResult& result, reports::RunReport* report);

// Adds the lines about the longest outages, the calls that did not succeed, and
// the nodes that the design needs. REQUIRES: FillOutages has been called.
void AddOutageLines(const JudgedRun& run, reports::RunReport* report);

// The time in which clients were not served as the violated rule demands;
// nullopt if the rule is about something else.
std::optional<reports::Interval> UnservedTimeOf(const RunResult& result,
                                                const Violation& violation);

// Sentences about that time: the errors, and the nodes that the design needs.
// May be empty.
std::string OutageFacts(const JudgedRun& run, const reports::Interval& time);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_OUTAGES_H_
