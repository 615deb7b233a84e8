// The part of a sweep's reports that names the kinds of faults it left out.
#ifndef WR_SIM_CAMPAIGN_REPORT_LEFT_OUT_MESSAGES_H_
#define WR_SIM_CAMPAIGN_REPORT_LEFT_OUT_MESSAGES_H_

#include <string>
#include <vector>

#include "reports/history/json_writer.h"
#include "sim/campaign/sweep/sweep_outcome.h"

namespace wringer::sim {

// One line for each item of SweepOutcome::left_out, without a final period:
// "partition, link: there is only one server".
std::vector<std::string> LeftOutLines(const SweepOutcome& outcome);

// Writes the member "faults_left_out".
void WriteLeftOutFaults(const SweepOutcome& outcome, reports::JsonWriter* json);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_REPORT_LEFT_OUT_MESSAGES_H_
