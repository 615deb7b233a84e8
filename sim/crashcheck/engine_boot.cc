#include "sim/crashcheck/engine_boot.h"

#include <utility>

#include "engine/base/check.h"
#include "engine/storage/factory.h"
#include "sim/world/disk/world_binding.h"

namespace wringer::sim {
namespace {

constexpr NodeId kOnlyNode{1};
constexpr Nanos kBootTimeLimit = 3600 * kSecond;

WorldOptions SingleNodeWorldOptions(const SimulatedEngineOptions& options) {
  WorldOptions world;
  world.seed = options.seed;
  world.flight_recorder_events = 16;
  world.stacks = options.stacks;
  return world;
}

}  // namespace

SimulatedEngine::SimulatedEngine(const SimulatedEngineOptions& options,
                                 const DurableImage* image)
    : world_(SingleNodeWorldOptions(options)),
      disabled_trace_(&world_),
      runtime_(&world_, kOnlyNode),
      disk_(MakeDisk(&world_, options.disk)) {
  for (const Mutant mutant : options.mutants) {
    world_.mutant_on[std::size_t(mutant)] = true;
  }
  if (image != nullptr) disk_->Restore(*image);
  const WorldScope scope(&world_, kOnlyNode);
  runtime_.Boot();
  files_ = MakeFileSystem(disk_.get(), &runtime_);
  env_ = {.self = kOnlyNode,
          .clock = &runtime_,
          .fibers = &runtime_,
          .files = files_.get(),
          .bus = nullptr,
          .cpu = &runtime_,
          .trace = disabled_trace_.ForNode(kOnlyNode),
          .random_seed = options.seed,
          .entropy = runtime_.Entropy()};
  auto engine = storage::NewStorageEngine(options.engine, &env_);
  WR_CHECK(engine.ok());
  engine_ = *std::move(engine);
}

SimulatedEngine::~SimulatedEngine() {
  runtime_.Fence();
  disk_->ProcessKill();
  const WorldScope scope(&world_, kOnlyNode);
  runtime_.UnwindFibers();
  engine_.reset();
  files_.reset();
  runtime_.CheckNothingLeft();
}

absl::Status SimulatedEngine::Run(
    absl::FunctionRef<void(storage::StorageEngine&)> body,
    absl::FunctionRef<void()> on_change) {
  on_change_ = &on_change;
  last_change_count_ = disk_->change_count();
  world_.AddObserver(this);
  bool done = false;
  runtime_.Spawn("crashcheck", [&] {
    body(*engine_);
    done = true;
    world_.RequestStop();
  });
  const StopReason stop = world_.RunUntil(kBootTimeLimit);
  world_.RemoveObserver(this);
  return done || stop == StopReason::kStopped
             ? absl::OkStatus()
             : absl::DeadlineExceededError("the engine did not return");
}

void SimulatedEngine::AfterEvent(const EventRecord&) {
  const std::uint64_t changes = disk_->change_count();
  if (changes == last_change_count_) return;
  last_change_count_ = changes;
  (*on_change_)();
}

}  // namespace wringer::sim
