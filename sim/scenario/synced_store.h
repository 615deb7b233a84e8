// What the storage engine of a scenario does against failures of the disk.
#ifndef WR_SIM_SCENARIO_SYNCED_STORE_H_
#define WR_SIM_SCENARIO_SYNCED_STORE_H_

#include "sim/scenario/design_spec.h"

namespace wringer::sim {

// If it does not sync its files, a power loss may damage them, and the node
// then refuses to start.
bool SyncsItsStore(const StorageSpec& storage);
// If not, a power loss may take writes that were acknowledged. `beside_log`:
// the model has a replicated log.
bool KeepsDurableWrites(const StorageSpec& storage, bool beside_log);
// If not, it may serve old data after the disk has lost newer writes.
bool NoticesLostWrites(const StorageSpec& storage);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SYNCED_STORE_H_
