#include "sim/verdict/serving.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "reports/report/figures.h"
#include "sim/design/design.h"
#include "sim/verdict/why_unserved.h"

namespace wringer::sim {
namespace {

using reports::CountText;
using reports::Interval;
using reports::LineSign;
using reports::ServedStream;
using reports::ShortDuration;
using reports::Tally;

// Minimum sample sizes for HardlyAny, if none or if some operations succeeded.
// With fewer operations, one fault may have hit them all.
constexpr std::uint64_t kEnoughIfNone = 5;
constexpr std::uint64_t kEnoughIfSome = 20;
constexpr Nanos kLongEnough = 2 * kSecond;

struct Quiet {
  Interval time;
  // When the first fault began, and the last one ended; unset without faults.
  std::optional<Interval> faults;
};

// Such damage is permanent, because no other node has a copy.
bool DamagesTheOnlyCopy(const Scenario& scenario, FaultKind kind) {
  return scenario.cluster.nodes == 1 && InfoOf(kind).instant &&
         InfoOf(kind).breaks == FaultClass::kDamage;
}

// Returns the last part of the load in which no fault disturbed the cluster;
// nullopt if a fault was active until the end, or until shortly before it.
std::optional<Quiet> QuietTime(const Scenario& scenario,
                               const RunResult& result) {
  Quiet quiet{.time = {0, result.load_ended}, .faults = {}};
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective) continue;
    if (entry.ended_at < 0 || DamagesTheOnlyCopy(scenario, entry.fault.kind)) {
      return std::nullopt;
    }
    const Nanos end = entry.ended_at + entry.effect.lasted_longer;
    if (!quiet.faults) quiet.faults = {entry.fired_at, end};
    quiet.faults->from_ns = std::min(quiet.faults->from_ns, entry.fired_at);
    quiet.faults->to_ns = std::max(quiet.faults->to_ns, end);
  }
  if (!quiet.faults) return quiet;
  quiet.time.from_ns =
      quiet.faults->to_ns + DesignOf(scenario).RepairTime(scenario);
  if (quiet.time.length() < kLongEnough) return std::nullopt;
  return quiet;
}

bool HardlyAny(const Tally& tally) {
  if (tally.ok == 0) return tally.all >= kEnoughIfNone;
  return tally.all >= kEnoughIfSome && tally.ok * 10 <= tally.all;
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
      if (!HardlyAny(tally)) continue;
      unserved_.push_back(&stream);
      absl::StrAppend(&counts_, counts_.empty() ? "" : " and ",
                      CountedText(tally, streams.NameOf(stream)));
    }
  }

  void Judge(Verdict* verdict) const {
    if (unserved_.empty()) return;
    const Reason why = WhyUnserved(scenario_, result_, streams_,
                                   *unserved_.front(), quiet_.time);
    const bool overload = why.kind == Reason::Kind::kOverload ||
                          why.kind == Reason::Kind::kBusyDisk ||
                          why.kind == Reason::Kind::kNoAnswer;
    if (!result_.stuck_because.empty() || !result_.halts.empty()) {
      return AddLine(LineSign::kNeutral, Text(why), "", verdict);
    }
    if (overload && !ServedBefore()) {
      // If the scenario expects a violation, the run fails unless it appears.
      if (scenario_.expect.violation) return;
      verdict->inconclusive = true;
      return AddLine(LineSign::kWarning, Text(why), "INCONCLUSIVE", verdict);
    }
    AddLine(LineSign::kViolated, Text(why), "LIVENESS", verdict);
    verdict->violations.push_back(
        {overload ? "liveness/metastable" : "liveness/unserved", Text(why)});
  }

 private:
  static void AddLine(LineSign sign, std::string text, const char* word,
                      Verdict* verdict) {
    verdict->lines.push_back({sign, "serves", std::move(text), word});
  }

  // "none of 3,402 writes succeeded from 13.2 s on, though the last fault ended
  // at 12.0 s: no node led".
  std::string Text(const Reason& why) const {
    if (!quiet_.faults) {
      return absl::StrCat(counts_,
                          " succeeded, and no fault explains it: ", why.text);
    }
    return absl::StrCat(counts_, " succeeded from ",
                        ShortDuration(quiet_.time.from_ns),
                        " on, though the last fault ended at ",
                        ShortDuration(quiet_.faults->to_ns), ": ", why.text);
  }

  bool ServedBefore() const {
    if (!quiet_.faults) return false;
    const Interval before{0, quiet_.faults->from_ns};
    // An overloaded cluster also answers until its queue is full. That does not
    // count as having served.
    if (HadBacklog(result_, before)) return false;
    return std::any_of(unserved_.begin(), unserved_.end(),
                       [&](const ServedStream* stream) {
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

}  // namespace

void JudgeServing(const Scenario& scenario, const RunResult& result,
                  const Streams& streams, Verdict* verdict) {
  const std::optional<Quiet> quiet = QuietTime(scenario, result);
  if (quiet) Serving(scenario, result, streams, *quiet).Judge(verdict);
}

}  // namespace wringer::sim
