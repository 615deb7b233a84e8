#include "sim/systems/kv/run/shadow_recovery.h"

#include <memory>
#include <string>

#include "engine/base/status_macros.h"
#include "engine/env/env.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/core/trace.h"
#include "sim/world/core/world.h"
#include "sim/world/disk/world_binding.h"

namespace wringer::sim {
namespace {

class NullListener final : public log_store::LogStoreListener {
 public:
  void OnDurable(const log_store::DurablePoint&) override {}
  void OnLogError(const absl::Status&) override {}
};

// A log store sends no messages.
class NullBus final : public env::MessageBus {
 public:
  std::string AcquireBuffer() override { return {}; }
  void Send(NodeId, std::string) override {}
  void SetReceiver(env::MessageReceiver*) override {}
};

}  // namespace

absl::StatusOr<log_store::RecoveryResult> RecoverShadow(
    NodeId node, SimDisk& original, const log_store::LogStoreOptions& options,
    fiber::StackSlabCache* stacks) {
  constexpr Nanos kLimit = 3600 * kSecond;
  DiskOptions patient = original.options();
  WR_ASSIGN_OR_RETURN(patient.device, FindDevicePreset("perfect"));
  patient.device.logical_sector = original.options().device.logical_sector;

  WorldOptions little;
  little.flight_recorder_events = 16;
  little.stacks = stacks;
  World world(little);
  TraceHub silence(&world);
  NodeRuntime runtime(&world, node);
  const std::unique_ptr<SimDisk> disk = MakeDisk(&world, patient);
  disk->Restore(original.SyncedImage());
  for (const DetectableLoss& sector : original.FailedSectors()) {
    disk->BreakSector(sector.path, sector.offset, sector.fault);
  }
  runtime.Boot();
  std::unique_ptr<env::FileSystem> files = MakeFileSystem(disk.get(), &runtime);
  NullBus bus;
  env::Env env{.self = node,
               .clock = &runtime,
               .fibers = &runtime,
               .files = files.get(),
               .bus = &bus,
               .cpu = &runtime,
               .trace = silence.ForNode(node),
               .random_seed = 0};
  NullListener listener;
  std::unique_ptr<log_store::LogStore> store =
      log_store::NewLogStore(options, &env);
  absl::StatusOr<log_store::RecoveryResult> recovery =
      absl::DeadlineExceededError("recovery did not finish");
  runtime.Spawn("shadow", [&] {
    recovery = store->Open(&listener);
    world.RequestStop();
  });
  world.RunUntil(kLimit);

  runtime.Fence();
  disk->ProcessKill();
  const WorldScope scope(&world, node);
  runtime.UnwindFibers();
  store.reset();
  files.reset();
  runtime.CheckNothingLeft();
  return recovery;
}

}  // namespace wringer::sim
