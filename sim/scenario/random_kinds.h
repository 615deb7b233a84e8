// The kinds of faults that [faults.random] may name, each with its options.
#ifndef WR_SIM_SCENARIO_RANDOM_KINDS_H_
#define WR_SIM_SCENARIO_RANDOM_KINDS_H_

#include <type_traits>
#include <utility>
#include <vector>

#include "sim/scenario/fault_spec.h"

namespace wringer::sim {

// Returns pairs of a kind and a pointer to its options in `*spec`. `Spec` may
// be const.
template <typename Spec>
auto RandomKindsOf(Spec* spec) {
  using Options =
      std::conditional_t<std::is_const_v<Spec>, const RandomFault, RandomFault>;
  return std::vector<std::pair<FaultKind, Options*>>{
      {FaultKind::kCrash, &spec->crash},
      {FaultKind::kPowerLoss, &spec->power_loss},
      {FaultKind::kPause, &spec->pause},
      {FaultKind::kWipe, &spec->wipe},
      {FaultKind::kPartition, &spec->partition},
      {FaultKind::kLink, &spec->link},
      {FaultKind::kClockStep, &spec->clock_step},
      {FaultKind::kClockDrift, &spec->clock_drift},
      {FaultKind::kClockFreeze, &spec->clock_freeze},
      {FaultKind::kDiskFull, &spec->disk_full},
      {FaultKind::kIoError, &spec->io_error},
      {FaultKind::kSlowDisk, &spec->slow_disk},
      {FaultKind::kBitRot, &spec->bit_rot},
      {FaultKind::kIoHang, &spec->io_hang},
      {FaultKind::kLostWrite, &spec->lost_write},
      {FaultKind::kOsCrash, &spec->os_crash},
      {FaultKind::kBadSector, &spec->bad_sector},
      {FaultKind::kIgnoredSync, &spec->ignored_sync},
      {FaultKind::kOldDisk, &spec->old_disk},
      {FaultKind::kMisdirectedRead, &spec->misdirected_read},
  };
}

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_RANDOM_KINDS_H_
