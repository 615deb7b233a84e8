#include "sim/harness/liveness/success_rate.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"

namespace wringer::sim {
namespace {

using reports::Interval;
using reports::Tally;
using Wide = __int128;

// A stream has recovered after this many consecutive successes, or after
// kLongWindowCalls calls with a normal success rate.
constexpr std::size_t kWindowCalls = 30;
constexpr std::size_t kLongWindowCalls = 100;
// A window covers the second half of the time since the last fault, so that one
// good second between two stalls does not count as a recovery.
constexpr Nanos kMinWindow = 1 * kSecond;
constexpr Nanos kMaxWindow = 5 * kSecond;
// The success rate before the faults counts only with this many calls.
constexpr std::uint64_t kMinBaselineCalls = 20;
constexpr std::uint64_t kMinBaselineResponses = 5;

// Success rates, in parts per million.
constexpr std::int64_t kFullRatePpm = 1'000'000;
constexpr std::int64_t kSuspiciousDropPpm = 100'000;
constexpr std::int64_t kFailingDropPpm = 150'000;
// Smaller drops count for a system that has almost no errors without faults.
constexpr std::int64_t kErrorFreeRatePpm = 995'000;
constexpr std::int64_t kSuspiciousDropIfErrorFree = 30'000;
constexpr std::int64_t kFailingDropIfErrorFree = 50'000;
// Below this rate in the control run, the rate depends on details such as which
// node leads. Only a drop to less than a third is then a failure.
constexpr std::int64_t kHealthyRate = 800'000;
// The drop must also be at least four standard errors.
constexpr std::int64_t kMinZSquared = 16;
// Fewer failures, or runs of failures, cannot be significant.
constexpr std::uint64_t kMinFailures = 8;
// Against a control run without errors, z squared is about the number of
// failures.
constexpr std::uint64_t kConclusiveFailures = kMinZSquared * 3 / 2;
constexpr std::uint64_t kConclusiveCalls =
    kConclusiveFailures * kFullRatePpm / kFailingDropIfErrorFree;

constexpr std::int64_t kSuspiciousThroughputPercent = 60;
constexpr std::uint64_t kFailingThroughputPercent = 50;

// Latency is degraded if it has grown by this factor, and by this much.
constexpr Nanos kFailingLatencyFactor = 10;
constexpr Nanos kFailingExtraLatency = 100 * kMillisecond;

Tally TallyAllStreams(const CallsByStream& streams, const Interval& time) {
  Tally total;
  for (const auto& [stream, calls] : streams) {
    const Tally part = calls.TallyCompleted(time);
    total.ok += part.ok;
    total.all += part.all;
  }
  return total;
}

// The successful calls in the parts of `time` without a burst or a pause, and
// the length of these parts.
std::pair<std::uint64_t, Nanos> ThroughputAtUsualLoad(
    const CallsByStream& calls, const LoadCurve& load, const Interval& time) {
  std::uint64_t responses = 0;
  Nanos length = 0;
  for (Nanos at = time.from_ns; at < time.to_ns; at = load.NextChange(at)) {
    if (load.InBurst(at) || load.FactorAt(at) == 0) continue;
    const Interval part{at, std::min(load.NextChange(at), time.to_ns)};
    responses += TallyAllStreams(calls, part).ok;
    length += part.length();
  }
  return {responses, length};
}

Interval LatestWindow(const Interval& calm) {
  return {calm.to_ns - std::clamp(calm.length() / 2, kMinWindow, kMaxWindow),
          calm.to_ns};
}

// How many calls are worth 100 independent samples (the design effect). The
// run of a random failure has the mean length (1 + p) / (1 - p) if calls fail
// independently with the probability p. Longer runs raise the variance.
std::uint64_t CallsPerHundredSamples(const Tally& calls,
                                     const FailureStreaks& runs) {
  const std::uint64_t failed = calls.all - calls.ok;
  if (failed == 0) return 100;
  const Wide calls_per_100 = Wide{100} * runs.sum_of_squares * calls.ok /
                             (Wide{failed} * (calls.all + failed));
  return std::uint64_t(std::max<Wide>(100, calls_per_100));
}

// The two-proportion z-test, in integers. REQUIRES: neither tally is empty.
bool IsSignificant(const Tally& a, const Tally& b,
                   std::uint64_t calls_per_100_samples = 100) {
  const Wide drop = Wide{b.OkPerMillion()} - a.OkPerMillion();
  const Wide pooled = Tally{a.ok + b.ok, a.all + b.all}.OkPerMillion();
  return 100 * drop * drop * a.all * b.all >=
         kMinZSquared * pooled * (kFullRatePpm - pooled) * (a.all + b.all) *
             calls_per_100_samples;
}

bool MostCallsFail(const Tally& calls) { return 2 * calls.ok < calls.all; }

// A system that is down most of the time, again and again, needs no statistics.
// Two outages may still fill most of a short window by chance.
bool IsMostlyDown(const Tally& calls, const FailureStreaks& runs) {
  return runs.count > 2 && MostCallsFail(calls);
}

bool HasSignificantOutages(const Tally& ours, const FailureStreaks& runs,
                           const Tally& usual) {
  return runs.count >= kMinFailures &&
         IsSignificant(ours, usual, CallsPerHundredSamples(ours, runs));
}

bool FailsMoreOften(const Tally& ours, const Tally& usual) {
  if (ours.all == 0 || usual.all == 0) return false;
  const std::int64_t usual_rate = usual.OkPerMillion();
  return ours.OkPerMillion() < usual_rate - (usual_rate >= kErrorFreeRatePpm
                                                 ? kFailingDropIfErrorFree
                                                 : kFailingDropPpm) &&
         IsSignificant(ours, usual);
}

bool DropMayBeDueToNodeRoles(const Tally& ours, const Tally& usual) {
  return usual.OkPerMillion() < kHealthyRate &&
         3 * ours.OkPerMillion() >= usual.OkPerMillion();
}

// The calls of the worst window that is as long as `own` and ends by `end`.
// The first quarter of the time until `own` ends is warm-up.
Tally WorstWindow(const StreamCalls& calls, const Interval& own, Nanos end) {
  Tally worst = calls.TallyCompleted(own);
  const Nanos step = std::max(own.length(), kMinWindow) / 4;
  for (Nanos from = end - own.length(); from >= own.to_ns / 4; from -= step) {
    const Tally tally = calls.TallyCompleted({from, from + own.length()});
    if (tally.all >= kWindowCalls &&
        tally.OkPerMillion() < worst.OkPerMillion()) {
      worst = tally;
    }
  }
  return worst;
}

}  // namespace

SuccessRate::SuccessRate(const CallsByStream& calls, Nanos first_fault,
                         Nanos load_ended, const LoadCurve& load,
                         bool compares_throughput) {
  const Interval before{0, first_fault};
  for (const auto& [stream, its_calls] : calls) {
    tallies_before_faults_[stream] = its_calls.TallyCompleted(before);
  }
  if (!compares_throughput) return;
  std::tie(baseline_responses_, baseline_length_) =
      ThroughputAtUsualLoad(calls, load, before);
  if (baseline_responses_ >= kMinBaselineResponses) return;
  // The first fault came too early, so take the best second of the load.
  baseline_length_ = kSecond;
  for (Nanos at = 0; at < load_ended; at += kSecond / 2) {
    const auto [responses, length] =
        ThroughputAtUsualLoad(calls, load, {at, at + kSecond});
    if (responses <= baseline_responses_) continue;
    baseline_responses_ = responses;
    baseline_length_ = length;
  }
}

bool SuccessRate::HasNormalErrors(const Stream& stream,
                                  const Tally& calls) const {
  const auto before = tallies_before_faults_.find(stream);
  const bool known = before != tallies_before_faults_.end() &&
                     before->second.all >= kMinBaselineCalls;
  const std::int64_t usual =
      known ? before->second.OkPerMillion() : kFullRatePpm;
  return calls.OkPerMillion() >= usual - (usual >= kErrorFreeRatePpm
                                              ? kSuspiciousDropIfErrorFree
                                              : kSuspiciousDropPpm);
}

bool SuccessRate::HasNormalThroughput(const Tally& calls, Nanos length) const {
  return __int128{100} * calls.ok * baseline_length_ >=
         __int128{kSuspiciousThroughputPercent} * baseline_responses_ * length;
}

bool SuccessRate::StreamLooksRecovered(const Stream& stream,
                                       const StreamCalls& calls,
                                       const Interval& calm) const {
  const auto last = [&](std::size_t count) -> std::optional<Tally> {
    const std::optional<Nanos> start = calls.StartOfNthLatestCall(count);
    if (start < calm.from_ns) return std::nullopt;
    return calls.TallyCompleted(
        {std::min(*start, LatestWindow(calm).from_ns), calm.to_ns});
  };
  if (const auto many = last(kLongWindowCalls);
      many && HasNormalErrors(stream, *many)) {
    return true;
  }
  if (const auto few = last(kWindowCalls); few && few->ok == few->all) {
    return true;
  }
  // A rare kind of request is not waited for, unless it has failed since its
  // first success.
  const std::optional<Nanos> first = calls.FirstSuccessSince(calm.from_ns);
  if (!first) return false;
  const Tally since_first = calls.TallyCompleted({*first, calm.to_ns});
  return since_first.ok == since_first.all;
}

bool SuccessRate::LooksRecovered(const CallsByStream& calls,
                                 const Interval& calm) const {
  const Interval window = LatestWindow(calm);
  return calm.length() >= kMinWindow &&
         TallyAllStreams(calls, calm).ok >= kWindowCalls &&
         HasNormalThroughput(TallyAllStreams(calls, window), window.length()) &&
         absl::c_all_of(calls, [&](const auto& one) {
           return StreamLooksRecovered(one.first, one.second, calm);
         });
}

std::vector<Suspicion> SuccessRate::SuspectedOutages(
    const CallsByStream& calls, const Interval& time) const {
  std::vector<Suspicion> suspects;
  Nanos silence = time.length();
  for (const auto& [stream, its_calls] : calls) {
    silence = std::min(silence, its_calls.LongestSilence(time));
    const Tally tally = its_calls.TallyCompleted(time);
    if (tally.all - tally.ok < kMinFailures || HasNormalErrors(stream, tally)) {
      continue;
    }
    suspects.push_back({.stream = stream,
                        .time = time,
                        .calls = tally,
                        .kind = Suspicion::Kind::kErrors,
                        .failure_streaks = its_calls.FailureStreaksIn(time)});
  }
  const Tally total = TallyAllStreams(calls, time);
  if (!calls.empty() && time.length() >= kMinWindow &&
      !HasNormalThroughput(total, time.length())) {
    suspects.push_back({.stream = calls.begin()->first,
                        .time = time,
                        .calls = total,
                        .kind = Suspicion::Kind::kSlow,
                        .longest_silence = silence});
  }
  return suspects;
}

bool HasEnoughCalls(const CallsByStream& streams, const Interval& time) {
  return TallyAllStreams(streams, time).all >= kWindowCalls &&
         absl::c_all_of(streams, [&](const auto& one) {
           const Tally calls = one.second.TallyCompleted(time);
           return calls.ok == calls.all || calls.all >= kLongWindowCalls;
         });
}

bool IsConclusive(const CallsByStream& streams, const Interval& time) {
  return HasEnoughCalls(streams, time) &&
         absl::c_all_of(streams, [&](const auto& one) {
           const Tally calls = one.second.TallyCompleted(time);
           return calls.OkPerMillion() >=
                      kFullRatePpm - kSuspiciousDropIfErrorFree ||
                  calls.all - calls.ok >= kConclusiveFailures ||
                  calls.all >= kConclusiveCalls || calls.all == 0;
         });
}

bool HasEnoughOutages(const CallsByStream& streams, const Interval& time) {
  return absl::c_all_of(streams, [&](const auto& one) {
    const Tally calls = one.second.TallyCompleted(time);
    const FailureStreaks runs = one.second.FailureStreaksIn(time);
    const std::uint64_t per_100 = CallsPerHundredSamples(calls, runs);
    return calls.all == 0 ||
           calls.OkPerMillion() >= kFullRatePpm - kSuspiciousDropIfErrorFree ||
           IsMostlyDown(calls, runs) ||
           (runs.count >= kMinFailures &&
            100 * (calls.all - calls.ok) >= kConclusiveFailures * per_100) ||
           100 * calls.all >= kConclusiveCalls * per_100;
  });
}

ControlComparison CompareWithControl(const Suspicion& suspect,
                                     const CallsByStream& control,
                                     Nanos control_end, std::uint32_t nodes) {
  using enum ControlComparison::Result;
  const Tally& ours = suspect.calls;
  if (suspect.kind == Suspicion::Kind::kSlow) {
    const Tally usual = TallyAllStreams(control, suspect.time);
    const bool is_worse = usual.ok >= kWindowCalls &&
                          100 * ours.ok < kFailingThroughputPercent * usual.ok;
    return {is_worse ? kWorse : kNormal, usual};
  }
  const auto calls = control.find(suspect.stream);
  if (calls == control.end()) return {};
  const Tally usual = calls->second.TallyCompleted(suspect.time);
  if (!FailsMoreOften(ours, usual)) return {kNormal, usual};
  // If calls fail even without faults, they may do so in episodes, such as lock
  // convoys. One window of the control run is then no fair comparison.
  if (usual.OkPerMillion() >= kErrorFreeRatePpm) return {kWorse, usual};
  const Tally worst = WorstWindow(calls->second, suspect.time, control_end);
  const bool is_unsteady = !FailsMoreOften(ours, worst) ||
                           (nodes > 1 && DropMayBeDueToNodeRoles(ours, worst));
  return {is_unsteady ? kUnsteady : kWorse, usual};
}

bool IsBasedOnFewOutages(const Suspicion& suspect, const Tally& control) {
  const Tally& ours = suspect.calls;
  if (suspect.kind != Suspicion::Kind::kSlow) {
    return !IsMostlyDown(ours, suspect.failure_streaks) &&
           !HasSignificantOutages(ours, suspect.failure_streaks, control);
  }
  // The throughput must also be too low outside the longest outage.
  const Nanos length = suspect.time.length();
  return Wide{100} * ours.ok * length >= Wide{kFailingThroughputPercent} *
                                             control.ok *
                                             (length - suspect.longest_silence);
}

bool NeedsLongerControl(const Suspicion& suspect, const Tally& control) {
  return suspect.kind != Suspicion::Kind::kSlow &&
         control.OkPerMillion() < kHealthyRate;
}

// The median of a control run is hardly below `fastest`, so a system that is
// always slow needs no long samples. Half the factor leaves a margin.
bool IsSuspectSample(const NodeSample& sample, Nanos fastest) {
  return sample.calls.ok < sample.calls.all ||
         sample.latency > std::max(kFailingExtraLatency,
                                   kFailingLatencyFactor / 2 * fastest);
}

std::optional<Degradation> DegradationOf(std::span<const NodeSample> samples,
                                         std::span<const NodeSample> control,
                                         std::size_t index) {
  const NodeSample& ours = samples[index];
  const NodeSample& usual = control[index];
  if (ours.is_single_call_probe) {
    const auto serves = [&ours](const NodeSample& one) {
      return one.is_single_call_probe && one.request == ours.request &&
             one.calls.ok > 0;
    };
    const auto now = std::size_t(absl::c_count_if(samples, serves));
    const auto before = std::size_t(absl::c_count_if(control, serves));
    // If only a leader serves, the final reads show whether there is one.
    if (serves(ours) || !serves(usual) || now >= before || before < 2)
      return std::nullopt;
    return Degradation{Degradation::Kind::kFewerServingNodes, ours, usual, now,
                       before};
  }
  if (FailsMoreOften(ours.calls, usual.calls) &&
      !DropMayBeDueToNodeRoles(ours.calls, usual.calls) &&
      (MostCallsFail(ours.calls) ||
       HasSignificantOutages(ours.calls, ours.failure_streaks, usual.calls))) {
    return Degradation{Degradation::Kind::kMoreFailures, ours, usual};
  }
  if (usual.calls.ok == 0 ||
      ours.latency <= std::max(kFailingLatencyFactor * usual.latency,
                               usual.latency + kFailingExtraLatency)) {
    return std::nullopt;
  }
  return Degradation{Degradation::Kind::kHigherLatency, ours, usual};
}

}  // namespace wringer::sim
