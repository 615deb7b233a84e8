// The swarm for unmodified programs. Each seed gets a network, clocks, a disk
// and values of the scenario's options. Of every eight seeds,
//
//   two    strike a site of the load, the rarest first   (nemesis/sites.h)
//   two    strike a site of recovery or the first start
//   three  run fault patterns by role                    (nemesis/patterns.h)
//   one    has independent faults at random times        (nemesis/swarm.h)
#ifndef WR_SIM_SYSTEMS_PROGRAMS_PROGRAMS_SWARM_H_
#define WR_SIM_SYSTEMS_PROGRAMS_PROGRAMS_SWARM_H_

#include <cstdint>

#include "sim/harness/system/system.h"

namespace wringer::sim {

// See System::DrawSwarm. The first call for a scenario makes probe runs.
Scenario DrawProgramsSwarm(const Scenario& base, std::uint64_t seed,
                           const SwarmChoice& choice);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_PROGRAMS_SWARM_H_
