#include "sim/linux/kernel/thread.h"

#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>

#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {
namespace {

// Linux wakes a sleeper this much too late (timer slack).
constexpr Nanos kTimerSlack = 50 * kMicrosecond;
constexpr int kAttemptsBeforeBackoff = 20;
constexpr Nanos kBackoffStep = 50 * kMicrosecond;
constexpr Nanos kMaxBackoff = 10 * kMillisecond;
constexpr SignalSet kIgnoredByDefault = SignalBit(SIGCHLD) | SignalBit(SIGURG) |
                                        SignalBit(SIGWINCH) |
                                        SignalBit(SIGCONT);

}  // namespace

Nanos PollingBackoff(int attempts) {
  return std::clamp<Nanos>((attempts - kAttemptsBeforeBackoff) * kBackoffStep,
                           0, kMaxBackoff);
}

Thread::Thread(Kernel* owner, Process* member_of, const Tracee& real)
    : kernel(*owner),
      process(*member_of),
      tracee(real),
      id(real.Status().thread_id),
      timeout(owner->runtime(), [this] { kernel.Wake(*this); }) {}

void Thread::SetTimeout(Nanos delay) {
  SetDeadline(delay == kNever ? kNever : kernel.clocks().Monotonic() + delay);
}

void Thread::SetDeadline(Nanos deadline) {
  if (call.deadline) return;
  const bool waits =
      deadline != kNever && deadline > kernel.clocks().Monotonic();
  call.deadline = waits ? deadline + kTimerSlack : deadline;
}

void Thread::SetDeadlineOnClock(int clock, Nanos time) {
  call.follows_wall_clock = IsWallClock(clock) && time != kNever;
  SetDeadline(kernel.clocks().ToMonotonic(clock, time));
}

bool Thread::DeadlineExpired() {
  return call.deadline && kernel.clocks().Monotonic() >= *call.deadline;
}

Nanos Thread::TimeLeft() {
  const Nanos end = call.deadline.value_or(kNever) - kTimerSlack;
  return std::max<Nanos>(end - kernel.clocks().Monotonic(), 0);
}

bool Thread::HasSignal() {
  call.interruptible = true;
  if (!may_have_signal && !process.may_receive_sigio) return false;
  const ThreadStatus status = tracee.Status();
  may_have_signal = status.pending != 0;
  const SignalSet blocked =
      call.signal_mask_address == 0
          ? status.blocked
          : tracee.Read<SignalSet>(call.signal_mask_address);
  const SignalSet ignored =
      status.ignored | (kIgnoredByDefault & ~status.caught);
  return (status.pending & ~blocked & ~ignored) != 0;
}

Outcome Thread::Interrupt(bool restarts) {
  if (call.signal_mask_address != 0) {
    // The handler must run under that mask, and the old one return afterwards.
    return tracee.RunOtherSyscall(
        SYS_rt_sigsuspend, {call.signal_mask_address, sizeof(SignalSet)});
  }
  if (!restarts) return -EINTR;
  // The kernel restarts no call that was skipped. On arm64, it takes the first
  // argument for that from the call that it has executed.
  tracee.RunOtherSyscall(SYS_getpid, tracee.arguments());
  return kRestartSyscall;
}

Outcome Thread::BlockUntil(WakeEvent change) {
  tracee.ReenterSyscall();
  if (HasSignal()) return Interrupt(/*restarts=*/true);
  call.awaited_event = change;
  return Outcome::Block();
}

Outcome Thread::WaitForDisk() {
  call.disk_request->on_done = [this] { kernel.Wake(*this); };
  return Outcome::Block();
}

Outcome Thread::Refuse(Slice what, int error) {
  kernel.start_log().AddRefusal(process.program, what, error);
  return -error;
}

Outcome Thread::FailAsUnsupported(Slice what, int error) {
  kernel.ReportUnsupported(process, what);
  return Refuse(what, error);
}

}  // namespace wringer::sim::guest
