// Checks one key of a history by search. This is for histories that the zone
// test cannot decide: answers without tags, or ids that repeat.
#ifndef WR_REPORTS_CHECK_KEY_SEARCH_H_
#define WR_REPORTS_CHECK_KEY_SEARCH_H_

#include <memory>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/check/facts/index.h"
#include "reports/check/search/register_model.h"
#include "reports/check/search/search.h"

namespace wringer::reports {

struct KeySearchInput {
  std::unique_ptr<RegisterModel> model;
  std::vector<SearchOp> ops;  // source: index in the history
};

// Versions are identified by tag if every answer has one. Otherwise they are
// identified by the digest of the value, and all absent versions count as
// equal.
KeySearchInput BuildKeySearch(const HistoryIndex& index, OpSpan ops);

// Searches. If the key is not linearizable, reduces the counterexample and
// explains it in `*finding`.
SearchResult SearchKey(const HistoryIndex& index, KeyId key, OpSpan ops,
                       const SearchBudget& budget, Finding* finding);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_KEY_SEARCH_H_
