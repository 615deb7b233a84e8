// The table of a comparison, which the terminal, Markdown and the HTML page all
// show: one row for each check or measure, and one column for each design.
#ifndef WR_REPORTS_COMPARE_TABLE_H_
#define WR_REPORTS_COMPARE_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/compare/comparison.h"

namespace wringer::reports {

struct ComparisonEntry {
  enum class Sign : std::uint8_t { kNone, kHeld, kFailed, kUndecided };
  Sign sign = Sign::kNone;
  std::string text{};  // "1.3 ms", "guaranteed", "violated in 2 of 6"
};
struct ComparisonRow {
  std::string title;
  std::vector<ComparisonEntry> entries{};  // by cell
  std::optional<Measure> measure{};
  std::optional<std::size_t> guarantee{};  // index in Guarantees()
  // The order in which rows enter a short table. It has all rows of rank 0:
  // lost writes, failed checks, what the user has named, and the bottleneck.
  // Next come throughput and median latencies, and then the measures that
  // differ most. Unset: only the full table has the row.
  std::optional<std::size_t> rank{};
};

// All rows that have a value: first the checks, then the measures.
std::vector<ComparisonRow> FullTable(const Comparison& comparison);

// More rows than this are hard to take in at a glance.
inline constexpr std::size_t kShortTableRows = 13;
// The rows of rank 0, and then as many by rank as fit into `rows`. Keeps their
// order.
std::vector<ComparisonRow> ShortTable(std::vector<ComparisonRow> table,
                                      std::size_t rows = kShortTableRows);

// The measures for which at least one design has a value.
std::vector<Measure> MeasuresShown(const Comparison& comparison);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_TABLE_H_
