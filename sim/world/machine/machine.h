// One simulated machine: a disk and clocks that persist, and the environment of
// a process that can die and boot again. It does not know what that process is.
#ifndef WR_SIM_WORLD_MACHINE_MACHINE_H_
#define WR_SIM_WORLD_MACHINE_MACHINE_H_

#include <functional>
#include <memory>

#include "absl/functional/function_ref.h"
#include "engine/env/env.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/disk/sim_disk.h"
#include "sim/world/fault/fault_target.h"
#include "sim/world/fault/node_disk.h"
#include "sim/world/net/sim_bus.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

// Called after every successful change of a file (see watched_files.h).
using DiskEventHook = std::function<void(FaultEvent event, NodeId node)>;

// Called on the calling fiber before a syscall, such as "fsync", on the file
// `path`. May yield.
using DiskCallHook =
    std::function<void(NodeRuntime* runtime, Slice call, Slice path)>;

// Called after a power loss or an OS crash that changed files, with what the
// node saw before it.
using DiskCrashHook =
    std::function<void(DurableImage before, const CrashReport& crash)>;

// All must outlive the machine.
struct MachineContext {
  World* world = nullptr;
  SimNetwork* network = nullptr;
  env::Trace* trace = nullptr;
  DiskEventHook on_disk_event{};    // empty if no scenario trigger needs it
  DiskCallHook before_disk_call{};  // likewise
  DiskCrashHook on_disk_crash{};    // may be empty
};

class Machine {
 public:
  Machine(MachineContext parts, NodeId id, const DiskOptions& disk);
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  // Begins an incarnation. `start` creates its process, with an environment
  // that is valid until Kill. REQUIRES: !up().
  void Boot(absl::FunctionRef<void(env::Env*)> start);
  // Ends the incarnation. First the runtime, the network and the disk refuse
  // all further calls, at the same simulated time. Then the fibers are unwound,
  // and `destroy` destroys the process. Last, the runtime checks that nothing
  // has leaked. REQUIRES: up(), and the caller is not inside an event of this
  // node.
  NodeCrashReport Kill(CrashType death, const PowerLossChoice& choice,
                       absl::FunctionRef<void()> destroy);

  // The part of Kill that concerns the disk, for an owner that boots and fences
  // the runtime itself.
  void ApplyCrashToDisk(CrashType death, const PowerLossChoice& choice,
                        NodeCrashReport* report);

  NodeId id() const { return runtime_.id(); }
  bool up() const { return runtime_.alive(); }
  NodeRuntime& runtime() { return runtime_; }
  const NodeRuntime& runtime() const { return runtime_; }
  SimDisk& disk() { return *disk_; }
  const SimDisk& disk() const { return *disk_; }
  NodeDisk& node_disk() { return node_disk_; }
  const NodeDisk& node_disk() const { return node_disk_; }

 private:
  CrashReport LosePower(const PowerLossChoice& choice, NodeCrashReport* report);
  void TraceCrash(Slice event, const CrashReport& crash) const;

  const MachineContext context_;
  NodeRuntime runtime_;
  std::unique_ptr<SimDisk> disk_;
  NodeDisk node_disk_;

  // Parts of the current incarnation.
  std::unique_ptr<SimBus> bus_;
  std::unique_ptr<env::FileSystem> files_;
  env::Env env_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_MACHINE_MACHINE_H_
