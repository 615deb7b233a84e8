#include "sim/verdict/service_level.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/streams.h"
#include "sim/verdict/verdict.h"

namespace wringer::sim {
namespace {

using WorstLag = ServiceLevel::WorstLag;
using ExcludedCalls = ServiceLevel::ExcludedCalls;

void AddRuleResult(Rule rule, bool held, Verdict* verdict) {
  verdict->rules.push_back(
      {rule, held ? RuleStatus::kHeld : RuleStatus::kViolated});
}

// If there was nothing to measure, the limit is neither met nor violated.
void AddUnmeasured(Rule rule, UnmeasuredReason why, Verdict* verdict) {
  verdict->rules.push_back({rule, RuleStatus::kUndecided});
  verdict->service_level.unmeasured[rule] = why;
}

UnmeasuredReason WhyNoWindow(bool outside_faults, const RunResult& result) {
  const reports::LoadSpan load{.from = 0, .to = result.load_ended};
  const bool asked =
      outside_faults &&
      reports::MeasureLatency(result.history, outside_faults, load).count() > 0;
  return asked ? UnmeasuredReason::kNoWindow : UnmeasuredReason::kNoRequests;
}

struct Worst {
  reports::ServiceAvailability::Window window;
  const reports::StreamAvailability* stream = nullptr;
};

// Lets each fault of the load begin earlier, because the calls just before a
// fault are still in flight when it begins.
std::vector<reports::Interval> WithCallsInFlight(
    std::vector<reports::Interval> faults,
    const reports::ServiceAvailability& service) {
  Nanos previous_end = 0;
  for (reports::Interval& fault : faults) {
    if (fault.from_ns < service.load_interval().to_ns) {
      fault.from_ns =
          std::max(fault.from_ns - service.outage_threshold(), previous_end);
    }
    previous_end = fault.to_ns;
  }
  return faults;
}

// The availability over all the time between the faults.
std::optional<reports::ServiceAvailability::Window> FaultFreeAvailability(
    const reports::ServiceAvailability& service,
    const std::vector<reports::Interval>& faults) {
  const reports::Interval& load = service.load_interval();
  unsigned __int128 served = 0;
  std::uint64_t judged = 0;
  for (reports::Interval time : FaultFreeIntervals(faults, load.to_ns)) {
    time.from_ns = std::max(time.from_ns, load.from_ns);
    if (time.length() <= 0) continue;
    const auto share = service.AvailabilityPpm(time, /*by_client=*/false);
    if (!share) continue;
    served +=
        static_cast<unsigned __int128>(*share) * std::uint64_t(time.length());
    judged += std::uint64_t(time.length());
  }
  if (judged == 0) return std::nullopt;
  return reports::ServiceAvailability::Window{load.from_ns,
                                              std::uint32_t(served / judged)};
}

Worst FindWorstAvailability(const Streams& streams,
                            const AvailabilitySpec& spec,
                            const RunResult& result) {
  const auto faults = spec.outside_faults
                          ? reports::FaultIntervals(result.history)
                          : std::vector<reports::Interval>{};
  // After a fault, a single client may still wait for its timeout.
  const bool by_client = !spec.outside_faults;
  Worst worst;
  for (const reports::StreamAvailability& stream : streams.all()) {
    const auto without = WithCallsInFlight(faults, stream.service);
    const auto window =
        !spec.window && spec.outside_faults
            ? FaultFreeAvailability(stream.service, without)
            : stream.service.WorstWindow(spec.window.value_or(kNever), without,
                                         by_client);
    if (!window) continue;
    if (worst.stream != nullptr &&
        window->availability_ppm >= worst.window.availability_ppm) {
      continue;
    }
    worst = {*window, &stream};
  }
  return worst;
}

void JudgeAvailability(const AvailabilitySpec& spec, const RunResult& result,
                       const Streams& streams, Verdict* verdict) {
  const Worst worst = FindWorstAvailability(streams, spec, result);
  if (worst.stream == nullptr) {
    return AddUnmeasured(Rule::kExpectAvailability,
                         WhyNoWindow(spec.outside_faults, result), verdict);
  }
  verdict->service_level.worst_window = worst.window;
  verdict->service_level.worst_stream =
      std::size_t(worst.stream - streams.all().data());
  AddRuleResult(
      Rule::kExpectAvailability,
      worst.window.availability_ppm >= static_cast<std::uint32_t>(*spec.min),
      verdict);
}

void JudgeOutage(bool reads, Nanos limit, const RunResult& result,
                 const Streams& streams, Verdict* verdict) {
  const Rule rule = reads ? Rule::kExpectReadOutage : Rule::kExpectWriteOutage;
  const std::optional<LongestOutage> longest =
      LongestOutageOf(result, streams, reads);
  if (!longest)
    return AddUnmeasured(rule, UnmeasuredReason::kNoRequests, verdict);
  ServiceLevel& level = verdict->service_level;
  (reads ? level.read_outage : level.write_outage) = *longest;
  if (longest->time.length() > limit)
    return AddRuleResult(rule, false, verdict);
  if (longest->ongoing)
    return AddUnmeasured(rule, UnmeasuredReason::kOutageOngoing, verdict);
  if (longest->longest_blocked_time > limit)
    return AddUnmeasured(rule, UnmeasuredReason::kClientsBlocked, verdict);
  AddRuleResult(rule, true, verdict);
}

// The times of the calls of the load, by client. They end with the load at the
// latest, and include the nanosecond of the return.
std::map<std::uint32_t, std::vector<reports::Interval>> CallsByClient(
    const RunResult& result) {
  std::map<std::uint32_t, std::vector<reports::Interval>> times;
  const auto add = [&](const auto& calls) {
    for (const auto& call : calls) {
      if (call.call_ns < 0 || call.call_ns >= result.load_ended) continue;
      times[call.client].push_back(
          {call.call_ns, std::min(call.return_ns, result.load_ended - 1) + 1});
    }
  };
  add(result.history.ops());
  add(result.history.scans());
  add(result.history.transactions());
  add(result.history.exchanges());
  return times;
}

// From the first call of the load to the last return; empty without calls.
reports::Interval TimeOfCalls(const RunResult& result) {
  reports::Interval time{result.load_ended, 0};
  for (const auto& [client, calls] : CallsByClient(result)) {
    for (const reports::Interval& call : calls) {
      time = {std::min(time.from_ns, call.from_ns),
              std::max(time.to_ns, call.to_ns)};
    }
  }
  return time;
}

// How much of `time` lies in `parts`, which are sorted and disjoint.
Nanos OverlapDuration(const std::vector<reports::Interval>& parts,
                      const reports::Interval& time) {
  Nanos sum = 0;
  auto part = absl::c_partition_point(
      parts, [&](const auto& p) { return p.to_ns <= time.from_ns; });
  for (; part != parts.end() && part->from_ns < time.to_ns; ++part) {
    sum += std::min(time.to_ns, part->to_ns) -
           std::max(time.from_ns, part->from_ns);
  }
  return sum;
}

ExcludedCalls SlowCallsAtFaults(Nanos limit, const RunResult& result) {
  const auto faults = reports::FaultIntervals(result.history);
  const auto judged = FaultFreeIntervals(faults, result.load_ended);
  ExcludedCalls excluded_calls;
  Nanos waited = 0;
  Nanos all = 0;
  for (auto& [client, calls] : CallsByClient(result)) {
    std::ranges::sort(calls, {}, &reports::Interval::from_ns);
    all += OverlapDuration(judged, {0, result.load_ended});
    Nanos counted_to = 0;  // the calls of one client may overlap
    for (const reports::Interval& call : calls) {
      if (!reports::OverlapsAny(faults, call) ||
          OverlapDuration(judged, call) <= limit)
        continue;
      ++excluded_calls.calls;
      excluded_calls.longest = std::max(excluded_calls.longest, call.length());
      if (call.to_ns <= counted_to) continue;
      waited += OverlapDuration(
          judged, {std::max(call.from_ns, counted_to), call.to_ns});
      counted_to = call.to_ns;
    }
  }
  excluded_calls.dominates_wait_time = 2 * waited > all;
  return excluded_calls;
}

// True if calls took longer than `limit`, and no such call fits between two
// faults.
bool FaultsHideCallsOf(Nanos limit, const RunResult& result) {
  const reports::LoadSpan load{.from = 0, .to = result.load_ended};
  const Nanos first_call = TimeOfCalls(result).from_ns;
  const auto fits = [&](const reports::Interval& time) {
    return time.to_ns - std::max(time.from_ns, first_call) > limit;
  };
  return absl::c_none_of(FaultFreeIntervals(
                             reports::FaultIntervals(result.history), load.to),
                         fits) &&
         reports::MeasureLatency(result.history, /*outside_faults=*/false, load)
                 .max() > limit;
}

// The first figure that exceeds its limit.
std::optional<Nanos> LatencyAboveLimit(const reports::Latency& latency,
                                       const LatencySpec& spec) {
  for (const auto& [measured, limit] :
       {std::pair(latency.Quantile(500'000), spec.p50),
        std::pair(latency.Quantile(990'000), spec.p99),
        std::pair(latency.max(), spec.max)}) {
    if (limit && measured > *limit) return measured;
  }
  return std::nullopt;
}

void JudgeLatency(const Scenario& scenario, const RunResult& result,
                  Verdict* verdict) {
  constexpr Rule kRule = Rule::kExpectLatency;
  const LatencySpec& spec = scenario.expect.latency;
  const reports::LoadSpan load{.from = 0, .to = result.load_ended};
  const reports::Latency latency =
      reports::MeasureLatency(result.history, spec.outside_faults, load);
  if (latency.count() == 0) {
    return AddUnmeasured(kRule, UnmeasuredReason::kNoRequests, verdict);
  }
  ServiceLevel& level = verdict->service_level;
  level.p50 = latency.Quantile(500'000);
  level.p99 = latency.Quantile(990'000);
  level.max_latency = latency.max();
  level.latency_above_limit = LatencyAboveLimit(latency, spec);
  const reports::Latency upper_bound = reports::MeasureLatency(
      result.history, spec.outside_faults, load, scenario.workload.timeout);
  if (!level.latency_above_limit && LatencyAboveLimit(upper_bound, spec)) {
    return AddUnmeasured(kRule, UnmeasuredReason::kClientsGaveUp, verdict);
  }
  if (level.latency_above_limit || !spec.outside_faults)
    return AddRuleResult(kRule, !level.latency_above_limit, verdict);
  // The calls that touch no fault were fast enough. The others may make that
  // meaningless.
  const Nanos limit = *std::max({spec.p50, spec.p99, spec.max});
  if (FaultsHideCallsOf(limit, result)) {
    return AddUnmeasured(kRule, UnmeasuredReason::kSlowCallsOverlapFaults,
                         verdict);
  }
  level.excluded_calls = SlowCallsAtFaults(
      std::min({spec.p50.value_or(limit), spec.p99.value_or(limit),
                spec.max.value_or(limit)}),
      result);
  if (level.excluded_calls.dominates_wait_time) {
    return AddUnmeasured(kRule, UnmeasuredReason::kMostlyWaiting, verdict);
  }
  AddRuleResult(kRule, true, verdict);
}

// The load ends early if all planned operations have returned.
Nanos EndOfCalls(const WorkloadSpec& workload, const RunResult& result) {
  const std::uint64_t planned =
      workload.operations.value_or(workload.script.size());
  const bool all = planned > 0 && CountLoad(result).called() >= planned;
  return all ? TimeOfCalls(result).to_ns : result.load_ended;
}

// With `workload.operations`, the clients finish one by one, and the load
// falls. Returns when the first client finished. Returns `end` (EndOfCalls)
// instead if a later call failed, or took more than twice as long as 99 % of
// the earlier calls: then the cluster may be the reason for a low throughput.
Nanos EndOfFullLoad(const WorkloadSpec& workload, const RunResult& result,
                    const Streams& streams, Nanos end) {
  if (!workload.operations || end == result.load_ended) return end;
  Nanos first = end;
  for (const auto& [client, calls] : CallsByClient(result)) {
    first = std::min(
        first, std::ranges::max(calls, {}, &reports::Interval::to_ns).to_ns);
  }
  // A client that is much faster than the others must not end the judging.
  if (2 * first < end) return end;
  std::vector<Nanos> earlier;
  Nanos longest = 0;
  for (const reports::StreamAvailability& stream : streams.all()) {
    for (const StreamCall& call : CallsOf(result, streams, stream)) {
      if (call.time.to_ns < first) {
        earlier.push_back(call.time.length());
        continue;
      }
      if (!call.ok) return end;
      longest = std::max(longest, call.time.length());
    }
  }
  absl::c_sort(earlier);
  const bool usual =
      !earlier.empty() && longest <= 2 * earlier[earlier.size() * 99 / 100];
  return usual ? first : end;
}

// Clients start when the cluster is ready, and may run out of operations. They
// do not see an outage before or after that. So a fault there makes the run
// inconclusive, if an expectation covers the times of faults.
void JudgeUnseenFaults(const Scenario& scenario, const RunResult& result,
                       Verdict* verdict) {
  const ExpectSpec& expect = scenario.expect;
  const LatencySpec& latency = expect.latency;
  const bool matters =
      expect.write_outage || expect.read_outage ||
      (expect.availability.min && !expect.availability.outside_faults) ||
      (expect.throughput.min && !expect.throughput.outside_faults) ||
      ((latency.p50 || latency.p99 || latency.max) && !latency.outside_faults);
  if (!matters) return;
  const Nanos start = TimeOfCalls(result).from_ns;
  const Nanos end = EndOfCalls(scenario.workload, result);
  const std::vector<LedgerEntry>& faults = result.ledger.entries();
  const auto unseen = absl::c_find_if(faults, [&](const LedgerEntry& entry) {
    // A fault that is short compared with `start` did not delay the clients.
    const bool early = entry.ended_at <= start &&
                       4 * (entry.ended_at - entry.fired_at) > start;
    const bool late =
        entry.fired_at >= end && entry.fired_at < result.load_ended;
    return entry.verdict() == FaultVerdict::kEffective && (early || late);
  });
  if (unseen == faults.end()) return;
  verdict->service_level.call_interval = {start, end};
  verdict->rules.push_back(
      {Rule::kFaultsAreSeen, RuleStatus::kUndecided, {}, *unseen});
}

void JudgeThroughput(const Scenario& scenario, const RunResult& result,
                     const Streams& streams,
                     const std::vector<reports::Interval>& faults,
                     Verdict* verdict) {
  const ThroughputSpec& spec = scenario.expect.throughput;
  const Nanos end = EndOfCalls(scenario.workload, result);
  const Nanos full = EndOfFullLoad(scenario.workload, result, streams, end);
  const auto worst = reports::WorstThroughput(
      result.history, spec.window, {.from = 0, .to = full},
      spec.outside_faults ? faults : std::vector<reports::Interval>{},
      PlannedLoadOf(scenario.workload, result.load_ended).pauses);
  if (!worst) {
    return AddUnmeasured(Rule::kExpectThroughput,
                         WhyNoWindow(spec.outside_faults, result), verdict);
  }
  verdict->service_level.throughput = *worst;
  verdict->service_level.until_first_client_done = full < end;
  AddRuleResult(Rule::kExpectThroughput, worst->per_second >= *spec.min,
                verdict);
}

// A spell is a period in which a replica's lag exceeds the limit. The replica
// has not caught up if its lag only dips below the limit, as it does after each
// snapshot. So this joins two spells if the break between them is shorter than
// each of them, and shorter than a second.
std::vector<LagPeriod> MergeLagPeriods(const std::vector<LagPeriod>& periods) {
  std::vector<LagPeriod> joined;
  for (LagPeriod next : periods) {
    // A very short spell in between must not prevent the joining, so also look
    // at the spells before it.
    for (std::size_t i = joined.size(); i-- > 0;) {
      const LagPeriod& earlier = joined[i];
      const Nanos gap = next.first_sample_at - earlier.last_sample_at;
      if (gap >= std::min(kSecond, next.last_sample_at - next.first_sample_at))
        break;
      if (gap >= earlier.last_sample_at - earlier.first_sample_at) continue;
      next.first_sample_at = earlier.first_sample_at;
      for (; joined.size() > i; joined.pop_back()) {
        next.max_lag = std::max(next.max_lag, joined.back().max_lag);
      }
    }
    joined.push_back(next);
  }
  return joined;
}

WorstLag FindWorstLag(const RunResult& result,
                      const std::vector<reports::Interval>& judged) {
  WorstLag longest;
  for (const NodeCurve& curve : result.curves.nodes) {
    for (const LagPeriod& spell : MergeLagPeriods(curve.lag_periods)) {
      for (const reports::Interval& time : judged) {
        // Add 1, because a spell includes the time of its last sample.
        const reports::Interval both{
            std::max(spell.first_sample_at, time.from_ns),
            std::min(spell.last_sample_at + 1, time.to_ns)};
        if (both.length() <= longest.time.length()) continue;
        const auto begins_inside = [&](const LagPeriod& part) {
          return both.from_ns < part.first_sample_at &&
                 part.first_sample_at < both.to_ns;
        };
        longest = {curve.node, both, spell.max_lag,
                   absl::c_any_of(curve.lag_periods, begins_inside)};
      }
    }
  }
  return longest;
}

// Finds a spell whose `judged` parts together are longer than `catch_up`. The
// returned time has the length of these parts.
std::optional<WorstLag> InterruptedLagPeriod(
    const RunResult& result, const std::vector<reports::Interval>& judged,
    Nanos catch_up) {
  for (const NodeCurve& curve : result.curves.nodes) {
    for (const LagPeriod& spell : MergeLagPeriods(curve.lag_periods)) {
      const Nanos sum = OverlapDuration(
          judged, {spell.first_sample_at, spell.last_sample_at + 1});
      if (sum > catch_up)
        return WorstLag{curve.node,
                        {spell.first_sample_at, spell.first_sample_at + sum}};
    }
  }
  return std::nullopt;
}

void JudgeLag(const LagSpec& spec, const RunResult& result,
              const std::vector<reports::Interval>& faults, Verdict* verdict) {
  constexpr Rule kRule = Rule::kExpectLag;
  const std::vector<reports::Interval> judged = FaultFreeIntervals(
      spec.outside_faults ? faults : std::vector<reports::Interval>{},
      result.load_ended);
  const bool can_fail = std::any_of(
      judged.begin(), judged.end(),
      [&](const reports::Interval& t) { return t.length() > spec.catch_up; });
  if (!can_fail)
    return AddUnmeasured(kRule, UnmeasuredReason::kPeriodsTooShort, verdict);
  WorstLag& worst_lag = verdict->service_level.worst_lag;
  worst_lag = FindWorstLag(result, judged);
  if (worst_lag.time.length() > spec.catch_up)
    return AddRuleResult(kRule, false, verdict);
  if (worst_lag.time.length() == 0 && CountLoad(result).writes.ok == 0) {
    return AddUnmeasured(kRule, UnmeasuredReason::kNothingWritten, verdict);
  }
  if (const auto spell = InterruptedLagPeriod(result, judged, spec.catch_up)) {
    worst_lag = *spell;
    return AddUnmeasured(kRule, UnmeasuredReason::kLagSplitByFaults, verdict);
  }
  AddRuleResult(kRule, true, verdict);
}

void JudgeDisks(const Scenario& scenario, const RunResult& result,
                Verdict* verdict) {
  const std::uint64_t floor = *scenario.expect.disk_free;
  const std::uint64_t capacity = scenario.disk.capacity;
  std::uint64_t used = 0;
  NodeId fullest;
  for (const NodeCurve& curve : result.curves.nodes) {
    for (const std::uint64_t bytes : curve.disk_used) {
      if (bytes <= used) continue;
      used = bytes;
      fullest = curve.node;
    }
  }
  const std::uint64_t free = capacity - std::min(capacity, used);
  const auto share = static_cast<std::uint32_t>(free * 1'000'000 / capacity);
  verdict->service_level.fullest_node = fullest;
  verdict->service_level.free_space_ppm = share;
  AddRuleResult(Rule::kExpectSpace, share >= floor, verdict);
}

}  // namespace

std::vector<reports::Interval> FaultFreeIntervals(
    const std::vector<reports::Interval>& faults, Nanos load_ended) {
  std::vector<reports::Interval> times;
  Nanos from = 0;
  for (const reports::Interval& fault : faults) {
    const Nanos to = std::min(fault.from_ns, load_ended);
    if (from < to) times.push_back({from, to});
    from = std::max(from, fault.to_ns);
  }
  if (from < load_ended) times.push_back({from, load_ended});
  return times;
}

void JudgeServiceLevel(const Scenario& scenario, const RunResult& result,
                       Verdict* verdict) {
  const ExpectSpec& expect = scenario.expect;
  const std::vector<reports::Interval> faults =
      reports::FaultIntervals(result.history);
  JudgeUnseenFaults(scenario, result, verdict);
  if (expect.availability.min || expect.throughput.min || expect.write_outage ||
      expect.read_outage) {
    const Streams streams(result);
    if (expect.availability.min)
      JudgeAvailability(expect.availability, result, streams, verdict);
    if (expect.write_outage)
      JudgeOutage(/*reads=*/false, *expect.write_outage, result, streams,
                  verdict);
    if (expect.read_outage)
      JudgeOutage(/*reads=*/true, *expect.read_outage, result, streams,
                  verdict);
    if (expect.throughput.min)
      JudgeThroughput(scenario, result, streams, faults, verdict);
  }
  if (expect.lag.max) JudgeLag(expect.lag, result, faults, verdict);
  if (expect.disk_free) JudgeDisks(scenario, result, verdict);
  const LatencySpec& latency = expect.latency;
  if (latency.p50 || latency.p99 || latency.max)
    JudgeLatency(scenario, result, verdict);
}

}  // namespace wringer::sim
