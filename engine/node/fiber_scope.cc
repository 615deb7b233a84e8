#include "engine/node/fiber_scope.h"

#include <exception>

#include "engine/base/check.h"

namespace wringer::node {
namespace {

// A timer id has the slot in its low bits and the timer's number above them.
constexpr int kSlotBits = 20;

}  // namespace

void FiberScope::Close() {
  if (closed_) return;
  closed_ = true;
  for (const Timer& timer : timers_) {
    if (timer.target != nullptr) fibers_->CancelTimer(timer.id);
  }
  for (const env::FiberId fiber : parked_) fibers_->Unpark(fiber);
}

void FiberScope::AwaitEnd() {
  WR_CHECK(closed_);
  while (running_fibers_ > 0) end_waiters_.Wait();
}

void FiberScope::OnFiberEnd() {
  if (--running_fibers_ == 0) end_waiters_.WakeAll();
}

env::FiberId FiberScope::Spawn(Slice name, absl::AnyInvocable<void()> body) {
  if (closed_) return env::FiberId{};
  return fibers_->Spawn(name, [this, running = RunningFiberGuard(this),
                               body = std::move(body)]() mutable {
    if (!closed_) body();
  });
}

void FiberScope::Sleep(Nanos d) {
  ExitIfClosed();
  fibers_->Sleep(d);
  ExitIfClosed();
}

void FiberScope::Exit() {
  fibers_->Exit();
  std::terminate();  // not reached
}

void FiberScope::Park() {
  ExitIfClosed();
  const env::FiberId fiber = fibers_->self();
  parked_.insert(fiber);
  fibers_->Park();
  parked_.erase(fiber);
  ExitIfClosed();
}

env::TimerId FiberScope::ArmTimer(Nanos d, env::TimerTarget* target,
                                  std::uint64_t cookie) {
  if (closed_) return env::TimerId{};
  std::size_t slot = timers_.size();
  if (free_timer_slots_.empty()) {
    timers_.emplace_back();
  } else {
    slot = free_timer_slots_.back();
    free_timer_slots_.pop_back();
  }
  WR_CHECK(slot < std::size_t{1} << kSlotBits);
  const std::uint64_t number = ++last_timer_generation_;
  timers_[slot] = {.target = target,
                   .cookie = cookie,
                   .generation = number,
                   .id = fibers_->ArmTimer(d, this, slot)};
  return env::TimerId{number << kSlotBits | slot};
}

bool FiberScope::CancelTimer(env::TimerId id) {
  const std::size_t slot = id.value() & ((std::size_t{1} << kSlotBits) - 1);
  if (closed_ || slot >= timers_.size()) return false;
  Timer& timer = timers_[slot];
  const bool armed =
      timer.target != nullptr && timer.generation == id.value() >> kSlotBits;
  if (!armed) return false;
  timer.target = nullptr;
  free_timer_slots_.push_back(slot);
  return fibers_->CancelTimer(timer.id);
}

void FiberScope::OnTimer(std::uint64_t slot) {
  const Timer timer = timers_[slot];
  timers_[slot].target = nullptr;
  free_timer_slots_.push_back(slot);
  timer.target->OnTimer(timer.cookie);
}

}  // namespace wringer::node
