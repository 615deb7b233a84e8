// Extra interface for a RunWitness that inspects the disks of the nodes.
#ifndef WR_SIM_ORACLE_DISK_WITNESS_H_
#define WR_SIM_ORACLE_DISK_WITNESS_H_

#include <functional>

#include "engine/base/types.h"
#include "sim/disk/sim_disk.h"

namespace wringer::sim {

class DiskWitness {
 public:
  // Returns null if there is no such node. Valid while the run lasts.
  using DiskOf = std::function<SimDisk*(NodeId)>;

  virtual ~DiskWitness() = default;
  // Called before the first event. The witness must not change a disk.
  virtual void AttachDisks(DiskOf disk_of) = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_DISK_WITNESS_H_
