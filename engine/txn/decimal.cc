#include "engine/txn/decimal.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/numbers.h"

namespace wringer::txn {
namespace {

using FixedPoint = __int128;

// Digits kept after the point; further digits are dropped. A `FixedPoint` is
// the number times 10^kFractionDigits.
constexpr int kFractionDigits = 17;
constexpr int kMaxIntegerDigits = 20;  // digits before the point

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// Removes an exponent from the end of `*text`. False if it is malformed.
bool TakeExponent(Slice* text, int* exponent) {
  *exponent = 0;
  const std::size_t at = std::min(text->find('e'), text->find('E'));
  if (at == Slice::npos) return true;
  const Slice digits = text->substr(at + 1);
  *text = text->substr(0, at);
  constexpr int kMax = 1000;
  return !digits.empty() && digits.back() != ' ' && digits.front() != ' ' &&
         absl::SimpleAtoi(digits, exponent) && *exponent < kMax &&
         *exponent > -kMax;
}

std::optional<FixedPoint> Parse(Slice text) {
  int exponent = 0;
  if (!TakeExponent(&text, &exponent)) return {};
  const bool negative = !text.empty() && text.front() == '-';
  if (negative || (!text.empty() && text.front() == '+')) text.remove_prefix(1);
  std::string digits;
  int point = -1;  // number of digits before the point
  for (const char c : text) {
    if (c == '.' && point < 0) {
      point = int(digits.size());
    } else if (IsDigit(c)) {
      digits.push_back(c);
    } else {
      return {};
    }
  }
  if (digits.empty()) return {};
  if (point < 0) point = int(digits.size());
  // `count` digits are used: all before the point, and kFractionDigits after
  // it.
  const int count = point + exponent + kFractionDigits;
  const auto first = std::min(digits.find_first_not_of('0'), digits.size());
  if (count - int(first) > kMaxIntegerDigits + kFractionDigits &&
      first < digits.size()) {
    return {};
  }
  FixedPoint value = 0;
  for (int i = int(first); i < count; ++i) {
    value = value * 10 +
            (i < int(digits.size()) ? digits[std::size_t(i)] - '0' : 0);
  }
  return negative ? -value : value;
}

std::string Print(FixedPoint value) {
  const bool negative = value < 0;
  if (negative) value = -value;
  std::string digits;
  for (; value > 0 || digits.size() <= std::size_t{kFractionDigits};
       value /= 10) {
    digits.push_back(char('0' + int(value % 10)));
  }
  std::reverse(digits.begin(), digits.end());
  digits.insert(digits.size() - kFractionDigits, 1, '.');
  digits.erase(digits.find_last_not_of('0') + 1);
  if (digits.back() == '.') digits.pop_back();
  return negative ? "-" + digits : digits;
}

}  // namespace

std::optional<std::string> SumOfDecimals(Slice a, Slice b) {
  const std::optional<FixedPoint> one = Parse(a);
  const std::optional<FixedPoint> other = Parse(b);
  if (!one || !other) return {};
  return Print(*one + *other);
}

}  // namespace wringer::txn
