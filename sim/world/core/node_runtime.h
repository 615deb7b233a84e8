// One node of the simulated world: its clock, fibers, timers and CPU, and its
// state (running, paused or down).
//
// Implements env::Clock, env::Fibers and env::Cpu for one node across its
// incarnations. A node dies in four steps. Fence() comes first: every later
// call from the dying incarnation has no effect and is recorded as a defect.
// UnwindFibers() ends its fibers. Then the owner destroys the node's objects.
// Finally, CheckNothingLeft() checks that the incarnation has left no fiber,
// timer or event. Destructors may still clean up: cancelling a timer, unparking
// a fiber and reading a clock do not count as defects.
#ifndef WR_SIM_WORLD_CORE_NODE_RUNTIME_H_
#define WR_SIM_WORLD_CORE_NODE_RUNTIME_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "engine/base/types.h"
#include "engine/env/clock.h"
#include "engine/env/env.h"
#include "engine/env/fibers.h"
#include "sim/world/core/gate.h"
#include "sim/world/core/node_clock.h"
#include "sim/world/core/node_fibers.h"
#include "sim/world/core/node_timers.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class NodeRuntime : public env::Clock, public env::Fibers, public env::Cpu {
 public:
  NodeRuntime(World* world, NodeId id);
  ~NodeRuntime() override;

  NodeId id() const { return id_; }
  World* world() const { return world_; }  // null once the world is gone
  Incarnation incarnation() const {        // 0 before the first boot
    return gate_.incarnation();
  }
  // env::Env::entropy of this incarnation.
  std::uint64_t Entropy() const {
    return RandomKey(world_->seed(), PurposeId("entropy"), id_.value(),
                     incarnation().value());
  }
  bool alive() const { return gate_.open(); }
  bool paused() const { return gate_.paused(); }

  // ---- start, stop and pause; called by sim/systems/kv/cluster ----
  // Starts a new incarnation. REQUIRES: !alive(), and CheckNothingLeft() was
  // called for the previous incarnation.
  void Boot();
  // Drops the events of the current incarnation, including timers, and all
  // events that wait because the node is paused or busy. Messages in flight are
  // not dropped. The node is no longer alive. REQUIRES: alive(), and the caller
  // is not on one of its fibers.
  void Fence();
  // Unwinds the stack of every fiber, oldest first. REQUIRES: fenced, and the
  // caller is not on a fiber.
  void UnwindFibers();
  // Checks that nothing of the incarnation is left. REQUIRES: fenced.
  void CheckNothingLeft();
  // A paused node runs nothing; its events wait, in order, for Resume(). Its
  // clocks continue, as under SIGSTOP. REQUIRES: alive().
  void Pause();
  void Resume();

  // ---- clock faults; offsets in ns, drift in parts per billion ----
  // Clock faults last across a restart. Armed timers are rescheduled to match
  // the changed clock.
  void SetWallOffset(Nanos offset);
  void StepWall(Nanos by);
  // Both call `callback` after they have set the wall clock. May be empty.
  void OnWallClockSet(std::function<void()> callback) {
    on_wall_clock_set_ = std::move(callback);
  }
  void SetDrift(std::int64_t ppb);  // affects the monotonic and the wall clock
  void Freeze();                    // both clocks stand still ...
  void Unfreeze();                  // ... and jump to where they would be
  Nanos wall_offset() const { return clock_.wall_offset(); }
  std::int64_t drift() const { return clock_.drift_ppb(); }

  // ---- env::Clock ----
  Nanos Monotonic() const override;
  Nanos Wall() const override;
  env::Instant Now() const override;

  // ---- env::Fibers ----
  env::FiberId Spawn(Slice name, absl::AnyInvocable<void()> body) override;
  void Sleep(Nanos d) override;
  void Park() override;
  void Unpark(env::FiberId fiber) override;
  env::FiberId self() const override;
  [[noreturn]] void Exit() override;
  env::TimerId ArmTimer(Nanos d, env::TimerTarget* target,
                        std::uint64_t cookie) override;
  bool CancelTimer(env::TimerId timer) override;

  // ---- env::Cpu ----
  void Charge(Nanos cost) override;
  // When the work charged so far will be done; >= world()->now().
  Nanos busy_until() const { return std::max(gate_.busy_until(), TrueNow()); }
  // The time that the CPU has worked so far.
  Nanos cpu_time() const {
    return gate_.cpu_charged() - (busy_until() - TrueNow());
  }
  // Simulates a slow CPU: scales the cost of every later Charge (100 = normal).
  void SetCpuFactor(std::uint32_t percent);
  // The total extra time that the CPU factor added to the charges.
  Nanos cpu_slowdown_time() const { return cpu_slowdown_time_; }

  // ---- for sim/world/disk and sim/world/net ----
  // Blocks the calling fiber until true time `at`; Unpark does not wake it. May
  // yield. The event has the given kind and op. REQUIRES: on a fiber of this
  // node.
  void BlockUntil(Nanos at, EventKind kind, std::uint64_t op);

  // ---- for debugging and oracles ----
  std::vector<FiberInfo> fibers() const { return fibers_.List(); }  // by id
  // Armed timers and the other events of this incarnation.
  std::size_t pending_events() const { return world_->CountEventsOf(*this); }
  // The first kDefectsMax calls that arrived after Fence(), as text. Empty
  // unless the engine has a bug.
  const std::vector<std::string>& defects() const { return defects_; }
  // Records a call that was made after the node's death, with its stack.
  void RecordDefect(Slice what);

 private:
  friend class World;
  friend class NodeTimers;
  friend class NodeFibers;
  static constexpr std::size_t kDefectsMax = 64;
  // A destructor that waits in a loop on a dead node would never end: abort
  // after this many refused waits.
  static constexpr std::uint32_t kRefusedWaitsMax = 1000;

  // Returns the true time, even after the world was destroyed.
  Nanos TrueNow() const {
    return world_ != nullptr ? world_->now() : world_destroyed_at_;
  }
  // The true time at which the monotonic clock will show `deadline`; kNever if
  // the clock is frozen.
  Nanos TrueTimeOf(Nanos deadline) const {
    return clock_.TrueTimeOfMonotonic(deadline, TrueNow());
  }
  // True if the caller may wait. On a fenced node it returns false, or ends the
  // fiber. On a living node it aborts if the caller is not one of its fibers.
  bool MayWait(const char* what) {
    if (alive() && fibers_.current() != nullptr) [[likely]] {
      return true;
    }
    return RefuseToWait(what);
  }
  bool RefuseToWait(const char* what);
  void Detach();

  World* world_;
  const NodeId id_;
  Gate gate_;
  NodeClock clock_;
  NodeTimers timers_;
  NodeFibers fibers_;
  std::uint32_t cpu_percent_ = 100;
  Nanos cpu_slowdown_time_ = 0;
  std::uint32_t refused_waits_ = 0;
  Nanos world_destroyed_at_ = 0;
  std::vector<std::string> defects_;
  std::function<void()> on_wall_clock_set_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_NODE_RUNTIME_H_
