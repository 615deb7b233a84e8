// Which reruns test a waiver. tests/testdata/cases has whole runs.

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/harness/liveness/fair_world.h"
#include "sim/harness/liveness/fault_rerun.h"
#include "sim/harness/liveness/outage_facts.h"

namespace wringer::sim {
namespace {

using Ids = std::vector<std::string>;

// Writes fail from 10 s to 30 s.
class InterventionsTest : public testing::Test {
 protected:
  void AddFault(std::string id, FaultKind kind, Nanos from, Nanos to) {
    LedgerEntry& entry = ledger_.entries().emplace_back();
    entry.fault.id = std::move(id);
    entry.fault.kind = kind;
    entry.fired = true;
    entry.fired_at = from * kSecond;
    entry.ended_at = to * kSecond;
  }
  std::vector<Ids> Withdrawn() const {
    std::vector<Ids> all;
    for (const Intervention& one : InterventionsFor(outage_, ledger_)) {
      all.push_back(one.withdrawn_faults);
    }
    return all;
  }

  Ledger ledger_;
  Suspicion outage_{.stream = {},
                    .time = {10 * kSecond, 30 * kSecond},
                    .calls = {0, 100},
                    .recovery_time = 4 * kSecond,
                    .waiver = Waiver::kNoMajority};
};

TEST_F(InterventionsTest, OutageWithOneSevereFaultNeedsNoRerun) {
  AddFault("over", FaultKind::kSlowDisk, 1, 5);
  AddFault("crash", FaultKind::kCrash, 10, 30);
  AddFault("afterwards", FaultKind::kPause, 31, 32);
  EXPECT_TRUE(Withdrawn().empty());
}

TEST_F(InterventionsTest, RerunDropsMildAndLaterFaultsTogether) {
  AddFault("drift", FaultKind::kClockDrift, 1, 25);
  AddFault("crash", FaultKind::kCrash, 10, 30);
  AddFault("blip", FaultKind::kPause, 15, 16);
  AddFault("repair", FaultKind::kHeal, 30, 30);
  EXPECT_EQ(Withdrawn(), (std::vector<Ids>{{"drift", "blip"}}));
}

TEST_F(InterventionsTest, RerunKeepsFaultAtTheStartOfTheOutage) {
  outage_.last_response = 11 * kSecond;
  AddFault("crash", FaultKind::kCrash, 11, 30);
  AddFault("blip", FaultKind::kPause, 15, 16);
  EXPECT_EQ(Withdrawn(), (std::vector<Ids>{{"blip"}}));
}

TEST_F(InterventionsTest, RerunsDropEachSevereFaultInTurn) {
  AddFault("cut", FaultKind::kPartition, 1, 30);
  AddFault("crash", FaultKind::kCrash, 10, 30);
  EXPECT_EQ(Withdrawn(), (std::vector<Ids>{{"cut"}, {"crash"}}));
}

// PostgreSQL's standbys notice a rebooted primary 10 s after their last
// message, however short the power loss was.
TEST_F(InterventionsTest, RerunOmitsFaultThatBeganWithTheOutage) {
  AddFault("cut", FaultKind::kPartition, 1, 30);
  AddFault("crash", FaultKind::kCrash, 10, 30);
  const std::vector<Intervention> all = InterventionsFor(outage_, ledger_);
  ASSERT_EQ(all.size(), 2);
  EXPECT_EQ(all[0].omitted_faults, Ids{});
  EXPECT_EQ(all[1].omitted_faults, Ids{"crash"});
}

TEST_F(InterventionsTest, OutageExcusedByDataLossIsNotRerun) {
  Suspicion lossy = outage_;
  lossy.waiver = Waiver::kSilentLoss;
  outage_.time.to_ns = 20 * kSecond;
  std::vector outages = {TestedOutage(lossy), TestedOutage(outage_)};
  EXPECT_EQ(OutageToTest(&outages), &outages[1]);
  outages.pop_back();
  EXPECT_EQ(OutageToTest(&outages), nullptr);
}

TEST_F(InterventionsTest, DetectsOutagesThatLastLongAfterTheFault) {
  Scenario scenario;
  AddFault("crash", FaultKind::kCrash, 10, 14);
  EXPECT_TRUE(PersistsAfterTrigger(outage_, scenario, ledger_));
  AddFault("pause", FaultKind::kPause, 14, 15);
  EXPECT_FALSE(PersistsAfterTrigger(outage_, scenario, ledger_));
  outage_.lasted_to_end = true;
  EXPECT_TRUE(PersistsAfterTrigger(outage_, scenario, ledger_));
}

TEST(RequiredSuccessRate, IsNinetyPercentOrHalfWhileFaultsRemain) {
  EXPECT_FALSE(FailsTooOften({.ok = 90, .all = 100}, false));
  EXPECT_TRUE(FailsTooOften({.ok = 89, .all = 100}, false));
  EXPECT_FALSE(FailsTooOften({.ok = 50, .all = 100}, true));
  EXPECT_TRUE(FailsTooOften({.ok = 49, .all = 100}, true));
  EXPECT_FALSE(FailsTooOften({.ok = 1, .all = 3}, false));
  EXPECT_TRUE(FailsTooOften({.ok = 1, .all = 4}, false));
}

}  // namespace
}  // namespace wringer::sim
