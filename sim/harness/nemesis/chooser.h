// Draws options of a design from one random stream: numbers, probabilities,
// elements of a list.
#ifndef WR_SIM_HARNESS_NEMESIS_CHOOSER_H_
#define WR_SIM_HARNESS_NEMESIS_CHOOSER_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "engine/base/random.h"

namespace wringer::sim {

class RandomChooser {
 public:
  explicit RandomChooser(RandomStream random) : random_(random) {}

  bool PercentChance(std::uint32_t percent) {
    return random_.Chance(percent * 10'000);
  }
  std::int64_t Between(std::int64_t low, std::int64_t high) {
    return random_.Between(low, high);
  }
  std::uint32_t CountBetween(std::uint32_t low, std::uint32_t high) {
    return static_cast<std::uint32_t>(random_.Between(low, high));
  }
  // One element of the array. An element that is listed twice is drawn twice as
  // often.
  template <typename T, std::size_t N>
  T Of(const T (&choices)[N]) {
    return choices[random_.Below(N)];
  }
  // A number from `low` to `high`, each power of two being equally likely. It
  // is at least 1, and a `high` below `low` counts as both.
  std::int64_t LogUniform(std::int64_t low, std::int64_t high) {
    high = std::max<std::int64_t>(high, 1);
    low = std::clamp<std::int64_t>(low, 1, high);
    const auto from = std::int64_t(
        PowerOfTwoMultiple(std::uint64_t(low), std::uint64_t(high)));
    return Between(from, std::min(2 * from - 1, high));
  }
  // Returns one of low, 2 * low, 4 * low, ... up to `high`, all equally likely.
  std::uint64_t PowerOfTwoMultiple(std::uint64_t low, std::uint64_t high) {
    std::uint64_t steps = 0;
    while ((low << (steps + 1)) <= high) ++steps;
    return low << random_.Below(steps + 1);
  }

 private:
  RandomStream random_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_NEMESIS_CHOOSER_H_
