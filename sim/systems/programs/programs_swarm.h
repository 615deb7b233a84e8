// What the swarm of unmodified programs adds to that of every black box: values
// for the scenario's options, and nodes that are spared from faults.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_PROGRAMS_SWARM_H_
#define WR_SIM_SYSTEMS_PROGRAMS_PROGRAMS_SWARM_H_

#include <cstdint>
#include <vector>

#include "sim/harness/black_box/black_box_system.h"
#include "sim/harness/system/default_faults.h"

namespace wringer::sim {

// See System::ServicesOf. Each group of servers is one, and has the name of
// its first node.
std::vector<ServiceNodes> ServicesOfGroups(const Scenario& scenario);

// Gives a reason to the kinds from which `exclude_faults` protects all nodes.
void MarkKindsSparedEverywhere(const Scenario& scenario, DefaultFaults* faults);

// See BlackBoxSystem::FinishSwarm.
void FinishProgramsSwarm(std::uint64_t seed, bool faults_drawn,
                         Scenario* scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_PROGRAMS_SWARM_H_
