#include "sim/harness/nemesis/dense_faults.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/logs/log_summary.h"

namespace wringer::sim::swarm {
namespace {

template <typename T>
const T& OneOf(Draw* draw, const std::vector<T>& all) {
  return all[draw->CountBetween(0, std::uint32_t(all.size() - 1))];
}

std::int64_t LogUniform(Draw* draw, Bounds range) {
  return draw->LogUniform(range.low, range.high);
}

std::int64_t SquareRoot(std::int64_t n) {
  std::int64_t root = n;
  for (std::int64_t next = (n + 1) / 2; next < root;
       next = (root + n / root) / 2) {
    root = next;
  }
  return root;
}

// Proportional to sqrt(visits) to the `power`, which is -1, 0 or 1.
std::int64_t SiteWeight(const Site& site, std::int64_t power) {
  constexpr std::int64_t kOne = 1 << 10;  // in fixed point
  constexpr std::uint64_t kMaxVisits = 1 << 30;
  const std::int64_t root = SquareRoot(
      std::int64_t(std::clamp<std::uint64_t>(site.visits, 1, kMaxVisits)) *
      kOne * kOne);
  return power < 0 ? kOne * kOne * kOne / root : power == 0 ? 1 : root;
}

FaultKind KindOf(Action action) {
  using K = FaultKind;
  switch (action) {
    case Action::kCrash:
      return K::kCrash;
    case Action::kPowerLoss:
      return K::kPowerLoss;
    case Action::kIoError:
      return K::kIoError;
    case Action::kPause:
      return K::kPause;
    case Action::kIsolation:
      return K::kPartition;
    case Action::kShutdown:
      return K::kShutdown;
    case Action::kThreadStall:
      return K::kStall;
    case Action::kConnectionReset:
      return K::kResetConnections;
    case Action::kClockStep:
      return K::kClockStep;
    case Action::kSlowDisk:
      return K::kSlowDisk;
    case Action::kOsCrash:
      return K::kOsCrash;
    case Action::kWipe:
      return K::kWipe;
    case Action::kBitRot:
      return K::kBitRot;
    case Action::kDiskFull:
      return K::kDiskFull;
    case Action::kIoHang:
      return K::kIoHang;
    case Action::kClockDrift:
      return K::kClockDrift;
    case Action::kClockFreeze:
      return K::kClockFreeze;
    case Action::kHoldInbound:
    case Action::kHoldOutbound:
    case Action::kOneWayLoss:
    case Action::kLinkDelay:
      break;
  }
  return K::kLink;
}

bool IsCrashAction(Action action) {
  return InfoOf(KindOf(action)).resulting_state >= NodeState::kCrashed;
}

// False if the system lacks the thing that the fault acts on.
bool AppliesToSystem(FaultKind kind, const NemesisFacts& facts) {
  if (kind == FaultKind::kResetConnections) return facts.has_connections;
  return kind != FaultKind::kShutdown || facts.has_guests;
}

std::optional<LeftOutReason> WhyNotDrawable(FaultKind kind,
                                            const FaultSearchInput& input,
                                            bool links_to_clients) {
  const bool needs_peer = kind == FaultKind::kPartition ||
                          (kind == FaultKind::kLink && !links_to_clients);
  if (needs_peer && input.scenario.cluster.nodes <= 1)
    return LeftOutReason::kOneServer;
  if (kind == FaultKind::kIoError && !input.facts.handles_io_errors)
    return LeftOutReason::kIoErrorsUnhandled;
  return std::nullopt;
}

// The random streams of one fault. The sites have their own, so that a change
// of the sites moves no time and changes no action.
struct FaultDraws {
  FaultDraws(std::uint64_t seed, std::size_t number)
      : main(seed, SwarmGroup::kSites, 3 * number + 1),
        site(seed, SwarmGroup::kSites, 3 * number + 2),
        effect(seed, SwarmGroup::kSites, 3 * number + 3) {}
  Draw main;
  Draw site;
  Draw effect;
};

class Timeline {
 public:
  Timeline(const FaultSearchInput& input, FaultMix mix)
      : input_(input),
        s_(input.scenario),
        mix_(mix),
        scale_(std::min(s_.run.length, kMaxTimeScale)),
        turn_(SitesForSeed(input)),
        draw_(input.seed, SwarmGroup::kSites) {
    for (const ServiceNodes& service : input.facts.services)
      absl::c_copy(service.nodes, std::back_inserter(servers_));
    const bool has_clients = s_.workload.clients > 0;
    const bool writes = s_.workload.mix.total() > s_.workload.mix.get;
    may_use_clock_ = has_clients && writes;
    links_to_clients_ =
        (draw_.PercentChance(kClientLinksPercent) || servers_.size() == 1) &&
        has_clients;
    main_crash_action_ = draw_.PercentChance(kPowerLossPercent)
                             ? Action::kPowerLoss
                             : Action::kCrash;
  }

  std::vector<FaultSpec> WithSomeActions() && {
    const bool service_clock = draw_.PercentChance(kServiceClockPercent[mix_]);
    long_faults_ =
        servers_.size() > 1 && draw_.PercentChance(kLongFaultsPercent);
    std::vector<Action> left = ActionsOfMix();
    std::vector<Action> chosen;
    const Bounds count = kActionsPerRun[mix_];
    for (auto i = draw_.Between(count.low, count.high); i > 0; --i) {
      if (left.empty()) break;
      chosen.push_back(OneOf(&draw_, left));
      std::erase(left, chosen.back());
    }
    const bool errors = draw_.PercentChance(kErrorsAndRestartsPercent[mix_]) &&
                        IsPossible(Action::kIoError);
    if (errors) chosen.back() = Action::kIoError;
    Fill(chosen, service_clock);
    if (errors) AddRestartsAfterErrors();
    return std::move(faults_);
  }

  std::vector<FaultSpec> WithAllActions() && {
    std::vector<Action> all = ActionsOfMix();
    std::erase(all, Action::kIoError);
    // So that every campaign has network faults which have an effect.
    links_to_clients_ = s_.workload.clients > 0 &&
                        (servers_.size() == 1 || input_.seed % 2 == 0);
    Fill(all, /*service_clock=*/true);
    return std::move(faults_);
  }

 private:
  bool IsPossible(Action action) const {
    const FaultKind kind = KindOf(action);
    return AppliesToSystem(kind, input_.facts) &&
           !WhyNotDrawable(kind, input_, links_to_clients_);
  }

  std::vector<Action> ActionsOfMix() const {
    std::vector<Action> actions;
    for (const ActionAvailability& row : kActions) {
      if (row.enabled[mix_] && IsPossible(row.action))
        actions.push_back(row.action);
    }
    return actions;
  }

  // An application has no more faults than its largest service alone, because
  // it needs all of its services to make progress.
  std::int64_t DrawCount() {
    std::size_t nodes = 1;
    for (const ServiceNodes& service : input_.facts.services)
      nodes = std::max(nodes, service.nodes.size());
    const std::int64_t per_scale =
        LogUniform(&draw_, kFaultsPerNode[mix_]) * std::int64_t(nodes);
    const std::int64_t percent =
        s_.run.length / std::max<Nanos>(1, scale_ / 100);
    const std::int64_t divisor = long_faults_ ? kLongFaultsCountDivisor : 1;
    return std::clamp<std::int64_t>(per_scale * percent / (100 * divisor), 1,
                                    kMaxFaults);
  }

  Nanos DrawDuration(Action action, bool timed, Draw* draw) const {
    Bounds divisors = kDurationDivisors;
    if (IsCrashAction(action)) divisors.high = kMaxDowntimeDivisor[mix_];
    if (long_faults_ && (timed || action == Action::kThreadStall))
      divisors = kLongDurationDivisors;
    return draw->LogUniform(scale_ / divisors.low, scale_ / divisors.high);
  }

  void Fill(std::vector<Action> actions, bool service_clock) {
    for (std::int64_t left = DrawCount(); left > 0; --left) {
      FaultDraws draws = NextDraws();
      const Action action = draws.main.PercentChance(kCrashPercent[mix_])
                                ? main_crash_action_
                                : OneOf(&draws.main, actions);
      AddAtTimeOrSite(action, &draws).trigger.service_clock =
          service_clock && may_use_clock_;
    }
    if (long_faults_) AddCrashesAtOneSite();
    if (kCrashPercent[mix_] > 0) actions.push_back(main_crash_action_);
    AddRestarts(actions);
    if (draw_.PercentChance(kBeyondTolerancePercent) && input_.beyond_tolerance)
      AddBeyondDesignFaults();
    absl::c_stable_sort(faults_, [](const FaultSpec& a, const FaultSpec& b) {
      return a.trigger.from.value_or(a.trigger.at) <
             b.trigger.from.value_or(b.trigger.at);
    });
  }

  // A failed call may damage a file, which the next compaction would repair.
  void AddRestartsAfterErrors() {
    for (std::size_t i = 0, count = faults_.size(); i < count; ++i) {
      if (faults_[i].kind != FaultKind::kIoError) continue;
      FaultDraws draws = NextDraws();
      FaultTrigger trigger;
      trigger.kind = FaultTrigger::Kind::kFault;
      trigger.fault = faults_[i].id;
      trigger.after =
          draws.main.LogUniform(scale_ / kRestartDelayDivisors.low,
                                scale_ / kRestartDelayDivisors.high);
      Add(Action::kCrash, trigger, &draws);
    }
  }

  void AddCrashesAtOneSite() {
    const Action action =
        draw_.PercentChance(50) ? Action::kCrash : Action::kPowerLoss;
    FaultDraws first = NextDraws();
    const Site* const site = DrawSite(&first.site, -1, [](const Site& one) {
      return one.visits > 0 && one.is_file() && !one.is_read();
    });
    for (int i = 0; site != nullptr && i < kCrashesAtOneSite; ++i) {
      FaultDraws draws = NextDraws();
      FaultTrigger trigger =
          TriggerAtSiteInService(*turn_.service, *site, s_, &draws.site);
      trigger.from = i == 0 ? 0 : draws.main.Between(0, s_.run.length - 1);
      trigger.after = DrawDelay(&draws.main);
      Add(action, trigger, &draws);
    }
  }

  // A late restart shows what earlier faults have done to a disk. A run that
  // has harmed none gets no restart, which would also revive a stuck node.
  void AddRestarts(const std::vector<Action>& actions) {
    std::vector<Action> deaths;
    absl::c_copy_if(actions, std::back_inserter(deaths), IsCrashAction);
    const bool first_start = draw_.PercentChance(kCrashInFirstStartPercent);
    if (!deaths.empty() || absl::c_linear_search(actions, Action::kIoError)) {
      FaultDraws draws = NextDraws();
      FaultTrigger late;
      late.at = draws.main.Between(s_.run.length / 2, s_.run.length - 1);
      Add(deaths.empty() ? Action::kCrash : OneOf(&draws.main, deaths), late,
          &draws);
    }
    if (deaths.empty()) return;
    FaultDraws draws = NextDraws();
    const Site* const site = DrawSite(&draws.site, 0, [](const Site& one) {
      return one.visits_before_load > 0 && !one.is_read();
    });
    if (!first_start || site == nullptr) return;
    FaultTrigger trigger =
        TriggerAtSiteInService(*turn_.service, *site, s_, &draws.site);
    const std::uint64_t nodes = trigger.node ? turn_.service->nodes.size() : 1;
    trigger.count = std::uint64_t(draws.site.LogUniform(
        1, std::int64_t(site->visits_before_load / nodes)));
    trigger.after = DrawDelay(&draws.main);
    const bool power = absl::c_linear_search(deaths, Action::kPowerLoss);
    Add(power ? Action::kPowerLoss : Action::kCrash, trigger, &draws);
  }

  // The data must survive somewhere, so at most one disk of several is wiped.
  void AddBeyondDesignFaults() {
    Action action = draw_.Of(kBeyondToleranceActions);
    if (action == Action::kWipe && servers_.size() == 1)
      action = Action::kBitRot;
    std::int64_t count = LogUniform(&draw_, kBeyondToleranceFaults);
    if (action == Action::kWipe) count = 1;
    for (; count > 0; --count) {
      FaultDraws draws = NextDraws();
      AddAtTimeOrSite(action, &draws);
    }
  }

  FaultDraws NextDraws() { return {input_.seed, next_stream_++}; }

  // Returns null if no site fits.
  const Site* DrawSite(Draw* draw, std::int64_t power,
                       absl::FunctionRef<bool(const Site&)> fits) const {
    std::int64_t total = 0;
    for (const Site& site : turn_.sites)
      total += fits(site) ? SiteWeight(site, power) : 0;
    if (total == 0) return nullptr;
    std::int64_t left = draw->Between(0, total - 1);
    return &*absl::c_find_if(turn_.sites, [&](const Site& site) {
      return fits(site) && (left -= SiteWeight(site, power)) < 0;
    });
  }

  const Site* DrawSiteFor(Action action, Draw* draw) const {
    // A read changes nothing, so only an error is of interest there.
    const auto fits = [&](const Site& site) {
      if (site.visits == 0) return false;
      if (action == Action::kIoError) return site.is_file();
      return !site.is_read() &&
             (action != Action::kThreadStall || CanStallAt(site, input_.facts));
    };
    const bool message = draw->PercentChance(kLogSitePercent);
    const std::int64_t power = draw->Between(kSiteWeightExponent[mix_].low,
                                             kSiteWeightExponent[mix_].high);
    const Site* const preferred = DrawSite(draw, power, [&](const Site& site) {
      return site.is_message() == message && fits(site);
    });
    return preferred != nullptr ? preferred : DrawSite(draw, power, fits);
  }

  Nanos DrawDelay(Draw* draw) const {
    if (!draw->PercentChance(kDelayAfterSitePercent[mix_])) return 0;
    return LogUniform(draw, kDelayAfterSiteMicros[mix_]) * kMicrosecond;
  }

  FaultSpec& AddAtTimeOrSite(Action action, FaultDraws* draws) {
    Draw& draw = draws->main;
    const Nanos time = draw.Between(0, s_.run.length - 1);
    const bool stalls = action == Action::kThreadStall;
    const bool at_site =
        draw.PercentChance(kSitePercent[mix_]) && !long_faults_;
    const Site* const site =
        at_site || stalls ? DrawSiteFor(action, &draws->site) : nullptr;
    if (site == nullptr) {
      FaultTrigger timed;
      timed.at = time;
      return Add(stalls ? Action::kPause : action, timed, draws);
    }
    FaultTrigger trigger =
        TriggerAtSiteInService(*turn_.service, *site, s_, &draws->site);
    trigger.from = time;
    if (draw.PercentChance(kLaterVisitPercent[mix_]))
      trigger.count = draw.CountBetween(2, 3);
    const bool fails = action == Action::kIoError;
    if (!stalls && !fails) trigger.after = DrawDelay(&draw);
    FaultSpec& fault = Add(action, trigger, draws);
    if (fails) {
      fault.on = IoCallsToFailAt(*site, turn_.sites);
      if (site->pattern != ".") fault.path = site->pattern;
    }
    return fault;
  }

  // The result is valid until the next call.
  FaultSpec& Add(Action action, const FaultTrigger& trigger,
                 FaultDraws* draws) {
    Draw* const draw = &draws->effect;
    FaultSpec& fault = faults_.emplace_back();
    fault.kind = KindOf(action);
    const FaultKindInfo& info = InfoOf(fault.kind);
    fault.id = absl::StrCat(info.name, "-", next_stream_);
    fault.trigger = trigger;
    const bool timed = trigger.kind == FaultTrigger::Kind::kAt;
    const Nanos length = DrawDuration(action, timed, draw);
    if (!info.is_instant) fault.duration = NanosRange{length, length};
    const Target drawn = Target::Node(OneOf(draw, servers_));
    const Target victim = timed ? drawn : Target::Of(Role::kTriggerNode);
    if (action == Action::kIsolation && links_to_clients_) {
      fault.partition.shape = PartitionShape::kSides;
      fault.partition.sides = {
          {victim}, {Target::Of(Role::kOthers), Target::Of(Role::kClients)}};
    } else if (action == Action::kIsolation) {
      fault.partition.shape = PartitionShape::kIsolate;
      fault.partition.isolate = {victim};
    } else if (fault.kind == FaultKind::kLink) {
      fault.link.from = {victim};
      fault.link.to = {
          DrawPeer(timed ? drawn.node : WatchedNode(trigger), draw)};
    } else {
      const bool all = IsCrashAction(action) && action != Action::kWipe &&
                       servers_.size() > 1 &&
                       draw->PercentChance(kCrashAllNodesPercent);
      fault.nodes = {all ? Target::Of(Role::kAll) : victim};
    }
    DrawEffect(action, draw, &fault);
    return fault;
  }

  // The other end of a bad link of `victim`, which is kNoNode if any node may
  // trigger the fault.
  Target DrawPeer(NodeId victim, Draw* draw) const {
    const bool one = draw->PercentChance(50);
    if (links_to_clients_ &&
        (s_.cluster.nodes == 1 || draw->PercentChance(50))) {
      const NodeId client(kClientNodeBase +
                          draw->CountBetween(1, s_.workload.clients));
      return one ? Target::Node(client) : Target::Of(Role::kClients);
    }
    if (!one) return Target::Of(Role::kOthers);
    if (victim == kNoNode) return Target::Of(Role::kAny);
    const std::uint32_t other = draw->CountBetween(1, s_.cluster.nodes - 1);
    return Target::Node(NodeId(other < victim.value() ? other : other + 1));
  }

  void DrawEffect(Action action, Draw* draw, FaultSpec* fault) const {
    const std::int64_t sign = draw->PercentChance(50) ? 1 : -1;
    switch (action) {
      case Action::kPowerLoss:
      case Action::kOsCrash:
        if (draw->PercentChance(kLoseAllUnsyncedPercent)) fault->keep = 0;
        break;
      case Action::kIoError:
        fault->on = {.write = sign < 0, .sync = sign > 0};
        break;
      case Action::kIoHang:
        fault->on = RandomIoHang{}.on;
        break;
      case Action::kHoldInbound:
        std::swap(fault->link.from, fault->link.to);
        [[fallthrough]];
      case Action::kHoldOutbound:
        fault->link.hold = true;
        break;
      case Action::kOneWayLoss:
        if (sign < 0) std::swap(fault->link.from, fault->link.to);
        fault->link.loss = 1'000'000;
        break;
      case Action::kLinkDelay: {
        const Nanos delay = draw->LogUniform(scale_ / kLinkDelayDivisors.low,
                                             scale_ / kLinkDelayDivisors.high);
        fault->link.delay = {delay, delay, 0};
        break;
      }
      case Action::kClockStep:
        fault->by = sign * LogUniform(draw, kClockStep);
        break;
      case Action::kClockDrift:
        fault->rate = sign * LogUniform(draw, kClockDriftPpm);
        break;
      case Action::kSlowDisk:
        fault->factor = std::uint32_t(LogUniform(draw, kSlowDiskFactor));
        break;
      default:
        break;
    }
  }

  const FaultSearchInput& input_;
  const Scenario& s_;
  const FaultMix mix_;
  const Nanos scale_;  // durations are fractions of it
  const ServiceSites turn_;
  Draw draw_;  // for the choices of the whole run
  std::vector<NodeId> servers_;
  bool may_use_clock_ = false;
  bool links_to_clients_ = false;
  bool long_faults_ = false;
  Action main_crash_action_ = Action::kCrash;  // see kCrashPercent
  std::size_t next_stream_ = 0;
  std::vector<FaultSpec> faults_;
};

}  // namespace

std::vector<FaultSpec> DrawDenseFaults(const FaultSearchInput& input,
                                       FaultMix mix) {
  return Timeline(input, mix).WithSomeActions();
}

std::vector<FaultSpec> DrawBroadFaults(const FaultSearchInput& input,
                                       FaultMix mix) {
  return Timeline(input, mix).WithAllActions();
}

DefaultFaults KindsOfDenseFaults(const FaultSearchInput& input,
                                 std::span<const FaultMix> mixes) {
  DefaultFaults faults;
  const bool has_clients = input.scenario.workload.clients > 0;
  for (const ActionAvailability& row : kActions) {
    const FaultKind kind = KindOf(row.action);
    if (!AppliesToSystem(kind, input.facts)) continue;
    // Only the mixes for a single server lack a whole kind.
    auto& reason =
        faults.kinds.try_emplace(kind, LeftOutReason::kOneServer).first->second;
    if (absl::c_any_of(mixes, [&](FaultMix mix) { return row.enabled[mix]; }))
      reason = WhyNotDrawable(kind, input, has_clients);
  }
  // AddBeyondDesignFaults does not ask whether the system handles them.
  if (input.beyond_tolerance) faults.kinds[FaultKind::kIoError].reset();
  return faults;
}

ServiceSites SitesForSeed(const FaultSearchInput& input) {
  std::vector<ServiceSites> all;
  for (const ServiceNodes& service : input.facts.services) {
    ServiceSites own{.service = &service};
    absl::c_copy_if(
        input.sites, std::back_inserter(own.sites),
        [&](const Site& site) { return site.service == service.name; });
    if (!own.sites.empty()) all.push_back(std::move(own));
  }
  if (all.empty()) return {};
  return std::move(all[input.seed % all.size()]);
}

FaultTrigger TriggerAtSiteInService(const ServiceNodes& service,
                                    const Site& site, const Scenario& scenario,
                                    Draw* draw) {
  FaultTrigger trigger = TriggerAtSite(site);
  if (service.nodes.size() < scenario.cluster.nodes)
    trigger.node = Target::Node(OneOf(draw, service.nodes));
  // A client may print the same text.
  if (!trigger.node && site.is_message()) trigger.node = Target::Of(Role::kAny);
  return trigger;
}

// A stall at a message holds the thread of a program that prints it.
bool CanStallAt(const Site& site, const NemesisFacts& facts) {
  return !site.is_message() ||
         (facts.has_guests && !site.pattern.starts_with(kHarnessLinePrefix));
}

}  // namespace wringer::sim::swarm
