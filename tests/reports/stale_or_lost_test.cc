// A history without a final state proves a lost write only in some cases. The
// others are stale reads.
#include <set>
#include <string>

#include "gtest/gtest.h"
#include "reports/check/check_history.h"
#include "tests/reports/history_builder.h"

namespace wringer::reports {
namespace {

// n1 acknowledges two writes of one key.
class StaleOrLost : public testing::Test {
 protected:
  using Kinds = std::set<std::string>;

  OpIndex On(Slice node, OpIndex op) {
    sketch_[op].node = sketch_.history.InternName(node);
    return op;
  }
  void Read(Slice node, Tag saw, std::uint64_t at) {
    On(node, sketch_.Get("k", saw, at, at + 1));
  }
  void Note(Slice node, NodeEventKind kind) {
    sketch_.history.AddNodeEvent({.ns = 4 * HistoryBuilder::kMs,
                                  .node = sketch_.history.InternName(node),
                                  .kind = kind});
  }
  // A partition during the second write.
  void CutUntil(std::int64_t stop_ms) {
    sketch_.history.AddFault({.kind = "partition",
                              .start_ns = 3 * HistoryBuilder::kMs,
                              .stop_ns = stop_ms * HistoryBuilder::kMs,
                              .effective = true});
  }
  Kinds KindsFound(const CheckOptions& options = {}) {
    sketch_.history.Seal();
    Kinds kinds;
    for (const CheckResult& check : CheckHistory(sketch_.history, options)) {
      for (const Finding& finding : check.findings)
        kinds.insert(FindingKindName(finding.kind));
    }
    return kinds;
  }

  HistoryBuilder sketch_;
  const Tag old_ = sketch_.TagOf(On("n1", sketch_.Put("k", 1, 2)));
  const Tag new_ = sketch_.TagOf(On("n1", sketch_.Put("k", 3, 4)));
};

TEST_F(StaleOrLost, StaleIfAnotherNodeStillHasTheWrite) {
  Read("n1", new_, 5);
  Read("n2", old_, 7);
  EXPECT_EQ(KindsFound(), Kinds{"stale-read"});
}

TEST_F(StaleOrLost, StaleReadIsReportedEvenByTheDurabilityCheck) {
  Read("n1", new_, 5);
  Read("n2", old_, 7);
  EXPECT_EQ(KindsFound({.checks = {Check::kLostAcks}}), Kinds{"stale-read"});
}

TEST_F(StaleOrLost, StaleIfTheWriteIsOverwrittenBeforeALossIsProven) {
  Note("n1", NodeEventKind::kDown);
  Read("n2", old_, 5);
  On("n1", sketch_.Put("k", 7, 8));
  EXPECT_EQ(KindsFound(), Kinds{"stale-read"});
}

TEST_F(StaleOrLost, StaleIfANewerWriteIsReadAfterwards) {
  Note("n1", NodeEventKind::kDown);
  const Tag successor = sketch_.TagOf(On("n1", sketch_.Put("k", 5, 6)));
  Read("n1", old_, 7);
  Read("n1", successor, 9);
  EXPECT_EQ(KindsFound(), Kinds{"stale-read"});
}

TEST_F(StaleOrLost, StaleIfTheCrashPrecededANewerWrite) {
  Note("n1", NodeEventKind::kDown);
  On("n1", sketch_.Put("k", 5, 6));
  Read("n1", old_, 7);
  On("n1", sketch_.Put("k", 9, 10));
  EXPECT_EQ(KindsFound(), Kinds{"stale-read"});
}

// A read cache explains this as well as a loss does.
TEST_F(StaleOrLost, StaleIfANodeReturnsAnOldValueWithoutAFault) {
  Read("n1", old_, 5);
  On("n1", sketch_.Put("k", 7, 8));
  EXPECT_EQ(KindsFound(), Kinds{"stale-read"});
}

TEST_F(StaleOrLost, LostIfTheWriteIsNeverReadOrOverwritten) {
  Read("n1", old_, 5);
  EXPECT_EQ(KindsFound(), Kinds{"lost-ack"});
}

TEST_F(StaleOrLost, LostIfTheAckingNodeLacksTheWriteAfterAFault) {
  CutUntil(5);
  Read("n1", old_, 5);
  On("n1", sketch_.Put("k", 7, 8));
  EXPECT_EQ(KindsFound(), Kinds{"lost-ack"});
}

TEST_F(StaleOrLost, LostIfAStandbyTakesOverWithoutTheWrite) {
  Note("n1", NodeEventKind::kDown);
  Read("n2", old_, 5);
  On("n2", sketch_.Put("k", 7, 8));
  EXPECT_EQ(KindsFound(), Kinds{"lost-ack"});
}

TEST_F(StaleOrLost, LostWriteOnAnotherKeyIsReportedAsALoss) {
  Read("n2", old_, 5);
  On("n1", sketch_.Put("k", 7, 8));
  On("n1", sketch_.Put("other", 9, 10));
  On("n1", sketch_.Get("other", kInitialTag, 11, 12));
  EXPECT_EQ(KindsFound(), Kinds{"lost-ack"});
}

TEST_F(StaleOrLost, StaleIfTheHealthyAckingNodeIsNeverRead) {
  Read("n2", old_, 5);
  EXPECT_EQ(KindsFound(), Kinds{"stale-read"});
}

TEST_F(StaleOrLost, LostIfThePartitionedAckingNodeNeverServesAgain) {
  CutUntil(5);
  Read("n2", old_, 7);
  EXPECT_EQ(KindsFound(), Kinds{"lost-ack"});
}

TEST_F(StaleOrLost, StaleIfTheAckingNodeServesAgainAfterAPartition) {
  CutUntil(5);
  Read("n2", old_, 7);
  On("n1", sketch_.Put("other", 9, 10));
  EXPECT_EQ(KindsFound(), Kinds{"stale-read"});
}

TEST_F(StaleOrLost, StaleIfTheReadHappensDuringThePartition) {
  CutUntil(9);
  Read("n2", old_, 7);
  EXPECT_EQ(KindsFound(), Kinds{"stale-read"});
}

TEST_F(StaleOrLost, LostIfTheAckingNodeAlsoLacksTheWrite) {
  Read("n2", old_, 5);
  Read("n1", old_, 7);
  EXPECT_EQ(KindsFound(), Kinds{"lost-ack"});
}

TEST_F(StaleOrLost, LostIfNoSurvivingNodeHasTheWrite) {
  Note("n1", NodeEventKind::kDown);
  Read("n2", old_, 5);
  EXPECT_EQ(KindsFound(), Kinds{"lost-ack"});
}

TEST_F(StaleOrLost, LostIfTheLeaderLacksTheWrite) {
  Note("n2", NodeEventKind::kLeader);
  Read("n2", old_, 5);
  On("n1", sketch_.Put("k", 7, 8));
  EXPECT_EQ(KindsFound(), Kinds{"lost-ack"});
}

}  // namespace
}  // namespace wringer::reports
