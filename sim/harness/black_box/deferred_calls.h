// Calls functions in events of the world that belong to no node. Such a
// function may start and stop nodes.
#ifndef WR_SIM_HARNESS_BLACK_BOX_DEFERRED_CALLS_H_
#define WR_SIM_HARNESS_BLACK_BOX_DEFERRED_CALLS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "sim/world/core/world.h"

namespace wringer::sim {

class DeferredCalls {
 public:
  // REQUIRES: the world runs no event after this object is destroyed.
  explicit DeferredCalls(World* world) : world_(*world) {}

  void Schedule(Nanos delay, std::function<void()> function) {
    pending_calls_[++last_call_id_] = std::move(function);
    world_.Schedule({.at = world_.now() + delay,
                     .kind = EventKind::kCluster,
                     .fn = Fire,
                     .object = this,
                     .arg = last_call_id_});
  }

 private:
  static void Fire(void* later, std::uint64_t number) {
    static_cast<DeferredCalls*>(later)
        ->pending_calls_.extract(number)
        .mapped()();
  }

  World& world_;
  std::map<std::uint64_t, std::function<void()>> pending_calls_;
  std::uint64_t last_call_id_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_BLACK_BOX_DEFERRED_CALLS_H_
