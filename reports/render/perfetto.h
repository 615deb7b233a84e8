// One run as a trace file for ui.perfetto.dev: search, zoom and SQL over
// operations, roles, faults and messages.
//
// The file is a sequence of TracePacket messages with TrackEvents, the format
// that Perfetto documents for synthetic traces. Its groups of tracks:
//   faults    one track for each fault that fired
//   nodes     the roles of each node, and its sent and received messages
//   clients   the operations of each client
//   load      throughput and latency as counters
#ifndef WR_REPORTS_RENDER_PERFETTO_H_
#define WR_REPORTS_RENDER_PERFETTO_H_

#include <string>

#include "reports/report/run_report.h"

namespace wringer::reports {

// REQUIRES: `report` also has the fields that are marked "only for the HTML
// page". The trace has only the messages of RunReport::scene.
std::string PerfettoTrace(const RunReport& report);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_PERFETTO_H_
