// Describes in words what a comparison tested. The result of a comparison is
// valid only for its workload, hardware, clocks and faults.
#ifndef WR_SIM_CLI_COMPARE_TESTED_H_
#define WR_SIM_CLI_COMPARE_TESTED_H_

#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "sim/cli/compare/cells.h"

namespace wringer::cli {

// True if the key describes the environment: the number of clients, the faults,
// the clocks. False for design choices, such as consistency levels.
bool IsLoad(Slice key);

// Returns one sentence each for workload, hardware, clocks and faults, and one
// for the classes of faults that were not tried. Values that differ between the
// designs are called "varied".
std::vector<std::string> WhatWasTested(const std::vector<DesignCell>& cells);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_COMPARE_TESTED_H_
