// What a replica may do after its disk or its epoch was lost. These cases
// depend on the state between two syncs, which the data-driven tests do not
// reach.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/replication/factory.h"
#include "engine/replication/primary_backup/messages.h"
#include "engine/replication/raft/membership.h"
#include "engine/replication/raft/messages.h"

namespace wringer::replication {
namespace {

constexpr std::uint64_t kLife = 77;

class Rejoin : public ::testing::Test {
 protected:
  void Create(const char* model, bool synced = true) {
    ReplicationOptions options;
    options.model = model;
    options.self = NodeId{1};
    options.members = {NodeId{1}, NodeId{2}, NodeId{3}};
    options.primary_backup.ack = AckRule::kAsync;
    if (!synced) options.durable_level = wire::WriteLevelKind::kOs;
    auto created = NewReplicator(options);
    ASSERT_TRUE(created.ok());
    model_ = std::move(*created);
  }
  Ready Give(InputBody body) {
    Ready ready;
    model_->Step({.now = {}, .body = std::move(body)}, ready);
    if (ready.meta) meta_ = *ready.meta;
    return ready;
  }
  Ready Durably(LogPosition log, MetaVersion meta) {
    return Give(Durable{.log = log, .meta = meta});
  }

  std::unique_ptr<Replicator> model_;
  Meta meta_;
};

class RaftRejoin : public Rejoin {
 protected:
  // A membership change that demotes n1 because it lost its disk. `life`
  // identifies the loss; 0: no demotion.
  static LogEntry Change(std::uint64_t index, std::uint64_t life) {
    raft::Membership membership;
    membership.voters.incoming = {NodeId{2}, NodeId{3}};
    membership.learners = {NodeId{1}};
    if (life != 0) membership.demoted[NodeId{1}] = life;
    std::string bytes;
    raft::EncodeMembership(membership, &bytes);
    return {Term{1}, LogIndex{index}, EntryKind::kConfig, bytes};
  }
  void BootBlank() {
    Create("raft");
    Start start;
    start.log.promises_unknown = true;
    start.incarnation = Incarnation{1};
    start.entropy = kLife;
    Give(std::move(start));
    Durably({}, meta_.version);
  }
  Ready Append(std::vector<LogEntry> entries, std::uint64_t commit) {
    std::string bytes;
    const raft::Append append{{}, LogIndex{commit}, 0, std::move(entries)};
    raft::Encode({Term{1}, append}, &bytes);
    return Give(Receive{NodeId{2}, bytes});
  }
  bool Votes() const { return model_->election().min_log_for_vote.has_value(); }
};

// A snapshot was installed just before a power loss: the state is ahead of the
// log, and its membership was not stored in the meta cell.
TEST_F(RaftRejoin, MembershipIsRecoveredFromASnapshotAheadOfTheLog) {
  Create("raft");
  Start start;
  start.incarnation = Incarnation{2};
  start.log.base = start.applied = {Term{3}, LogIndex{50}};
  const LogEntry change = Change(40, 0);
  const Slice members = change.payload;
  start.config.assign(members.data(), members.size());
  Give(start);
  const std::vector<NodeId> two = {NodeId{2}, NodeId{3}};
  EXPECT_EQ(model_->status().voters, two);
  // Stored, so that the next boot knows them even after the log has continued.
  ASSERT_NE(meta_.version, MetaVersion{0});
  Create("raft");
  start.meta = meta_;
  start.applied.index = LogIndex{51};
  start.log.entries = {{Term{3}, LogIndex{51}, EntryKind::kNoop, {}}};
  Give(start);
  EXPECT_EQ(model_->status().voters, two);
}

// The node stored its vote while its log had a membership change that was later
// truncated. After a power loss the log begins behind that change.
TEST_F(RaftRejoin, AMembershipThatWasNeverCommittedIsNotRecovered) {
  Create("raft");
  Start start;
  start.incarnation = Incarnation{1};
  Give(start);
  Append({Change(1, 0)}, /*commit=*/0);
  ASSERT_EQ(model_->status().voters.size(), 2);
  std::string heartbeat;
  raft::Encode({Term{2}, raft::Append{}}, &heartbeat);
  Give(Receive{NodeId{3}, heartbeat});
  ASSERT_NE(meta_.version, MetaVersion{0});
  Create("raft");
  start.incarnation = Incarnation{2};
  start.meta = meta_;
  start.log.base = start.applied = {Term{2}, LogIndex{50}};
  Give(start);
  EXPECT_EQ(model_->status().voters.size(), 3);
}

// The last segment of the log is lost, so it is not known how much was
// promised. Getting the first missing entry back is not enough to vote again,
// even if the state reaches further than the rest of the log.
TEST_F(RaftRejoin, ANodeThatLostTheEndOfItsLogDoesNotVote) {
  for (const bool covered : {false, true}) {
    Create("raft");
    Start start;
    start.incarnation = Incarnation{2};
    start.entropy = kLife;
    start.log.base = {Term{1}, LogIndex{4}};
    start.log.end_lost = true;
    start.applied = start.log.base;
    if (!covered) {
      start.log.entries = {{Term{1}, LogIndex{5}, EntryKind::kNoop, {}}};
      start.log.corrupt = {LogIndex{5}};
    }
    Give(start);
    Durably(start.log.base, meta_.version);
    EXPECT_FALSE(Votes()) << covered;
    EXPECT_TRUE(model_->status().lost_data);
  }
}

// The log is intact, but the state before it is lost. The entries go, and the
// node votes only for logs that hold what it had promised, also after a crash
// between the steps.
TEST_F(RaftRejoin, NodeThatLostItsStateDoesNotVoteForAnOlderLog) {
  const LogPosition promised{Term{1}, LogIndex{6}};
  Create("raft");
  Start start;
  start.incarnation = Incarnation{2};
  start.log.state_lost = true;
  start.log.base = {Term{1}, LogIndex{4}};
  start.log.entries = {{Term{1}, LogIndex{5}, EntryKind::kNoop, {}},
                       {Term{1}, LogIndex{6}, EntryKind::kNoop, {}}};
  const Ready boot = Give(start);
  EXPECT_FALSE(boot.truncate_after) << "the promise is not durable yet";
  ASSERT_TRUE(boot.meta);
  EXPECT_FALSE(Votes());
  EXPECT_EQ(Durably({}, meta_.version).truncate_after, LogIndex{0});
  EXPECT_EQ(model_->election().min_log_for_vote, promised);
  EXPECT_TRUE(model_->status().lost_data);
  Create("raft");
  Start again;
  again.incarnation = Incarnation{3};
  again.meta = meta_;
  Give(again);
  EXPECT_EQ(model_->election().min_log_for_vote, promised);
}

// The node gave up its log, which stayed on disk, and now has its state again.
TEST_F(RaftRejoin, LogThatReturnsWithItsStateHasItsMembership) {
  Create("raft");
  Start start;
  start.incarnation = Incarnation{2};
  start.log.base = start.applied = {Term{3}, LogIndex{50}};
  const LogEntry change = Change(40, 0);
  const Slice members = change.payload;
  start.config.assign(members.data(), members.size());
  Give(start);
  start.log.entries = {{Term{3}, LogIndex{51}, EntryKind::kNoop, {}}};
  start.applied.index = LogIndex{51};
  for (int boot = 0; boot < 2; ++boot) {
    Create("raft");
    Start lost;
    lost.meta = meta_;
    lost.log = start.log;
    lost.log.state_lost = true;
    Give(lost);
    EXPECT_TRUE(model_->status().lost_data);
  }
  Create("raft");
  start.meta = meta_;
  Give(start);
  EXPECT_EQ(model_->status().voters, (std::vector{NodeId{2}, NodeId{3}}));
  EXPECT_FALSE(model_->status().lost_data);
}

TEST_F(Rejoin, BackupHasLostNothingIfItsWholeLogReturns) {
  const auto has_lost_data = [this](std::uint64_t end, auto change) {
    Create("primary_backup");
    Start start;
    start.meta = meta_;
    start.log.base = start.applied = {Term{1}, LogIndex{4}};
    for (std::uint64_t index = 5; index <= end; ++index) {
      start.log.entries.push_back(
          {Term{1}, LogIndex{index}, EntryKind::kNoop, {}});
    }
    change(start.log);
    Give(start);
    return model_->status().lost_data;
  };
  const auto intact = [](RecoveredLog&) {};
  const auto rejected = [](RecoveredLog& log) { log.state_lost = true; };
  const auto corrupt = [](RecoveredLog& log) { log.corrupt = {LogIndex{6}}; };
  EXPECT_TRUE(has_lost_data(7, rejected));
  EXPECT_TRUE(has_lost_data(6, intact));
  EXPECT_FALSE(has_lost_data(7, intact));
  // It got further entries in between, which it may have acknowledged.
  EXPECT_TRUE(has_lost_data(7, corrupt));
  EXPECT_TRUE(has_lost_data(8, corrupt));
  EXPECT_TRUE(has_lost_data(7, intact));
  EXPECT_FALSE(has_lost_data(8, intact));
  EXPECT_TRUE(has_lost_data(8, rejected));
  EXPECT_TRUE(has_lost_data(8, [](RecoveredLog& log) { log.end_lost = true; }));
  EXPECT_TRUE(has_lost_data(8, intact));
}

// A restarted follower asks again which index a read must wait for. The late
// answer to the question before the restart is too old.
TEST_F(RaftRejoin, ReadIndexReplyFromBeforeARestartIsIgnored) {
  const auto ask = [this](std::uint32_t life) {
    Create("raft");
    Start start;
    start.incarnation = Incarnation{life};
    start.entropy = life;
    start.meta = meta_;
    Give(start);
    Append({}, 0);  // n2 leads
    Submit read;
    read.ticket = Ticket{1};
    read.request.read_level = {wire::ReadLevelKind::kStrong, 0};
    const Ready ready = Give(read);
    EXPECT_EQ(ready.sends.size(), 1u);
    raft::Message question;
    EXPECT_TRUE(raft::Decode(ready.sends.at(0).body, &question).ok());
    return std::get<raft::ReadIndexRequest>(question.body).id;
  };
  const auto answer = [this](std::uint64_t id) {
    std::string bytes;
    raft::Encode({Term{1}, raft::ReadIndexReply{id, true, LogIndex{0}}},
                 &bytes);
    return Give(Receive{NodeId{2}, bytes}).reads.size();
  };
  const std::uint64_t before = ask(1);
  const std::uint64_t now = ask(2);
  EXPECT_EQ(answer(before), 0u);
  EXPECT_EQ(answer(now), 1u);
}

TEST_F(RaftRejoin, WipedNodeDoesNotVoteWhileItsDemotionIsUncommitted) {
  BootBlank();
  EXPECT_FALSE(Votes());
  Append({Change(1, kLife)}, 0);
  Durably({Term{1}, LogIndex{1}}, meta_.version);
  EXPECT_FALSE(Votes());
  Append({}, 0);
  EXPECT_FALSE(Votes());
}

TEST_F(RaftRejoin, WipedNodeVotesOnceItsCommittedDemotionIsDurable) {
  BootBlank();
  Append({Change(1, kLife)}, 1);
  EXPECT_FALSE(Votes());
  Durably({Term{1}, LogIndex{1}}, meta_.version);
  EXPECT_TRUE(Votes());
}

TEST_F(RaftRejoin, LaterConfigChangeImpliesThatADemotionIsCommitted) {
  BootBlank();
  Append({Change(1, kLife), Change(2, 0)}, 0);
  // A power loss now would lose both entries, including the one that shows
  // that n1 may vote.
  EXPECT_FALSE(Votes());
  Durably({Term{1}, LogIndex{1}}, meta_.version);
  EXPECT_TRUE(Votes());
}

TEST_F(RaftRejoin, WipedNodeIgnoresADemotionOfAnotherIncarnation) {
  BootBlank();
  Append({Change(1, kLife + 2)}, 1);
  Durably({Term{1}, LogIndex{1}}, meta_.version);
  EXPECT_FALSE(Votes());
}

// The node died between the two steps, and may never hear from a leader again.
TEST_F(RaftRejoin, RestartedNodeFindsItsDemotionInTheLogAndVotes) {
  BootBlank();
  Create("raft");
  Start start;
  start.log.entries = {Change(1, kLife), Change(2, 0)};
  start.meta = meta_;
  start.incarnation = Incarnation{2};
  start.entropy = kLife + 4;
  Give(std::move(start));
  EXPECT_TRUE(Votes());
}

// Asynchronous replication without syncs: an entry counts as durable at once,
// but its epoch does not. If the entry were executed now, the node could create
// another entry with the same epoch and index after a restart.
TEST_F(Rejoin, UnsyncedEntriesCommitOnlyAfterTheirEpochIsDurable) {
  for (const bool synced : {false, true}) {
    Create("primary_backup", synced);
    Start start;
    start.incarnation = Incarnation{1};
    Give(std::move(start));
    const std::vector<NodeId> all = {NodeId{1}, NodeId{2}, NodeId{3}};
    Give(ConfigChanged{.view = {Epoch{3}, NodeId{1}, all, all}});
    ASSERT_EQ(model_->status().role, Role::kLeader);
    const MetaVersion before{meta_.version.value() - 1};
    const LogPosition entry = model_->status().last_log;
    EXPECT_EQ(Durably(entry, before).commit,
              synced ? entry.index : LogIndex{0});
    EXPECT_EQ(Durably(entry, meta_.version).commit,
              synced ? LogIndex{0} : entry.index);
  }
}

// The backup may have acknowledged lost entries, so it must not lead before it
// has been repaired.
TEST_F(Rejoin, ABackupReportsThatItLostTheEndOfItsLog) {
  for (const bool lost : {false, true}) {
    Create("primary_backup");
    Start start;
    start.incarnation = Incarnation{2};
    start.log.entries = {{Term{1}, LogIndex{1}, EntryKind::kNoop, {}}};
    start.log.end_lost = lost;
    Give(std::move(start));
    EXPECT_EQ(model_->status().lost_data, lost);
  }
}

// The term of a corrupt entry is unknown, and may be that of the last leader.
TEST_F(RaftRejoin, ANodeWhoseLastEntryIsCorruptDoesNotVoteForAnOlderLog) {
  Create("raft");
  Start start;
  start.incarnation = Incarnation{1};
  Give(start);
  std::string bytes;
  raft::Encode({Term{2}, raft::Append{}}, &bytes);
  Give(Receive{NodeId{2}, bytes});
  Create("raft");
  start.incarnation = Incarnation{2};
  start.meta = meta_;
  start.log.entries = {{Term{1}, LogIndex{1}, EntryKind::kNoop, {}},
                       {Term{1}, LogIndex{2}, EntryKind::kNoop, {}}};
  start.log.corrupt = {LogIndex{2}};
  Give(start);
  Durably({Term{1}, LogIndex{1}}, meta_.version);
  const auto grants = [&](Term term, LogPosition last) {
    bytes.clear();
    raft::Encode({term, raft::VoteRequest{.last_log = last}}, &bytes);
    raft::Message answer;
    EXPECT_TRUE(
        raft::Decode(Give(Receive{NodeId{3}, bytes}).sends.at(0).body, &answer)
            .ok());
    return std::get<raft::VoteReply>(answer.body).granted;
  };
  EXPECT_FALSE(grants(Term{3}, {Term{1}, LogIndex{5}}));
  EXPECT_TRUE(grants(Term{4}, {Term{2}, LogIndex{2}}));
}

// The leader has an entry of term 2 where this node has executed one of term 1.
TEST_F(RaftRejoin, ANodeHaltsIfTheLeaderContradictsItsCheckpoint) {
  Create("raft");
  Start start;
  start.incarnation = Incarnation{2};
  start.log.base = start.applied = {Term{1}, LogIndex{50}};
  Give(start);
  std::string bytes;
  raft::Encode({Term{3}, raft::Append{{Term{2}, LogIndex{10}}, {}, 0, {}}},
               &bytes);
  Give(Receive{NodeId{2}, bytes});
  EXPECT_EQ(model_->status().role, Role::kStarting);
}

// n2 is the primary of epoch 2.
class BackupRejoin : public Rejoin {
 protected:
  using Body = primary_backup::Message::Body;
  static constexpr LogPosition kFirst{Term{1}, LogIndex{1}};
  static constexpr LogPosition kFifth{Term{1}, LogIndex{5}};
  static constexpr LogPosition kOfEpoch{Term{2}, LogIndex{2}};

  static LogEntry Noop(LogPosition at) {
    return {at.term, at.index, EntryKind::kNoop, {}};
  }
  // The log has one entry.
  void Boot(LogPosition applied) {
    Create("primary_backup");
    Start start;
    start.incarnation = Incarnation{2};
    start.log.entries = {Noop(kFirst)};
    start.applied = applied;
    Give(std::move(start));
  }
  void BootWiped() {
    Create("primary_backup");
    Start start;
    start.incarnation = Incarnation{1};
    start.log.promises_unknown = true;
    Give(std::move(start));
  }
  void Appoint(NodeId primary, LogPosition primary_log = {}) {
    const std::vector<NodeId> all = {NodeId{1}, NodeId{2}, NodeId{3}};
    Give(ConfigChanged{.view = {Epoch{2}, primary, all, all, {}, primary_log}});
  }
  Ready Hear(Body body) {
    std::string bytes;
    primary_backup::Encode({Term{2}, std::move(body)}, &bytes);
    return Give(Receive{NodeId{2}, bytes});
  }
  // Gets and stores the entry `at`; the primary has executed the first one.
  Ready Store(LogPosition prev, LogPosition at) {
    Ready ready =
        Hear(primary_backup::Append{prev, kFirst.index, 0, {Noop(at)}});
    Durably(model_->status().last_log, meta_.version);
    return ready;
  }
  Ready Snapshot(LogPosition at) {
    return Hear(primary_backup::SnapshotChunk{at, 0, true, false, "state"});
  }
  static bool AsksForSnapshot(const Ready& ready) {
    primary_backup::Message message;
    if (ready.sends.empty()) return false;
    EXPECT_TRUE(primary_backup::Decode(ready.sends[0].body, &message).ok());
    const auto* reject = std::get_if<primary_backup::Reject>(&message.body);
    return reject != nullptr && reject->needs_snapshot;
  }
};

TEST_F(BackupRejoin, AppointedPrimaryDoesNotLeadIfItLostLogEntries) {
  for (const LogPosition reported : {kFirst, kFifth}) {
    Boot(kFirst);
    Appoint(NodeId{1}, reported);
    EXPECT_EQ(model_->status().role == Role::kLeader, reported == kFirst);
  }
}

// Its primary may have been replaced.
TEST_F(BackupRejoin, WipedBackupIsNotRebuiltUntilItKnowsTheEpoch) {
  BootWiped();
  Store({}, kFirst);
  Store(kFirst, kOfEpoch);
  EXPECT_TRUE(model_->status().lost_data);
  Appoint(NodeId{2});
  Store(kFirst, kOfEpoch);
  EXPECT_FALSE(model_->status().lost_data);
}

// A restarted primary does not know which of its older entries are safe.
TEST_F(BackupRejoin, WipedBackupNeedsACurrentEpochEntryToCountAsRebuilt) {
  BootWiped();
  Appoint(NodeId{2});
  Store({}, kFirst);
  EXPECT_TRUE(model_->status().lost_data);
  Store(kFirst, kOfEpoch);
  EXPECT_FALSE(model_->status().lost_data);
}

TEST_F(BackupRejoin, RequestsASnapshotIfAppliedStateIsAheadOfTheLog) {
  Boot(/*applied=*/kFifth);
  const Ready ready = Store(kFirst, kOfEpoch);
  EXPECT_TRUE(ready.append.empty());
  EXPECT_TRUE(AsksForSnapshot(ready));
}

TEST_F(BackupRejoin, SnapshotIsNotSkippedIfTheLogEndsBeforeAppliedState) {
  Boot(/*applied=*/kFifth);
  EXPECT_TRUE(Snapshot(kFifth).sends.empty()) << "it does not claim to have it";
}

TEST_F(BackupRejoin, RequestsAnotherSnapshotAfterAFailedInstall) {
  Boot(kFirst);
  Snapshot(kFifth);
  EXPECT_TRUE(AsksForSnapshot(Give(SnapshotInstalled{kFifth, /*ok=*/false})));
}

// The snapshot may end before the checkpoint, if the log has diverged.
TEST_F(BackupRejoin, CheckpointDoesNotCompactTheLogDuringSnapshotInstall) {
  for (const bool installs : {false, true}) {
    Boot(kFirst);
    if (installs) Snapshot(kFifth);
    const Ready ready = Give(Checkpointed{kFirst, kFirst.index});
    EXPECT_EQ(ready.drop_prefix.has_value(), !installs);
  }
}

}  // namespace
}  // namespace wringer::replication
