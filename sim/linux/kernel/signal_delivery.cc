#include "sim/linux/kernel/signal_delivery.h"

#include <sys/syscall.h>

#include <cstring>

#include "absl/strings/match.h"
#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kCyclesPerNanosecond = 3;

// If SIGSEGV was blocked, the kernel has unblocked it and removed its handler.
// A thread that blocks it also blocks others, so the mask shows whether to
// look.
void UndoForcedSignal(Thread& thread) {
  const auto& action = thread.process.segv_action;
  if (!action) return;
  Tracee& tracee = thread.tracee;
  const SignalSet mask = tracee.SignalMask();
  if (mask == 0 || (tracee.Status().caught & SignalBit(SIGSEGV)) != 0) return;
  RestoreSignalAction(thread, SIGSEGV, *action);
  tracee.SetSignalMask(mask | SignalBit(SIGSEGV));
}

bool StopsProcess(const Tracee& tracee, int signal) {
  if (signal == SIGSTOP) return true;
  if (signal != SIGTSTP && signal != SIGTTIN && signal != SIGTTOU) return false;
  const ThreadStatus status = tracee.Status();
  return ((status.caught | status.ignored) & SignalBit(signal)) == 0;
}

bool IsOfIntervalTimer(int signal) {
  return signal == SIGALRM || signal == SIGVTALRM || signal == SIGPROF;
}

}  // namespace

void NormalizeSignalInfo(siginfo_t* info) {
  if (info->si_signo == SIGCHLD) info->si_utime = info->si_stime = 0;
  // The supervisor sends these with kill, and has no id in the sandbox.
  if (IsOfIntervalTimer(info->si_signo) && info->si_code == SI_USER &&
      info->si_pid == 0) {
    info->si_code = SI_KERNEL;
    info->si_uid = 0;
  }
}

void RestoreSignalAction(Thread& thread, int signal,
                         const SignalAction& action) {
  std::memcpy(thread.kernel.sandbox().page().scratch, &action, sizeof action);
  thread.tracee.Inject(
      kSyscallInstruction, SYS_rt_sigaction,
      {std::uint64_t(signal), kScratchAddress, 0, sizeof(SignalSet)});
}

bool EmulateTimeStampCounter(Thread& thread) {
  Tracee& tracee = thread.tracee;
  if (tracee.signal() != SIGSEGV) return false;
  user_regs_struct registers = tracee.registers();
  const std::string code = tracee.ReadBytes(registers.rip, 3);
  const bool with_cpu = code == "\x0f\x01\xf9";
  if (!with_cpu && !absl::StartsWith(code, "\x0f\x31")) return false;
  const std::uint64_t cycles =
      kCyclesPerNanosecond *
      std::uint64_t(thread.kernel.clocks().ReadForGuest());
  registers.rax = cycles & 0xffff'ffff;
  registers.rdx = cycles >> 32;
  if (with_cpu) registers.rcx = 0;
  registers.rip += with_cpu ? 3 : 2;
  tracee.SetRegisters(registers);
  UndoForcedSignal(thread);
  return true;
}

int SignalToDeliver(Thread& thread) {
  Tracee& tracee = thread.tracee;
  const int signal = tracee.signal();
  if (StopsProcess(tracee, signal)) {
    thread.kernel.Report(thread.process, "a signal that stops the process");
    return 0;
  }
  if (signal == SIGCHLD || IsOfIntervalTimer(signal)) {
    siginfo_t info = tracee.SignalInfo();
    NormalizeSignalInfo(&info);
    tracee.SetSignalInfo(info);
  }
  NoteCrash(thread);
  return signal;
}

}  // namespace wringer::sim::guest
