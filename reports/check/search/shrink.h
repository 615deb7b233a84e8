// Reduces an illegal history to a few operations. A history is illegal if no
// order of its operations explains some response, the "failing return". Every
// step is sound: if the operations that are left are illegal, so is the whole
// history.
//
// These steps are sound:
// - Drop the operations that were called after the failing return.
// - Make the operations that are pending at that return optional.
// - Replace early operations by the states that their writes may have left.
// - Drop pure (read-only) operations.
// - Drop all writes and reads of a value on which nothing else depends.
// These are not sound, so they are not used: dropping a write without its
// reads, widening intervals, treating an unknown operation as failed.
//
// The states left by early operations are computed from writes only, because
// the results of reads may be wrong. The failing operation is never removed.
#ifndef WR_REPORTS_CHECK_SEARCH_SHRINK_H_
#define WR_REPORTS_CHECK_SEARCH_SHRINK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "reports/check/search/search.h"

namespace wringer::reports {

struct Counterexample {
  std::vector<SearchOp> ops{};            // in order of call
  std::vector<StateId> initial_states{};  // possible states before `ops`
  bool prefix_removed = false;  // `initial_states` replaces early operations
  // The `source` of the removed operations that wrote a state in
  // `initial_states`. Holds only the latest two.
  std::vector<std::uint32_t> initial_writers{};
  SearchResult failure;  // the search result for `ops`
};

// The budget for explaining a failure: as many steps as `found` took, but at
// least 100,000 and at most 4 million.
SearchBudget BudgetToExplain(const SearchResult& found);

// REQUIRES: `failure` is the kIllegal result of Search for `ops` and `initial`.
Counterexample ShrinkFailure(SequentialModel* model,
                             const std::vector<SearchOp>& ops,
                             const std::vector<StateId>& initial,
                             const SearchResult& failure,
                             const SearchBudget& budget);

// Returns "a or b or c", for explanations. A long list is truncated.
std::string StatesText(const SequentialModel& model,
                       const std::vector<StateId>& states);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_SHRINK_H_
