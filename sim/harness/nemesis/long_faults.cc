// Short faults cannot show that a cluster stays available: the next fault comes
// before the recovery time is over, and a cluster that is stuck gets free when
// the fault ends. These faults outlast the recovery time by far.
#include <utility>

#include "sim/harness/nemesis/faults.h"

namespace wringer::sim::swarm {

FaultSpec LongFault(Draw* draw, const Target& victim,
                    const NemesisFacts& facts) {
  constexpr FaultKind kKinds[] = {FaultKind::kCrash,     FaultKind::kCrash,
                                  FaultKind::kPowerLoss, FaultKind::kPause,
                                  FaultKind::kIoHang,    FaultKind::kPartition,
                                  FaultKind::kPartition, FaultKind::kPartition};
  FaultSpec fault =
      FaultWithDuration("long", draw->Of(kKinds), facts.long_fault_duration);
  if (fault.kind == FaultKind::kIoHang && !facts.tolerates_bad_hardware) {
    fault.kind = FaultKind::kPause;
  }
  if (fault.kind != FaultKind::kPartition) {
    fault.nodes = {victim};
    if (fault.kind == FaultKind::kIoHang) fault.on = RandomIoHang{}.on;
    return fault;
  }
  PartitionParams& cut = fault.partition;
  if (draw->PercentChance(40) && facts.tolerates_one_way_links) {
    cut.shape = PartitionShape::kOneWay;
    cut.from = {victim};
    cut.to = {Target::Of(Role::kOthers)};
    if (draw->PercentChance(50)) std::swap(cut.from, cut.to);
    return fault;
  }
  cut.shape = PartitionShape::kIsolate;
  cut.isolate = {victim};
  if (draw->PercentChance(50)) cut.except = {Target::Of(Role::kClients)};
  return fault;
}

}  // namespace wringer::sim::swarm
