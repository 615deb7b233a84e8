// Checks durability: no acknowledged write is lost.
//
// A write W counts as lost only if one of these facts proves it. "Older
// version" means a version whose write had returned before W was called.
//   - At the end, an authoritative replica (history.h) holds an older version.
//     If the key has owners (KeyOwners), all of them must hold it instead.
//   - A compare-and-set, called after W returned, replaced an older version.
//   - Another acknowledged write of the key has the same log index as W, but a
//     later term.
//   - A read, called after W returned, saw an older version, and W was neither
//     seen later nor is in the final state. This counts only if the read
//     cannot have come from a lagging replica (see ShowsStoreState).
// So a loss can stay unnoticed if a later write replaces W before any read.
#ifndef WR_REPORTS_CHECK_LOST_ACKS_H_
#define WR_REPORTS_CHECK_LOST_ACKS_H_

#include "reports/check/check_result.h"
#include "reports/check/facts/index.h"

namespace wringer::reports {

// The final state is used only if the replicas had stopped changing, or if
// `may_stay_apart` is set and the key has no list of owners. With
// `weak_quorums`, quorum reads prove no loss.
CheckResult CheckLostAcks(const HistoryIndex& index, bool may_stay_apart,
                          bool weak_quorums);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_LOST_ACKS_H_
