// Checks convergence: after the last fault has ended, the replicas come to hold
// the same version of each key within the allowed time. Only the reachable
// replicas that must hold the key (FinalState::owners) are compared.
#ifndef WR_REPORTS_CHECK_CONVERGENCE_H_
#define WR_REPORTS_CHECK_CONVERGENCE_H_

#include "reports/check/check_result.h"
#include "reports/check/facts/index.h"

namespace wringer::reports {

CheckResult CheckConvergence(const HistoryIndex& index);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_CONVERGENCE_H_
