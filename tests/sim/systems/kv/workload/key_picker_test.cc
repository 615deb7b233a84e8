#include "sim/systems/kv/workload/key_picker.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

KeysSpec Zipf(std::uint64_t count, std::uint32_t theta_millionths) {
  KeysSpec spec;
  spec.count = count;
  spec.pick = {KeyDistribution::Kind::kZipf, theta_millionths};
  return spec;
}

std::vector<int> Histogram(const KeysSpec& spec, int draws) {
  const KeyPicker picker(spec);
  const Random random(7, PurposeId("test"));
  std::vector<int> counts(spec.count);
  for (int i = 0; i < draws; ++i) {
    RandomDraw draw = random.At(std::uint64_t(i));
    ++counts[picker.Pick(std::uint64_t(i), &draw)];
  }
  return counts;
}

TEST(FixedPoint, Log2OfPowersIsExact) {
  for (std::uint64_t k = 0; k < 64; ++k) {
    EXPECT_EQ(Log2Fixed32(std::uint64_t{1} << k), k << 32);
  }
}

TEST(FixedPoint, Log2IsAccurateForNonPowersOfTwo) {
  EXPECT_NEAR(double(Log2Fixed32(3)) / 4294967296.0, 1.584962500721156, 1e-9);
  EXPECT_NEAR(double(Log2Fixed32(10)) / 4294967296.0, 3.321928094887362, 1e-9);
}

TEST(FixedPoint, Exp2InvertsLog2) {
  const double one = double(std::uint64_t{1} << 62);
  for (std::uint64_t n : {1u, 2u, 3u, 7u, 100u, 12345u}) {
    EXPECT_NEAR(double(Exp2NegFixed62(Log2Fixed32(n))) / one, 1.0 / double(n),
                1e-8);
  }
  EXPECT_EQ(Exp2NegFixed62(std::uint64_t{63} << 32), 0u);
}

TEST(KeyPicker, UniformReachesEveryKeyEquallyOften) {
  KeysSpec spec;
  spec.count = 10;
  for (int count : Histogram(spec, 100000)) EXPECT_NEAR(count, 10000, 400);
}

TEST(KeyPicker, AscendingCyclesThroughKeysInOrder) {
  KeysSpec spec;
  spec.count = 10;
  spec.pick.kind = KeyDistribution::Kind::kAscending;
  EXPECT_EQ(Histogram(spec, 13),
            (std::vector<int>{2, 2, 2, 1, 1, 1, 1, 1, 1, 1}));
}

TEST(KeyPicker, AscendingKeysSortByName) {
  for (const std::uint32_t count : {1u, 2u, 10u, 11u, 100u, 101u, 1234u}) {
    KeysSpec spec;
    spec.count = count;
    spec.pick.kind = KeyDistribution::Kind::kAscending;
    const KeyPicker picker(spec);
    std::string previous;
    for (std::uint64_t i = 0; i < count; ++i) {
      RandomDraw draw(1, i);
      const std::uint64_t key = picker.Pick(i, &draw);
      ASSERT_LT(key, count);
      ASSERT_LT(previous, std::to_string(key)) << count;
      previous = std::to_string(key);
    }
  }
}

TEST(KeyPicker, ZipfFrequenciesMatchTheDistribution) {
  const std::vector<int> counts = Histogram(Zipf(100, 1'000'000), 200000);
  double harmonic = 0;
  for (int i = 1; i <= 100; ++i) harmonic += 1.0 / i;
  for (int rank : {1, 2, 5, 10}) {
    EXPECT_NEAR(counts[std::size_t(rank - 1)], 200000 / harmonic / rank,
                0.05 * 200000 / harmonic / rank + 60);
  }
}

TEST(KeyPicker, ZipfWithThetaZeroIsUniform) {
  for (int count : Histogram(Zipf(4, 0), 40000)) {
    EXPECT_NEAR(count, 10000, 400);
  }
}

TEST(KeyPicker, ZipfWithLargeThetaMostlyPicksTheFirstKey) {
  const std::vector<int> counts = Histogram(Zipf(64, 9'000'000), 10000);
  EXPECT_GT(counts[0], 9900);
}

}  // namespace
}  // namespace wringer::sim
