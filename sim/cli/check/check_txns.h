// wringer check, for transactions that another tool recorded.
#ifndef WR_SIM_CLI_CHECK_CHECK_TXNS_H_
#define WR_SIM_CLI_CHECK_CHECK_TXNS_H_

#include <string>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "reports/check/check_result.h"
#include "reports/history/foreign.h"
#include "reports/transactions/levels.h"
#include "sim/cli/commands.h"

namespace wringer::cli {

// Guesses the transaction model of a Jepsen file: "list-append" or
// "rw-register". Returns "" if the file seems to have no transactions.
std::string GuessTxnModel(Slice text);
bool IsTxnModel(Slice model);

// REQUIRES: options.sort_by is empty, "lines" or "time".
reports::EventOrder EventOrderOf(const CheckOptionsCli& options);

// Parses options.isolation, which is strict-serializable if it is empty.
// options.order replaces the order of that level.
absl::StatusOr<reports::TxnLevel> TxnLevelOf(const CheckOptionsCli& options);

// REQUIRES: IsTxnModel(model). Returns InvalidArgument if the text is malformed
// or does not fit the model. For list-append and rw-register, also returns the
// errors of TxnLevelOf and CheckForeignTxns.
absl::StatusOr<reports::CheckResult> CheckTxnModel(
    const CheckOptionsCli& options, Slice model, Slice format, Slice text);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CHECK_CHECK_TXNS_H_
