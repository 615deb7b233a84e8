#include "reports/stats/throughput.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace wringer::reports {
namespace {

// Converts between the time of the run and a time that stands still during
// pauses.
class ActiveTime {
 public:
  explicit ActiveTime(const std::vector<Interval>& pauses) {
    std::int64_t paused = 0;
    for (const Interval& pause : pauses) {
      pauses_.push_back({pause, pause.from_ns - paused});
      paused += pause.length();
    }
  }

  bool IsPaused(std::int64_t run_ns) const {
    return FromRunTime(run_ns + 1) == FromRunTime(run_ns);
  }
  std::int64_t FromRunTime(std::int64_t run_ns) const {
    const auto next = absl::c_partition_point(
        pauses_, [&](const Pause& p) { return p.time.from_ns <= run_ns; });
    if (next == pauses_.begin()) return run_ns;
    return next[-1].active_ns +
           std::max<std::int64_t>(0, run_ns - next[-1].time.to_ns);
  }
  std::int64_t ToRunTime(std::int64_t active_ns) const {
    const auto next = absl::c_partition_point(
        pauses_, [&](const Pause& p) { return p.active_ns <= active_ns; });
    if (next == pauses_.begin()) return active_ns;
    return next[-1].time.to_ns + active_ns - next[-1].active_ns;
  }
  // True in the first tenth of the time before a pause.
  bool IsEarly(std::int64_t run_ns) const {
    const auto next = absl::c_partition_point(
        pauses_, [&](const Pause& p) { return p.time.from_ns <= run_ns; });
    if (next == pauses_.end()) return false;
    const std::int64_t begin =
        next == pauses_.begin() ? 0 : next[-1].time.to_ns;
    return run_ns - begin <= (next->time.from_ns - begin) / 10;
  }

 private:
  struct Pause {
    Interval time;
    std::int64_t active_ns;  // the active time during this pause
  };
  std::vector<Pause> pauses_;
};

// Returns the sorted active times of the answers that count. An answer in a
// pause counts only if it came at the usual speed. A slower one waited in a
// queue, and a load without pauses would not have left time for it.
std::vector<std::int64_t> CountedResponseTimes(
    const std::vector<Interval>& answered, const ActiveTime& active) {
  // Soon after a pause, the queues are still short.
  std::vector<std::int64_t> early;
  for (const Interval& call : answered) {
    if (active.IsEarly(call.from_ns)) early.push_back(call.length());
  }
  absl::c_sort(early);
  const std::int64_t usual =
      early.empty() ? 0 : 2 * early[early.size() * 9 / 10];
  std::vector<std::int64_t> answers;
  for (const Interval& call : answered) {
    if (active.IsPaused(call.to_ns) && call.length() > usual) continue;
    answers.push_back(active.FromRunTime(call.to_ns));
  }
  absl::c_sort(answers);
  return answers;
}

// How many of the sorted `times` lie in `window`, per second.
std::uint64_t RateOf(const std::vector<std::int64_t>& times,
                     const Interval& window) {
  constexpr std::int64_t kSecondNs = 1000000000;
  const auto count = absl::c_lower_bound(times, window.to_ns) -
                     absl::c_lower_bound(times, window.from_ns);
  return static_cast<std::uint64_t>(count * kSecondNs / window.length());
}

}  // namespace

std::optional<Throughput> WorstThroughput(const History& history,
                                          std::int64_t length_ns,
                                          const LoadSpan& load,
                                          const std::vector<Interval>& without,
                                          const std::vector<Interval>& pauses) {
  const ActiveTime active(pauses);
  std::vector<std::int64_t> calls;
  std::vector<Interval> answered;
  const auto add = [&](const auto& call) {  // Operation, Scan or Transaction
    if (!load.Contains(call.call_ns)) return;
    calls.push_back(active.FromRunTime(call.call_ns));
    if (call.outcome != Outcome::kOk) return;
    answered.push_back({call.call_ns, call.return_ns});
  };
  for (const Operation& op : history.ops()) add(op);
  for (const Scan& scan : history.scans()) add(scan);
  for (const Transaction& txn : history.transactions()) add(txn);
  for (const Exchange& call : history.exchanges()) add(call);
  absl::c_sort(calls);
  const std::vector<std::int64_t> answers =
      CountedResponseTimes(answered, active);
  const std::int64_t end = active.FromRunTime(load.to);
  if (calls.empty() || calls.front() == end) return std::nullopt;
  length_ns = std::min(length_ns, end - calls.front());

  std::optional<Throughput> worst;
  const auto judge = [&](const Interval& window) {
    const Interval in_run{active.ToRunTime(window.from_ns),
                          active.ToRunTime(window.to_ns - 1) + 1};
    if (OverlapsAny(without, in_run)) return;
    const std::uint64_t rate = RateOf(answers, window);
    if (worst && worst->per_second <= rate) return;
    worst = {in_run, rate, RateOf(calls, window)};
  };
  const auto look = [&](std::int64_t from) {
    from = std::clamp(from, calls.front(), end - length_ns);
    judge({from, from + length_ns});
  };
  // The window with the fewest answers begins just after an answer, or touches
  // an edge of the load or of `without`.
  look(calls.front());
  look(end - length_ns);
  for (const Interval& time : without) {
    look(active.FromRunTime(std::min(time.to_ns, load.to) + 1));
    look(active.FromRunTime(time.from_ns) - length_ns);
  }
  for (const std::int64_t answer : answers) look(answer + 1);
  // Pauses may leave less than a window of load between two faults.
  for (std::size_t i = 0; i <= without.size(); ++i) {
    const Interval gap{
        i == 0 ? 0 : std::min(without[i - 1].to_ns, load.to) + 1,
        i == without.size() ? load.to : std::min(without[i].from_ns, load.to)};
    const Interval rest{
        std::max(active.FromRunTime(gap.from_ns), calls.front()),
        active.FromRunTime(gap.to_ns)};
    const std::int64_t in_run =
        gap.to_ns - std::max(gap.from_ns, active.ToRunTime(calls.front()));
    if (in_run >= length_ns && rest.length() < length_ns &&
        2 * rest.length() >= length_ns) {
      judge(rest);
    }
  }
  return worst;
}

}  // namespace wringer::reports
