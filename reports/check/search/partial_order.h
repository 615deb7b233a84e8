// Orders the few operations of a violation up to the one that is impossible, so
// that a drawing can show how far a linearization gets, as Porcupine does.
#ifndef WR_REPORTS_CHECK_SEARCH_PARTIAL_ORDER_H_
#define WR_REPORTS_CHECK_SEARCH_PARTIAL_ORDER_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "reports/check/search/search.h"

namespace wringer::reports {

// Returns operations in a legal order, each with the state after it. The order
// has all that returned before the one with the source `failed` did, and leads
// to a state in which that one is impossible. It starts in the initial state,
// or in a state that one of `ops` needs. Empty if there are more than 32
// operations, or if a short search finds no such order.
std::vector<std::pair<SearchOp, StateId>> LegalOrderBefore(
    SequentialModel* model, const std::vector<SearchOp>& ops,
    std::uint32_t failed);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_PARTIAL_ORDER_H_
