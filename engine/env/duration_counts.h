// A histogram of durations, for monitoring. The buckets are fixed, so the
// counts of several nodes can be added.
#ifndef WR_ENGINE_ENV_DURATION_COUNTS_H_
#define WR_ENGINE_ENV_DURATION_COUNTS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <numeric>

#include "engine/base/types.h"

namespace wringer {

class DurationHistogram {
 public:
  // The upper bound of each bucket. An extra last bucket counts longer
  // durations.
  static constexpr std::array<Nanos, 16> kUpperBounds = {
      50 * kMicrosecond,  100 * kMicrosecond, 250 * kMicrosecond,
      500 * kMicrosecond, 1 * kMillisecond,   2500 * kMicrosecond,
      5 * kMillisecond,   10 * kMillisecond,  25 * kMillisecond,
      50 * kMillisecond,  100 * kMillisecond, 250 * kMillisecond,
      500 * kMillisecond, 1 * kSecond,        2500 * kMillisecond,
      10 * kSecond};

  void Add(Nanos duration, std::uint64_t times = 1) {
    std::size_t bucket = 0;
    while (bucket < kUpperBounds.size() && duration > kUpperBounds[bucket])
      ++bucket;
    counts_[bucket] += times;
    sum_ += duration * Nanos(times);
  }

  // The count of each bucket, not cumulative.
  const std::array<std::uint64_t, kUpperBounds.size() + 1>& counts() const {
    return counts_;
  }
  std::uint64_t total_count() const {
    return std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
  }
  Nanos sum() const { return sum_; }

 private:
  std::array<std::uint64_t, kUpperBounds.size() + 1> counts_{};
  Nanos sum_ = 0;
};

}  // namespace wringer

#endif  // WR_ENGINE_ENV_DURATION_COUNTS_H_
