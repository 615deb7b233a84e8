// Types and constants for options: sizes in bytes, probabilities and rates in
// parts per million, ranges. All are integers.
#ifndef WR_ENGINE_BASE_QUANTITIES_H_
#define WR_ENGINE_BASE_QUANTITIES_H_

#include <cstdint>

#include "engine/base/types.h"

namespace wringer {

using Ppm = std::uint32_t;  // 1,000,000 means always
inline constexpr Ppm kAlwaysPpm = 1'000'000;

inline constexpr std::uint64_t kKiB = 1024;
inline constexpr std::uint64_t kMiB = 1024 * kKiB;
inline constexpr std::uint64_t kGiB = 1024 * kMiB;

// Both ends included. Invariant: low <= high.
template <typename T>
struct Range {
  T low{};
  T high{};
  bool operator==(const Range&) const = default;
};
using NanosRange = Range<Nanos>;

}  // namespace wringer

#endif  // WR_ENGINE_BASE_QUANTITIES_H_
