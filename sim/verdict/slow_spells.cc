#include "sim/verdict/slow_spells.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/report/figures.h"
#include "reports/report/from_history.h"
#include "sim/verdict/why_unserved.h"

namespace wringer::sim {
namespace {

using reports::Interval;
using reports::ServedStream;

constexpr std::size_t kSpellsMost = 8;
// A part of the load is slow if its 99th percentile is at least kTimesUsual
// times that of the median part, and at least kNoticed.
constexpr std::int64_t kTimesUsual = 5;
constexpr Nanos kNoticed = 10 * kMillisecond;
constexpr std::size_t kPartsMost = 256;

struct Found {
  Interval time;
  std::string what;
  const ServedStream* stream = nullptr;
};

bool Overlaps(const Interval& a, const Interval& b) {
  return a.from_ns < b.to_ns && b.from_ns < a.to_ns;
}

// If reads and writes of a group stop together, only the writes are listed.
void AddOutages(const Streams& streams, std::vector<Found>* found) {
  for (const ServedStream& stream : streams.all()) {  // writes come first
    for (const Interval& outage : stream.service.outages()) {
      const auto same = [&](const Found& other) {
        return other.stream->group == stream.group &&
               Overlaps(other.time, outage);
      };
      if (std::any_of(found->begin(), found->end(), same)) continue;
      found->push_back({outage,
                        absl::StrCat("none of the ", streams.NameOf(stream),
                                     " was answered for ",
                                     reports::ShortDuration(outage.length())),
                        &stream});
    }
  }
}

void AddSlowParts(const RunResult& result, const Streams& streams,
                  std::vector<Found>* found) {
  const auto parts = std::clamp<std::size_t>(
      static_cast<std::size_t>(result.load_ended / kSecond), 1, kPartsMost);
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
      std::max(kNoticed, kTimesUsual * sorted[sorted.size() / 2]);
  const std::size_t outages = found->size();
  for (std::size_t i = 0; i < buckets.list.size(); ++i) {
    const std::int64_t p99 = buckets.list[i].p99_ns;
    const Nanos from = static_cast<Nanos>(i) * buckets.length_ns;
    const Interval time{from, from + buckets.length_ns};
    const auto known = [&](const Found& outage) {
      return Overlaps(outage.time, {time.from_ns - p99, time.to_ns});
    };
    const auto end = found->begin() + static_cast<std::ptrdiff_t>(outages);
    if (p99 < limit || std::any_of(found->begin(), end, known)) continue;
    found->push_back({time,
                      absl::StrCat("the slowest hundredth took ",
                                   reports::ShortDuration(p99), " or more"),
                      &streams.all().front()});
  }
}

}  // namespace

std::vector<SlowSpell> SlowSpells(const Scenario& scenario,
                                  const RunResult& result,
                                  const Streams& streams) {
  std::vector<Found> found;
  if (streams.all().empty()) return {};
  AddOutages(streams, &found);
  AddSlowParts(result, streams, &found);
  std::stable_sort(found.begin(), found.end(),
                   [](const Found& a, const Found& b) {
                     return a.time.length() > b.time.length();
                   });
  if (found.size() > kSpellsMost) found.resize(kSpellsMost);
  std::stable_sort(found.begin(), found.end(),
                   [](const Found& a, const Found& b) {
                     return a.time.from_ns < b.time.from_ns;
                   });
  std::vector<SlowSpell> spells;
  for (const Found& one : found) {
    Reason reason =
        WhyUnserved(scenario, result, streams, *one.stream, one.time);
    spells.push_back({one.time, one.what, std::move(reason.text),
                      reason.kind != Reason::Kind::kNoAnswer &&
                          reason.kind != Reason::Kind::kBusyDisk});
  }
  return spells;
}

}  // namespace wringer::sim
