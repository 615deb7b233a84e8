// An overview of a whole history, as SVG: the latency of each operation over
// time, and the moments at which the findings became visible.
#ifndef WR_REPORTS_RENDER_FIGURES_LATENCY_FIGURE_H_
#define WR_REPORTS_RENDER_FIGURES_LATENCY_FIGURE_H_

#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/history/foreign.h"

namespace wringer::reports {

// Empty if the history has too few operations with known times.
std::string LatencyFigure(const History& history,
                          const std::vector<CheckResult>& results);
std::string LatencyFigure(const ForeignHistory& history,
                          const std::vector<CheckResult>& results);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_FIGURES_LATENCY_FIGURE_H_
