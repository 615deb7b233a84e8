// The reference of the keys that a system adds to those of all scenarios.
#ifndef WR_SIM_SCENARIO_FILE_REFERENCE_H_
#define WR_SIM_SCENARIO_FILE_REFERENCE_H_

#include <string>

#include "sim/scenario/system_schema.h"

namespace wringer::sim {

// Like ScenarioReference (scenario_file.h), but without the keys and tables
// that are equal in the default system.
std::string ReferenceOf(const SystemSchema& system);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_FILE_REFERENCE_H_
