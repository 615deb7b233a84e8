#include "reports/history/event_time.h"

#include <chrono>
#include <cmath>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"

namespace wringer::reports {
namespace {

// Consumes one of `separators`, unless that is empty, and then `digits` digits.
// Returns their value, or -1 if they are missing or exceed `max`.
int ConsumeDateField(Slice* text, Slice separators, std::size_t digits,
                     int max) {
  if (!separators.empty()) {
    if (text->empty() || !absl::StrContains(separators, text->front()))
      return -1;
    text->remove_prefix(1);
  }
  const Slice field = text->substr(0, digits);
  text->remove_prefix(field.size());
  int value = 0;
  const bool valid = field.size() == digits &&
                     absl::c_all_of(field, absl::ascii_isdigit) &&
                     absl::SimpleAtoi(field, &value) && value <= max;
  return valid ? value : -1;
}

// Parses "Z", "+02:00", "+0200" or "+02".
std::optional<std::chrono::minutes> ParseZoneOffset(Slice text) {
  if (text == "Z" || text == "z") return std::chrono::minutes(0);
  const int sign = absl::StartsWith(text, "-") ? -1 : 1;
  const int hours = ConsumeDateField(&text, "+-", 2, 23);
  const int minutes =
      text.empty() ? 0
                   : ConsumeDateField(&text, text.size() > 2 ? ":" : "", 2, 59);
  if (hours < 0 || minutes < 0 || !text.empty()) return std::nullopt;
  return std::chrono::minutes(sign * (hours * 60 + minutes));
}

// Abseil's parser needs its time zone code, which the playground cannot link.
std::optional<EventTime> ParseEventDate(Slice text) {
  namespace chrono = std::chrono;
  // Nanoseconds since 1970 overflow in 2262.
  const int year = ConsumeDateField(&text, "", 4, 2261);
  const int month = ConsumeDateField(&text, "-", 2, 12);
  const int day = ConsumeDateField(&text, "-", 2, 31);
  const int hour = ConsumeDateField(&text, "Tt ", 2, 23);
  const int minute = ConsumeDateField(&text, ":", 2, 59);
  const int second = ConsumeDateField(&text, ":", 2, 60);
  const chrono::year_month_day date{chrono::year(year),
                                    chrono::month(unsigned(month)),
                                    chrono::day(unsigned(day))};
  if (year < 1900 || !date.ok() || hour < 0 || minute < 0 || second < 0) {
    return std::nullopt;
  }
  chrono::nanoseconds time = chrono::sys_days(date).time_since_epoch() +
                             chrono::hours(hour) + chrono::minutes(minute) +
                             chrono::seconds(second);
  if (absl::ConsumePrefix(&text, ".") || absl::ConsumePrefix(&text, ",")) {
    const Slice digits = text.substr(0, text.find_first_not_of("0123456789"));
    text.remove_prefix(digits.size());
    chrono::nanoseconds unit = chrono::seconds(1);
    for (const char digit : digits) time += (digit - '0') * (unit /= 10);
  }
  if (text.empty()) {
    return EventTime{EventTime::Scale::kDateWithoutZone, time.count()};
  }
  const auto offset = ParseZoneOffset(absl::StripPrefix(text, " "));
  if (!offset) return std::nullopt;
  return EventTime{EventTime::Scale::kDate, (time - *offset).count()};
}

std::optional<EventTime> ParseEventNumber(Slice text) {
  EventTime time;
  if (absl::SimpleAtoi(text, &time.whole)) return time;
  double number = 0;
  if (!absl::SimpleAtod(text, &number) || !(std::abs(number) < 9e18)) {
    return std::nullopt;
  }
  time.whole = static_cast<std::int64_t>(std::floor(number));
  time.fraction = number - std::floor(number);
  return time;
}

}  // namespace

std::optional<EventTime> ReadEventTime(const Edn& value) {
  switch (value.type) {
    case Edn::Type::kInteger:
      return EventTime{.whole = value.integer};
    case Edn::Type::kNumber:
      return ParseEventNumber(absl::StripSuffix(value.text, "M"));
    case Edn::Type::kString:
      if (const auto number = ParseEventNumber(value.text)) return number;
      return ParseEventDate(value.text);
    default:
      return std::nullopt;
  }
}

}  // namespace wringer::reports
