// Computes counts, sums, smallest and greatest values: from single keys, and by
// combining the results of several groups.
#ifndef WR_ENGINE_QUERY_TOTALS_H_
#define WR_ENGINE_QUERY_TOTALS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/query/condition.h"
#include "engine/query/number.h"
#include "engine/query/query.h"

namespace wringer::query {

struct Aggregate {
  // The value of `by` that all keys of this total share. Not set if they lack
  // the field, or if the query has no `by`.
  std::optional<std::string> group_by_value{};
  // How many items were counted. kCount: keys; kSum: values that are numbers;
  // kMin, kMax: values.
  std::uint64_t count = 0;
  std::uint64_t non_numeric_count = 0;  // kSum: non-numeric values, not added
  Number sum{};                         // kSum
  bool overflowed = false;              // kSum: a partial sum exceeded 64 bits
  std::string extreme{};                // kMin, kMax: the result, if count > 0
  bool operator==(const Aggregate&) const = default;
};

class Aggregator {
 public:
  // `select` must outlive the totals. Do not call Add if its verb is kScan.
  explicit Aggregator(const Selection& select) : select_(select) {}

  // Adds an item for which the condition holds, or the total of a group.
  void Add(const Item& item);
  void Add(const Aggregate& part);
  // True if `by` has more than kMaxRows different values, or if the totals
  // hold more than 4 MiB of values.
  bool exceeds_limits() const {
    return aggregates_.size() > kMaxRows || bytes_ > std::size_t{4} << 20;
  }
  // Sorted by the value of `by`; the total without a value comes first. If the
  // query has no `by`, there is exactly one.
  std::vector<Aggregate> Take();

 private:
  Aggregate& AggregateFor(std::optional<std::string> by);
  void SetExtreme(Slice value, Aggregate* total);

  const Selection& select_;
  std::size_t bytes_ = 0;  // size of all `by` values and extremes
  std::map<std::optional<std::string>, Aggregate> aggregates_;
};

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_TOTALS_H_
