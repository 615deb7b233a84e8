// The fibers of one node: their names, their states, and their wake-up events.
//
// A fiber waits in one of three ways: parked until Unpark, asleep until a
// deadline of the node's clock, or blocked until a time of the simulator's
// exact clock (for a disk request). Exactly one event resumes it. This event
// does not run if the node dies first.
// The fiber itself stores how it waits, so a wait updates no table.
#ifndef WR_SIM_WORLD_CORE_NODE_FIBERS_H_
#define WR_SIM_WORLD_CORE_NODE_FIBERS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/env/fibers.h"
#include "engine/fiber/fiber.h"
#include "sim/world/core/event.h"

namespace wringer::sim {

class NodeRuntime;

struct FiberInfo {
  env::FiberId id;
  std::string name;
  bool parked = false;
  Slice wait_state{};             // "parked", "asleep", "blocked", ...
  const void* context = nullptr;  // see Fiber::context
};

class NodeFibers {
 public:
  static constexpr std::size_t kFibersMax = std::size_t{1} << 20;

  NodeFibers(NodeRuntime* node, fiber::FiberPool* pool)
      : node_(node), pool_(pool) {}
  NodeFibers(const NodeFibers&) = delete;
  NodeFibers& operator=(const NodeFibers&) = delete;

  env::FiberId Spawn(Slice name, fiber::FiberBody body);
  void Unpark(env::FiberId id);

  // Park, Sleep and BlockUntil suspend the calling fiber. REQUIRES: current()
  // != null. They are inline because the processor mispredicts every return
  // after a switch of stacks (fiber.h).
  void Park() { Suspend(current(), WaitState::kParked); }
  // REQUIRES: the caller has armed a timer that will wake the fiber.
  void Sleep() { Suspend(current(), WaitState::kAsleep); }
  void BlockUntil(Nanos at, EventKind kind, std::uint64_t op) {
    ScheduleWake(current(), at, kind, op);
    Suspend(current(), WaitState::kBlocked);
  }

  // Runs a waiting fiber until it waits again or ends. Call it on the event
  // loop's stack only.
  static void Resume(fiber::Fiber* fiber) {
    WR_CHECK(WaitStateOf(*fiber) != WaitState::kParked);
    fiber->Resume();
    if (fiber->done()) [[unlikely]] {
      static_cast<NodeFibers*>(fiber->owner())->Destroy(fiber);
    }
  }
  // Calls Resume; has the signature of an event's function.
  static void OnWake(void* fiber, std::uint64_t);
  // Unwinds every fiber, oldest first.
  void UnwindAll();

  // The calling fiber if it is one of this node's; null otherwise.
  fiber::Fiber* current() const {
    fiber::Fiber* fiber = pool_->current();
    return fiber != nullptr && fiber->owner() == this ? fiber : nullptr;
  }
  env::FiberId self() const {
    const fiber::Fiber* fiber = current();
    return fiber != nullptr ? env::FiberId{fiber->tag()} : env::FiberId{};
  }
  // Returns an empty name if the fiber has ended.
  Slice NameOf(env::FiberId id) const;
  std::size_t live_count() const { return live_count_; }
  std::vector<FiberInfo> List() const;  // sorted by id

  // Number of a fiber, counted over all incarnations of the node. It is the
  // `op` of the fiber's events.
  static std::uint64_t OrdinalOf(env::FiberId id) {
    return id.value() >> kSlotBits;
  }

 private:
  // How a fiber waits. Stored in Fiber::owner_state().
  enum class WaitState : std::uint8_t {
    kRunnable,  // does not wait: an event runs it at this instant
    kParked,
    kAsleep,
    kBlocked,
  };
  struct Slot {
    fiber::Fiber* fiber = nullptr;  // null: free
    std::uint64_t ordinal = 0;
    std::uint32_t next_free = 0;
    std::string name;
  };

  static WaitState WaitStateOf(const fiber::Fiber& fiber) {
    return WaitState(fiber.owner_state());
  }
  static void SetWaitState(fiber::Fiber* fiber, WaitState wait) {
    fiber->set_owner_state(std::uint8_t(wait));
  }
  Slice WaitText(const fiber::Fiber& fiber) const;

  static constexpr int kSlotBits = 20;
  static std::uint32_t SlotOf(env::FiberId id) {
    return std::uint32_t(id.value() & (kFibersMax - 1));
  }
  // The slot of a living fiber; 0 if it has ended.
  std::uint32_t Find(env::FiberId id) const;
  void ScheduleWake(fiber::Fiber* fiber, Nanos at, EventKind kind,
                    std::uint64_t op);
  static void Suspend(fiber::Fiber* fiber, WaitState wait) {
    SetWaitState(fiber, wait);
    fiber->Suspend();
  }
  void Destroy(fiber::Fiber* fiber);

  NodeRuntime* node_;
  fiber::FiberPool* pool_;
  std::vector<Slot> slots_{1};    // 0 is no fiber
  std::uint32_t slot_count_ = 1;  // == slots_.size()
  std::uint32_t free_list_ = 0;
  std::size_t live_count_ = 0;
  std::uint64_t last_ordinal_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_NODE_FIBERS_H_
