// Syscalls that send signals or wait for them. The signals are real, but a
// thread at a seccomp stop notices none, so the supervisor must wake it.
#include <sys/signalfd.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "sim/linux/kernel/signal_delivery.h"
#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

// The arguments of rt_sigtimedwait, in SharedPage::scratch.
struct SignalWait {
  SignalSet wanted;
  timespec timeout;
  siginfo_t info;
};
static_assert(sizeof(SignalWait) <= sizeof(SharedPage::scratch));

// Takes a pending signal of `wanted` from the thread. Returns its number, or
// -EAGAIN.
std::int64_t TakeSignal(Thread& thread, SignalSet wanted, siginfo_t* info) {
  char* scratch = thread.kernel.sandbox().shared_page().scratch;
  SignalWait wait{};
  wait.wanted = wanted;
  std::memcpy(scratch, &wait, sizeof wait);
  const std::int64_t result = thread.tracee.RunOtherSyscall(
      SYS_rt_sigtimedwait,
      {kScratchAddress, kScratchAddress + offsetof(SignalWait, info),
       kScratchAddress + offsetof(SignalWait, timeout), sizeof wanted});
  std::memcpy(info, scratch + offsetof(SignalWait, info), sizeof *info);
  NormalizeSignalInfo(info);
  return result;
}

bool IsPending(const Thread& thread, SignalSet signals) {
  return (thread.tracee.Status().pending & signals) != 0;
}

// A real signalfd is ready only in the eyes of its own process, so the
// supervisor could not poll it.
class SignalFile final : public VirtualFile {
 public:
  void Watch(Thread& thread, const OpenFile& file, SignalSet signals) {
    kernel_ = &thread.kernel;
    owner_ = thread.process.id;
    signals_ = signals;
    MakeUnwritable(file);
    MakeUnreadable(file);
    OnSignal(thread.process);
  }

  Outcome Read(Thread& thread, OpenFile& file,
               const IoTransfer& into) override {
    if (into.size < sizeof(signalfd_siginfo)) return -EINVAL;
    owner_ = thread.process.id;
    MakeUnreadable(file);
    if (!IsPending(thread, signals_)) return file.Wait(thread, POLLIN);
    siginfo_t info;
    if (const auto n = TakeSignal(thread, signals_, &info); n < 0) return n;
    OnSignal(thread.process);
    signalfd_siginfo record{};
    record.ssi_signo = std::uint32_t(info.si_signo);
    record.ssi_code = info.si_code;
    record.ssi_pid = std::uint32_t(info.si_pid);
    record.ssi_uid = info.si_uid;
    record.ssi_status = record.ssi_int = info.si_status;
    into.Scatter(thread, 0,
                 {reinterpret_cast<const char*>(&record), sizeof record});
    return std::int64_t{sizeof record};
  }

  void OnSignal(const Process& process) override {
    if (process.id != owner_ && IsOwnerAlive()) return;
    for (const auto& thread : process.threads) {
      if (IsPending(*thread, signals_)) return MakeReadable();
    }
  }

 private:
  bool IsOwnerAlive() const {
    return std::any_of(
        kernel_->processes().begin(), kernel_->processes().end(),
        [this](const auto& process) { return process->id == owner_; });
  }

  const Kernel* kernel_ = nullptr;
  int owner_ = 0;  // the process that has used it last
  SignalSet signals_ = 0;
};

Outcome Signalfd(Thread& thread) {
  const auto signals = thread.tracee.Read<SignalSet>(thread.arg(1));
  std::int64_t number = thread.int_arg(0);
  if (number == -1) {
    const int flags =
        thread.call.number == SYS_signalfd4 ? thread.int_arg(3) : 0;
    number = thread.kernel.virtual_files().Open(
        thread, std::make_unique<SignalFile>(), flags);
    if (number < 0) return number;
  }
  const OpenFile file(thread, int(number));
  if (file.As<SignalFile>() == nullptr) return -EINVAL;
  file.As<SignalFile>()->Watch(thread, file, signals);
  return number;
}

Outcome RtSigtimedwait(Thread& thread) {
  const auto wanted = thread.tracee.Read<SignalSet>(thread.arg(0));
  if (IsPending(thread, wanted)) {
    siginfo_t info;
    const std::int64_t result = TakeSignal(thread, wanted, &info);
    thread.tracee.Write(thread.arg(1), info);
    return result;
  }
  if (thread.arg(2) != 0) {
    thread.SetTimeout(ToNanos(thread.tracee.Read<timespec>(thread.arg(2))));
  }
  if (thread.DeadlineExpired()) return -EAGAIN;
  if (thread.HasSignal()) return -EINTR;
  thread.call.awaited_event = WakeEvent::kSignal;
  return Outcome::Block();
}

Outcome RtSigsuspend(Thread& thread) {
  if (thread.call.number == SYS_rt_sigsuspend) {
    thread.call.signal_mask_address = thread.arg(0);
  }
  return thread.HasSignal() ? thread.Interrupt(false) : Outcome::Block();
}

// The processes that kill(who) reaches. The caller's own comes last.
std::vector<Process*> TargetsOf(const Thread& thread, int who) {
  const int group = who == 0 ? thread.tracee.Status().process_group : -who;
  std::vector<Process*> targets;
  for (const auto& process : thread.kernel.processes()) {
    const auto has_id = [who](const auto& one) { return one->id == who; };
    const auto& threads = process->threads;
    if (who > 0     ? std::any_of(threads.begin(), threads.end(), has_id)
        : who == -1 ? process.get() != &thread.process
                    : threads.front()->tracee.Status().process_group == group) {
      targets.push_back(process.get());
    }
  }
  std::stable_partition(targets.begin(), targets.end(),
                        [&](Process* one) { return one != &thread.process; });
  return targets;
}

Outcome Kill(Thread& thread) {
  const long number = thread.call.number;
  const bool names_both =
      number == SYS_tgkill || number == SYS_rt_tgsigqueueinfo;
  const int who = thread.int_arg(names_both ? 1 : 0);
  const int signal = thread.int_arg(names_both ? 2 : 1);
  if (who <= 0 && number != SYS_kill) return -EINVAL;
  const std::vector<Process*> targets = TargetsOf(thread, who);
  if (signal == SIGKILL && !targets.empty()) {
    // One after the other, because real deaths would happen in any order.
    for (Process* target : targets) thread.kernel.Signal(*target, SIGKILL);
    return 0;
  }
  const std::int64_t result = thread.tracee.RunSyscall();
  if (result != 0 || signal == 0) return result;
  const bool to_thread = names_both || number == SYS_tkill;
  for (Process* target : targets) {
    thread.kernel.NoteSignal(*target, to_thread ? who : 0);
  }
  return 0;
}

// EmulateInstruction may have to restore this action.
Outcome RtSigaction(Thread& thread) {
  if (thread.arg(1) == 0) return Outcome::PassThrough();
  const auto action = thread.tracee.Read<SignalAction>(thread.arg(1));
  const bool stays = action.handler > SignalAction::kIgnore &&
                     (action.flags & SA_RESETHAND) == 0;
  thread.process.segv_action = stays ? std::optional(action) : std::nullopt;
  return Outcome::PassThrough();
}

}  // namespace

void AddSignalSyscalls(SyscallTable* table) {
  table->Handle({SYS_kill, SYS_tkill, SYS_tgkill, SYS_rt_sigqueueinfo,
                 SYS_rt_tgsigqueueinfo},
                Kill, Partial("Signals that stop a process are unsupported."));
  table->Handle({SYS_pause, SYS_rt_sigsuspend}, RtSigsuspend);
  table->Handle({SYS_rt_sigtimedwait}, RtSigtimedwait);
  table->Handle({SYS_signalfd, SYS_signalfd4}, Signalfd);
  table->HandleIf(SYS_rt_sigaction, {{0, ~0u, SIGSEGV}}, RtSigaction);
  table->StopIf(SYS_rt_sigaction,
                {0, ~0u, SIGTRAP});  // for RecordSigtrapAction
  table->LeaveUntrapped(
      {SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_sigaltstack});
  table->PassThrough({SYS_rt_sigpending});
}

}  // namespace wringer::sim::guest
