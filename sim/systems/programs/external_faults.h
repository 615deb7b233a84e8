// Generates the faults of services with role = "external".
#ifndef WR_SIM_SYSTEMS_PROGRAMS_EXTERNAL_FAULTS_H_
#define WR_SIM_SYSTEMS_PROGRAMS_EXTERNAL_FAULTS_H_

#include <cstdint>

#include "sim/scenario/scenario.h"

namespace wringer::sim {

// In most seeds, adds a few faults to the timeline: such a service is slow,
// unreachable, or loses a response after it has acted. Excluded kinds of fault
// are left out.
void AddFaultsOfExternalServices(std::uint64_t seed, Scenario* scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_EXTERNAL_FAULTS_H_
