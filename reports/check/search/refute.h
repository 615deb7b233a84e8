// Finds violations that need no search. An operation saw one of these:
// - a state that no operation produced,
// - a state that was certainly replaced before the operation was called,
// - a string that lacks an already acknowledged write.
//
// These are the most common violations. They are also the most expensive ones
// for a search, which must try every order of the pending operations. For a
// register, this test takes O(n log n), however many operations are pending. If
// it finds nothing, the history may still be illegal.
#ifndef WR_REPORTS_CHECK_SEARCH_REFUTE_H_
#define WR_REPORTS_CHECK_SEARCH_REFUTE_H_

#include <vector>

#include "reports/check/search/model.h"
#include "reports/check/search/search.h"

namespace wringer::reports {

// Returns true if it finds such an operation, with the reason in `*result`.
// Returns false for models in which the result of a write depends on the old
// state (several registers). For strings, it gives up and returns false after
// about 4 million steps. Adds its steps to `result->steps`.
bool RefuteWithoutSearch(const SequentialModel& model,
                         const std::vector<SearchOp>& ops,
                         const std::vector<StateId>& initial,
                         SearchResult* result);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_REFUTE_H_
