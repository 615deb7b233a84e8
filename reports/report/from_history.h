// Fills those parts of a report that come directly from the history:
// operations, the roles of the nodes, and latency and throughput over time.
#ifndef WR_REPORTS_REPORT_FROM_HISTORY_H_
#define WR_REPORTS_REPORT_FROM_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "reports/history/history.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

// Fills nodes, keys, operations, call_texts, roles and buckets. REQUIRES:
// `end_ns` and `clients` are set; the history is sealed.
void FillFromHistory(const History& history, RunReport* report);

// Fills load_bucket_ns, load_buckets and leaders. REQUIRES: `load_to_ns` is
// set.
void FillLoad(const History& history, RunReport* report);

// REQUIRES: `checks` are results for `history`.
ReportResults ReportResultsOf(const History& history,
                              std::vector<CheckResult> checks);

struct Buckets {
  std::int64_t bucket_ns = 0;
  std::vector<ReportBucket> list;
};
// Divides the time from 0 to `end_ns` into `count` intervals. An operation
// counts in the interval in which it is answered, so that an outage is visible.
// Ignores clients above `last_client`, because the simulator uses these for its
// final check of the data.
Buckets BucketsOf(const History& history, std::int64_t end_ns,
                  std::size_t count, std::uint32_t last_client);

// Returns the leaders up to `end_ns`, sorted by group and time. A node stops
// counting as leader when it is paused, or when the leader of a later term
// begins. Ignores the nodes of the config service.
std::vector<ReportLeader> LeadersOf(const History& history,
                                    std::int64_t end_ns);

// The index of a node in `report.nodes`; kNoIndex if it is not there.
std::int32_t IndexOfNode(const RunReport& report, Slice name);

// The index of an operation, scan or transaction in `report.operations`;
// kNoIndex if it is not there.
std::int32_t IndexOfOperation(const RunReport& report, Tag op_id);

}  // namespace wringer::reports

#endif  // WR_REPORTS_REPORT_FROM_HISTORY_H_
