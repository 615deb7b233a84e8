// Fibers with their own stacks. No code outside this directory switches stacks.
//
// The event loop resumes a fiber, and the fiber suspends back to the loop;
// fibers never switch to each other.
//
// A fiber ends by returning, by Leave() or by Unwind(). Unwind resumes it once
// more and unwinds its stack, so that destructors run. This is a forced
// unwinding, like that of a cancelled thread, and not an exception: it skips
// the search for a handler, which halves the time of a simulated crash. An
// exception that leaves the fiber's function terminates the program, with the
// throwing stack still intact.
//
// How stacks are switched depends on the platform: frames_native.h,
// frames_wasm.h. A WebAssembly program cannot unwind a stack, so it abandons
// the stack and no destructor runs.
#ifndef WR_ENGINE_FIBER_FIBER_H_
#define WR_ENGINE_FIBER_FIBER_H_

#include <cstdint>

#include "absl/base/attributes.h"
#include "absl/functional/any_invocable.h"
#include "engine/base/check.h"
#include "engine/fiber/stack_pool.h"
#ifdef __wasm__
#include "engine/fiber/frames_wasm.h"
#else
#include "engine/fiber/frames_native.h"
#endif

namespace wringer::fiber {

using FiberBody = absl::AnyInvocable<void()>;

class FiberPool;

// A Fiber object is stored at the top of its own stack.
class Fiber {
 public:
  // Runs the fiber until it suspends or ends. REQUIRES: not on a fiber.
  void Resume();
  // Returns control to the caller of Resume. REQUIRES: this fiber runs now, and
  // no exception is in flight. Does not return if Unwind() is called while the
  // fiber is suspended.
  void Suspend();
  // Unwinds the stack of the running fiber and ends it. Suspend calls this
  // after Unwind(). REQUIRES: this fiber runs now, and can_exit(). Inline,
  // because unwinding a frame costs hundreds of instructions.
  [[noreturn]] ABSL_ATTRIBUTE_ALWAYS_INLINE void Leave() {
    exiting_ = true;
    frames_.Leave(this);
  }
  // Ends a suspended fiber: returns when its destructors have run. If it never
  // ran, only destroys its function. REQUIRES: not on a fiber.
  void Unwind();

  bool done() const { return done_; }
  // Returns false while the stack is being unwound or the fiber's function is
  // being destroyed, because those destructors cannot be interrupted.
  bool can_exit() const {
    return !body_returned_ && !exiting_ && !exception_in_flight();
  }

  // The saved registers of a suspended fiber, for debuggers. Null once done.
  const void* context() const { return done_ ? nullptr : frames_.context(); }

  // Values that the owner of the fiber stores with it.
  void* owner() const { return owner_; }
  std::uint64_t tag() const { return tag_; }
  std::uint8_t owner_state() const { return owner_state_; }
  void set_owner_state(std::uint8_t note) { owner_state_ = note; }

 private:
  friend class FiberPool;
  friend class Frames;

  Fiber(FiberPool* pool, Stack stack, FiberBody body);
  ~Fiber() = default;
  // Destroys the fiber's function after it has ended.
  void DestroyBody();
  // Abandons the stack: its frames never run again, and no destructor runs.
  void AbandonStack();
  bool exception_in_flight() const;
  [[noreturn, gnu::cold, gnu::noinline]] static void FailSuspendDuringUnwind();

  // The fields used by every switch come first, to fit in one cache line.
  FiberPool* pool_;
  void* owner_ = nullptr;
  std::uint64_t tag_ = 0;
  bool started_ = false;
  bool done_ = false;
  bool unwinding_ = false;
  bool exiting_ = false;        // its stack is being unwound now
  bool body_returned_ = false;  // only the destructor of body_ is left to run
  bool abandoned_ = false;
  std::uint8_t owner_state_ = 0;
  Frames frames_;

  Stack stack_;
  FiberBody body_;
};

class FiberPool {
 public:
  // The pool and its fibers must be used only on the thread that created it.
  explicit FiberPool(const StackPoolOptions& options = {});

  // Creates a fiber that has not run yet.
  Fiber* Create(FiberBody body, void* owner, std::uint64_t tag);
  // REQUIRES: done, or never resumed.
  void Destroy(Fiber* fiber);

  // The fiber that runs now; null on the loop's stack.
  Fiber* current() const { return current_; }
  std::size_t live_count() const { return stacks_.stacks_in_use(); }
  const StackPool& stacks() const { return stacks_; }

 private:
  friend class Fiber;
  StackPool stacks_;
  const ThreadExceptionState thread_exceptions_;
  Fiber* current_ = nullptr;
};

inline bool Fiber::exception_in_flight() const {
  return pool_->thread_exceptions_.exception_in_flight();
}

inline void Fiber::Resume() {
  WR_CHECK(pool_->current_ == nullptr);
  WR_CHECK(!done_);
  pool_->current_ = this;
  started_ = true;
  frames_.ToFiber(this, pool_->thread_exceptions_);
  pool_->current_ = nullptr;
}

inline void Fiber::Suspend() {
  WR_CHECK(pool_->current_ == this);
  if (exiting_ || exception_in_flight()) [[unlikely]] {
    FailSuspendDuringUnwind();
  }
  frames_.ToLoop(/*last=*/false);
  if (unwinding_) [[unlikely]] {
    Leave();
  }
}

}  // namespace wringer::fiber

#endif  // WR_ENGINE_FIBER_FIBER_H_
