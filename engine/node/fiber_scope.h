// Owns the fibers and timers of one part of a node, so that this part can be
// stopped while the node keeps running.
//
//   FiberScope scope(env->fibers);
//   ... the part uses the scope in place of env->fibers ...
//   scope.Close();      // its timers never fire, and its fibers end
//   scope.AwaitEnd();   // then the part can be destroyed
//
// After Close, a fiber ends when it starts to wait, or when its current wait
// ends. Disk calls finish as usual, because the disk may still use the caller's
// memory. The fiber's stack is unwound as in a crash (engine/env/fibers.h), so
// any part that can crash can also be closed.
#ifndef WR_ENGINE_NODE_FIBER_SCOPE_H_
#define WR_ENGINE_NODE_FIBER_SCOPE_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "engine/env/fibers.h"

namespace wringer::node {

class FiberScope final : public env::Fibers, private env::TimerTarget {
 public:
  // `fibers` must outlive the scope.
  explicit FiberScope(env::Fibers* fibers)
      : fibers_(fibers), end_waiters_(fibers) {}
  FiberScope(const FiberScope&) = delete;
  FiberScope& operator=(const FiberScope&) = delete;

  // Does not yield. REQUIRES: not called on a fiber of the scope.
  void Close();
  // Returns when all fibers have ended. May yield. REQUIRES: closed, and called
  // on a fiber outside of the scope.
  void AwaitEnd();

  // env::Fibers.
  env::FiberId Spawn(Slice name, absl::AnyInvocable<void()> body) override;
  void Sleep(Nanos d) override;
  void Park() override;
  void Unpark(env::FiberId fiber) override { fibers_->Unpark(fiber); }
  env::FiberId self() const override { return fibers_->self(); }
  [[noreturn]] void Exit() override;
  env::TimerId ArmTimer(Nanos d, env::TimerTarget* target,
                        std::uint64_t cookie) override;
  bool CancelTimer(env::TimerId timer) override;

 private:
  struct Timer {
    env::TimerTarget* target = nullptr;  // null: not armed
    std::uint64_t cookie = 0;
    std::uint64_t generation = 0;  // differs for each use of the slot
    env::TimerId id{};             // the timer's id in `fibers_`
  };
  // Counts a running fiber. It is destroyed together with the fiber's function.
  class RunningFiberGuard {
   public:
    explicit RunningFiberGuard(FiberScope* scope) : scope_(scope) {
      ++scope->running_fibers_;
    }
    RunningFiberGuard(RunningFiberGuard&& other) noexcept
        : scope_(std::exchange(other.scope_, nullptr)) {}
    RunningFiberGuard& operator=(RunningFiberGuard&&) = delete;
    ~RunningFiberGuard() {
      if (scope_ != nullptr) scope_->OnFiberEnd();
    }

   private:
    FiberScope* scope_;
  };

  void OnTimer(std::uint64_t slot) override;
  void OnFiberEnd();
  void ExitIfClosed() {
    if (closed_) fibers_->Exit();
  }

  env::Fibers* const fibers_;
  bool closed_ = false;
  std::size_t running_fibers_ = 0;
  std::set<env::FiberId> parked_;
  std::vector<Timer> timers_;
  std::vector<std::size_t> free_timer_slots_;  // slots of timers_
  std::uint64_t last_timer_generation_ = 0;
  env::WaitQueue end_waiters_;
};

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_FIBER_SCOPE_H_
