#include "sim/world/fault/impaired_nodes.h"

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

using NodeSet = std::set<NodeId>;
constexpr NodeId kOne{1}, kTwo{2}, kThree{3}, kFour{4}, kFive{5};
constexpr NodeId kAClient{kClientNodeBase + 1};

ResolvedFault Between(FaultKind kind, const NodeSet& left, const NodeSet& right,
                      bool both_ways = true) {
  ResolvedFault fault;
  fault.pinned.kind = kind;
  for (const NodeId a : left) {
    for (const NodeId b : right) {
      fault.links.push_back({a, b});
      if (both_ways) fault.links.push_back({b, a});
    }
  }
  return fault;
}

ImpairedNodes TroubleWith(const ResolvedFault& fault,
                          const NodeSet& down = {}) {
  return FindImpairedNodes({kOne, kTwo, kThree, kFour, kFive}, down, kOne,
                           {&fault});
}

TEST(ImpairedNodes, PartitionImpairsMinoritySideEvenWithLeader) {
  const ImpairedNodes trouble = TroubleWith(
      Between(FaultKind::kPartition, {kOne, kTwo}, {kThree, kFour, kFive}));
  EXPECT_EQ(trouble.nodes, (NodeSet{kOne, kTwo}));
  EXPECT_TRUE(trouble.gray_nodes.empty());
  EXPECT_FALSE(trouble.has_impaired_client);
}

TEST(ImpairedNodes, OneCutLinkIsAGrayFailureOfTheFollower) {
  const ResolvedFault cut = Between(FaultKind::kPartition, {kOne}, {kThree});
  EXPECT_EQ(TroubleWith(cut).gray_nodes, NodeSet{kThree});
  EXPECT_TRUE(TroubleWith(cut).slow_nodes.empty());
  EXPECT_TRUE(TroubleWith(cut, {kThree}).gray_nodes.empty());
}

TEST(ImpairedNodes, InboundCutIsGrayFailureAndLossyLinkIsSlow) {
  const NodeSet others = {kTwo, kThree, kFour, kFive};
  const ImpairedNodes deaf =
      TroubleWith(Between(FaultKind::kPartition, others, {kOne}, false));
  EXPECT_EQ(deaf.gray_nodes, NodeSet{kOne});
  EXPECT_TRUE(deaf.slow_nodes.empty());
  EXPECT_EQ(TroubleWith(Between(FaultKind::kLink, others, {kOne})).slow_nodes,
            NodeSet{kOne});
}

TEST(ImpairedNodes, ClientsNeedLinksOnlyToHealthyNodes) {
  const ResolvedFault cut = Between(FaultKind::kPartition, {kAClient}, {kTwo});
  EXPECT_TRUE(TroubleWith(cut).has_impaired_client);
  EXPECT_FALSE(TroubleWith(cut, {kTwo}).has_impaired_client);
}

TEST(ImpairedNodes, NodeThatRestartedDuringItsPauseIsHealthy) {
  ResolvedFault fault;
  fault.nodes = {kTwo};
  fault.pinned.kind = FaultKind::kPause;
  EXPECT_EQ(TroubleWith(fault, {kTwo}).nodes, NodeSet{kTwo});
  EXPECT_TRUE(TroubleWith(fault).nodes.empty());
}

TEST(ImpairedNodes, CrashIsFailStopAndSlowDiskIsFailSlow) {
  ResolvedFault fault;
  fault.nodes = {kTwo};
  fault.pinned.kind = FaultKind::kCrash;
  EXPECT_EQ(TroubleWith(fault).nodes, NodeSet{kTwo});
  EXPECT_TRUE(TroubleWith(fault).gray_nodes.empty());
  fault.pinned.kind = FaultKind::kSlowDisk;
  EXPECT_EQ(TroubleWith(fault).slow_nodes, NodeSet{kTwo});
}

}  // namespace
}  // namespace wringer::sim
