#include "sim/harness/nemesis/patterns.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/nemesis/dense_faults.h"
#include "sim/harness/nemesis/faults.h"

namespace wringer::sim::swarm {
namespace {

// Patterns are sized for at most this much time. A longer run gets more of
// them.
constexpr Nanos kMaxPatternTimeScale = 12 * kSecond;

class Schedule;

// What a pattern needs of the system, besides two nodes.
enum class Requirement : std::uint8_t {
  kNothing,
  kThreeNodes,
  kElections,
  kConnections,
};

// Which nodes a pattern hits, and how.
enum class TargetScope : std::uint8_t {
  kLinksOfOne,
  kLinksOfMany,
  kOne,
  kMany
};

struct Pattern {
  Slice name;
  std::size_t weight;
  Requirement needs;
  TargetScope hits;
  Nanos (Schedule::*add)();  // adds its faults, and returns how long they take

  bool hits_links() const { return hits <= TargetScope::kLinksOfMany; }
  bool hits_one() const {
    return hits == TargetScope::kLinksOfOne || hits == TargetScope::kOne;
  }
};

class Schedule {
 public:
  explicit Schedule(const FaultSearchInput& input)
      : draw_(input.seed, SwarmGroup::kPatterns),
        facts_(input.facts),
        turn_(SitesForSeed(input)),
        s_(input.scenario),
        scale_(std::min(s_.run.length, kMaxPatternTimeScale)),
        peers_{Target::Of(Role::kOthers)} {
    // Some servers talk only to their clients.
    if (s_.workload.clients > 0 && draw_.PercentChance(25))
      peers_.push_back(Target::Of(Role::kClients));
    // A bug that every power loss exposes would hide those of other deaths.
    crash_kinds_ = {FaultKind::kCrash, FaultKind::kPowerLoss};
    if (facts_.has_guests && draw_.PercentChance(40))
      crash_kinds_.push_back(FaultKind::kShutdown);
    if (draw_.PercentChance(50))
      crash_kinds_ = {crash_kinds_[Index(crash_kinds_.size())]};
  }

  // REQUIRES: `all` is not empty.
  std::vector<FaultSpec> Faults(std::vector<Pattern> all) && {
    // Restarting a node that is stuck would hide its bug.
    if (draw_.PercentChance(20) &&
        std::ranges::any_of(all, &Pattern::hits_one)) {
      only_victim_ = AnyNode();
      std::erase_if(all, std::not_fn(&Pattern::hits_one));
    }
    // Some bugs need a restart while the network is broken, so the two kinds of
    // pattern may follow independent schedules.
    if (draw_.PercentChance(30)) {
      std::vector<Pattern> of_links;
      std::ranges::copy_if(all, std::back_inserter(of_links),
                           &Pattern::hits_links);
      std::erase_if(all, std::mem_fn(&Pattern::hits_links));
      Fill(of_links);
    }
    Fill(all);
    if (s_.network.order == MessageOrder::kAny && draw_.PercentChance(70))
      AddStragglers();
    std::erase_if(faults_, [this](const FaultSpec& fault) {
      return fault.trigger.from.value_or(fault.trigger.at) >= s_.run.length;
    });
    DropOrphanedFaults(&faults_);
    return std::move(faults_);
  }

  // ---- the patterns ----

  Nanos KillInRecovery() {
    const Nanos length = DrawShortDuration();
    const Nanos gap = draw_.LogUniform(kMillisecond, scale_ / 8);
    const FaultSpec first = AddCrash(Victim(), 0, length);
    FaultSpec& second = AddCrash(Target::Of(Role::kTriggerNode), 0, length);
    second.trigger = {};
    TriggerAfter(first, FaultTrigger::Kind::kFaultEnd, gap, &second);
    return 2 * length + gap;
  }

  Nanos RollingRestart() {
    const Nanos step = DrawLongDuration() / 2;
    const std::uint32_t nodes = s_.cluster.nodes;
    const std::uint32_t first = draw_.CountBetween(0, nodes - 1);
    for (std::uint32_t i = 0; i < nodes; ++i) {
      const Nanos length = step * draw_.Between(20, 120) / 100;
      AddCrash(Target::Node(NodeId(1 + (first + i) % nodes)), i * step, length);
    }
    return nodes * step;
  }

  // The isolated node must then catch up from what the others have recovered,
  // and it remembers what they have forgotten.
  Nanos RestartAllButIsolated() {
    const Target isolated = AnyNode();
    const Nanos down = DrawShortDuration();
    const Nanos step = draw_.PercentChance(70) ? 0 : down;
    Nanos start = DrawLongDuration() / 2;
    for (std::uint32_t i = 1; i <= s_.cluster.nodes; ++i) {
      const Target node = Target::Node(NodeId(i));
      if (node == isolated) continue;
      AddCrash(node, start, down);
      start += step;
    }
    const Nanos length = start + down + DrawLongerDuration();
    AddIsolation(isolated, 0, length);
    return length;
  }

  // Requests race if one thread is delayed at a remote call or a log line,
  // while the others go on. An outage would stop them all.
  Nanos StallOften() {
    std::vector<Site> sites;
    absl::c_copy_if(
        turn_.sites, std::back_inserter(sites), [this](const Site& site) {
          return site.visits > 0 && !site.is_file() && CanStallAt(site, facts_);
        });
    const FaultTrigger trigger =
        sites.empty()
            ? TriggerAtSite({.call = "write", .pattern = kAnySocket})
            : TriggerAtSiteInService(*turn_.service, sites[Index(sites.size())],
                                     s_, &draw_);
    const Nanos length = draw_.LogUniform(scale_ / 300, scale_ / 15);
    const Nanos count = draw_.Between(4, 12);
    for (Nanos i = 0; i < count; ++i) {
      FaultSpec& stall = Add(FaultKind::kStall, 0, length);
      stall.nodes = {Target::Of(Role::kTriggerNode)};
      stall.trigger = trigger;
      stall.trigger.from = now_ + i * length * 3 / 2;
      stall.trigger.count = draw_.CountBetween(1, 4);
    }
    return count * length * 3 / 2;
  }

  Nanos Pause() {
    const Nanos length = DrawLongDuration();
    const Target victim = Victim();
    Add(FaultKind::kPause, 0, length).nodes = {victim};
    return length;
  }

  Nanos Isolate() {
    const Nanos length = DrawLongDuration();
    AddIsolation(Victim(), 0, length);
    return length;
  }

  // Each new leader soon changes places with the isolated one, so that the logs
  // diverge (Ongaro and Ousterhout, ATC 2014, figure 8).
  Nanos IsolateEachLeader() {
    const Target leader = Target::Of(Role::kLeader);
    const Nanos max_length = scale_ / 2;
    const std::uint32_t elections = draw_.CountBetween(1, 3);
    AddIsolation(leader, 0, max_length);
    std::string isolated = faults_.back().id;
    for (std::uint32_t i = 1; i <= elections; ++i) {
      AddIsolation(leader, 0, i < elections ? max_length : DrawLongDuration());
      FaultTrigger& trigger = faults_.back().trigger = {};
      trigger.kind = FaultTrigger::Kind::kEvent;
      trigger.event = FaultEvent::kLeaderChanged;
      trigger.from = now_;
      trigger.count = i;
      trigger.after = draw_.LogUniform(scale_ / 20'000, scale_ / 20);
      const FaultSpec cut = faults_.back();
      FaultSpec& heal = Add(FaultKind::kHeal, 0, 0);
      heal.trigger = {};
      heal.faults = {std::exchange(isolated, cut.id)};
      TriggerAfter(cut, FaultTrigger::Kind::kFault, 0, &heal);
    }
    return (elections + 1) * scale_ / 6;
  }

  Nanos Hold() {
    const Nanos length = DrawLongDuration();
    const bool inbound = draw_.PercentChance(65);
    AddLink(Victim(), inbound, 0, length).hold = true;
    return length;
  }

  // The delays add up in steps that are too small for a timeout. So the victim
  // falls far behind without noticing, and old messages reach it after the cut.
  Nanos DelayThenIsolate() {
    const Nanos lag = DrawLongerDuration() * 3 / 4;
    const Nanos steps = draw_.Between(3, 8);
    const Nanos delay = lag / steps;
    const Nanos step = delay * draw_.Between(20, 120) / 100;
    const Nanos cut_at = steps * step + lag * draw_.Between(100, 150) / 100;
    const Nanos cut =
        draw_.PercentChance(80) ? lag * draw_.Between(100, 150) / 100 : 0;
    const bool inbound = draw_.PercentChance(75);
    Target victim = Victim();
    for (Nanos i = 0; i < steps; ++i) {
      AddLink(victim, inbound, i * step, cut_at + cut - i * step).delay = {
          delay, delay, 0};
      // The leader may change meanwhile.
      if (victim == Target::Of(Role::kLeader))
        victim = Target::Of(Role::kOldLeader);
    }
    if (cut > 0 && draw_.PercentChance(30)) {
      AddIsolation(victim, cut_at, cut);
    } else if (cut > 0) {
      AddLink(victim, !inbound, cut_at, cut).loss = 1'000'000;
    }
    // An early next pattern would end this one before its cut.
    return (cut_at + cut) * 3 / 2;
  }

  // Only a fault that outlasts the recovery time tests whether the cluster
  // serves without a node. If it outlasts the load, it counts as permanent.
  Nanos LongOutage() {
    FaultSpec fault = LongFault(&draw_, Victim(), facts_);
    FaultSpec& added = Add(fault.kind, 0, facts_.long_fault_duration);
    fault.id = added.id;
    fault.trigger = added.trigger;
    added = std::move(fault);
    return 2 * facts_.long_fault_duration;
  }

 private:
  // Repeats a few of the patterns until the end of the load.
  void Fill(const std::vector<Pattern>& all) {
    if (all.empty()) return;
    std::vector<Pattern> chosen;
    for (std::uint32_t left = draw_.CountBetween(1, 4); left > 0; --left)
      chosen.push_back(all[Index(all.size())]);
    for (now_ = draw_.Between(scale_ / 30, scale_ / 6); now_ < s_.run.length;) {
      const Pattern& pattern = chosen[Index(chosen.size())];
      name_ = pattern.name;
      const Nanos length = (this->*pattern.add)();
      // The next pattern may meet a system that has not recovered yet.
      now_ += length * draw_.Between(50, 120) / 100 +
              draw_.LogUniform(scale_ / 100, scale_ / 5);
    }
  }

  std::size_t Index(std::size_t size) {
    return draw_.CountBetween(0, std::uint32_t(size - 1));
  }
  Target AnyNode() {
    return Target::Node(NodeId(draw_.CountBetween(1, s_.cluster.nodes)));
  }
  Target Victim() {
    if (only_victim_) return *only_victim_;
    return facts_.has_leader && draw_.PercentChance(70)
               ? Target::Of(Role::kLeader)
               : AnyNode();
  }
  Nanos DrawShortDuration() {
    return draw_.LogUniform(scale_ / 200, scale_ / 6);
  }
  // Mostly longer than an election.
  Nanos DrawLongDuration() { return draw_.LogUniform(scale_ / 12, scale_ / 2); }
  // Mostly long enough for an election and some requests after it.
  Nanos DrawLongerDuration() { return draw_.Between(scale_ / 6, scale_ / 2); }

  // The result is valid until the next call.
  FaultSpec& Add(FaultKind kind, Nanos start, Nanos length) {
    FaultSpec& fault = faults_.emplace_back();
    fault.id = absl::StrCat(name_, "-", faults_.size());
    fault.kind = kind;
    fault.trigger.at = now_ + start;
    if (!InfoOf(kind).is_instant) fault.duration = NanosRange{length, length};
    return fault;
  }
  FaultSpec& AddCrash(const Target& victim, Nanos start, Nanos length) {
    FaultSpec& fault =
        Add(crash_kinds_[Index(crash_kinds_.size())], start, length);
    fault.nodes = {victim};
    if (fault.kind == FaultKind::kPowerLoss && draw_.PercentChance(50))
      fault.keep = 0;
    return fault;
  }
  LinkParams& AddLink(const Target& victim, bool inbound, Nanos start,
                      Nanos length) {
    LinkParams& link = Add(FaultKind::kLink, start, length).link;
    link.from = {victim};
    link.to = peers_;
    if (inbound) std::swap(link.from, link.to);
    return link;
  }
  void AddIsolation(const Target& victim, Nanos start, Nanos length) {
    PartitionParams& cut = Add(FaultKind::kPartition, start, length).partition;
    cut.shape = PartitionShape::kIsolate;
    cut.isolate = {victim};
  }

  // Single messages arrive after the timeouts and elections that the patterns
  // cause.
  void AddStragglers() {
    now_ = 0;
    name_ = "stragglers";
    LinkParams& link = Add(FaultKind::kLink, 0, s_.run.length).link;
    link.from = link.to = {Target::Of(Role::kAll)};
    link.delay = {0, DrawLongDuration(), 0};
    link.stragglers = Ppm(draw_.LogUniform(20'000, 400'000));
  }

  Draw draw_;
  const NemesisFacts& facts_;
  const ServiceSites turn_;
  const Scenario& s_;
  const Nanos scale_;
  std::optional<Target> only_victim_;
  std::vector<FaultKind> crash_kinds_;
  std::vector<Target> peers_;  // the other ends of a victim's bad links
  Slice name_;                 // of the pattern that is being added
  Nanos now_ = 0;              // when it begins
  std::vector<FaultSpec> faults_;
};

// clang-format off
constexpr Pattern kPatterns[] = {
    {"hold",                 1, Requirement::kNothing,     TargetScope::kLinksOfOne,  &Schedule::Hold},
    {"isolate",              2, Requirement::kNothing,     TargetScope::kLinksOfOne,  &Schedule::Isolate},
    {"delay-then-isolate",   2, Requirement::kNothing,     TargetScope::kLinksOfOne,  &Schedule::DelayThenIsolate},
    {"isolate-each-leader",  2, Requirement::kElections,   TargetScope::kLinksOfMany, &Schedule::IsolateEachLeader},
    {"kill-in-recovery",     1, Requirement::kNothing,     TargetScope::kOne,         &Schedule::KillInRecovery},
    {"pause-one",            1, Requirement::kNothing,     TargetScope::kOne,         &Schedule::Pause},
    {"stall-often",          2, Requirement::kConnections, TargetScope::kOne,         &Schedule::StallOften},
    {"long-outage",          1, Requirement::kThreeNodes,  TargetScope::kOne,         &Schedule::LongOutage},
    {"rolling-restart",      1, Requirement::kNothing,     TargetScope::kMany,        &Schedule::RollingRestart},
    {"restart-all-but-one",  2, Requirement::kThreeNodes,  TargetScope::kMany,        &Schedule::RestartAllButIsolated},
};
// clang-format on

bool MeetsRequirement(const FaultSearchInput& input, Requirement needs) {
  const Scenario& s = input.scenario;
  switch (needs) {
    case Requirement::kThreeNodes:
      return s.cluster.nodes > 2;
    case Requirement::kElections:
      return input.facts.has_failover;
    case Requirement::kConnections:
      return input.facts.has_connections;
    case Requirement::kNothing:
      break;
  }
  return true;
}

}  // namespace

std::vector<std::string> PatternNames() {
  std::vector<std::string> names;
  for (const Pattern& pattern : kPatterns) names.emplace_back(pattern.name);
  return names;
}

std::optional<std::vector<FaultSpec>> DrawPatterns(
    const FaultSearchInput& input, Slice only) {
  std::vector<Pattern> all;
  for (const Pattern& pattern : kPatterns) {
    if (MeetsRequirement(input, pattern.needs) &&
        (only.empty() || only == pattern.name))
      all.insert(all.end(), pattern.weight, pattern);
  }
  if (all.empty() || input.scenario.cluster.nodes < 2) return std::nullopt;
  return Schedule(input).Faults(std::move(all));
}

}  // namespace wringer::sim::swarm
