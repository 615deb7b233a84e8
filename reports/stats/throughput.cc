#include "reports/stats/throughput.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace wringer::reports {

std::optional<Throughput> WorstThroughput(
    const History& history, std::int64_t length_ns, const LoadSpan& load,
    const std::vector<Interval>& without) {
  constexpr std::int64_t kSecondNs = 1000000000;
  std::int64_t first = load.to;
  std::vector<std::int64_t> answers;
  const auto add = [&](const auto& call) {  // Operation or Scan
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
    if (Touches(without, window)) return;
    const auto count = absl::c_lower_bound(answers, window.to_ns) -
                       absl::c_lower_bound(answers, window.from_ns);
    const auto rate = static_cast<std::uint64_t>(count * kSecondNs / length_ns);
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
