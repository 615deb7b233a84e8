#include "sim/verdict/serving.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/report/figures.h"
#include "sim/design/design.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/why_unserved.h"

namespace wringer::sim {
namespace {

using reports::CountText;
using reports::Interval;
using reports::LineSign;
using reports::ServedStream;
using reports::ShortDuration;
using reports::Tally;

// HardlyAny needs this many operations to decide that a stream was not served:
// the first number if none of them succeeded, the second if some did. With
// fewer operations, one fault may have hit them all.
constexpr std::uint64_t kEnoughIfNone = 5;
constexpr std::uint64_t kEnoughIfSome = 20;
constexpr Nanos kLongEnough = 2 * kSecond;

// A clock that drifts by at most this much disturbs no timeout.
constexpr std::int64_t kHarmlessDrift = 1'000;  // ppm

// A part of the load in which no fault disturbed the cluster.
struct Quiet {
  Interval time;
  // When the first of the earlier faults began, and the last one ended; unset
  // if there were none, or if the cluster has served since then.
  std::optional<Interval> faults;
  // `time` begins before the repair time has passed: the time that the design
  // may need to recover from a fault (Design::RepairTime).
  bool early = false;
  // `faults` ends with a burst of load, which counts as a fault here.
  bool after_burst = false;
  // `time` is only the last part of a quiet time. The cluster served before it.
  bool served_at_first = false;
  // Slight faults (IsSlight) may be active in `time`, and are not in `faults`.
  bool skips_slight = false;
  // One call is enough for a warning, if the clients waited in all of `time`.
  bool few_calls = false;
};

// How long the design may need after a fault to serve again. Leaderless nodes
// wait for their repair only if they have lost data. Otherwise they serve as
// soon as they notice that the others answer.
Nanos TimeToServe(const Scenario& scenario, const RunResult& result) {
  const Design& design = DesignOf(scenario);
  const Nanos repair = design.RepairTime(scenario);
  const auto may_lose_data = [](const LedgerEntry& entry) {
    const FaultClass breaks = InfoOf(entry.fault.kind).breaks;
    return breaks == FaultClass::kDamage || breaks == FaultClass::kPowerLoss;
  };
  // A request that was sent during the fault may wait for its whole timeout. If
  // the timeout could cover a whole judged part, wait for the timeout first.
  const Nanos timeout = scenario.workload.timeout;
  const Nanos least = timeout > kLongEnough ? timeout : 0;
  if (design.facts().has_log ||
      absl::c_any_of(result.ledger.entries(), may_lose_data)) {
    return std::max(least, repair);
  }
  const Nanos timeouts = design.PatienceOf(scenario).wait +
                         scenario.replication.quorum.request_timeout;
  return std::max(least, std::min(repair, 4 * kSecond + 2 * timeouts));
}

// Whether a fault is a pause, a clock step or a delay that is far shorter than
// the timeouts. It may start an outage, but it cannot explain a long one.
bool IsSlight(const Scenario& scenario, const LedgerEntry& entry) {
  Nanos most = std::min(10 * kMillisecond, scenario.workload.timeout / 10);
  const Nanos patience = DesignOf(scenario).PatienceOf(scenario).wait;
  if (patience > 0) most = std::min(most, patience / 10);
  const FaultSpec& fault = entry.fault;
  if (fault.kind == FaultKind::kPause) {
    return entry.ended_at >= 0 && entry.ended_at - entry.fired_at <= most;
  }
  if (fault.kind == FaultKind::kClockStep) return std::abs(fault.by) <= most;
  // The limit for links is lower, because one request needs several messages.
  const LinkParams& link = fault.link;
  return fault.kind == FaultKind::kLink && !link.hold && link.bandwidth == 0 &&
         link.loss == 0 && link.duplicate == 0 && link.reorder == 0 &&
         link.delay.high + link.delay.tail <= most / 10;
}

// True if a slight fault fired, and the slight pauses together take at most 2%
// of the load.
bool HasSlightFaults(const Scenario& scenario, const RunResult& result) {
  bool any = false;
  Nanos paused = 0;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (!entry.fired || !IsSlight(scenario, entry)) continue;
    any = true;
    if (entry.fault.kind == FaultKind::kPause) {
      paused += entry.ended_at - entry.fired_at;
    }
  }
  return any && 50 * paused <= result.load_ended;
}

// True if the fault damages the disk of a single-node cluster. Such damage is
// permanent, because no other node has a copy.
bool DamagesTheOnlyCopy(const Scenario& scenario, FaultKind kind) {
  return scenario.cluster.nodes == 1 && InfoOf(kind).instant &&
         InfoOf(kind).breaks == FaultClass::kDamage;
}

// The bursts of load after which there is enough time to judge the cluster.
// Other bursts count as normal load; otherwise no time would be left to judge.
std::vector<Interval> Bursts(const Scenario& scenario, Nanos end,
                             Nanos repair) {
  const auto all = PlannedLoadOf(scenario.workload, end).bursts;
  std::vector<Interval> bursts;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Nanos next = i + 1 < all.size() ? all[i + 1].from_ns : end;
    if (next - all[i].to_ns >= repair + kLongEnough) bursts.push_back(all[i]);
  }
  return bursts;
}

// When faults, halts and `bursts` disturbed the cluster, sorted by their
// beginning.
std::vector<Interval> Disturbances(const Scenario& scenario,
                                   const RunResult& result,
                                   const std::vector<Interval>& bursts,
                                   bool skips_slight) {
  std::vector<Interval> times = bursts;
  // Omit a halt if too little of the load remains after it to judge the
  // cluster. Such a halt excuses an outage instead (Serving::NodeWasHalted).
  const Nanos latest =
      result.load_ended - kLongEnough - TimeToServe(scenario, result);
  for (const auto& [from, to] : result.halted) {
    if (to <= latest) times.push_back({from, to});
  }
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective) continue;
    if (skips_slight && IsSlight(scenario, entry)) continue;
    const FaultSpec& fault = entry.fault;
    if (fault.kind == FaultKind::kClockDrift &&
        std::abs(fault.rate) <= kHarmlessDrift) {
      continue;
    }
    const bool stays =
        entry.ended_at < 0 || DamagesTheOnlyCopy(scenario, fault.kind);
    times.push_back(
        {entry.fired_at, stays ? result.load_ended
                               : entry.ended_at + entry.effect.lasted_longer});
  }
  std::sort(times.begin(), times.end(),
            [](const auto& a, const auto& b) { return a.from_ns < b.from_ns; });
  return times;
}

// Returns the quiet times, the latest first. A quiet time begins `repair` after
// the earlier faults have ended. If the latest is too short to judge, appends
// an `early` quiet time, which begins as soon as the last fault ends.
std::vector<Quiet> QuietTimes(const Scenario& scenario, const RunResult& result,
                              Nanos repair, bool skips_slight) {
  const Nanos end = result.load_ended;
  const std::vector<Interval> bursts = Bursts(scenario, end, repair);
  std::vector<Quiet> times;
  std::optional<Interval> past;
  for (const Interval& fault :
       Disturbances(scenario, result, bursts, skips_slight)) {
    const Interval before = past.value_or(Interval{fault.from_ns, 0});
    times.push_back(
        {{before.to_ns + repair, std::min(fault.from_ns, end)}, past});
    past = {before.from_ns, std::max(before.to_ns, fault.to_ns)};
  }
  if (!past) return {{{0, end}, past}};
  times.push_back({{past->to_ns + repair, end}, past});
  std::reverse(times.begin(), times.end());
  if (times.front().time.length() < kLongEnough) {
    times.push_back({{past->to_ns, end}, past, /*early=*/true});
  }
  for (Quiet& quiet : times) {
    quiet.skips_slight = skips_slight;
    quiet.after_burst = absl::c_any_of(bursts, [&](const Interval& burst) {
      return quiet.faults && quiet.faults->to_ns == burst.to_ns;
    });
  }
  return times;
}

bool HardlyAny(const ServedStream& stream, const Tally& tally) {
  // A transaction or scan may also fail because of another group. So one
  // success is enough to show that this group serves.
  if (stream.spanning) return tally.ok == 0 && tally.all >= kEnoughIfSome;
  if (tally.ok == 0) return tally.all >= kEnoughIfNone;
  return tally.all >= kEnoughIfSome && tally.ok * 10 <= tally.all;
}

// Returns the last part of `time`, at least `length` long, in which a stream
// was not served. A tally of the whole `time` would miss this part, because it
// also counts the earlier answers.
std::optional<Interval> UnservedEnd(const Streams& streams,
                                    const Interval& time, Nanos length) {
  if (time.length() < length) return std::nullopt;
  const Interval last{time.to_ns - length, time.to_ns};
  for (const ServedStream& stream : streams.all()) {
    const reports::Service& service = stream.service;
    const Nanos from = OutageUntil(service, time.to_ns).value_or(last).from_ns;
    const Interval end{std::clamp(from + 1, time.from_ns, last.from_ns),
                       time.to_ns};
    // Require calls in the first half of `last`. Clients whose calls began
    // later have not waited long.
    const bool asked =
        service.Open({last.from_ns, last.to_ns - length / 2}).all > 0;
    if (asked && HardlyAny(stream, service.Open(end))) return end;
  }
  return std::nullopt;
}

// Runs the load again without faults, and returns true if it is not served then
// either. An early fault may have come before the queues were full, so the run
// itself cannot show that the load is too high.
bool IsUnservedWithoutFaults(Scenario scenario, std::uint64_t seed) {
  // Without a fault, the queues need more time to fill.
  scenario.run.length += 2 * kLongEnough;
  const Nanos length = scenario.run.length;
  // A burst of load may be the cause of an overload, as a fault may.
  if (!PlannedLoadOf(scenario.workload, length).bursts.empty()) return false;
  scenario.faults = {};
  RunOptions options;
  options.seed = seed;
  options.oracles = false;
  options.until = length;
  const absl::StatusOr<RunResult> result = Run(scenario, options);
  return result.ok() &&
         UnservedEnd(Streams(*result), {0, length}, kLongEnough).has_value();
}

// "none of 3,402 writes"
std::string CountedText(const Tally& tally, const std::string& stream) {
  return absl::StrCat(
      tally.ok == 0 ? "none" : absl::StrCat("only ", CountText(tally.ok)),
      " of ", CountText(tally.all), " ", stream);
}

class Serving {
 public:
  Serving(const Scenario& scenario, const RunResult& result,
          const Streams& streams, const Quiet& quiet)
      : scenario_(scenario), result_(result), streams_(streams), quiet_(quiet) {
    for (const ServedStream& stream : streams.all()) {
      const Tally tally = stream.service.Open(quiet.time);
      const bool waited = quiet.few_calls && tally.all > 0 &&
                          stream.service.TimeServed(quiet.time) == 0;
      if (!waited && !HardlyAny(stream, tally)) continue;
      unserved_.push_back(&stream);
      absl::StrAppend(&counts_, counts_.empty() ? "" : " and ",
                      CountedText(tally, streams.NameOf(stream)));
    }
  }

  bool served() const { return unserved_.empty(); }

  // REQUIRES: !served().
  void Judge(Verdict* verdict) const {
    const Reason why = WhyUnserved(scenario_, result_, streams_,
                                   *unserved_.front(), quiet_.time);
    const bool overload = why.kind == Reason::Kind::kOverload ||
                          why.kind == Reason::Kind::kBusyDisk ||
                          why.kind == Reason::Kind::kNoAnswer;
    const bool excused =
        NodeWasHalted() || (!result_.stuck_because.empty() &&
                            !OnlyLacksRepair(scenario_, result_));
    // A load that is a little too high fills the queues only after some time.
    // That is no violation, and the earlier answers have tested the cluster.
    const bool filled_up =
        quiet_.served_at_first
            ? LoadWasRaised() ||
                  (overload && why.kind != Reason::Kind::kNoAnswer)
            : quiet_.after_burst && overload && LoadWasRaised();
    // Only warn in these cases. The design may need more time, or a later fault
    // (such as an operator's command) may have repaired the cluster.
    if (filled_up || quiet_.early || ServedLater() || OperatorActsLater()) {
      if (excused) return;
      // A long overload at the end might never stop by itself (it might be
      // "metastable"), so the run must not pass.
      const bool suspect = why.kind == Reason::Kind::kOverload && !filled_up &&
                           !scenario_.expect.violation && EndsInLongOutage();
      verdict->inconclusive |= suspect;
      return AddLine(LineSign::kWarning, Text(why),
                     suspect ? "INCONCLUSIVE" : kNotJudged, verdict);
    }
    if (excused) return AddLine(LineSign::kNeutral, Text(why), "", verdict);
    const bool never = overload && !ServedBefore();
    const bool too_high =
        overload && !never && IsUnservedWithoutFaults(scenario_, result_.seed);
    if (never || too_high) {
      // A run that expects a violation must not become inconclusive here: it
      // has to fail if the violation does not appear.
      if (scenario_.expect.violation) return;
      verdict->inconclusive = true;
      const char* note =
          too_high ? "; the load is too high even without faults" : "";
      return AddLine(LineSign::kWarning, Text(why) + note, "INCONCLUSIVE",
                     verdict);
    }
    AddLine(LineSign::kViolated, Text(why), "LIVENESS", verdict);
    verdict->violations.push_back(
        {overload ? "liveness/metastable" : "liveness/unserved", Text(why)});
  }

 private:
  // Whether a burst of load begins in the quiet time. With `served_at_first`:
  // whether a burst is active at the end of that time.
  bool LoadWasRaised() const {
    const Interval& time = quiet_.time;
    return absl::c_any_of(
        PlannedLoadOf(scenario_.workload, result_.load_ended).bursts,
        [&](const Interval& burst) {
          if (quiet_.served_at_first) {
            return burst.from_ns < time.to_ns && burst.to_ns >= time.to_ns;
          }
          return burst.from_ns >= time.from_ns && burst.from_ns < time.to_ns;
        });
  }

  // Whether a node was halted in the quiet time, or in the repair time before.
  bool NodeWasHalted() const {
    const Nanos repair = TimeToServe(scenario_, result_);
    return absl::c_any_of(result_.halted, [&](const auto& halt) {
      const auto& [from, to] = halt;
      return from < quiet_.time.to_ns && to > quiet_.time.from_ns - repair;
    });
  }

  // Whether the load ends with an outage that is long enough to judge. Faults
  // during the outage are ignored here.
  bool EndsInLongOutage() const {
    const Nanos repair = TimeToServe(scenario_, result_);
    return UnservedEnd(streams_, {0, result_.load_ended}, repair + kLongEnough)
        .has_value();
  }

  bool OperatorActsLater() const {
    return absl::c_any_of(result_.ledger.entries(), [&](const auto& entry) {
      return entry.fired && entry.fired_at >= quiet_.time.to_ns &&
             InfoOf(entry.fault.kind).breaks == FaultClass::kConfig;
    });
  }

  static void AddLine(LineSign sign, std::string text, const char* word,
                      Verdict* verdict) {
    verdict->lines.push_back({sign, "serves", std::move(text), word});
  }

  // "none of 3,402 writes succeeded from 13.2 s on, though the last fault ended
  // at 12.0 s: no node led".
  std::string Text(const Reason& why) const {
    const bool last = quiet_.time.to_ns == result_.load_ended;
    const std::string until =
        last ? "" : absl::StrCat(" until ", ShortDuration(quiet_.time.to_ns));
    const Nanos from = quiet_.time.from_ns;
    const std::string when =
        from == 0
            ? until
            : absl::StrCat(" from ", ShortDuration(from), last ? " on" : until);
    std::string cause = "and no fault explains it";
    if (quiet_.faults && quiet_.faults->to_ns > from) {
      cause = "but a fault was active in that time";
    } else if (quiet_.faults) {
      const char* fault =
          quiet_.skips_slight ? "last serious fault" : "last fault";
      cause = absl::StrCat("though the ",
                           quiet_.after_burst ? "burst of load" : fault,
                           " ended at ", ShortDuration(quiet_.faults->to_ns));
    }
    return absl::StrCat(counts_, " succeeded", when, ", ", cause, ": ",
                        why.text);
  }

  bool ServedLater() const {
    const Interval later{quiet_.time.to_ns, result_.load_ended};
    return later.length() > 0 &&
           absl::c_all_of(unserved_, [&](const ServedStream* stream) {
             const Tally tally = stream->service.Open(later);
             return tally.ok * 10 > tally.all;
           });
  }

  bool ServedBefore() const {
    if (!quiet_.faults) return false;
    // Look at the time before the first real fault. If only bursts came before
    // the quiet time, look at the time before the first burst.
    Nanos first = quiet_.time.from_ns;
    for (const Interval& fault :
         Disturbances(scenario_, result_, {}, quiet_.skips_slight)) {
      first = std::min(first, fault.from_ns);
    }
    const Interval before{
        0, first < quiet_.time.from_ns ? first : quiet_.faults->from_ns};
    if (ServedIn(before)) return true;
    // The time before the first fault may be too short to judge. So also look
    // at the times between the faults.
    const Nanos repair = TimeToServe(scenario_, result_);
    return absl::c_any_of(
        QuietTimes(scenario_, result_, repair, quiet_.skips_slight),
        [&](const Quiet& other) {
          return other.faults && other.time.to_ns <= quiet_.time.from_ns &&
                 other.time.length() >= kLongEnough && ServedIn(other.time);
        });
  }

  bool ServedIn(const Interval& before) const {
    // An overloaded cluster also answers until its queue is full. That does not
    // count as having served.
    if (HadBacklog(result_, before)) return false;
    return absl::c_any_of(unserved_, [&](const ServedStream* stream) {
      const Tally tally = stream->service.Open(before);
      return tally.all > 0 && 2 * tally.ok > tally.all;
    });
  }

  const Scenario& scenario_;
  const RunResult& result_;
  const Streams& streams_;
  const Quiet& quiet_;
  std::vector<const ServedStream*> unserved_;
  std::string counts_;
};

// Final reads begin when the cluster has settled, so all should succeed.
void JudgeFinalReads(const Scenario& scenario, const RunResult& result,
                     Verdict* verdict) {
  if (!result.converged_after) return;
  std::uint64_t failed = 0;
  const reports::Operation* shown = nullptr;
  bool unowned = false;
  for (const reports::Operation& op : result.history.ops()) {
    if (op.kind != reports::OpKind::kGet || op.call_ns < result.settled_at ||
        op.outcome == reports::Outcome::kOk) {
      continue;
    }
    ++failed;
    if (unowned) continue;
    shown = &op;
    unowned = result.history.name(op.error) == "wrong shard";
  }
  if (shown == nullptr) return;
  std::string text =
      absl::StrCat(Counted(failed, "final read"), " failed, such as that of \"",
                   result.history.key_name(shown->key), "\"");
  const bool dead =
      unowned && absl::c_any_of(result.ledger.entries(), [](const auto& entry) {
        return entry.effect.silent_losses > 0;
      });
  if (dead) {
    text +=
        ": disks lost data unnoticed, and now the directory names a group that "
        "does not own the key";
  } else if (result.stays_unread) {
    text = absl::StrCat("the cluster has settled, but reads of \"",
                        result.history.key_name(shown->key), "\" keep failing");
  } else if (!result.unread_because.empty()) {
    absl::StrAppend(&text, ": ", result.unread_because);
  }
  if (!(dead ? scenario.expect.survives : result.stays_unread)) {
    return verdict->lines.push_back(
        {LineSign::kWarning, "final reads", text, kNotJudged});
  }
  verdict->lines.push_back(
      {LineSign::kViolated, "final reads", text, "LIVENESS"});
  verdict->violations.push_back(
      {dead ? "liveness/dead" : "liveness/unserved", text});
}

void JudgeQuietTimes(const Scenario& scenario, const RunResult& result,
                     const Streams& streams, bool skips_slight,
                     Verdict* verdict) {
  const auto unserved = [&](const Quiet& quiet) {
    const Serving serving(scenario, result, streams, quiet);
    if (!serving.served()) serving.Judge(verdict);
    return !serving.served();
  };
  const Nanos repair = TimeToServe(scenario, result);
  const std::vector<Quiet> times =
      QuietTimes(scenario, result, repair, skips_slight);
  for (const Quiet& quiet : times) {
    // A load without faults is judged even if it is short.
    if (times.front().faults && quiet.time.length() < kLongEnough) continue;
    if (unserved(quiet)) return;
    const auto end =
        UnservedEnd(streams, quiet.time, std::max(kLongEnough, repair));
    if (!end || quiet.early) continue;
    if (unserved({.time = *end, .faults = {}, .served_at_first = true})) return;
  }
  // An outage at the end that is too short to judge, or that a fault may
  // explain, gets a warning.
  Quiet last{
      {}, times.front().faults, /*early=*/true, times.front().after_burst};
  if (const auto end =
          UnservedEnd(streams, {0, result.load_ended}, kLongEnough)) {
    last.time = *end;
    unserved(last);
    return;
  }
  // Few clients that wait for long timeouts make too few calls for UnservedEnd.
  last.few_calls = true;
  for (const ServedStream& stream : streams.all()) {
    const auto outage = OutageUntil(stream.service, result.load_ended);
    if (!outage || outage->length() < kLongEnough) continue;
    last.time = {outage->from_ns + 1, outage->to_ns};
    if (unserved(last)) return;
  }
}

}  // namespace

void JudgeServing(const Scenario& scenario, const RunResult& result,
                  const Streams& streams, Verdict* verdict) {
  JudgeFinalReads(scenario, result, verdict);
  // Ignore the slight faults only if a trial without them finds a violation.
  // Otherwise count them as faults, because one of them may have started an
  // overload that does not stop by itself.
  Verdict trial;
  if (HasSlightFaults(scenario, result)) {
    JudgeQuietTimes(scenario, result, streams, /*skips_slight=*/true, &trial);
  }
  JudgeQuietTimes(scenario, result, streams,
                  /*skips_slight=*/!trial.violations.empty(), verdict);
}

}  // namespace wringer::sim
