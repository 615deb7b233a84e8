#include "reports/stats/histogram.h"

#include <algorithm>
#include <bit>

namespace wringer::reports {

// Values below 2^kSubBucketBits have a bucket each. For greater values, the
// index is made of the position of the highest bit and the kSubBucketBits bits
// after it.
std::size_t Histogram::BucketIndexOf(std::uint64_t value) {
  constexpr std::uint64_t kLinear = std::uint64_t{1} << kSubBucketBits;
  if (value < kLinear) return value;
  const auto top = static_cast<unsigned>(std::bit_width(value)) - 1;
  const unsigned shift = top - kSubBucketBits;
  const std::uint64_t sub = (value >> shift) - kLinear;
  return (shift + 1) * kLinear + sub;
}

std::uint64_t Histogram::BucketLowerBound(std::size_t index) {
  constexpr std::uint64_t kLinear = std::uint64_t{1} << kSubBucketBits;
  if (index < kLinear) return index;
  const std::uint64_t shift = index / kLinear - 1;
  return (index % kLinear + kLinear) << shift;
}

void Histogram::Add(std::int64_t value) {
  value = std::max<std::int64_t>(value, 0);
  const std::size_t index = BucketIndexOf(static_cast<std::uint64_t>(value));
  if (index >= counts_.size()) counts_.resize(index + 1);
  ++counts_[index];
  min_ = count_ == 0 ? value : std::min(min_, value);
  max_ = std::max(max_, value);
  ++count_;
}

std::int64_t Histogram::Quantile(std::uint32_t per_million) const {
  if (count_ == 0) return 0;
  // Compute rank = ceil(count_ * part / 1000000) without overflow. The smallest
  // value has rank 1.
  const std::uint64_t part = std::min<std::uint64_t>(per_million, 1000000);
  const std::uint64_t whole = count_ / 1000000 * part;
  const std::uint64_t rest = (count_ % 1000000 * part + 999999) / 1000000;
  const std::uint64_t rank = std::max<std::uint64_t>(1, whole + rest);
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    seen += counts_[i];
    if (seen < rank) continue;
    return std::min(max_,
                    static_cast<std::int64_t>(BucketLowerBound(i + 1) - 1));
  }
  return max_;
}

}  // namespace wringer::reports
