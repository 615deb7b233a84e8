// How the command line refers to a failure. Every command that takes one
// accepts the same references.
#ifndef WR_SIM_CLI_FAILURE_REFERENCE_H_
#define WR_SIM_CLI_FAILURE_REFERENCE_H_

#include <optional>
#include <string>

#include "sim/cli/commands.h"

namespace wringer::cli {

inline constexpr char kFailureHelp[] =
    "A failure's name or directory, a results directory, a bundle, or a "
    "scenario file";

// Returns the file that `reference` stands for: the capsule in the directory of
// a finding, in a results directory with one finding (such as results/latest),
// or in the newest finding with this name or fingerprint below --out. Returns
// a path that is no results directory unchanged. Otherwise prints an error and
// returns nullopt.
std::optional<std::string> FileOfFailure(const CommonOptions& common,
                                         const std::string& reference);

// The shortest reference to the finding with this name and directory.
std::string FailureReference(const CommonOptions& common,
                             const std::string& name,
                             const std::string& directory);
// The command that replays it.
std::string ReplayCommandLine(const CommonOptions& common,
                              const std::string& name,
                              const std::string& directory);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_FAILURE_REFERENCE_H_
