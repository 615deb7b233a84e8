#include "sim/systems/kv/site_targeting.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/types/span.h"
#include "engine/base/marks.h"
#include "sim/harness/nemesis/faults.h"
#include "sim/harness/nemesis/sites.h"
#include "sim/harness/runner.h"

namespace wringer::sim {
namespace {

using Kind = FaultTrigger::Kind;

// An expensive run shows its sites long before this.
constexpr std::uint64_t kMaxProbeEvents = 60'000;
// A site with this many visits probably also occurs after another fault.
constexpr std::size_t kMinRecurringVisits = 8;

struct Site {
  Kind kind = Kind::kMark;
  Mark mark{};
  std::string call{};
  std::string file{};         // a pattern
  std::vector<Nanos> visits;  // ascending, since the load began
};

// Notes when replicas reach marks.
class MarkVisits final : public RunObserver {
 public:
  void Attach(const World* world, const NodeAccess&) override {
    world_ = world;
  }
  void AfterEvent(const EventRecord& event) override {
    const auto* const now = world_->mark_counts.data();
    if (std::equal(counts_.begin(), counts_.end(), now)) return;
    for (std::size_t i = 0; i < kMarkCount; ++i) {
      if (std::exchange(counts_[i], now[i]) == now[i] || !IsReplica(event.node))
        continue;
      visits_[Mark(i)].push_back(world_->now());
    }
  }
  // In the world's time.
  const std::map<Mark, std::vector<Nanos>>& visits() const { return visits_; }

 private:
  const World* world_ = nullptr;
  std::array<std::uint64_t, kMarkCount> counts_{};
  std::map<Mark, std::vector<Nanos>> visits_;
};

bool NeedsRetargeting(const FaultSpec& fault) {
  return fault.id.starts_with(swarm::kTriggeredFaultPrefix) &&
         (fault.trigger.kind == Kind::kMark ||
          fault.trigger.kind == Kind::kCall);
}

bool IsCallTriggeredIoError(const FaultSpec& fault) {
  return fault.kind == FaultKind::kIoError && fault.trigger.kind == Kind::kCall;
}

// Runs the load until `until`, and returns the sites after the quiet start.
std::vector<Site> DiscoverSites(std::uint64_t seed, Nanos until,
                                Scenario scenario) {
  scenario.mutants.clear();
  scenario.run.limits.events =
      std::min(scenario.run.limits.events, kMaxProbeEvents);
  std::vector<FaultSpec> plan = PlanFaults(scenario, seed);
  for (FaultSpec& fault : plan) {
    if (NeedsRetargeting(fault)) fault.trigger.from = kNever;
  }
  MarkVisits marks;
  std::map<std::pair<std::string, std::string>, std::vector<Nanos>> calls;
  RunOptions options;
  options.seed = seed;
  options.until = until;
  options.enables_oracles = false;
  options.run_observers = {&marks};
  if (absl::c_any_of(plan, [](const FaultSpec& fault) {
        return HoldsThread(fault.trigger);
      })) {
    options.on_site = [&calls](NodeId, Slice call, Slice file,
                               std::optional<Nanos> at) {
      if (at >= swarm::kWarmUpTime)
        calls[{std::string(call), swarm::PathPatternOf(file)}].push_back(*at);
    };
  }
  Runner runner(&scenario, &options, &plan);
  // The real run reports the same error.
  if (!runner.RunProbe().ok() || runner.result().load_ended == 0) return {};

  std::vector<Site> sites;
  for (auto& [call, visits] : calls) {
    sites.push_back({.kind = Kind::kCall,
                     .call = call.first,
                     .file = call.second,
                     .visits = std::move(visits)});
  }
  for (const auto& [mark, times] : marks.visits()) {
    std::vector<Nanos> visits;
    for (const Nanos time : times) {
      const Nanos at = time - runner.result().load_began;
      if (at >= swarm::kWarmUpTime) visits.push_back(at);
    }
    sites.push_back(
        {.kind = Kind::kMark, .mark = mark, .visits = std::move(visits)});
  }
  return sites;
}

// Returns null if no site of this kind has that many visits.
const Site* DrawSite(const std::vector<Site>& sites, Kind kind,
                     std::size_t min_visits, swarm::Draw* draw) {
  std::vector<const Site*> fit;
  for (const Site& site : sites) {
    if (site.kind == kind && site.visits.size() >= min_visits)
      fit.push_back(&site);
  }
  if (fit.empty()) return nullptr;
  return fit[draw->CountBetween(0, std::uint32_t(fit.size() - 1))];
}

// Lets the error hit the call of the site, and only its files.
void FailCallAt(const Site& site, FaultSpec* error) {
  const std::string& call = site.call;
  IoCalls& on = error->on = {};
  on.read = call == "read";
  on.write = call == "write" || call == "ftruncate" || call == "fallocate";
  on.sync = call == "fsync" && site.file != ".";
  on.lookup = call == "open" || call == "stat" || call == "getdents";
  // An open may create its file, and a sync may be that of a directory.
  on.names = call == "open" || call == "fsync" || on == IoCalls{};
  error->path = site.file == "." ? "" : site.file;
}

}  // namespace

void RetargetToReachedSites(std::uint64_t seed, std::size_t first_generated,
                            Scenario* scenario) {
  std::vector<FaultSpec*> faults;
  for (FaultSpec& fault :
       absl::MakeSpan(scenario->faults.timeline).subspan(first_generated)) {
    if (NeedsRetargeting(fault)) faults.push_back(&fault);
  }
  if (faults.empty()) return;
  // Only the first fault can hit a rare site, such as a call of recovery.
  absl::c_stable_partition(faults, [](const FaultSpec* fault) {
    return IsCallTriggeredIoError(*fault);
  });
  swarm::Draw draw(seed, SwarmGroup::kSites, 2);
  const Nanos length = scenario->run.length;
  const std::vector<Site> sites =
      DiscoverSites(seed, draw.Between(length / 4, length * 7 / 8), *scenario);
  std::optional<Nanos> first;
  for (FaultSpec* const one : faults) {
    FaultSpec& fault = *one;
    const Site* const site = DrawSite(sites, fault.trigger.kind,
                                      first ? kMinRecurringVisits : 1, &draw);
    if (site == nullptr) continue;
    fault.trigger.count = 1;
    if (site->kind == Kind::kMark) {
      fault.trigger.mark = site->mark;
      fault.trigger.node = Target::Of(Role::kAny);
    } else {
      fault.trigger.text = site->call;
      fault.trigger.file = site->file;
      if (IsCallTriggeredIoError(fault)) FailCallAt(*site, &fault);
    }
    if (first) {
      fault.trigger.from = draw.Between(*first + 1, (*first + length) / 2 + 1);
    } else {
      first = site->visits[draw.CountBetween(
          0, std::uint32_t(site->visits.size() - 1))];
      fault.trigger.from = first;
    }
    // Hit the node that has reached the site, instead of an arbitrary one.
    if (fault.nodes.size() == 1 && fault.nodes[0].kind == Target::Kind::kNode) {
      fault.nodes = {Target::Of(Role::kTriggerNode)};
    }
  }
}

}  // namespace wringer::sim
