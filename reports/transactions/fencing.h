// Checks that two clients never use a lock at the same time.
//
// A client that takes the lock gets a fencing token, greater than all earlier
// tokens. The protected resource is a key ".../guarded..." whose value is the
// token of its last writer. So the tokens of its versions must never decrease.
// Only versions that a transaction has read can be checked, because the history
// has no token for the others.
#ifndef WR_REPORTS_TRANSACTIONS_FENCING_H_
#define WR_REPORTS_TRANSACTIONS_FENCING_H_

#include "reports/check/check_result.h"
#include "reports/history/history.h"

namespace wringer::reports {

CheckResult CheckFencing(const History& history);

// False if the history has no key of a lock, so that there is nothing to check.
bool UsesLocks(const History& history);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_FENCING_H_
