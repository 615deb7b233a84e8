// Finds violations that need no search. An operation saw a state that no
// operation produced, or a state that was certainly replaced before the
// operation was called, or a string that lacks an already answered change.
//
// These are the most common violations, and the most expensive ones for a
// search, which must try every order of the pending operations. O(n log n),
// however many operations are pending at once. If nothing is found, the
// history may still be illegal.
#ifndef WR_REPORTS_CHECK_SEARCH_REFUTE_H_
#define WR_REPORTS_CHECK_SEARCH_REFUTE_H_

#include <vector>

#include "reports/check/search/model.h"
#include "reports/check/search/search.h"

namespace wringer::reports {

// Returns true if it finds such an operation, with the reason in `*result`.
// Returns false for models in which the result of a change depends on the old
// state (several registers). Strings are compared up to a limit of steps, which
// are added to `result->steps`.
bool Refute(const SequentialModel& model, const std::vector<SearchOp>& ops,
            const std::vector<StateId>& initial, SearchResult* result);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_REFUTE_H_
