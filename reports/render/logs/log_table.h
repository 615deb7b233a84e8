// The section of a page that has the logs of all nodes, their connections, the
// faults and the steps of the first story, in time order. It needs no
// script.
#ifndef WR_REPORTS_RENDER_LOGS_LOG_TABLE_H_
#define WR_REPORTS_RENDER_LOGS_LOG_TABLE_H_

#include <string>

#include "reports/report/run_report.h"

namespace wringer::reports {

// Empty if no node has logged anything.
std::string LogTable(const RunReport& report);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_LOGS_LOG_TABLE_H_
