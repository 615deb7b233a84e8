// The steps that `run` and `replay_command` share: prepare a run, execute it,
// and print it.
#ifndef WR_SIM_CLI_RUN_RUN_STEPS_H_
#define WR_SIM_CLI_RUN_RUN_STEPS_H_

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "sim/cli/commands.h"
#include "sim/explain/finding.h"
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
void PrintRunHeader(const CommonOptions& common, Slice subject,
                    const sim::Scenario& scenario, std::uint64_t seed);

// Executes the run. A terminal shows the progress of a long one: "3.2 s of 60.0
// s simulated". On an error, prints it and returns nullopt.
std::optional<sim::FinishedRun> RunWithProgress(
    const CommonOptions& common, const sim::Scenario& scenario,
    sim::RunOptions run, sim::WallLimit limit = sim::WallLimit::kOfScenario);

// --twice: runs the scenario twice, prints whether the runs are equal, and
// returns the exit code.
int CompareTwoRuns(const CommonOptions& common, const std::string& subject,
                   const sim::Scenario& scenario, std::uint64_t seed);

// Saves a failed run below --out, and shows the progress of its reruns. If that
// fails, prints a warning and returns nullopt.
std::optional<sim::SavedFinding> SaveWithProgress(const CommonOptions& common,
                                                  const sim::FinishedRun& run,
                                                  const std::string& subject,
                                                  const RunOptionsCli& options);

// What a command prints and saves besides the verdict of its run.
struct RunOutputOptions {
  std::string scenario_path;   // the scenario's path
  std::string replay_command;  // the command that repeats the run
  bool save = false;           // save a failure, with its causes
  bool find_causes = false;
  std::string saved_directory{};  // the directory in which it is saved already
};

// Prints the run, and writes the files of --html, --perfetto and --history.
// Returns the exit code.
int PrintAndSaveRun(const CommonOptions& common, const RunOptionsCli& options,
                    const sim::FinishedRun& run,
                    const RunOutputOptions& conclusion);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_RUN_RUN_STEPS_H_
