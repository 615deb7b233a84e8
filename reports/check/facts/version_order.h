// Decides which of two versions of a key is older, if that is certain: by real
// time, or else by the log positions that the store itself reports.
#ifndef WR_REPORTS_CHECK_FACTS_VERSION_ORDER_H_
#define WR_REPORTS_CHECK_FACTS_VERSION_ORDER_H_

#include <tuple>

#include "reports/history/history.h"

namespace wringer::reports {

// True if the version of write `x` is older than that of write `y`. Both wrote
// one key; kNoOp is the initial version. False if the order is not known.
inline bool IsOlderVersion(const History& history, OpIndex x, OpIndex y) {
  if (x == y || y == kNoOp) return false;
  if (x == kNoOp) return true;
  const Operation& a = history.op(x);
  const Operation& b = history.op(y);
  if (a.return_seq < b.call_seq) return true;
  if (b.return_seq < a.call_seq) return false;
  if (!a.log_position.present() || !b.log_position.present()) return false;
  return std::tie(a.log_position.index, a.log_position.index_in_entry) <
         std::tie(b.log_position.index, b.log_position.index_in_entry);
}

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_FACTS_VERSION_ORDER_H_
