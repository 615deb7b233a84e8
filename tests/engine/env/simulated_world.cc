#include "sim/world/core/node_runtime.h"
#include "sim/world/core/world.h"
#include "sim/world/disk/world_binding.h"
#include "sim/world/net/sim_bus.h"
#include "sim/world/net/sim_network.h"
#include "tests/engine/env/env_worlds.h"

namespace wringer {
namespace {

class SilentTrace final : public env::Trace {
 public:
  void Log(env::Component, Slice, Slice) override {}
};

class SimulatedWorld final : public EnvWorld {
 public:
  SimulatedWorld()
      : world_({.seed = 7}),
        network_(&world_, {.fifo = true,
                           .model = {},
                           .servers = {NodeId(1), NodeId(2)},
                           .clients = 0}),
        n1_(&world_, &network_, &trace_, NodeId(1)),
        n2_(&world_, &network_, &trace_, NodeId(2)) {}

  env::Env& env(int node) override { return node == 1 ? n1_.env : n2_.env; }
  // Simulated time advances only when there is an event, so create one.
  void Step() override {
    const Nanos end = world_.now() + kMillisecond;
    world_.Schedule({.at = end,
                     .kind = sim::EventKind::kDelivery,
                     .fn = [](void*, std::uint64_t) {},
                     .object = this});
    world_.RunUntil(end);
  }

 private:
  struct Node {
    Node(sim::World* world, sim::SimNetwork* network, env::Trace* trace,
         NodeId id)
        : runtime(world, id),
          disk(sim::MakeDisk(
              world, sim::MakeDiskOptions("ext4-ordered", "nvme-datacenter")
                         .value())) {
      runtime.Boot();
      bus = std::make_unique<sim::SimBus>(network, &runtime);
      files = sim::MakeFileSystem(disk.get(), &runtime);
      env = {.self = id,
             .clock = &runtime,
             .fibers = &runtime,
             .files = files.get(),
             .bus = bus.get(),
             .cpu = &runtime,
             .trace = trace,
             .random_seed = world->seed(),
             .entropy = runtime.Entropy()};
    }
    ~Node() {
      runtime.Fence();
      bus->Fence();
      disk->ProcessKill();
      runtime.UnwindFibers();
    }

    sim::NodeRuntime runtime;
    std::unique_ptr<sim::SimDisk> disk;
    std::unique_ptr<sim::SimBus> bus;
    std::unique_ptr<env::FileSystem> files;
    env::Env env;
  };

  sim::World world_;
  sim::SimNetwork network_;
  SilentTrace trace_;
  Node n1_;
  Node n2_;
};

}  // namespace

std::unique_ptr<EnvWorld> NewSimulatedWorld() {
  return std::make_unique<SimulatedWorld>();
}

}  // namespace wringer
