// Starts a shell command in its own process, network and mount namespaces, so
// that it leaves nothing behind: servers that it does not stop end with it, and
// fixed ports and sockets do not collide with those of other commands.
#ifndef WR_SIM_LINUX_TRACER_SANDBOX_H_
#define WR_SIM_LINUX_TRACER_SANDBOX_H_

#include <linux/filter.h>
#include <sys/types.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace wringer::sim {

struct ShellCommand {
  std::string command;    // for /bin/sh
  std::string directory;  // where it runs
  std::vector<std::pair<std::string, std::string>> environment;  // additions
  bool host_network = false;  // true: no network namespace of its own
};

struct SandboxOptions : ShellCommand {
  int output_descriptor = -1;  // stdout and stderr; -1: /dev/null
  // Called in the new process, inside its mount namespace, before the command
  // starts. Returns an error message, or "" on success.
  std::function<std::string()> prepare{};
  // The seccomp filter for a traced command; empty if it is not traced.
  std::vector<sock_filter> seccomp_filter{};
  // The command starts when a byte can be read from this descriptor. -1: start
  // at once.
  int start_gate_descriptor = -1;
  // A descriptor that gets what the command reads (read_watcher.h). -1: the
  // command is not watched. REQUIRES: -1 if there is a `seccomp_filter`.
  int read_report_descriptor = -1;
  // Limit of descriptors; 0: as in this process.
  std::uint64_t max_open_files = 0;
};

// If the command could not be started, the process exits with
// kPrepareFailedExitCode, and its output begins with kNotStartedPrefix. The
// exit code alone proves nothing, because programs such as `timeout` and
// `docker run` use it too.
inline constexpr int kPrepareFailedExitCode = 125;
inline constexpr char kNotStartedPrefix[] = "cannot start the command: ";

// Returns `word` in quotes, so that /bin/sh takes it as one literal word.
std::string QuotedForShell(const std::string& word);

// True if this process may create namespaces. Otherwise commands run without
// namespaces, one at a time, and only the command's process group is killed at
// the end.
bool HasNamespaces();

// Returns the id of the sandbox's first process. When the command ends, all
// other processes are killed, and the first process exits with the command's
// exit code (128 + signal if a signal killed it). The caller must wait for this
// process.
absl::StatusOr<pid_t> StartInSandbox(const SandboxOptions& options);

// Ends the command and its children early. The caller still waits for `first`.
void KillSandbox(pid_t first);

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_SANDBOX_H_
