// Fault schedules for a cluster that are made of short patterns, such as "delay
// the messages to the leader more and more, and then cut it off". Victims are
// chosen by role, and durations are log-uniform, because the system's timeouts
// are not known.
//
// A pattern stays only while it finds a bug that independent faults miss. Each
// is one function and one row of a table in patterns.cc, and `fuzz --feature
// NAME` runs it alone.
#ifndef WR_SIM_HARNESS_NEMESIS_PATTERNS_H_
#define WR_SIM_HARNESS_NEMESIS_PATTERNS_H_

#include <optional>
#include <string>
#include <vector>

#include "sim/harness/nemesis/search.h"

namespace wringer::sim::swarm {

std::vector<std::string> PatternNames();

// Fills run.length with a few kinds of pattern, or with the one named `only`.
// The ids of a pattern's faults begin with its name. Returns nothing if the
// system can have none of them. A pure function.
std::optional<std::vector<FaultSpec>> DrawPatterns(
    const FaultSearchInput& input, Slice only = "");

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_HARNESS_NEMESIS_PATTERNS_H_
