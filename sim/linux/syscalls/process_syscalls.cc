// Syscalls that start, end and wait for threads and processes.
#include <sched.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "sim/linux/host/memory_map.h"
#include "sim/linux/syscalls/syscalls.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kUnsupportedCloneFlags = CLONE_UNTRACED | CLONE_PARENT |
                                                 CLONE_NEWUSER | CLONE_NEWPID |
                                                 CLONE_NEWNS | CLONE_NEWNET;

Outcome Clone(Thread& thread) {
  // After a vfork, the child has now executed a program or ended.
  if (thread.call.one_time_work_done) return thread.tracee.RunSyscall();
  const std::uint64_t flags = thread.call.number == SYS_clone   ? thread.arg(0)
                              : thread.call.number == SYS_vfork ? CLONE_VFORK
                                                                : 0;
  if ((flags & kUnsupportedCloneFlags) != 0) {
    return thread.FailAsUnsupported("clone with namespaces or another parent",
                                    EPERM);
  }
  const std::optional<pid_t> id = thread.tracee.RunUntilChild();
  if (!id) return thread.tracee.result();
  Thread& child = (flags & CLONE_THREAD) != 0
                      ? thread.kernel.AddThread(Tracee(*id), thread.process)
                      : thread.kernel.AddProcess(Tracee(*id), &thread.process);
  if ((flags & CLONE_THREAD) == 0) child.process.parent_thread = thread.id;
  child.nice = thread.nice;
  if ((flags & CLONE_CHILD_CLEARTID) != 0)
    child.clear_child_tid = thread.arg(cpu::kChildTidArgument);
  if ((flags & CLONE_VFORK) == 0) return thread.tracee.RunSyscall();
  child.process.vfork_parent = &thread;
  thread.call.one_time_work_done = true;
  return Outcome::Block();
}

// The threads of `process` for which `has_ended` holds leave their child
// processes to the thread `heir`. PR_SET_PDEATHSIG reports that to a child.
void ReparentChildren(Kernel& kernel, const Process& process,
                      absl::FunctionRef<bool(int thread)> has_ended, int heir) {
  std::vector<Process*> children;
  for (const auto& other : kernel.processes()) {
    if (other->parent == &process && has_ended(other->parent_thread)) {
      children.push_back(other.get());
    }
  }
  for (Process* child : children) {
    child->parent_thread = heir;
    kernel.Signal(*child, child->parent_death_signal);
  }
}

// The kernel has mapped the program and its dynamic loader.
void RegisterProgramMappings(Thread& thread) {
  for (const Mapping& mapping :
       ParseMemoryMap(ReadText(thread.tracee.ProcPath("maps")))) {
    if (!mapping.path.starts_with('/') || mapping.permissions != "r-xp") {
      continue;
    }
    RegisterCodeMapping(thread, {.path = mapping.path,
                                 .address = mapping.low,
                                 .size = mapping.high - mapping.low,
                                 .offset = mapping.offset});
  }
}

// Under Docker, the entry point is process 1 and inherits all orphans.
void AdoptOrphansInContainer(Thread& thread) {
  if (thread.kernel.sandbox().container() == nullptr ||
      !thread.process.IsEntryPoint()) {
    return;
  }
  thread.tracee.InjectSyscall(kSyscallInstruction, SYS_prctl,
                              {PR_SET_CHILD_SUBREAPER, 1});
  thread.process.is_subreaper = true;
}

Outcome Execve(Thread& thread) {
  Process& process = thread.process;
  Kernel& kernel = thread.kernel;
  std::vector<Tracee*> others;
  for (const auto& other : process.threads) {
    if (other.get() != &thread) others.push_back(&other->tracee);
  }
  const std::int64_t result = thread.tracee.RunExec(others);
  const std::string program = std::exchange(process.exec_target, "");
  if (result != 0 && !program.empty()) {
    // This process has no code that could handle the error.
    kernel.shared_state().on_line(
        {.command = process.ancestor_command,
         .at = kernel.runtime()->busy_until(),
         .is_stderr = true,
         .text = absl::StrCat(
             "cannot execute \"", program,
             "\" or its interpreter: ", std::strerror(int(-result)))});
    kernel.Signal(process, SIGKILL);
    return 0;
  }
  if (result != 0) {
    return thread.call.number == SYS_execve
               ? NotePathError(
                     thread, GuestPath(thread, AT_FDCWD, thread.arg(0)), result)
               : result;
  }
  while (process.threads.size() > 1) {
    const bool is_first = process.threads.front().get() == &thread;
    kernel.RetireThread(*process.threads[is_first ? 1 : 0]);
  }
  ReparentChildren(
      kernel, process, [&](int id) { return id != thread.id; }, thread.id);
  thread.id = process.id;
  for (const auto& other : kernel.processes()) {
    if (other->parent == &process) other->parent_thread = thread.id;
  }
  thread.clear_child_tid = 0;
  process.timers.clear();
  process.aio_contexts.clear();
  process.segv_action.reset();
  if (process.trap_action &&
      process.trap_action->handler != SignalAction::kIgnore) {
    process.trap_action.reset();
  }
  process.breakpoints.clear();
  process.program = std::string(
      absl::StripAsciiWhitespace(ReadText(thread.tracee.ProcPath("comm"))));
  thread.tracee.LoadRegisters();
  if (!thread.tracee.registers().Is64Bit()) {
    kernel.ReportUnsupported(process, "a 32-bit program");
    kernel.Signal(process, SIGKILL);
    return 0;
  }
  RegisterProgramMappings(thread);
  kernel.sandbox().PrepareProgram(thread.tracee, kernel.RandomBytes(16));
  if (!program.empty()) AdoptOrphansInContainer(thread);
  if (process.vfork_parent != nullptr) {
    kernel.Wake(*std::exchange(process.vfork_parent, nullptr));
  }
  kernel.WakeAll(WakeEvent::kResourceReleased);
  kernel.WakeWaitersOfDeadOwners();
  return 0;
}

// The real kernel would wake only a real futex for pthread_join.
Outcome Exit(Thread& thread) {
  Process& process = thread.process;
  if (process.threads.size() == 1) return Outcome::PassThrough();
  Kernel& kernel = thread.kernel;
  const std::uint64_t joined = std::exchange(thread.clear_child_tid, 0);
  if (thread.tracee.Write(joined, std::uint32_t{0})) {
    kernel.WakeFutex(process, joined, /*shared=*/false, 1);
  }
  // Without an heir, the end of the process is near, and signals the children.
  const auto heir = std::ranges::find_if(process.threads, [](const auto& one) {
    return one->call.number != SYS_exit;
  });
  if (heir != process.threads.end()) {
    ReparentChildren(
        kernel, process, [&](int id) { return id == thread.id; }, (*heir)->id);
  }
  // The descriptors of a process can be copied only through its first thread.
  // So that thread stays until it is the last.
  Thread& first = *process.threads.front();
  if (&thread == &first) return Outcome::Block();
  thread.tracee.RunSyscall();
  thread.tracee.Reap();
  kernel.RetireThread(thread);
  kernel.WakeWaitersOfDeadOwners();
  if (process.threads.size() == 1 && first.call.number == SYS_exit) {
    kernel.Wake(first);
  }
  return 0;
}

Outcome Wait4(Thread& thread) {
  const bool is_waitid = thread.call.number == SYS_waitid;
  Arguments arguments = thread.call.arguments;
  std::uint64_t& options = arguments[is_waitid ? 3 : 2];
  const bool waits = (options & WNOHANG) == 0;
  options |= WNOHANG;
  const std::int64_t result =
      thread.tracee.RunOtherSyscall(thread.call.number, arguments);
  const bool none_ended =
      result == 0 &&
      (!is_waitid || thread.tracee.Read<siginfo_t>(arguments[2]).si_pid == 0);
  if (!waits || !none_ended) {
    thread.tracee.Write(arguments[is_waitid ? 4 : 3], rusage{});
    return result;
  }
  return thread.BlockUntil(WakeEvent::kSignal);
}

Outcome Prctl(Thread& thread) {
  constexpr int kGetAuxv = 0x41555856;
  switch (thread.int_arg(0)) {
    case PR_SET_PDEATHSIG:
      if (thread.arg(1) >= NSIG) return -EINVAL;
      thread.process.parent_death_signal = thread.int_arg(1);
      return 0;
    case PR_GET_PDEATHSIG:
      thread.tracee.Write(thread.arg(1), thread.process.parent_death_signal);
      return 0;
    case PR_SET_DUMPABLE:  // the supervisor must still read its memory
    case PR_SET_TSC:
      return 0;
    case PR_SET_SECCOMP:
      return thread.Refuse("prctl(PR_SET_SECCOMP)", EINVAL);
    case kGetAuxv:  // it would lead the program to the host's vDSO
      return thread.Refuse("prctl(PR_GET_AUXV)", EINVAL);
    case PR_SET_CHILD_SUBREAPER:
      thread.process.is_subreaper = thread.arg(1) != 0;
      return Outcome::PassThrough();
    default:
      return Outcome::PassThrough();
  }
}

// Sanitizers make sure that addresses are not randomized.
Outcome Personality(Thread& thread) {
  constexpr int kQuery = -1;
  const int wanted = thread.int_arg(0);
  if (wanted == kQuery || wanted == ADDR_NO_RANDOMIZE) return ADDR_NO_RANDOMIZE;
  return thread.FailAsUnsupported("personality", EPERM);
}

}  // namespace

void AddProcessSyscalls(SyscallTable* table) {
  table->Handle({SYS_fork, SYS_vfork}, Clone);
  table->Handle({SYS_clone}, Clone,
                Partial("New namespaces and `CLONE_PARENT` are unsupported."));
  table->Handle({SYS_execve, SYS_execveat}, Execve);
  table->Handle({SYS_exit}, Exit);
  table->Handle({SYS_wait4, SYS_waitid}, Wait4);
  table->Handle({SYS_prctl}, Prctl,
                Partial("`PR_SET_DUMPABLE` and `PR_SET_TSC` are ignored. "
                        "`PR_SET_SECCOMP` and `PR_GET_AUXV` are refused."));
  table->Handle({SYS_set_tid_address}, [](Thread& thread) {
    thread.clear_child_tid = thread.arg(0);
    return Outcome::PassThrough();
  });
  table->LeaveUntrapped({SYS_getpid, SYS_gettid, SYS_getuid, SYS_geteuid,
                         SYS_getgid, SYS_getegid, SYS_arch_prctl,
                         SYS_set_robust_list, SYS_umask});
  table->Handle({SYS_exit_group}, [](Thread& thread) {
    NoteExit(thread);
    return Outcome::PassThrough();
  });
  table->PassThrough({SYS_getppid, SYS_setsid, SYS_getsid, SYS_setpgid,
                      SYS_getpgid, SYS_getpgrp, SYS_getresuid, SYS_getresgid,
                      SYS_get_robust_list});
  table->PassThrough(
      {SYS_getrlimit, SYS_setrlimit, SYS_prlimit64},
      Partial("The limits on stack, open files and core dumps are "
              "fixed. The others are inherited from the host. "
              "`RLIMIT_NPROC` has no effect if root runs Wringer."));
  table->Refuse(
      {SYS_clone3, SYS_pidfd_open, SYS_pidfd_send_signal, SYS_pidfd_getfd},
      kHasOlderAlternativeNote);
  table->Handle({SYS_personality}, Personality,
                Partial("Changing it is unsupported."));
  table->Refuse({SYS_rseq}, "It would expose the host's scheduling.");
  table->MarkUnsupported(
      {SYS_ptrace, SYS_process_vm_readv, SYS_process_vm_writev},
      "It would interfere with the supervisor.");
}

}  // namespace wringer::sim::guest
