// The swarm of a system that has no options of its own to draw: each seed gets
// a network, clocks, a disk, a shape of the load, and independent faults
// (faults.h).
#ifndef WR_SIM_HARNESS_NEMESIS_SWARM_H_
#define WR_SIM_HARNESS_NEMESIS_SWARM_H_

#include <cstdint>

#include "sim/harness/system/fixed_keys.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {

// Keeps the `fixed` keys, and leaves the written faults out. Any number of
// nodes may be down at once. With `beyond`, disks may also fail, fill up, be
// corrupted and be wiped. A pure function.
Scenario DrawWorldSwarm(const FixedKeys& fixed, std::uint64_t seed,
                        bool beyond);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_NEMESIS_SWARM_H_
