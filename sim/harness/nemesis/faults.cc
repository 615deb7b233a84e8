#include "sim/harness/nemesis/faults.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim::swarm {

FaultSpec InstantFault(const std::string& name, FaultKind kind) {
  FaultSpec fault;
  fault.id = absl::StrCat(kTriggeredFaultPrefix, name);
  fault.kind = kind;
  return fault;
}

FaultSpec FaultWithDuration(const std::string& name, FaultKind kind,
                            Nanos length) {
  FaultSpec fault = InstantFault(name, kind);
  fault.duration = NanosRange{length, length};
  return fault;
}

void TriggerAfter(const FaultSpec& first, FaultTrigger::Kind kind, Nanos after,
                  FaultSpec* fault) {
  fault->trigger.kind = kind;
  fault->trigger.fault = first.id;
  fault->trigger.after = after;
}

bool ReplaceByCrash(FaultSpec* fault) {
  const bool at_site =
      fault->kind == FaultKind::kIoError && HoldsThread(fault->trigger);
  if (fault->kind != FaultKind::kPowerLoss && !at_site) return false;
  FaultSpec crash;
  crash.id = fault->id;
  crash.kind = FaultKind::kCrash;
  crash.trigger = fault->trigger;
  crash.nodes = fault->nodes;
  crash.duration = fault->duration;
  *fault = std::move(crash);
  return true;
}

void DropOrphanedFaults(std::vector<FaultSpec>* timeline) {
  std::set<std::string> ids;
  for (const FaultSpec& fault : *timeline) ids.insert(fault.id);
  const auto removed = [&](const std::string& id) { return !ids.contains(id); };
  const auto dropped = std::erase_if(*timeline, [&](const FaultSpec& fault) {
    return (WaitsForFault(fault.trigger) && removed(fault.trigger.fault)) ||
           (!fault.faults.empty() && absl::c_all_of(fault.faults, removed));
  });
  for (FaultSpec& heal : *timeline) std::erase_if(heal.faults, removed);
  if (dropped > 0) DropOrphanedFaults(timeline);
}

}  // namespace wringer::sim::swarm
