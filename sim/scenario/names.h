// The names of violations and targets in scenario files. For the names of enum
// values, see engine/settings/names.h.
#ifndef WR_SIM_SCENARIO_NAMES_H_
#define WR_SIM_SCENARIO_NAMES_H_

#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/settings/names.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// The names of all violations, such as "safety/lost-ack".
const std::vector<Slice>& KnownViolations();

// "n1, n2"
std::string NodeNames(const std::vector<NodeId>& nodes);

// "a power loss".
const char* TextOf(FaultClass fault_class);

// "n3", "zone:east", "leader": as scenario files write a target.
std::string TargetName(const Target& target);
// Returns nullopt if `text` does not have the form of a target. Does not check
// that the target exists.
std::optional<Target> ParseTarget(Slice text);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_NAMES_H_
