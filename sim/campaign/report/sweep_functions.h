// Reports which functions of programs a sweep has reached, by package. Faults
// find only bugs in code that runs, so this shows what the workload is missing.
#ifndef WR_SIM_CAMPAIGN_REPORT_SWEEP_FUNCTIONS_H_
#define WR_SIM_CAMPAIGN_REPORT_SWEEP_FUNCTIONS_H_

#include <string>
#include <vector>

#include "reports/history/json_writer.h"
#include "sim/campaign/tally.h"

namespace wringer::sim {

// A line for each program. If `verbose`, its own packages follow, those with
// the most unreached functions first.
std::vector<std::string> FunctionLines(const Tally& tally, bool verbose);

// Writes an object that has all packages of each program.
void WriteFunctions(const Tally& tally, reports::JsonWriter* json);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_REPORT_SWEEP_FUNCTIONS_H_
