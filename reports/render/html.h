// One run as one HTML file that loads nothing else. It opens offline, can be
// mailed or attached to a bug, and can be read without scripts.
//
// In this order, so that a browser can paint before it has read everything:
//   1. the report as HTML text (html_text.h)
//   2. <script type="application/json" id="data">: the document
//      "wringer-report-1" (html_data.h)
//   3. <script type="text/plain" id="ops">, "msgs", "logs": large tables,
//      stored column by column (html_data.h)
//   4. the script that draws the pictures (reports/viewer)
#ifndef WR_REPORTS_RENDER_HTML_H_
#define WR_REPORTS_RENDER_HTML_H_

#include <cstddef>
#include <string>

#include "reports/history/slice.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

inline constexpr std::size_t kMaxPageBytes = 5'000'000;

// Returns the page. If it is longer than `max_bytes`, messages and operations
// far from the failure or the faults are left out, and the page says so at its
// top. If the page is still too long after eight attempts, it is returned.
std::string RunPage(const RunReport& report,
                    std::size_t max_bytes = kMaxPageBytes);

// The page template of reports/viewer, with its two placeholders replaced by
// `title` and `body`, which are HTML.
std::string FilledTemplate(Slice title, Slice body);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_HTML_H_
