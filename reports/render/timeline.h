// Draws a finding as a timeline for a terminal. The rows show the operations of
// the finding by client, the states of the nodes involved ('L': leader,
// '-': follower, 'x': down), and the faults ('%') by id. All rows share one
// linear time axis.
//
//             7.100 s            7.200 s            7.300 s            7.400 s
//   client 3  |--|
//             put k17 = v902
//   n2        LLLLLLLLLLLLLLLLLLLLLLLLLLxxxxxxxxxxxxxxxxxxxxxxxxxxx
//   n4        ------------------------------------------------------LLLLLLLLL
//   lose                                %%%%%%%%%%%%%%%%%%%%%% power-loss n2
//
// The axis covers the operations of the finding.
#ifndef WR_REPORTS_RENDER_TIMELINE_H_
#define WR_REPORTS_RENDER_TIMELINE_H_

#include <string>

#include "reports/check/check_result.h"
#include "reports/render/style.h"

namespace wringer::reports {

// The text ends in a newline. Returns "" if the finding has no operations.
std::string TimelineText(const History& history, const Finding& finding,
                         const Style& style);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_TIMELINE_H_
