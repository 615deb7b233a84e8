// --swarm: the seed draws the design, the load and the faults of the scenario
// (sim/kv/swarm). All other settings come from a base: a scenario file, or
// the defaults.
#ifndef WR_SIM_CLI_SWARM_FLAGS_H_
#define WR_SIM_CLI_SWARM_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "sim/cli/commands.h"
#include "sim/kv/swarm/swarm.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/scenario.h"

namespace wringer::cli {

// Stands for the path of the scenario if --swarm is used without a file.
inline constexpr char kSwarmPath[] = "swarm";

// Returns the base scenario of the swarm: the file at `path`, or the defaults
// if `path` is "" or kSwarmPath. The `settings` are only validated here;
// ScenarioOfSeed applies them. If the file or the settings have errors, prints
// them and returns nullopt.
std::optional<sim::Scenario> LoadSwarmBase(
    const CommonOptions& common, const std::string& path,
    const std::vector<std::string>& settings);

// Like LoadSwarmBase, but returns the errors and does not print them.
sim::ParseResult LoadSwarm(const std::string& path,
                           const std::vector<std::string>& settings);

// Returns the scenario to run with `seed`. `settings` are the values that the
// user gave with --set.
//
// Without --swarm, returns `base`, which already includes the settings. With
// --swarm, starts from `base` and uses the seed to choose a random design,
// workload and faults. The settings then replace the random values. The swarm
// may still change a setting that does not fit the drawn design (see
// ChangedBySwarm).
sim::Scenario ScenarioOfSeed(const SwarmFlags& flags, const sim::Scenario& base,
                             const std::vector<std::string>& settings,
                             std::uint64_t seed);

// Returns those of `settings` that do not hold in the scenario `drawn`, because
// the swarm changed them to fit the rest of the design.
std::vector<std::string> ChangedBySwarm(
    const std::vector<std::string>& settings, const sim::Scenario& drawn);

// The scenario and seed that the command line selects.
struct ChosenRun {
  sim::Scenario scenario;
  std::uint64_t seed = 0;
  std::string subject;  // the path of the scenario, or kSwarmPath
};
// Reads the scenario at `path`, or draws it if --swarm is given, and chooses
// the seed. On an error, prints it and returns nullopt. `command` is used in
// the error message for a missing scenario.
std::optional<ChosenRun> ChooseRun(const CommonOptions& common, Slice command,
                                   const std::string& path,
                                   const SwarmFlags& swarm,
                                   const std::vector<std::string>& settings,
                                   const std::optional<std::uint64_t>& seed);

// The swarm flags for a command line that the user may paste, such as " --swarm
// --model raft". Returns "" without --swarm.
std::string SwarmWords(const SwarmFlags& flags);

// A command line for one run. `path` is empty if there is no scenario file.
std::string RunLine(Slice command, const SwarmFlags& swarm,
                    const std::string& path, std::uint64_t seed,
                    const std::vector<std::string>& settings);
// A command line that repeats the run of `command` ("run" or "replay").
std::string AgainLine(Slice command, const RunOptionsCli& options,
                      std::uint64_t seed);

// The arguments, other than scenario and seed, that define a run: {"--swarm",
// "--model", "raft", "--set", "a=b"}.
std::vector<std::string> RunWords(const SwarmFlags& flags,
                                  const std::vector<std::string>& settings);
// Parses the result of RunWords. Returns false for any other argument.
bool ReadRunWords(const std::vector<std::string>& words, SwarmFlags* flags,
                  std::vector<std::string>* settings);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_SWARM_FLAGS_H_
