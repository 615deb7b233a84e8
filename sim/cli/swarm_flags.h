// Selects the run of a command: a scenario as it is written, or one that
// fuzzing generates from it.
#ifndef WR_SIM_CLI_SWARM_FLAGS_H_
#define WR_SIM_CLI_SWARM_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/cli/commands.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/scenario.h"

namespace wringer::cli {

// Like sim::LoadSwarm, but prints the diagnostics.
std::optional<sim::Scenario> LoadSwarmBase(
    const CommonOptions& common, const std::string& path,
    const std::vector<std::string>& settings);

// The scenario and seed that the command line selects.
struct ChosenRun {
  sim::Scenario scenario;
  std::uint64_t seed = 0;
  std::string scenario_path;  // the path of the scenario, or kSwarmPath
};
// Reads the scenario at `path`, or generates it for `fuzz`, and chooses
// the seed. On an error, prints it and returns nullopt. `command` is used in
// the error message for a missing scenario.
std::optional<ChosenRun> ChooseRun(const CommonOptions& common, Slice command,
                                   const std::string& path,
                                   const sim::SwarmFlags& swarm,
                                   const std::vector<std::string>& settings,
                                   const std::optional<std::uint64_t>& seed);

// A command line that repeats the run of `command` ("run" or "replay").
std::string RerunCommandLine(Slice command, const RunOptionsCli& options,
                             std::uint64_t seed);

// For --no-expect. Keeps recovers_under_load, because a generated run may
// overload the system.
inline void IgnoreExpectations(sim::Scenario* scenario) {
  const bool under_load = scenario->expect.recovers_under_load;
  scenario->expect = {};
  scenario->expect.recovers_under_load = under_load;
}

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_SWARM_FLAGS_H_
