// Numbers in values: integers of 64 bits, with up to nine decimals. Any other
// value is a text, for example "07", "+7" and "1e3".
//
// Numbers are exact, so a sum does not depend on the order of the additions.
// But every partial sum must fit into 64 bits, and that can depend on the
// order.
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
  std::int64_t whole() const { return std::int64_t(billionths_ / kBillion); }
  std::int64_t billionths() const {
    return std::int64_t(billionths_ % kBillion);
  }
  // Adds `other`. Returns false and adds nothing if whole() would not fit into
  // 64 bits.
  bool Add(const Number& other);

  auto operator<=>(const Number&) const = default;

 private:
  static constexpr std::int64_t kBillion = 1'000'000'000;

  __int128 billionths_ = 0;
};

// "7", "-0.25".
std::string ToText(const Number& number);

std::optional<Number> AsNumber(Slice text);

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_NUMBER_H_
