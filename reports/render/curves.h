// Draws a run over time in a terminal. A curve that is always 0 is left out:
//
//   reads     ▃▅▇▇▇▇▂    ▁▆▇▇▇▇▇   up to 390/s
//   writes    ▃▅▇▇▇▇▂    ▁▆▇▇▇▇▇   up to 820/s
//   unknown          ▇█▃           up to 60/s
//   p99       ▁▁▁▁▁▁▁▁▁▁▁█▁▁▁▁▁▁   up to 304 ms
//   leader    n1─────    n3─────   term 1 to 2
//   lag       ▁▁▁▁▁▁▃▅▇█▇▃▁▁▁▁▁▁   up to 212 entries, n2
//   disk      ▁▁▁▁▁▁▁▁▁▁▁▁▃▁▁▁▁▁   up to 1.40 requests, n3
//
// `lag` is how far a replica is behind the newest one. `disk` is the number of
// queued or running disk requests. Both show the maximum over all nodes and
// name the node that had the peak. `leader` is left out if there was only one
// leader.
#ifndef WR_REPORTS_RENDER_CURVES_H_
#define WR_REPORTS_RENDER_CURVES_H_

#include <string>

#include "reports/history/json_writer.h"
#include "reports/render/style.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

// Covers the time of the load. Empty if it has fewer calls than a curve has
// columns. p99, lag, disk, and the leaders of several groups need `verbose`.
std::string CurvesText(const RunReport& run, bool verbose, const Style& style);

// Writes the curves as one JSON object of lists. A curve has one element for
// each interval of "bucket_ns" until the load ended. The lists "leaders" and
// "nodes" hold objects instead.
void WriteCurves(const RunReport& run, JsonWriter* json);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_CURVES_H_
