#include "reports/compare/measure_history.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/check/facts/index.h"
#include "reports/check/staleness.h"
#include "reports/stats/availability.h"

namespace wringer::reports {
namespace {

constexpr std::int64_t kSecondNs = 1'000'000'000;
constexpr std::int64_t kOneMillion = 1'000'000;

// Latency percentiles in which all clients have the same weight. A closed-loop
// client that is 100 times faster makes 100 times as many calls, and would
// otherwise hide a slow client from the 99th percentile.
class ClientLatency {
 public:
  // A call that never returned has waited until `end_ns`.
  template <typename Op>
  void Add(const Op& op, std::int64_t end_ns) {
    const std::int64_t to = op.return_ns == kNeverNs ? end_ns : op.return_ns;
    all_[op.client].push_back(to - op.call_ns);
    if (op.outcome == Outcome::kOk) ok_[op.client].push_back(to - op.call_ns);
  }

  // Returns kNoValue if no call succeeded. The median is that of the successful
  // calls. In the tail, a timeout counts as slow, but a quick refusal does not
  // count as fast.
  std::int64_t Quantile(std::uint32_t per_million) const {
    if (ok_.empty()) return kNoValue;
    const std::int64_t of_successes = QuantileOf(ok_, per_million);
    return 2 * per_million <= kOneMillion
               ? of_successes
               : std::max(of_successes, QuantileOf(all_, per_million));
  }
  // Includes timeouts. All calls have the same weight, as Little's law needs.
  std::int64_t Mean() const {
    return ok_.empty() ? kNoValue : std::max(MeanOf(ok_), MeanOf(all_));
  }

 private:
  using ByClient = std::map<std::uint32_t, std::vector<std::int64_t>>;

  static std::int64_t MeanOf(const ByClient& clients) {
    __int128 sum = 0;
    std::int64_t count = 0;
    for (const auto& [client, latencies] : clients) {
      sum = absl::c_accumulate(latencies, sum);
      count += std::ssize(latencies);
    }
    return static_cast<std::int64_t>(sum / count);
  }

  static std::int64_t QuantileOf(const ByClient& clients,
                                 std::uint32_t per_million) {
    constexpr std::uint64_t kClientWeight = std::uint64_t{1} << 40;
    std::vector<std::pair<std::int64_t, std::uint64_t>> weighted;
    unsigned __int128 total = 0;
    for (const auto& [client, latencies] : clients) {
      const std::uint64_t weight = kClientWeight / latencies.size();
      for (const std::int64_t ns : latencies) weighted.emplace_back(ns, weight);
      total += weight * latencies.size();
    }
    absl::c_sort(weighted);
    unsigned __int128 sum = 0;
    for (const auto& [ns, weight] : weighted) {
      sum += weight;
      if (sum * kOneMillion >= total * per_million) return ns;
    }
    return weighted.back().first;
  }

  ByClient ok_;
  ByClient all_;
};

// The answers to one kind of operation: reads, writes or scans.
struct CallStatistics {
  ClientLatency latency;
  std::int64_t answers = 0;

  // `op` is an operation, a scan or a transaction.
  template <typename Op>
  void Add(const Op& op, const Interval& steady) {
    // Counting only the calls made in `steady` would lose one latency's worth.
    answers += op.outcome == Outcome::kOk && op.return_ns > steady.from_ns &&
               op.return_ns < steady.to_ns;
    if (op.call_ns >= steady.from_ns) latency.Add(op, steady.to_ns);
  }
};

// Sets `measure` to a quantile of `latency`, or to kNoValue if it is empty.
// Returns the new value.
std::int64_t SetLatencyQuantile(Measure measure, const ClientLatency& latency,
                                std::uint32_t per_million,
                                MeasuredValues* values) {
  return (*values)[std::size_t(measure)] = latency.Quantile(per_million);
}

void FillStaleness(const History& history, std::int64_t from_ns,
                   std::int64_t to_ns, MeasuredValues* values) {
  const auto writes = [to_ns](const Operation& op) {
    return op.Writes() && op.call_ns < to_ns;
  };
  // Without writes, no read can be stale.
  if (absl::c_none_of(history.ops(), writes)) return;
  const HistoryIndex index(history);
  std::int64_t reads = 0;
  std::int64_t stale = 0;
  std::int64_t oldest = 0;
  for (const ReadAge& age : MeasureAgesWithScans(index)) {
    const std::int64_t call =
        age.scan != nullptr ? age.scan->call_ns : history.op(age.read).call_ns;
    if (call < from_ns || call >= to_ns) continue;
    ++reads;
    stale += age.versions_behind > 0 || age.is_stale_in_log_order;
    oldest = std::max(oldest, age.ns);
  }
  // Round up, so that one stale read among millions is not 0.
  (*values)[std::size_t(Measure::kStaleReads)] =
      reads == 0 ? kNoValue : (stale * kOneMillion + reads - 1) / reads;
  (*values)[std::size_t(Measure::kStaleAge)] = reads == 0 ? kNoValue : oldest;
}

// The median latencies of the clients of each region. If a region tried to
// write and never succeeded, kSlowestRegion is at least the length of `load`.
void FillRegions(const History& history, const Interval& load,
                 std::int64_t steady_from_ns, std::size_t regions,
                 MeasuredValues* values) {
  constexpr std::size_t kMax = 3;
  ClientLatency latency[2][kMax];  // writes, reads
  bool wrote[kMax] = {};
  for (const Operation& op : history.ops()) {
    const bool counts =
        op.call_ns >= load.from_ns && op.call_ns < load.to_ns && op.client > 0;
    if (!counts || regions == 0 || regions > kMax) continue;
    const std::size_t region = (op.client - 1) % regions;
    wrote[region] |= !IsRead(op);
    if (op.call_ns < steady_from_ns) continue;
    latency[IsRead(op)][region].Add(op, load.to_ns);
  }
  std::int64_t slowest = kNoValue;
  for (std::size_t i = 0; i < kMax; ++i) {
    const auto fill = [&](Measure first, const ClientLatency& one) {
      return SetLatencyQuantile(Measure(std::size_t(first) + i), one, 500'000,
                                values);
    };
    const std::int64_t median = fill(Measure::kWriteRegion1, latency[0][i]);
    const bool unserved = wrote[i] && median == kNoValue;
    slowest = std::max(slowest, unserved ? load.length() : median);
    fill(Measure::kReadRegion1, latency[1][i]);
  }
  (*values)[std::size_t(Measure::kSlowestRegion)] = slowest;
}

// When the last group got its first leader; 0 if there is only one group.
std::int64_t TimeAllGroupsHadLeader(const History& history) {
  std::map<std::uint32_t, std::int64_t> first;  // by group
  std::int64_t last = 0;
  for (const GroupRole& role : history.group_roles()) {
    if (role.role != NodeEventKind::kLeader) continue;
    last = std::max(last, first.try_emplace(role.group, role.ns).first->second);
  }
  return last;
}

// Calls `note(call, reads)` for operations, transactions, exchanges and scans.
template <typename Note>
void ForEachCall(const History& history, Note note) {
  for (const Operation& op : history.ops()) note(op, IsRead(op));
  for (const auto& txn : history.transactions()) note(txn, txn.ReadsOnly());
  for (const auto& call : history.exchanges()) note(call, call.ReadsOnly());
  for (const Scan& scan : history.scans()) note(scan, true);
}

}  // namespace

std::int64_t EndOfResponses(const History& history, std::int64_t to_ns) {
  std::int64_t last = 0;
  ForEachCall(history, [&](const auto& call, bool) {
    if (call.call_ns < to_ns) last = std::max(last, call.return_ns);
  });
  return std::min(last, to_ns - 1) + 1;
}

ThroughputTimeline MeasureTimeline(const History& history, std::int64_t to_ns) {
  // Enough to show an election in a run of 10 s, and few enough to be smooth.
  constexpr std::int64_t kPeriods = 80;
  const std::int64_t period = std::max<std::int64_t>(1, to_ns / kPeriods);
  ThroughputTimeline timeline{.period_ns = period,
                              .reads = std::vector<std::int64_t>(kPeriods),
                              .writes = std::vector<std::int64_t>(kPeriods)};
  ForEachCall(history, [&](const auto& call, bool reads) {
    const std::int64_t index = call.return_ns / period;
    if (call.outcome == Outcome::kOk && call.call_ns >= 0 && index < kPeriods) {
      ++(reads ? timeline.reads : timeline.writes)[std::size_t(index)];
    }
  });
  for (auto* const counts : {&timeline.reads, &timeline.writes}) {
    for (std::int64_t& count : *counts) count = count * kSecondNs / period;
  }
  for (const FaultWindow& fault : history.faults()) {
    if (!fault.effective || fault.start_ns >= to_ns) continue;
    timeline.faults.push_back(
        {absl::StrCat(fault.kind, " ", fault.target),
         std::max<std::int64_t>(0, fault.start_ns),
         std::clamp<std::int64_t>(fault.stop_ns, 0, to_ns)});
  }
  return timeline;
}

Interval SteadyState(const History& history, const Interval& load) {
  std::int64_t call = load.to_ns;
  std::int64_t answer = load.to_ns;
  ForEachCall(history, [&](const auto& op, bool) {
    if (op.call_ns < load.from_ns) return;
    call = std::min(call, op.call_ns);
    if (op.outcome == Outcome::kOk) answer = std::min(answer, op.return_ns);
  });
  const std::int64_t serving =
      std::max(answer, TimeAllGroupsHadLeader(history));
  std::int64_t drained = serving;
  ForEachCall(history, [&](const auto& op, bool) {
    if (op.call_ns < load.from_ns || op.call_ns >= serving) return;
    drained = std::max(drained, op.return_ns);
  });
  const auto undisturbed = [&](std::int64_t until) {
    return until < load.to_ns && absl::c_none_of(
                                     history.faults(),
                                     [until](const FaultWindow& fault) {
                                       return fault.start_ns < until;
                                     });
  };
  if (undisturbed(drained) && drained - serving <= 2 * (load.to_ns - drained)) {
    return {drained, load.to_ns};
  }
  const bool soon = answer - call <= (load.to_ns - call) / 10;
  return {soon || undisturbed(answer) ? answer : call, load.to_ns};
}

void MeasureHistory(const History& history, std::int64_t from_ns,
                    std::int64_t to_ns, std::size_t regions,
                    MeasuredValues* values) {
  const Interval steady = SteadyState(history, {from_ns, to_ns});
  CallStatistics reads;
  CallStatistics writes;
  for (const Operation& op : history.ops()) {
    if (op.call_ns < from_ns || op.call_ns >= to_ns) continue;
    (IsRead(op) ? reads : writes).Add(op, steady);
  }
  for (const Transaction& txn : history.transactions()) {
    if (txn.call_ns < from_ns || txn.call_ns >= to_ns) continue;
    (txn.ReadsOnly() ? reads : writes).Add(txn, steady);
  }
  for (const Exchange& call : history.exchanges()) {
    if (call.call_ns < from_ns || call.call_ns >= to_ns) continue;
    (call.ReadsOnly() ? reads : writes).Add(call, steady);
  }
  CallStatistics scans;
  for (const Scan& scan : history.scans()) {
    if (scan.call_ns >= from_ns && scan.call_ns < to_ns)
      scans.Add(scan, steady);
  }
  SetLatencyQuantile(Measure::kWriteP50, writes.latency, 500'000, values);
  SetLatencyQuantile(Measure::kWriteP99, writes.latency, 990'000, values);
  SetLatencyQuantile(Measure::kWriteP999, writes.latency, 999'000, values);
  SetLatencyQuantile(Measure::kReadP50, reads.latency, 500'000, values);
  SetLatencyQuantile(Measure::kReadP99, reads.latency, 990'000, values);
  SetLatencyQuantile(Measure::kReadP999, reads.latency, 999'000, values);
  (*values)[std::size_t(Measure::kWriteMean)] = writes.latency.Mean();
  (*values)[std::size_t(Measure::kReadMean)] = reads.latency.Mean();
  SetLatencyQuantile(Measure::kScanP50, scans.latency, 500'000, values);
  SetLatencyQuantile(Measure::kScanP99, scans.latency, 990'000, values);
  const std::int64_t length = std::max<std::int64_t>(1, steady.length());
  (*values)[std::size_t(Measure::kThroughput)] =
      (reads.answers + writes.answers + scans.answers) * kSecondNs / length;
  FillRegions(history, {from_ns, to_ns}, steady.from_ns, regions, values);
  FillStaleness(history, steady.from_ns, to_ns, values);
}

}  // namespace wringer::reports
