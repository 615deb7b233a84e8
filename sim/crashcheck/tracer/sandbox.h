// Starts a shell command in its own process, network and mount namespaces, so
// that it leaves nothing behind: servers that it does not stop end with it, and
// fixed ports and sockets do not collide with those of other commands.
#ifndef WR_SIM_CRASHCHECK_TRACER_SANDBOX_H_
#define WR_SIM_CRASHCHECK_TRACER_SANDBOX_H_

#include <linux/filter.h>
#include <sys/types.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace wringer::sim {

struct SandboxOptions {
  std::string command;  // for /bin/sh
  std::string folder;   // where it runs
  std::vector<std::pair<std::string, std::string>> environment;  // additions
  int output = -1;  // stdout and stderr; -1: /dev/null
  bool host_network = false;
  // Called in the new process before the command starts, with its mounts.
  // Returns an error message, or nothing.
  std::function<std::string()> prepare;
  // Empty, or the filter of a traced command.
  std::vector<sock_filter> filter;
  // The command starts when a byte can be read from here; -1: at once.
  int gate = -1;
  std::uint64_t open_files = 0;  // limit of descriptors; 0: as in this process
};

// Exit codes of the process, if the command was not started.
inline constexpr int kPrepareFailed = 125;

// True if this process may make namespaces. Otherwise commands run without
// them: one at a time, and only their process group is ended.
bool HasNamespaces();

// Returns the first process. It ends with the command and has its exit code
// (128 + signal if one ended it); all other processes are killed before. The
// caller waits for it, and may kill it at any time.
absl::StatusOr<pid_t> StartInSandbox(const SandboxOptions& options);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_TRACER_SANDBOX_H_
