// Syscalls that need privileges. Guests are an unprivileged user, and get
// the error that such a user gets on Linux.
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/timex.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

constexpr SupportStatus kNeedsPrivileges{
    .note = "Fails with `EPERM`, because it needs privileges."};

Outcome Deny(Thread& thread, int error = EPERM) {
  return thread.Refuse(
      absl::StrCat(SyscallName(thread.call.number), ", which needs privileges"),
      error);
}

Outcome Setuid(Thread& thread) {
  return DenyUnmappedIds(thread, thread.tracee.RunSyscall());
}

// Anybody may read the state of the clock. It is that of a synchronized one.
Outcome Adjtimex(Thread& thread) {
  const std::uint64_t at =
      thread.arg(thread.call.number == SYS_adjtimex ? 0 : 1);
  const unsigned modes = thread.tracee.Read<timex>(at).modes;
  if (modes != 0 && modes != ADJ_OFFSET_SS_READ) return Deny(thread);
  timex state{};
  state.status = STA_PLL;
  state.constant = 2;
  state.precision = 1;
  state.tolerance = 32'768'000;
  state.tick = 10'000;
  state.time = ToTimeval(thread.kernel.clocks().Read(CLOCK_REALTIME));
  return thread.tracee.Write(at, state) ? TIME_OK : -EFAULT;
}

Outcome Unshare(Thread& thread) {
  constexpr std::uint64_t kHarmless = CLONE_FS | CLONE_SYSVSEM;
  if ((thread.arg(0) & ~kHarmless) == 0) return Outcome::PassThrough();
  return thread.Refuse("unshare of namespaces or descriptors", EPERM);
}

Outcome SchedSetscheduler(Thread& thread) {
  const int policy = thread.int_arg(1) & ~SCHED_RESET_ON_FORK;
  return policy == SCHED_FIFO || policy == SCHED_RR ? Deny(thread) : 0;
}

// The threads that the first two arguments of getpriority and setpriority
// select.
std::vector<Thread*> PriorityTargets(const Thread& caller) {
  const int which = caller.int_arg(0);
  const auto id_of = [which](const Thread& thread) {
    return which == PRIO_PROCESS ? thread.id
           : which == PRIO_PGRP  ? thread.tracee.Status().process_group
                                 : int{kGuestUser};
  };
  const int who = caller.int_arg(1) != 0 ? caller.int_arg(1) : id_of(caller);
  std::vector<Thread*> targets;
  for (const auto& process : caller.kernel.processes()) {
    for (const auto& thread : process->threads) {
      if (id_of(*thread) == who) targets.push_back(thread.get());
    }
  }
  return targets;
}

Outcome GetpriorityOrSetpriority(Thread& thread) {
  constexpr int kMinNice = -20, kMaxNice = 19;
  constexpr int kNiceOffset = 20;  // getpriority returns this minus the value
  const bool gets = thread.call.number == SYS_getpriority;
  if (std::uint32_t(thread.arg(0)) > PRIO_USER) return -EINVAL;
  // Process 1 belongs to the sandbox, and has no Thread.
  if (thread.int_arg(0) == PRIO_PROCESS && thread.int_arg(1) == 1) {
    return gets ? kNiceOffset : Deny(thread);
  }
  const std::vector<Thread*> targets = PriorityTargets(thread);
  if (targets.empty()) return -ESRCH;
  if (gets) {
    return kNiceOffset - std::ranges::min(targets, {}, &Thread::nice)->nice;
  }
  const int nice = std::clamp(thread.int_arg(2), kMinNice, kMaxNice);
  bool denied = false;
  for (Thread* target : targets) {
    denied |= nice < target->nice;
    target->nice = std::max(target->nice, nice);
  }
  return denied ? Deny(thread, EACCES) : 0;
}

Outcome IoprioSet(Thread& thread) {
  constexpr int kClassShift = 13;
  constexpr int kRealTimeClass = 1;
  return thread.int_arg(2) >> kClassShift == kRealTimeClass ? Deny(thread) : 0;
}

}  // namespace

Outcome DenyUnmappedIds(Thread& thread, Outcome outcome) {
  const bool denied = outcome.result == -EINVAL || outcome.result == -EPERM;
  return denied ? Deny(thread) : outcome;
}

void AddPrivilegedSyscalls(SyscallTable* table) {
  table->Handle(
      {SYS_chroot,        SYS_pivot_root,       SYS_mount,
       SYS_umount2,       SYS_open_tree,        SYS_move_mount,
       SYS_fsopen,        SYS_fsconfig,         SYS_fsmount,
       SYS_fspick,        SYS_mount_setattr,    SYS_setns,
       SYS_swapon,        SYS_swapoff,          SYS_reboot,
       SYS_kexec_load,    SYS_kexec_file_load,  SYS_init_module,
       SYS_finit_module,  SYS_delete_module,    SYS_sethostname,
       SYS_setdomainname, SYS_settimeofday,     SYS_clock_settime,
       SYS_iopl,          SYS_ioperm,           SYS_acct,
       SYS_vhangup,       SYS_syslog,           SYS_quotactl,
       SYS_bpf,           SYS_userfaultfd,      SYS_fanotify_init,
       SYS_fanotify_mark, SYS_open_by_handle_at},
      [](Thread& thread) { return Deny(thread); }, kNeedsPrivileges);
  table->Handle({SYS_setuid, SYS_setgid, SYS_setreuid, SYS_setregid,
                 SYS_setresuid, SYS_setresgid, SYS_setgroups},
                Setuid);
  table->PassThrough({SYS_setfsuid, SYS_setfsgid, SYS_capget, SYS_capset});
  table->Handle({SYS_adjtimex, SYS_clock_adjtime}, Adjtimex,
                Partial("Always reports a synchronized clock, even during a "
                        "clock fault."));
  table->Handle({SYS_unshare}, Unshare,
                Partial("Only `CLONE_FS` and `CLONE_SYSVSEM`. Other flags fail "
                        "with `EPERM`."));
  table->Handle({SYS_getpriority, SYS_setpriority}, GetpriorityOrSetpriority,
                Partial("The nice value is stored and inherited, but the seed "
                        "determines the schedule."));
  constexpr SupportStatus kNoPriorities = Ignored(
      "The seed determines the schedule. Raising a priority needs privileges, "
      "and "
      "fails.");
  table->Handle({SYS_sched_setscheduler}, SchedSetscheduler, kNoPriorities);
  table->Handle({SYS_ioprio_set}, IoprioSet, kNoPriorities);
}

}  // namespace wringer::sim::guest
