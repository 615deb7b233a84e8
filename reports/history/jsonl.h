// The `wringer` history format: one JSON object per line.
// docs/reference/history-format.md is the reference.
//
// A history that is written and read again is equal to the first one. Writing
// it again gives the same bytes.
#ifndef WR_REPORTS_HISTORY_JSONL_H_
#define WR_REPORTS_HISTORY_JSONL_H_

#include <string>

#include "absl/status/statusor.h"
#include "reports/history/history.h"

namespace wringer::reports {

// Returns the whole file. REQUIRES: History::Seal() has been called.
std::string WriteJsonl(const History& history);

// Returns a sealed history, or InvalidArgument "line N: what is wrong".
absl::StatusOr<History> ReadJsonl(Slice text);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_JSONL_H_
