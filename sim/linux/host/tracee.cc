#include "sim/linux/host/tracee.h"

#include <linux/limits.h>
#include <sched.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

// A thread that waits for the CPU or for a disk of the host is not asleep, so a
// busy machine does not reach this count.
constexpr int kPollsUntilStuck = 300;

template <typename Address = long, typename Data = long>
long Ptrace(int request, pid_t thread, Address address = 0, Data data = 0) {
  return ::syscall(SYS_ptrace, request, thread, address, data);
}

sigset_t SigchldSet() {
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, SIGCHLD);
  return set;
}

// Returns false if no child has changed its state within `wait`.
bool SleepUntilChildChanges(Nanos wait) {
  const sigset_t set = SigchldSet();
  const timespec step{0, wait};
  return ::sigtimedwait(&set, nullptr, &step) > 0;
}

// The last number in the line of `status` that begins with `name`.
std::uint64_t StatusField(const std::string& status, const char* name,
                          int base) {
  const std::size_t line = status.find(name);
  if (line == std::string::npos) return 0;
  const std::size_t tab = status.rfind('\t', status.find('\n', line + 1));
  return std::strtoull(status.c_str() + tab + 1, nullptr, base);
}

}  // namespace

TracingScope::TracingScope() {
  ::sched_getaffinity(0, sizeof saved_cpu_affinity_, &saved_cpu_affinity_);
  cpu_set_t one{};
  CPU_SET(std::size_t(::sched_getcpu()), &one);
  ::sched_setaffinity(0, sizeof one, &one);
  const sigset_t set = SigchldSet();
  ::sigprocmask(SIG_BLOCK, &set, &saved_signal_mask_);
  // With SIG_IGN or SA_NOCLDSTOP, a stop would send no signal.
  const struct sigaction by_default{};
  ::sigaction(SIGCHLD, &by_default, &saved_sigchld_action_);
}

TracingScope::~TracingScope() {
  ::sigaction(SIGCHLD, &saved_sigchld_action_, nullptr);
  ::sigprocmask(SIG_SETMASK, &saved_signal_mask_, nullptr);
  ::sched_setaffinity(0, sizeof saved_cpu_affinity_, &saved_cpu_affinity_);
}

// -------------------------------------------------------------------- stops

bool Tracee::Seize(pid_t child) {
  constexpr long kOptions = PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD |
                            PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
                            PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC |
                            PTRACE_O_TRACEEXIT | PTRACE_O_EXITKILL;
  return Ptrace(PTRACE_SEIZE, child, 0L, kOptions) == 0;
}

Tracee::Tracee(pid_t thread) : id_(thread) { AwaitStop(); }

bool Tracee::TryCollectStop() {
  int status = 0;
  if (::waitpid(id_, &status, __WALL | WNOHANG) <= 0) return false;
  polls_asleep_ = 0;
  if (!WIFSTOPPED(status)) {
    wait_status_ = status;
    stop_ = Stop::kEnded;
    return true;
  }
  const int event = status >> 16;
  signal_ = WSTOPSIG(status);
  stopped_at_exec_ = event == PTRACE_EVENT_EXEC;
  if (event == 0) {
    stop_ = signal_ == (SIGTRAP | 0x80) ? Stop::kSyscallExit : Stop::kSignal;
  } else if (event == PTRACE_EVENT_SECCOMP) {
    stop_ = Stop::kSyscallEntry;
  } else if (event == PTRACE_EVENT_EXIT) {
    stop_ = Stop::kEnded;
  } else if (event == PTRACE_EVENT_STOP || stopped_at_exec_) {
    stop_ = Stop::kTrap;
  } else {
    unsigned long child = 0;
    Ptrace(PTRACE_GETEVENTMSG, id_, 0L, &child);
    child_ = pid_t(child);
    stop_ = Stop::kChildCreated;
  }
  if (stop_ != Stop::kSyscallExit && stop_ != Stop::kChildCreated)
    LoadRegisters();
  if (stop_ == Stop::kSyscallEntry) arguments_ = registers_.arguments();
  return true;
}

void Tracee::KillIfAsleep() {
  const std::vector<std::string> fields = StatFields();
  polls_asleep_ = !fields.empty() && fields[0] == "S" ? polls_asleep_ + 1 : 0;
  if (polls_asleep_ < kPollsUntilStuck) return;
  was_stuck_in_kernel_ = true;
  ::kill(id_, SIGKILL);
}

Tracee::Stop Tracee::Await(Nanos wait) {
  while (stop_ == Stop::kRunning && !TryCollectStop()) {
    if (SleepUntilChildChanges(wait)) continue;
    KillIfAsleep();
    break;
  }
  return stop_;
}

Tracee::Stop Tracee::AwaitStop() {
  while (Await() == Stop::kRunning) {
  }
  return stop_;
}

Tracee::Stop Tracee::Resume(int request, int signal) {
  if (ended()) return stop_;
  Ptrace(request, id_, 0L, long{signal});
  return stop_ = Stop::kRunning;
}

void Tracee::RunTo(Stop wanted, int request) {
  Resume(request);
  while (AwaitStop() != wanted && !ended()) {
    // No other signal is expected here, so this one is a fault of an injected
    // instruction, and would come again for ever.
    const bool fault = stop_ == Stop::kSignal && signal_ != SIGSTOP;
    Resume(request, fault ? signal_ : 0);
  }
}

Tracee::Stop Tracee::Continue(int signal, Nanos wait) {
  Resume(PTRACE_CONT, signal);
  return Await(wait);
}

Tracee::Stop Tracee::Interrupt() {
  Ptrace(PTRACE_INTERRUPT, id_);
  if (AwaitStop() != Stop::kSyscallEntry) return stop_;
  // The request may still be pending, and would then interrupt the call.
  RunOtherSyscall(SYS_getpid, {});
  ReenterSyscall();
  return stop_;
}

void Tracee::SkipBreakpointOnce() {
  if (registers_.SkipHardwareBreakpoint()) registers_.Store(id_);
}

bool Tracee::IsHeldByBreakpoint() const {
  return !cpu::kCanSkipBreakpoint && registers_.pc() == breakpoint_;
}

Tracee::Stop Tracee::Step() {
  const bool is_held = IsHeldByBreakpoint();
  if (is_held) cpu::SetHardwareBreakpoint(id_, 0);
  SkipBreakpointOnce();
  Resume(PTRACE_SINGLESTEP);
  AwaitStop();
  if (is_held) cpu::SetHardwareBreakpoint(id_, breakpoint_);
  return stop_;
}

Tracee::Stop Tracee::ContinueUntilSyscall() {
  if (IsHeldByBreakpoint() && (Step() != Stop::kSignal || signal_ != SIGTRAP ||
                               SignalInfo().si_code != TRAP_TRACE)) {
    return stop_;
  }
  SkipBreakpointOnce();
  Resume(PTRACE_SYSCALL);
  return Await();
}

void Tracee::PostponeSyscall() {
  LoadRegisters();
  arguments_ = registers_.arguments();
  RunOtherSyscall(SYS_getpid, {});
  PrepareSyscall(registers_.pc() - sizeof cpu::kSyscall, syscall_number(),
                 arguments());
}

bool Tracee::SetBreakpoint(std::uint64_t address) {
  if (!cpu::kCanSkipBreakpoint && address != 0 &&
      !cpu::CanSingleStep(ReadBytes(address, cpu::kMaxDecodedBytes))) {
    return false;
  }
  breakpoint_ = address;
  return cpu::SetHardwareBreakpoint(id_, address);
}

bool Tracee::SetWatchpoint(std::uint64_t address) {
  return cpu::SetWatchpoint(id_, address);
}

bool Tracee::HitWatchpoint() const { return cpu::HitWatchpoint(id_); }

siginfo_t Tracee::SignalInfo() const {
  siginfo_t info{};
  Ptrace(PTRACE_GETSIGINFO, id_, 0L, &info);
  return info;
}

void Tracee::SetSignalInfo(const siginfo_t& info) {
  Ptrace(PTRACE_SETSIGINFO, id_, 0L, &info);
}

int Tracee::Reap() {
  while (!wait_status_) {
    Ptrace(PTRACE_CONT, id_);
    int status = 0;
    if (::waitpid(id_, &status, __WALL) < 0) {
      if (errno != EINTR) wait_status_ = SIGKILL;
    } else if (!WIFSTOPPED(status)) {
      wait_status_ = status;
    }
  }
  stop_ = Stop::kEnded;
  return *wait_status_;
}

// ------------------------------------------------------------- syscalls

std::int64_t Tracee::result() const {
  std::int64_t value = -ESRCH;
  if (!ended()) cpu::ReadResult(id_, &value);
  return value;
}

void Tracee::SetArguments(const Arguments& arguments) {
  arguments_ = arguments;
  LoadRegisters();
  registers_.SetArguments(arguments);
  registers_.Store(id_);
}

std::int64_t Tracee::RunSyscall() {
  RunTo(Stop::kSyscallExit, PTRACE_SYSCALL);
  return result();
}

std::int64_t Tracee::RunOtherSyscall(long number, const Arguments& arguments) {
  cpu::Registers own = registers_;
  const Arguments own_arguments = arguments_;
  cpu::Registers other = own;
  other.SetSyscall(number);
  other.SetArguments(arguments);
  SetRegisters(other);
  const std::int64_t value = RunSyscall();
  own.SetResult(value);
  arguments_ = own_arguments;
  SetRegisters(own);
  return value;
}

void Tracee::ReenterSyscall() {
  const SignalSet mask = SignalMask();
  SetSignalMask(~SignalSet{0});
  PrepareSyscall(registers_.pc() - sizeof cpu::kSyscall, syscall_number(),
                 arguments());
  RunTo(Stop::kSyscallEntry, PTRACE_CONT);
  SetSignalMask(mask);
}

void Tracee::SetSyscallResult(std::int64_t result) {
  if (stop_ == Stop::kSyscallEntry) {
    cpu::Registers skipped = registers_;
    skipped.SetSyscall(-1);
    skipped.SetResult(result);
    skipped.Store(id_);
  } else if (stop_ == Stop::kSyscallExit) {
    cpu::WriteResult(id_, result);
  }
}

std::optional<pid_t> Tracee::RunUntilChild() {
  Resume(PTRACE_SYSCALL);
  if (AwaitStop() != Stop::kChildCreated) return std::nullopt;
  return child_;
}

// The kernel kills the other threads, and waits until we have reaped them. It
// then reports the new program under the id of the process.
std::int64_t Tracee::RunExec(const std::vector<Tracee*>& others) {
  Resume(PTRACE_SYSCALL);
  while (!ended() && !TryCollectStop()) {
    for (Tracee* other : others) {
      if (other->wait_status_ || !other->TryCollectStop()) continue;
      if (other->stopped_at_exec_) {
        id_ = other->id_;
        return RunSyscall();
      }
      if (!other->wait_status_) Ptrace(PTRACE_CONT, other->id_);
    }
    SleepUntilChildChanges(kWaitStep);
  }
  return stop_ == Stop::kSyscallExit ? result() : RunSyscall();
}

void Tracee::PrepareSyscall(std::uint64_t instruction, long number,
                            const Arguments& arguments) {
  cpu::Registers prepared = registers_;
  prepared.PrepareSyscall(instruction, number, arguments);
  SetRegisters(prepared);
}

std::int64_t Tracee::InjectSyscall(std::uint64_t instruction, long number,
                                   const Arguments& arguments) {
  LoadRegisters();
  const cpu::Registers own = registers_;
  const Arguments own_arguments = arguments_;
  const SignalSet mask = SignalMask();
  SetSignalMask(~SignalSet{0});
  PrepareSyscall(instruction, number, arguments);
  // PTRACE_SYSCALL stops before the call in the same way as after it.
  RunTo(Stop::kSyscallExit, PTRACE_SYSCALL);
  const std::int64_t value = RunSyscall();
  SetRegisters(own);
  arguments_ = own_arguments;
  SetSignalMask(mask);
  return value;
}

// -------------------------------------------------------------------- state

void Tracee::LoadRegisters() { registers_.Load(id_); }

void Tracee::SetRegisters(const cpu::Registers& registers) {
  registers_ = registers;
  registers_.Store(id_);
}

std::string Tracee::NextInstruction() const {
  return ReadBytes(registers_.pc(), cpu::kMaxDecodedBytes);
}

SignalSet Tracee::SignalMask() const {
  SignalSet mask = 0;
  Ptrace(PTRACE_GETSIGMASK, id_, sizeof mask, &mask);
  return mask;
}

void Tracee::SetSignalMask(SignalSet mask) {
  Ptrace(PTRACE_SETSIGMASK, id_, sizeof mask, &mask);
}

std::string Tracee::ProcPath(Slice name) const {
  return absl::StrCat("/proc/", id_, "/", name);
}

ThreadStatus Tracee::Status() const {
  const std::string text = ReadText(ProcPath("status"));
  return {.thread_id = int(StatusField(text, "\nNSpid:", 10)),
          .process_group = int(StatusField(text, "\nNSpgid:", 10)),
          .pending = StatusField(text, "\nSigPnd:", 16) |
                     StatusField(text, "\nShdPnd:", 16),
          .blocked = StatusField(text, "\nSigBlk:", 16),
          .ignored = StatusField(text, "\nSigIgn:", 16),
          .caught = StatusField(text, "\nSigCgt:", 16)};
}

std::vector<siginfo_t> Tracee::QueuedSignals(bool of_process) const {
  __ptrace_peeksiginfo_args next{
      0, of_process ? std::uint32_t{PTRACE_PEEKSIGINFO_SHARED} : 0, 1};
  std::vector<siginfo_t> queued;
  for (siginfo_t info; Ptrace(PTRACE_PEEKSIGINFO, id_, &next, &info) == 1;
       ++next.off) {
    queued.push_back(info);
  }
  return queued;
}

std::vector<std::string> Tracee::StatFields() const {
  const std::string text =
      ReadText(ProcPath(absl::StrCat("task/", id_, "/stat")));
  return absl::StrSplit(Slice(text).substr(text.rfind(')') + 1), ' ',
                        absl::SkipEmpty());
}

Nanos Tracee::CpuTime() const {
  constexpr std::size_t kUserTime = 11;
  const std::vector<std::string> fields = StatFields();
  if (fields.size() <= kUserTime) return 0;
  return std::strtol(fields[kUserTime].c_str(), nullptr, 10) * kSecond /
         ::sysconf(_SC_CLK_TCK);
}

// ------------------------------------------------------------------- memory

void Tracee::ReadInto(std::uint64_t address, void* to, std::size_t n) const {
  ReadMemory(id_, address, to, n);
}

std::string Tracee::ReadBytes(std::uint64_t address, std::size_t n) const {
  std::string bytes(n, '\0');
  bytes.resize(ReadMemory(id_, address, bytes.data(), n));
  return bytes;
}

std::string Tracee::ReadPath(std::uint64_t address) const {
  std::string path = ReadBytes(address, 256);
  if (!path.contains('\0')) path = ReadBytes(address, PATH_MAX);
  return path.substr(0, path.find('\0'));
}

bool Tracee::WriteBytes(std::uint64_t address, Slice bytes) {
  if (address == 0) return bytes.empty();
  const iovec here{const_cast<char*>(bytes.data()), bytes.size()};
  const iovec there{reinterpret_cast<void*>(address), bytes.size()};
  return ::process_vm_writev(id_, &here, 1, &there, 1, 0) ==
         ssize_t(bytes.size());
}

void Tracee::PatchWord(std::uint64_t address, std::uint64_t word) {
  Ptrace(PTRACE_POKETEXT, id_, address, word);
}

}  // namespace wringer::sim::guest
