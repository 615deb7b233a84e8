// Checks the transactions in histories that Wringer itself recorded.
//
// Every write records which version it replaced. So the order of all versions
// of a key is known and need not be inferred. Time and memory grow with the
// number of reads and writes.
//
// A transaction with an unknown outcome counts as committed if a successful
// transaction read or replaced one of its writes. Such a write does not record
// the version that it replaced. If a key has several of them, only real time
// orders them. Levels that ignore real time are checked without that order.
#ifndef WR_REPORTS_TRANSACTIONS_TRANSACTIONS_H_
#define WR_REPORTS_TRANSACTIONS_TRANSACTIONS_H_

#include <optional>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/history/history.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {

// The check fails if the history has an anomaly that `level` forbids. It gives
// one finding for each kind, the earliest first. If there is any anomaly, the
// summary names the strongest level that still holds.
// REQUIRES: history is sealed.
CheckResult CheckTransactions(const History& history, TxnLevel level);

// Returns a key that both a transaction and a plain operation use. The checks
// cannot judge such a key, because each sees only one kind of write.
std::optional<KeyId> FindSharedKey(const History& history);

// Some workloads keep the sum of a set of numbers constant. Checks that each
// transaction that reads all these numbers finds Transaction::expected_sum.
CheckResult CheckSums(const History& history);

// Adds the results of the checks above and of CheckFencing, if the history has
// transactions. `level` is the guaranteed level; with nullopt, no check fails
// the run. CheckSums and CheckFencing can fail it only if `level` is kSnapshot
// or stronger.
void AddTransactionChecks(const History& history, std::optional<TxnLevel> level,
                          std::vector<CheckResult>* results);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_TRANSACTIONS_H_
