// Judges the exchanges and messages of a history: sets, counters, logs and the
// other data types that are recorded with their values.
#ifndef WR_REPORTS_EXCHANGES_CHECK_EXCHANGES_H_
#define WR_REPORTS_EXCHANGES_CHECK_EXCHANGES_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/history/model_verdict.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {

// Parses Requirements::isolation. Returns nothing if a level is unknown.
std::optional<std::vector<TxnLevel>> ParseIsolation(Slice names);

// Returns the checks of the wire protocol, of facts that nodes state in their
// logs, of each data type in the history, and of History::requirements. Empty
// if the history has no exchanges and no messages. Findings have `messages`
// instead of `ops`. REQUIRES: the history is sealed, and each exchange passes
// ExchangeFormatError. Only `model` can judge DataType::kApplication.
std::vector<CheckResult> CheckExchanges(
    const History& history, const std::optional<ModelVerdict>& model = {});

// Messages per operation and latencies, as names and texts. Empty unless the
// history has messages and a load.
std::vector<std::pair<std::string, std::string>> ExchangeStatistics(
    const History& history);

}  // namespace wringer::reports

#endif  // WR_REPORTS_EXCHANGES_CHECK_EXCHANGES_H_
