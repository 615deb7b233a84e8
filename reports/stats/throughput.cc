#include "reports/stats/throughput.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace wringer::reports {
namespace {

// How much of `window` the disjoint, sorted `times` cover.
std::int64_t Overlap(const std::vector<Interval>& times,
                     const Interval& window) {
  auto at = absl::c_partition_point(
      times, [&](const Interval& t) { return t.to_ns < window.from_ns; });
  std::int64_t sum = 0;
  for (; at != times.end() && at->from_ns < window.to_ns; ++at) {
    sum += std::min(at->to_ns, window.to_ns) -
           std::max(at->from_ns, window.from_ns);
  }
  return sum;
}

}  // namespace

std::optional<Throughput> WorstThroughput(const History& history,
                                          std::int64_t length_ns,
                                          const LoadSpan& load,
                                          const std::vector<Interval>& without,
                                          const std::vector<Interval>& pauses) {
  constexpr std::int64_t kSecondNs = 1000000000;
  std::int64_t first = load.to;
  std::vector<std::int64_t> answers;
  const auto add = [&](const auto& call) {  // Operation, Scan or Transaction
    if (!load.Holds(call.call_ns)) return;
    first = std::min(first, call.call_ns);
    if (call.outcome == Outcome::kOk) answers.push_back(call.return_ns);
  };
  for (const Operation& op : history.ops()) add(op);
  for (const Scan& scan : history.scans()) add(scan);
  for (const Transaction& txn : history.transactions()) add(txn);
  absl::c_sort(answers);
  if (first == load.to) return std::nullopt;
  length_ns = std::min(length_ns, load.to - first);

  std::optional<Throughput> worst;
  const auto look = [&](std::int64_t from) {
    from = std::clamp(from, first, load.to - length_ns);
    const Interval window{from, from + length_ns};
    const std::int64_t asked = length_ns - Overlap(pauses, window);
    if (Touches(without, window) || 2 * asked < length_ns) return;
    const auto count = absl::c_lower_bound(answers, window.to_ns) -
                       absl::c_lower_bound(answers, window.from_ns);
    const auto rate = static_cast<std::uint64_t>(count * kSecondNs / asked);
    if (!worst || rate < worst->per_second) worst = {from, rate};
  };
  // The window with the fewest answers begins just after an answer, or touches
  // an edge of the load or of `without`.
  look(first);
  look(load.to - length_ns);
  for (const Interval& time : without) {
    look(std::min(time.to_ns, load.to) + 1);
    look(time.from_ns - length_ns);
  }
  for (const std::int64_t answer : answers) look(answer + 1);
  return worst;
}

}  // namespace wringer::reports
