#include "sim/harness/black_box/black_box.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "reports/history/describe.h"
#include "sim/harness/nemesis/sites.h"
#include "sim/harness/system/system.h"
#include "sim/world/fault/impaired_nodes.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {

using reports::NodeEventKind;

// A small load whose operations succeed is not starved.
bool IsStarved(const RunResult& result) {
  constexpr std::uint64_t kMinOperations = 10;  // as in kStarvedText
  const std::uint64_t served = result.metrics.load.operations;
  const WorkloadCounts& all = result.metrics.operations;
  const auto is_generated = [](const LedgerEntry& entry) {
    return entry.fired && entry.fault.optional;
  };
  return result.load_ended > 0 && served < kMinOperations &&
         served < all.failed + all.unknown &&
         absl::c_any_of(result.ledger.entries(), is_generated);
}

BlackBox::BlackBox(Testbed* testbed)
    : testbed_(*testbed),
      calls_(&testbed->world, &testbed->result.history,
             testbed->scenario.workload.max_value_size.value_or(0)),
      servers_(ReplicasOf(testbed->scenario)) {
  for (std::uint32_t i = 1; i <= scenario().workload.clients; ++i) {
    clients_.push_back(NodeId(kClientNodeBase + i));
  }
  calls_.set_on_write_acked([this](NodeId server) {
    // A client need not say which server responded.
    const bool only = server == kNoNode && servers_.size() == 1;
    TriggerFaults(FaultEvent::kWriteAcked, only ? servers_.front() : server);
  });
}

absl::Status BlackBox::CreateMachines(std::uint32_t extra_clients) {
  NetworkOptions links = NetworkOptionsOf(scenario());
  links.clients += extra_clients;
  network_ = std::make_unique<SimNetwork>(&world(), links);
  DiskEventHook on_disk_event;
  if (testbed_.WantsDiskEvents()) {
    on_disk_event = [this](FaultEvent event, NodeId node) {
      TriggerFaults(event, node);
    };
  }
  const auto on_disk_crash = [this](DurableImage before,
                                    const CrashReport& crash) {
    pending_disk_at_stop_.image_before_stop = std::move(before);
    for (const FileLoss& loss : crash.losses)
      pending_disk_at_stop_.files_with_lost_writes.push_back(loss.path);
  };
  std::vector<NodeId> all = servers_;
  for (std::uint32_t i = 1; i <= links.clients; ++i) {
    all.push_back(NodeId(kClientNodeBase + i));
  }
  for (const NodeId id : all) {
    WR_ASSIGN_OR_RETURN(const DiskOptions disk,
                        DiskOptionsOf(scenario(), id, world().seed()));
    env::Trace* const trace = testbed_.trace.ForNode(id);
    machines_[id] = std::make_unique<Machine>(
        MachineContext{.world = &world(),
                       .network = network_.get(),
                       .trace = trace,
                       .on_disk_event = on_disk_event,
                       .on_disk_crash = on_disk_crash},
        id, disk);
    network_->SetTrace(id, trace);
    if (IsClient(id)) continue;
    SetClocks(scenario().clocks, &machine(id).runtime());
    machine(id).disk().OnWrite(
        [this, id](const std::string& path, Slice bytes) {
          RunResult& result = testbed_.result;
          result.stored_values.NoteWrite(id, world().scenario_now(), path,
                                         bytes, result.history.call_count());
        });
    machine(id).disk().OnRemove([this, id](const std::string& path) {
      testbed_.result.stored_values.NoteRemoval(id, world().scenario_now(),
                                                path);
    });
  }
  SetLinks(scenario(), this);
  const NodeAccess access{
      .describe = [this](NodeId id) { return Up(id) ? "up" : "down"; },
      .disk =
          [this](NodeId id) {
            return machines_.contains(id) ? &DiskOwner(id).disk() : nullptr;
          }};
  for (RunObserver* observer : testbed_.options.run_observers) {
    observer->Attach(&world(), access);
    world().AddObserver(observer);
    network_->AddWatcher(observer);
  }
  return absl::OkStatus();
}

// ---- when the system must serve ----

// A call that was sent during a fault may wait for its whole timeout.
RecoveryPolicy BlackBox::recovery_policy() const {
  const Nanos settle = scenario().run.settle;
  return {.recovery_time = std::max(
              kSecond, settle + std::min(settle, scenario().workload.timeout)),
          .recovery_setting = "run.settle",
          .max_observation_time = kNever,
          .grace = 10 * kSecond,
          .max_grace = 60 * kSecond,
          .compares_throughput = true};
}

ServiceRequirement BlackBox::RequiredService(const FaultState& faults) {
  ServiceRequirement required{recovery_policy().recovery_time};
  std::set<NodeId> down;
  for (const NodeId node : servers_) {
    if (!Up(node) || Paused(node)) down.insert(node);
  }
  const std::vector<const ResolvedFault*> active =
      testbed_.driver->ActiveFaults();
  const bool lingers = faults.now < faults.stable_since;
  const ServiceExpectation serves = scenario().expect.serves;
  if (serves == ServiceExpectation::kWithoutFaults) {
    if (!down.empty()) required.waiver = Waiver::kNeedsNodes;
    if (!active.empty() || lingers) required.waiver = Waiver::kFaultActive;
    return required;
  }
  const ImpairedNodes trouble =
      FindImpairedNodes(servers_, down, leader_, active);
  const std::size_t working =
      servers_.size() - trouble.nodes.size() + trouble.slow_nodes.size();
  // A client may wait for each silent node in turn.
  required.recovery_time +=
      static_cast<Nanos>(trouble.nodes.size()) *
      std::min(scenario().run.settle, scenario().workload.timeout);
  const bool unreachable = trouble.has_impaired_client || working == 0;
  if (!unreachable && serves == ServiceExpectation::kWithMajority &&
      2 * working <= servers_.size()) {
    required.waiver = Waiver::kNoMajority;
  } else if (unreachable || lingers || !trouble.gray_nodes.empty()) {
    required.waiver = Waiver::kNeedsNodes;
  }
  return required;
}

// ---- the end of a run ----

// Runs the world while the subclass reports a fault that outlasts its end, such
// as a slow shutdown. The recovery time begins only after that.
Nanos BlackBox::HealFaults() {
  testbed_.driver->HealAll();
  loop().RunUntil(kNever, [this] {
    return RequiredService({.now = world().scenario_now()}).waiver !=
           Waiver::kFaultActive;
  });
  return world().now();
}

bool BlackBox::RestartNodes() {
  bool started = false;
  for (const NodeId node : servers_) {
    if (Up(node)) continue;
    Restart(node);
    started = true;
  }
  return started;
}

// Without clients, nothing else gives restarted nodes time to run.
void BlackBox::AwaitConvergence() {
  constexpr Nanos kMinTimeAfterHealing = 250 * kMillisecond;
  loop().RunTo(testbed_.result.load_began + testbed_.result.liveness.healed_at +
               kMinTimeAfterHealing);
}

absl::Status BlackBox::Report() {
  // The charts end here, before the final reads.
  RunResult& result = testbed_.result;
  result.history.final_state().healed_ns = result.liveness.clients_stopped_at;
  if (testbed_.has_short_ending() && !clients_.empty())
    result.caveats.push_back(
        absl::StrCat("a short ending, which does not measure the recovery",
                     result.liveness.node_loss.nodes_to_tolerate.empty()
                         ? ""
                         : " or stop any node"));
  if (IsStarved(result)) result.caveats.emplace_back(kStarvedText);
  return absl::OkStatus();
}

void BlackBox::ShutDown() {
  std::vector<std::string>& defects = testbed_.result.calls_from_down_nodes;
  for (const auto& [id, host] : machines_) {
    if (!IsClient(id) && Up(id))
      StopServer(host.get(), CrashType::kProcess, {});
    absl::c_copy(host->runtime().defects(), std::back_inserter(defects));
  }
}

// ---- nodes ----

bool BlackBox::NeedsSyscallSites() const {
  return testbed_.options.on_site ||
         std::ranges::any_of(testbed_.fault_plan, [](const FaultSpec& fault) {
           return fault.trigger.kind == FaultTrigger::Kind::kCall ||
                  StallsAtLogLine(fault);
         });
}

void BlackBox::ReportSite(NodeId node, Slice call, Slice file) {
  const auto& observe = testbed_.options.on_site;
  if (!observe) return;
  observe(node, call, file,
          testbed_.driver->started() ? std::optional(world().scenario_now())
                                     : std::nullopt);
}

bool BlackBox::OnSyscallSite(NodeId node, Slice call, Slice file, Nanos at,
                             std::function<void()> release) {
  FaultDriver* const driver = testbed_.driver;
  if (driver == nullptr) return false;
  ReportSite(node, call, file);
  return driver->OnCall(call, file, node, at, std::move(release));
}

void BlackBox::TriggerFaults(FaultEvent event, NodeId node) {
  if (testbed_.driver != nullptr) testbed_.driver->OnEvent(event, node);
}

void BlackBox::Trace(NodeId node, Slice word, Slice detail) {
  env::Trace* const trace = testbed_.trace.ForNode(node);
  if (trace->enabled(env::Component::kNode)) {
    trace->Log(env::Component::kNode, word, detail);
  }
}

void BlackBox::Log(NodeId node, Slice text) {
  Trace(node, kLogTraceEvent, text);
  testbed_.result.log.Add(node, world().now(), text);
  if (testbed_.driver == nullptr) return;
  ReportSite(node, swarm::kLogCall, text);
  testbed_.driver->OnText(FaultTrigger::Kind::kLog, text, node);
}

void BlackBox::Assert(const Assertion& assertion, NodeId node) {
  assertions().Check(assertion, node);
  if (testbed_.driver != nullptr && assertion.rule == Rule::kSometimes &&
      assertion.holds) {
    testbed_.driver->OnText(FaultTrigger::Kind::kUserMark, assertion.name,
                            node);
  }
}

void BlackBox::RecordNodeEvent(NodeId node, NodeEventKind kind, Slice note) {
  if (IsClient(node)) return;
  const bool counted = kind == NodeEventKind::kLeader;
  testbed_.result.history.AddNodeEvent(
      {.ns = world().scenario_now(),
       .node = testbed_.result.history.InternName(NodeName(node)),
       .kind = kind,
       .term = counted ? ++leader_term_ : 0,
       .note = std::string(counted ? reports::kSyntheticTermNote : note)});
}

void BlackBox::NoteState(NodeId node, Slice state) {
  if (std::exchange(states_[node], std::string(state)) == state) return;
  Trace(node, kStateTraceEvent, state);
  if (state == "leader") {
    if (node != leader_) former_leader_ = std::exchange(leader_, node);
    RecordNodeEvent(node, NodeEventKind::kLeader);
    if (testbed_.driver != nullptr)
      testbed_.driver->OnRole(Role::kLeader, node);
  } else if (state == "follower") {
    RecordNodeEvent(node, NodeEventKind::kFollower);
    if (testbed_.driver != nullptr)
      testbed_.driver->OnRole(Role::kFollowers, node);
  } else {
    RecordNodeEvent(node, NodeEventKind::kPeer, state);
  }
}

std::vector<NodeId> BlackBox::Zone(Slice name) const {
  return ZoneOf(scenario(), name);
}

bool BlackBox::Up(NodeId node) const {
  return machines_.contains(node) && machine(node).up();
}

bool BlackBox::Paused(NodeId node) const {
  return Up(node) && machine(node).runtime().paused();
}

NodeDisk* BlackBox::Disk(NodeId node) {
  if (IsClient(node) || !machines_.contains(node)) return nullptr;
  return &DiskOwner(node).node_disk();
}

void BlackBox::SetPaused(Machine* host, bool paused) {
  paused ? host->runtime().Pause() : host->runtime().Resume();
}

void BlackBox::Restart(NodeId node) {
  const bool again = machine(node).runtime().incarnation() != Incarnation{};
  RecordNodeEvent(node, NodeEventKind::kUp);
  RecordNodeEvent(node, NodeEventKind::kPeer, "up");
  StartServer(&machine(node));
  for (RunObserver* run_observer : testbed_.options.run_observers) {
    run_observer->OnNodeStarted(node);
  }
  if (again) TriggerFaults(FaultEvent::kNodeUp, node);
}

void BlackBox::RecordDiskAtStop(Machine* host) {
  DiskAtStop stop = std::exchange(pending_disk_at_stop_, {});
  if (testbed_.driver == nullptr || !testbed_.driver->started()) return;
  stop.node = host->id();
  stop.at = world().scenario_now();
  stop.image_after_stop = DiskOwner(host->id()).disk().VisibleImage();
  stop.max_tag = testbed_.result.history.call_count();
  testbed_.result.stored_values.NoteStop(std::move(stop));
}

NodeCrashReport BlackBox::Kill(NodeId node, CrashType death,
                               const PowerLossChoice& choice) {
  Machine& victim = machine(node);
  const bool was_up = Up(node);
  // A file system that has become read-only must be mounted again.
  if (death == CrashType::kProcess && DiskOwner(node).disk().read_only()) {
    death = CrashType::kOsCrash;
  }
  const NodeCrashReport report = StopServer(&victim, death, choice);
  DiskOwner(node).node_disk().NotifyDataLoss();
  if (death != CrashType::kWipe && !IsClient(node)) RecordDiskAtStop(&victim);
  for (RunObserver* run_observer : testbed_.options.run_observers) {
    run_observer->OnNodeStopped({.node = node,
                                 .incarnation = victim.runtime().incarnation(),
                                 .power_lost = death != CrashType::kProcess,
                                 .disk_wiped = death == CrashType::kWipe});
  }
  if (!was_up) return report;
  states_.erase(node);
  RecordNodeEvent(node, NodeEventKind::kDown);
  TriggerFaults(FaultEvent::kNodeDown, node);
  return report;
}

void BlackBox::Pause(NodeId node) {
  RecordNodeEvent(node, NodeEventKind::kPaused);
  SetPaused(&machine(node), true);
}

std::uint64_t BlackBox::Resume(NodeId node) {
  RecordNodeEvent(node, NodeEventKind::kResumed);
  const std::uint64_t waited = network_->CountWaitingMessages(node);
  SetPaused(&machine(node), false);
  return waited;
}

CommandResult BlackBox::ChangeConfig(ConfigAction, NodeId,
                                     const std::vector<NodeId>&) {
  return {false, "this system does not support operator commands"};
}

CommandResult BlackBox::ChangeMembership(MembershipAction,
                                         const std::vector<NodeId>&, GroupId) {
  return {false, "this system does not support operator commands"};
}

}  // namespace wringer::sim
