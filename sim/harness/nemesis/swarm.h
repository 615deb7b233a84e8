// The swarm of a system that has no options of its own to draw: each seed gets
// a network, clocks, a disk, a shape of the load, and independent faults
// (faults.h).
#ifndef WR_SIM_HARNESS_NEMESIS_SWARM_H_
#define WR_SIM_HARNESS_NEMESIS_SWARM_H_

#include <cstdint>

#include "sim/harness/system/system.h"

namespace wringer::sim {

// Draws only what `base` leaves at its default. Any number of nodes may be down
// at once. With `choice.beyond`, disks may also fail, fill up, be corrupted and
// be wiped. A pure function.
Scenario DrawWorldSwarm(const Scenario& base, std::uint64_t seed,
                        const SwarmChoice& choice);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_NEMESIS_SWARM_H_
