// The small value types of scenarios: ranges, delays, parts per million.
//
// All values are integers: times in nanoseconds, sizes in bytes, probabilities
// in parts per million. Every use of a range draws a new value from it. The
// default values in the scenario's structs are also the defaults of the file
// format.
#ifndef WR_SIM_SCENARIO_VALUES_H_
#define WR_SIM_SCENARIO_VALUES_H_

#include <cstdint>

#include "engine/base/quantities.h"

namespace wringer::settings {}

namespace wringer::sim {

// Nearly all scenario code uses the types of engine/settings.
using namespace settings;  // NOLINT(google-build-using-namespace)

using SizeRange = Range<std::uint64_t>;
using CountRange = Range<std::uint64_t>;
using PpmRange = Range<std::int64_t>;  // signed: a clock's rate error

// How long a message takes: uniform in [low, high] plus an exponential tail of
// mean `tail` (0: none). Written "1ms..3ms", "2ms", "1ms..3ms + exp 500us".
struct Delay {
  Nanos low = 0;
  Nanos high = 0;
  Nanos tail = 0;
  bool operator==(const Delay&) const = default;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_VALUES_H_
