// Fibers, timers, and the primitives with which fibers wait for each other.
//
// A fiber has its own stack and runs until it blocks. All fibers of a node run
// on one thread, one at a time, and only the calls marked "may yield" switch
// between them. Handlers (message delivery, timers, completions) are not
// fibers: the event loop calls them directly, and they must not call anything
// that may yield.
//
// Crash: when a simulated node crashes, the stack of every waiting (*parked*)
// fiber is unwound: destructors run, but no other code. This works like an
// exception. So engine code must not use `catch (...)`, functions that may
// yield must not be noexcept, and destructors must not block. Timers of a
// crashed node never fire.
#ifndef WR_ENGINE_ENV_FIBERS_H_
#define WR_ENGINE_ENV_FIBERS_H_

#include <cstdint>
#include <deque>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "engine/base/check.h"
#include "engine/base/containers/flat_queue.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::env {

// Identifies a fiber of this node. 0 means none.
using FiberId = StrongInt<struct FiberIdTag>;
// Identifies an armed timer. 0 means none. It is safe to cancel a timer that
// has already fired.
using TimerId = StrongInt<struct TimerIdTag>;

// The receiver of a timer. It is an interface instead of a callback, so that
// arming a timer allocates nothing.
class TimerTarget {
 public:
  virtual ~TimerTarget() = default;
  // Called as a handler: must not yield. `cookie` is the value passed to
  // ArmTimer.
  virtual void OnTimer(std::uint64_t cookie) = 0;
};

class Fibers {
 public:
  virtual ~Fibers() = default;

  // Starts `body` on a new fiber at the current time, after the current event.
  // `name` appears in traces and debuggers ("wal", "applier"). Does not yield.
  // May be called from handlers and fibers.
  virtual FiberId Spawn(Slice name, absl::AnyInvocable<void()> body) = 0;

  // Blocks the calling fiber for `d` of this node's monotonic time.
  // May yield, even for d = 0. REQUIRES: on a fiber.
  virtual void Sleep(Nanos d) = 0;

  // Blocks the calling fiber until Unpark(self()). Always yields. An Unpark
  // before the Park is lost, so prefer WaitQueue. REQUIRES: on a fiber.
  virtual void Park() = 0;
  // Makes a parked fiber runnable at the current time. Does not yield. Does
  // nothing if the fiber is not parked or has ended.
  virtual void Unpark(FiberId fiber) = 0;
  // The calling fiber, or 0 in a handler.
  virtual FiberId self() const = 0;
  // Ends the calling fiber: unwinds its stack, as in a crash of the node.
  // REQUIRES: on a fiber, and not in a destructor.
  [[noreturn]] virtual void Exit() = 0;

  // Calls `target->OnTimer(cookie)` as a handler once `d` of this node's
  // monotonic time has passed. `target` must outlive the timer or cancel it.
  virtual TimerId ArmTimer(Nanos d, TimerTarget* target,
                           std::uint64_t cookie) = 0;
  // Returns false if the timer has fired, was cancelled, or never existed.
  virtual bool CancelTimer(TimerId timer) = 0;
};

// A first-in, first-out queue of waiting fibers. The classes below use it. Not
// thread-safe: all fibers of a node run on one thread.
class WaitQueue {
 public:
  explicit WaitQueue(Fibers* fibers) : fibers_(fibers) {}
  WaitQueue(const WaitQueue&) = delete;
  WaitQueue& operator=(const WaitQueue&) = delete;

  // Parks the calling fiber until it is woken. May yield. Call it in a loop
  // that checks the condition: other fibers may run between the wake-up and the
  // return.
  void Wait();
  // WakeOne and WakeAll do not yield. They do nothing if the queue is empty.
  void WakeOne();
  void WakeAll();
  bool empty() const { return waiting_.empty(); }

 private:
  Fibers* fibers_;
  FlatQueue<FiberId> waiting_;
};

// Mutual exclusion between fibers. Needed only for sections that yield: code
// between two yields is never interrupted.
class Mutex {
 public:
  explicit Mutex(Fibers* fibers) : waiters_(fibers) {}
  // May yield. REQUIRES: on a fiber that does not hold the mutex.
  void Lock();
  // Does not yield.
  void Unlock();

 private:
  bool held_ = false;
  WaitQueue waiters_;
};

class MutexLock {
 public:
  explicit MutexLock(Mutex* mutex) : mutex_(mutex) { mutex_->Lock(); }
  ~MutexLock() { mutex_->Unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex* mutex_;
};

// A queue from handlers, which push, to one fiber, which pops.
template <typename T>
class Mailbox {
 public:
  explicit Mailbox(Fibers* fibers) : waiters_(fibers) {}
  // Does not yield.
  void Push(T item) {
    items_.push_back(std::move(item));
    waiters_.WakeOne();
  }
  // Waits until the queue is not empty. May yield.
  T Pop() {
    while (items_.empty()) waiters_.Wait();
    T item = std::move(items_.front());
    items_.pop_front();
    return item;
  }
  bool empty() const { return items_.empty(); }
  std::size_t size() const { return items_.size(); }

 private:
  std::deque<T> items_;
  WaitQueue waiters_;
};

}  // namespace wringer::env

#endif  // WR_ENGINE_ENV_FIBERS_H_
