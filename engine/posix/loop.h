// The event loop: runs all engine code of the process on one thread.
//
// One turn of the loop:
//   1. Run everything that is ready, in order: due timers, woken fibers, posted
//      handlers. Fibers and posted handlers that become ready during this step
//      run in the same turn, in up to kMaxReadyRoundsPerTurn rounds; new timers
//      do not. This is faster, because a request passes through several
//      handlers and fibers, and polling the file descriptors takes longer than
//      most of those steps.
//   2. Call the handlers registered in this turn: sockets send the data that
//      was collected for them.
//   3. Wait for file descriptors until the next timer is due, or not at all if
//      something is ready. Then call the watchers of the ready descriptors.
//      This step is skipped if work is left and the last poll was very recent.
//
// The loop also implements env::Clock, env::Fibers and env::Cpu. Only DiskPool
// has other threads; they must not call anything here.
//
// To shut down, call UnwindFibers(), then destroy the objects that use the
// loop, then the loop. These objects may still call Unpark and CancelTimer
// while they are destroyed.
#ifndef WR_ENGINE_POSIX_LOOP_H_
#define WR_ENGINE_POSIX_LOOP_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/fiber/fiber.h"

namespace wringer::posix {

// Is called as a handler when a file descriptor is ready.
class Watcher {
 public:
  virtual ~Watcher() = default;
  virtual void OnReady(std::uint32_t epoll_events) = 0;
};

// Is called as a handler at the end of a turn, once for each AtTurnEnd.
class TurnEndHandler {
 public:
  virtual ~TurnEndHandler() = default;
  virtual void OnTurnEnd() = 0;
};

struct LoopStats {
  std::uint64_t turns = 0;
  // How often steps 1 and 2, or the watchers of step 3, took more than 10 ms.
  std::uint64_t slow_turns = 0;
  Nanos longest_turn = 0;
};

class Loop final : public env::Clock, public env::Fibers, public env::Cpu {
 public:
  // Fails if the system cannot create an epoll instance.
  static absl::StatusOr<std::unique_ptr<Loop>> Create();
  ~Loop() override;
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // Runs turns until Stop() is called from one of them.
  void Run();
  void Stop() { stopped_ = true; }
  // Runs one turn, which waits for at most `max_wait`.
  void Turn(Nanos max_wait);
  // Unwinds every fiber, oldest first. No fiber runs afterwards.
  void UnwindFibers();

  // Calls `handler` after the caller has returned, in this turn or the next.
  void Post(absl::AnyInvocable<void()> handler);
  // Calls `target` once, the next time that the loop begins step 2. REQUIRES:
  // `target` is not already waiting for that call. Call CancelAtTurnEnd()
  // before `target` is destroyed.
  void AtTurnEnd(TurnEndHandler* target) {
    turn_end_handlers_.push_back(target);
  }
  void CancelAtTurnEnd(const TurnEndHandler* target);

  // Watches `fd` for these epoll events. Replaces an earlier Watch of `fd`.
  void Watch(int fd, std::uint32_t events, Watcher* watcher);
  void Unwatch(int fd);
  // True if no other fiber is ready and no message can arrive, because at most
  // one descriptor is watched (the DiskPool's eventfd).
  bool is_idle() const { return ready_.empty() && watcher_count_ <= 1; }
  // A read buffer shared by all sockets, for one read at a time.
  std::string& scratch() { return scratch_; }
  // When the loop last learned which descriptors are ready.
  Nanos woke_at() const { return woke_at_; }
  const LoopStats& stats() const { return stats_; }

  // env::Clock. The monotonic clock continues while the machine is suspended.
  Nanos Monotonic() const override;
  Nanos Wall() const override;
  env::Instant Now() const override { return {Monotonic(), Wall()}; }

  // env::Fibers.
  env::FiberId Spawn(Slice name, absl::AnyInvocable<void()> body) override;
  void Sleep(Nanos d) override;
  void Park() override;
  void Unpark(env::FiberId fiber) override;
  env::FiberId self() const override;
  [[noreturn]] void Exit() override;
  env::TimerId ArmTimer(Nanos d, env::TimerTarget* target,
                        std::uint64_t cookie) override;
  bool CancelTimer(env::TimerId timer) override;

  // env::Cpu. Does nothing: on a real processor, work takes time by itself.
  void Charge(Nanos) override {}

 private:
  enum class WaitState : std::uint8_t { kRunnable, kParked, kAsleep };
  struct ReadyTask {
    fiber::Fiber* fiber = nullptr;  // null: call `handler`
    absl::AnyInvocable<void()> handler;
  };
  struct NamedFiber {
    fiber::Fiber* fiber = nullptr;
    std::string name;  // shown in debuggers
  };
  struct Timer {
    env::TimerTarget* target = nullptr;  // null: wakes `fiber`
    std::uint64_t cookie = 0;
    fiber::Fiber* fiber = nullptr;
  };
  // Timers with equal deadlines fire in the order in which they were armed.
  using TimerKey = std::pair<Nanos, std::uint64_t>;

  static constexpr int kMaxReadyRoundsPerTurn = 8;

  explicit Loop(int epoll);
  void RunReady();
  void RunTimers();
  void Resume(fiber::Fiber* fiber);
  void MakeRunnable(fiber::Fiber* fiber);
  void Suspend(WaitState wait);
  void Poll(Nanos max_wait);
  void RecordTurnTime(Nanos worked);
  Nanos UntilNextTimer() const;
  env::TimerId Arm(Nanos d, Timer timer);

  const int epoll_fd_;
  bool stopped_ = false;
  Nanos woke_at_ = 0;
  Nanos polled_at_ = 0;          // when Poll last returned
  bool fibers_unwound_ = false;  // UnwindFibers was called
  std::deque<ReadyTask> ready_;
  // null: removed by CancelAtTurnEnd.
  std::vector<TurnEndHandler*> turn_end_handlers_;
  std::vector<Watcher*> watchers_;  // indexed by file descriptor
  std::size_t watcher_count_ = 0;   // number of non-null watchers
  std::map<TimerKey, Timer> timers_;
  absl::flat_hash_map<std::uint64_t, Nanos> deadlines_;  // by timer id
  std::uint64_t last_timer_id_ = 0;
  fiber::FiberPool pool_;
  std::map<std::uint64_t, NamedFiber> fibers_;  // oldest first
  std::uint64_t last_fiber_id_ = 0;
  std::string scratch_;
  LoopStats stats_;
};

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_LOOP_H_
