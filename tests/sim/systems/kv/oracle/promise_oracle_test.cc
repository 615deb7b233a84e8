#include "sim/systems/kv/oracle/promise_oracle.h"

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

class PromiseOracleTest : public testing::Test, public FakeProbe {
 protected:
  PromiseOracleTest() : world_({.seed = 1}), log_(&world_) {
    view_.id = kN1;
    view_.state = replica::ReplicaState::kServing;
  }

  PromiseOracle Make(bool synced) {
    OracleGuarantees promises;
    promises.synced = synced;
    return PromiseOracle(promises, this, &log_);
  }

  std::optional<replica::ReplicaView> InspectReplica(NodeId) const override {
    return view_;
  }
  std::string MissingAfterPowerLoss(
      NodeId, LogPosition log, MetaVersion,
      const std::vector<LogIndex>& known) const override {
    sought_ = log;
    known_ = known;
    return missing_;
  }

  void Promise(PromiseOracle* oracle, std::uint64_t term, std::uint64_t index,
               std::uint64_t meta = 0) {
    replication::Promise promise;
    promise.log = {Term(term), LogIndex(index)};
    promise.meta = MetaVersion(meta);
    replica::PromiseSent sent;
    sent.node = kN1;
    sent.promise = &promise;
    oracle->OnPromise(sent);
  }
  void PromiseWritten(PromiseOracle* oracle, std::uint64_t term,
                      std::uint64_t index) {
    replication::Promise promise;
    promise.written = {Term(term), LogIndex(index)};
    replica::PromiseSent sent;
    sent.node = kN1;
    sent.promise = &promise;
    oracle->OnPromise(sent);
  }
  void EndOfEvent(PromiseOracle* oracle, EventKind kind = EventKind::kFiber) {
    EventRecord record;
    record.kind = kind;
    record.node = kN1;
    oracle->AfterEvent(record);
  }
  void TakeTerm(PromiseOracle* oracle, std::uint64_t term) {
    replica::RoleChanged role;
    role.node = kN1;
    role.term = Term(term);
    oracle->OnRoleChanged(role);
  }
  void Log(std::uint64_t term, std::uint64_t last, std::uint64_t durable) {
    view_.log_last = {Term(term), LogIndex(last)};
    view_.durable.log = {Term(term), LogIndex(durable)};
    view_.log_loss_detectable_upto = view_.durable.log;
  }
  void Die(PromiseOracle* oracle, bool power, bool wiped) {
    oracle->OnDeath({.node = kN1,
                     .incarnation = Incarnation(1),
                     .power_lost = power,
                     .disk_wiped = wiped});
  }
  std::size_t found() const { return log_.findings().size(); }

  World world_;
  FindingLog log_;
  replica::ReplicaView view_;
  std::string missing_;
  mutable LogPosition sought_;  // what the last shadow recovery had to find
  mutable std::vector<LogIndex> known_;  // the damage that it was told of
};

TEST_F(PromiseOracleTest, AcceptsAckOfDurableEntries) {
  PromiseOracle oracle = Make(true);
  Log(1, 6, 5);
  Promise(&oracle, 1, 5);
  EndOfEvent(&oracle);
  EXPECT_EQ(found(), 0u);
  EXPECT_EQ(oracle.check_count(), 1u);
}

TEST_F(PromiseOracleTest, FlagsAckBeforeEntryIsDurable) {
  PromiseOracle oracle = Make(true);
  Log(1, 6, 5);
  Promise(&oracle, 1, 6);
  EndOfEvent(&oracle);
  ASSERT_EQ(found(), 1u);
  EXPECT_EQ(log_.findings()[0].text,
            "acknowledged the log up to entry 6 of term 1 while it was durable "
            "only up to entry 5 of term 1");
}

TEST_F(PromiseOracleTest, FlagsAckedEntryMissingFromDurableImage) {
  PromiseOracle oracle = Make(true);
  Log(1, 100, 100);
  missing_ = "the log ends at 1/15";
  for (std::uint64_t i = 1; i <= 64; ++i) {
    Promise(&oracle, 1, i);
    EndOfEvent(&oracle);
    // Only the promises 1, 8 and 64 are checked by a recovery.
    EXPECT_EQ(found(), i < 8 ? 1u : i < 64 ? 2u : 3u);
  }
  EXPECT_EQ(oracle.shadow_recoveries(), 3u);
}

TEST_F(PromiseOracleTest, FlagsVoteSentBeforeHardStateIsDurable) {
  PromiseOracle oracle = Make(true);
  view_.durable.meta = MetaVersion(3);
  Promise(&oracle, 0, 0, 4);
  EndOfEvent(&oracle);
  EXPECT_EQ(found(), 1u);
}

TEST_F(PromiseOracleTest, FlagsRestartWithoutAckedEntries) {
  PromiseOracle oracle = Make(true);
  Log(1, 9, 9);
  Promise(&oracle, 1, 9);
  EndOfEvent(&oracle);
  Die(&oracle, true, false);
  Log(1, 8, 8);
  oracle.OnServing(view_);
  ASSERT_EQ(found(), 1u);
  EXPECT_EQ(
      log_.findings()[0].text,
      "acknowledged the log up to entry 9 of term 1 but restarted with entry "
      "8 of term 1");
}

TEST_F(PromiseOracleTest, AcceptsRestartWithAllAckedEntries) {
  PromiseOracle oracle = Make(true);
  Log(1, 9, 9);
  Promise(&oracle, 1, 9);
  EndOfEvent(&oracle);
  Die(&oracle, true, false);
  oracle.OnServing(view_);
  EXPECT_EQ(found(), 0u);
}

// One message cuts the log and puts an entry of the newer term in its place.
TEST_F(PromiseOracleTest, NewLeaderMayOverwriteAckedEntries) {
  PromiseOracle oracle = Make(true);
  Log(1, 9, 9);
  Promise(&oracle, 1, 9);
  EndOfEvent(&oracle);
  replication::Status newer;
  newer.term = Term(2);
  view_.replication = &newer;
  replica::RoleChanged role;
  role.node = kN1;
  role.term = newer.term;
  oracle.OnRoleChanged(role);
  Log(2, 7, 7);
  EndOfEvent(&oracle, EventKind::kDelivery);
  Promise(&oracle, 1, 3);
  EndOfEvent(&oracle);
  EXPECT_EQ(found(), 0u);
}

TEST_F(PromiseOracleTest, NewLeaderMayTruncateAckedEntries) {
  PromiseOracle oracle = Make(true);
  Log(1, 9, 9);
  Promise(&oracle, 1, 9);
  EndOfEvent(&oracle);
  replication::Status newer;
  newer.term = Term(2);
  view_.replication = &newer;
  replica::RoleChanged role;
  role.node = kN1;
  role.term = newer.term;
  oracle.OnRoleChanged(role);
  Log(1, 7, 7);
  EndOfEvent(&oracle, EventKind::kDelivery);
  Die(&oracle, true, false);
  oracle.OnServing(view_);
  EXPECT_EQ(found(), 0u);
}

// The leader of term 3 never had the entries of term 2.
TEST_F(PromiseOracleTest, SnapshotBeforeCrashMayReplaceAckedEntries) {
  struct Case {
    std::uint64_t leader;     // its term
    std::uint64_t came_back;  // the log begins after this entry of term 1
    std::size_t findings;
  };
  // A leader of term 2 has the promised entries. A log that does not begin
  // after the snapshot was not replaced by it.
  for (const Case& c : {Case{3, 12, 0}, Case{2, 12, 1}, Case{3, 11, 1}}) {
    const std::size_t before = found();
    PromiseOracle oracle = Make(/*synced=*/true);
    view_.log_base = {};
    Log(2, 9, 9);
    Promise(&oracle, 2, 9);
    EndOfEvent(&oracle);
    TakeTerm(&oracle, c.leader);
    oracle.OnSnapshotInstalling({.node = kN1,
                                 .incarnation = Incarnation(1),
                                 .position = {Term(1), LogIndex(12)}});
    EndOfEvent(&oracle);
    Die(&oracle, /*power=*/true, /*wiped=*/false);
    Log(1, c.came_back, c.came_back);
    view_.log_base = view_.log_last;
    oracle.OnServing(view_);
    EXPECT_EQ(found() - before, c.findings) << c.leader << " " << c.came_back;
  }
}

TEST_F(PromiseOracleTest, SnapshotDoesNotExcuseLaterEntryLoss) {
  for (const bool installed : {true, false}) {  // false: it was refused
    const std::size_t before = found();
    PromiseOracle oracle = Make(/*synced=*/true);
    TakeTerm(&oracle, 3);
    const LogPosition snapshot{Term(1), LogIndex(12)};
    oracle.OnSnapshotInstalling(
        {.node = kN1, .incarnation = Incarnation(1), .position = snapshot});
    if (installed) {
      oracle.OnSnapshotInstalled(
          {.node = kN1, .incarnation = Incarnation(1), .position = snapshot});
    }
    const std::vector<replication::LogEntry> entries{
        {.term = Term(1), .index = LogIndex(13), .payload = {}}};
    oracle.OnAppended({.node = kN1,
                       .incarnation = {},
                       .previous_term = {},
                       .entries = &entries});
    Log(1, 13, 13);
    Promise(&oracle, 1, 13);
    EndOfEvent(&oracle);
    Die(&oracle, /*power=*/true, /*wiped=*/false);
    Log(1, 12, 12);
    view_.log_base = snapshot;
    oracle.OnServing(view_);
    EXPECT_EQ(found() - before, 1u) << installed;
  }
}

// No message arrives between the installation and the crash.
TEST_F(PromiseOracleTest, InstalledSnapshotSupersedesEarlierAcks) {
  PromiseOracle oracle = Make(/*synced=*/true);
  Log(2, 9, 9);
  Promise(&oracle, 2, 9);
  EndOfEvent(&oracle);
  TakeTerm(&oracle, 3);
  replication::Status status;
  status.term = Term(3);
  view_.replication = &status;
  Log(1, 12, 12);
  view_.log_base = view_.log_last;
  oracle.OnSnapshotInstalled(
      {.node = kN1, .incarnation = Incarnation(1), .position = view_.log_last});
  EndOfEvent(&oracle);
  Die(&oracle, /*power=*/true, /*wiped=*/false);
  oracle.OnServing(view_);
  EXPECT_EQ(found(), 0u);
}

// The page cache survives a crash of the process, and so does what was written
// to it, until a newer leader replaces these entries.
TEST_F(PromiseOracleTest, WrittenEntriesMustSurviveAProcessCrash) {
  PromiseOracle oracle = Make(true);
  Log(2, 9, 5);
  PromiseWritten(&oracle, 2, 9);
  EndOfEvent(&oracle);
  Die(&oracle, false, false);
  Log(2, 8, 5);
  oracle.OnServing(view_);
  ASSERT_EQ(found(), 1u);
  EXPECT_EQ(
      log_.findings()[0].text,
      "reported the log as written up to entry 9 of term 2 but restarted with "
      "entry 8 of term 2");
}

TEST_F(PromiseOracleTest, NewLeaderMayOverwriteUnsyncedEntries) {
  for (const std::uint64_t term : {1u, 3u}) {
    PromiseOracle oracle = Make(true);
    Log(2, 9, 5);
    PromiseWritten(&oracle, 2, 9);
    EndOfEvent(&oracle);
    replication::Status newer;
    newer.term = Term(3);
    view_.replication = &newer;
    replica::RoleChanged role;
    role.node = kN1;
    role.term = newer.term;
    oracle.OnRoleChanged(role);
    Log(term, 12, 5);
    EndOfEvent(&oracle, EventKind::kDelivery);
    Die(&oracle, false, false);
    Log(1, 5, 5);
    oracle.OnServing(view_);
    EXPECT_EQ(found(), 0u) << term;
    view_.replication = nullptr;
  }
}

// Recovery still counts the damaged entries; repair cuts them off later.
TEST_F(PromiseOracleTest, CorruptionExcusesTruncationAfterRestart) {
  PromiseOracle oracle = Make(true);
  Log(1, 9, 9);
  Promise(&oracle, 1, 9);
  EndOfEvent(&oracle);
  oracle.OnDiskCorrupted(kN1);
  Die(&oracle, true, false);
  oracle.OnServing(view_);
  Log(1, 7, 7);
  Promise(&oracle, 1, 3);
  EndOfEvent(&oracle);
  EXPECT_EQ(found(), 0u);
}

// For example, it read back a page whose write-back had failed. No durable byte
// is corrupt then.
TEST_F(PromiseOracleTest, NodeThatDiscardsCorruptStateMayDropItsLog) {
  PromiseOracle oracle = Make(true);
  Log(1, 9, 9);
  Promise(&oracle, 1, 9);
  EndOfEvent(&oracle);
  oracle.OnStateLost(kN1, absl::DataLossError("page 6: wrong checksum"));
  Die(&oracle, false, false);
  oracle.OnServing(view_);
  Log(1, 7, 7);
  Promise(&oracle, 1, 3);
  EndOfEvent(&oracle);
  EXPECT_EQ(found(), 0u);
}

TEST_F(PromiseOracleTest, ExcusesCorruptionFoundOnASecondRestart) {
  const std::vector<LogIndex> damaged = {LogIndex(3)};
  for (const bool fault : {true, false}) {
    PromiseOracle oracle = Make(true);
    Log(1, 9, 9);
    if (fault) oracle.OnDiskCorrupted(kN1);
    oracle.OnServing(view_);
    Promise(&oracle, 1, 9);
    EndOfEvent(&oracle);
    Die(&oracle, true, false);
    view_.corrupt_entries = &damaged;
    oracle.OnServing(view_);
    view_.corrupt_entries = nullptr;
    Log(1, 2, 2);
    Promise(&oracle, 1, 1);
    EndOfEvent(&oracle);
    EXPECT_EQ(found() > 0, !fault);
  }
}

// A node drops damaged entries that its state contains, and keeps the rest of
// its log. It cannot do so if the last applied entry itself is damaged.
TEST_F(PromiseOracleTest, CorruptAppliedEntriesDoNotExcuseLogLoss) {
  const std::vector<LogIndex> damaged = {LogIndex(3)};
  for (const std::uint64_t applied : {3u, 4u}) {
    PromiseOracle oracle = Make(true);
    Log(1, 9, 9);
    oracle.OnDiskCorrupted(kN1);
    oracle.OnServing(view_);
    Promise(&oracle, 1, 9);
    EndOfEvent(&oracle);
    Die(&oracle, true, false);
    view_.applied = {Term(1), LogIndex(applied)};
    view_.corrupt_entries = &damaged;
    oracle.OnServing(view_);
    view_.corrupt_entries = nullptr;
    Log(1, 4, 4);
    Promise(&oracle, 1, 1);
    EndOfEvent(&oracle);
    EXPECT_EQ(found() > 0, applied == 4);
  }
}

// Recovery may have read the log before the damage came, so the node does not
// know of it.
TEST_F(PromiseOracleTest, CorruptionDuringBootIsExcusedUntilRestart) {
  for (const bool in_boot : {false, true}) {
    PromiseOracle oracle = Make(true);
    Log(1, 9, 9);
    view_.state = in_boot ? replica::ReplicaState::kBooting
                          : replica::ReplicaState::kServing;
    oracle.OnDiskCorrupted(kN1);
    view_.state = replica::ReplicaState::kServing;
    const std::size_t before = found();
    missing_ = "log entry 5 is corrupt";
    oracle.OnServing(view_);
    Promise(&oracle, 1, 9);
    EndOfEvent(&oracle);
    EXPECT_EQ(found() - before, in_boot ? 0u : 1u);
    Die(&oracle, false, false);
    oracle.OnServing(view_);
    for (int i = 0; i < 8; ++i) {
      Promise(&oracle, 1, 9);
      EndOfEvent(&oracle);
    }
    EXPECT_EQ(found() - before, in_boot ? 1u : 2u);
  }
}

TEST_F(PromiseOracleTest, FlagsAckedEntriesTruncatedInTheSameTerm) {
  PromiseOracle oracle = Make(true);
  replication::Status same;
  same.term = Term(1);
  view_.replication = &same;
  Log(1, 9, 9);
  Promise(&oracle, 1, 9);
  EndOfEvent(&oracle);
  Log(1, 7, 7);
  EndOfEvent(&oracle, EventKind::kDelivery);
  Die(&oracle, true, false);
  oracle.OnServing(view_);
  EXPECT_EQ(found(), 1u);
}

TEST_F(PromiseOracleTest, UnsyncedLogMayBeLostOnlyInAPowerLoss) {
  for (const bool power : {true, false}) {
    PromiseOracle oracle = Make(false);
    Log(1, 9, 9);
    Promise(&oracle, 1, 9);
    EndOfEvent(&oracle);
    Die(&oracle, power, false);
    Log(1, 2, 2);
    oracle.OnServing(view_);
    EXPECT_EQ(found(), power ? 0u : 1u);
  }
}

TEST_F(PromiseOracleTest, DiskWipeExcusesLossOfAckedEntries) {
  PromiseOracle oracle = Make(true);
  Log(1, 9, 9);
  Promise(&oracle, 1, 9);
  EndOfEvent(&oracle);
  Die(&oracle, true, true);
  Log(0, 0, 0);
  oracle.OnServing(view_);
  EXPECT_EQ(found(), 0u);
}

TEST_F(PromiseOracleTest, CorruptionExcusesLossOnlyIfNodeReportsIt) {
  for (const bool reports_loss : {true, false}) {
    PromiseOracle oracle = Make(true);
    replication::Status status;
    status.lost_data = reports_loss;
    view_.replication = &status;
    Log(1, 9, 9);
    Promise(&oracle, 1, 9);
    EndOfEvent(&oracle);
    oracle.OnDiskCorrupted(kN1);
    Die(&oracle, true, false);
    Log(0, 0, 0);
    oracle.OnServing(view_);
    EXPECT_EQ(found(), reports_loss ? 0u : 1u);
  }
}

TEST_F(PromiseOracleTest, ExcusesUndetectableLossOfTheLogTail) {
  replication::Status status;
  view_.replication = &status;
  struct Case {
    std::uint64_t proven, came_back;
    int sectors;
    std::size_t findings;
  };
  // Two bad sectors may destroy a record and also the later record that proves
  // that it existed.
  for (const Case& c : {Case{7, 7, 1, 0}, Case{7, 6, 1, 1}, Case{7, 6, 2, 0}}) {
    const std::size_t before = found();
    PromiseOracle oracle = Make(true);
    Log(1, 9, 9);
    view_.log_loss_detectable_upto = {Term(1), LogIndex(c.proven)};
    Promise(&oracle, 1, 9);
    EndOfEvent(&oracle);
    for (int i = 0; i < c.sectors; ++i) oracle.OnDiskCorrupted(kN1);
    Die(&oracle, true, false);
    Log(1, c.came_back, c.came_back);
    oracle.OnServing(view_);
    EXPECT_EQ(found() - before, c.findings);
  }
}

TEST_F(PromiseOracleTest, RunsTrialRecoveryForAcksAfterDiskErrors) {
  PromiseOracle oracle = Make(true);
  Log(1, 9, 9);
  for (std::uint64_t i = 1; i <= 2; ++i) {
    Promise(&oracle, 1, i);
    EndOfEvent(&oracle);
  }
  EXPECT_EQ(oracle.shadow_recoveries(), 1u);
  oracle.OnDiskError(kN1, /*read=*/false);
  missing_ = "log entry 3 is missing (the log ends at entry 2)";
  Promise(&oracle, 1, 3);
  EndOfEvent(&oracle);
  EXPECT_EQ(oracle.shadow_recoveries(), 2u);
  EXPECT_EQ(found(), 1u);
}

// A replica may acknowledge the last entry of a snapshot that it has just
// installed, although its log on disk still has other entries there.
TEST_F(PromiseOracleTest, TrialRecoverySkipsEntriesInASnapshot) {
  for (const std::uint64_t durable : {0u, 9u}) {
    PromiseOracle oracle = Make(/*synced=*/true);
    Log(2, 9, durable);
    view_.log_base = view_.log_last;
    Promise(&oracle, 2, 9);
    EndOfEvent(&oracle);
    EXPECT_EQ(sought_, durable == 0 ? LogPosition{} : view_.log_base);
  }
  EXPECT_EQ(found(), 0u);
}

TEST_F(PromiseOracleTest, RunsTrialRecoveryAfterLogTruncation) {
  PromiseOracle oracle = Make(/*synced=*/true);
  const auto append = [&](std::uint64_t term, std::uint64_t index) {
    const std::vector<replication::LogEntry> entries{
        {.term = Term(term), .index = LogIndex(index), .payload = {}}};
    oracle.OnAppended({.node = kN1,
                       .incarnation = {},
                       .previous_term = {},
                       .entries = &entries});
  };
  const auto heartbeat = [&](std::uint64_t meta) {
    Promise(&oracle, 0, 0, meta);
    EndOfEvent(&oracle);
  };
  view_.durable.meta = MetaVersion(9);
  for (std::uint64_t i = 1; i <= 3; ++i) append(1, i);
  Log(1, 3, 3);
  heartbeat(1);  // the first promise is checked in any case
  missing_ = "log entry 1 is corrupt";
  heartbeat(1);
  EXPECT_EQ(log_.total(), 0u);
  append(2, 2);
  Log(1, 1, 1);
  heartbeat(1);
  EXPECT_EQ(log_.total(), 0u);
  Log(2, 2, 2);
  heartbeat(1);
  ASSERT_EQ(log_.total(), 1u);
  EXPECT_EQ(log_.findings()[0].rule, "recovery");
  heartbeat(1);
  EXPECT_EQ(log_.total(), 1u);
}

// A shadow may find an entry damaged only if the node's own recovery said so,
// its state has the effects, and nothing was written in its place since.
TEST_F(PromiseOracleTest, TrialRecoveryAllowsOnlyReportedCorruption) {
  const std::vector<LogIndex> damaged = {LogIndex(3), LogIndex(5), LogIndex(8)};
  const auto known_after_boot = [&](std::uint64_t applied,
                                    std::uint64_t replaced_from) {
    PromiseOracle oracle = Make(/*synced=*/true);
    Log(1, 9, 9);
    view_.corrupt_entries = &damaged;
    view_.applied = {Term(1), LogIndex(applied)};
    oracle.OnServing(view_);
    const std::vector<replication::LogEntry> entries{
        {.term = Term(2), .index = LogIndex(replaced_from), .payload = {}}};
    oracle.OnAppended({.node = kN1,
                       .incarnation = {},
                       .previous_term = {},
                       .entries = &entries});
    Promise(&oracle, 1, 1);
    EndOfEvent(&oracle);
    view_.corrupt_entries = nullptr;
    return known_;
  };
  using Indexes = std::vector<LogIndex>;
  EXPECT_EQ(known_after_boot(9, 10), damaged);
  EXPECT_EQ(known_after_boot(6, 10), (Indexes{LogIndex(3), LogIndex(5)}));
  EXPECT_EQ(known_after_boot(9, 5), (Indexes{LogIndex(3)}));
}

}  // namespace
}  // namespace wringer::sim
