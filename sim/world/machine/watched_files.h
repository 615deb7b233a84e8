// A file system that reports the file operations of a node, in three ways. It
// is installed only if one of them is needed, so it does not slow down other
// runs.
//
// It calls a hook before each of kWatchedCalls, for the fault trigger `call`.
//
// It calls a hook after each successful change: a write, a sync, or a new name
// or size. The fault triggers `disk-write`, `disk-sync` and `disk-change` need
// this.
//
// It traces each operation on a file, with its duration and error
// (`--log disk`):
//
//   0.000298273 n2  disk  disk.write  /log/wal/wal-00000001.seg 8192 B at 0
#ifndef WR_SIM_WORLD_MACHINE_WATCHED_FILES_H_
#define WR_SIM_WORLD_MACHINE_WATCHED_FILES_H_

#include <functional>
#include <memory>

#include "engine/env/file_system.h"
#include "engine/env/trace.h"
#include "sim/scenario/fault_spec.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

inline constexpr Slice kWatchedCalls[] = {
    "open",   "read",   "write", "ftruncate", "fallocate", "fsync",
    "unlink", "rename", "link",  "mkdir",     "stat",      "getdents"};

// `trace` and `world` must outlive the file system.
struct FileWatch {
  std::function<void(FaultEvent event)> hook;  // may be empty; must not yield
  env::Trace* trace = nullptr;                 // null: no trace
  const World* world = nullptr;
  std::function<void(Slice call, Slice path)>
      before{};  // may be empty or yield
};

// Takes ownership of `files`.
std::unique_ptr<env::FileSystem> WatchFiles(
    std::unique_ptr<env::FileSystem> files, FileWatch watch);

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_MACHINE_WATCHED_FILES_H_
