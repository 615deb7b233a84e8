#include "sim/verdict/service_level.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "reports/report/figures.h"
#include "reports/stats/throughput.h"
#include "sim/design/design.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/why_unserved.h"

namespace wringer::sim {
namespace {

using reports::LineSign;

std::string Percent(std::uint32_t per_million) {
  return absl::StrFormat("%d.%02d %%", per_million / 10'000,
                         per_million % 10'000 / 100);
}

void AddLine(std::string name, std::string text, bool held, Verdict* verdict) {
  if (!held) {
    verdict->violations.push_back(
        {absl::StrCat("expectation/", name), absl::StrCat(name, ": ", text)});
  }
  verdict->lines.push_back({held ? LineSign::kHolds : LineSign::kViolated,
                            std::move(name), std::move(text),
                            held ? std::string() : "EXPECTATION"});
}

// If there was nothing to measure, the expectation is neither met nor violated.
void AddInconclusive(std::string name, Slice why, Verdict* verdict) {
  verdict->inconclusive = true;
  verdict->lines.push_back({LineSign::kWarning, std::move(name),
                            absl::StrCat("not measured: ", why),
                            "INCONCLUSIVE"});
}

void AddUnmeasured(std::string name, bool outside_faults,
                   const RunResult& result, Nanos window, Verdict* verdict) {
  std::string why =
      outside_faults ? "nothing was asked outside faults" : "nothing was asked";
  const reports::LoadSpan load{.from = 0, .to = result.load_ended};
  if (outside_faults && window > 0 &&
      reports::MeasureLatency(result.history, outside_faults, load).count() >
          0) {
    why = absl::StrCat("no window of ", reports::ShortDuration(window),
                       " with calls lies outside faults; choose a shorter "
                       "window, or set outside_faults = false");
  }
  AddInconclusive(std::move(name), why, verdict);
}

// The parts of the load that no fault touches, ascending. `faults` must be
// sorted.
std::vector<reports::Interval> TimesWithout(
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

// Returns " outside faults (2 s of 8 s judged)"; empty if nothing is left out.
// Times between faults that are shorter than `window` are not judged.
std::string JudgedText(bool outside_faults, const RunResult& result,
                       Nanos window = 0) {
  if (!outside_faults) return "";
  Nanos judged = 0;
  for (const reports::Interval& time :
       TimesWithout(reports::FaultTimes(result.history), result.load_ended)) {
    if (time.length() >= std::min(window, result.load_ended))
      judged += time.length();
  }
  if (judged == result.load_ended) return "";
  return absl::StrCat(" outside faults (", reports::ShortDuration(judged),
                      " of ", reports::ShortDuration(result.load_ended),
                      " judged)");
}

struct Worst {
  reports::Service::Window window;
  const reports::ServedStream* stream = nullptr;
};

Worst WorstOf(const Streams& streams, const AvailabilitySpec& spec,
              const RunResult& result) {
  const auto without = spec.outside_faults ? reports::FaultTimes(result.history)
                                           : std::vector<reports::Interval>{};
  // After a fault, a single client may still wait for its timeout.
  const bool by_client = !spec.outside_faults;
  Worst worst;
  for (const reports::ServedStream& stream : streams.all()) {
    const auto window = stream.service.Worst(spec.window, without, by_client);
    if (!window) continue;
    if (worst.stream != nullptr &&
        window->available >= worst.window.available) {
      continue;
    }
    worst = {*window, &stream};
  }
  return worst;
}

// The longest outage that touches the window; the whole window if there is
// none.
reports::Interval LongestOutage(const reports::Service& service,
                                const reports::Interval& window) {
  reports::Interval longest;
  for (const reports::Interval& outage : service.outages()) {
    const bool touches =
        outage.from_ns < window.to_ns && window.from_ns < outage.to_ns;
    if (touches && outage.length() > longest.length()) longest = outage;
  }
  return longest.length() > 0 ? longest : window;
}

void JudgeAvailability(const Scenario& scenario, const RunResult& result,
                       const Streams& streams, Verdict* verdict) {
  const AvailabilitySpec& spec = scenario.expect.availability;
  if (!spec.min) return;
  const Worst worst = WorstOf(streams, spec, result);
  if (worst.stream == nullptr) {
    return AddUnmeasured("availability", spec.outside_faults, result,
                         spec.window, verdict);
  }
  const auto floor = static_cast<std::uint32_t>(*spec.min);
  const std::uint32_t available = worst.window.available;
  std::string text =
      absl::StrCat(Percent(available), " of ", streams.NameOf(*worst.stream),
                   " in the worst ", reports::ShortDuration(spec.window));
  absl::StrAppend(&text, JudgedText(spec.outside_faults, result, spec.window),
                  "   (floor ", Percent(floor), ")");
  const bool held = available >= floor;
  if (!held) {
    const Nanos from = worst.window.from_ns;
    const Reason why = WhyUnserved(
        scenario, result, streams, *worst.stream,
        LongestOutage(worst.stream->service, {from, from + spec.window}));
    absl::StrAppend(&text, "; worst at ", reports::ShortDuration(from), ": ",
                    why.text);
  }
  AddLine("availability", std::move(text), held, verdict);
}

constexpr char kUnexplained[] = "no fault, election or long queue explains it";

// Like WhyUnserved, but for clients that may have been served as usual.
std::string WhySlow(const Scenario& scenario, const RunResult& result,
                    const Streams& streams, const reports::ServedStream& stream,
                    const reports::Interval& time) {
  const Reason why = WhyUnserved(scenario, result, streams, stream, time);
  return why.text == kNoReason ? kUnexplained : why.text;
}

// Explains the judged call whose latency is closest to `measured`. The slowest
// call may have another cause than the many that decide a median.
std::string WhyLatency(const Scenario& scenario, const RunResult& result,
                       const Streams& streams, Nanos measured) {
  const auto without = scenario.expect.latency.outside_faults
                           ? reports::FaultTimes(result.history)
                           : std::vector<reports::Interval>{};
  const reports::ServedStream* its_stream = nullptr;
  reports::Interval time;
  for (const reports::ServedStream& stream : streams.all()) {
    for (const StreamCall& call : CallsOf(result, streams, stream)) {
      const bool closer =
          its_stream == nullptr || std::abs(call.time.length() - measured) <
                                       std::abs(time.length() - measured);
      if (!closer || reports::Touches(without, call.time)) continue;
      its_stream = &stream;
      time = call.time;
    }
  }
  if (its_stream == nullptr) return "";
  return absl::StrCat("; one of these ", streams.NameOf(*its_stream),
                      " began at ", reports::ShortDuration(time.from_ns), ": ",
                      WhySlow(scenario, result, streams, *its_stream, time));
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
Nanos TimeIn(const std::vector<reports::Interval>& parts,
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

// The calls that are not judged because they touch a fault, although they
// waited longer than a limit while no fault was active.
struct LeftOut {
  std::uint64_t calls = 0;
  Nanos longest = 0;
  // Clients waited for these calls for more than half of the time without
  // faults.
  bool most_of_the_time = false;
};

LeftOut SlowCallsAtFaults(Nanos limit, const RunResult& result) {
  const auto faults = reports::FaultTimes(result.history);
  const auto judged = TimesWithout(faults, result.load_ended);
  LeftOut left_out;
  Nanos waited = 0;
  Nanos all = 0;
  for (auto& [client, calls] : CallsByClient(result)) {
    std::ranges::sort(calls, {}, &reports::Interval::from_ns);
    all += TimeIn(judged, {0, result.load_ended});
    Nanos counted_to = 0;  // the calls of one client may overlap
    for (const reports::Interval& call : calls) {
      if (!reports::Touches(faults, call) || TimeIn(judged, call) <= limit)
        continue;
      ++left_out.calls;
      left_out.longest = std::max(left_out.longest, call.length());
      if (call.to_ns <= counted_to) continue;
      waited +=
          TimeIn(judged, {std::max(call.from_ns, counted_to), call.to_ns});
      counted_to = call.to_ns;
    }
  }
  left_out.most_of_the_time = 2 * waited > all;
  return left_out;
}

// True if calls took longer than `limit`, and no such call fits between two
// faults.
bool FaultsHideCallsOf(Nanos limit, const RunResult& result) {
  const reports::LoadSpan load{.from = 0, .to = result.load_ended};
  const Nanos first_call = TimeOfCalls(result).from_ns;
  const auto fits = [&](const reports::Interval& time) {
    return time.to_ns - std::max(time.from_ns, first_call) > limit;
  };
  return absl::c_none_of(
             TimesWithout(reports::FaultTimes(result.history), load.to),
             fits) &&
         reports::MeasureLatency(result.history, /*outside_faults=*/false, load)
                 .max() > limit;
}

// The calls that touch no fault were fast enough, as `text` says. Adds that
// line, unless the other calls make it meaningless.
void AddLatencyOutsideFaults(std::string text, const LatencySpec& spec,
                             const RunResult& result, Verdict* verdict) {
  constexpr char kRemedy[] = "; set outside_faults = false";
  const Nanos limit = *std::max({spec.p50, spec.p99, spec.max});
  if (FaultsHideCallsOf(limit, result)) {
    return AddInconclusive("latency",
                           absl::StrCat("every call that takes more than ",
                                        reports::ShortDuration(limit),
                                        " touches a fault", kRemedy),
                           verdict);
  }
  const Nanos lowest =
      std::min({spec.p50.value_or(limit), spec.p99.value_or(limit),
                spec.max.value_or(limit)});
  const LeftOut left_out = SlowCallsAtFaults(lowest, result);
  const std::string calls = absl::StrCat(
      Counted(left_out.calls, "call"), " that touched a fault and took up to ",
      reports::ShortDuration(left_out.longest));
  if (left_out.most_of_the_time) {
    return AddInconclusive(
        "latency",
        absl::StrCat("for most of the time, clients waited for ", calls,
                     kRemedy),
        verdict);
  }
  if (left_out.calls > 0) absl::StrAppend(&text, "; not counted: ", calls);
  AddLine("latency", std::move(text), true, verdict);
}

// The limits apply to all calls together, so many fast reads can hide slow
// writes. Returns "; writes alone: p99 12 ms" for the first stream that exceeds
// a limit; else "".
std::string SlowStreamText(const LatencySpec& spec, const RunResult& result,
                           const Streams& streams) {
  const auto without = spec.outside_faults ? reports::FaultTimes(result.history)
                                           : std::vector<reports::Interval>{};
  for (const reports::ServedStream& stream : streams.all()) {
    std::vector<Nanos> times;
    for (const StreamCall& call : CallsOf(result, streams, stream)) {
      if (!reports::Touches(without, call.time))
        times.push_back(call.time.length());
    }
    if (times.empty()) continue;
    absl::c_sort(times);
    for (const auto& [percent, limit] :
         {std::pair(50u, spec.p50), std::pair(99u, spec.p99)}) {
      const Nanos time = times[(times.size() * percent - 1) / 100];
      if (!limit || time <= *limit) continue;
      return absl::StrCat("; ", streams.NameOf(stream), " alone: p", percent,
                          " ", reports::ShortDuration(time));
    }
  }
  return "";
}

void JudgeLatency(const Scenario& scenario, const RunResult& result,
                  const Streams& streams, Verdict* verdict) {
  const LatencySpec& spec = scenario.expect.latency;
  if (!spec.p50 && !spec.p99 && !spec.max) return;
  const reports::Latency latency =
      reports::MeasureLatency(result.history, spec.outside_faults,
                              {.from = 0, .to = result.load_ended});
  if (latency.count() == 0) {
    return AddUnmeasured("latency", spec.outside_faults, result, /*window=*/0,
                         verdict);
  }
  std::optional<Nanos> missed;  // the first figure that is above its limit
  std::string text;
  const auto judge = [&](const char* name, std::int64_t measured,
                         const std::optional<Nanos>& limit) {
    if (!limit) return;
    if (!missed && measured > *limit) missed = measured;
    absl::StrAppend(&text, text.empty() ? "" : ", ", name, " ",
                    reports::ShortDuration(measured), " of ",
                    reports::ShortDuration(*limit));
  };
  judge("p50", latency.Quantile(500'000), spec.p50);
  judge("p99", latency.Quantile(990'000), spec.p99);
  judge("max", latency.max(), spec.max);
  absl::StrAppend(&text, " allowed", JudgedText(spec.outside_faults, result));
  if (!missed) text += SlowStreamText(spec, result, streams);
  if (!missed && spec.outside_faults) {
    return AddLatencyOutsideFaults(std::move(text), spec, result, verdict);
  }
  if (missed) text += WhyLatency(scenario, result, streams, *missed);
  AddLine("latency", std::move(text), !missed, verdict);
}

// The load ends early if all planned operations have returned.
Nanos EndOfCalls(const WorkloadSpec& workload, const RunResult& result) {
  const std::uint64_t planned =
      workload.operations.value_or(workload.script.size());
  const bool all = planned > 0 && CountLoad(result).asked() >= planned;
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
  for (const reports::ServedStream& stream : streams.all()) {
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

// Clients start when the cluster is ready, so they do not see an earlier
// outage. If a fault ended before the first call, and an expectation also
// covers the times of faults, this makes the run inconclusive.
void JudgeEarlyFaults(const ExpectSpec& expect, const RunResult& result,
                      Verdict* verdict) {
  const LatencySpec& latency = expect.latency;
  const bool matters =
      (expect.availability.min && !expect.availability.outside_faults) ||
      (expect.throughput.min && !expect.throughput.outside_faults) ||
      ((latency.p50 || latency.p99 || latency.max) && !latency.outside_faults);
  if (!matters) return;
  const Nanos start = TimeOfCalls(result).from_ns;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    // A fault that is short compared with `start` did not delay the clients.
    const bool is_long = 4 * (entry.ended_at - entry.fired_at) > start;
    if (entry.verdict() != FaultVerdict::kEffective || !is_long ||
        entry.ended_at > start) {
      continue;
    }
    return AddInconclusive(
        "faults",
        absl::StrCat(entry.fault.id, " ended before the first call, at ",
                     reports::ShortDuration(start), "; let it begin later"),
        verdict);
  }
}

// Returns "n3 was paused for 450 ms" if pauses together cover between a tenth
// and half of `window`; else "". WhyUnserved names only long absences.
std::string ShortPausesText(const RunResult& result,
                            const reports::Interval& window) {
  std::map<NodeId, Nanos> paused;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    const Nanos time = std::min(entry.ended_at, window.to_ns) -
                       std::max(entry.fired_at, window.from_ns);
    if (entry.fault.kind != FaultKind::kPause || !entry.fired || time <= 0)
      continue;
    for (const NodeId node : entry.nodes) paused[node] += time;
  }
  for (const auto& [node, time] : paused) {
    if (10 * time < window.length() || 2 * time > window.length()) continue;
    return absl::StrCat(NodeName(node), " was paused for ",
                        reports::ShortDuration(time));
  }
  return "";
}

// REQUIRES: `streams` is not empty.
std::string WhyFewAnswers(const Scenario& scenario, const RunResult& result,
                          const Streams& streams,
                          const reports::Throughput& worst) {
  const reports::Interval& window = worst.window;
  // With a closed pace, few calls are only a result of slow answers.
  if (scenario.workload.pace.kind == PaceSpec::Kind::kOpen &&
      worst.calls_per_second < *scenario.expect.throughput.min &&
      10 * worst.per_second >= 9 * worst.calls_per_second) {
    return absl::StrCat("the workload made only ",
                        reports::CountText(worst.calls_per_second),
                        " calls a second");
  }
  const reports::ServedStream& stream =
      *absl::c_min_element(streams.all(), [&](const auto& a, const auto& b) {
        return a.service.TimeServed(window) < b.service.TimeServed(window);
      });
  const std::string why = WhySlow(scenario, result, streams, stream,
                                  LongestOutage(stream.service, window));
  const std::string pauses = ShortPausesText(result, window);
  if (pauses.empty()) return why;
  return why == kUnexplained ? pauses : absl::StrCat(pauses, "; ", why);
}

void JudgeThroughput(const Scenario& scenario, const RunResult& result,
                     const Streams& streams,
                     const std::vector<reports::Interval>& faults,
                     Verdict* verdict) {
  const ThroughputSpec& spec = scenario.expect.throughput;
  if (!spec.min) return;
  const Nanos end = EndOfCalls(scenario.workload, result);
  const Nanos full = EndOfFullLoad(scenario.workload, result, streams, end);
  const auto worst = reports::WorstThroughput(
      result.history, spec.window, {.from = 0, .to = full},
      spec.outside_faults ? faults : std::vector<reports::Interval>{},
      PlannedLoadOf(scenario.workload, result.load_ended).pauses);
  if (!worst) {
    return AddUnmeasured("throughput", spec.outside_faults, result, spec.window,
                         verdict);
  }
  const bool held = worst->per_second >= *spec.min;
  std::string text =
      absl::StrCat(reports::CountText(worst->per_second), "/s in the worst ",
                   reports::ShortDuration(spec.window),
                   JudgedText(spec.outside_faults, result, spec.window),
                   full < end ? " until the first client finished" : "",
                   "   (floor ", reports::CountText(*spec.min), "/s)");
  if (!held && !streams.all().empty()) {
    absl::StrAppend(&text, "; worst at ",
                    reports::ShortDuration(worst->window.from_ns), ": ",
                    WhyFewAnswers(scenario, result, streams, *worst));
  }
  AddLine("throughput", std::move(text), held, verdict);
}

// A spell is a period in which a replica's lag exceeds the limit. The replica
// has not caught up if its lag only dips below the limit, as it does after each
// snapshot. So this joins two spells if the break between them is shorter than
// each of them, and shorter than a second.
std::vector<LagSpell> Joined(const std::vector<LagSpell>& spells) {
  std::vector<LagSpell> joined;
  for (LagSpell next : spells) {
    // A very short spell in between must not prevent the joining, so also look
    // at the spells before it.
    for (std::size_t i = joined.size(); i-- > 0;) {
      const LagSpell& earlier = joined[i];
      const Nanos gap = next.first - earlier.last;
      if (gap >= std::min(kSecond, next.last - next.first)) break;
      if (gap >= earlier.last - earlier.first) continue;
      next.first = earlier.first;
      for (; joined.size() > i; joined.pop_back()) {
        next.greatest = std::max(next.greatest, joined.back().greatest);
      }
    }
    joined.push_back(next);
  }
  return joined;
}

// The longest time for which one replica was too far behind.
struct Behind {
  NodeId node;
  reports::Interval time;
  std::uint64_t greatest = 0;  // the greatest lag in that time
  bool breaks = false;         // the lag dipped below the limit in that time
};

Behind LongestBehind(const RunResult& result,
                     const std::vector<reports::Interval>& judged) {
  Behind longest;
  for (const NodeCurve& curve : result.curves.nodes) {
    for (const LagSpell& spell : Joined(curve.lag_spells)) {
      for (const reports::Interval& time : judged) {
        // Add 1, because a spell includes the time of its last sample.
        const reports::Interval both{std::max(spell.first, time.from_ns),
                                     std::min(spell.last + 1, time.to_ns)};
        if (both.length() <= longest.time.length()) continue;
        const auto begins_inside = [&](const LagSpell& part) {
          return both.from_ns < part.first && part.first < both.to_ns;
        };
        longest = {curve.node, both, spell.greatest,
                   absl::c_any_of(curve.lag_spells, begins_inside)};
      }
    }
  }
  return longest;
}

// Describes a spell whose `judged` parts together are longer than `catch_up`;
// empty if there is none.
std::string InterruptedSpell(const RunResult& result,
                             const std::vector<reports::Interval>& judged,
                             Nanos catch_up) {
  for (const NodeCurve& curve : result.curves.nodes) {
    for (const LagSpell& spell : Joined(curve.lag_spells)) {
      const Nanos sum = TimeIn(judged, {spell.first, spell.last + 1});
      if (sum <= catch_up) continue;
      return absl::StrCat(NodeName(curve.node), " stayed behind for ",
                          reports::ShortDuration(sum),
                          " outside faults, but faults divide this time");
    }
  }
  return "";
}

void JudgeLag(const Scenario& scenario, const RunResult& result,
              const std::vector<reports::Interval>& faults, Verdict* verdict) {
  const LagSpec& spec = scenario.expect.lag;
  if (!spec.max) return;
  const std::vector<reports::Interval> judged = TimesWithout(
      spec.outside_faults ? faults : std::vector<reports::Interval>{},
      result.load_ended);
  const bool can_fail = std::any_of(
      judged.begin(), judged.end(),
      [&](const reports::Interval& t) { return t.length() > spec.catch_up; });
  if (!can_fail) {
    return AddInconclusive(
        "lag",
        spec.outside_faults ? "no time outside faults is longer than catch_up"
                            : "the load is not longer than catch_up",
        verdict);
  }
  const char* unit =
      DesignOf(scenario).facts().has_log ? " log entries" : " keys";
  const std::string limit =
      absl::StrCat(reports::CountText(*spec.max), unit, " behind");
  const Behind behind = LongestBehind(result, judged);
  if (behind.time.length() == 0) {
    if (CountLoad(result).writes.ok == 0) {
      return AddInconclusive("lag", "nothing was written", verdict);
    }
    return AddLine("lag",
                   absl::StrCat("never more than ", limit,
                                JudgedText(spec.outside_faults, result)),
                   true, verdict);
  }
  if (behind.time.length() <= spec.catch_up) {
    const std::string doubt = InterruptedSpell(result, judged, spec.catch_up);
    if (!doubt.empty()) return AddInconclusive("lag", doubt, verdict);
  }
  const std::string length = behind.time.length() == 1
                                 ? "a moment"
                                 : reports::ShortDuration(behind.time.length());
  AddLine("lag",
          absl::StrCat(NodeName(behind.node), " was more than ", limit, " for ",
                       length, " from ",
                       reports::ShortDuration(behind.time.from_ns), " on",
                       behind.breaks ? " with short breaks" : "", ", up to ",
                       reports::CountText(behind.greatest),
                       JudgedText(spec.outside_faults, result), "   (limit ",
                       reports::ShortDuration(spec.catch_up), ")"),
          behind.time.length() <= spec.catch_up, verdict);
}

// Adds a remark if a node received snapshots for much of the load, and the
// faults do not explain their number. Clients often do not notice that.
void TellSnapshotLoop(const RunResult& result, Verdict* verdict) {
  std::uint64_t count = 0;
  for (const auto& [mark, times] : result.marks) {
    if (mark == Mark::kRaftSnapshotInstalled ||
        mark == Mark::kPrimaryBackupSnapshot) {
      count += times;
    }
  }
  if (count < 5 + result.ledger.entries().size()) return;
  for (const NodeCurve& curve : result.curves.nodes) {
    const Nanos busy = result.curves.bucket *
                       absl::c_count_if(curve.work, [](const NodeWork& work) {
                         return work.received > 0;
                       });
    if (4 * busy < result.load_ended) continue;
    return verdict->lines.push_back(
        {LineSign::kNeutral, kSnapshotLoop,
         absl::StrCat("replicas needed ", count, " snapshots, and ",
                      NodeName(curve.node), " spent ",
                      reports::ShortDuration(busy),
                      " receiving them: the leader may delete its log faster "
                      "than a snapshot arrives; see replication.keep_log"),
         ""});
  }
}

void JudgeDisks(const Scenario& scenario, const RunResult& result,
                Verdict* verdict) {
  if (!scenario.expect.disk_free) return;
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
  AddLine("space",
          absl::StrCat(Percent(share), " of the disk of ",
                       fullest == kNoNode ? "each node" : NodeName(fullest),
                       " stayed free   (floor ",
                       Percent(static_cast<std::uint32_t>(floor)), ")"),
          share >= floor, verdict);
}

}  // namespace

void JudgeServiceLevel(const Scenario& scenario, const RunResult& result,
                       const Streams& streams, Verdict* verdict) {
  JudgeEarlyFaults(scenario.expect, result, verdict);
  JudgeAvailability(scenario, result, streams, verdict);
  const std::vector<reports::Interval> faults =
      reports::FaultTimes(result.history);
  JudgeThroughput(scenario, result, streams, faults, verdict);
  JudgeLag(scenario, result, faults, verdict);
  TellSnapshotLoop(result, verdict);
  JudgeDisks(scenario, result, verdict);
  JudgeLatency(scenario, result, streams, verdict);
}

}  // namespace wringer::sim
