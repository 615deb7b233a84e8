// Draws the operations of a finding in a foreign history, in the order of their
// lines. The faults injected by the history's nemesis are drawn below them.
//
//                                     12     15 16     19     23 25
//   process 4: write 424              |------|
//   process 1: read -> 419                      |------|
//   nemesis: partition n1                %%%%%%%%%%%%%%%%%%%%%%
//
// Columns are lines of the file, not time, because only the order matters.
#ifndef WR_REPORTS_RENDER_FOREIGN_TIMELINE_H_
#define WR_REPORTS_RENDER_FOREIGN_TIMELINE_H_

#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/history/foreign.h"
#include "reports/render/style.h"

namespace wringer::reports {

// The faults that overlap the operations of the finding:
// "partition n1 (lines 12 to 25)".
std::vector<std::string> ForeignFaults(const ForeignHistory& history,
                                       const Finding& finding);

// Ends in a newline; empty if the finding has no operations, or too many, or if
// the lines are not in time order.
std::string ForeignTimelineText(const ForeignHistory& history,
                                const Finding& finding, const Style& style);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_FOREIGN_TIMELINE_H_
