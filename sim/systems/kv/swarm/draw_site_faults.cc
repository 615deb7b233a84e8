// Draws a "strike": a fault at a disk call, and the later death that shows what
// it has damaged. The call is any sync, until ../site_targeting.h chooses a
// site.
#include <utility>

#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

FaultSpec FaultOnTriggerNode(std::string id, FaultKind kind, Nanos length) {
  FaultSpec fault;
  fault.id = std::move(id);
  fault.kind = kind;
  fault.nodes = {Target::Of(Role::kTriggerNode)};
  fault.duration = NanosRange{length, length};
  return fault;
}

Nanos DrawDowntime(Draw* draw, const Scenario& s) {
  return draw->LogUniform(20 * kMillisecond, s.run.length / 6);
}

// Replicas often hide what a single node loses, so all of them may die.
FaultSpec DrawCrash(Draw* draw, std::string id, FaultKind kind,
                    const Scenario& s) {
  FaultSpec fault =
      FaultOnTriggerNode(std::move(id), kind, DrawDowntime(draw, s));
  if (draw->PercentChance(40)) fault.nodes = {Target::Of(Role::kAll)};
  if (kind == FaultKind::kPowerLoss && draw->PercentChance(65)) fault.keep = 0;
  // Meanwhile the other fibers may respond, as if the call were done.
  if (draw->PercentChance(80))
    fault.trigger.after =
        draw->LogUniform(5 * kMillisecond, 200 * kMillisecond);
  return fault;
}

// A power loss then shows whether the failed call was taken for a success. A
// crash shows the opposite mistake: a change whose sync has failed is still
// there. The death comes either before a later call can repair the damage, or
// long after the error, when the node may have tried again.
std::vector<FaultSpec> DrawIoErrorFaults(Draw* draw, const std::string& id,
                                         const Scenario& s) {
  constexpr Nanos kErrorLength = 100 * kMillisecond;
  const bool soon = draw->PercentChance(60);
  const Nanos delay = soon ? draw->LogUniform(5 * kMillisecond, kErrorLength)
                           : draw->Between(s.run.length / 8, s.run.length / 2);
  FaultSpec error = FaultOnTriggerNode(id, FaultKind::kIoError, kErrorLength);
  error.on = {.sync = true, .names = true};
  const bool power = draw->PercentChance(65);
  FaultSpec death = FaultOnTriggerNode(
      id + (power ? "-power" : "-crash"),
      power ? FaultKind::kPowerLoss : FaultKind::kCrash, DrawDowntime(draw, s));
  if (power && draw->PercentChance(65)) death.keep = 0;
  TriggerAfter(error, FaultTrigger::Kind::kFault, delay, &death);
  if (soon || s.workload.clients == 0 || draw->PercentChance(40))
    return {error, death};
  // Further requests would write the lost pages again.
  FaultSpec idle = FaultOnTriggerNode(id + "-idle", FaultKind::kPause, delay);
  idle.nodes = {Target::Of(Role::kClients)};
  TriggerAfter(error, FaultTrigger::Kind::kFault, 0, &idle);
  return {error, idle, death};
}

// After a crash, the node reads what it has not synced, and may take that for
// durable. A later power loss shows it. After a stall, the files may lack what
// other fibers did meanwhile, which any restart shows.
void AddLaterCrash(Draw* draw, const Scenario& s,
                   std::vector<FaultSpec>* faults) {
  const FaultSpec first = faults->back();
  const bool stall = first.kind == FaultKind::kStall;
  if ((first.kind != FaultKind::kCrash && !stall) || draw->PercentChance(50))
    return;
  FaultSpec& death = faults->emplace_back(FaultOnTriggerNode(
      first.id + "-later", stall ? FaultKind::kCrash : FaultKind::kPowerLoss,
      DrawDowntime(draw, s)));
  death.nodes = first.nodes;
  if (!stall) death.keep = 0;
  const Nanos earliest = s.run.length / (stall ? 300 : 30);
  TriggerAfter(first, FaultTrigger::Kind::kFaultEnd,
               draw->LogUniform(earliest, s.run.length / 4), &death);
}

}  // namespace

std::vector<FaultSpec> DrawFaultAtSync(Draw* draw, const std::string& id,
                                       FaultKind kind, Nanos from,
                                       const Scenario& s) {
  std::vector<FaultSpec> faults;
  if (kind == FaultKind::kStall) {
    faults = {FaultOnTriggerNode(
        id, kind, draw->LogUniform(5 * kMillisecond, s.run.length / 3))};
  } else if (kind == FaultKind::kIoError) {
    faults = DrawIoErrorFaults(draw, id, s);
  } else {
    faults = {DrawCrash(draw, id, kind, s)};
  }
  FaultTrigger& trigger = faults[0].trigger;
  trigger.kind = FaultTrigger::Kind::kCall;
  trigger.text = "fsync";
  trigger.from = from;
  // The later draws of recorded seeds depend on this one being made.
  trigger.count = draw->CountBetween(1, 1);
  AddLaterCrash(draw, s, &faults);
  return faults;
}

}  // namespace wringer::sim::swarm
