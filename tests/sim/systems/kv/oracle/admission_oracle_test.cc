#include "sim/systems/kv/oracle/log/admission_oracle.h"

#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

constexpr NodeId kPrimary{1};
constexpr NodeId kBackup{2};
constexpr NodeId kLate{3};

class AdmissionOracleTest : public testing::Test, public FakeProbe {
 protected:
  AdmissionOracleTest() : world_({.seed = 1}), log_(&world_) {
    Grant(1, kPrimary, {kPrimary, kBackup});
  }

  void Grant(std::uint64_t epoch, NodeId primary, std::vector<NodeId> in_sync) {
    replication::ClusterView view;
    view.epoch = Epoch(epoch);
    view.primary = primary;
    view.members = {kPrimary, kBackup, kLate};
    view.in_sync = std::move(in_sync);
    oracle_.OnViewInstalled(
        {.node = NodeId(1001), .incarnation = {}, .view = &view});
  }
  void Holds(NodeId node, std::uint64_t term, std::uint64_t index) {
    const replication::Promise promise{{Term(term), LogIndex(index)}, {}, {}};
    oracle_.OnPromise(
        {.node = node, .incarnation = {}, .to = kPrimary, .promise = &promise});
  }
  void Acknowledge(std::uint64_t term, std::uint64_t index) {
    oracle_.OnWriteAcknowledged({.node = kPrimary,
                                 .key = "k",
                                 .version = {},
                                 .position = {Term(term), LogIndex(index)},
                                 .requested_level = {},
                                 .delivered_level = {}});
  }
  std::string Rule() const {
    return log_.findings().empty() ? "" : log_.findings()[0].rule;
  }

  World world_;
  FindingLog log_;
  AdmissionOracle oracle_{{kPrimary, kBackup, kLate}, this, &log_};
};

TEST_F(AdmissionOracleTest, AcceptsCaughtUpBackupJoiningInSyncSet) {
  Acknowledge(1, 5);
  Holds(kLate, 1, 5);
  Grant(2, kPrimary, {kPrimary, kBackup, kLate});
  EXPECT_EQ(Rule(), "");
  EXPECT_EQ(oracle_.check_count(), 1u);
}

TEST_F(AdmissionOracleTest, FlagsNewInSyncBackupMissingAnAckedWrite) {
  Acknowledge(1, 5);
  Holds(kLate, 1, 4);
  Grant(2, kPrimary, {kPrimary, kBackup, kLate});
  EXPECT_EQ(Rule(), "admission");
}

TEST_F(AdmissionOracleTest, FlagsNewInSyncBackupWithConflictingEntry) {
  Acknowledge(2, 5);
  Holds(kLate, 1, 7);
  Grant(2, kPrimary, {kPrimary, kBackup, kLate});
  EXPECT_EQ(Rule(), "admission");
}

TEST_F(AdmissionOracleTest, SkipsBackupsThatWereAlreadyInSync) {
  Acknowledge(1, 5);
  Grant(2, kPrimary, {kPrimary, kBackup});
  Grant(3, kBackup, {kPrimary, kBackup});
  Grant(3, kBackup, {kPrimary, kBackup});  // from another member
  EXPECT_EQ(oracle_.check_count(), 0u);
}

}  // namespace
}  // namespace wringer::sim
