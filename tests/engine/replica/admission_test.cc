// Admission control, in front of a server that is modelled here.
#include "engine/replica/admission.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <utility>

namespace wringer::replica {
namespace {

using Decision = Admission::Decision;

constexpr Nanos kTimeout = 400 * kMillisecond;

class AdmissionTest : public ::testing::Test, public env::Clock {
 protected:
  struct Counts {
    int in_time = 0;
    int refused = 0;
  };

  Nanos Monotonic() const override { return now_; }
  Nanos Wall() const override { return 0; }
  env::Instant Now() const override { return {now_, 0}; }

  // For one second, a request arrives every millisecond. The server needs
  // `work` for each, one after another; the answer then takes `travel`.
  Counts Second(Nanos work, Nanos travel = 0) {
    Counts counts;
    for (int i = 0; i < 1000; ++i, now_ += kMillisecond) {
      for (; !open_.empty() && open_.front().first <= now_; open_.pop_front()) {
        counts.in_time += !admission_.Expired(open_.front().second);
        admission_.OnResponded(open_.front().second, /*served=*/true);
      }
      if (admission_.Decide(request_) != Decision::kAdmit) {
        ++counts.refused;
        continue;
      }
      free_at_ = std::max(free_at_, now_) + work;
      open_.emplace_back(free_at_ + travel, admission_.Admit(request_));
    }
    return counts;
  }

  Nanos now_ = kSecond;
  Admission admission_{this};
  Admission::Request request_{.timeout = kTimeout};
  Nanos free_at_ = 0;
  std::deque<std::pair<Nanos, Admission::AdmittedRequest>> open_;
};

TEST_F(AdmissionTest, OverloadedServerKeepsGoodputNearCapacity) {
  for (int i = 0; i < 3; ++i) Second(4 * kMillisecond);
  for (int i = 0; i < 3; ++i) EXPECT_GE(Second(4 * kMillisecond).in_time, 245);
  Second(kMillisecond / 2);
  EXPECT_EQ(Second(kMillisecond / 2).refused, 0) << "the overload is over";
}

TEST_F(AdmissionTest, LateResponsesThrottleACoordinatorOnlyTemporarily) {
  request_.model_timeout = 300 * kMillisecond;
  const Nanos travel = 50 * kMillisecond;
  EXPECT_EQ(Second(kMicrosecond, travel).refused, 0);
  request_.overdue_responses += 50;
  EXPECT_EQ(Second(kMicrosecond, travel).refused, 0) << "most succeed";
  request_.overdue_responses += 500;
  EXPECT_GT(Second(kMicrosecond, travel).refused, 200);
  for (int i = 0; i < 3; ++i) Second(kMicrosecond, travel);
  EXPECT_EQ(Second(kMicrosecond, travel).refused, 0);
}

TEST_F(AdmissionTest, BacklogAfterABurstIsBounded) {
  request_.timeout = kSecond;
  Second(kMicrosecond);
  Second(12 * kMillisecond);  // twelve times the capacity
  EXPECT_LT(free_at_ - now_, 2 * kSecond);
}

TEST_F(AdmissionTest, HighLatencyWithoutQueueingIsNotOverload) {
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(Second(kMicrosecond, kTimeout * 9 / 10).refused, 0);
  }
}

TEST_F(AdmissionTest, AdaptsToAHigherBaselineLatency) {
  Second(kMicrosecond);
  for (int i = 0; i < 40; ++i) Second(kMicrosecond, kTimeout * 3 / 4);
  EXPECT_EQ(Second(kMicrosecond, kTimeout * 3 / 4).refused, 0);
}

TEST_F(AdmissionTest, BriefStallIsNotOverload) {
  Second(kMicrosecond);
  free_at_ = now_ + 900 * kMillisecond;
  EXPECT_EQ(Second(kMicrosecond).refused, 0);
  EXPECT_EQ(Second(kMicrosecond).refused, 0);
}

TEST_F(AdmissionTest, StalledServerIsReportedAsNotServing) {
  Second(kMicrosecond);
  EXPECT_TRUE(admission_.IsMakingProgress(request_));
  now_ += 2 * kTimeout;
  EXPECT_FALSE(admission_.IsMakingProgress(request_));
}

TEST_F(AdmissionTest, OnlyRequestsWithADeadlineAreDroppedWhenLate) {
  request_.cpu_wait = kTimeout;
  EXPECT_EQ(admission_.Decide(request_), Decision::kDrop);
  request_.timeout = 0;
  EXPECT_EQ(admission_.Decide(request_), Decision::kAdmit);
}

TEST_F(AdmissionTest, SustainedCpuQueueingStillAdmitsSomeRequests) {
  request_.cpu_wait = kTimeout / 4;
  const Counts first = Second(kMicrosecond, 100 * kMillisecond);
  EXPECT_GE(first.in_time, 100) << "a burst is admitted";
  const Counts later = Second(kMicrosecond, 100 * kMillisecond);
  EXPECT_GT(later.refused, 900);
  EXPECT_GT(later.in_time, 0);
}

TEST_F(AdmissionTest, ANewLeaderWithABacklogRefusesWritesUntilItDrains) {
  request_.store_delay = 10 * kTimeout;
  request_.store_backlog = 40;
  Second(kMicrosecond);
  EXPECT_EQ(Second(kMicrosecond).refused, 1000);
  request_.store_backlog = 1;
  EXPECT_EQ(Second(kMicrosecond).refused, 0);
}

TEST_F(AdmissionTest, LargeUncommittedBacklogRejectsWrites) {
  request_.log_end = LogIndex{1000};
  request_.committed = LogIndex{990};
  EXPECT_EQ(Second(kMicrosecond).refused, 0) << "a short end is no backlog";
  request_.committed = LogIndex{500};
  Second(kMicrosecond);
  EXPECT_EQ(Second(kMicrosecond).refused, 1000);
  EXPECT_EQ(admission_.Decide(request_), Decision::kRefuseAsStuck);
  for (int i = 0; i < 100; ++i, now_ += 10 * kMillisecond) {
    request_.committed = request_.log_end;
    request_.log_end = request_.committed + 500;
    EXPECT_EQ(admission_.Decide(request_), Decision::kAdmit) << "it is fast";
  }
}

TEST_F(AdmissionTest, BacklogOfManyReplicationWindowsRejectsWrites) {
  Second(kMicrosecond, kTimeout / 10);
  request_.window_messages = 2;
  request_.message_bytes = 1000;
  request_.bytes = 190;  // so ten entries are one window
  request_.committed = LogIndex{100};
  request_.log_end = LogIndex{135};
  EXPECT_EQ(admission_.Decide(request_), Decision::kAdmit);
  request_.log_end = LogIndex{160};
  EXPECT_EQ(admission_.Decide(request_), Decision::kRefuse);
}

TEST_F(AdmissionTest, HungRequestsDoNotBlockAllAdmission) {
  request_.store_delay = kTimeout;
  const Counts counts = Second(kMicrosecond, 3600 * kSecond);
  EXPECT_GT(counts.refused, 800);
  EXPECT_LT(Second(kMicrosecond, 3600 * kSecond).refused, 1000);
}

TEST_F(AdmissionTest, StorageQueueingDoesNotRaiseTheBaselineLatency) {
  request_.store_delay = 10 * kTimeout;
  const Admission::AdmittedRequest queued = admission_.Admit(request_);
  now_ += request_.store_delay;
  admission_.OnResponded(queued, /*served=*/true);
  request_.store_delay = kTimeout * 3 / 4;
  request_.store_backlog = 40;
  Second(kMicrosecond);
  EXPECT_EQ(Second(kMicrosecond).refused, 1000);
}

}  // namespace
}  // namespace wringer::replica
