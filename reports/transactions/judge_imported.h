// Judges transactions that another tool recorded (import_txns.h).
//
// The check builds a graph that says which transaction must come before which.
// A cycle in it is an anomaly. For the graph, the order of each key's versions
// must be inferred:
//   - In list-append, a read shows all earlier versions, so the longest list
//     of a key gives their order.
//   - In rw-register, nil is the first version. If a transaction reads one
//     version and writes another, the written one is newer. Other writes are
//     ordered by real time, but only for the level strict serializable.
// If the graph does not decide a level, a search tries the remaining orders
// (serial_order.h). Lists need the search only if snapshot isolation is the
// strongest level that the graph leaves possible.
//
// The names of the anomalies, and the levels that they violate, follow Elle
// (Kingsbury and Alvaro, "Elle: inferring isolation anomalies from experimental
// observations", 2020).
#ifndef WR_REPORTS_TRANSACTIONS_JUDGE_IMPORTED_H_
#define WR_REPORTS_TRANSACTIONS_JUDGE_IMPORTED_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "reports/check/check_result.h"
#include "reports/transactions/import_txns.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {

// Returns InvalidArgument if a value was written twice to one key, because a
// read of that value could have seen either write. Also returns it if nil was
// written to a register, because nil is the initial value. `budget` limits
// the steps of each search for an order; 0 chooses it by the size of the
// history.
absl::StatusOr<CheckResult> CheckForeignTxns(const ForeignTxns& history,
                                             TxnLevel level,
                                             std::uint64_t budget = 0);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_JUDGE_IMPORTED_H_
