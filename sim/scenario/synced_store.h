// How well the storage engine of a scenario is protected against disk failures.
#ifndef WR_SIM_SCENARIO_SYNCED_STORE_H_
#define WR_SIM_SCENARIO_SYNCED_STORE_H_

#include "sim/scenario/design_spec.h"

namespace wringer::sim {

// If false, a power loss may damage the files of the engine, and the node then
// refuses to start.
bool SyncsItsStore(const StorageSpec& storage);
// If false, a power loss may lose acknowledged writes. `beside_log`: the model
// has a replicated log.
bool KeepsDurableWrites(const StorageSpec& storage, bool beside_log);
// If false, the engine may serve old data after the disk has lost newer writes.
bool NoticesLostWrites(const StorageSpec& storage);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SYNCED_STORE_H_
