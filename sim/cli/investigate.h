// Finds the causes of an incident for the commands that show them. Each
// experiment runs in a worker process, because a variant of a run with a bug
// may crash or hang.
#ifndef WR_SIM_CLI_INVESTIGATE_H_
#define WR_SIM_CLI_INVESTIGATE_H_

#include <cstdint>
#include <optional>

#include "sim/triage/causes.h"

namespace wringer::cli {

// `runs` is the value of --cause-runs. If it is given, events are not limited.
sim::Causes Investigate(const sim::JudgedRun& run,
                        const sim::Incident& incident,
                        std::optional<std::uint64_t> runs);

// The same for sim::IncidentOf(run); no causes if the run has no incident.
sim::Causes Investigate(const sim::JudgedRun& run,
                        std::optional<std::uint64_t> runs = {});

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_INVESTIGATE_H_
