#include "sim/systems/kv/oracle/lease_oracle.h"

#include <map>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

class LeaseOracleTest : public testing::Test, public FakeProbe {
 protected:
  LeaseOracleTest() : world_({.seed = 1}), log_(&world_) {}

  Nanos LeaseLeft(NodeId id) const override { return left_[id]; }
  void Event(std::uint32_t node) {
    EventRecord event;
    event.node = NodeId(node);
    oracle_.AfterEvent(event);
  }

  World world_;
  FindingLog log_;
  mutable std::map<NodeId, Nanos> left_;
  LeaseOracle oracle_{{.drift_bound = 100}, this, &log_};
};

TEST_F(LeaseOracleTest, AcceptsConsecutiveLeases) {
  left_[NodeId(1)] = 5;
  Event(1);
  left_[NodeId(1)] = 0;  // expired without an event of that node
  left_[NodeId(2)] = 5;
  Event(2);
  Event(1);
  EXPECT_EQ(log_.total(), 0u);
  EXPECT_EQ(oracle_.check_count(), 2u);
}

TEST_F(LeaseOracleTest, FlagsOverlappingLeases) {
  left_[NodeId(1)] = 3 * kMillisecond;
  Event(1);
  left_[NodeId(2)] = 5;
  Event(2);
  ASSERT_EQ(log_.total(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "lease");
  EXPECT_EQ(log_.findings()[0].node, NodeId(2));
}

TEST_F(LeaseOracleTest, StopsCheckingIfClockDriftExceedsTheBound) {
  left_ = {{NodeId(1), 5}, {NodeId(2), 5}};
  Event(1);
  oracle_.OnClockDrift(-100);
  Event(2);
  EXPECT_EQ(log_.total(), 1u);
  oracle_.OnClockDrift(-101);
  Event(1);
  Event(2);
  EXPECT_EQ(log_.total(), 1u);
}

TEST_F(LeaseOracleTest, FlagsNewPrimaryBeforeOldLeaseExpires) {
  const auto appoint = [this](std::uint64_t epoch, std::uint32_t primary) {
    replication::ClusterView view;
    view.epoch = Epoch(epoch);
    view.primary = NodeId(primary);
    oracle_.OnViewInstalled({.node = NodeId(kConfigNodeBase + 1),
                             .incarnation = Incarnation(1),
                             .view = &view});
  };
  left_[NodeId(1)] = 5;
  Event(1);
  appoint(2, 1);  // the holder itself
  appoint(1, 2);  // an old view, reported again after a boot
  EXPECT_EQ(log_.total(), 0u);
  appoint(3, 2);
  EXPECT_EQ(log_.total(), 1u);
  left_[NodeId(1)] = 0;
  appoint(4, 3);
  EXPECT_EQ(log_.total(), 1u);
}

// In a chain every member holds one.
TEST_F(LeaseOracleTest, FlagsRemovalOfChainMemberThatHoldsALease) {
  LeaseOracle chain({.shared_leases = true}, this, &log_);
  for (const std::uint32_t node : {1u, 2u, 3u}) {
    left_[NodeId(node)] = 5;
    EventRecord event;
    event.node = NodeId(node);
    chain.AfterEvent(event);
  }
  replication::ClusterView view;
  view.epoch = Epoch(2);
  view.primary = NodeId(1);
  view.in_sync = {NodeId(1), NodeId(2), NodeId(3)};
  const replica::ViewInstalled installed{
      .node = NodeId(kConfigNodeBase + 1), .incarnation = {}, .view = &view};
  chain.OnViewInstalled(installed);
  EXPECT_EQ(log_.total(), 0u);
  view.epoch = Epoch(3);
  view.in_sync = {NodeId(1), NodeId(2)};
  chain.OnViewInstalled(installed);
  EXPECT_EQ(log_.total(), 1u);
}

TEST_F(LeaseOracleTest, IgnoresLeasesOfConfigServiceNodes) {
  left_[NodeId(kConfigNodeBase + 1)] = 5;
  Event(kConfigNodeBase + 1);
  left_[NodeId(1)] = 5;
  Event(1);
  EXPECT_EQ(log_.total(), 0u);
}

}  // namespace
}  // namespace wringer::sim
