// Judges transactions that another tool recorded (import_txns.h).
//
// The order of versions must be found out. In list-append, a read shows all
// versions before it: the longest list of a key has their order. In
// rw-register, a transaction that reads a version and writes another one
// replaced it, or something newer; and nothing comes before nil. Real time
// tells the order of other writes, which counts for strict serializability
// alone. So fewer anomalies can show.
//
// Names, and which levels they break, are those of Elle (Kingsbury and Alvaro,
// "Elle: inferring isolation anomalies from experimental observations", 2020).
#ifndef WR_REPORTS_TRANSACTIONS_JUDGE_IMPORTED_H_
#define WR_REPORTS_TRANSACTIONS_JUDGE_IMPORTED_H_

#include "absl/status/statusor.h"
#include "reports/check/check_result.h"
#include "reports/transactions/import_txns.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {

// InvalidArgument if a value was written twice to one key: then nobody can tell
// which of the two was read. The same holds for nil written to a register.
absl::StatusOr<CheckResult> CheckForeignTxns(const ForeignTxns& history,
                                             TxnLevel level);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_JUDGE_IMPORTED_H_
