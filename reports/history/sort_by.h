// Helpers for sorting, so that callers need not write a comparison.
#ifndef WR_REPORTS_HISTORY_SORT_BY_H_
#define WR_REPORTS_HISTORY_SORT_BY_H_

#include <algorithm>
#include <functional>

#include "absl/algorithm/container.h"

namespace wringer::reports {

// `key` is a pointer to a member, or a function of an item. The sort is not
// stable. It is fast if the items are already in order, which is common for
// the operations of a history.
template <typename Items, typename Key>
void SortBy(Items& items, Key key) {
  const auto less = [&key](const auto& a, const auto& b) {
    return std::invoke(key, a) < std::invoke(key, b);
  };
  if (!absl::c_is_sorted(items, less)) absl::c_sort(items, less);
}

// Like SortBy, but items with equal keys keep their order.
template <typename Items, typename Key>
void StableSortBy(Items& items, Key key) {
  absl::c_stable_sort(items, [&key](const auto& a, const auto& b) {
    return std::invoke(key, a) < std::invoke(key, b);
  });
}

// Sorts `items` and removes duplicates.
template <typename Items>
void SortUnique(Items& items) {
  absl::c_sort(items);
  items.erase(std::unique(items.begin(), items.end()), items.end());
}

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_SORT_BY_H_
