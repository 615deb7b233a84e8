#include "sim/linux/tracer/sandbox.h"

#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/read_watcher.h"
#include "sim/linux/tracer/syscall_filter.h"

namespace wringer::sim {
namespace {

constexpr unsigned long kNamespaceFlags =
    CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWIPC;

// Like fork(), but creates the namespaces that `flags` names.
pid_t ForkWithNamespaces(unsigned long flags) {
  return pid_t(::syscall(SYS_clone, flags | SIGCHLD, 0, 0, 0, 0));
}

// Returns the namespace flags that this process may use; 0: none.
unsigned long ProbeCloneFlags() {
  for (const unsigned long flags :
       {kNamespaceFlags | CLONE_NEWNET,
        kNamespaceFlags | CLONE_NEWNET | CLONE_NEWUSER}) {
    const pid_t child = ForkWithNamespaces(flags);
    if (child == 0) {
      // Ubuntu 24.04 lets a user create namespaces, but not configure them.
      const bool denied =
          ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 &&
          (errno == EPERM || errno == EACCES);
      ::_exit(denied ? 1 : 0);
    }
    if (child < 0) continue;
    int status = 0;
    ::waitpid(child, &status, 0);
    if (status == 0) return flags;
  }
  return 0;
}

unsigned long CloneFlags() {
  static const unsigned long flags = ProbeCloneFlags();
  return flags;
}

// A new network has only a loopback device, which is down.
void StartLoopback() {
  const int socket = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  ifreq request{};
  std::strcpy(request.ifr_name, "lo");
  request.ifr_flags = IFF_UP | IFF_RUNNING;
  ::ioctl(socket, SIOCSIFFLAGS, &request);
  ::close(socket);
}

void EnterNamespaces(unsigned long flags, uid_t user, gid_t group) {
  if ((flags & CLONE_NEWUSER) != 0) {
    WriteText("/proc/self/setgroups", "deny", 0).IgnoreError();
    WriteText("/proc/self/uid_map", absl::StrCat(user, " ", user, " 1"), 0)
        .IgnoreError();
    WriteText("/proc/self/gid_map", absl::StrCat(group, " ", group, " 1"), 0)
        .IgnoreError();
  }
  ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr);
  ::mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr);
  if ((flags & CLONE_NEWNET) != 0) StartLoopback();
}

[[noreturn]] void Fail(int output, const std::string& message) {
  const std::string line = absl::StrCat(kNotStartedPrefix, message, "\n");
  if (output >= 0) (void)!::write(output, line.data(), line.size());
  ::_exit(kPrepareFailedExitCode);
}

[[noreturn]] void RunCommand(const SandboxOptions& options,
                             const std::vector<sock_filter>& filter) {
  const int nothing = ::open("/dev/null", O_RDWR);
  ::dup2(nothing, 0);
  ::dup2(options.output_descriptor < 0 ? nothing : options.output_descriptor,
         1);
  ::dup2(1, 2);
  for (const auto& [name, value] : options.environment) {
    ::setenv(name.c_str(), value.c_str(), 1);
  }
  if (options.max_open_files > 0) {
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = options.max_open_files;
    ::setrlimit(RLIMIT_NOFILE, &limit);
  }
  if (::chdir(options.directory.c_str()) != 0) {
    Fail(1, absl::StrCat(options.directory, ": ", std::strerror(errno)));
  }
  ::syscall(SYS_close_range, 3, ~0u, 0);
  if (!filter.empty()) {
    if (const int error = InstallSyscallFilter(filter)) {
      Fail(1, absl::StrCat("cannot trace the command: ", std::strerror(error)));
    }
  }
  ::execl("/bin/sh", "sh", "-c", options.command.c_str(), nullptr);
  Fail(1, absl::StrCat("/bin/sh: ", std::strerror(errno)));
}

// In the first process: the id of the command, and so of its process group.
volatile pid_t running_command = 0;

// Without namespaces, the kernel does not end the command and its children
// together with the first process. So the first process is sent SIGTERM, and
// its handler kills them.
void EndCommandOnSigterm() {
  ::signal(SIGTERM, [](int) {
    if (running_command > 0) ::kill(-running_command, SIGKILL);
    ::_exit(128 + SIGKILL);
  });
  sigset_t term;
  ::sigemptyset(&term);
  ::sigaddset(&term, SIGTERM);
  ::sigprocmask(SIG_UNBLOCK, &term, nullptr);
}

// The first process of the namespaces. When it ends, the kernel kills all
// others in them.
[[noreturn]] void RunInitProcess(const SandboxOptions& options,
                                 unsigned long flags, uid_t user, gid_t group) {
  if (flags == 0) EndCommandOnSigterm();
  ::prctl(PR_SET_PDEATHSIG, flags == 0 ? SIGTERM : SIGKILL);
  char byte = 0;
  if (options.start_gate_descriptor >= 0 &&
      ::read(options.start_gate_descriptor, &byte, 1) != 1)
    ::_exit(1);
  if (flags != 0) EnterNamespaces(flags, user, group);
  if (options.prepare) {
    const std::string problem = options.prepare();
    if (!problem.empty()) Fail(options.output_descriptor, problem);
  }
  int attached[2] = {-1, -1};  // one byte: 1 if the command is watched
  if (options.read_report_descriptor >= 0 &&
      ::pipe2(attached, O_CLOEXEC) != 0) {
    Fail(options.output_descriptor,
         absl::StrCat("pipe: ", std::strerror(errno)));
  }
  const pid_t command = ::fork();
  if (command < 0) {
    Fail(options.output_descriptor,
         absl::StrCat("fork: ", std::strerror(errno)));
  }
  if (command == 0) {
    ::setsid();
    // Die with the parent: it may be killed before it has set running_command,
    // and so cannot kill this process group.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    const bool watched = ::read(attached[0], &byte, 1) == 1 && byte == 1;
    RunCommand(options,
               watched ? ReadWatcher::SeccompFilter() : options.seccomp_filter);
  }
  running_command = command;
  std::optional<ReadWatcher> watcher;
  if (options.read_report_descriptor >= 0) {
    byte = watcher.emplace(options.directory, options.read_report_descriptor)
               .Attach(command);
    (void)!::write(attached[1], &byte, 1);
  }
  int status = 0;
  for (pid_t changed = 0; changed != command || WIFSTOPPED(status);) {
    changed = ::waitpid(-1, &status, __WALL);
    if (changed < 0 && errno != EINTR) break;
    if (changed > 0 && WIFSTOPPED(status) && watcher) {
      watcher->OnStop(changed, status);
    }
  }
  if (flags == 0) ::kill(-command, SIGKILL);
  ::_exit(WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
}

}  // namespace

std::string QuotedForShell(const std::string& word) {
  std::string out = "'";
  for (const char c : word) out += c == '\'' ? "'\\''" : std::string(1, c);
  return out + "'";
}

bool HasNamespaces() { return CloneFlags() != 0; }

absl::StatusOr<pid_t> StartInSandbox(const SandboxOptions& options) {
  unsigned long flags = CloneFlags();
  if (options.host_network) flags &= ~static_cast<unsigned long>(CLONE_NEWNET);
  const uid_t user = ::geteuid();
  const gid_t group = ::getegid();
  const pid_t first = ForkWithNamespaces(flags);
  if (first < 0) {
    return absl::InternalError(
        absl::StrCat("cannot start a process: ", std::strerror(errno)));
  }
  if (first == 0) RunInitProcess(options, flags, user, group);
  return first;
}

void KillSandbox(pid_t first) {
  ::kill(first, HasNamespaces() ? SIGKILL : SIGTERM);
}

}  // namespace wringer::sim
