// The swarm of a system into which we cannot look: each seed draws a network,
// clocks, and some kinds of faults. Leaving kinds out finds more bugs than
// always using all (Groce et al., Swarm Testing, ISSTA 2012).
#ifndef WR_SIM_HARNESS_BLACK_BOX_WORLD_SWARM_H_
#define WR_SIM_HARNESS_BLACK_BOX_WORLD_SWARM_H_

#include <cstdint>

#include "sim/scenario/scenario.h"

namespace wringer::sim {

// Draws those of the tables network, clocks and faults that `base`
// leaves at their defaults. Any number of nodes may be down at once. With
// `beyond`, disks may also fail, fill up, rot and be wiped. A pure function.
Scenario DrawWorldSwarm(const Scenario& base, std::uint64_t seed, bool beyond);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_BLACK_BOX_WORLD_SWARM_H_
