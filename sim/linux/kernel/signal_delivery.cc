#include "sim/linux/kernel/signal_delivery.h"

#include <sys/syscall.h>

#include <cstring>

#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {
namespace {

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

bool IsIntervalTimerSignal(int signal) {
  return signal == SIGALRM || signal == SIGVTALRM || signal == SIGPROF;
}

}  // namespace

void NormalizeSignalInfo(siginfo_t* info) {
  if (info->si_signo == SIGCHLD) info->si_utime = info->si_stime = 0;
  // The supervisor sends these with kill, and has no id in the sandbox.
  if (IsIntervalTimerSignal(info->si_signo) && info->si_code == SI_USER &&
      info->si_pid == 0) {
    info->si_code = SI_KERNEL;
    info->si_uid = 0;
  }
}

void RestoreSignalAction(Thread& thread, int signal,
                         const SignalAction& action) {
  std::memcpy(thread.kernel.sandbox().shared_page().scratch, &action,
              sizeof action);
  thread.tracee.InjectSyscall(
      kSyscallInstruction, SYS_rt_sigaction,
      {std::uint64_t(signal), kScratchAddress, 0, sizeof(SignalSet)});
}

cpu::InstructionEmulator::Kind EmulateInstruction(Thread& thread) {
  using Kind = cpu::InstructionEmulator::Kind;
  Tracee& tracee = thread.tracee;
  if (tracee.signal() != SIGSEGV) return Kind::kOther;
  cpu::Registers registers = tracee.registers();
  const Kind kind = cpu::InstructionEmulator::Execute(
      tracee.NextInstruction(),
      [&] { return thread.kernel.clocks().ReadForGuest(); }, &registers);
  if (kind == Kind::kOther) return kind;
  tracee.SetRegisters(registers);
  UndoForcedSignal(thread);
  return kind;
}

int SignalToDeliver(Thread& thread) {
  Tracee& tracee = thread.tracee;
  const int signal = tracee.signal();
  if (StopsProcess(tracee, signal)) {
    thread.kernel.ReportUnsupported(thread.process,
                                    "a signal that stops the process");
    return 0;
  }
  if (signal == SIGCHLD || IsIntervalTimerSignal(signal)) {
    siginfo_t info = tracee.SignalInfo();
    NormalizeSignalInfo(&info);
    tracee.SetSignalInfo(info);
  }
  NoteCrash(thread);
  return signal;
}

}  // namespace wringer::sim::guest
