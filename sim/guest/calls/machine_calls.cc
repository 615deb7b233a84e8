// System calls about the machine: its one CPU, its memory, and random numbers.
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>

#include <algorithm>
#include <cerrno>

#include "sim/guest/calls/calls.h"

namespace wringer::sim::guest {
namespace {

Outcome GetRandom(Thread& thread) {
  constexpr std::uint64_t kMostBytes = 32 << 20;
  const std::string bytes =
      thread.kernel.RandomBytes(std::min(thread.arg(1), kMostBytes));
  if (!thread.tracee.WriteBytes(thread.arg(0), bytes)) return -EFAULT;
  return std::int64_t(bytes.size());
}

Outcome DescribeSystem(Thread& thread) {
  struct sysinfo facts{};
  facts.uptime = thread.kernel.clocks().Monotonic() / kSecond;
  facts.totalram = kGuestMemoryBytes;
  facts.freeram = kGuestMemoryBytes / 2;
  facts.procs = 1;
  facts.mem_unit = 1;
  return thread.tracee.Write(thread.arg(0), facts) ? 0 : -EFAULT;
}

Outcome GetAffinity(Thread& thread) {
  constexpr std::uint64_t kFirstCpu = 1;
  if (thread.arg(1) < sizeof kFirstCpu) return -EINVAL;
  thread.tracee.Write(thread.arg(2), kFirstCpu);
  return std::int64_t{sizeof kFirstCpu};
}

Outcome GetCpu(Thread& thread) {
  thread.tracee.Write(thread.arg(0), 0);
  thread.tracee.Write(thread.arg(1), 0);
  return 0;
}

Outcome GetUsage(Thread& thread) {
  return thread.tracee.Write(thread.arg(1), rusage{}) ? 0 : -EFAULT;
}

}  // namespace

void AddMachineCalls(CallTable* table) {
  table->Handle({SYS_getrandom}, GetRandom);
  table->Handle({SYS_sysinfo}, DescribeSystem);
  table->Handle({SYS_sched_getaffinity}, GetAffinity);
  table->Handle({SYS_getcpu}, GetCpu);
  table->Handle({SYS_getrusage}, GetUsage);
  // The raw call returns 20 minus the niceness.
  table->Handle({SYS_getpriority}, [](Thread&) { return Outcome(20); });
  // These have no effect on a simulated machine, or report that there is none.
  table->Handle(
      {SYS_sched_setaffinity, SYS_sched_setscheduler, SYS_sched_setparam,
       SYS_setpriority, SYS_ioprio_set, SYS_ioprio_get, SYS_mlock, SYS_mlock2,
       SYS_munlock, SYS_mlockall, SYS_munlockall, SYS_getgroups},
      [](Thread&) { return Outcome(0); });
  table->LeaveFree({SYS_brk, SYS_munmap, SYS_mremap, SYS_madvise});
  table->Pass({SYS_uname, SYS_membarrier, SYS_shmget, SYS_shmat, SYS_shmdt,
               SYS_shmctl, SYS_sched_getscheduler, SYS_sched_getparam,
               SYS_sched_get_priority_min, SYS_sched_get_priority_max});
  table->Refuse({SYS_mincore, SYS_get_mempolicy, SYS_set_mempolicy, SYS_mbind,
                 SYS_perf_event_open, SYS_pkey_alloc, SYS_sched_getattr,
                 SYS_sched_setattr});
}

}  // namespace wringer::sim::guest
