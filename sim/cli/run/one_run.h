// The steps that `run` and `replay` share: prepare a run, execute it, and print
// it.
#ifndef WR_SIM_CLI_RUN_ONE_RUN_H_
#define WR_SIM_CLI_RUN_ONE_RUN_H_

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "sim/cli/commands.h"
#include "sim/explain/report/print_run.h"
#include "sim/harness/run.h"

namespace wringer::cli {

// Converts the options of `command` ("run" or "replay"), and checks that the
// output files can be written. On an error, prints it and returns nullopt.
std::optional<sim::RunOptions> PrepareRun(const CommonOptions& common,
                                          Slice command,
                                          const RunOptionsCli& options,
                                          const sim::Scenario& scenario,
                                          std::uint64_t seed);

// Prints the header, unless the output is JSON.
void OutRunHead(const CommonOptions& common, Slice subject,
                const sim::Scenario& scenario, std::uint64_t seed);

// Executes the run within run.limits.wall. A terminal shows the progress of a
// long run: "3.2 s of 60.0 s simulated". In a debugger a run has no time limit,
// because stepping takes long.
absl::StatusOr<sim::RunResult> RunWithProgress(const CommonOptions& common,
                                               const sim::Scenario& scenario,
                                               sim::RunOptions run,
                                               bool in_debugger = false);

// Prints the run, and writes the files of --html, --perfetto and --history.
// `remark` goes before the last lines, unless the output is JSON. Returns the
// exit code.
int ConcludeRun(const CommonOptions& common, const RunOptionsCli& options,
                const sim::PrintedRun& run, Slice remark);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_RUN_ONE_RUN_H_
