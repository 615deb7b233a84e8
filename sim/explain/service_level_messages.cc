#include "sim/explain/service_level_messages.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "engine/base/counted.h"
#include "engine/settings/units.h"
#include "reports/report/format_numbers.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {
namespace {

// Exact, if rounding would make it look equal to the limit that it exceeds.
std::string DurationBeside(Nanos measured, Slice limit, bool exceeds) {
  const std::string text = ShortDuration(measured);
  return exceeds && text == limit ? settings::DurationText(measured) : text;
}

using reports::LineSign;
using reports::ShortDuration;

std::string Percent(std::uint32_t per_million) {
  return absl::StrFormat("%d.%02d %%", per_million / 10'000,
                         per_million % 10'000 / 100);
}

// Returns " outside faults (2 s of 8 s checked)"; empty if nothing is left out.
// Times between faults that are shorter than `window` are not judged.
std::string CheckedTimeText(bool outside_faults, const RunResult& result,
                            Nanos window = 0) {
  if (!outside_faults) return "";
  Nanos judged = 0;
  for (const reports::Interval& time : FaultFreeIntervals(
           reports::FaultIntervals(result.history), result.load_ended)) {
    if (time.length() >= std::min(window, result.load_ended))
      judged += time.length();
  }
  if (judged == result.load_ended) return "";
  return absl::StrCat(" outside faults (", reports::ShortDuration(judged),
                      " of ", reports::ShortDuration(result.load_ended),
                      " checked)");
}

// The limits apply to all calls together, so many fast reads can hide slow
// writes. Returns "; writes alone: p99 12 ms" for the first stream that exceeds
// a limit; else "".
std::string SlowStreamText(const LatencySpec& spec, const RunResult& result,
                           const Streams& streams) {
  const auto without = spec.outside_faults
                           ? reports::FaultIntervals(result.history)
                           : std::vector<reports::Interval>{};
  for (const reports::StreamAvailability& stream : streams.all()) {
    std::vector<Nanos> times;
    for (const StreamCall& call : CallsOf(result, streams, stream)) {
      if (!reports::OverlapsAny(without, call.time))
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

std::string AvailabilityText(const JudgedRun& run, bool held) {
  const AvailabilitySpec& spec = run.scenario.expect.availability;
  const ServiceLevel& level = run.verdict.service_level;
  const Streams streams(run.result);
  const reports::StreamAvailability& stream = streams.all()[level.worst_stream];
  const std::string share = Percent(level.worst_window.availability_ppm);
  const std::string minimum = Percent(static_cast<std::uint32_t>(*spec.min));
  const std::string when = absl::StrCat(
      spec.window ? " in the worst " + ShortDuration(*spec.window) : "",
      CheckedTimeText(spec.outside_faults, run.result,
                      spec.window.value_or(0)));
  if (held) {
    return absl::StrCat(share, " of ", streams.NameOf(stream), when,
                        "   (minimum ", minimum, ")");
  }
  const std::string text =
      absl::StrCat("availability of ", streams.NameOf(stream), " was ", share,
                   when, ", below the minimum of ", minimum);
  if (!spec.window) return text;
  return absl::StrCat(text, "; worst at ",
                      ShortDuration(level.worst_window.from_ns));
}

std::string OutageLimitText(const JudgedRun& run, bool reads, bool held) {
  const ServiceLevel& level = run.verdict.service_level;
  const LongestOutage& outage = reads ? level.read_outage : level.write_outage;
  const reports::Interval& time = outage.time;
  const ExpectSpec& expect = run.scenario.expect;
  const std::string limit =
      ShortDuration(reads ? *expect.read_outage : *expect.write_outage);
  if (held) {
    return absl::StrCat("at most ", ShortDuration(time.length()),
                        " during the load   (limit ", limit, ")");
  }
  const Streams streams(run.result);
  return absl::StrCat(DurationBeside(time.length(), limit, /*exceeds=*/true),
                      " without ", streams.NameOf(streams.all()[outage.stream]),
                      ", from ", ShortDuration(time.from_ns),
                      ", exceeds the limit of ", limit);
}

std::string ThroughputText(const JudgedRun& run, bool held) {
  const ThroughputSpec& spec = run.scenario.expect.throughput;
  const ServiceLevel& level = run.verdict.service_level;
  const std::string text = absl::StrCat(
      held ? "" : "throughput was ",
      reports::CountText(level.throughput.per_second), "/s in the worst ",
      ShortDuration(spec.window),
      CheckedTimeText(spec.outside_faults, run.result, spec.window),
      level.until_first_client_done ? " until the first client finished" : "",
      held ? "   (minimum " : ", below the minimum of ",
      reports::CountText(*spec.min), held ? "/s)" : "/s");
  if (held) return text;
  const reports::Throughput& worst = level.throughput;
  // With a closed pace, few calls are only a result of slow responses.
  const bool few_calls =
      run.scenario.workload.pace.kind == PaceSpec::Kind::kOpen &&
      worst.calls_per_second < *spec.min;
  return absl::StrCat(
      text, "; worst at ", ShortDuration(worst.window.from_ns),
      few_calls ? absl::StrCat(", when the workload made only ",
                               reports::CountText(worst.calls_per_second),
                               " calls per second")
                : "");
}

std::string ExcludedCallsText(
    const ServiceLevel::ExcludedCalls& excluded_calls) {
  return absl::StrCat(Pluralize(excluded_calls.calls, "call"),
                      " that overlapped a fault and took up to ",
                      ShortDuration(excluded_calls.longest));
}

std::string LatencyText(const JudgedRun& run) {
  const LatencySpec& spec = run.scenario.expect.latency;
  const ServiceLevel& level = run.verdict.service_level;
  std::string text;
  const auto add = [&text](const char* name, Nanos measured,
                           const std::optional<Nanos>& limit) {
    if (!limit) return;
    const bool over = measured > *limit;
    absl::StrAppend(&text, text.empty() ? "" : ", ", name,
                    over ? " latency " : " ",
                    DurationBeside(measured, ShortDuration(*limit), over),
                    over ? " exceeds the limit of " : " (limit ",
                    ShortDuration(*limit), over ? "" : ")");
  };
  add("p50", level.p50, spec.p50);
  add("p99", level.p99, spec.p99);
  add("max", level.max_latency, spec.max);
  text += CheckedTimeText(spec.outside_faults, run.result);
  if (level.latency_above_limit) return text;
  text += SlowStreamText(spec, run.result, Streams(run.result));
  if (level.excluded_calls.calls == 0) return text;
  return absl::StrCat(
      text, "; not counted: ", ExcludedCallsText(level.excluded_calls));
}

std::string LagText(const JudgedRun& run) {
  const LagSpec& spec = run.scenario.expect.lag;
  const ServiceLevel::WorstLag& worst_lag = run.verdict.service_level.worst_lag;
  const char* unit = TraitsOf(run.scenario).has_log ? " log entries" : " keys";
  const std::string limit =
      absl::StrCat(reports::CountText(*spec.max), unit, " behind");
  const std::string judged = CheckedTimeText(spec.outside_faults, run.result);
  const Nanos length = worst_lag.time.length();
  if (length == 0) return absl::StrCat("never more than ", limit, judged);
  return absl::StrCat(NodeName(worst_lag.node), " was more than ", limit,
                      " for ", length == 1 ? "a moment" : ShortDuration(length),
                      " starting at ", ShortDuration(worst_lag.time.from_ns),
                      worst_lag.dipped_below_limit ? " with short breaks" : "",
                      ", up to ", reports::CountText(worst_lag.max_lag), judged,
                      "   (limit ", ShortDuration(spec.catch_up), ")");
}

std::string SpaceText(const JudgedRun& run, bool held) {
  const ServiceLevel& level = run.verdict.service_level;
  const std::string node = level.fullest_node == kNoNode
                               ? "each node"
                               : NodeName(level.fullest_node);
  const std::string share = Percent(level.free_space_ppm);
  const std::string minimum =
      Percent(static_cast<std::uint32_t>(*run.scenario.expect.disk_free));
  return held ? absl::StrCat("at least ", share, " free disk space on ", node,
                             "   (minimum ", minimum, ")")
              : absl::StrCat("free disk space on ", node, " fell to ", share,
                             ", below the minimum of ", minimum);
}

std::string UnmeasuredText(const JudgedRun& run, Rule rule) {
  constexpr char kRemedy[] = "; set outside_faults = false";
  const ExpectSpec& expect = run.scenario.expect;
  const ServiceLevel& level = run.verdict.service_level;
  const bool of_share = rule == Rule::kExpectAvailability;
  const bool outside_faults =
      rule == Rule::kExpectWriteOutage || rule == Rule::kExpectReadOutage
          ? false
      : of_share                        ? expect.availability.outside_faults
      : rule == Rule::kExpectThroughput ? expect.throughput.outside_faults
      : rule == Rule::kExpectLag        ? expect.lag.outside_faults
                                        : expect.latency.outside_faults;
  switch (level.unmeasured.at(rule)) {
    case UnmeasuredReason::kNoRequests:
      return outside_faults ? "no request was made outside faults"
                            : "no request was made";
    case UnmeasuredReason::kOutageOngoing:
      return "the load ended during an outage, so its length is unknown; raise "
             "run.length";
    case UnmeasuredReason::kClientsBlocked:
      return absl::StrCat(
          rule == Rule::kExpectReadOutage
              ? "the clients waited for writes, and tried too few reads"
              : "the clients waited for reads, and tried too few writes",
          "; lower workload.timeout");
    case UnmeasuredReason::kNoWindow:
      if (of_share && !expect.availability.window)
        return "no request was made outside faults";
      return absl::StrCat("no window of ",
                          ShortDuration(of_share ? *expect.availability.window
                                                 : expect.throughput.window),
                          " with calls is free of faults; choose a shorter "
                          "window, or set outside_faults = false");
    case UnmeasuredReason::kSlowCallsOverlapFaults:
      return absl::StrCat(
          "every call that takes more than ",
          ShortDuration(*std::max(
              {expect.latency.p50, expect.latency.p99, expect.latency.max})),
          " overlaps a fault", kRemedy);
    case UnmeasuredReason::kClientsGaveUp:
      return "too many calls timed out before they reached the limit; raise "
             "workload.timeout";
    case UnmeasuredReason::kMostlyWaiting:
      return absl::StrCat("for most of the time, clients waited for ",
                          ExcludedCallsText(level.excluded_calls), kRemedy);
    case UnmeasuredReason::kPeriodsTooShort:
      return outside_faults ? "no fault-free period is longer than catch_up"
                            : "the load is not longer than catch_up";
    case UnmeasuredReason::kNothingWritten:
      return "nothing was written";
    case UnmeasuredReason::kLagSplitByFaults:
      break;
  }
  return absl::StrCat(NodeName(level.worst_lag.node), " stayed behind for ",
                      ShortDuration(level.worst_lag.time.length()),
                      " outside faults, but faults interrupted this period");
}

}  // namespace

reports::VerdictLine ServiceLevelLine(const JudgedRun& run,
                                      const RuleResult& result) {
  if (result.rule == Rule::kFaultsAreSeen) {
    const LedgerEntry& fault = *result.Get<LedgerEntry>();
    const reports::Interval& calls = run.verdict.service_level.call_interval;
    return {
        LineSign::kWarning, "faults",
        fault.fired_at >= calls.to_ns
            ? absl::StrCat("not checked: ", fault.fault.id,
                           " began after the last call, at ",
                           ShortDuration(calls.to_ns),
                           "; schedule it earlier, or add operations")
            : absl::StrCat("not checked: ", fault.fault.id,
                           " ended before the first call, at ",
                           ShortDuration(calls.from_ns), "; schedule it later"),
        "INCONCLUSIVE"};
  }
  std::string name = absl::StrReplaceAll(ShortName(result.rule), {{"-", " "}});
  if (result.status == RuleStatus::kUndecided) {
    return {LineSign::kWarning, std::move(name),
            "not checked: " + UnmeasuredText(run, result.rule), "INCONCLUSIVE"};
  }
  const bool held = result.status == RuleStatus::kHeld;
  const bool of_reads = result.rule == Rule::kExpectReadOutage;
  const bool outage = of_reads || result.rule == Rule::kExpectWriteOutage;
  std::string text =
      outage ? OutageLimitText(run, of_reads, held)
      : result.rule == Rule::kExpectAvailability ? AvailabilityText(run, held)
      : result.rule == Rule::kExpectThroughput   ? ThroughputText(run, held)
      : result.rule == Rule::kExpectLag          ? LagText(run)
      : result.rule == Rule::kExpectSpace        ? SpaceText(run, held)
                                                 : LatencyText(run);
  constexpr auto kLimit = reports::VerdictLine::kLimit;
  if (held)
    return {LineSign::kHolds, std::move(name), std::move(text), "", kLimit};
  reports::VerdictLine line{LineSign::kViolated, name, std::move(text),
                            "EXPECTATION", kLimit};
  const bool upper_limit =
      result.rule == Rule::kExpectLag || result.rule == Rule::kExpectLatency;
  line.outcome = name + (outage        ? " too long"
                         : upper_limit ? " too high"
                                       : " too low");
  return line;
}

}  // namespace wringer::sim
