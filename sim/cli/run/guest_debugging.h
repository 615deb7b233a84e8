// The options of `run` and `replay` that look into unmodified programs:
// --syscalls, --pcap, --stop-at, --gdb, --shell and --node.
#ifndef WR_SIM_CLI_RUN_GUEST_DEBUGGING_H_
#define WR_SIM_CLI_RUN_GUEST_DEBUGGING_H_

#include "sim/cli/commands.h"
#include "sim/harness/run.h"

namespace wringer::cli {

// True if the options stop the run to look into its processes.
bool StopsForDebugging(const RunOptionsCli& options);

// Adds these options to `run`. Prints an error and returns false if they are
// wrong, or if the nodes of the scenario are not programs. If gdb or the shell
// cannot be started during the run, that is printed and `*failed` is set.
// `failed` may be null unless StopsForDebugging.
bool AddGuestDebugging(const CommonOptions& common,
                       const RunOptionsCli& options,
                       const sim::Scenario& scenario, sim::RunOptions* run,
                       bool* failed);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_RUN_GUEST_DEBUGGING_H_
