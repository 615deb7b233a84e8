// Quantities as text: "2ms", "4KiB", "0.1%", "-80ppm", "1Gbit/s".
//
// Exact decimal arithmetic: a quantity that is not a whole number of its base
// unit (nanosecond, byte, part per million) is refused, never rounded.
// FormatQuantity prints the largest unit that gives a whole number (shares:
// always percent), and ParseQuantity reads that text back to the same value.
#ifndef WR_ENGINE_SETTINGS_UNITS_H_
#define WR_ENGINE_SETTINGS_UNITS_H_

#include <cstdint>
#include <string>

#include "engine/base/quantities.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::settings {

// Why a quantity could not be read, and what to write instead.
struct InputError {
  std::string message;
  std::string help;
  bool ok() const { return message.empty(); }
};

// Which suffixes a quantity takes.
enum class Dimension : std::uint8_t {
  kDuration,   // ns us ms s min h
  kSize,       // B KiB MiB GiB
  kShare,      // % and ppm, in parts per million
  kRateError,  // ppm, signed: how much a clock runs fast or slow
  kBandwidth,  // bit/s kbit/s Mbit/s Gbit/s B/s KiB/s MiB/s GiB/s, unlimited
};

InputError ParseQuantity(Slice text, Dimension dimension, std::int64_t* value);
std::string FormatQuantity(std::int64_t value, Dimension dimension);
inline std::string DurationText(Nanos t) {
  return FormatQuantity(t, Dimension::kDuration);
}

// Parses "low..high", or a single quantity for both ends. Refuses low > high.
InputError ParseRange(Slice text, Dimension dimension,
                      Range<std::int64_t>* range);
std::string FormatRange(const Range<std::int64_t>& range, Dimension dimension);

// NounOf gives "a duration", for messages; ExampleOf gives `"30s"`, for help.
Slice NounOf(Dimension dimension);
Slice ExampleOf(Dimension dimension);
// "ns, us, ms, s, min, h"
Slice UnitsOf(Dimension dimension);

// Parses a number without a unit, such as "0.9", into millionths. False if it
// is malformed, negative, too large for the result, or has more than six
// decimals.
bool ParseMillionths(Slice text, std::uint32_t* millionths);
std::string FormatMillionths(std::uint32_t millionths);

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_UNITS_H_
