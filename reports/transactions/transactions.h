// Checks of the transactions in our own histories.
//
// Every write says which version it replaced, so the order of all versions of a
// key is known, and nothing has to be guessed: time and memory grow with the
// number of reads and writes.
//
// A transaction with an unknown outcome counts as committed if another one saw
// one of its versions. The version that it replaced can be inferred if all
// other writes of that key are known.
#ifndef WR_REPORTS_TRANSACTIONS_TRANSACTIONS_H_
#define WR_REPORTS_TRANSACTIONS_TRANSACTIONS_H_

#include <optional>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/history/history.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {

// Violated if the history has an anomaly that `level` forbids. The summary says
// which levels hold. REQUIRES: history is sealed.
CheckResult CheckTransactions(const History& history, TxnLevel level);

// Transactions that read a whole set of numbers whose sum never changes must
// find that sum (Transaction::expected_sum).
CheckResult CheckSums(const History& history);

// Adds the results of the checks above and of CheckFencing, if the history has
// transactions. `level` is the promised level; with nullopt, no check fails.
void AddTransactionChecks(const History& history, std::optional<TxnLevel> level,
                          std::vector<CheckResult>* results);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_TRANSACTIONS_H_
