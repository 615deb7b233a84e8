// The four session guarantees (Terry et al. 1994). Each client is one session:
//   read your writes     a read sees the session's last write or a newer one
//   monotonic reads      a read never sees an older version than earlier reads
//   monotonic writes     the writes of a session are seen in their order
//   writes follow reads  a session that sees a write also sees the versions
//                        that the writer had read before
// Versions are ordered by version_order.h; a read is reported only if the order
// is certain. A session whose operations overlap is checked for the first two
// guarantees only. Scans are checked for the same two, key by key. If a scan
// has no row for a key, the version that it saw is unknown, so later reads are
// not compared with it. A scan that only counts keys has no rows. It is judged
// by the log position at which each group reports that it has counted.
#ifndef WR_REPORTS_CHECK_SESSIONS_H_
#define WR_REPORTS_CHECK_SESSIONS_H_

#include <vector>

#include "reports/check/check_result.h"
#include "reports/check/facts/index.h"

namespace wringer::reports {

// Returns four results, in the order above.
std::vector<CheckResult> CheckSessions(const HistoryIndex& index);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SESSIONS_H_
