// Proves that one key is linearizable, using the order of operations that the
// database reports.
//
// The check walks the reported order once. Every response must match the state,
// and no operation may come before another one that returned before it was
// called. Success is a proof, even if the reported order is not trusted.
// Failure proves nothing, and the caller continues with the check in zones.h.
// The time is O(n log n), because of the sort.
#ifndef WR_REPORTS_CHECK_LOG_ORDER_H_
#define WR_REPORTS_CHECK_LOG_ORDER_H_

#include "reports/check/facts/index.h"

namespace wringer::reports {

enum class LogOrderVerdict : std::uint8_t {
  kLegal,            // the reported order is legal
  kIllegal,          // the reported order is complete, but not legal
  kPositionMissing,  // a relevant operation has no reported position
};

// `ops` are the operations of one key that must be ordered; see linearizable.h.
LogOrderVerdict CheckLogOrder(const HistoryIndex& index, OpSpan ops);

// A MULTI (a Redis transaction) takes effect as a whole, and each of its
// commands sees the earlier ones. FindMissedOwnWrite returns a read that did
// not see the last write of its own MULTI to the same key, or kNoOp. The order
// in real time cannot show this, because all commands of a MULTI are called and
// answered together.
struct MissedOwnWrite {
  OpIndex read = kNoOp;
  OpIndex write = kNoOp;
};
MissedOwnWrite FindMissedOwnWrite(const History& history, OpSpan ops);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_LOG_ORDER_H_
