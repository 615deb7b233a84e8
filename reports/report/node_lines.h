// The curves of the nodes, prepared for a picture: one point for each column,
// and few enough lines to be readable.
#ifndef WR_REPORTS_REPORT_NODE_LINES_H_
#define WR_REPORTS_REPORT_NODE_LINES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "reports/report/run_report.h"

namespace wringer::reports {

struct NodeLine {
  std::string name;
  std::vector<std::int64_t> values;
};

// &ReportNodeCurve::lag or &ReportNodeCurve::disk_queue
using NodeValues = std::vector<std::int64_t> ReportNodeCurve::*;

// A line for each node: the greatest value in each of `count` intervals of
// `length_ns`, from the start of the load.
std::vector<NodeLine> LinesOf(const RunReport& run, NodeValues values,
                              std::int64_t length_ns, std::size_t count);
// If there are more than seven lines, replaces them by one line with the
// maximum over all nodes, named "greatest of N nodes".
std::vector<NodeLine> FewLines(std::vector<NodeLine> lines);

}  // namespace wringer::reports

#endif  // WR_REPORTS_REPORT_NODE_LINES_H_
