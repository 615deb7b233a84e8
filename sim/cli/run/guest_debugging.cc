#include "sim/cli/run/guest_debugging.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/settings/shell_quoted.h"
#include "sim/cli/load.h"
#include "sim/cli/run/stop_at.h"
#include "sim/cli/terminal.h"
#include "sim/harness/system/host_system.h"
#include "sim/scenario/names.h"
#include "sim/scenario/rules/rules.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::cli {
namespace {

namespace fs = std::filesystem;
using Strings = std::vector<std::string>;

std::vector<char*> ToArgv(Strings& words) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

// Runs a program on our terminal, and waits for it. Ctrl-C reaches only that
// program. Returns false if it cannot be started.
bool RunInForeground(Strings words) {
  sigset_t none, keyboard;
  ::sigemptyset(&none);
  ::sigemptyset(&keyboard);
  ::sigaddset(&keyboard, SIGINT);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setsigdefault(&attributes, &keyboard);
  ::posix_spawnattr_setflags(&attributes,
                             POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  const auto on_interrupt = ::signal(SIGINT, SIG_IGN);
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, words[0].c_str(), nullptr,
                                   &attributes, ToArgv(words).data(), environ);
  while (error == 0 && ::waitpid(child, nullptr, 0) < 0 && errno == EINTR) {
  }
  ::signal(SIGINT, on_interrupt);
  ::posix_spawnattr_destroy(&attributes);
  return error == 0;
}

bool RunGdb(const sim::StoppedNode& node) {
  if (node.processes.empty()) {
    PrintError(absl::StrCat(NodeName(node.id), " has no process at this time"),
               "choose an earlier time with --stop-at, or use --shell");
    return false;
  }
  const sim::DumpedProcess& process = node.processes.front();
  const std::string root = absl::StrCat("/proc/", node.host_pid, "/root");
  Strings words = {"gdb", "-q", process.executable, process.core_file};
  // A program that was built on the node exists only there.
  std::error_code error;
  if (!fs::equivalent(process.executable, root + process.executable, error)) {
    words[2] = root + process.executable;
    words.insert(words.end(), {"-iex", "set sysroot " + root});
  }
  if (RunInForeground(words)) return true;
  PrintError("cannot start gdb", "apt-get install gdb");
  return false;
}

constexpr int kCannotEnterExitCode = 125;

// Waits for a child, and returns false if it could not enter the node.
bool ChildEnteredNode(pid_t child) {
  int status = 0;
  while (child > 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return child > 0 &&
         !(WIFEXITED(status) && WEXITSTATUS(status) == kCannotEnterExitCode);
}

// Moves this process into the namespaces of a node. That grants all
// capabilities there, with which the node's shell could make the host's
// directories writable. So it keeps only the right to use the node's files.
bool EnterNode(int host_pid) {
  const int directory =
      ::open(absl::StrCat("/proc/", host_pid, "/cwd").c_str(), O_PATH);
  if (::setns(int(::syscall(SYS_pidfd_open, host_pid, 0)),
              CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC |
                  CLONE_NEWNET | CLONE_NEWPID) != 0 ||
      ::fchdir(directory) != 0) {
    return false;
  }
  for (int one = 0; ::prctl(PR_CAPBSET_READ, one) >= 0; ++one) {
    if (one != CAP_DAC_OVERRIDE && ::prctl(PR_CAPBSET_DROP, one) != 0)
      return false;
  }
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::syscall(SYS_close_range, 3, ~0u, 0) == 0;
}

// Runs in a child of this process. Only its own child is in the node's PID
// namespace.
[[noreturn]] void ExecNodeShell(int host_pid, char** environment) {
  if (!EnterNode(host_pid)) ::_exit(kCannotEnterExitCode);
  if (const pid_t shell = ::fork(); shell != 0) {
    ::_exit(ChildEnteredNode(shell) ? 0 : kCannotEnterExitCode);
  }
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::signal(SIGINT, SIG_DFL);
  ::execle("/bin/bash", "bash", "--norc", static_cast<char*>(nullptr),
           environment);
  ::execle("/bin/sh", "sh", static_cast<char*>(nullptr), environment);
  ::_exit(kCannotEnterExitCode);
}

bool RunShell(const sim::StoppedNode& node) {
  PrintStdout(absl::StrCat(
      "This shell is on ", NodeName(node.id),
      node.down ? ", which is down" : ", whose processes are stopped",
      ". `exit` ends the run.\n"));
  Strings environment = node.environment;
  environment.push_back(absl::StrCat("PS1=", NodeName(node.id), ":$PWD$ "));
  if (const char* terminal = std::getenv("TERM")) {
    environment.push_back(absl::StrCat("TERM=", terminal));
  }
  const auto on_interrupt = ::signal(SIGINT, SIG_IGN);
  const pid_t child = ::fork();
  if (child == 0) ExecNodeShell(node.host_pid, ToArgv(environment).data());
  const bool entered = ChildEnteredNode(child);
  ::signal(SIGINT, on_interrupt);
  if (entered) return true;
  PrintError(absl::StrCat("cannot start a shell on ", NodeName(node.id)),
             "its image needs /bin/bash or /bin/sh");
  return false;
}

// Guests see the current directory under another name.
std::string ShownPath(Slice path) {
  return absl::ConsumePrefix(&path, "/project/") ? absl::StrCat("./", path)
                                                 : std::string(path);
}

std::string StopText(const sim::StoppedRun& run) {
  std::string text = absl::StrCat("Stopped ", run.time_description,
                                  run.halt_description.empty() ? "" : ": ",
                                  run.halt_description, "\n");
  for (const sim::StoppedNode& node : run.nodes) {
    for (const sim::DumpedProcess& process : node.processes) {
      absl::StrAppend(&text, "  ", NodeName(node.id), " ", process.program,
                      " (process ", process.pid, ")\n    stacks  ",
                      process.stacks_file, "\n    core    gdb ",
                      ShellQuoted(ShownPath(process.executable)), " ",
                      ShellQuoted(process.core_file), "\n");
    }
  }
  return text + "\n";
}

// Returns false after it has printed an error.
bool OnStop(const RunOptionsCli& options, const sim::StoppedRun& run) {
  if (run.nodes.front().down && (options.gdb || !options.shell)) {
    PrintError(absl::StrCat(options.node.empty() ? "every node" : options.node,
                            " is down ", run.time_description),
               "choose another time with --stop-at, or inspect its disk with "
               "--shell");
    return false;
  }
  return (!options.gdb || RunGdb(run.nodes.front())) &&
         (!options.shell || RunShell(run.nodes.front()));
}

// Without --stop-at, the run stops at the capsule's violation, or else at the
// first crash or exit of a server.
bool SetStop(const RunOptionsCli& options, const sim::Scenario& scenario,
             sim::DebugOptions* debug, sim::RunOptions* run) {
  if (options.stop_at.empty()) {
    const auto& capsule = scenario.capsule;
    debug->stops_at_halt = !capsule ||
                           capsule->violation == Info(sim::Rule::kNoHalt).id ||
                           capsule->violation == Info(sim::Rule::kSanitizer).id;
    if (capsule) debug->ignore_halts_before = capsule->at;
    if (!debug->stops_at_halt && capsule->at > 0 && !run->until) {
      run->until = capsule->at;
    }
    return true;
  }
  const std::optional<StopAt> stop = ParseStopAt(options.stop_at);
  if (!stop) return false;
  debug->stop_event = stop->event;
  if (stop->event == 0) run->until = stop->time;
  return true;
}

// Removes the files of the previous stop, and nothing else.
void RemoveOldDumps(const std::string& directory) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(directory, error)) {
    const fs::path extension = entry.path().extension();
    if (extension == ".core" || extension == ".stacks")
      fs::remove(entry, error);
  }
}

}  // namespace

bool StopsForDebugging(const RunOptionsCli& options) {
  return options.gdb || options.shell || !options.stop_at.empty();
}

bool AddGuestDebugging(const CommonOptions& common,
                       const RunOptionsCli& options,
                       const sim::Scenario& scenario, sim::RunOptions* run,
                       bool* failed) {
  const sim::HostSystem* const host = sim::HostSystemOf(scenario);
  if (host == nullptr) {
    if (options.syscalls.empty() && options.pcap.empty() && !options.shell &&
        options.node.empty()) {
      return true;
    }
    PrintError(
        "--syscalls, --pcap, --shell and --node require a scenario that runs "
        "programs",
        "use --log, or `replay --gdb`");
    return false;
  }
  sim::DebugOptions debug{.syscall_file = options.syscalls,
                          .pcap_file = options.pcap};
  if (!options.node.empty()) {
    debug.node = sim::ParseNodeName(options.node);
    const std::vector<NodeId> servers = sim::ReplicasOf(scenario);
    if (!absl::c_linear_search(servers, debug.node)) {
      PrintError(
          absl::StrCat("--node: unknown server \"", options.node, "\""),
          absl::StrCat("the servers are n1 to ", NodeName(servers.back())));
      return false;
    }
  }
  if (!CanWriteTo(options.syscalls, "--syscalls") ||
      !CanWriteTo(options.pcap, "--pcap")) {
    return false;
  }
  if (StopsForDebugging(options)) {
    if (!SetStop(options, scenario, &debug, run)) return false;
    debug.dump_directory = common.output_directory + "/stopped";
    RemoveOldDumps(debug.dump_directory);
    debug.on_stop = [options, failed,
                     say = common.json ? PrintStderr : PrintStdout](
                        const sim::StoppedRun& stopped) {
      say(StopText(stopped));
      *failed = !OnStop(options, stopped);
    };
  }
  host->EnableDebugging(std::move(debug), run);
  return true;
}

}  // namespace wringer::cli
