// Collects for the report what the nodes of a run have logged.
#ifndef WR_SIM_EXPLAIN_REPORT_NODE_LOGS_H_
#define WR_SIM_EXPLAIN_REPORT_NODE_LOGS_H_

#include "reports/report/run_report.h"
#include "sim/harness/run.h"
#include "sim/world/core/trace.h"

namespace wringer::sim {

// Adds the line to RunReport::log if it is of a log, a connection or a packet.
// REQUIRES: RunReport::boot_ns is set.
void AddLogLine(const TraceLine& line, reports::RunReport* report);

// Sets RunReport::log_excerpt: the rarest lines of all nodes that first
// appeared between the first fault of the story and `until`. Of equally rare
// lines, the later ones come first. A line with `first_pattern`, from the
// signature of the failure, comes before all others.
void FillLogExcerpt(const RunResult& result, Nanos until, Slice first_pattern,
                    reports::RunReport* report);

// Sets ReportLogLine::is_new.
void MarkNewLines(const RunResult& result, reports::RunReport* report);

// Shortens a long log. It keeps the lines that are nearest in time to a fault
// or to a step of the first story.
void ShortenLog(reports::RunReport* report);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_NODE_LOGS_H_
