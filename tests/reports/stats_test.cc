#include <algorithm>
#include <random>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "reports/stats/availability.h"
#include "reports/stats/histogram.h"
#include "tests/reports/history_builder.h"

namespace wringer::reports {
namespace {

TEST(Histogram, QuantilesAreWithinItsPrecision) {
  std::mt19937_64 rng(1);
  std::vector<std::int64_t> values;
  Histogram histogram;
  for (int i = 0; i < 20000; ++i) {
    const auto value = static_cast<std::int64_t>((rng() >> 24) >> (rng() % 39));
    values.push_back(value);
    histogram.Add(value);
  }
  std::sort(values.begin(), values.end());
  for (const std::uint32_t q : {0u, 1u, 500000u, 990000u, 999990u, 1000000u}) {
    const std::size_t rank =
        std::max<std::size_t>(1, (values.size() * q + 999999) / 1000000);
    const std::int64_t exact = values[rank - 1];
    EXPECT_GE(histogram.Quantile(q), exact);
    EXPECT_LE(histogram.Quantile(q), exact + exact / 64 + 1);
  }
  EXPECT_EQ(histogram.min(), values.front());
  EXPECT_EQ(histogram.max(), values.back());
  EXPECT_EQ(histogram.count(), values.size());
}

TEST(Histogram, SmallValuesAreExact) {
  Histogram histogram;
  for (std::int64_t v = 1; v <= 100; ++v) histogram.Add(v);
  for (std::uint32_t v = 1; v <= 100; ++v) {
    EXPECT_EQ(histogram.Quantile(v * 10000), v);
  }
}

TEST(Histogram, HandlesEmptyInputAndExtremeValues) {
  Histogram histogram;
  EXPECT_EQ(histogram.Quantile(500000), 0);
  histogram.Add(-5);
  histogram.Add(std::numeric_limits<std::int64_t>::max());
  EXPECT_EQ(histogram.min(), 0);
  EXPECT_EQ(histogram.Quantile(1000000),
            std::numeric_limits<std::int64_t>::max());
}

constexpr std::int64_t kMilli = HistoryBuilder::kMs;

// The stream of the reads or of the writes of a history without groups.
ServiceAvailability Served(const History& history, bool reads,
                           const LoadSpan& load = {}) {
  for (StreamAvailability& stream : MeasureAvailability(history, load)) {
    if (stream.is_read_stream == reads) return std::move(stream.service);
  }
  ADD_FAILURE() << "nothing was called";
  return ServiceAvailability({}, load);
}

TEST(Availability, WorstWindowSlidesAndCanExcludeFaultPeriods) {
  HistoryBuilder s;
  for (std::uint64_t t = 0; t < 100; ++t) {
    const OpIndex i = s.Put("k", t * 10, t * 10 + 1);
    if (t >= 35 && t < 60) s[i].outcome = Outcome::kFail;
  }
  s.history.AddFault({.id = "cut",
                      .start_ns = 400 * kMilli,
                      .stop_ns = 600 * kMilli,
                      .effective = true});
  s.history.Seal();
  const ServiceAvailability writes = Served(s.history, false);
  EXPECT_EQ(writes.CountCalls({0, 1000 * kMilli}).OkPerMillion(), 750000u);
  // From the call after the last answer, at 341 ms, to the next answer.
  EXPECT_EQ(writes.longest_wait().from_ns, 350 * kMilli);
  EXPECT_EQ(writes.longest_wait().to_ns, 601 * kMilli);
  EXPECT_EQ(writes.WorstWindow(100 * kMilli, {})->availability_ppm, 0u);
  // Half of the calls before the fault, from 300 ms on, failed.
  const auto outside =
      writes.WorstWindow(100 * kMilli, FaultIntervals(s.history));
  ASSERT_TRUE(outside);
  EXPECT_EQ(outside->from_ns, 300 * kMilli);
  EXPECT_EQ(outside->availability_ppm, 500000u);
  EXPECT_FALSE(writes.WorstWindow(1000 * kMilli, FaultIntervals(s.history)));
}

TEST(Availability, OneResponsePerSecondDoesNotHideAnOutage) {
  HistoryBuilder s;
  // Each second one write is answered, after 950 ms.
  for (std::uint64_t t = 0; t < 10000; ++t) {
    const bool stands_still = t >= 3000 && t < 8000 && t % 1000 >= 50;
    if (stands_still && t % 1000 == 50) s.Put("k", t, t + 950);
    if (!stands_still) s.Put("k", t, t + 1);
  }
  s.history.Seal();
  const ServiceAvailability writes =
      Served(s.history, false, {.timeout_ns = 900 * kMilli});
  EXPECT_EQ(writes.outages().size(), 5u);
  const auto worst = writes.WorstWindow(5000 * kMilli, {});
  ASSERT_TRUE(worst);
  EXPECT_GE(worst->from_ns, 3000 * kMilli);
  EXPECT_LE(worst->from_ns, 3050 * kMilli);
  EXPECT_LE(worst->availability_ppm, 60000u);
  EXPECT_EQ(writes.TimeServedPpm({0, 3000 * kMilli}), 1000000u);
}

TEST(Availability, HungWriteCountsAsWriteDowntime) {
  HistoryBuilder s;
  // One write waits for eight seconds; reads go on.
  s.Put("k", 500, 8500);
  for (std::uint64_t t = 0; t < 100; ++t) s.Get("k", 0, t * 100, t * 100 + 1);
  s.history.Seal();
  const auto worst = [&](bool reads) {
    return Served(s.history, reads, {.timeout_ns = 1000 * kMilli})
        .WorstWindow(5000 * kMilli, {})
        ->availability_ppm;
  };
  EXPECT_EQ(worst(/*reads=*/true), 1000000u);
  EXPECT_EQ(worst(/*reads=*/false), 0u);
}

// Random writes of four clients, with stalls of up to 1 s. Half of the
// histories also have reads that fail.
TEST(Availability, IsCompleteExactlyIfEveryCallSucceedsInTime) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    std::mt19937_64 rng(seed);
    HistoryBuilder s;
    std::uint64_t slowest = 0;
    for (std::uint64_t i = 0, t = 0; i < 100; ++i) {
      const std::uint64_t wait = 1 + rng() % (rng() % 10 == 0 ? 1000 : 5);
      s[s.Put("k", t, t + wait)].client = std::uint32_t(1 + rng() % 4);
      if (seed % 2 == 0) s[s.Get("k", 0, t, t + 1)].outcome = Outcome::kFail;
      slowest = std::max(slowest, wait);
      t += seed % 2 == 0 ? 1 + rng() % 40 : wait + rng() % 100;
    }
    s.history.Seal();
    const auto worst = [&](std::uint64_t timeout) {
      return Served(s.history, false,
                    {.timeout_ns = std::int64_t(timeout) * kMilli})
          .WorstWindow(500 * kMilli, {})
          ->availability_ppm;
    };
    EXPECT_EQ(worst(slowest), 1000000u) << seed;
    EXPECT_LT(worst(slowest - 1), 1000000u) << seed;
  }
}

TEST(Availability, ReadOutageThatBlocksAllClientsIsAlsoAWriteOutage) {
  HistoryBuilder s;
  for (std::uint64_t t = 0; t < 10; ++t) s.Get("k", 0, t * 2, t * 2 + 1);
  for (std::uint64_t t = 0; t < 10; ++t) s.Put("k", t * 2, t * 2 + 1);
  s.Put("k", 90, 101);  // was on its way when the outage began
  s.Get("k", 0, 100, 610);
  s.Put("k", 600, 602);
  const ServiceAvailability writes = Served(s.history, false);
  ASSERT_EQ(writes.outages().size(), 1u);
  EXPECT_EQ(writes.longest_wait().from_ns, 101 * kMilli);
  EXPECT_EQ(writes.longest_wait().to_ns, 602 * kMilli);
  EXPECT_EQ(writes.CountCalls({0, 1000 * kMilli}).all, 12u);
  // It is downtime only if the read took too long.
  EXPECT_EQ(writes.TimeServedPpm({200 * kMilli, 600 * kMilli}), 1000000u);
  EXPECT_EQ(Served(s.history, false, {.timeout_ns = 500 * kMilli})
                .TimeServedPpm({200 * kMilli, 600 * kMilli}),
            0u);
  // One write that succeeds shows that only the reads had an outage.
  s.Put("k", 110, 112);
  EXPECT_TRUE(Served(s.history, false).outages().empty());
}

TEST(Availability, SteadyHighLatencyIsNotAnOutage) {
  HistoryBuilder s;
  for (std::uint64_t t = 0; t < 50; ++t) s.Put("k", t * 200, t * 200 + 199);
  s.history.Seal();
  const ServiceAvailability writes = Served(s.history, false);
  EXPECT_TRUE(writes.outages().empty());
  EXPECT_EQ(writes.longest_wait().length(), 199 * kMilli);
}

TEST(Availability, FastClientDoesNotMakeASlowClientCountAsAnOutage) {
  HistoryBuilder s;
  for (std::uint64_t t = 0; t < 10; ++t) {
    s[s.Put("k", t * 200, t * 200 + 199)].client = 2;
    for (std::uint64_t i = 0; i < 20; ++i) {
      s[s.Put("k", t * 200 + i, t * 200 + i + 1)].client = 1;
    }
  }
  s.history.Seal();
  EXPECT_TRUE(Served(s.history, false).outages().empty());
}

TEST(Availability, FailedRequestsAreAnOutageUntilTheNextSuccess) {
  HistoryBuilder s;
  for (std::uint64_t t = 0; t < 100; ++t) {
    const OpIndex i = s.Put("k", t * 20, t * 20 + 1);
    if (t >= 20 && t < 80) s[i].outcome = Outcome::kFail;
  }
  s.history.Seal();
  const ServiceAvailability writes = Served(s.history, false);
  ASSERT_EQ(writes.outages().size(), 1u);
  EXPECT_EQ(writes.outages()[0].from_ns, 400 * kMilli);
  EXPECT_EQ(writes.outages()[0].to_ns, 1601 * kMilli);
}

TEST(Availability, IsMeasuredPerReplicaGroup) {
  HistoryBuilder s;
  for (std::uint64_t t = 0; t < 100; ++t) {
    s.Put("a", t * 10, t * 10 + 1);
    s[s.Put("b", t * 10 + 5, t * 10 + 6)].outcome = Outcome::kFail;
  }
  s.history.Seal();
  const auto streams = MeasureAvailability(
      s.history, {}, [&](KeyId key, std::int64_t) { return key + 1; });
  ASSERT_EQ(streams.size(), 2u);
  EXPECT_EQ(streams[0].group, 1u);
  EXPECT_EQ(streams[0].service.AvailabilityPpm({0, 1000 * kMilli}), 1000000u);
  EXPECT_EQ(streams[1].service.AvailabilityPpm({0, 1000 * kMilli}), 0u);
}

TEST(Availability, IgnoresOperationsOutsideTheLoadPhase) {
  HistoryBuilder s;
  s.Put("k", 1, 2);
  s.Put("k", 500, 900);
  const LoadSpan load{.from = 100 * kMilli, .to = 400 * kMilli};
  EXPECT_TRUE(MeasureAvailability(s.history, load).empty());
  EXPECT_EQ(MeasureLatency(s.history, false, load).count(), 0u);
}

TEST(Availability, ScanCountsAsARead) {
  HistoryBuilder s;
  for (const Outcome outcome : {Outcome::kOk, Outcome::kFail}) {
    const std::size_t scan = s.history.CallScan({}, {1, 1 * kMilli});
    s.history.CompleteScan(scan, outcome, {2, 5 * kMilli});
  }
  const auto streams = MeasureAvailability(s.history);
  ASSERT_EQ(streams.size(), 1u);
  EXPECT_TRUE(streams[0].is_read_stream);
  EXPECT_EQ(streams[0].service.CountCalls({0, 100 * kMilli}).all, 2u);
  EXPECT_EQ(streams[0].service.AvailabilityPpm({0, 100 * kMilli}), 500000u);
  EXPECT_EQ(MeasureLatency(s.history, false).max(), 4 * kMilli);
}

TEST(Availability, FailedWriteTransactionCountsAsAWrite) {
  HistoryBuilder s;
  const std::size_t txn = s.history.CallTxn({}, {1, 1 * kMilli});
  s.history.transaction(txn).accesses = {{.key = 1, .writes = true}};
  s.history.CompleteTxn(txn, Outcome::kFail, {2, 5 * kMilli});
  const auto streams = MeasureAvailability(s.history);
  ASSERT_EQ(streams.size(), 1u);
  EXPECT_FALSE(streams[0].is_read_stream);
}

TEST(Availability, LatencyCanExcludeFaultPeriods) {
  HistoryBuilder s;
  s.Put("k", 1, 2);
  s.Put("k", 10, 60);
  s.history.AddFault({.id = "slow",
                      .start_ns = 20 * HistoryBuilder::kMs,
                      .stop_ns = 30 * HistoryBuilder::kMs,
                      .effective = true});
  EXPECT_EQ(MeasureLatency(s.history, false).max(), 50 * HistoryBuilder::kMs);
  EXPECT_EQ(MeasureLatency(s.history, true).max(), 1 * HistoryBuilder::kMs);
}

TEST(Availability, NoRequestsMeansNoDowntime) {
  const ServiceAvailability service({}, {});
  EXPECT_FALSE(service.AvailabilityPpm({0, 1000}));
  EXPECT_FALSE(service.WorstWindow(1000, {}));
  EXPECT_EQ(Tally().OkPerMillion(), 1000000u);
}

}  // namespace
}  // namespace wringer::reports
