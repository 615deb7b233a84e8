#include "reports/stats/availability.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "reports/history/exchanges.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

constexpr std::int64_t kMillisecond = 1000000;
constexpr std::int64_t kMinOutageThreshold = 50 * kMillisecond;
constexpr std::int64_t kMaxOutageThreshold = 1000 * kMillisecond;

// A median is used only if it has this many answers. With fewer, the fastest
// answer is used.
constexpr std::size_t kMinResponses = 8;
constexpr std::size_t kMinResponsesForFastest = 3;

std::int64_t MedianOf(std::vector<std::int64_t>* values) {
  if (values->empty()) return 0;
  const auto median =
      values->begin() + static_cast<std::ptrdiff_t>(values->size() / 2);
  std::nth_element(values->begin(), median, values->end());
  return *median;
}

// The union of `times`, as disjoint and sorted intervals.
std::vector<Interval> MergeIntervals(std::vector<Interval> times) {
  SortBy(times, &Interval::from_ns);
  std::vector<Interval> joined;
  for (const Interval& next : times) {
    if (!joined.empty() && next.from_ns <= joined.back().to_ns) {
      joined.back().to_ns = std::max(joined.back().to_ns, next.to_ns);
    } else {
      joined.push_back(next);
    }
  }
  return joined;
}

// The times in which calls may be slower than usual: from the start of the
// cluster or of a fault until the first answer after its end. A fault that is
// active from the first call to the end of the load is part of the usual
// conditions. `answers` are sorted times.
std::vector<Interval> FaultAffectedIntervals(
    const std::vector<FaultWindow>& faults,
    const std::vector<std::int64_t>& answers, const Interval& load) {
  const auto recovered = [&answers](std::int64_t ns) {
    const auto answer = absl::c_lower_bound(answers, ns);
    return answer == answers.end() ? kNeverNs : *answer - 1;
  };
  std::vector<Interval> times = {{load.from_ns, recovered(load.from_ns)},
                                 {load.to_ns, kNeverNs}};
  for (const FaultWindow& fault : faults) {
    if (fault.effective &&
        (fault.start_ns > load.from_ns || fault.stop_ns < load.to_ns)) {
      times.push_back({fault.start_ns, recovered(fault.stop_ns)});
    }
  }
  return MergeIntervals(std::move(times));
}

// See ServiceAvailability::outage_threshold().
std::int64_t OutageThresholdOf(const std::vector<ClientCall>& calls,
                               const std::vector<FaultWindow>& faults,
                               const Interval& load) {
  struct ClientLatencies {
    std::vector<std::int64_t> before_faults;
    std::size_t count = 0;
    std::int64_t fastest = kNeverNs;
    bool any_undisturbed = false;

    std::int64_t TypicalLatency() {
      if (before_faults.size() >= kMinResponses)
        return MedianOf(&before_faults);
      return any_undisturbed ? fastest : 0;
    }
  };
  std::vector<std::int64_t> returns;
  for (const ClientCall& call : calls) {
    if (call.outcome == Outcome::kOk) returns.push_back(call.return_ns);
  }
  absl::c_sort(returns);
  const std::vector<Interval> disturbed =
      FaultAffectedIntervals(faults, returns, load);
  std::int64_t first_fault = kNeverNs;
  for (const FaultWindow& fault : faults) {
    if (fault.effective) first_fault = std::min(first_fault, fault.start_ns);
  }
  ClientLatencies all;
  std::map<std::uint32_t, ClientLatencies> by_client;
  for (const ClientCall& call : calls) {
    if (call.outcome != Outcome::kOk) continue;
    const std::int64_t latency = call.return_ns - call.call_ns;
    for (ClientLatencies* answers : {&all, &by_client[call.client]}) {
      ++answers->count;
      answers->fastest = std::min(answers->fastest, latency);
      answers->any_undisturbed =
          answers->any_undisturbed ||
          !OverlapsAny(disturbed, {call.call_ns, call.return_ns});
      if (call.call_ns >= returns.front() && call.return_ns <= first_fault) {
        answers->before_faults.push_back(latency);
      }
    }
  }
  std::int64_t usual =
      all.count < kMinResponsesForFastest ? 0 : all.TypicalLatency();
  for (auto& [client, answers] : by_client) {
    if (answers.count < kMinResponsesForFastest) continue;
    usual = std::max(usual, answers.TypicalLatency());
  }
  return std::clamp(3 * std::min(usual, kMaxOutageThreshold),
                    kMinOutageThreshold, kMaxOutageThreshold);
}

// The longest time without a call in which clients still count as active. With
// random pauses, ten times the median gap is rare. `calls` is sorted.
std::int64_t MaxPauseOf(const std::vector<ClientCall>& calls) {
  std::vector<std::int64_t> gaps;
  for (std::size_t i = 1; i < calls.size(); ++i) {
    gaps.push_back(calls[i].call_ns - calls[i - 1].call_ns);
  }
  return gaps.size() < kMinResponses ? 0 : 10 * MedianOf(&gaps);
}

// The share of `interval` that is left without `unserved` ns.
std::uint32_t ServedPpm(const Interval& interval, std::int64_t unserved) {
  if (interval.length() <= 0) return 1000000u;
  // In microseconds, so that the product fits 64 bits.
  const std::int64_t length =
      std::max<std::int64_t>(1, interval.length() / 1000);
  const std::int64_t served =
      std::max<std::int64_t>(0, length - unserved / 1000);
  return static_cast<std::uint32_t>(served * 1000000 / length);
}

}  // namespace

bool OverlapsAny(const std::vector<Interval>& times, const Interval& interval) {
  const auto at = absl::c_partition_point(
      times, [&](const Interval& t) { return t.to_ns < interval.from_ns; });
  return at != times.end() && at->from_ns < interval.to_ns;
}

std::uint32_t Tally::OkPerMillion() const {
  return all == 0 ? 1000000u : static_cast<std::uint32_t>(ok * 1000000 / all);
}

ServiceAvailability::ServiceAvailability(std::vector<ClientCall> calls,
                                         const LoadSpan& load,
                                         const std::vector<FaultWindow>& faults)
    : calls_(std::move(calls)),
      outage_threshold_(kMinOutageThreshold),
      timeout_ns_(load.timeout_ns) {
  SortBy(calls_, [](const ClientCall& call) {
    return std::tuple(call.call_ns, call.return_ns, call.outcome);
  });
  if (calls_.empty()) return;
  load_interval_ = {calls_.front().call_ns, load.to};
  if (load.to == kNeverNs) {
    load_interval_.to_ns = calls_.back().call_ns;
    for (const ClientCall& call : calls_) {
      if (call.return_ns == kNeverNs) continue;
      load_interval_.to_ns = std::max(load_interval_.to_ns, call.return_ns);
    }
  }
  outage_threshold_ = OutageThresholdOf(calls_, faults, load_interval_);
  ok_prefix_sums_.reserve(calls_.size() + 1);
  ok_prefix_sums_.push_back(0);
  for (const ClientCall& call : calls_) {
    ok_prefix_sums_.push_back(ok_prefix_sums_.back() + IsServed(call));
  }
  FindOutages(calls_);
  FindDowntime({});
  FindUnservedClients();
}

bool ServiceAvailability::IsServed(const ClientCall& call) const {
  return call.outcome == Outcome::kOk &&
         call.return_ns - call.call_ns <= timeout_ns_;
}

// The downtime of an outage lasts from its first unserved call to its last.
void ServiceAvailability::FindDowntime(std::vector<Interval> unserved) {
  for (const ClientCall& call : calls_) {
    if (!IsServed(call)) unserved.push_back({call.call_ns, call.return_ns});
  }
  unserved = MergeIntervals(std::move(unserved));
  downtime_ = {};
  for (const Interval& outage : outages_.all) {
    const auto first = absl::c_partition_point(
        unserved, [&](const Interval& t) { return t.to_ns <= outage.from_ns; });
    const auto end = absl::c_partition_point(
        unserved, [&](const Interval& t) { return t.from_ns < outage.to_ns; });
    if (first >= end) continue;
    downtime_.Append({std::max(outage.from_ns, first->from_ns),
                      std::min(outage.to_ns, (end - 1)->to_ns)});
  }
}

// A client is unserved from a bad call until its last bad call has returned.
// With an open pace, it may begin a good call earlier, which ends that time.
void ServiceAvailability::FindUnservedClients() {
  std::map<std::uint32_t, std::optional<Interval>> unserved;  // by client
  std::map<std::int64_t, std::int64_t> changes;               // by time
  const auto end = [&](std::optional<Interval>& time, std::int64_t latest) {
    if (!time) return;
    ++changes[time->from_ns];
    --changes[std::min(time->to_ns, latest)];
    time.reset();
  };
  for (const ClientCall& call : calls_) {
    std::optional<Interval>& time = unserved[call.client];
    if (IsServed(call)) {
      end(time, call.call_ns);
      continue;
    }
    if (!time) time = {call.call_ns, call.return_ns};
    time->to_ns = std::max(time->to_ns, call.return_ns);
  }
  for (auto& [client, time] : unserved) end(time, load_interval_.to_ns);
  client_count_ = std::ssize(unserved);
  Step step;
  for (const auto& [ns, change] : changes) {
    step = {ns, step.unserved_clients + change,
            step.unserved_ns_before + step.unserved_clients * (ns - step.ns)};
    unserved_steps_.push_back(step);
  }
}

std::int64_t ServiceAvailability::ClientUnservedUntil(std::int64_t ns) const {
  const auto next = absl::c_partition_point(
      unserved_steps_, [ns](const Step& step) { return step.ns < ns; });
  if (next == unserved_steps_.begin()) return 0;
  const Step& step = *(next - 1);
  return (step.unserved_ns_before + step.unserved_clients * (ns - step.ns)) /
         client_count_;
}

void ServiceAvailability::AddOutagesOf(const ServiceAvailability& reads) {
  std::vector<ClientCall> waits;
  std::vector<Interval> blocked;  // clients waited for unserved reads
  for (const Interval& outage : reads.outages()) {
    const std::int64_t from = std::max(outage.from_ns, load_interval_.from_ns);
    const std::int64_t to = std::min(outage.to_ns, load_interval_.to_ns);
    const std::int64_t known = outages_.LengthIn({from, to});
    if (to - from - known <= outage_threshold_) continue;
    // Ignore writes that succeeded in the last `outage_threshold_` of the
    // outage: after a recovery, a write may be answered before the first read.
    const std::int64_t until = to - outage_threshold_;
    auto call = absl::c_partition_point(
        calls_, [from](const ClientCall& one) { return one.call_ns < from; });
    bool answered = false;
    bool served = false;
    for (; call != calls_.end() && call->call_ns < until; ++call) {
      answered |= call->outcome == Outcome::kOk && call->return_ns < until;
      served |= IsServed(*call);
    }
    if (answered) continue;
    const auto down = absl::c_partition_point(
        reads.downtime_.all,
        [&](const Interval& t) { return t.from_ns < outage.from_ns; });
    if (!served && down != reads.downtime_.all.end() && down->from_ns < to)
      blocked.push_back(*down);
    // The wait ends with the outage of reads if the next write is served.
    const bool resumes = call != calls_.end() && call->call_ns >= to &&
                         call->outcome == Outcome::kOk &&
                         call->return_ns - call->call_ns <= outage_threshold_;
    waits.push_back({from, to, resumes ? Outcome::kOk : Outcome::kUnknown});
  }
  if (waits.empty()) return;
  waits.insert(waits.end(), calls_.begin(), calls_.end());
  SortBy(waits, &ClientCall::call_ns);
  outages_ = {};
  FindOutages(waits);
  FindDowntime(std::move(blocked));
}

// Takes the intervals in which at least one client waited, and splits them at
// each successful answer. A wait longer than `outage_threshold_` is an outage.
// After a failed call, the wait continues if a client calls again within its
// usual pause.
void ServiceAvailability::FindOutages(const std::vector<ClientCall>& calls) {
  std::vector<std::int64_t> answers;
  for (const ClientCall& call : calls) {
    const bool ok = call.outcome == Outcome::kOk;
    if (ok && call.return_ns < load_interval_.to_ns)
      answers.push_back(call.return_ns);
  }
  absl::c_sort(answers);
  const std::int64_t pause = std::max(outage_threshold_, MaxPauseOf(calls));
  std::optional<Interval> wait;
  const auto add = [&](std::int64_t from, std::int64_t to) {
    if (wait && from - wait->to_ns <= pause) {
      wait->to_ns = to;
      return;
    }
    if (wait) RecordWait(*wait);
    wait = {from, to};
  };
  const auto end_of = [this](const ClientCall& call) {
    return std::min(call.return_ns, load_interval_.to_ns);
  };
  auto answer = answers.begin();
  for (std::size_t i = 0; i < calls.size();) {
    std::int64_t since = calls[i].call_ns;
    std::int64_t until = end_of(calls[i]);
    while (++i < calls.size() && calls[i].call_ns <= until) {
      until = std::max(until, end_of(calls[i]));
    }
    while (answer != answers.end() && *answer < since) ++answer;
    for (; answer != answers.end() && *answer <= until; ++answer) {
      add(since, *answer);
      RecordWait(*wait);
      wait.reset();
      since = *answer;
    }
    if (since < until) add(since, until);
  }
  if (wait) RecordWait(*wait);
}

void ServiceAvailability::RecordWait(const Interval& wait) {
  if (wait.length() > longest_wait_.length()) longest_wait_ = wait;
  if (wait.length() > outage_threshold_) outages_.Append(wait);
}

void ServiceAvailability::Periods::Append(const Interval& time) {
  prefix_sums.push_back(all.empty() ? 0
                                    : prefix_sums.back() + all.back().length());
  all.push_back(time);
}

std::int64_t ServiceAvailability::Periods::LengthBefore(std::int64_t ns) const {
  const auto next = absl::c_partition_point(
      all, [ns](const Interval& one) { return one.from_ns < ns; });
  if (next == all.begin()) return 0;
  const auto last = static_cast<std::size_t>(next - all.begin()) - 1;
  return prefix_sums[last] + std::min(ns, all[last].to_ns) - all[last].from_ns;
}

Tally ServiceAvailability::CountCalls(const Interval& interval) const {
  const auto place = [this](std::int64_t ns) {
    const auto at = absl::c_partition_point(
        calls_, [ns](const ClientCall& call) { return call.call_ns < ns; });
    return static_cast<std::size_t>(at - calls_.begin());
  };
  const std::size_t from = place(interval.from_ns);
  const std::size_t to = std::max(from, place(interval.to_ns));
  if (calls_.empty()) return {};
  return {.ok = ok_prefix_sums_[to] - ok_prefix_sums_[from], .all = to - from};
}

Tally ServiceAvailability::CountPendingCalls(const Interval& interval) const {
  Tally tally;
  for (const ClientCall& call : calls_) {
    if (call.call_ns >= interval.to_ns) break;
    if (call.return_ns < interval.from_ns) continue;
    ++tally.all;
    tally.ok += call.outcome == Outcome::kOk && call.return_ns < interval.to_ns;
  }
  return tally;
}

std::uint32_t ServiceAvailability::TimeServedPpm(
    const Interval& interval) const {
  return ServedPpm(interval, downtime_.LengthIn(interval));
}

std::optional<std::uint32_t> ServiceAvailability::AvailabilityPpm(
    const Interval& interval, bool by_client) const {
  const Tally calls = CountCalls(interval);
  std::uint32_t time = TimeServedPpm(interval);
  if (by_client) {
    const std::int64_t unserved = ClientUnservedUntil(interval.to_ns) -
                                  ClientUnservedUntil(interval.from_ns);
    time = std::min(time, ServedPpm(interval, unserved));
  }
  if (calls.all == 0 && time == 1000000u) return std::nullopt;
  return std::min(time, calls.OkPerMillion());
}

// Only a few windows need testing: the worst one begins or ends at the edge of
// downtime, of a client's wait, of a series of failed operations, of a fault,
// or of the load.
std::optional<ServiceAvailability::Window> ServiceAvailability::WorstWindow(
    std::int64_t length, const std::vector<Interval>& without,
    bool by_client) const {
  std::optional<Window> worst;
  length = std::min(length, load_interval_.length());
  const auto look = [&](std::int64_t from) {
    from =
        std::clamp(from, load_interval_.from_ns, load_interval_.to_ns - length);
    const Interval window{from, from + length};
    if (OverlapsAny(without, window)) return;
    const std::optional<std::uint32_t> available =
        AvailabilityPpm(window, by_client);
    if (available && (!worst || *available < worst->availability_ppm)) {
      worst = {from, *available};
    }
  };
  const auto look_around = [&](std::int64_t from, std::int64_t to) {
    look(from);
    look(to - length);
  };
  look_around(load_interval_.from_ns, load_interval_.to_ns);
  for (const Interval& time : without) {
    look_around(std::min(time.to_ns, load_interval_.to_ns) + 1, time.from_ns);
  }
  for (const Interval& down : downtime_.all) {
    look_around(down.from_ns, down.to_ns);
  }
  for (const Step& step : unserved_steps_) look_around(step.ns, step.ns);
  for (std::size_t i = 0; i < calls_.size(); ++i) {
    const auto failed = [this](std::size_t at) {
      return at < calls_.size() && !IsServed(calls_[at]);
    };
    if (!failed(i)) continue;
    if (i == 0 || !failed(i - 1)) look(calls_[i].call_ns);
    if (!failed(i + 1)) look(calls_[i].call_ns + 1 - length);
  }
  return worst;
}

std::vector<StreamAvailability> MeasureAvailability(
    const History& history, const LoadSpan& load,
    const GroupOfKeyFn& group_of) {
  // The key is (group, is read), so the writes of a group come first.
  std::map<std::pair<std::uint32_t, bool>, std::vector<ClientCall>> calls;
  for (const Operation& op : history.ops()) {
    if (!load.Contains(op.call_ns)) continue;
    const std::uint32_t group = group_of ? group_of(op.key, op.call_ns) : 0;
    calls[{group, IsRead(op)}].push_back(
        {op.call_ns, op.return_ns, op.outcome, op.client});
  }
  for (const Scan& scan : history.scans()) {
    if (!load.Contains(scan.call_ns)) continue;
    calls[{0, true}].push_back(
        {scan.call_ns, scan.return_ns, scan.outcome, scan.client});
  }
  for (const Transaction& txn : history.transactions()) {
    if (!load.Contains(txn.call_ns)) continue;
    calls[{0, txn.ReadsOnly()}].push_back(
        {txn.call_ns, txn.return_ns, txn.outcome, txn.client});
  }
  for (const Exchange& call : history.exchanges()) {
    if (!load.Contains(call.call_ns)) continue;
    const Outcome outcome =
        WasServed(history, call) ? Outcome::kOk : call.outcome;
    calls[{0, call.ReadsOnly()}].push_back(
        {call.call_ns, call.return_ns, outcome, call.client});
  }
  std::vector<StreamAvailability> streams;
  for (auto& [stream, its_calls] : calls) {
    streams.push_back({.group = stream.first,
                       .is_read_stream = stream.second,
                       .service = ServiceAvailability(std::move(its_calls),
                                                      load, history.faults())});
  }
  for (std::size_t i = 1; i < streams.size(); ++i) {
    if (streams[i - 1].group != streams[i].group) continue;
    streams[i - 1].service.AddOutagesOf(streams[i].service);
  }
  return streams;
}

std::vector<Interval> FaultIntervals(const History& history) {
  std::vector<Interval> times;
  for (const FaultWindow& fault : history.faults()) {
    if (fault.effective) times.push_back({fault.start_ns, fault.stop_ns});
  }
  return MergeIntervals(std::move(times));
}

void Latency::Add(const ClientCall& call, std::int64_t end_ns) {
  const std::int64_t to = call.return_ns == kNeverNs ? end_ns : call.return_ns;
  if (to == kNeverNs) return;
  all_.Add(to - call.call_ns);
  if (call.outcome == Outcome::kOk) ok_.Add(to - call.call_ns);
}

std::int64_t Latency::Quantile(std::uint32_t per_million) const {
  return std::max(ok_.Quantile(per_million), all_.Quantile(per_million));
}

Latency MeasureLatency(const History& history, bool outside_faults,
                       const LoadSpan& load, std::int64_t timeout_ns) {
  constexpr std::int64_t kDayNs = 86'400'000'000'000;
  const std::vector<Interval> faults =
      outside_faults ? FaultIntervals(history) : std::vector<Interval>{};
  Latency latency;
  const auto add = [&](const auto& calls) {
    for (const auto& call : calls) {
      const std::int64_t to = std::min(call.return_ns, kNeverNs - 1) + 1;
      if (load.Contains(call.call_ns) &&
          !OverlapsAny(faults, {call.call_ns, to})) {
        const bool gave_up = call.outcome != Outcome::kOk &&
                             call.return_ns < load.to &&
                             call.return_ns - call.call_ns >= timeout_ns;
        latency.Add(
            {call.call_ns, gave_up ? call.call_ns + kDayNs : call.return_ns,
             call.outcome},
            load.to);
      }
    }
  };
  add(history.ops());
  add(history.scans());
  add(history.transactions());
  add(history.exchanges());
  return latency;
}

}  // namespace wringer::reports
