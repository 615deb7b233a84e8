// The random streams of the swarm. Each group of options has its own, keyed by
// (seed, group), so a change to one draw does not change the values of others.
#ifndef WR_SIM_HARNESS_NEMESIS_DRAW_H_
#define WR_SIM_HARNESS_NEMESIS_DRAW_H_

#include <algorithm>
#include <cstdint>

#include "engine/base/types.h"
#include "sim/harness/nemesis/chooser.h"

namespace wringer::sim {

enum class SwarmGroup : std::uint8_t {
  kRun,          // duration of the load and of the recovery time
  kCluster,      // nodes, config service
  kModel,        // which replication model
  kReplication,  // options of all models, detector
  kStorage,
  kWal,
  kWorkload,  // all workload options except the levels
  kLevels,
  kNetwork,
  kDisk,
  kClocks,
  // Families of faults.
  kProcessFaults,      // crash, power-loss, os-crash, pause
  kNetworkFaults,      // partition, link
  kClockFaults,        // clock-step, clock-drift, clock-freeze
  kDiskFaults,         // slow-disk, io-error, io-hang, disk-full
  kCorruptionFaults,   // wipe, damaged bytes, lost writes, old disks
  kMembership,         // nodes leave and come back; operators grant epochs
  kPermanentFailures,  // nodes that fail permanently after the load
  kTriggeredFaults,    // faults triggered by events; power loss of all nodes
  kFeature,            // the feature of the run, its options and its faults
  kPatterns,           // patterns.h
  kSites,              // dense_faults.h; the sites of our database
  kOptions,            // the options that a user's scenario lists
};

namespace swarm {

// Before the first fault.
inline constexpr Nanos kWarmUpTime = 300 * kMillisecond;

// Draws the values of one SwarmGroup. `part` selects one of its random streams.
// A new option should get its own part, so that the other draws do not change.
class Draw : public RandomChooser {
 public:
  Draw(std::uint64_t seed, SwarmGroup group, std::uint64_t part = 0)
      : RandomChooser(RandomStream(seed, PurposeId("swarm"),
                                   std::uint64_t(group), part)) {}

  // A random time for a fault between kWarmUpTime and `last`. Returns `last` if
  // it is below kWarmUpTime.
  Nanos FaultTime(Nanos last) {
    return Between(std::min(kWarmUpTime, last), last);
  }
};

}  // namespace swarm
}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_NEMESIS_DRAW_H_
