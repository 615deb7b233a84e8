// Reports which functions of programs a sweep has reached, by package. Faults
// find only bugs in code that runs, so this shows what the workload is missing.
#ifndef WR_SIM_CAMPAIGN_REPORT_SWEEP_FUNCTIONS_H_
#define WR_SIM_CAMPAIGN_REPORT_SWEEP_FUNCTIONS_H_

#include <string>

#include "reports/history/json_writer.h"
#include "sim/campaign/tally.h"

namespace wringer::cli {

// For each program, its total and its own packages with the most unreached
// functions; all of its own packages if `verbose`. "" if there is no program.
std::string FunctionsText(const sim::Tally& tally, bool verbose);

// Writes an object that has all packages of each program.
void WriteFunctions(const sim::Tally& tally, reports::JsonWriter* json);

}  // namespace wringer::cli

#endif  // WR_SIM_CAMPAIGN_REPORT_SWEEP_FUNCTIONS_H_
