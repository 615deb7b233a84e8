#include "sim/world/fault/fault_driver.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "engine/base/counted.h"
#include "sim/scenario/names.h"
#include "sim/world/disk/disk_fault.h"

namespace wringer::sim {
namespace {

// For refused operator commands. It is short compared with an election, so the
// command follows soon after one.
constexpr Nanos kRetryInterval = 20 * kMillisecond;

// Which variant a program uses depends on its runtime, so "rename" also names
// renameat and renameat2.
bool MatchesSyscall(Slice name, Slice call) {
  return absl::ConsumePrefix(&call, name) &&
         (call.empty() || call == "at" || call == "at2");
}

bool MatchesFile(Slice pattern, Slice file) {
  if (pattern == kAnySocket) return IsSocket(file);
  return pattern.empty() || MatchesPattern(file, pattern);
}

// Whether the fault names the leader, by its role or by its id.
bool TargetsNode(NodeId leader, const FaultSpec& fault) {
  const auto names = [leader](const std::vector<Target>& targets) {
    return std::any_of(targets.begin(), targets.end(), [leader](const auto& t) {
      return t == Target::Of(Role::kLeader) || t == Target::Node(leader);
    });
  };
  const PartitionParams& cut = fault.partition;
  return names(fault.nodes) ||
         std::any_of(cut.sides.begin(), cut.sides.end(), names) ||
         names(cut.isolate) || names(cut.from) || names(cut.to) ||
         names(fault.link.between) || names(fault.link.from) ||
         names(fault.link.to);
}

bool MatchesFunction(const FaultTrigger& trigger, Slice name) {
  return trigger.kind == FaultTrigger::Kind::kFunction &&
         MatchesPattern(name, trigger.text);
}

std::vector<NodeId> DiskPeersOf(const std::vector<NodeId>& nodes,
                                FaultTarget* cluster) {
  std::vector<NodeId> peers;
  for (const NodeId other : cluster->Replicas()) {
    const NodeDisk* const disk = cluster->Disk(other);
    const auto shares = [&](NodeId node) {
      return node != other && cluster->Disk(node) == disk;
    };
    if (disk != nullptr && absl::c_any_of(nodes, shares))
      peers.push_back(other);
  }
  return peers;
}

}  // namespace

FaultDriver::FaultDriver(FaultTarget* cluster, std::vector<FaultSpec> plan,
                         const FaultDriverOptions& options)
    : cluster_(cluster), world_(&cluster->world()), options_(options) {
  for (FaultSpec& spec : plan) {
    if (spec.trigger.kind == FaultTrigger::Kind::kEvent) {
      faults_by_event_[std::size_t(spec.trigger.event)].push_back(
          faults_.size());
    } else if (spec.trigger.kind == FaultTrigger::Kind::kMark) {
      faults_by_mark_[std::size_t(spec.trigger.mark)].push_back(faults_.size());
      waits_for_mark_ = true;
    } else if (WatchesProgram(spec.trigger)) {
      program_watchers_.push_back(faults_.size());
    }
    waits_for_fault_ |= spec.trigger.kind == FaultTrigger::Kind::kFault ||
                        spec.trigger.kind == FaultTrigger::Kind::kFaultEnd;
    uses_service_clock_ |= spec.trigger.service_clock;
    Add(std::move(spec));
  }
  if (waits_for_mark_) world_->set_on_mark(&FaultDriver::OnMark, this);
}

FaultDriver::~FaultDriver() {
  if (waits_for_mark_) world_->set_on_mark(nullptr, nullptr);
  for (Fault& fault : faults_) world_->Cancel(fault.event);
}

void FaultDriver::Add(FaultSpec spec) {
  Fault fault;
  fault.random_key = FaultKey(world_->seed(), spec);
  LedgerEntry entry;
  entry.fault = spec;
  entry.instantaneous = InfoOf(spec.kind).is_instant;
  ledger_.entries().push_back(std::move(entry));
  fault.spec = std::move(spec);
  faults_.push_back(std::move(fault));
}

void FaultDriver::Start() {
  started_ = true;
  // An event may have fired a fault during the boot or the preload. The clock
  // of the scenario starts again now, so such a fault gets the time 0.
  for (LedgerEntry& entry : ledger_.entries()) {
    if (entry.fired) entry.fired_in_boot = entry.fired_at;
    entry.fired_at = std::min<Nanos>(entry.fired_at, 0);
    entry.ended_at = std::min<Nanos>(entry.ended_at, 0);
  }
  ScheduleTimedFaults();
}

std::optional<Nanos> FaultDriver::TimeOf(const FaultTrigger& trigger,
                                         Nanos reading) const {
  return trigger.service_clock ? service_clock_.TimeOf(reading) : reading;
}

void FaultDriver::ScheduleTimedFaults() {
  const Nanos load_began = world_->now() - world_->scenario_now();
  for (std::size_t i = 0; i < faults_.size(); ++i) {
    Fault& fault = faults_[i];
    const FaultTrigger& trigger = fault.spec.trigger;
    if (trigger.kind != FaultTrigger::Kind::kAt) continue;
    const std::optional<Nanos> at = TimeOf(trigger, trigger.at);
    if (at && fault.state == State::kArmed) {
      ScheduleFire(i, load_began + *at + trigger.after);
    } else if (!at && fault.state == State::kScheduled) {
      world_->Cancel(std::exchange(fault.event, EventId()));
      fault.state = State::kArmed;
    }
  }
}

// In a system that acknowledges no writes, nothing would resume the clock, so
// it never stops.
void FaultDriver::UpdateServiceClock(FaultEvent event, NodeId node) {
  const bool acked = event == FaultEvent::kWriteAcked;
  write_acked_ |= acked;
  if (!started_ || healed_ || !write_acked_) return;
  const bool was_running = service_clock_.running();
  // A response may still arrive from a server that has died.
  if (acked && (node == kNoNode || cluster_->Up(node)))
    service_clock_.Resume(world_->scenario_now());
  if (event == FaultEvent::kNodeDown)
    service_clock_.Stop(world_->scenario_now());
  if (service_clock_.running() != was_running) ScheduleTimedFaults();
}

FaultTrigger FaultDriver::WithScenarioTime(FaultTrigger trigger) const {
  const std::optional<Nanos> time =
      TimeOf(trigger, trigger.from.value_or(trigger.at));
  if (!time) return trigger;
  (trigger.from ? *trigger.from : trigger.at) = *time;
  trigger.service_clock = false;
  return trigger;
}

void FaultDriver::StopTriggers() {
  healed_ = true;
  service_clock_.Stop(world_->scenario_now());
}

bool FaultDriver::HitsOnly(const Fault& fault, const std::set<NodeId>& nodes) {
  if (InfoOf(fault.spec.kind).targets == FaultTargets::kLinks) return false;
  const std::vector<NodeId>& hit = fault.resolved.nodes;
  return !hit.empty() && std::all_of(hit.begin(), hit.end(), [&](NodeId node) {
    return nodes.contains(node);
  });
}

void FaultDriver::HealAllBut(const std::set<NodeId>& lost) {
  StopTriggers();
  for (std::size_t i = 0; i < faults_.size(); ++i) {
    world_->Cancel(faults_[i].event);
    if (faults_[i].state == State::kActive) {
      if (HitsOnly(faults_[i], lost)) continue;
      End(i);
    }
    Retire(&faults_[i]);
  }
}

bool FaultDriver::HealAllButPermanent(Nanos load) {
  const auto permanent = [load](const Fault& fault) {
    return fault.state == State::kActive &&
           (!fault.spec.duration || fault.spec.duration->low >= load);
  };
  const auto repairs = [](const Fault& fault) {
    const FaultClass breaks = InfoOf(fault.spec.kind).fault_class;
    return fault.state == State::kScheduled &&
           WaitsForFault(fault.spec.trigger) &&
           (breaks == FaultClass::kNone || breaks == FaultClass::kConfig);
  };
  if (std::none_of(faults_.begin(), faults_.end(), permanent)) return false;
  StopTriggers();
  for (std::size_t i = 0; i < faults_.size(); ++i) {
    if (permanent(faults_[i]) || repairs(faults_[i])) continue;
    world_->Cancel(faults_[i].event);
    End(i);
    Retire(&faults_[i]);
  }
  return true;
}

void FaultDriver::Withdraw(const std::vector<std::string>& ids) {
  const std::set<std::string> named(ids.begin(), ids.end());
  // Cancel first, so that the end of one fault triggers none of the others.
  for (Fault& fault : faults_) {
    if (!named.contains(fault.spec.id) || fault.state == State::kActive) {
      continue;
    }
    world_->Cancel(fault.event);
    Retire(&fault);
  }
  for (std::size_t i = 0; i < faults_.size(); ++i) {
    if (named.contains(faults_[i].spec.id)) End(i);
  }
}

void FaultDriver::BeginQuietPeriod(Nanos length) {
  if (healed_) return;
  quiet_until_ = std::max(quiet_until_, world_->now() + length);
  for (std::size_t i = 0; i < faults_.size(); ++i) End(i);
}

void FaultDriver::Freeze() {
  StopTriggers();
  for (Fault& fault : faults_) {
    world_->Cancel(fault.event);
    if (fault.state != State::kActive) Retire(&fault);
  }
}

std::vector<const ResolvedFault*> FaultDriver::ActiveFaults() const {
  std::vector<const ResolvedFault*> all;
  for (const Fault& fault : faults_) {
    if (fault.state == State::kActive) all.push_back(&fault.resolved);
  }
  return all;
}

void FaultDriver::FireNow(FaultSpec fault) {
  fault.trigger = {};
  Add(std::move(fault));
  faults_.back().state = State::kScheduled;
  Fire(faults_.size() - 1);
}

bool FaultDriver::IsKeptDown(NodeId node) const {
  return HasActiveFault(node, &StopsNodes);
}

bool FaultDriver::IsClockFrozen(NodeId node) const {
  return HasActiveFault(
      node, [](FaultKind kind) { return kind == FaultKind::kClockFreeze; });
}

bool FaultDriver::HasActiveFault(NodeId node, bool (*of)(FaultKind)) const {
  return std::any_of(faults_.begin(), faults_.end(), [&](const Fault& fault) {
    return fault.state == State::kActive && of(fault.spec.kind) &&
           std::binary_search(fault.resolved.nodes.begin(),
                              fault.resolved.nodes.end(), node);
  });
}

// ---- triggers ----

void FaultDriver::OnMark(void* driver, Mark mark, NodeId node) {
  auto* self = static_cast<FaultDriver*>(driver);
  for (const std::size_t i : self->faults_by_mark_[std::size_t(mark)]) {
    self->OnTriggerOccurred(i, node);
  }
}

void FaultDriver::OnEvent(FaultEvent event, NodeId node) {
  if (uses_service_clock_) UpdateServiceClock(event, node);
  if (event == FaultEvent::kNodeDown) {
    for (const Fault& fault : faults_) {
      if (fault.injector != nullptr) fault.injector->OnNodeDown(node);
    }
  }
  for (const std::size_t i : faults_by_event_[std::size_t(event)])
    OnTriggerOccurred(i, node);
}

void FaultDriver::OnRole(Role role, NodeId node) {
  if (role == Role::kLeader) OnEvent(FaultEvent::kLeaderChanged, node);
  for (std::size_t i = 0; i < faults_.size(); ++i) {
    const FaultTrigger& trigger = faults_[i].spec.trigger;
    if (trigger.kind == FaultTrigger::Kind::kRole && trigger.role == role) {
      OnTriggerOccurred(i, node);
    }
  }
}

void FaultDriver::OnText(FaultTrigger::Kind kind, Slice text, NodeId node) {
  for (const std::size_t i : program_watchers_) {
    const FaultTrigger& trigger = faults_[i].spec.trigger;
    if (trigger.kind != kind || StallsAtLogLine(faults_[i].spec)) continue;
    if (kind == FaultTrigger::Kind::kLog ? absl::StrContains(text, trigger.text)
                                         : text == trigger.text) {
      OnTriggerOccurred(i, node);
    }
  }
}

bool FaultDriver::HoldThread(absl::FunctionRef<bool(const FaultSpec&)> meets,
                             Slice site, NodeId node, Nanos at,
                             std::function<void()> release) {
  std::optional<std::size_t> holder;
  for (const std::size_t i : program_watchers_) {
    if (meets(faults_[i].spec) &&
        OnTriggerOccurred(i, node, at - world_->now(), /*may_fire=*/!holder))
      holder = i;
  }
  if (!holder) return false;
  faults_[*holder].release_thread = std::move(release);
  ledger_.entries()[*holder].interrupted_call = std::string(site);
  return true;
}

bool FaultDriver::OnCall(Slice call, Slice file, NodeId node, Nanos at,
                         std::function<void()> release) {
  const auto meets = [&](const FaultSpec& fault) {
    const FaultTrigger& trigger = fault.trigger;
    return trigger.kind == FaultTrigger::Kind::kCall &&
           MatchesSyscall(trigger.text, call) &&
           MatchesFile(trigger.file, file);
  };
  return HoldThread(meets, absl::StrCat(call, " ", file), node, at,
                    std::move(release));
}

bool FaultDriver::OnOutput(Slice text, NodeId node, Nanos at,
                           std::function<void()> release) {
  const auto meets = [text](const FaultSpec& fault) {
    return StallsAtLogLine(fault) &&
           absl::StrContains(text, fault.trigger.text);
  };
  return HoldThread(meets, "write to the log", node, at, std::move(release));
}

bool FaultDriver::OnExternalSend(Slice socket, NodeId node, Nanos at,
                                 std::function<void()> release) {
  const auto meets = [&](const FaultSpec& fault) {
    const FaultTrigger& trigger = fault.trigger;
    return trigger.kind == FaultTrigger::Kind::kCall &&
           trigger.node == Target::Node(node) && trigger.text == "write" &&
           MatchesFile(trigger.file, socket);
  };
  return HoldThread(meets, absl::StrCat("write ", socket), node, at,
                    std::move(release));
}

bool FaultDriver::OnFunction(Slice name, NodeId node, Nanos at,
                             std::function<void()> release) {
  const auto meets = [name](const FaultSpec& fault) {
    return MatchesFunction(fault.trigger, name);
  };
  return HoldThread(meets, name, node, at, std::move(release));
}

bool FaultDriver::WaitsForFunction(Slice name) const {
  return !healed_ && std::ranges::any_of(program_watchers_, [&](std::size_t i) {
    return faults_[i].state == State::kArmed &&
           MatchesFunction(faults_[i].spec.trigger, name);
  });
}

bool FaultDriver::Matches(const FaultTrigger& trigger, NodeId node) const {
  if (!trigger.node) return true;
  if (trigger.node->kind == Target::Kind::kNode) {
    return trigger.node->node == node;
  }
  // In a trigger, "any" matches every replica; Resolve would draw only one.
  if (trigger.node == Target::Of(Role::kAny)) return IsReplica(node);
  FaultSpec probe;
  probe.nodes = {trigger.node == Target::Of(Role::kFollower)
                     ? Target::Of(Role::kFollowers)
                     : *trigger.node};
  const ResolvedFault wanted = Resolve(probe, *cluster_, OldLeader(), 0);
  return std::binary_search(wanted.nodes.begin(), wanted.nodes.end(), node);
}

bool FaultDriver::OnTriggerOccurred(std::size_t index, NodeId node, Nanos delay,
                                    bool may_fire) {
  Fault& fault = faults_[index];
  if (healed_ || fault.state != State::kArmed) return false;
  const FaultTrigger& trigger = fault.spec.trigger;
  if (trigger.from &&
      (!started_ || world_->scenario_now() <
                        TimeOf(trigger, *trigger.from).value_or(kNever))) {
    return false;
  }
  if (!Matches(trigger, node)) return false;
  // The target "leader" means the leader of the first group. So elections in
  // other groups do not trigger a fault with this target.
  if (WaitsForAnyElection(trigger) && TargetsNode(kNoNode, fault.spec) &&
      node != cluster_->Leader()) {
    return false;
  }
  ledger_.entries()[index].trigger_count = ++fault.trigger_count;
  if (fault.trigger_count < trigger.count || !may_fire) return false;
  fault.triggered_on = node;
  ScheduleFire(index, world_->now() + delay + trigger.after);
  return true;
}

void FaultDriver::Retire(Fault* fault) {
  fault->state = State::kOver;
  if (fault->release_thread) std::exchange(fault->release_thread, nullptr)();
}

void FaultDriver::TriggerDependents(FaultTrigger::Kind kind,
                                    const Fault& cause) {
  if (!waits_for_fault_) return;
  for (std::size_t i = 0; i < faults_.size(); ++i) {
    const FaultTrigger& trigger = faults_[i].spec.trigger;
    if (trigger.kind != kind || trigger.fault != cause.spec.id) continue;
    // If the trigger has a node, `cause` must have hit this node.
    const std::vector<NodeId>& named = cause.resolved.nodes;
    const auto match =
        std::find_if(named.begin(), named.end(),
                     [&](NodeId node) { return Matches(trigger, node); });
    OnTriggerOccurred(i, match == named.end() ? kNoNode : *match);
  }
}

void FaultDriver::ScheduleFire(std::size_t index, Nanos at) {
  faults_[index].state = State::kScheduled;
  Schedule(index, at, &FaultDriver::OnFireEvent);
}

void FaultDriver::Schedule(std::size_t index, Nanos at,
                           void (*fn)(void*, std::uint64_t)) {
  Fault& fault = faults_[index];
  fault.event = world_->Schedule({.at = at,
                                  .kind = EventKind::kFault,
                                  .node = {},
                                  .incarnation = {},
                                  .op = fault.random_key,
                                  .fn = fn,
                                  .object = this,
                                  .arg = index});
}

// ---- firing and ending ----

void FaultDriver::OnFireEvent(void* driver, std::uint64_t index) {
  auto* self = static_cast<FaultDriver*>(driver);
  Fault& fault = self->faults_[index];
  if (self->world_->now() >= self->quiet_until_) {
    self->Fire(index);
  } else if (fault.release_thread) {
    fault.event = EventId();
    fault.state = State::kArmed;
    std::exchange(fault.release_thread, nullptr)();
  } else {
    self->ScheduleFire(index, self->quiet_until_);
  }
}

void FaultDriver::OnEndEvent(void* driver, std::uint64_t index) {
  static_cast<FaultDriver*>(driver)->End(index);
}

void FaultDriver::OnRetryEvent(void* driver, std::uint64_t index) {
  auto* self = static_cast<FaultDriver*>(driver);
  self->faults_[index].event = EventId();
  self->faults_[index].injector->Retry();
  self->ScheduleRetry(index);
}

void FaultDriver::ScheduleRetry(std::size_t index) {
  if (!faults_[index].injector->partly_refused()) return;
  Schedule(index, world_->now() + kRetryInterval, &FaultDriver::OnRetryEvent);
}

NodeId FaultDriver::OldLeader() const {
  return last_targeted_leader_ != kNoNode ? last_targeted_leader_
                                          : cluster_->FormerLeader();
}

bool FaultDriver::TryCommand(std::size_t index) {
  Fault& fault = faults_[index];
  fault.injector = NewInjector(
      {cluster_, &fault.resolved, fault.random_key, &faults_by_node_});
  fault.injector->Begin();
  if (!fault.injector->refused()) {
    open_commands_.push_back(index);
    return true;
  }
  if (fault.release_thread) std::exchange(fault.release_thread, nullptr)();
  ScheduleFire(index, world_->now() + kRetryInterval);
  return false;
}

void FaultDriver::CheckCommands() {
  std::erase_if(open_commands_, [this](std::size_t index) {
    return faults_[index].injector->CheckGoal();
  });
}

void FaultDriver::Fire(std::size_t index) {
  Fault& fault = faults_[index];
  LedgerEntry& entry = ledger_.entries()[index];
  WR_CHECK(fault.state == State::kScheduled);
  fault.event = EventId();
  FaultSpec aimed = fault.spec;
  ForEachTarget(&aimed, [&fault](Target& target) {
    if (target == Target::Of(Role::kTriggerNode) &&
        fault.triggered_on != kNoNode) {
      target = Target::Node(fault.triggered_on);
    }
  });
  fault.resolved = Resolve(aimed, *cluster_, OldLeader(), fault.random_key);
  if (fault.spec.kind == FaultKind::kStall) {
    fault.resolved.pinned.nodes = fault.spec.nodes;  // it can have no other
  }
  const NodeId leader = cluster_->Leader();
  const bool inert = options_.inert_kind == fault.spec.kind;
  const bool required_command =
      IsOperatorCommand(fault.spec.kind) && !fault.spec.optional && !inert;
  if (required_command && !TryCommand(index)) return;
  if (leader != kNoNode && TargetsNode(leader, aimed))
    last_targeted_leader_ = leader;
  entry.fault = fault.resolved.pinned;
  entry.nodes = fault.resolved.nodes;
  entry.disk_peers = DiskPeersOf(entry.nodes, cluster_);
  entry.target = fault.resolved.target;
  entry.fired = true;
  ++change_count_;
  entry.fired_at = world_->scenario_now();
  fault.state = State::kActive;
  TraceFault("fault.fire", entry);
  if (fault.spec.kind == FaultKind::kHeal) {
    if (!inert) Heal(fault.spec, &entry);
  } else if (!required_command) {
    fault.injector = inert ? NewInertInjector()
                           : NewInjector({cluster_, &fault.resolved,
                                          fault.random_key, &faults_by_node_});
    fault.injector->Begin();
  }
  if (fault.release_thread && fault.spec.kind != FaultKind::kStall) {
    std::exchange(fault.release_thread, nullptr)();
  }
  TriggerDependents(FaultTrigger::Kind::kFault, fault);
  if (entry.instantaneous) {
    End(index);
  } else if (fault.spec.duration) {
    Schedule(index, world_->now() + fault.spec.duration->low,
             &FaultDriver::OnEndEvent);
  }
  if (required_command) ScheduleRetry(index);
}

void FaultDriver::End(std::size_t index) {
  Fault& fault = faults_[index];
  LedgerEntry& entry = ledger_.entries()[index];
  if (fault.state != State::kActive) return;
  Retire(&fault);
  world_->Cancel(fault.event);
  entry.ended_at = world_->scenario_now();
  ++change_count_;
  if (fault.injector != nullptr) fault.injector->End();
  TraceFault("fault.end", entry);
  TriggerDependents(FaultTrigger::Kind::kFaultEnd, fault);
}

void FaultDriver::Heal(const FaultSpec& heal, LedgerEntry* entry) {
  std::uint64_t ended = 0;
  for (std::size_t i = 0; i < faults_.size(); ++i) {
    const Fault& fault = faults_[i];
    const bool named =
        heal.faults.empty() || std::find(heal.faults.begin(), heal.faults.end(),
                                         fault.spec.id) != heal.faults.end();
    if (!named || fault.state != State::kActive ||
        fault.spec.kind == FaultKind::kHeal) {
      continue;
    }
    End(i);
    ++ended;
  }
  entry->effect.count = ended;
  if (ended == 0) {
    entry->effect.mask_reason = "no matching fault was active";
  } else {
    entry->effect.text = absl::StrCat(Pluralize(ended, "fault"), " ended");
  }
}

const Ledger& FaultDriver::UpdateLedger() {
  for (std::size_t i = 0; i < faults_.size(); ++i) {
    LedgerEntry& entry = ledger_.entries()[i];
    if (faults_[i].spec.trigger.service_clock)
      entry.fault.trigger = WithScenarioTime(faults_[i].spec.trigger);
    if (faults_[i].injector == nullptr) continue;
    entry.effect = faults_[i].injector->effect();
    entry.effect.missed = !faults_[i].injector->happened();
    if (!entry.interrupted_call.empty() && !entry.effect.text.empty()) {
      const bool is_call =
          faults_[i].spec.trigger.kind == FaultTrigger::Kind::kCall;
      absl::StrAppend(
          &entry.effect.text,
          is_call ? "; the next syscall was " : "; a thread was entering ",
          entry.interrupted_call);
    }
    if (entry.fired && entry.nodes.empty() &&
        entry.fault.kind != FaultKind::kLink &&
        !IsShardFault(entry.fault.kind)) {
      entry.effect.missed = true;
      if (entry.effect.mask_reason.empty())
        entry.effect.mask_reason = "no node has that role";
    } else if (const auto& role = faults_[i].resolved.unfilled_role) {
      entry.effect.missed = true;
      entry.effect.mask_reason =
          absl::StrCat("no node had the role \"", NameOf(*role), "\"");
    }
  }
  return ledger_;
}

void FaultDriver::TraceFault(Slice word, const LedgerEntry& entry) {
  env::Trace* trace = options_.trace;
  if (trace == nullptr || !trace->enabled(env::Component::kFault)) return;
  trace->Log(env::Component::kFault, word,
             absl::StrCat(entry.fault.id, ": ", NameOf(entry.fault.kind), " ",
                          entry.target));
}

}  // namespace wringer::sim
