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

std::optional<Number> WithDecimals(Slice text, std::size_t point) {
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

std::string ToText(const Number& number) {
  std::int64_t after = number.billionths();
  if (after == 0) return absl::StrCat(number.whole());
  const bool negative = after < 0;
  if (negative) after = -after;
  std::string text =
      absl::StrFormat("%s%d.%09d", negative && number.whole() == 0 ? "-" : "",
                      number.whole(), after);
  text.erase(text.find_last_not_of('0') + 1);
  return text;
}

std::optional<Number> AsNumber(Slice text) {
  if (text.empty() || text[0] > '9') return std::nullopt;  // fast path
  if (const auto integer = ParseInteger(text)) return Number(*integer);
  const std::size_t point = text.find('.');
  if (point == Slice::npos || point == 0) return std::nullopt;
  return WithDecimals(text, point);
}

}  // namespace wringer::query
