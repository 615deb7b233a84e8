// The keys of the scenarios of our database. The tables of [storage], [wal] and
// [replication] are in engine/design, because real nodes read them too.
#ifndef WR_SIM_SYSTEMS_KV_SCENARIO_SCHEMA_H_
#define WR_SIM_SYSTEMS_KV_SCENARIO_SCHEMA_H_

#include <string>
#include <vector>

#include "sim/scenario/scenario.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {

// The top-level table, which contains all others.
const Table& ScenarioTable();

inline const Field* FindField(Slice path) {
  return settings::FindField(ScenarioTable(), path);
}
// Gives the database all settings that wringerd has by default.
void UseServerDefaults(Scenario* scenario);

inline std::vector<std::string> AllPaths() {
  return settings::AllPaths(ScenarioTable());
}

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_SCENARIO_SCHEMA_H_
