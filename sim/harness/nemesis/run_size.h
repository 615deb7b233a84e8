// The size of a generated run of a black box: the length of its load, and its
// ending. Only the seed chooses them, and the scenario records them. Measured
// CPU time must not, because a run would then depend on the machine.
#ifndef WR_SIM_HARNESS_NEMESIS_RUN_SIZE_H_
#define WR_SIM_HARNESS_NEMESIS_RUN_SIZE_H_

#include <cstdint>

#include "sim/harness/system/fixed_keys.h"

namespace wringer::sim::swarm {

// One seed in five, beginning with seed 1. Five has no factor in common with
// the periods in which seeds take turns at other choices.
constexpr bool HasFullEnding(std::uint64_t seed) { return seed % 5 == 1; }

// Sets run.ending and run.park_go_monitor, if the system has these keys and
// they are not fixed.
void DrawEnding(std::uint64_t seed, const FixedKeys& fixed, Scenario* s);

// True if fuzz.vary releases run.length, and nothing is written for that
// length.
bool MayShortenLoad(const FixedKeys& fixed);

// A brief load for some seeds with a short ending; otherwise run.length.
Nanos DrawLoadLength(std::uint64_t seed, const FixedKeys& fixed);

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_HARNESS_NEMESIS_RUN_SIZE_H_
