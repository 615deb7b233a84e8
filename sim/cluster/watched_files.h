// Returns a file system that calls `hook` after each successful change: a
// write, a sync, or a new name or size. It is used only if the scenario has a
// `disk-write`, `disk-sync` or `disk-change` fault trigger.
#ifndef WR_SIM_CLUSTER_WATCHED_FILES_H_
#define WR_SIM_CLUSTER_WATCHED_FILES_H_

#include <functional>
#include <memory>

#include "engine/env/file_system.h"
#include "sim/scenario/fault_spec.h"

namespace wringer::sim {

// Takes ownership of `files`. `hook` must not yield.
std::unique_ptr<env::FileSystem> WatchFiles(
    std::unique_ptr<env::FileSystem> files,
    std::function<void(FaultEvent event)> hook);

}  // namespace wringer::sim

#endif  // WR_SIM_CLUSTER_WATCHED_FILES_H_
