// A file system that traces each file operation of the node, with its duration
// and error (`--log disk`). It is installed only if disk events are traced, so
// it does not slow down other runs.
//
//   0.013217668 n1  disk  disk.write  /log/00000001.wal 512 B at 4096, 9 us
#ifndef WR_SIM_CLUSTER_TRACED_FILES_H_
#define WR_SIM_CLUSTER_TRACED_FILES_H_

#include <memory>

#include "engine/env/file_system.h"
#include "engine/env/trace.h"
#include "sim/core/world.h"

namespace wringer::sim {

// Takes ownership of `files`. `trace` and `world` must outlive the result.
std::unique_ptr<env::FileSystem> TraceFiles(
    std::unique_ptr<env::FileSystem> files, env::Trace* trace,
    const World* world);

}  // namespace wringer::sim

#endif  // WR_SIM_CLUSTER_TRACED_FILES_H_
