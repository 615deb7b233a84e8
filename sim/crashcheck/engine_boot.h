// Runs one boot of a storage engine in a separate single-node simulation, on a
// disk that begins with given contents. A callback can inspect the disk after
// every event that changed it.
#ifndef WR_SIM_CRASHCHECK_ENGINE_BOOT_H_
#define WR_SIM_CRASHCHECK_ENGINE_BOOT_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/base/run_context.h"
#include "engine/env/env.h"
#include "engine/fiber/stack_pool.h"
#include "engine/storage/options.h"
#include "engine/storage/storage_engine.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/core/trace.h"
#include "sim/world/core/world.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

struct SimulatedEngineOptions {
  storage::EngineOptions engine;
  DiskOptions disk;
  std::vector<Mutant> mutants;  // planted bugs to enable
  std::uint64_t seed = 0;       // differs between the boots of a case
  fiber::StackSlabCache* stacks = nullptr;
};

class SimulatedEngine final : private WorldObserver {
 public:
  // `image` may be null: an empty disk.
  SimulatedEngine(const SimulatedEngineOptions& options,
                  const DurableImage* image);
  ~SimulatedEngine() override;

  // Runs `body`, which may yield, until it ends or Stop is called. `on_change`
  // is called between events; it may call only engine functions that do not
  // yield. Returns kDeadlineExceeded if `body` does not end within one
  // simulated hour. Call Run only once.
  absl::Status Run(absl::FunctionRef<void(storage::StorageEngine&)> body,
                   absl::FunctionRef<void()> on_change);
  // Ends Run before the next event. Call it from `on_change`.
  void Stop() { world_.RequestStop(); }

  SimDisk& disk() { return *disk_; }
  const storage::StorageEngine& engine() const { return *engine_; }
  // Whether the line that the planted bug changes was executed.
  bool Reached(Mutant mutant) const {
    return world_.mutant_counts[std::size_t(mutant)] > 0;
  }
  env::Fibers& fibers() { return runtime_; }

 private:
  void AfterEvent(const EventRecord& event) override;

  World world_;
  TraceHub disabled_trace_;
  NodeRuntime runtime_;
  std::unique_ptr<SimDisk> disk_;
  std::unique_ptr<env::FileSystem> files_;
  env::Env env_;
  std::unique_ptr<storage::StorageEngine> engine_;
  // change_count() at the last on_change_ call.
  std::uint64_t last_change_count_ = 0;
  const absl::FunctionRef<void()>* on_change_ = nullptr;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_ENGINE_BOOT_H_
