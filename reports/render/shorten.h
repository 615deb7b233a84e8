// Removes operations and messages from a report, to keep its file small.
#ifndef WR_REPORTS_RENDER_SHORTEN_H_
#define WR_REPORTS_RENDER_SHORTEN_H_

#include <cstddef>

#include "reports/report/run_report.h"

namespace wringer::reports {

// Keeps about `operations` operations: those nearest in time to a ReportStory,
// or to a fault if the run has no story. Operations that a story refers to are
// always kept. Keeps the last `messages` messages. Sets RunReport::left_out and
// RunReport::whole.
RunReport Shorten(const RunReport& report, std::size_t operations,
                  std::size_t messages);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_SHORTEN_H_
