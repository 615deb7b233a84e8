// Proves that one key is linearizable, by the order that the implementation
// reports for its operations.
//
// Walks the reported order once: every answer must match the state, and no
// operation may be placed before one that returned before it was called.
// Success is a proof, even if the reported order is not trusted. Failure proves
// nothing, and the caller continues with the zone test. O(n log n), because of
// the sort.
#ifndef WR_REPORTS_CHECK_WITNESS_ORDER_H_
#define WR_REPORTS_CHECK_WITNESS_ORDER_H_

#include "reports/check/facts/index.h"

namespace wringer::reports {

enum class WitnessVerdict : std::uint8_t {
  kProof,    // the reported order is legal
  kRefuted,  // the reported order is complete, but not legal
  kMissing,  // a relevant operation has no reported position
};

// `ops` are the operations of one key that must be ordered; see linearizable.h.
WitnessVerdict CheckWitnessOrder(const HistoryIndex& index, OpSpan ops);

// A MULTI takes effect as a whole, and each of its commands sees the ones
// before it. Returns a read that did not see the last write of its own MULTI to
// the same key; kNoOp if there is none. Real time does not show this: all
// commands of a MULTI are called and answered together.
struct MissedOwnWrite {
  OpIndex read = kNoOp;
  OpIndex write = kNoOp;
};
MissedOwnWrite FindMissedOwnWrite(const History& history, OpSpan ops);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_WITNESS_ORDER_H_
