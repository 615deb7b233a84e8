#include "sim/linux/tracer/tracer.h"

#include <elf.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <map>
#include <optional>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/ack_backdater.h"
#include "sim/linux/tracer/directory_mirror.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/sandbox.h"
#include "sim/linux/tracer/stack_reader.h"
#include "sim/linux/tracer/syscall_failures.h"
#include "sim/linux/tracer/syscall_filter.h"
#include "sim/linux/tracer/syscall_reader.h"

namespace wringer::sim {
namespace {

// Characters of a command line.
constexpr std::size_t kMaxCommandLineBytes = 120;
// Unwinding is slow. So of the calls that change no name, such as writes, only
// this many get a source line.
constexpr std::size_t kMaxDataSyscallStacks = 2000;

// Raises the limit of open descriptors, because the mirror keeps every file
// open. Returns the old limit.
std::uint64_t RaiseFileLimit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  const std::uint64_t before = limit.rlim_cur;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
  return before;
}

std::string CommandLineOf(pid_t thread) {
  std::string line = ReadText(absl::StrCat("/proc/", thread, "/cmdline"))
                         .substr(0, kMaxCommandLineBytes);
  while (!line.empty() && line.back() == '\0') line.pop_back();
  absl::c_replace(line, '\0', ' ');
  absl::c_replace(line, '\n', ' ');
  return line;
}

bool IsRename(long call) {
#ifdef SYS_rename
  if (call == SYS_rename) return true;
#endif
#ifdef SYS_renameat
  if (call == SYS_renameat) return true;
#endif
  return call == SYS_renameat2;
}

bool ChangesNames(long call) {
  switch (call) {
    case SYS_openat:
    case SYS_ftruncate:
    case SYS_linkat:
    case SYS_unlinkat:
    case SYS_mkdirat:
#ifdef SYS_open
    case SYS_open:
    case SYS_creat:
    case SYS_link:
    case SYS_unlink:
    case SYS_rmdir:
    case SYS_mkdir:
#endif
      return true;
    default:
      return IsRename(call);
  }
}

// Makes the kernel skip the call at which the thread is stopped; the program
// gets `result` instead. Returns true on success.
bool SkipSyscall(pid_t thread, long result) {
  user_regs_struct registers{};
#if defined(__x86_64__)
  if (::ptrace(PTRACE_GETREGS, thread, nullptr, &registers) != 0) return false;
  registers.orig_rax = ~0ull;
  registers.rax = static_cast<unsigned long long>(result);
  return ::ptrace(PTRACE_SETREGS, thread, nullptr, &registers) == 0;
#else
  iovec all{&registers, sizeof registers};
  if (::ptrace(PTRACE_GETREGSET, thread, NT_PRSTATUS, &all) != 0) return false;
  registers.regs[0] = static_cast<unsigned long long>(result);
  int none = -1;
  iovec call{&none, sizeof none};
  return ::ptrace(PTRACE_SETREGSET, thread, NT_PRSTATUS, &all) == 0 &&
         ::ptrace(PTRACE_SETREGSET, thread, NT_ARM_SYSTEM_CALL, &call) == 0;
#endif
}

// Sets the third argument of the call at which the thread is stopped: the
// number of bytes of a write. Returns true on success.
bool SetWriteCount(pid_t thread, std::uint64_t count) {
  user_regs_struct registers{};
  iovec all{&registers, sizeof registers};
  if (::ptrace(PTRACE_GETREGSET, thread, NT_PRSTATUS, &all) != 0) return false;
#if defined(__x86_64__)
  registers.rdx = count;
#else
  registers.regs[2] = count;
#endif
  return ::ptrace(PTRACE_SETREGSET, thread, NT_PRSTATUS, &all) == 0;
}

volatile std::sig_atomic_t alarm_fired = 0;

// Interrupts waitpid with SIGALRM after `seconds`; 0: never. The signal repeats
// every 100 ms, because a signal that arrives just before waitpid begins would
// be missed.
class Alarm {
 public:
  explicit Alarm(int seconds) {
    alarm_fired = 0;
    struct sigaction wake{};
    wake.sa_handler = [](int) { alarm_fired = 1; };
    ::sigaction(SIGALRM, &wake, &previous_action_);
    const itimerval timer{.it_interval = {0, 100'000},
                          .it_value = {seconds, 0}};
    ::setitimer(ITIMER_REAL, &timer, nullptr);
  }
  ~Alarm() {
    const itimerval never{};
    ::setitimer(ITIMER_REAL, &never, nullptr);
    ::sigaction(SIGALRM, &previous_action_, nullptr);
  }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  // True if the alarm has fired since the last call.
  bool HasFired() const {
    if (alarm_fired == 0) return false;
    alarm_fired = 0;
    return true;
  }

 private:
  struct sigaction previous_action_{};
};

class Tracer {
 public:
  Tracer(const TraceOptions& options,
         std::unique_ptr<PrintedAckCollector> printed, Recording* recording)
      : options_(options),
        recording_(*recording),
        mirror_(options.directory, recording),
        printed_(std::move(printed)),
        reader_(&mirror_, options.acks_path, printed_.get()),
        failures_(options.fault_plan, &reader_, &mirror_, recording),
        backdater_(recording),
        stacks_(recording) {}

  absl::Status Run() {
    const std::uint64_t open_files = RaiseFileLimit();
    WR_RETURN_IF_ERROR(mirror_.Import());
    WR_RETURN_IF_ERROR(Start(open_files));
    const Alarm alarm(options_.timeout_seconds);
    int status = 0;
    // This process may have other children, so do not wait until it has none.
    for (threads_ = {init_pid_}; !threads_.empty();) {
      const pid_t thread = ::waitpid(-1, &status, __WALL);
      if (thread < 0 && errno != EINTR) break;
      if (thread > 0) OnStatusChange(thread, status);
      if (alarm.HasFired()) KillAll();
    }
    mirror_.RecordMappedWrites(true);
    reader_.ReadAcks();
    backdater_.Apply();
    if (const std::string why = reader_.AckProblem(); !why.empty()) {
      NoteUntracked(absl::StrCat("the timing of acknowledgements: ", why));
    }
    if (mirror_.mismatch().empty()) return absl::OkStatus();
    return absl::DataLossError(mirror_.mismatch());
  }

 private:
  absl::Status Start(std::uint64_t open_files) {
    int start_gate[2];
    if (::pipe2(start_gate, O_CLOEXEC) != 0) {
      return absl::InternalError(absl::StrCat("pipe: ", std::strerror(errno)));
    }
    const ShellCommand& command = options_;
    SandboxOptions sandbox{command};
    // The tracer must see each acknowledgement when the program prints it, not
    // later when a buffer is full.
    if (printed_ != nullptr) {
      sandbox.environment.emplace_back("PYTHONUNBUFFERED", "1");
    }
    sandbox.output_descriptor = options_.output_fd;
    sandbox.seccomp_filter = MakeSyscallFilter();
    sandbox.start_gate_descriptor = start_gate[0];
    sandbox.max_open_files = open_files;
    WR_ASSIGN_OR_RETURN(init_pid_, StartInSandbox(sandbox));
    ::close(start_gate[0]);
    // SIGKILL also wakes a thread that is stopped for the tracer. Its memory
    // and descriptors must not vanish while the tracer reads a call's result.
    if (!StartTracing(init_pid_, /*stop_at_exit=*/true)) {
      const int error = errno;
      ::close(start_gate[1]);
      ::kill(init_pid_, SIGKILL);
      ::waitpid(init_pid_, nullptr, 0);
      return absl::FailedPreconditionError(absl::StrCat(
          "this system does not permit ptrace: ", std::strerror(error)));
    }
    (void)!::write(start_gate[1], "", 1);
    ::close(start_gate[1]);
    return absl::OkStatus();
  }

  // Kills every traced process. Killing the first one would end the others only
  // if the sandbox has its own PID namespace.
  void KillAll() {
    recording_.timed_out = true;
    Kill(init_pid_);
    absl::c_for_each(processes_, Kill);
  }

  // Returns false if the process has already ended.
  static bool Kill(pid_t process) {
    // This fails if the process has ended, so we never kill an unrelated
    // process that reuses the pid.
    return ::ptrace(PTRACE_INTERRUPT, process, nullptr, 0L) == 0 &&
           ::kill(process, SIGKILL) == 0;
  }

  // Kills the processes that the command leaves behind, and records them.
  // Without a PID namespace, nothing else would end a daemon.
  void OnCommandEnd() {
    command_ended_ = true;
    for (const pid_t process : processes_) {
      std::string command = CommandLineOf(process);
      if (Kill(process) && !exiting_.contains(process) &&
          !recording_.timed_out) {
        recording_.leftover_processes.push_back(std::move(command));
      }
    }
  }

  void OnStatusChange(pid_t thread, int status) {
    if (!WIFSTOPPED(status)) return OnEnd(thread, status);
    threads_.insert(thread);
    const int event = status >> 16;
    if (command_ == 0 && thread != init_pid_) command_ = thread;
    // A process that was being forked when the command ended.
    if (command_ended_ && thread != init_pid_) Kill(thread);
    if (event == PTRACE_EVENT_SECCOMP) return AdmitSyscall(thread);
    if (event == PTRACE_EVENT_EXIT) {
      exiting_.insert(thread);
      RecordKilledSyscall(thread);
    } else if (event == PTRACE_EVENT_EXEC) {
      // Any thread may call execve. It then gets the id of the first one.
      unsigned long former = 0;
      ::ptrace(PTRACE_GETEVENTMSG, thread, nullptr, &former);
      if (pid_t(former) != thread) threads_.erase(pid_t(former));
      origins_.erase(thread);
      exiting_.erase(thread);
      RecordKilledSyscall(thread);
      stacks_.Forget(thread);
      backdater_.NoteExec(thread);
    } else if (event == PTRACE_EVENT_FORK || event == PTRACE_EVENT_VFORK ||
               event == PTRACE_EVENT_CLONE) {
      unsigned long child = 0;
      ::ptrace(PTRACE_GETEVENTMSG, thread, nullptr, &child);
      if (event != PTRACE_EVENT_CLONE) processes_.insert(pid_t(child));
      backdater_.NoteChild(thread, pid_t(child));
    } else if (WSTOPSIG(status) == (SIGTRAP | 0x80)) {
      OnSyscallExit(thread);
    }
    ResumeThread(thread, status);
    AdmitWaitingSyscalls();
  }

  // Lets a thread make the call at which it is stopped, unless it must wait.
  void AdmitSyscall(pid_t thread) {
    const NextAction next = OnSyscallEntry(thread);
    backdater_.NoteOperations(thread);
    if (next == NextAction::kWait) return waiting_.push_back(thread);
    ::ptrace(next == NextAction::kStopAtExit ? PTRACE_SYSCALL : PTRACE_CONT,
             thread, nullptr, 0L);
  }

  void AdmitWaitingSyscalls() {
    for (const pid_t thread : std::exchange(waiting_, {})) AdmitSyscall(thread);
  }

  // Records the effects of the call that `thread` was killed in, if any.
  void RecordKilledSyscall(pid_t thread) {
    const auto killed = in_progress_.find(thread);
    if (killed == in_progress_.end()) return;
    reader_.EndKilledSyscall(killed->second);
    in_progress_.erase(killed);
    backdater_.NoteOperations(thread);
  }

  void OnEnd(pid_t thread, int status) {
    RecordKilledSyscall(thread);
    exiting_.erase(thread);
    threads_.erase(thread);
    std::erase(waiting_, thread);
    AdmitWaitingSyscalls();
    origins_.erase(thread);
    if (processes_.erase(thread) > 0) mirror_.NoteExit();
    stacks_.Forget(thread);
    backdater_.NoteThreadExit(thread);
    if (thread == command_ && !command_ended_) OnCommandEnd();
    if (thread != init_pid_) return;
    recording_.exit_code =
        WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  }

  // kStopAtExit: stop the thread again when the call returns, to read the
  // result. kWait: another call must finish first.
  enum class NextAction : std::uint8_t { kContinue, kStopAtExit, kWait };
  NextAction OnSyscallEntry(pid_t thread) {
    __ptrace_syscall_info info{};
    if (::ptrace(PTRACE_GET_SYSCALL_INFO, thread, sizeof info, &info) <= 0 ||
        info.op != PTRACE_SYSCALL_INFO_SECCOMP) {
      return NextAction::kContinue;
    }
    if (info.seccomp.ret_data == kOtherArchSyscall) {
      NoteUntracked(absl::StrCat("a program for another architecture: ",
                                 CommandLineOf(thread)));
      return NextAction::kContinue;
    }
    if (info.seccomp.ret_data == kAsyncIoSyscall) {
      recording_.requested_async_io = true;
      if (!SkipSyscall(thread, -ENOSYS)) NoteUntracked("asynchronous I/O");
      return NextAction::kContinue;
    }
    TracedSyscall call;
    call.thread = thread;
    call.number = long(info.seccomp.nr);
    std::copy(std::begin(info.seccomp.args), std::end(info.seccomp.args),
              call.arguments.begin());
    mirror_.set_command_index(OriginOf(thread));
    failures_.NoteClose(call);
    if (info.seccomp.ret_data == kSendSyscall || !reader_.Begin(&call)) {
      backdater_.NoteSyscall(call);
      return NextAction::kContinue;
    }
    if (MustWait(call)) return NextAction::kWait;
    FindSourceLocation(&call);
    if (options_.on_sync && reader_.IsSync(call)) options_.on_sync();
    if (options_.on_rename && IsRename(call.number)) options_.on_rename();
    const std::optional<long> instead =
        failures_.InjectedResult(call, processes_);
    if (instead && *instead > 0) {
      call.write_shortened = SetWriteCount(thread, std::uint64_t(*instead));
    } else if (instead && SkipSyscall(thread, *instead)) {
      return NextAction::kContinue;
    }
    in_progress_[thread] = call;
    return NextAction::kStopAtExit;
  }

  void FindSourceLocation(TracedSyscall* call) {
    if (ChangesNames(call->number)) {
      call->caller_location.source_line = reader_.TakeSourceLine(*call);
      if (!call->caller_location.source_line.empty()) return;
    } else if (call->file == nullptr ||
               ++other_stacks_ > kMaxDataSyscallStacks) {
      return;
    }
    call->caller_location.callers = stacks_.ReadCallers(call->thread);
  }

  // True if `call` must wait. Calls that change files run one at a time, so
  // that they finish in the order of their changes. A call that may block
  // (MayBlock) does not delay the others.
  bool MustWait(const TracedSyscall& call) {
    if (in_progress_.empty() || reader_.MayBlock(call)) return false;
    return absl::c_any_of(in_progress_, [this](const auto& other) {
      return !reader_.MayBlock(other.second);
    });
  }

  void OnSyscallExit(pid_t thread) {
    const auto found = in_progress_.find(thread);
    if (found == in_progress_.end()) return;
    __ptrace_syscall_info info{};
    if (::ptrace(PTRACE_GET_SYSCALL_INFO, thread, sizeof info, &info) <= 0 ||
        info.op != PTRACE_SYSCALL_INFO_EXIT) {
      // The thread was killed after the call, so the result is unknown.
      return RecordKilledSyscall(thread);
    }
    const TracedSyscall call = found->second;
    in_progress_.erase(found);
    // The program expects that a call does not change this register.
    if (call.write_shortened) SetWriteCount(thread, call.arguments[2]);
    if (info.exit.is_error != 0) return;
    if (call.number == SYS_socketpair) return backdater_.NoteSocketPair(call);
    mirror_.set_command_index(OriginOf(thread));
    mirror_.set_location(call.caller_location);
    const std::size_t acknowledgements = reader_.acknowledgements();
    reader_.End(call, info.exit.rval, in_progress_.empty());
    mirror_.set_location({});
    backdater_.NoteOperations(thread);
    if (reader_.acknowledgements() == acknowledgements) return;
    if (options_.on_ack) options_.on_ack();
  }

  std::uint32_t OriginOf(pid_t thread) {
    const auto [at, is_new] = origins_.try_emplace(thread, 0);
    if (!is_new) return at->second;
    const std::string origin = CommandLineOf(thread);
    auto& known = recording_.command_lines;
    const auto same = absl::c_find(known, origin);
    at->second = std::uint32_t(same - known.begin());
    if (same == known.end()) known.push_back(origin);
    return at->second;
  }

  void NoteUntracked(std::string what) {
    auto& all = recording_.untracked_actions;
    if (!absl::c_linear_search(all, what)) {
      all.push_back(std::move(what));
    }
  }

  const TraceOptions& options_;
  Recording& recording_;
  TracedDirectoryMirror mirror_;
  std::unique_ptr<PrintedAckCollector> printed_;
  SyscallReader reader_;
  SyscallFaultInjector failures_;
  AckBackdater backdater_;
  StackReader stacks_;
  std::size_t other_stacks_ = 0;
  pid_t init_pid_ = 0;
  pid_t command_ = 0;  // the shell of the command: the only child of init_pid_
  bool command_ended_ = false;
  std::map<pid_t, TracedSyscall> in_progress_;
  std::vector<pid_t> waiting_;  // threads stopped at a call, oldest first
  std::map<pid_t, std::uint32_t> origins_;
  std::set<pid_t> processes_;
  std::set<pid_t> threads_;  // that have stopped once, and not ended
  std::set<pid_t> exiting_;  // that have begun to exit
};

}  // namespace

absl::Status TraceProgram(const TraceOptions& options, Recording* recording) {
  std::unique_ptr<PrintedAckCollector> printed;
  if (!options.printed_ack_pattern.empty()) {
    WR_ASSIGN_OR_RETURN(printed, PrintedAckCollector::Make(
                                     options.printed_ack_pattern,
                                     options.output_fd, options.acks_path));
  }
  return Tracer(options, std::move(printed), recording).Run();
}

}  // namespace wringer::sim
