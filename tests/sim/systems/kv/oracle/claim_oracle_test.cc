#include "sim/systems/kv/oracle/log/claim_oracle.h"

#include <map>
#include <string>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

using wire::WriteLevelKind;

class ClaimOracleTest : public testing::Test, public FakeProbe {
 protected:
  ClaimOracleTest() : world_({.seed = 1}), log_(&world_) {}

  std::optional<replica::ReplicaView> InspectReplica(NodeId id) const override {
    const auto at = durable_.find(id);
    if (at == durable_.end()) return std::nullopt;
    replica::ReplicaView view;
    view.id = id;
    view.durable.log = {Term(1), at->second};
    return view;
  }

  void Promises(NodeId node, std::uint64_t upto) {
    const replication::Promise promise{{Term(1), LogIndex(upto)}, {}, {}};
    oracle_.OnPromise({.node = node,
                       .incarnation = Incarnation(1),
                       .to = kN1,
                       .promise = &promise});
  }
  void Answers(std::uint64_t index, WriteLevelKind given,
               std::uint32_t copies = 0) {
    oracle_.OnWriteAcknowledged({.node = kN1,
                                 .key = "k",
                                 .version = {},
                                 .position = {Term(1), LogIndex(index)},
                                 .requested_level = {},
                                 .delivered_level = {given, copies}});
    oracle_.AfterEvent({});
  }
  std::string Rule() const {
    return log_.findings().empty() ? "" : log_.findings()[0].rule;
  }

  World world_;
  FindingLog log_;
  std::map<NodeId, LogIndex> durable_;  // of the replicas that are up
  ClaimOracle oracle_{{kN1, kN2, kN3}, {.copies_for_all = 3}, this, &log_};
};

TEST_F(ClaimOracleTest, FlagsWriteAckedBelowItsRequestedLevel) {
  durable_ = {{kN1, LogIndex(5)}, {kN2, LogIndex(5)}};
  ClaimOracle strict({kN1, kN2, kN3},
                     {.copies_for_all = 3, .check_requested_level = true}, this,
                     &log_);
  strict.OnWriteAcknowledged({.node = kN1,
                              .key = "k",
                              .version = {},
                              .position = {Term(1), LogIndex(5)},
                              .requested_level = {WriteLevelKind::kAll, 0},
                              .delivered_level = {WriteLevelKind::kCopies, 2}});
  strict.AfterEvent({});
  EXPECT_EQ(Rule(), "claim");
}

TEST_F(ClaimOracleTest, FlagsAckThatOverstatesReplicaCount) {
  Promises(kN1, 5);
  Promises(kN2, 7);
  Answers(5, WriteLevelKind::kCopies, 2);
  EXPECT_EQ(Rule(), "");
  Answers(6, WriteLevelKind::kCopies, 2);
  EXPECT_EQ(Rule(), "claim");
  EXPECT_EQ(oracle_.check_count(), 2u);
}

TEST_F(ClaimOracleTest, WriteLevelAllRequiresEveryInSyncReplica) {
  Promises(kN1, 6);
  Promises(kN2, 5);
  const replication::ClusterView view{
      Epoch(2), kN1, {kN1, kN2, kN3}, {kN1, kN2}};
  oracle_.OnViewInstalled(
      {.node = kN1, .incarnation = Incarnation(1), .view = &view});
  Answers(5, WriteLevelKind::kAll);
  EXPECT_EQ(Rule(), "");
  Answers(6, WriteLevelKind::kAll);
  EXPECT_EQ(Rule(), "claim");
}

TEST_F(ClaimOracleTest, CountsDurableCopiesThatWereNotAcked) {
  Promises(kN1, 6);
  durable_[kN3] = LogIndex(6);
  Answers(6, WriteLevelKind::kCopies, 2);
  EXPECT_EQ(Rule(), "");
}

TEST_F(ClaimOracleTest, CountsCopiesThatWereLaterWiped) {
  replica::ReplicaView view;
  view.id = kN2;
  view.durable.log = {Term(1), LogIndex(6)};
  oracle_.OnServing(view);
  Promises(kN1, 6);
  durable_[kN2] = LogIndex(0);  // for example after a wipe
  Answers(6, WriteLevelKind::kCopies, 2);
  EXPECT_EQ(Rule(), "");
}

TEST_F(ClaimOracleTest, CountsSnapshotsButNotCopiesOnNonMembers) {
  Promises(kN1, 6);
  Promises(NodeId(9), 6);
  Answers(6, WriteLevelKind::kCopies, 2);
  EXPECT_EQ(Rule(), "claim");
  oracle_.OnSnapshotInstalled({.node = kN3,
                               .incarnation = Incarnation(1),
                               .position = {Term(1), LogIndex(6)}});
  Answers(6, WriteLevelKind::kCopies, 2);
  EXPECT_EQ(log_.total(), 1u);
}

TEST_F(ClaimOracleTest, SkipsWritesAckedAtLocalLevel) {
  Answers(6, WriteLevelKind::kLocal);
  EXPECT_EQ(Rule(), "");
  EXPECT_EQ(oracle_.check_count(), 0u);
}

}  // namespace
}  // namespace wringer::sim
