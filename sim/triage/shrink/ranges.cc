#include "sim/triage/shrink/ranges.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/settings/units.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

// Distances in milliseconds that are tried before and after the scheduled time.
constexpr Nanos kOffsetsMillis[] = {1, 2, 5, 10, 20, 50, 100, 200, 500, 1000};
constexpr std::uint64_t kOtherSeeds = 10;

// The times to try, sorted, including `at`.
std::vector<Nanos> TimesAround(Nanos at, Nanos end) {
  std::vector<Nanos> moments = {at};
  for (const Nanos distance : kOffsetsMillis) {
    const Nanos by = distance * kMillisecond;
    if (at - by >= 0) moments.push_back(at - by);
    if (at + by < end) moments.push_back(at + by);
  }
  std::sort(moments.begin(), moments.end());
  return moments;
}

template <typename Edit>
TimeRange ProbeTimeRange(const Scenario& scenario, Nanos at,
                         VariantRunner* runner, const Edit& edit) {
  const std::vector<Nanos> moments = TimesAround(at, scenario.run.length);
  std::vector<Scenario> proposals;
  for (const Nanos moment : moments) {
    Scenario next = scenario;
    edit(&next, moment);
    proposals.push_back(std::move(next));
  }
  const std::vector<bool> failing = runner->WhichStillFail(proposals);
  const auto place = static_cast<std::size_t>(
      std::find(moments.begin(), moments.end(), at) - moments.begin());
  std::size_t first = place;
  std::size_t last = place;
  while (first > 0 && failing[first - 1]) --first;
  while (last + 1 < moments.size() && failing[last + 1]) ++last;
  return {.first = moments[first], .last = moments[last]};
}

void ProbeValues(const Scenario& scenario, VariantRunner* runner,
                 Tolerance* out) {
  for (std::size_t i = 0; i < scenario.workload.script.size(); ++i) {
    const ScriptKind kind = scenario.workload.script[i].kind;
    std::vector<Scenario> proposals;
    for (const std::uint64_t size : {8u, 100u, 1000u}) {
      proposals.push_back(scenario);
      proposals.back().workload.script[i].value = size;
    }
    const bool writes = kind == ScriptKind::kPut || kind == ScriptKind::kCas;
    const std::vector<bool> failing =
        writes ? runner->WhichStillFail(proposals) : std::vector<bool>{false};
    if (runner->stopped()) return;
    out->fails_with_any_size.push_back(std::all_of(
        failing.begin(), failing.end(), [](bool one) { return one; }));
  }
}

void ProbeSeeds(const Scenario& scenario, VariantRunner* runner,
                Tolerance* out) {
  std::vector<Scenario> proposals;
  for (std::uint64_t i = 1; i <= kOtherSeeds; ++i) {
    proposals.push_back(scenario);
    proposals.back().seed = scenario.seed.value_or(0) + 1000 + i;
  }
  const std::vector<bool> failing = runner->WhichStillFail(proposals);
  if (runner->stopped()) return;
  out->seeds_tried = kOtherSeeds;
  out->seeds_failing = static_cast<std::uint64_t>(
      std::count(failing.begin(), failing.end(), true));
}

void ProbeEngines(const Scenario& scenario, VariantRunner* runner,
                  Tolerance* out) {
  for (const auto& [name, next] :
       SystemOf(scenario).EquivalentVariants(scenario)) {
    if (runner->stopped()) return;
    if (runner->WhichStillFail({next})[0])
      out->failing_engines.emplace_back(name);
  }
}

}  // namespace

// If the time is up or the user stops the search, the measurement in progress
// is dropped.
Tolerance ProbeTolerance(const Scenario& scenario, VariantRunner* runner) {
  Tolerance out;
  const auto add = [runner](std::vector<TimeRange>* ranges, TimeRange range) {
    if (!runner->stopped()) ranges->push_back(range);
    return !runner->stopped();
  };
  for (std::size_t i = 0; i < scenario.faults.timeline.size(); ++i) {
    const FaultTrigger& trigger = scenario.faults.timeline[i].trigger;
    if (trigger.kind != FaultTrigger::Kind::kAt) {
      out.fault_times.push_back({});
      continue;
    }
    const auto edit = [i](Scenario* next, Nanos at) {
      next->faults.timeline[i].trigger.at = at;
    };
    const TimeRange range = ProbeTimeRange(scenario, trigger.at, runner, edit);
    if (!add(&out.fault_times, range)) return out;
  }
  for (std::size_t i = 0; i < scenario.workload.script.size(); ++i) {
    const auto edit = [i](Scenario* next, Nanos at) {
      next->workload.script[i].at = at;
    };
    const Nanos at = scenario.workload.script[i].at;
    if (!add(&out.operation_times, ProbeTimeRange(scenario, at, runner, edit)))
      return out;
  }
  ProbeValues(scenario, runner, &out);
  ProbeSeeds(scenario, runner, &out);
  ProbeEngines(scenario, runner, &out);
  return out;
}

std::string RangeText(const TimeRange& range, Nanos written) {
  std::vector<std::string> times;
  if (range.first < written) times.push_back(DurationText(range.first));
  if (range.last > written) times.push_back(DurationText(range.last));
  return times.empty() ? "" : "also fails at " + absl::StrJoin(times, " and ");
}

}  // namespace wringer::sim
