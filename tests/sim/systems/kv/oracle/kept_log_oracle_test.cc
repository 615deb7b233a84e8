#include "sim/systems/kv/oracle/log/kept_log_oracle.h"

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

class KeptLogOracleTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kKeep = 1000;

  KeptLogOracleTest() { Show(0, 0); }

  void Show(std::uint64_t base, std::uint64_t bytes,
            bool short_of_space = false) {
    oracle_.AfterEvent(kN1, {LogIndex(base), bytes, short_of_space});
  }
  void Boot() { oracle_.OnBoot(kN1, Incarnation(2)); }

  World world_{{.seed = 1}};
  FindingLog log_{&world_};
  KeptLogOracle oracle_{kKeep, /*synced=*/true, &log_};
};

TEST_F(KeptLogOracleTest, FlagsCompactionBelowTheRetentionSize) {
  Show(10, kKeep);
  EXPECT_EQ(log_.total(), 0u);
  Show(20, kKeep - 1);
  ASSERT_EQ(log_.total(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "kept-log");
}

TEST_F(KeptLogOracleTest, AllowsTruncatingTheLogTail) {
  Show(10, kKeep);
  Show(10, 5);
  EXPECT_EQ(log_.total(), 0u);
}

TEST_F(KeptLogOracleTest, FullDiskSuspendsRetentionUntilRestart) {
  Show(0, kKeep, /*short_of_space=*/true);
  Show(10, 5);
  Boot();
  Show(10, 5);
  EXPECT_EQ(log_.total(), 0u);
  Show(20, 5);
  EXPECT_EQ(log_.total(), 1u);
}

TEST_F(KeptLogOracleTest, SnapshotExcusesCompactionOnlyUpToItsIndex) {
  oracle_.OnSnapshotInstalling({kN1, Incarnation(1), At(1, 50)});
  Show(10, kKeep);
  Show(50, 0);
  EXPECT_EQ(log_.total(), 0u);
  Show(60, 0);
  EXPECT_EQ(log_.total(), 1u);
}

TEST_F(KeptLogOracleTest, RecoveryMayDiscardOnlyACorruptLog) {
  Boot();
  Show(10, 5);
  EXPECT_EQ(log_.total(), 1u);
  oracle_.OnDiskCorrupted(kN1);
  Boot();
  Show(20, 5);
  EXPECT_EQ(log_.total(), 1u);
}

}  // namespace
}  // namespace wringer::sim
