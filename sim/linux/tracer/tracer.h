// Runs an unmodified program once and records what it does to one directory.
//
// The program runs under ptrace with a seccomp filter that stops it only at
// calls that can change files. Threads and child processes are followed,
// statically linked programs as well.
#ifndef WR_SIM_LINUX_TRACER_TRACER_H_
#define WR_SIM_LINUX_TRACER_TRACER_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "sim/linux/tracer/recording.h"
#include "sim/linux/tracer/sandbox.h"
#include "sim/linux/tracer/syscall_failures.h"

namespace wringer::sim {

// The tracer records the changes in the directory of the command.
struct TraceOptions : ShellCommand {
  // Each line that the program writes to this file is an "acknowledgement": it
  // claims that some data is now durable.
  std::string acks_path{};
  // A regular expression; empty: none. Lines of `output_fd` that match it are
  // acknowledgements too (see PrintedAckCollector::Make). Needs `output_fd`.
  std::string printed_ack_pattern{};
  int output_fd = -1;  // descriptor for stdout and stderr of the command
  SyscallFaultPlan fault_plan{};
  int timeout_seconds = 0;  // timeout for the command; 0: none
  // Called after each acknowledgement, while the process that made it is
  // stopped. May be empty.
  std::function<void()> on_ack{};
  // Called before each sync and each rename, in the same way.
  std::function<void()> on_sync{};
  std::function<void()> on_rename{};
};

// Blocks until the command has ended. kFailedPrecondition: this system does not
// permit ptrace. kInvalidArgument: `printed_ack_pattern` is invalid. kDataLoss:
// the recording does not match the directory, so this program cannot be tested.
absl::Status TraceProgram(const TraceOptions& options, Recording* recording);

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_TRACER_H_
