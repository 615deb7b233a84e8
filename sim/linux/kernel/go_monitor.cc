#include "sim/linux/kernel/go_monitor.h"

#include <sys/syscall.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {
namespace {

// These are from Go's runtime: sysmon's shortest sleep, and the size of the
// array of netpoll.
constexpr Nanos kSysmonMinSleep = 20 * kMicrosecond;
constexpr int kNetpollEvents = 128;
// runtime.futex and runtime.usleep are in one assembly file of about 2 KiB.
constexpr std::int64_t kRuntimeStubBytes = 4096;
// Go preempts a goroutine after 10 ms, and the monitor must see it twice.
constexpr Nanos kMaxCpuTimeUnwatched = 5 * kMillisecond;
// The monitor also starts periodic work, such as a collection every 2 minutes.
constexpr Nanos kMaxParkTime = 1 * kSecond;

bool IsInNanosleep(const Thread& thread) {
  return thread.state == Thread::State::kBlocked && thread.in_syscall &&
         thread.call.number == SYS_nanosleep && thread.call.deadline;
}

// The linker puts the note with Go's build id into the first page or two.
bool IsGoProgram(const Thread& thread) {
  constexpr Slice kNote("\4\0\0\0Go\0\0", 8);
  std::string head(8192, '\0');
  std::ifstream(thread.tracee.ProcPath("exe"), std::ios::binary)
      .read(head.data(), std::ssize(head));
  return absl::StrContains(head, kNote);
}

// True if the thread is blocked, and the Go scheduler may not know that.
bool NeedsMonitor(const Thread& thread, const Thread& monitor) {
  if (&thread == &monitor || thread.state != Thread::State::kBlocked)
    return false;
  if (!thread.in_syscall || thread.hold_id != 0) return true;
  if (thread.call.number == SYS_epoll_pwait)
    return thread.int_arg(2) != kNetpollEvents;
  const auto distance = std::int64_t(thread.tracee.registers().pc() -
                                     monitor.tracee.registers().pc());
  return thread.call.number != SYS_futex ||
         std::abs(distance) > kRuntimeStubBytes;
}

}  // namespace

bool GoMonitor::LooksLikeMonitorThread(const Thread& thread) {
  if (is_not_go_program_ || !IsInNanosleep(thread) ||
      ToNanos(thread.tracee.Read<timespec>(thread.arg(0))) != kSysmonMinSleep) {
    return false;
  }
  is_not_go_program_ = !IsGoProgram(thread);
  return !is_not_go_program_;
}

void GoMonitor::AfterTurn(const Thread& thread) {
  const Process& process = thread.process;
  const auto& threads = process.threads;
  auto found = std::ranges::find(threads, monitor_thread_id_, &Thread::id);
  if (found == threads.end()) {
    if (!LooksLikeMonitorThread(thread)) return;
    monitor_thread_id_ = thread.id;
    found = std::ranges::find(threads, monitor_thread_id_, &Thread::id);
  }
  Thread& monitor = **found;
  if (&monitor == &thread) {
    parked_ = false;
    cpu_time_at_last_turn_ = process.cpu_time;
  }
  if (!IsInNanosleep(monitor)) return;
  const bool parks =
      process.cpu_time - cpu_time_at_last_turn_ < kMaxCpuTimeUnwatched &&
      std::ranges::none_of(
          threads,
          [&](const auto& one) { return NeedsMonitor(*one, monitor); });
  if (parks == std::exchange(parked_, parks)) return;
  const Nanos deadline = *monitor.call.deadline;
  monitor.timeout.Set(
      parks ? deadline + kMaxParkTime
            : std::max(deadline,
                       monitor.kernel.clocks().Monotonic() + kSysmonMinSleep));
}

}  // namespace wringer::sim::guest
