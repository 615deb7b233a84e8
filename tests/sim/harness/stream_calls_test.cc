#include "sim/harness/stream_calls.h"

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

// A call every `every` for 20 s. In [from, to), one of `one_in` is answered,
// and the others fail after `wait`.
StreamCalls CallsWithOutage(Nanos every, Nanos from, Nanos to, Nanos wait,
                            int one_in = 0) {
  StreamCalls calls;
  int i = 0;
  for (Nanos at = 0; at < 20 * kSecond; at += every) {
    const bool ok = at < from || at >= to || (one_in > 0 && ++i % one_in == 0);
    calls.Add(at, at + (ok ? kMillisecond : wait), ok);
  }
  calls.Sort();
  return calls;
}

constexpr reports::Interval kWholeLoad{0, 20 * kSecond};
constexpr Nanos kOften = 10 * kMillisecond;

TEST(OutageDetection, IgnoresOutagesShorterThanTheRecoveryTime) {
  const StreamCalls calls =
      CallsWithOutage(kOften, 5 * kSecond, 11 * kSecond, kMillisecond);
  const auto outages = calls.Outages(kWholeLoad, 4 * kSecond);
  ASSERT_EQ(outages.size(), 1u);
  EXPECT_LT(outages[0].from_ns, 5'500 * kMillisecond);
  EXPECT_GT(outages[0].to_ns, 10'500 * kMillisecond);
  EXPECT_TRUE(calls.Outages(kWholeLoad, 7 * kSecond).empty());
  EXPECT_TRUE(calls.Outages({8 * kSecond, 20 * kSecond}, 4 * kSecond).empty());
}

TEST(OutageDetection, OccasionalResponsesDoNotEndAnOutage) {
  for (const int one_in : {20, 5}) {
    const StreamCalls calls = CallsWithOutage(kOften, 5 * kSecond, 15 * kSecond,
                                              kMillisecond, one_in);
    EXPECT_EQ(calls.Outages(kWholeLoad, 4 * kSecond).empty(), one_in == 5);
    EXPECT_FALSE(calls.MostCallsAnswered({6 * kSecond, 7 * kSecond}));
    EXPECT_TRUE(calls.MostCallsAnswered({16 * kSecond, 17 * kSecond}));
  }
}

TEST(OutageDetection, SparseRequestsShowAnOutageOnlyIfTheyWaitLong) {
  for (const Nanos wait : {kMillisecond, 3 * kSecond}) {
    const StreamCalls calls =
        CallsWithOutage(3 * kSecond, 3 * kSecond, 18 * kSecond, wait);
    EXPECT_EQ(calls.Outages(kWholeLoad, 4 * kSecond).empty(),
              wait == kMillisecond);
  }
}

TEST(OutageDetection, OneSlowTransactionIsNotAGroupOutage) {
  StreamCalls calls;
  calls.IgnoreSingleCalls();
  const reports::Interval run{0, 20 * kSecond};
  calls.Add(5 * kSecond, 15 * kSecond, /*answered=*/false);
  EXPECT_TRUE(calls.Outages(run, 4 * kSecond).empty());
  calls.Add(6 * kSecond, 15 * kSecond, /*answered=*/false);
  EXPECT_EQ(calls.Outages(run, 4 * kSecond).size(), 1u);
}

TEST(OutageDetection, MessageLossExcusesOnlyAFewFailedRequests) {
  for (const Nanos every : {3 * kSecond, kOften}) {
    StreamCalls calls =
        CallsWithOutage(every, 3 * kSecond, 18 * kSecond, 3 * kSecond);
    calls.TolerateMessageLoss();
    EXPECT_EQ(calls.Outages(kWholeLoad, 4 * kSecond).empty(), every != kOften);
  }
}

TEST(OutageDetection, FlagsIntervalInWhichHalfOfTheRequestsFail) {
  const StreamCalls calls = CallsWithOutage(kOften, 10 * kSecond, 20 * kSecond,
                                            kMillisecond, /*one_in=*/2);
  EXPECT_TRUE(calls.HasHighFailureRate({10 * kSecond, 20 * kSecond}));
  EXPECT_FALSE(calls.HasHighFailureRate({0, 11 * kSecond}));
  EXPECT_FALSE(
      calls.HasHighFailureRate({15 * kSecond, 15 * kSecond + 5 * kOften}));
}

TEST(OutageDetection, IdleIntervalIsNeitherAvailableNorAnOutage) {
  StreamCalls calls;
  for (Nanos i = 0; i < 50; ++i) calls.Add(i, i + 1, false);
  calls.Sort();
  EXPECT_TRUE(calls.Outages(kWholeLoad, 4 * kSecond).empty());
  EXPECT_FALSE(calls.MostCallsAnswered({kSecond, 2 * kSecond}));
}

}  // namespace
}  // namespace wringer::sim
