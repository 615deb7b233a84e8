// Removes operations and messages from a report, to keep its file small.
#ifndef WR_REPORTS_RENDER_SHORTEN_H_
#define WR_REPORTS_RENDER_SHORTEN_H_

#include <cstddef>

#include "reports/report/run_report.h"

namespace wringer::reports {

// Returns a copy of `report` with only the last `messages` messages. It has at
// most `operations` operations, plus those that a story mentions.
//
// A story (ReportStory) explains a failure step by step. The operations that a
// story mentions are always kept. Beyond these, it keeps the operations closest
// in time to a story or, if there is no story, to the start of a fault.
//
// If it removes operations, it says so in RunReport::omitted_data_note.
RunReport ShortenReport(const RunReport& report, std::size_t operations,
                        std::size_t messages);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_SHORTEN_H_
