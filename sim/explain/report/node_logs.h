// Collects for the page what the nodes of a run have logged.
#ifndef WR_SIM_EXPLAIN_REPORT_NODE_LOGS_H_
#define WR_SIM_EXPLAIN_REPORT_NODE_LOGS_H_

#include "reports/report/run_report.h"
#include "sim/world/core/trace.h"

namespace wringer::sim {

// Adds the line to RunReport::log if it is of a log, a connection or a packet.
// REQUIRES: RunReport::boot_ns is set.
void AddLogLine(const TraceLine& line, reports::RunReport* report);

// Shortens a long log. It keeps the lines that are nearest in time to a fault
// or to a step of the first story.
void ShortenLog(reports::RunReport* report);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_NODE_LOGS_H_
