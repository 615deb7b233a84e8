// futex, on which locks and condition variables wait.
#include <linux/futex.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <limits>

#include "absl/strings/str_cat.h"
#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

void SetFutexTimeout(Thread& thread, int operation) {
  if (thread.arg(3) == 0) return;
  const Nanos time = ToNanos(thread.tracee.Read<timespec>(thread.arg(3)));
  if (operation == FUTEX_WAIT) return thread.SetTimeout(time);
  const bool wall = (thread.arg(1) & FUTEX_CLOCK_REALTIME) != 0;
  thread.SetDeadlineOnClock(wall ? CLOCK_REALTIME : CLOCK_MONOTONIC, time);
}

Outcome WaitOnFutex(Thread& thread, int operation, bool shared) {
  if (!thread.call.futex) {
    if (thread.tracee.Read<int>(thread.arg(0)) != thread.int_arg(2)) {
      return -EAGAIN;
    }
    SetFutexTimeout(thread, operation);
    thread.call.futex = SyscallState::FutexWait{
        .address = thread.arg(0),
        .bitset = operation == FUTEX_WAIT ? ~0u : std::uint32_t(thread.arg(5)),
        .shared = shared,
        .wake_order = thread.kernel.shared_state().stats.syscalls};
  }
  if (thread.call.futex->woken) return 0;
  if (thread.DeadlineExpired()) return -ETIMEDOUT;
  if (!thread.HasSignal()) return Outcome::Block();
  return thread.Interrupt(/*restarts=*/!thread.call.deadline);
}

Outcome Futex(Thread& thread) {
  const int operation = thread.int_arg(1) & FUTEX_CMD_MASK;
  const bool shared = (thread.arg(1) & FUTEX_PRIVATE_FLAG) == 0;
  const auto wake = [&](int most, std::uint32_t bits) {
    return thread.kernel.WakeFutex(thread.process, thread.arg(0), shared,
                                   std::max(most, 1), bits);
  };
  switch (operation) {
    case FUTEX_WAIT:
    case FUTEX_WAIT_BITSET:
      return WaitOnFutex(thread, operation, shared);
    case FUTEX_WAKE:
      return wake(thread.int_arg(2), ~0u);
    case FUTEX_WAKE_BITSET:
      return wake(thread.int_arg(2), std::uint32_t(thread.arg(5)));
    case FUTEX_REQUEUE:
    case FUTEX_CMP_REQUEUE:
      // Each waiter checks its condition, and then waits on the other futex.
      return wake(std::numeric_limits<int>::max(), ~0u);
    default:
      return thread.FailAsUnsupported(
          absl::StrCat("futex operation ", operation), ENOSYS);
  }
}

}  // namespace

void AddFutexSyscalls(SyscallTable* table) {
  table->Handle(
      {SYS_futex}, Futex,
      Partial("Priority inheritance and `FUTEX_WAKE_OP` are unsupported."));
}

}  // namespace wringer::sim::guest
