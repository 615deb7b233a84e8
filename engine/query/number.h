// Numbers in values: integers of 64 bits, with or without decimals. Any other
// value is a text, for example "07", "+7" and "1e3".
//
// A Number has nine decimals and adds exactly, so a sum does not depend on the
// order of the additions. But every partial sum must fit into 64 bits, and that
// can depend on the order. A Decimal has any number of decimals, and can only
// be compared and rounded.
#ifndef WR_ENGINE_QUERY_NUMBER_H_
#define WR_ENGINE_QUERY_NUMBER_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/slice.h"

namespace wringer::query {

class Number {
 public:
  constexpr Number() = default;
  constexpr explicit Number(std::int64_t whole)
      : billionths_(__int128{whole} * kBillion) {}
  // If neither is 0, `billionths` must have the same sign as `whole`.
  constexpr Number(std::int64_t whole, std::int64_t billionths)
      : billionths_(__int128{whole} * kBillion + billionths) {}

  // The integer part, and the fraction in billionths.
  std::int64_t integer_part() const {
    return std::int64_t(billionths_ / kBillion);
  }
  std::int64_t billionths() const {
    return std::int64_t(billionths_ % kBillion);
  }
  // Adds `other`. Returns false and adds nothing if integer_part() would not
  // fit into 64 bits.
  bool Add(const Number& other);

  auto operator<=>(const Number&) const = default;

 private:
  static constexpr std::int64_t kBillion = 1'000'000'000;

  __int128 billionths_ = 0;
};

// "7", "-0.25".
std::string ToText(const Number& number);

// Like ToText, with all nine decimals: "7.000000000".
std::string ToFixedPointText(const Number& number);

// Returns nullopt for a text, and for a number with more than nine decimals.
// This decides where an index stores a value, so it must not change.
std::optional<Number> AsNumber(Slice text);

// For example 0.30000000000000004, as floating-point arithmetic gives it.
struct Decimal {
  Number truncated;  // the value up to the ninth decimal
  // The further decimals, without zeros at the end. Points into the parsed
  // text.
  Slice extra_digits{};
  bool negative = false;  // the sign of `extra_digits`

  // Rounds to nine decimals, and a half away from zero. Rounds towards zero if
  // the result would not fit.
  Number Rounded() const;
  // Returns -1, 0 or 1 if this number is less than, equal to or greater than
  // `other`.
  int Compare(const Decimal& other) const;
};

// Returns nullopt for a text.
std::optional<Decimal> AsDecimal(Slice text);

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_NUMBER_H_
