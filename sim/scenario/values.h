// The small value types of scenarios: ranges, delays, parts per million.
//
// Integers only. Times are Nanos, sizes bytes, probabilities and shares parts
// per million. Every use of a range draws a new value from it; equal ends mean
// a constant. Defaults in these structs are the defaults of the file format:
// the schema table reads them from a default-constructed object.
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
