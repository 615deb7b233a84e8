// `wringer compare`: runs several designs under equal workloads, seeds and
// planned faults, and shows their results side by side.
#ifndef WR_SIM_CLI_COMPARE_DESIGNS_H_
#define WR_SIM_CLI_COMPARE_DESIGNS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/cli/commands.h"

namespace wringer::cli {

int CompareDesigns(const CommonOptions& common,
                   const sim::CompareOptions& options);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_COMPARE_DESIGNS_H_
