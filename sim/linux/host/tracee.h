// One real thread under ptrace: its stops, registers and memory.
//
// The thread is stopped whenever no function of this class runs. A Tracee waits
// only for its own thread, so the process may have other children. After the
// thread has ended, calls have no effect and results are -ESRCH.
#ifndef WR_SIM_LINUX_HOST_TRACEE_H_
#define WR_SIM_LINUX_HOST_TRACEE_H_

#include <signal.h>
#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "sim/linux/cpu/cpu.h"

namespace wringer::sim::guest {

// Bit n - 1 stands for signal n.
using SignalSet = std::uint64_t;
constexpr SignalSet SignalBit(int signal) {
  return SignalSet{1} << (signal - 1);
}

// From /proc/TID/status. Ids are those of the guest's PID namespace.
struct ThreadStatus {
  int thread_id = 0;
  int process_group = 0;
  SignalSet pending = 0;  // for the thread or its process
  SignalSet blocked = 0;
  SignalSet ignored = 0;
  SignalSet caught = 0;
};

// Configures the calling thread for fast tracing. While it exists, the calling
// thread and its new children stay on one CPU, so that a stop is a plain
// context switch. SIGCHLD is blocked, so that a wait can have a timeout.
class TracingScope {
 public:
  TracingScope();
  ~TracingScope();
  TracingScope(const TracingScope&) = delete;
  TracingScope& operator=(const TracingScope&) = delete;

 private:
  cpu_set_t saved_cpu_affinity_{};
  sigset_t saved_signal_mask_{};
  struct sigaction saved_sigchld_action_{};
};

class Tracee {
 public:
  enum class Stop : std::uint8_t {
    kSyscallEntry,  // before a trapped syscall
    kSyscallExit,   // after a syscall
    kSignal,        // before signal() is delivered
    kChildCreated,  // inside a call that has made a thread or process
    kTrap,          // new, or after execve, or interrupted
    kEnded,         // it runs no more code; Reap must follow
    kRunning,       // it has not stopped yet
  };

  // Attaches to a child. All its descendants are traced too, and are killed if
  // the supervisor dies. Returns false and sets errno if that is forbidden.
  static bool Seize(pid_t child);
  // Waits for the first stop of a traced thread.
  explicit Tracee(pid_t thread);

  pid_t id() const { return id_; }
  Stop stop() const { return stop_; }
  bool ended() const { return stop_ == Stop::kEnded; }
  // True if it was killed because it slept in the kernel. No other guest runs
  // meanwhile, so nothing could have woken it.
  bool was_stuck_in_kernel() const { return was_stuck_in_kernel_; }

  // ---- running the guest's code ----
  // Continue and Await return kRunning if there is no stop within about `wait`.
  static constexpr Nanos kWaitStep = 10 * kMillisecond;
  Stop Continue(int signal = 0, Nanos wait = kWaitStep);
  Stop Await(Nanos wait = kWaitStep);
  // Stops a running thread. It may stop for another reason first.
  Stop Interrupt();
  // Executes one instruction. The stop is then kSignal with SIGTRAP.
  Stop Step();
  // Like Continue, but stops with kSyscallExit before any syscall, even one
  // that the filter does not trap. PostponeSyscall must follow such a stop.
  Stop ContinueUntilSyscall();
  // Skips the call, and lets the thread make it again when it is resumed.
  void PostponeSyscall();
  // Sets the hardware breakpoint, or removes it if `address` is 0. It stops the
  // thread with SIGTRAP. Step and ContinueUntilSyscall execute the instruction
  // at which they start, even if it has the breakpoint. Returns false if the
  // CPU cannot do that.
  bool SetBreakpoint(std::uint64_t address);
  // Also watches reads and writes of this aligned 64-bit word, until the next
  // SetBreakpoint. REQUIRES: there is a breakpoint.
  bool SetWatchpoint(std::uint64_t address);
  // True if the last Step has accessed that word.
  bool HitWatchpoint() const;
  int signal() const { return signal_; }
  siginfo_t SignalInfo() const;
  void SetSignalInfo(const siginfo_t& info);

  // ---- syscalls; results are as the kernel returns them ----
  // The trapped call. They are valid from kSyscallEntry until the next
  // Continue.
  long syscall_number() const { return registers_.syscall_number(); }
  Arguments arguments() const { return arguments_; }
  // Changes them for the kernel too. At kSyscallExit, SetSyscallResult or
  // Reenter must follow.
  void SetArguments(const Arguments& arguments);
  // From kSyscallEntry or kChildCreated to kSyscallExit: lets the kernel
  // execute the call.
  std::int64_t RunSyscall();
  // Like RunSyscall, but executes another syscall and then restores the
  // registers.
  std::int64_t RunOtherSyscall(long number, const Arguments& arguments);
  // From kSyscallExit back to kSyscallEntry of the same call. No signal is
  // delivered.
  void ReenterSyscall();
  // At kSyscallEntry, skips the call. At kSyscallExit, replaces its result.
  void SetSyscallResult(std::int64_t result);
  // Runs fork or clone up to kChildCreated, and returns the new thread. If the
  // call fails, the stop is kSyscallExit.
  std::optional<pid_t> RunUntilChild();
  // Runs execve. If that succeeds, the `others` of the process are gone, and
  // id() is that of the process.
  std::int64_t RunExec(const std::vector<Tracee*>& others);
  std::int64_t result() const;
  // Makes the thread execute one more call, using the syscall instruction at
  // `instruction`. Registers and signal mask stay. REQUIRES: not at
  // kSyscallEntry.
  std::int64_t InjectSyscall(std::uint64_t instruction, long number,
                             const Arguments& arguments);
  // The thread that the last injected fork has made.
  pid_t child() const { return child_; }
  // Sets the registers so that this call is the next thing the thread does.
  void PrepareSyscall(std::uint64_t instruction, long number,
                      const Arguments& arguments);

  // Waits until a dying thread is gone, and returns its wait status. The first
  // thread of a process must be reaped last.
  int Reap();

  // ---- state ----
  // As of the last kSyscallEntry, kSignal or kTrap.
  const cpu::Registers& registers() const { return registers_; }
  void SetRegisters(const cpu::Registers& registers);
  void LoadRegisters();
  // The first bytes of the instruction at the pc of registers().
  std::string NextInstruction() const;
  SignalSet SignalMask() const;
  void SetSignalMask(SignalSet mask);
  ThreadStatus Status() const;
  // The signals that are queued for this thread, or else for its process.
  std::vector<siginfo_t> QueuedSignals(bool of_process) const;
  // Real CPU time of the thread, in steps of 10 ms.
  Nanos CpuTime() const;
  std::string ProcPath(Slice name) const;  // "/proc/TID/name"

  // ---- memory; a read at a bad address gives fewer bytes, or zeros ----
  std::string ReadBytes(std::uint64_t address, std::size_t n) const;
  std::string ReadPath(std::uint64_t address) const;
  template <typename T>
  T Read(std::uint64_t address) const {
    T value{};
    ReadInto(address, &value, sizeof value);
    return value;
  }
  // Returns false for a bad address, such as null.
  bool WriteBytes(std::uint64_t address, Slice bytes);
  template <typename T>
  bool Write(std::uint64_t address, const T& value) {
    return WriteBytes(address,
                      {reinterpret_cast<const char*>(&value), sizeof value});
  }
  // Writes even to read-only code.
  void PatchWord(std::uint64_t address, std::uint64_t word);

 private:
  Stop Resume(int request, int signal = 0);
  Stop AwaitStop();
  void SkipBreakpointOnce();
  // True if the thread cannot go on until the hardware breakpoint is removed.
  bool IsHeldByBreakpoint() const;
  // Collects the thread's next stop without blocking. False if there is none.
  bool TryCollectStop();
  void KillIfAsleep();
  // Resumes the thread with `request` until it reaches `wanted`, or ends.
  void RunTo(Stop wanted, int request);
  void ReadInto(std::uint64_t address, void* to, std::size_t n) const;
  // The fields of /proc/TID/stat, from the state on.
  std::vector<std::string> StatFields() const;

  pid_t id_;
  Stop stop_ = Stop::kRunning;
  int signal_ = 0;
  pid_t child_ = 0;
  bool stopped_at_exec_ = false;
  std::optional<int> wait_status_;  // once it is gone
  int polls_asleep_ = 0;
  bool was_stuck_in_kernel_ = false;
  cpu::Registers registers_{};
  Arguments arguments_{};  // the result may replace one in `registers_`
  std::uint64_t breakpoint_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_TRACEE_H_
