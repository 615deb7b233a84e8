// Fibers alone: switching, creating and unwinding.
#include <benchmark/benchmark.h>

#include <vector>

#include "engine/fiber/fiber.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/core/world.h"

namespace wringer::sim {
namespace {

void BM_ResumeAndSuspend(benchmark::State& state) {
  fiber::FiberPool pool;
  fiber::Fiber* fiber = pool.Create(
      [&pool] {
        for (;;) pool.current()->Suspend();
      },
      nullptr, 1);
  for (auto _ : state) fiber->Resume();
  fiber->Unwind();
  pool.Destroy(fiber);
}
BENCHMARK(BM_ResumeAndSuspend);

void BM_CreateRunDestroy(benchmark::State& state) {
  fiber::FiberPool pool;
  for (auto _ : state) {
    fiber::Fiber* fiber = pool.Create([] {}, nullptr, 1);
    fiber->Resume();
    pool.Destroy(fiber);
  }
}
BENCHMARK(BM_CreateRunDestroy);

// The crash of a node with 1,000 parked fibers, which are all unwound.
void BM_CrashOfAThousandFibers(benchmark::State& state) {
  World world({.seed = 1});
  NodeRuntime node(&world, NodeId{1});
  for (auto _ : state) {
    state.PauseTiming();
    node.Boot();
    for (int i = 0; i < 1000; ++i) {
      node.Spawn("worker", [&node] { node.Park(); });
    }
    world.RunUntil(world.now());
    state.ResumeTiming();
    node.Fence();
    node.UnwindFibers();
    node.CheckNothingLeft();
  }
}
BENCHMARK(BM_CrashOfAThousandFibers)->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace wringer::sim
