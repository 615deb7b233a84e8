// Connects a simulated disk to the simulator (World). The disk uses the
// simulator's clock, and a fiber waits until its disk operation has ended.
//
//   std::unique_ptr<SimDisk> disk = MakeDisk(&world, options);   // per node
//   auto files = MakeFileSystem(disk.get(), &runtime);           // every boot
//   runtime.Fence();  disk->PowerLoss();  runtime.UnwindFibers();  ...
//
// The flusher is the kernel's task that writes unsynced changes to the disk. It
// runs even after the process has died, so its events belong to the world, not
// to the node.
#ifndef WR_SIM_WORLD_DISK_WORLD_BINDING_H_
#define WR_SIM_WORLD_DISK_WORLD_BINDING_H_

#include <memory>

#include "engine/env/file_system.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/core/world.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

// REQUIRES: the world outlives the disk.
std::unique_ptr<SimDisk> MakeDisk(World* world, const DiskOptions& options);

// Returns the file system for the node's current boot. REQUIRES:
// runtime->alive(); `disk` and `runtime` outlive the result and its files.
std::unique_ptr<env::FileSystem> MakeFileSystem(SimDisk* disk,
                                                NodeRuntime* runtime);

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_WORLD_BINDING_H_
