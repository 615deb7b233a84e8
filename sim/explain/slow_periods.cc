#include "sim/explain/slow_periods.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/report/figures.h"
#include "reports/report/from_history.h"
#include "sim/explain/explainer.h"

namespace wringer::sim {
namespace {

using reports::Interval;
using reports::ServedStream;

constexpr std::size_t kMaxSpells = 8;
// A delay is one outage or one slow part of the load; a spell is made of delays
// with the same cause. At most this many delays get an explanation, because
// each search for a cause reads the whole history.
constexpr std::size_t kMaxExplained = 100;
// Delays with a longer gap between them are separate spells.
constexpr Nanos kMaxGap = kSecond;
// The load is divided into equal parts. A part is slow if the 99th percentile
// of its latency is at least kNoticed, and at least kTimesUsual times that of a
// fast part (a tenth of the parts are faster). The median part is not used as
// the reference: if a fault lasts for most of the run, it is slow too.
constexpr std::int64_t kTimesUsual = 5;
constexpr Nanos kNoticed = 10 * kMillisecond;
// A single call also makes a part slow, if it takes at least this long and
// reaches the limit described above.
constexpr Nanos kLongCall = 500 * kMillisecond;
constexpr std::size_t kMaxParts = 256;

struct Found {
  Interval time;
  std::string what;
  const ServedStream* stream = nullptr;
  Nanos wait = 0;   // the length that `what` names
  Interval waited;  // the outage or the call that `reason` explains
  Reason reason{};
  std::size_t delays = 1;  // how many were merged into this one
};

bool Overlaps(const Interval& a, const Interval& b) {
  return a.from_ns < b.to_ns && b.from_ns < a.to_ns;
}

// If reads and writes of a group stop together, only the writes are listed.
// A spanning stream is listed only if no other stream stops then.
void AddOutages(const Streams& streams, std::vector<Found>* found) {
  for (const ServedStream& stream : streams.all()) {  // writes come first
    for (const Interval& outage : stream.service.outages()) {
      const auto same = [&](const Found& other) {
        return (other.stream->group == stream.group ||
                (stream.spanning && !other.stream->spanning)) &&
               Overlaps(other.time, outage) &&
               2 * other.time.length() > outage.length();
      };
      if (std::any_of(found->begin(), found->end(), same)) continue;
      found->push_back(
          {outage,
           absl::StrCat("no ", streams.NameOf(stream), " completed for ",
                        reports::ShortDuration(outage.length())),
           &stream, outage.length(), outage});
    }
  }
}

// The slowest call that ended in a part of the load.
struct Slowest {
  Interval time;
  const ServedStream* stream = nullptr;  // null if there is none
};

// For each bucket, the slowest call that succeeded if `ok` is true, else the
// slowest call that did not succeed.
std::vector<Slowest> SlowestOf(const RunResult& result, const Streams& streams,
                               const reports::Buckets& buckets, bool ok) {
  std::vector<Slowest> all(buckets.list.size());
  for (const ServedStream& stream : streams.all()) {
    for (const StreamCall& call : CallsOf(result, streams, stream)) {
      Slowest& slowest = all[std::size_t(call.time.to_ns / buckets.length_ns)];
      if (call.ok == ok && call.time.length() > slowest.time.length()) {
        slowest = {call.time, &stream};
      }
    }
  }
  return all;
}

void AddSlowParts(const RunResult& result, const Streams& streams,
                  std::vector<Found>* found) {
  const auto parts = std::clamp<std::size_t>(
      static_cast<std::size_t>(result.load_ended / kSecond), 1, kMaxParts);
  const reports::Buckets buckets =
      reports::BucketsOf(result.history, result.load_ended, parts,
                         std::numeric_limits<std::uint32_t>::max());
  std::vector<std::int64_t> sorted;
  for (const reports::ReportBucket& bucket : buckets.list) {
    if (bucket.p99_ns > 0) sorted.push_back(bucket.p99_ns);
  }
  if (sorted.empty()) return;
  std::sort(sorted.begin(), sorted.end());
  const std::int64_t limit =
      std::max(kNoticed, kTimesUsual * sorted[sorted.size() / 10]);
  const auto answered = SlowestOf(result, streams, buckets, /*ok=*/true);
  const auto lost = SlowestOf(result, streams, buckets, /*ok=*/false);
  const std::vector<Found> outages = *found;
  for (std::size_t i = 0; i < buckets.list.size(); ++i) {
    const reports::ReportBucket& bucket = buckets.list[i];
    const Nanos from = static_cast<Nanos>(i) * buckets.length_ns;
    const Interval time{from, from + buckets.length_ns};
    const auto add = [&](const Slowest& call, Nanos wait, std::string what) {
      const auto known = [&](const Found& outage) {
        return Overlaps(outage.time, {time.from_ns - wait, time.to_ns});
      };
      if (call.stream == nullptr || absl::c_any_of(outages, known)) return;
      found->push_back({time, std::move(what), call.stream, wait, call.time});
    };
    const std::uint64_t failed = bucket.failed + bucket.unknown;
    const std::uint64_t all = failed + bucket.reads + bucket.writes;
    const Slowest& slowest = lost[i].time.length() > answered[i].time.length()
                                 ? lost[i]
                                 : answered[i];
    const Nanos longest = slowest.time.length();
    if (failed > 0 && 100 * failed >= all) {
      add(lost[i], std::max(lost[i].time.length(), bucket.p99_ns),
          absl::StrCat(reports::CountText(failed), " of ",
                       reports::CountText(all),
                       " calls failed or got no response"));
    } else if (bucket.p99_ns >= limit) {
      add(answered[i], bucket.p99_ns,
          absl::StrCat("the slowest 1 % of calls took ",
                       reports::ShortDuration(bucket.p99_ns), " or more"));
    } else if (longest >= std::max(limit, kLongCall)) {
      add(slowest, longest,
          absl::StrCat("a client waited ", reports::ShortDuration(longest)));
    }
  }
}

// Keeps the `most` longest, sorted by time, and returns the others.
std::vector<Found> KeepLongest(std::size_t most, std::vector<Found>* found) {
  absl::c_stable_sort(*found, [](const Found& a, const Found& b) {
    return a.time.length() > b.time.length();
  });
  most = std::min(most, found->size());
  std::vector<Found> others(found->begin() + std::ptrdiff_t(most),
                            found->end());
  found->resize(most);
  absl::c_stable_sort(*found, [](const Found& a, const Found& b) {
    return a.time.from_ns < b.time.from_ns;
  });
  return others;
}

// Adds `next` to an earlier spell with the same cause, or as a new spell.
void Merge(Found next, std::vector<Found>* spells) {
  // Ignore the text after the colon, because its measured values differ.
  const auto cause = [](const Found& one) {
    return one.reason.text.substr(0, one.reason.text.find(':'));
  };
  const auto same = absl::c_find_if(*spells, [&](const Found& spell) {
    return next.time.from_ns - spell.time.to_ns <= kMaxGap &&
           cause(spell) == cause(next);
  });
  if (same == spells->end()) return spells->push_back(std::move(next));
  const Interval both{same->time.from_ns,
                      std::max(same->time.to_ns, next.time.to_ns)};
  const std::size_t delays = same->delays + 1;
  if (next.wait > same->wait) *same = std::move(next);
  same->time = both;
  same->delays = delays;
}

}  // namespace

std::vector<SlowPeriod> SlowPeriods(const Scenario& scenario,
                                    const RunResult& result,
                                    const Streams& streams,
                                    std::size_t* left_out) {
  std::vector<Found> found;
  AddOutages(streams, &found);
  if (!streams.all().empty()) AddSlowParts(result, streams, &found);
  std::vector<Found> others = KeepLongest(kMaxExplained, &found);
  std::vector<Found> merged;
  for (Found& one : found) {
    one.reason = ExplainerOf(scenario).WhyUnserved(scenario, result, streams,
                                                   *one.stream, one.waited);
    Merge(std::move(one), &merged);
  }
  for (Found& spell : merged) {
    spell.delays += std::erase_if(others, [&](const Found& other) {
      return Overlaps(other.time, spell.time);
    });
  }
  const std::size_t shorter = KeepLongest(kMaxSpells, &merged).size();
  if (left_out != nullptr) *left_out = shorter + others.size();
  std::vector<SlowPeriod> spells;
  for (Found& one : merged) {
    if (one.delays > 1) {
      absl::StrAppend(&one.what, " (the worst of ", one.delays,
                      " delays until ", reports::ShortDuration(one.time.to_ns),
                      ")");
    }
    spells.push_back({one.time, one.what, one.reason.text, one.reason.known});
  }
  return spells;
}

}  // namespace wringer::sim
