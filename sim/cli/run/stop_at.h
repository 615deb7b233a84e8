// The value of --stop-at, for the debuggers of the simulator and of guests.
#ifndef WR_SIM_CLI_RUN_STOP_AT_H_
#define WR_SIM_CLI_RUN_STOP_AT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sim/world/core/world.h"

namespace wringer::cli {

struct StopAt {
  std::uint64_t event = 0;  // 0: stop by time
  Nanos time = sim::kNever;
};

// Parses an event number ("48123") or a time ("7.2s"). Prints an error and
// returns nullopt if `text` is neither.
std::optional<StopAt> ParseStopAt(const std::string& text);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_RUN_STOP_AT_H_
