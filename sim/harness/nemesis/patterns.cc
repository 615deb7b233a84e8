#include "sim/harness/nemesis/patterns.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim::swarm {
namespace {

// Patterns are sized for at most this much time. A longer run gets more of
// them.
constexpr Nanos kMaxScale = 12 * kSecond;

class Schedule {
 public:
  Schedule(std::uint64_t seed, const NemesisFacts& facts,
           const std::vector<Site>& sites, const Scenario& s)
      : draw_(seed, SwarmGroup::kPatterns),
        facts_(facts),
        sites_(sites),
        s_(s),
        scale_(std::min(s.run.length, kMaxScale)) {
    if (s.cluster.nodes > 1) peers_.push_back(Target::Of(Role::kOthers));
    // Some servers talk only to their clients.
    if (s.workload.clients > 0 && (draw_.Percent(25) || peers_.empty())) {
      peers_.push_back(Target::Of(Role::kClients));
    }
    // Restarting a node that is stuck would hide its bug.
    if (draw_.Percent(20)) only_victim_ = AnyNode();
    // A bug that every power loss exposes would hide those of other deaths.
    deaths_ = {FaultKind::kCrash, FaultKind::kPowerLoss};
    if (facts.has_guests && draw_.Percent(40))
      deaths_.push_back(FaultKind::kShutdown);
    if (draw_.Percent(50)) deaths_ = {deaths_[Index(deaths_.size())]};
  }

  std::vector<FaultSpec> Faults(PatternKinds kinds) && {
    std::vector<Pattern> all = NetworkPatterns();
    if (kinds == PatternKinds::kAll) {
      // Some bugs need a restart while the network is broken, so the two kinds
      // of pattern may follow independent schedules.
      if (s_.cluster.nodes > 1 && draw_.Percent(30))
        Fill(std::exchange(all, {}));
      absl::c_copy(NodePatterns(), std::back_inserter(all));
    }
    Fill(all);
    if (s_.network.order == MessageOrder::kAny && s_.cluster.nodes > 1 &&
        draw_.Percent(70)) {
      AddStragglers();
    }
    std::erase_if(faults_, [this](const FaultSpec& fault) {
      return fault.trigger.from.value_or(fault.trigger.at) >= s_.run.length;
    });
    DropDependents(&faults_);
    return std::move(faults_);
  }

 private:
  // Adds faults from now_ on, and returns how long they take.
  using Pattern = Nanos (Schedule::*)();

  // Repeats a few of the patterns until the end of the load.
  void Fill(const std::vector<Pattern>& all) {
    std::vector<Pattern> chosen(draw_.Count(1, 4));
    for (Pattern& pattern : chosen) pattern = all[Index(all.size())];
    for (now_ = draw_.Between(scale_ / 30, scale_ / 6); now_ < s_.run.length;) {
      const Nanos length = (this->*chosen[Index(chosen.size())])();
      // The next pattern may meet a system that has not recovered yet.
      now_ += length * draw_.Between(50, 120) / 100 +
              draw_.LogUniform(scale_ / 100, scale_ / 5);
    }
  }

  std::vector<Pattern> NetworkPatterns() const {
    if (peers_.empty()) return {};
    std::vector<Pattern> all = {&Schedule::CutOneWay, &Schedule::Hold};
    if (s_.cluster.nodes == 1) return all;
    all.insert(all.end(),
               {&Schedule::Isolate, &Schedule::Isolate,
                &Schedule::DelayThenIsolate, &Schedule::DelayThenIsolate});
    if (facts_.leader_changes && !only_victim_)
      all.insert(all.end(), 2, &Schedule::IsolateEachLeader);
    return all;
  }

  static bool IsSocket(const Site& site) { return site.file == "socket"; }
  static bool MayRace(const Site& site) {
    return IsSocket(site) || (!site.message.empty() && site.may_stall);
  }
  static bool ChangesFile(const Site& site) { return site.changes_file(); }
  static bool IsFallibleSync(const Site& site) {
    return site.may_fail && site.is_sync();
  }
  std::vector<Site> SitesIf(bool (*wanted)(const Site&)) const {
    std::vector<Site> found;
    absl::c_copy_if(sites_, std::back_inserter(found), wanted);
    return found;
  }

  std::vector<Pattern> NodePatterns() const {
    std::vector<Pattern> all = {&Schedule::KillOne, &Schedule::KillInRecovery,
                                &Schedule::Pause, &Schedule::StepClock};
    if (facts_.has_connections) all.push_back(&Schedule::ResetConnections);
    if (!SitesIf(MayRace).empty())
      all.insert(all.end(), 2, &Schedule::StallOften);
    if (only_victim_) return all;
    all.insert(all.end(), {&Schedule::KillAll, &Schedule::KillAllAtAck});
    // A single server has only its disk to rely on.
    const std::size_t weight = s_.cluster.nodes == 1 ? 3 : 1;
    if (!sites_.empty()) all.insert(all.end(), weight, &Schedule::StrikeSite);
    if (!SitesIf(ChangesFile).empty())
      all.insert(all.end(), weight, &Schedule::StrikeCommitPath);
    if (!SitesIf(IsFallibleSync).empty())
      all.insert(all.end(), weight, &Schedule::FailSync);
    if (s_.cluster.nodes > 1) all.push_back(&Schedule::RollingRestart);
    if (s_.cluster.nodes > 2)
      all.insert(all.end(), 2, &Schedule::RestartAllButIsolated);
    return all;
  }

  std::size_t Index(std::size_t size) {
    return draw_.Count(0, std::uint32_t(size - 1));
  }
  Target AnyNode() {
    return Target::Node(NodeId(draw_.Count(1, s_.cluster.nodes)));
  }
  Target Victim() {
    if (only_victim_) return *only_victim_;
    return facts_.has_leader && draw_.Percent(70) ? Target::Of(Role::kLeader)
                                                  : AnyNode();
  }
  Nanos Short() { return draw_.LogUniform(scale_ / 200, scale_ / 6); }
  // Mostly longer than an election.
  Nanos Long() { return draw_.LogUniform(scale_ / 12, scale_ / 2); }
  // Mostly long enough for an election and some requests after it.
  Nanos Longer() { return draw_.Between(scale_ / 6, scale_ / 2); }

  // The result is valid until the next call.
  FaultSpec& Add(FaultKind kind, Nanos start, Nanos length) {
    FaultSpec& fault = faults_.emplace_back();
    fault.id = absl::StrCat(InfoOf(kind).name, "-", faults_.size());
    fault.kind = kind;
    fault.trigger.at = now_ + start;
    if (!InfoOf(kind).instant) fault.duration = NanosRange{length, length};
    return fault;
  }
  FaultSpec& AddDeath(const Target& victim, Nanos start, Nanos length) {
    FaultSpec& fault = Add(deaths_[Index(deaths_.size())], start, length);
    fault.nodes = {victim};
    if (fault.kind == FaultKind::kPowerLoss && draw_.Percent(50))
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
    LinkParams& link = Add(FaultKind::kLink, 0, s_.run.length).link;
    link.from = link.to = {Target::Of(Role::kAll)};
    link.delay = {0, Long(), 0};
    link.stragglers = Ppm(draw_.LogUniform(20'000, 400'000));
  }

  // ---- the patterns ----

  Nanos KillOne() {
    const Nanos length = draw_.Percent(50) ? Short() : Long();
    AddDeath(Victim(), 0, length);
    return length;
  }

  Nanos KillAll() {
    const Nanos length = Short();
    AddDeath(Target::Of(Role::kAll), 0, length);
    return length + scale_ / 8;
  }

  Nanos KillInRecovery() {
    const Nanos length = Short();
    const Nanos gap = draw_.LogUniform(kMillisecond, scale_ / 8);
    const FaultSpec first = AddDeath(Victim(), 0, length);
    FaultSpec& second = AddDeath(Target::Of(Role::kSame), 0, length);
    second.trigger = {};
    Follows(first, FaultTrigger::Kind::kEnd, gap, &second);
    return 2 * length + gap;
  }

  Nanos RollingRestart() {
    const Nanos step = Long() / 2;
    const std::uint32_t nodes = s_.cluster.nodes;
    const std::uint32_t first = draw_.Count(0, nodes - 1);
    for (std::uint32_t i = 0; i < nodes; ++i) {
      const Nanos length = step * draw_.Between(20, 120) / 100;
      AddDeath(Target::Node(NodeId(1 + (first + i) % nodes)), i * step, length);
    }
    return nodes * step;
  }

  // The isolated node must then catch up from what the others have recovered,
  // and it remembers what they have forgotten.
  Nanos RestartAllButIsolated() {
    const Target isolated = AnyNode();
    const Nanos down = Short();
    const Nanos step = draw_.Percent(70) ? 0 : down;
    Nanos start = Long() / 2;
    for (std::uint32_t i = 1; i <= s_.cluster.nodes; ++i) {
      const Target node = Target::Node(NodeId(i));
      if (node == isolated) continue;
      AddDeath(node, start, down);
      start += step;
    }
    const Nanos length = start + down + Longer();
    AddIsolation(isolated, 0, length);
    return length;
  }

  Nanos KillAllAtAck() {
    const Nanos length = Short();
    const bool power = absl::c_linear_search(deaths_, FaultKind::kPowerLoss);
    FaultSpec& fault =
        Add(power ? FaultKind::kPowerLoss : FaultKind::kCrash, 0, length);
    fault.nodes = {Target::Of(Role::kAll)};
    if (power) fault.keep = 0;
    fault.trigger = {};
    fault.trigger.kind = FaultTrigger::Kind::kEvent;
    fault.trigger.event = FaultEvent::kWriteAcked;
    fault.trigger.from = now_;
    return length + scale_ / 8;
  }

  Nanos StrikeSite() {
    // Prefer the rare sites, which come first. Other patterns hit the others.
    const Site& site = sites_[Index(Index(sites_.size()) + 1)];
    return Strike(site, draw_.Count(0, 99));
  }

  // The most frequent file operations make requests durable. They come last
  // among the aimed seeds, but a response that does not wait for them is a
  // common bug.
  Nanos StrikeCommitPath() {
    constexpr std::size_t kMaxCandidates = 3;
    const std::vector<Site> calls = SitesIf(ChangesFile);
    const std::size_t rank = Index(std::min(calls.size(), kMaxCandidates));
    const Site& site = calls[calls.size() - 1 - rank];
    // The first three rounds: a power loss, an I/O error and a crash.
    constexpr std::uint64_t kRounds[] = {0, 0, 1, 2};
    return Strike(site, draw_.Of(kRounds));
  }

  // Few programs handle a failed sync correctly (Rebello et al., Can
  // Applications Recover from fsync Failures?, ATC 2020).
  Nanos FailSync() {
    std::vector<Site> syncs = SitesIf(IsFallibleSync);
    const auto loses_nothing = [this](const Site& site) {
      return !PersistsChanges(site, sites_);
    };
    if (!absl::c_all_of(syncs, loses_nothing))
      std::erase_if(syncs, loses_nothing);
    return 2 * Strike(syncs[Index(syncs.size())], /*round=*/1);
  }

  Nanos Strike(const Site& site, std::uint64_t round) {
    Scenario scaled = s_;
    scaled.run.length = scale_;
    absl::c_move(DrawStrike(&draw_, absl::StrCat("site-", faults_.size() + 1),
                            site, round, now_, scaled),
                 std::back_inserter(faults_));
    return scale_ / 8;
  }

  // Requests race if one thread is delayed at a remote call or a log line,
  // while the others go on. An outage would stop them all.
  Nanos StallOften() {
    const std::vector<Site> sites = SitesIf(MayRace);
    const Site& site = sites[Index(sites.size())];
    const Nanos length = draw_.LogUniform(scale_ / 300, scale_ / 15);
    const Nanos count = draw_.Between(4, 12);
    for (Nanos i = 0; i < count; ++i) {
      FaultSpec& stall = Add(FaultKind::kStall, 0, length);
      stall.nodes = {Target::Of(Role::kSame)};
      stall.trigger = TriggerAt(site);
      stall.trigger.from = now_ + i * length * 3 / 2;
      stall.trigger.count = draw_.Count(1, 4);
    }
    return count * length * 3 / 2;
  }

  Nanos Pause() {
    const Nanos length = Long();
    const Target victim = Victim();
    Add(FaultKind::kPause, 0, length).nodes = {victim};
    return length;
  }

  // The largest steps outlast common leases.
  Nanos StepClock() {
    const Nanos by = draw_.LogUniform(20 * kMillisecond, 100 * kSecond);
    const Target victim = Victim();
    FaultSpec& step = Add(FaultKind::kClockStep, 0, 0);
    step.nodes = {victim};
    step.by = draw_.Percent(50) ? -by : by;
    return scale_ / 8;
  }

  Nanos ResetConnections() {
    const Target victim = Victim();
    Add(FaultKind::kResetConnections, 0, 0).nodes = {victim};
    return 0;
  }

  Nanos Isolate() {
    const Nanos length = Long();
    AddIsolation(Victim(), 0, length);
    return length;
  }

  // Each new leader soon changes places with the isolated one, so that the logs
  // diverge (Ongaro and Ousterhout, ATC 2014, figure 8).
  Nanos IsolateEachLeader() {
    const Target leader = Target::Of(Role::kLeader);
    const Nanos max_length = scale_ / 2;
    const std::uint32_t elections = draw_.Count(1, 3);
    AddIsolation(leader, 0, max_length);
    std::string isolated = faults_.back().id;
    for (std::uint32_t i = 1; i <= elections; ++i) {
      AddIsolation(leader, 0, i < elections ? max_length : Long());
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
      Follows(cut, FaultTrigger::Kind::kFault, 0, &heal);
    }
    return (elections + 1) * scale_ / 6;
  }

  Nanos CutOneWay() {
    const Nanos length = Long();
    PartitionParams cut;
    cut.shape = PartitionShape::kOneWay;
    cut.from = {Victim()};
    cut.to = peers_;
    if (draw_.Percent(50)) std::swap(cut.from, cut.to);
    Add(FaultKind::kPartition, 0, length).partition = cut;
    return length;
  }

  Nanos Hold() {
    const Nanos length = Long();
    const bool inbound = draw_.Percent(65);
    AddLink(Victim(), inbound, 0, length).hold = true;
    return length;
  }

  // The delays add up in steps that are too small for a timeout. So the victim
  // falls far behind without noticing, and old messages reach it after the cut.
  Nanos DelayThenIsolate() {
    const Nanos lag = Longer() * 3 / 4;
    const Nanos steps = draw_.Between(3, 8);
    const Nanos delay = lag / steps;
    const Nanos step = delay * draw_.Between(20, 120) / 100;
    const Nanos cut_at = steps * step + lag * draw_.Between(100, 150) / 100;
    const Nanos cut =
        draw_.Percent(80) ? lag * draw_.Between(100, 150) / 100 : 0;
    const bool inbound = draw_.Percent(75);
    Target victim = Victim();
    for (Nanos i = 0; i < steps; ++i) {
      AddLink(victim, inbound, i * step, cut_at + cut - i * step).delay = {
          delay, delay, 0};
      // The leader may change meanwhile.
      if (victim == Target::Of(Role::kLeader))
        victim = Target::Of(Role::kOldLeader);
    }
    if (cut > 0 && draw_.Percent(30)) {
      AddIsolation(victim, cut_at, cut);
    } else if (cut > 0) {
      AddLink(victim, !inbound, cut_at, cut).loss = 1'000'000;
    }
    // An early next pattern would end this one before its cut.
    return (cut_at + cut) * 3 / 2;
  }

  Draw draw_;
  const NemesisFacts& facts_;
  const std::vector<Site>& sites_;
  const Scenario& s_;
  const Nanos scale_;
  std::optional<Target> only_victim_;
  std::vector<FaultKind> deaths_;
  std::vector<Target> peers_;  // the other ends of a victim's bad links
  Nanos now_ = 0;
  std::vector<FaultSpec> faults_;
};

}  // namespace

std::vector<FaultSpec> DrawPatterns(std::uint64_t seed,
                                    const NemesisFacts& facts,
                                    const std::vector<Site>& sites,
                                    const Scenario& scenario,
                                    PatternKinds kinds) {
  return Schedule(seed, facts, sites, scenario).Faults(kinds);
}

}  // namespace wringer::sim::swarm
