#include "engine/query/number.h"

#include <algorithm>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/coding.h"

namespace wringer::query {
namespace {

constexpr std::size_t kDecimals = 9;

bool IsDigit(char letter) {
  return absl::ascii_isdigit(static_cast<unsigned char>(letter));
}

std::optional<Number> ParseWithFraction(Slice text, std::size_t point) {
  const bool negative = text[0] == '-';
  const Slice whole = text.substr(negative ? 1 : 0, point - (negative ? 1 : 0));
  const Slice decimals = text.substr(point + 1);
  const bool digits = !whole.empty() && IsDigit(whole[0]) &&
                      !decimals.empty() && decimals.size() <= kDecimals &&
                      std::all_of(decimals.begin(), decimals.end(), IsDigit);
  const std::optional<std::int64_t> before = ParseInteger(whole);
  if (!digits || !before) return std::nullopt;
  std::int64_t after = 0;
  for (std::size_t i = 0; i < kDecimals; ++i) {
    after = after * 10 + (i < decimals.size() ? decimals[i] - '0' : 0);
  }
  return negative ? Number(-*before, -after) : Number(*before, after);
}

}  // namespace

bool Number::Add(const Number& other) {
  const __int128 sum = billionths_ + other.billionths_;
  const __int128 whole = sum / kBillion;
  if (whole < std::numeric_limits<std::int64_t>::min() ||
      whole > std::numeric_limits<std::int64_t>::max()) {
    return false;
  }
  billionths_ = sum;
  return true;
}

std::string ToFixedPointText(const Number& number) {
  const std::int64_t after = number.billionths();
  return absl::StrFormat("%s%d.%09d",
                         after < 0 && number.integer_part() == 0 ? "-" : "",
                         number.integer_part(), after < 0 ? -after : after);
}

std::string ToText(const Number& number) {
  if (number.billionths() == 0) return absl::StrCat(number.integer_part());
  std::string text = ToFixedPointText(number);
  text.erase(text.find_last_not_of('0') + 1);
  return text;
}

std::optional<Number> AsNumber(Slice text) {
  if (text.empty() || text[0] > '9') return std::nullopt;  // fast path
  if (const auto integer = ParseInteger(text)) return Number(*integer);
  const std::size_t point = text.find('.');
  if (point == Slice::npos || point == 0) return std::nullopt;
  return ParseWithFraction(text, point);
}

std::optional<Decimal> AsDecimal(Slice text) {
  if (const auto number = AsNumber(text)) return Decimal{*number};
  // Each comparison parses the value again, so its length needs a limit. A
  // double has at most 1074 decimals.
  constexpr std::size_t kLongest = 1100;
  if (text.size() > kLongest) return std::nullopt;
  constexpr std::size_t kMaxUpToPoint = 21;  // sign, 19 digits, point
  const std::size_t point = text.substr(0, kMaxUpToPoint).find('.');
  if (point == Slice::npos) return std::nullopt;
  const std::size_t cut = std::min(point + 1 + kDecimals, text.size());
  const std::optional<Number> head = AsNumber(text.substr(0, cut));
  const Slice tail = text.substr(cut);
  if (!head || !std::all_of(tail.begin(), tail.end(), IsDigit)) {
    return std::nullopt;
  }
  return Decimal{*head, tail.substr(0, tail.find_last_not_of('0') + 1),
                 text[0] == '-'};
}

Number Decimal::Rounded() const {
  Number rounded = truncated;
  if (!extra_digits.empty() && extra_digits[0] >= '5')
    rounded.Add(Number(0, negative ? -1 : 1));
  return rounded;
}

int Decimal::Compare(const Decimal& other) const {
  if (truncated != other.truncated) return truncated < other.truncated ? -1 : 1;
  if (extra_digits.empty() && other.extra_digits.empty()) return 0;
  if (extra_digits == other.extra_digits && negative == other.negative)
    return 0;
  // The sign of the tail that is further from zero decides.
  const bool less =
      extra_digits >= other.extra_digits ? negative : !other.negative;
  return less ? -1 : 1;
}

}  // namespace wringer::query
