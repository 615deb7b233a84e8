// The swarm of a system that has no options of its own to draw: each seed gets
// a network, clocks, a disk and a shape of the load. search.h adds the faults.
#ifndef WR_SIM_HARNESS_NEMESIS_SWARM_H_
#define WR_SIM_HARNESS_NEMESIS_SWARM_H_

#include <cstdint>

#include "sim/harness/system/fixed_keys.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {

// Keeps the `fixed` keys. The result has no faults, not even the written ones.
// With `beyond`, the file system may be one that no default mount has. A pure
// function.
Scenario DrawWorldSwarm(const FixedKeys& fixed, std::uint64_t seed,
                        bool beyond);

// An ordinary duplicate arrives right after its original. If the drawn network
// has many, this adds a fault in which some arrive long after it.
void AddLateDuplicates(std::uint64_t seed, Scenario* scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_NEMESIS_SWARM_H_
