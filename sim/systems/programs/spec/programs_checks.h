// Checks that the tables of a scenario with programs fit together.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_SPEC_PROGRAMS_CHECKS_H_
#define WR_SIM_SYSTEMS_PROGRAMS_SPEC_PROGRAMS_CHECKS_H_

#include <vector>

#include "sim/harness/system/system.h"

namespace wringer::sim {

std::vector<CrossCheck> ProgramsChecks();

// Returns "" if a node may have this name; otherwise a phrase such as "is
// reserved".
Slice WhyInvalidHostName(Slice name);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_SPEC_PROGRAMS_CHECKS_H_
