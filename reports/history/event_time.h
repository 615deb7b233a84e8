// The :time of an event in a foreign history: a number in any unit, or a date.
#ifndef WR_REPORTS_HISTORY_EVENT_TIME_H_
#define WR_REPORTS_HISTORY_EVENT_TIME_H_

#include <compare>
#include <cstdint>
#include <optional>

#include "reports/history/edn_reader.h"

namespace wringer::reports {

struct EventTime {
  // Times of different scales cannot be compared.
  enum class Scale : std::uint8_t { kNumber, kDate, kDateWithoutZone };

  Scale scale = Scale::kNumber;
  // A double alone would round nanoseconds since 1970, which dates become.
  std::int64_t whole = 0;
  double fraction = 0;

  auto operator<=>(const EventTime&) const = default;
};

// Reads a number, or a string with a number or an RFC 3339 date such as
// "2026-05-01T10:00:05.25Z". A date may have a space for the T, a comma for the
// point, and no zone. Returns nullopt for any other value.
std::optional<EventTime> ReadEventTime(const Edn& value);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_EVENT_TIME_H_
