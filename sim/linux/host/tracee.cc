#include "sim/linux/host/tracee.h"

#include <elf.h>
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
constexpr int kLooksUntilStuck = 300;
constexpr std::uint64_t kSyscallBytes = 2;
constexpr std::uint64_t kNoCall = ~std::uint64_t{0};
constexpr std::size_t kResultRegister = offsetof(user_regs_struct, rax);

template <typename Address = long, typename Data = long>
long Ptrace(int request, pid_t thread, Address address = 0, Data data = 0) {
  return ::syscall(SYS_ptrace, request, thread, address, data);
}

std::size_t DebugRegisterOffset(std::size_t number) {
  return offsetof(struct user, u_debugreg) + 8 * number;
}

bool SetDebugRegister(pid_t thread, std::size_t number, std::uint64_t value) {
  return Ptrace(PTRACE_POKEUSER, thread, DebugRegisterOffset(number), value) ==
         0;
}

sigset_t ChildSignal() {
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, SIGCHLD);
  return set;
}

// Returns false if no child has changed its state within `wait`.
bool SleepUntilChildChanges(Nanos wait) {
  const sigset_t set = ChildSignal();
  const timespec step{0, wait};
  return ::sigtimedwait(&set, nullptr, &step) > 0;
}

void SetArguments(const Arguments& arguments, user_regs_struct* registers) {
  registers->rdi = arguments[0];
  registers->rsi = arguments[1];
  registers->rdx = arguments[2];
  registers->r10 = arguments[3];
  registers->r8 = arguments[4];
  registers->r9 = arguments[5];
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
  ::sched_getaffinity(0, sizeof cpus_, &cpus_);
  cpu_set_t one{};
  CPU_SET(std::size_t(::sched_getcpu()), &one);
  ::sched_setaffinity(0, sizeof one, &one);
  const sigset_t set = ChildSignal();
  ::sigprocmask(SIG_BLOCK, &set, &signals_);
  // With SIG_IGN or SA_NOCLDSTOP, a stop would send no signal.
  const struct sigaction by_default{};
  ::sigaction(SIGCHLD, &by_default, &on_child_);
}

TracingScope::~TracingScope() {
  ::sigaction(SIGCHLD, &on_child_, nullptr);
  ::sigprocmask(SIG_SETMASK, &signals_, nullptr);
  ::sched_setaffinity(0, sizeof cpus_, &cpus_);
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

bool Tracee::Collect() {
  int status = 0;
  if (::waitpid(id_, &status, __WALL | WNOHANG) <= 0) return false;
  looks_asleep_ = 0;
  if (!WIFSTOPPED(status)) {
    wait_status_ = status;
    stop_ = Stop::kEnded;
    return true;
  }
  const int event = status >> 16;
  signal_ = WSTOPSIG(status);
  executed_ = event == PTRACE_EVENT_EXEC;
  if (event == 0) {
    stop_ = signal_ == (SIGTRAP | 0x80) ? Stop::kExit : Stop::kSignal;
  } else if (event == PTRACE_EVENT_SECCOMP) {
    stop_ = Stop::kEntry;
  } else if (event == PTRACE_EVENT_EXIT) {
    stop_ = Stop::kEnded;
  } else if (event == PTRACE_EVENT_STOP || executed_) {
    stop_ = Stop::kTrap;
  } else {
    unsigned long child = 0;
    Ptrace(PTRACE_GETEVENTMSG, id_, 0L, &child);
    child_ = pid_t(child);
    stop_ = Stop::kChild;
  }
  if (stop_ != Stop::kExit && stop_ != Stop::kChild) LoadRegisters();
  return true;
}

void Tracee::KillIfAsleep() {
  const std::vector<std::string> fields = StatFields();
  looks_asleep_ = !fields.empty() && fields[0] == "S" ? looks_asleep_ + 1 : 0;
  if (looks_asleep_ < kLooksUntilStuck) return;
  was_stuck_ = true;
  ::kill(id_, SIGKILL);
}

Tracee::Stop Tracee::Await(Nanos wait) {
  while (stop_ == Stop::kRunning && !Collect()) {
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
  if (AwaitStop() != Stop::kEntry) return stop_;
  // The request may still be pending, and would then interrupt the call.
  RunAs(SYS_getpid, {});
  Reenter();
  return stop_;
}

void Tracee::PassBreakpoint() {
  constexpr std::uint64_t kResumeFlag = 1 << 16;
  if ((registers_.eflags & kResumeFlag) != 0) return;
  registers_.eflags |= kResumeFlag;
  SetRegisters(registers_);
}

Tracee::Stop Tracee::Step() {
  PassBreakpoint();
  Resume(PTRACE_SINGLESTEP);
  return AwaitStop();
}

Tracee::Stop Tracee::ContinueWithoutCalls() {
  PassBreakpoint();
  Resume(PTRACE_SYSCALL);
  return Await();
}

void Tracee::PostponeCall() {
  LoadRegisters();
  RunAs(SYS_getpid, {});
  Prepare(registers_.rip - kSyscallBytes, call(), arguments());
}

// Debug register 0 has the breakpoint, and 1 the watchpoint. Register 7 enables
// them, and register 6 says which was hit.
bool Tracee::SetBreakpoint(std::uint64_t address) {
  if (address == 0) return SetDebugRegister(id_, 7, 0);
  return SetDebugRegister(id_, 0, address) && SetDebugRegister(id_, 7, 1);
}

bool Tracee::SetWatchpoint(std::uint64_t address) {
  constexpr std::uint64_t kBothWithAccessesOf8Bytes = 0b1011 << 20 | 0b101;
  return SetDebugRegister(id_, 1, address) &&
         SetDebugRegister(id_, 7, kBothWithAccessesOf8Bytes);
}

bool Tracee::HitWatchpoint() const {
  std::uint64_t status = 0;
  Ptrace(PTRACE_PEEKUSER, id_, DebugRegisterOffset(6), &status);
  return (status & 0b10) != 0;
}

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

Arguments Tracee::arguments() const {
  const user_regs_struct& r = registers_;
  return {r.rdi, r.rsi, r.rdx, r.r10, r.r8, r.r9};
}

std::int64_t Tracee::result() const {
  std::int64_t value = -ESRCH;
  if (!ended()) Ptrace(PTRACE_PEEKUSER, id_, kResultRegister, &value);
  return value;
}

std::int64_t Tracee::Run() {
  RunTo(Stop::kExit, PTRACE_SYSCALL);
  return result();
}

std::int64_t Tracee::RunAs(long number, const Arguments& arguments) {
  user_regs_struct own = registers_;
  user_regs_struct other = own;
  other.orig_rax = std::uint64_t(number);
  SetArguments(arguments, &other);
  SetRegisters(other);
  const std::int64_t value = Run();
  own.rax = std::uint64_t(value);
  SetRegisters(own);
  return value;
}

void Tracee::Reenter() {
  const SignalSet mask = SignalMask();
  SetSignalMask(~SignalSet{0});
  Prepare(registers_.rip - kSyscallBytes, call(), arguments());
  RunTo(Stop::kEntry, PTRACE_CONT);
  SetSignalMask(mask);
}

void Tracee::Return(std::int64_t result) {
  if (stop_ == Stop::kEntry) {
    user_regs_struct skipped = registers_;
    skipped.orig_rax = kNoCall;
    skipped.rax = std::uint64_t(result);
    Ptrace(PTRACE_SETREGS, id_, 0L, &skipped);
  } else if (stop_ == Stop::kExit) {
    Ptrace(PTRACE_POKEUSER, id_, kResultRegister, result);
  }
}

std::optional<pid_t> Tracee::RunUntilChild() {
  Resume(PTRACE_SYSCALL);
  if (AwaitStop() != Stop::kChild) return std::nullopt;
  return child_;
}

// The kernel kills the other threads, and waits until we have reaped them. It
// then reports the new program under the id of the process.
std::int64_t Tracee::RunExec(const std::vector<Tracee*>& others) {
  Resume(PTRACE_SYSCALL);
  while (!ended() && !Collect()) {
    for (Tracee* other : others) {
      if (other->wait_status_ || !other->Collect()) continue;
      if (other->executed_) {
        id_ = other->id_;
        return Run();
      }
      if (!other->wait_status_) Ptrace(PTRACE_CONT, other->id_);
    }
    SleepUntilChildChanges(kWaitStep);
  }
  return stop_ == Stop::kExit ? result() : Run();
}

void Tracee::Prepare(std::uint64_t instruction, long number,
                     const Arguments& arguments) {
  user_regs_struct prepared = registers_;
  prepared.rip = instruction;
  prepared.rax = std::uint64_t(number);
  prepared.orig_rax = kNoCall;
  SetArguments(arguments, &prepared);
  SetRegisters(prepared);
}

std::int64_t Tracee::Inject(std::uint64_t instruction, long number,
                            const Arguments& arguments) {
  LoadRegisters();
  const user_regs_struct own = registers_;
  const SignalSet mask = SignalMask();
  SetSignalMask(~SignalSet{0});
  Prepare(instruction, number, arguments);
  // PTRACE_SYSCALL stops before the call in the same way as after it.
  RunTo(Stop::kExit, PTRACE_SYSCALL);
  const std::int64_t value = Run();
  SetRegisters(own);
  SetSignalMask(mask);
  return value;
}

// -------------------------------------------------------------------- state

void Tracee::LoadRegisters() { Ptrace(PTRACE_GETREGS, id_, 0L, &registers_); }

void Tracee::SetRegisters(const user_regs_struct& registers) {
  registers_ = registers;
  Ptrace(PTRACE_SETREGS, id_, 0L, &registers_);
}

std::string Tracee::VectorRegisters() const {
  std::string area(16 << 10, '\0');  // the layout of XSAVE
  iovec buffer{area.data(), area.size()};
  if (Ptrace(PTRACE_GETREGSET, id_, long{NT_X86_XSTATE}, &buffer) != 0) {
    Ptrace(PTRACE_GETREGSET, id_, long{NT_PRFPREG}, &buffer);
  }
  // Context switches change the address of the last x87 instruction, and the
  // header that says which parts are in use.
  std::fill(area.begin() + 6, area.begin() + 24, '\0');
  std::fill(area.begin() + 416, area.begin() + 576, '\0');
  area.resize(buffer.iov_len);
  return area;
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
  if (path.find('\0') == std::string::npos) path = ReadBytes(address, PATH_MAX);
  return path.substr(0, path.find('\0'));
}

bool Tracee::WriteBytes(std::uint64_t address, Slice bytes) {
  if (address == 0) return bytes.empty();
  const iovec here{const_cast<char*>(bytes.data()), bytes.size()};
  const iovec there{reinterpret_cast<void*>(address), bytes.size()};
  return ::process_vm_writev(id_, &here, 1, &there, 1, 0) ==
         ssize_t(bytes.size());
}

void Tracee::Patch(std::uint64_t address, std::uint64_t word) {
  Ptrace(PTRACE_POKETEXT, id_, address, word);
}

}  // namespace wringer::sim::guest
