// The keys of a scenario with `system = "programs"`.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_SPEC_PROGRAMS_SCHEMA_H_
#define WR_SIM_SYSTEMS_PROGRAMS_SPEC_PROGRAMS_SCHEMA_H_

#include "engine/settings/schema.h"

namespace wringer::sim {

const settings::Table& ProgramsTable();

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_SPEC_PROGRAMS_SCHEMA_H_
