// Sorts by a key, so that the caller need not write a comparison of two items.
#ifndef WR_REPORTS_HISTORY_SORT_BY_H_
#define WR_REPORTS_HISTORY_SORT_BY_H_

#include <functional>

#include "absl/algorithm/container.h"

namespace wringer::reports {

// `key` is a pointer to a member, or a function of an item. The sort is not
// stable.
template <typename Items, typename Key>
void SortBy(Items& items, Key key) {
  absl::c_sort(items, [&key](const auto& a, const auto& b) {
    return std::invoke(key, a) < std::invoke(key, b);
  });
}

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_SORT_BY_H_
