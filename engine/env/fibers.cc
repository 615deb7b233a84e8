#include "engine/env/fibers.h"

namespace wringer::env {

void WaitQueue::Wait() {
  waiting_.push_back(fibers_->self());
  fibers_->Park();
}

void WaitQueue::WakeOne() {
  if (waiting_.empty()) return;
  const FiberId fiber = waiting_.front();
  waiting_.pop_front();
  fibers_->Unpark(fiber);
}

void WaitQueue::WakeAll() {
  while (!waiting_.empty()) WakeOne();
}

void Mutex::Lock() {
  if (held_) waiters_.Wait();  // Unlock passes the mutex to this fiber
  held_ = true;
}

// If a fiber waits, the mutex stays held for it. Otherwise a fiber that locks
// again without yielding would keep all others out for as long as it has work.
void Mutex::Unlock() {
  WR_CHECK(held_);
  held_ = !waiters_.empty();
  waiters_.WakeOne();
}

}  // namespace wringer::env
