#include "engine/shard/load.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace wringer::shard {
namespace {

TEST(LoadMeter, MeasuresTheRecentRequestRateOfARange) {
  LoadMeter meter;
  for (int i = 0; i < 200; ++i) {
    meter.Add(i % 2 == 0 ? "a" : "m", i * 10 * kMillisecond);
  }
  Load load;
  meter.Measure({"", "b"}, 2 * kSecond, &load);
  EXPECT_NEAR(double(load.requests_per_second), 50, 2);
  EXPECT_EQ(load.median_request_key, "a");
  Load none;
  meter.Measure({"x", ""}, 2 * kSecond, &none);
  EXPECT_EQ(none, Load{});
  Load later;
  meter.Measure({"", ""}, 10 * kSecond, &later);
  EXPECT_EQ(later.requests_per_second, 0u);
}

TEST(LoadMeter, EstimatesTheRateWhenItsSampleBufferIsFull) {
  LoadMeter meter;
  for (int i = 0; i < 5000; ++i) meter.Add("k", i * kMillisecond / 10);
  Load load;
  meter.Measure({"", ""}, 500 * kMillisecond, &load);
  EXPECT_NEAR(double(load.requests_per_second), 10'000, 300);
}

TEST(LoadMeter, SplitPointIsolatesAHotFirstKey) {
  LoadMeter meter;
  for (int i = 0; i < 100; ++i) {
    meter.Add(i % 10 == 0 ? "b" : "a", i * 10 * kMillisecond);
  }
  Load load;
  meter.Measure({"a", ""}, kSecond, &load);
  EXPECT_EQ(load.median_request_key, "b");
  meter.Measure({"a", "b"}, kSecond, &(load = {}));
  EXPECT_EQ(load.median_request_key, "");
}

TEST(MedianFinder, ApproximatesTheMedianOfAnyNumberOfKeys) {
  for (const int count : {2, 3, 64, 65, 1000, 100'000}) {
    MedianFinder finder;
    for (int i = 0; i < count; ++i) finder.Add(absl::StrCat(1'000'000 + i));
    const int middle = std::stoi(finder.Median()) - 1'000'000;
    EXPECT_NEAR(middle, count / 2, count / 30 + 1);
  }
  MedianFinder one;
  one.Add("k");
  EXPECT_EQ(one.Median(), "");
}

TEST(ShardLoad, EncodingRoundTrips) {
  const std::vector<KeyRange> ranges = {{"", "b"}, {"b", ""}};
  const std::vector<Load> loads = {{5, 6, "m", "n"}, {}};
  std::string bytes;
  EncodeRanges(ranges, &bytes);
  std::vector<KeyRange> ranges_back;
  ASSERT_TRUE(DecodeRanges(bytes, &ranges_back).ok());
  EXPECT_EQ(ranges_back, ranges);
  bytes.clear();
  EncodeLoads(loads, &bytes);
  std::vector<Load> back;
  ASSERT_TRUE(DecodeLoads(bytes, &back).ok());
  EXPECT_EQ(back, loads);
  bytes.pop_back();
  EXPECT_FALSE(DecodeLoads(bytes, &back).ok());
}

}  // namespace
}  // namespace wringer::shard
