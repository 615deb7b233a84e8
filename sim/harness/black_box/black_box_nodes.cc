// The part of BlackBox that starts, stops and describes nodes.
#include <utility>

#include "reports/history/describe.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/harness/system/system.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {

using reports::NodeEventKind;

void BlackBox::Trace(NodeId node, Slice word, Slice detail) {
  env::Trace* const trace = trace_.ForNode(node);
  if (trace->on(env::Component::kNode)) {
    trace->Log(env::Component::kNode, word, detail);
  }
}

void BlackBox::Log(NodeId node, Slice text) { Trace(node, kLogWord, text); }

void BlackBox::Note(NodeId node, NodeEventKind kind, Slice note) {
  if (IsClient(node)) return;
  // Programs that explain themselves have terms of their own.
  const bool counted =
      kind == NodeEventKind::kLeader && !TraitsOf(scenario_).own_history;
  result_.history.AddNodeEvent(
      {.ns = world_.scenario_now(),
       .node = result_.history.InternName(NodeName(node)),
       .kind = kind,
       .term = counted ? ++leaderships_ : 0,
       .note = std::string(counted ? reports::kCountedTerm : note)});
}

void BlackBox::NoteState(NodeId node, Slice state) {
  if (std::exchange(states_[node], std::string(state)) == state) return;
  Trace(node, kStateWord, state);
  if (state == "leader") {
    if (node != leader_) former_leader_ = std::exchange(leader_, node);
    Note(node, NodeEventKind::kLeader);
    if (driver_ == nullptr) return;
    driver_->OnEvent(FaultEvent::kLeaderChanged, node);
    driver_->OnRole(Role::kLeader, node);
  } else if (state == "follower") {
    Note(node, NodeEventKind::kFollower);
    if (driver_ != nullptr) driver_->OnRole(Role::kFollowers, node);
  } else {
    Note(node, NodeEventKind::kPeer, state);
  }
}

std::vector<NodeId> BlackBox::Zone(Slice name) const {
  return ZoneOf(scenario_, name);
}

bool BlackBox::Up(NodeId node) const {
  return machines_.contains(node) && machine(node).up();
}

bool BlackBox::Paused(NodeId node) const {
  return Up(node) && machine(node).runtime().paused();
}

NodeDisk* BlackBox::Disk(NodeId node) {
  if (IsClient(node) || !machines_.contains(node)) return nullptr;
  return &machine(node).node_disk();
}

void BlackBox::SetPaused(Machine* host, bool paused) {
  paused ? host->runtime().Pause() : host->runtime().Resume();
}

void BlackBox::Restart(NodeId node) {
  const bool again = machine(node).runtime().incarnation() != Incarnation{};
  Note(node, NodeEventKind::kUp);
  Note(node, NodeEventKind::kPeer, "up");
  StartNode(&machine(node));
  for (RunObserver* run_observer : options_.run_observers) {
    run_observer->OnNodeStarted(node);
  }
  if (again) driver_->OnEvent(FaultEvent::kNodeUp, node);
}

DeathReport BlackBox::Kill(NodeId node, Death death,
                           const PowerLossChoice& choice) {
  Machine& victim = machine(node);
  const bool was_up = Up(node);
  // A file system that has become read-only must be mounted again.
  if (death == Death::kProcess && victim.disk().read_only()) {
    death = Death::kOsCrash;
  }
  const DeathReport report = StopNode(&victim, death, choice);
  victim.node_disk().TellLosses();
  for (RunObserver* run_observer : options_.run_observers) {
    run_observer->OnNodeStopped({.node = node,
                                 .incarnation = victim.runtime().incarnation(),
                                 .power_lost = death != Death::kProcess,
                                 .disk_wiped = death == Death::kWipe});
  }
  if (!was_up) return report;
  states_.erase(node);
  Note(node, NodeEventKind::kDown);
  driver_->OnEvent(FaultEvent::kNodeDown, node);
  return report;
}

void BlackBox::Pause(NodeId node) {
  Note(node, NodeEventKind::kPaused);
  SetPaused(&machine(node), true);
}

std::uint64_t BlackBox::Resume(NodeId node) {
  Note(node, NodeEventKind::kResumed);
  const std::uint64_t waited = network_.WaitingFor(node);
  SetPaused(&machine(node), false);
  return waited;
}

CommandResult BlackBox::ChangeConfig(ConfigAction, NodeId,
                                     const std::vector<NodeId>&) {
  return {false, "this system takes no commands"};
}

CommandResult BlackBox::ChangeMembership(MembershipAction,
                                         const std::vector<NodeId>&, GroupId) {
  return {false, "this system takes no commands"};
}

}  // namespace wringer::sim
