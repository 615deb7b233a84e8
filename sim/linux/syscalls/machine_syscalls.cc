// Syscalls about the machine: its one CPU, its memory, and random numbers.
#include <sys/resource.h>
#include <sys/sem.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

// The headers of Linux 5.12 do not have these.
constexpr long kLandlockCreateRuleset = 444;  // and two more
constexpr long kSetMempolicyHomeNode = 450;
constexpr long kCachestat = 451;
constexpr long kMapShadowStack = 453;

Outcome Getrandom(Thread& thread) {
  constexpr std::uint64_t kMaxBytes = 32 << 20;
  const std::string bytes =
      thread.kernel.RandomBytes(std::min(thread.arg(1), kMaxBytes));
  if (!thread.tracee.WriteBytes(thread.arg(0), bytes)) return -EFAULT;
  return std::int64_t(bytes.size());
}

Outcome Sysinfo(Thread& thread) {
  struct sysinfo facts{};
  facts.uptime = thread.kernel.clocks().Monotonic() / kSecond;
  facts.totalram = kGuestMemoryBytes;
  facts.freeram = kGuestMemoryBytes / 2;
  facts.procs = 1;
  facts.mem_unit = 1;
  return thread.tracee.Write(thread.arg(0), facts) ? 0 : -EFAULT;
}

Outcome SchedGetaffinity(Thread& thread) {
  constexpr std::uint64_t kFirstCpu = 1;
  if (thread.arg(1) < sizeof kFirstCpu) return -EINVAL;
  thread.tracee.Write(thread.arg(2), kFirstCpu);
  return std::int64_t{sizeof kFirstCpu};
}

Outcome Getcpu(Thread& thread) {
  thread.tracee.Write(thread.arg(0), 0);
  thread.tracee.Write(thread.arg(1), 0);
  return 0;
}

Outcome Getrusage(Thread& thread) {
  const int who = thread.int_arg(0);
  if (who != RUSAGE_SELF && who != RUSAGE_CHILDREN && who != RUSAGE_THREAD) {
    return -EINVAL;
  }
  rusage usage{};
  usage.ru_utime =
      ToTimeval(who == RUSAGE_SELF     ? thread.process.cpu_time
                : who == RUSAGE_THREAD ? thread.cpu_time
                                       : thread.process.children_cpu_time);
  usage.ru_maxrss = kReportedResidentBytes >> 10;
  return thread.tracee.Write(thread.arg(1), usage) ? 0 : -EFAULT;
}

// The real call runs with IPC_NOWAIT, and again after every change.
Outcome Semop(Thread& thread) {
  constexpr std::size_t kScratchBytes = sizeof(SharedPage::scratch);
  constexpr std::size_t kMaxOperations = kScratchBytes / sizeof(sembuf);
  const auto count = std::uint32_t(thread.arg(2));
  if (count > kMaxOperations) {
    return thread.Refuse("semop with too many operations", E2BIG);
  }
  const std::string given =
      thread.tracee.ReadBytes(thread.arg(1), count * sizeof(sembuf));
  if (given.size() < count * sizeof(sembuf)) return -EFAULT;
  bool waits = true;
  for (std::size_t at = 0; at < given.size(); at += sizeof(sembuf)) {
    auto operation = FromBytes<sembuf>(Slice(given).substr(at));
    waits &= (operation.sem_flg & IPC_NOWAIT) == 0;
    operation.sem_flg |= IPC_NOWAIT;
    std::memcpy(thread.kernel.sandbox().shared_page().scratch + at, &operation,
                sizeof operation);
  }
  const std::int64_t result = thread.tracee.RunOtherSyscall(
      SYS_semop, {thread.arg(0), kScratchAddress, count});
  if (result == 0) thread.kernel.WakeAll(WakeEvent::kResourceReleased);
  if (result == -EINVAL && thread.call.one_time_work_done) return -EIDRM;
  if (result != -EAGAIN || !waits) return result;
  thread.call.one_time_work_done = true;
  if (thread.call.number == SYS_semtimedop && thread.arg(3) != 0) {
    thread.SetTimeout(ToNanos(thread.tracee.Read<timespec>(thread.arg(3))));
  }
  if (thread.DeadlineExpired()) return -EAGAIN;
  if (thread.HasSignal()) return -EINTR;  // even with SA_RESTART
  return thread.BlockUntil(WakeEvent::kResourceReleased);
}

Outcome Semctl(Thread& thread) {
  thread.kernel.WakeAll(WakeEvent::kResourceReleased);
  return Outcome::PassThrough();
}

void AddRefusedSyscalls(SyscallTable* table) {
  table->Refuse({SYS_get_mempolicy, SYS_set_mempolicy, SYS_mbind,
                 SYS_migrate_pages, SYS_move_pages, kSetMempolicyHomeNode},
                "The machine has no NUMA.");
  table->Refuse({SYS_mincore, kCachestat, SYS_perf_event_open},
                "The result would depend on the host.");
  table->Refuse({SYS_pkey_alloc, SYS_pkey_free, SYS_pkey_mprotect,
                 kMapShadowStack, SYS_modify_ldt, SYS_add_key, SYS_request_key,
                 SYS_keyctl, SYS_kcmp, SYS_seccomp, kLandlockCreateRuleset,
                 kLandlockCreateRuleset + 1, kLandlockCreateRuleset + 2},
                "An optional feature of the kernel or the CPU.");
  table->Refuse({SYS_sched_getattr, SYS_sched_setattr},
                kHasOlderAlternativeNote);
  table->Refuse(
      {SYS_uselib, SYS_ustat, SYS_sysfs, SYS__sysctl, SYS_create_module,
       SYS_get_kernel_syms, SYS_query_module, SYS_nfsservctl, SYS_getpmsg,
       SYS_putpmsg, SYS_afs_syscall, SYS_tuxcall, SYS_security,
       SYS_set_thread_area, SYS_get_thread_area, SYS_lookup_dcookie,
       SYS_epoll_ctl_old, SYS_epoll_wait_old, SYS_vserver},
      "Obsolete, or not implemented by Linux on x86-64.");
  // From quotactl_fd to mseal. The headers of Linux 5.12 do not name them.
  table->Refuse(
      {443, 447, 448, 449, 454, 455, 456, 457, 458, 459, 460, 461, 462},
      "Newer than Linux 5.12, so programs cannot rely on it.");
}

}  // namespace

void AddMachineSyscalls(SyscallTable* table) {
  table->Handle({SYS_getrandom}, Getrandom);
  table->Handle({SYS_sysinfo}, Sysinfo);
  table->Handle({SYS_sched_getaffinity}, SchedGetaffinity);
  table->Handle({SYS_getcpu}, Getcpu);
  table->Handle({SYS_getrusage}, Getrusage,
                Partial("Reports CPU time and a fixed memory size. All other "
                        "counters are 0."));
  table->Handle({SYS_ioprio_get, SYS_getgroups},
                [](Thread&) { return Outcome(0); });
  table->Ignore({SYS_sched_setaffinity, SYS_sched_setparam},
                "There is one CPU, and the seed determines the schedule.");
  table->Ignore(
      {SYS_mlock, SYS_mlock2, SYS_munlock, SYS_mlockall, SYS_munlockall},
      "The machine never swaps.");
  table->LeaveUntrapped({SYS_brk, SYS_munmap, SYS_mremap, SYS_madvise});
  table->PassThrough({SYS_uname, SYS_membarrier, SYS_shmget, SYS_shmat,
                      SYS_shmdt, SYS_sched_getscheduler, SYS_sched_getparam,
                      SYS_sched_get_priority_min, SYS_sched_get_priority_max});
  table->PassThrough({SYS_shmctl},
                     Partial("`IPC_STAT` reports the host's times."));
  table->PassThrough({SYS_semget});
  table->Handle({SYS_semop, SYS_semtimedop}, Semop,
                Partial("Waiters are served in no fixed order, and can miss a "
                        "value that lasts only briefly. `IPC_NOWAIT` on one "
                        "operation applies to the whole call."));
  table->Handle({SYS_semctl}, Semctl,
                Partial("`IPC_STAT` reports the host's times. `GETNCNT` and "
                        "`GETZCNT` count no waiters."));
  table->MarkUnsupported(
      {SYS_msgget, SYS_msgsnd, SYS_msgrcv, SYS_msgctl, SYS_mq_open,
       SYS_mq_unlink, SYS_mq_timedsend, SYS_mq_timedreceive, SYS_mq_notify,
       SYS_mq_getsetattr},
      "Waiting on message queues is not simulated.");
  table->MarkUnsupported({SYS_sched_rr_get_interval, SYS_remap_file_pages,
                          SYS_process_madvise, SYS_restart_syscall},
                         kNotImplemented);
  AddRefusedSyscalls(table);
}

}  // namespace wringer::sim::guest
