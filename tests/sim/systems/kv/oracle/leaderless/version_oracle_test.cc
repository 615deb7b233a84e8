#include "sim/systems/kv/oracle/leaderless/version_oracle.h"

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

class VersionOracleTest : public testing::Test {
 protected:
  VersionOracleTest() : world_({.seed = 1}), log_(&world_) {}

  void Numbers(std::uint64_t time) {
    status_.last_issued_time = time;
    oracle_.AfterEvent(kN1, &status_);
  }
  void Holds(std::uint64_t time) {
    const replication::VersionedValue held{
        {time, NodeId(2), OpId(1)}, false, "v"};
    oracle_.OnStoreChanged({.node = kN1,
                            .space = replication::StoreSpace::kData,
                            .owner = {},
                            .key = "k",
                            .value = &held});
  }
  void Restarts(bool wiped) {
    oracle_.OnDeath({.node = kN1,
                     .incarnation = Incarnation(1),
                     .power_lost = true,
                     .disk_wiped = wiped});
    status_ = {};
  }

  World world_;
  FindingLog log_;
  replication::Status status_;
  VersionOracle oracle_{{}, &log_};
};

TEST_F(VersionOracleTest, AcceptsIncreasingVersions) {
  Numbers(5);
  Holds(8);
  Numbers(5);  // the version is not greater, so it is not a new one
  Numbers(9);
  EXPECT_EQ(log_.total(), 0u);
  EXPECT_EQ(oracle_.check_count(), 2u);
}

TEST_F(VersionOracleTest, FlagsVersionClockGoingBackwards) {
  Numbers(9);
  Numbers(5);
  ASSERT_EQ(log_.total(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "version");
}

TEST_F(VersionOracleTest, FlagsNewVersionBelowAStoredVersion) {
  Holds(8);
  Numbers(0);  // an event without a new version; the node now knows version 8
  Numbers(7);
  EXPECT_EQ(log_.total(), 1u);
}

TEST_F(VersionOracleTest, IgnoresVersionsReceivedInTheSameEvent) {
  Holds(8);
  Numbers(7);
  EXPECT_EQ(log_.total(), 0u);
}

TEST_F(VersionOracleTest, VersionsMayRegressOnlyAfterADiskWipe) {
  Numbers(9);
  Restarts(false);
  Numbers(5);
  EXPECT_EQ(log_.total(), 1u);
  Restarts(true);
  Numbers(4);
  EXPECT_EQ(log_.total(), 1u);
}

}  // namespace
}  // namespace wringer::sim
