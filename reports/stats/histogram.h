// A histogram of durations that needs about 13 kB for values up to 1 s. It is
// exact up to 64 ns; above that, the error is at most 1.6 %. The buckets are
// log-linear as in HdrHistogram: each power of two is cut into 64 equal parts.
// Uses only integers.
#ifndef WR_REPORTS_STATS_HISTOGRAM_H_
#define WR_REPORTS_STATS_HISTOGRAM_H_

#include <cstddef>
#include <cstdint>
#include <vector>

namespace wringer::reports {

class Histogram {
 public:
  // Negative values count as 0.
  void Add(std::int64_t value);

  std::uint64_t count() const { return count_; }
  std::int64_t min() const { return count_ == 0 ? 0 : min_; }
  std::int64_t max() const { return max_; }
  // The value that `per_million` of all values do not exceed, rounded up to
  // the end of its bucket but never beyond max(); 0 if empty.
  // Quantile(990000) is p99.
  std::int64_t Quantile(std::uint32_t per_million) const;

 private:
  static constexpr unsigned kSubBucketBits = 6;

  static std::size_t BucketIndexOf(std::uint64_t value);
  static std::uint64_t BucketLowerBound(std::size_t index);

  std::vector<std::uint64_t> counts_;  // grown to the largest index used
  std::uint64_t count_ = 0;
  std::int64_t min_ = 0;
  std::int64_t max_ = 0;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_STATS_HISTOGRAM_H_
