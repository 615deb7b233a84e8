#include "engine/replica/state/applier.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <memory>

#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/replica/audit/state_audit.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/snapshot_receiver.h"
#include "engine/replica/state/snapshot_sender.h"
#include "engine/txn/batch.h"
#include "tests/engine/replica/parts_fixture.h"

namespace wringer::replica {
namespace {

using fakes::TestNode;
using replication::EntryKind;
using wire::OpKind;
using wire::Outcome;

class ApplierTest : public ::testing::Test {
 protected:
  ~ApplierTest() override { node_.Kill(); }
  std::unique_ptr<ApplierRig> NewReplica(ReplicaOptions options = {}) {
    options.engine.journal = false;
    return std::make_unique<ApplierRig>(&node_, options);
  }
  static absl::Status Audit(storage::StorageEngine& engine) {
    return AuditState(&engine, /*has_log=*/true, [](Slice, Slice) {});
  }
  void Switch(Mutant mutant) {
    node_.world().mutant_on[std::size_t(mutant)] = true;
  }
  TestNode node_{nullptr};
};

TEST_F(ApplierTest, WritesDataSessionAndAppliedIndexAtomically) {
  auto replica = NewReplica();
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  const std::uint64_t before = replica->engine.batches;
  replica->Write(OpKind::kPut, 2, "k", "v");
  EXPECT_EQ(replica->engine.batches, before + 1);
  EXPECT_EQ(replica->engine.map().size(), 3u);  // data, session, cursor
  EXPECT_EQ(replica->applier.applied(), (LogPosition{Term{1}, LogIndex{2}}));
}

TEST_F(ApplierTest, RetryIsDeduplicatedAndReturnsTheOriginalResult) {
  auto replica = NewReplica();
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  replica->Write(OpKind::kPut, 2, "k", "first");
  const std::uint64_t digest = replica->applier.state_digest();
  replica->Write(OpKind::kPut, 2, "k", "first");
  EXPECT_EQ(replica->applier.state_digest(), digest);
  ASSERT_EQ(replica->host.executed.size(), 3u);
  EXPECT_EQ(replica->host.executed[2].second, replica->host.executed[1].second);
}

TEST_F(ApplierTest, PlantedBugThatDedupsOnlyOnTheLeaderAppliesTwice) {
  auto replica = NewReplica();
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  Switch(Mutant::kSessionDedupOnLeaderOnly);
  replica->host.awaited = false;
  replica->Write(OpKind::kPut, 2, "k", "v");
  replica->Write(OpKind::kPut, 2, "k", "v");
  EXPECT_NE(replica->host.executed[2].second, replica->host.executed[1].second);
}

TEST_F(ApplierTest, RefusesACommandOfAnUnknownSession) {
  auto replica = NewReplica();
  replica->Write(OpKind::kPut, 2, "k", "v");
  EXPECT_EQ(replica->host.executed[0].second.outcome, Outcome::kSessionUnknown);
  EXPECT_EQ(replica->applier.state_digest(), 0u);
  EXPECT_EQ(replica->applier.applied().index, LogIndex{1});
}

TEST_F(ApplierTest, DigestDependsOnlyOnTheStoredState) {
  auto one = NewReplica();
  auto two = NewReplica();
  for (auto* r : {one.get(), two.get()}) {
    r->Write(OpKind::kRegisterSession, 1, "", "");
    r->Write(OpKind::kPut, 2, "a", "1");
    r->Write(OpKind::kPut, 3, "b", "2");
  }
  EXPECT_EQ(one->applier.state_digest(), two->applier.state_digest());
  one->Write(OpKind::kPut, 4, "a", "3");
  EXPECT_NE(one->applier.state_digest(), two->applier.state_digest());
  // Recovery reads the digest that was updated with every entry, and a scan
  // of all data gives the same one.
  const std::uint64_t kept = one->applier.state_digest();
  node_.Run([&] {
    ASSERT_TRUE(one->applier.Load().ok());
    EXPECT_TRUE(Audit(one->engine).ok());
  });
  EXPECT_EQ(one->applier.state_digest(), kept);
}

TEST_F(ApplierTest, AuditDetectsDataThatDoesNotMatchTheDigest) {
  auto replica = NewReplica();
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  replica->Write(OpKind::kPut, 2, "k", "v");
  EXPECT_TRUE(Audit(replica->engine).ok());
  storage::WriteBatch batch;
  batch.Delete("\1k");
  ASSERT_TRUE(replica->engine
                  .Apply(batch, replica->engine.last_sequence().next(),
                         storage::Durability::kMemory)
                  .ok());
  EXPECT_TRUE(absl::IsInternal(Audit(replica->engine)));
}

// Executes a batch, as the entry after the last one.
void WriteBatchOf(ApplierRig& replica, std::uint64_t seq,
                  const std::vector<txn::Op>& ops) {
  std::string batch;
  txn::EncodeBatch({.expects = {}, .ops = ops}, &batch);
  replica.Write(OpKind::kBatch, seq, "", batch);
}

txn::Op BlindPut(std::uint64_t op, const std::string& key,
                 const std::string& value) {
  return {.kind = txn::Op::Kind::kPut,
          .op = OpId{op},
          .key = key,
          .value = value,
          .is_blind_write = true};
}

TEST_F(ApplierTest, BlindPutsUpdateTheDigestAndTheLastPutWins) {
  auto replica = NewReplica();
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  replica->Write(OpKind::kPut, 2, "a", "old");
  WriteBatchOf(
      *replica, 3,
      {BlindPut(1, "a", "1"), BlindPut(2, "b", "2"), BlindPut(3, "a", "3")});
  EXPECT_TRUE(Audit(replica->engine).ok());
  // With another operation in the batch.
  WriteBatchOf(*replica, 4,
               {BlindPut(4, "b", "4"),
                {.kind = txn::Op::Kind::kAdd, .op = OpId{5}, .key = "b"},
                BlindPut(6, "a", "6")});
  EXPECT_TRUE(Audit(replica->engine).ok());
  StoredValue stored;
  ASSERT_TRUE(DecodeStored(replica->engine.map().at("\1a"), &stored));
  EXPECT_EQ(stored.value, "6");
  EXPECT_EQ(stored.tag, OpId{6});
}

TEST_F(ApplierTest, PutSkipsReadingTheOldValueIfTheDigestIsDisabled) {
  ReplicaOptions options;
  options.keeps_digest = false;
  auto replica = NewReplica(options);
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  // Reading this would halt the node.
  storage::WriteBatch damage;
  damage.Put("\1a", "damaged");
  damage.Put("\1b", "damaged");
  ASSERT_TRUE(replica->engine
                  .Apply(damage, replica->engine.last_sequence().next(),
                         storage::Durability::kMemory)
                  .ok());
  replica->Write(OpKind::kPut, 2, "a", "1");
  WriteBatchOf(*replica, 3, {BlindPut(1, "b", "2"), BlindPut(2, "c", "3")});
  EXPECT_TRUE(replica->host.halted.ok());
  EXPECT_EQ(replica->applier.applied().index, LogIndex{3});
  EXPECT_EQ(replica->applier.state_digest(), 0u);
  EXPECT_TRUE(Audit(replica->engine).ok());
}

// Otherwise the digest would cover only what was written since.
TEST_F(ApplierTest, DigestStaysDisabledForStateWrittenWithoutOne) {
  ReplicaOptions options;
  options.keeps_digest = false;
  auto replica = NewReplica(options);
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  replica->Write(OpKind::kPut, 2, "k", "v");
  storage::WriteBatch state;
  for (const auto& [key, value] : replica->engine.map()) state.Put(key, value);
  auto other = NewReplica();
  ASSERT_TRUE(other->engine
                  .Apply(state, replica->engine.last_sequence(),
                         storage::Durability::kMemory)
                  .ok());
  other->log.SubmitAppend(std::vector(replica->log.entries()));
  node_.Run([&] { ASSERT_TRUE(other->applier.Load().ok()); });
  other->Write(OpKind::kPut, 3, "k", "w");
  EXPECT_EQ(other->applier.applied().index, LogIndex{3});
  EXPECT_EQ(other->applier.state_digest(), 0u);
  EXPECT_TRUE(Audit(other->engine).ok());
}

TEST_F(ApplierTest, AppliesABacklogInBatches) {
  ReplicaOptions options;
  options.limits.apply_page_bytes = 64;
  options.limits.apply_slice_entries = 2;
  auto replica = NewReplica(options);
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  for (std::uint64_t seq = 2; seq < 30; ++seq) {
    replica->Write(OpKind::kPut, seq, "k" + std::to_string(seq), "v", false);
  }
  replica->CommitAll();
  EXPECT_EQ(replica->applier.applied().index, LogIndex{29});
  EXPECT_EQ(replica->host.executed.size(), 29u);
}

// A page of log entries may take long on a slow disk. The replication model
// must see that the node makes progress.
TEST_F(ApplierTest, ReportsProgressWhileApplyingABatch) {
  ReplicaOptions options;
  options.limits.apply_slice_entries = 4;
  auto replica = NewReplica(options);
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  for (std::uint64_t seq = 2; seq < 30; ++seq) {
    replica->Write(OpKind::kPut, seq, "k", "v", false);
  }
  const int before = replica->host.progress_reports;
  replica->CommitAll();
  EXPECT_EQ(replica->host.progress_reports - before, 28 / 4 + 1);
}

TEST_F(ApplierTest, PlantedBugSkipsEntriesAfterAPartialBatch) {
  ReplicaOptions options;
  options.limits.apply_page_bytes = 64;
  auto replica = NewReplica(options);
  Switch(Mutant::kApplierSkipsCutPage);
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  for (std::uint64_t seq = 2; seq < 30; ++seq) {
    replica->Write(OpKind::kPut, seq, "k" + std::to_string(seq), "v", false);
  }
  replica->CommitAll();
  EXPECT_EQ(replica->applier.applied().index, LogIndex{29});
  EXPECT_LT(replica->host.executed.size(), 29u);
}

TEST_F(ApplierTest, UndecodableEntryHaltsTheNode) {
  auto replica = NewReplica();
  replica->Append(EntryKind::kCommand, "garbage");
  replica->CommitAll();
  EXPECT_TRUE(absl::IsInternal(replica->host.halted));
  EXPECT_EQ(replica->applier.applied().index, LogIndex{});
}

TEST_F(ApplierTest, AnEngineErrorHaltsTheNodeWithNothingApplied) {
  auto replica = NewReplica();
  replica->engine.apply_status = absl::UnavailableError("disk");
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  EXPECT_TRUE(absl::IsUnavailable(replica->host.halted));
  EXPECT_EQ(replica->applier.applied().index, LogIndex{});
  EXPECT_TRUE(replica->host.executed.empty());
}

TEST_F(ApplierTest, LastMembershipConfigSurvivesAReload) {
  auto replica = NewReplica();
  replica->Append(EntryKind::kConfig, "voters 1 2 3");
  replica->CommitAll();
  EXPECT_EQ(replica->applier.config(), "voters 1 2 3");
  node_.Run([&] { ASSERT_TRUE(replica->applier.Load().ok()); });
  EXPECT_EQ(replica->applier.config(), "voters 1 2 3");
}

TEST_F(ApplierTest, MapsEngineSequenceNumbersToLogPositions) {
  auto replica = NewReplica();
  replica->Write(OpKind::kRegisterSession, 1, "", "");
  replica->Write(OpKind::kPut, 2, "k", "v");
  ASSERT_TRUE(replica->engine.Checkpoint().ok());
  replica->Write(OpKind::kPut, 3, "k", "w");
  EXPECT_EQ(replica->applier.IndexAt(replica->engine.durable_sequence()),
            LogIndex{2});
  EXPECT_EQ(replica->applier.PositionAt(replica->engine.last_sequence()),
            (LogPosition{Term{1}, LogIndex{3}}));
}

// ---- replica snapshots ----

class SnapshotTest : public ApplierTest {
 protected:
  struct Stream {
    LogPosition at;
    std::string config;
    std::string bytes;
    std::size_t parts = 0;
  };
  // Gives the receiver 10 bytes of the stream, which are not the last.
  void SubmitPart(SnapshotReceiver* receiver, const Stream& stream,
                  std::size_t offset) {
    receiver->Submit({.position = stream.at,
                      .offset = offset,
                      .bytes = stream.bytes.substr(offset, 10),
                      .last = false});
    node_.Wait(kMillisecond);
  }
  // Reads the whole snapshot of `from` in parts of `part_bytes`.
  Stream ReadAll(ApplierRig& from, std::size_t part_bytes) {
    SnapshotSender sender(node_.env(), &from.engine, &from.host);
    sender.Start();
    Stream stream;
    for (bool last = false; !last; ++stream.parts) {
      from.host.steps.clear();
      sender.Submit({.peer = NodeId{2},
                     .position = stream.at,
                     .offset = stream.bytes.size(),
                     .max_bytes = part_bytes});
      node_.Wait(kMillisecond);
      const auto parts = from.host.Steps<replication::SnapshotPart>();
      if (parts.size() != 1) {
        ADD_FAILURE() << "no part";
        break;
      }
      EXPECT_EQ(parts[0].offset, stream.bytes.size());
      stream.at = parts[0].position;
      stream.config = parts[0].config;
      stream.bytes += parts[0].bytes;
      last = parts[0].last;
    }
    node_.Wait(121 * kSecond);  // until the sender has no timer left
    sender.Stop();
    return stream;
  }
  static void Fill(ApplierRig& replica, std::uint64_t writes) {
    replica.Write(OpKind::kRegisterSession, 1, "", "");
    for (std::uint64_t seq = 2; seq < 2 + writes; ++seq) {
      replica.Write(OpKind::kPut, seq, "k" + std::to_string(seq), "value");
    }
  }
  void Feed(ApplierRig& to, const Stream& stream, std::size_t part_bytes,
            bool diverged = false) {
    SnapshotReceiver receiver(to.options_, node_.env(), &to.engine, &to.applier,
                              &to.host);
    receiver.Start();
    for (std::size_t at = 0; at < stream.bytes.size(); at += part_bytes) {
      const std::string part = stream.bytes.substr(at, part_bytes);
      receiver.Submit({.position = stream.at,
                       .offset = at,
                       .bytes = part,
                       .last = at + part.size() == stream.bytes.size(),
                       .diverged = diverged});
    }
    node_.Wait(1 * kSecond);
    receiver.Stop();
  }
};

TEST_F(SnapshotTest, TransfersDataSessionsAndConfigWithAnyChunkSize) {
  auto from = NewReplica();
  Fill(*from, 20);
  from->Append(EntryKind::kConfig, "config");
  from->CommitAll();
  for (const std::size_t part : {1u, 7u, 64u, 100'000u}) {
    const Stream stream = ReadAll(*from, part);
    EXPECT_EQ(stream.at, from->applier.applied());
    EXPECT_EQ(stream.config, "config");
    auto to = NewReplica();
    Feed(*to, stream, part);
    ASSERT_EQ(to->host.installed.size(), 1u);
    EXPECT_TRUE(to->host.installed[0].second);
    EXPECT_EQ(to->engine.map(), from->engine.map());
    EXPECT_EQ(to->applier.state_digest(), from->applier.state_digest());
    EXPECT_EQ(to->applier.applied(), from->applier.applied());
    EXPECT_EQ(to->applier.config(), "config");
    EXPECT_EQ(to->applier.sessions().size(), 1u);
  }
}

TEST_F(SnapshotTest, TransfersStateThatHasNoDigest) {
  ReplicaOptions options;
  options.keeps_digest = false;
  auto from = NewReplica(options);
  Fill(*from, 5);
  auto to = NewReplica();
  Feed(*to, ReadAll(*from, 1000), 1000);
  ASSERT_EQ(to->host.installed.size(), 1u);
  EXPECT_TRUE(to->host.installed[0].second);
  EXPECT_EQ(to->engine.map(), from->engine.map());
  EXPECT_EQ(to->applier.state_digest(), 0u);
}

TEST_F(SnapshotTest, InstallReplacesAllExistingData) {
  auto from = NewReplica();
  Fill(*from, 5);
  auto to = NewReplica();
  to->Write(OpKind::kRegisterSession, 1, "", "", true, /*client=*/9);
  to->Write(OpKind::kPut, 2, "mine", "v", true, /*client=*/9);
  Feed(*to, ReadAll(*from, 1000), 1000);
  EXPECT_EQ(to->engine.map(), from->engine.map());
}

TEST_F(SnapshotTest, AllChunksComeFromOnePointInTime) {
  auto from = NewReplica();
  Fill(*from, 5);
  const std::uint64_t digest = from->applier.state_digest();
  SnapshotSender sender(node_.env(), &from->engine, &from->host);
  sender.Start();
  Stream stream;
  sender.Submit(
      {.peer = NodeId{2}, .position = {}, .offset = 0, .max_bytes = 10});
  node_.Wait(kMillisecond);
  stream.at = from->host.Steps<replication::SnapshotPart>()[0].position;
  from->Write(OpKind::kPut, 50, "k2", "later");
  // Read the snapshot again from its start, as after a lost part.
  for (bool last = false; !last;) {
    from->host.steps.clear();
    sender.Submit({.peer = NodeId{2},
                   .position = stream.at,
                   .offset = stream.bytes.size(),
                   .max_bytes = 33});
    node_.Wait(kMillisecond);
    const auto parts = from->host.Steps<replication::SnapshotPart>();
    ASSERT_EQ(parts.size(), 1u);
    stream.bytes += parts[0].bytes;
    last = parts[0].last;
  }
  auto to = NewReplica();
  Feed(*to, stream, 64);
  EXPECT_EQ(to->applier.state_digest(), digest);
  EXPECT_EQ(to->applier.applied(), stream.at);
  sender.Stop();
}

TEST_F(SnapshotTest, AnOlderSnapshotIsRefused) {
  auto from = NewReplica();
  Fill(*from, 3);
  const Stream old = ReadAll(*from, 1000);
  from->Write(OpKind::kPut, 30, "k", "newer");
  const std::uint64_t digest = from->applier.state_digest();
  Feed(*from, old, 1000);
  ASSERT_EQ(from->host.installed.size(), 1u);
  EXPECT_FALSE(from->host.installed[0].second);
  EXPECT_TRUE(from->host.installing.empty());
  EXPECT_EQ(from->applier.state_digest(), digest);
}

TEST_F(SnapshotTest, PlantedBugInstallsAnOlderSnapshot) {
  auto from = NewReplica();
  Fill(*from, 3);
  const Stream old = ReadAll(*from, 1000);
  from->Write(OpKind::kPut, 30, "k", "newer");
  const std::uint64_t digest = from->applier.state_digest();
  Switch(Mutant::kInstallsOlderSnapshot);
  Feed(*from, old, 1000);
  EXPECT_NE(from->applier.state_digest(), digest);
}

TEST_F(SnapshotTest, NewerTermSnapshotReplacesStateWithAHigherIndex) {
  auto deposed = NewReplica();
  Fill(*deposed, 30);
  auto successor = NewReplica();
  successor->term = Term{2};
  Fill(*successor, 3);
  Feed(*deposed, ReadAll(*successor, 1000), 1000);
  ASSERT_EQ(deposed->host.installed.size(), 1u);
  EXPECT_TRUE(deposed->host.installed[0].second);
  EXPECT_EQ(deposed->applier.applied(), successor->applier.applied());
  // The log continues from there.
  deposed->log.SubmitDropPrefix(successor->applier.applied());
  deposed->term = Term{2};
  deposed->Write(OpKind::kPut, 40, "k", "v");
  EXPECT_EQ(deposed->applier.applied().index, LogIndex{5});
  EXPECT_EQ(deposed->applier.IndexAt(deposed->engine.last_sequence()),
            LogIndex{5});
}

// Reads the stream in pieces of seven bytes.
absl::Status Check(LogPosition at, Slice bytes) {
  SnapshotReader reader(at, 10'000);
  storage::WriteBatch run;
  for (; !bytes.empty();
       bytes.remove_prefix(std::min<std::size_t>(7, bytes.size()))) {
    const absl::Status status = reader.Read(bytes.substr(0, 7), &run);
    if (!status.ok()) return status;
  }
  return reader.Finish();
}

// The log is restarted for the snapshot, so the replica cannot go on with its
// old state.
TEST_F(SnapshotTest, ADivergedReplicaWaitsForSpaceOnAFullDisk) {
  auto from = NewReplica();
  Fill(*from, 3);
  auto to = NewReplica();
  Fill(*to, 9);
  to->log.SubmitDropPrefix(to->applier.applied());
  to->engine.apply_status = absl::ResourceExhaustedError("full");
  const Stream stream = ReadAll(*from, 1000);
  Feed(*to, stream, 1000, /*diverged=*/true);
  EXPECT_TRUE(to->host.halted.ok()) << to->host.halted;
  // The replacement is reported before it is done.
  EXPECT_EQ(to->host.installing, std::vector{stream.at});
  EXPECT_TRUE(to->host.installed.empty());
  to->engine.apply_status = absl::OkStatus();
  node_.Wait(2 * to->options_.checkpoint_retry);
  ASSERT_EQ(to->host.installed.size(), 1u);
  EXPECT_EQ(to->host.installed[0], std::make_pair(stream.at, true));
  EXPECT_EQ(to->engine.map(), from->engine.map());
}

TEST_F(SnapshotTest, EveryCorruptByteAndTruncationIsDetected) {
  auto from = NewReplica();
  Fill(*from, 2);
  const Stream stream = ReadAll(*from, 1000);
  ASSERT_TRUE(Check(stream.at, stream.bytes).ok());
  for (std::size_t i = 0; i < stream.bytes.size(); ++i) {
    std::string bad = stream.bytes;
    bad[i] = static_cast<char>(bad[i] ^ 0x40);
    EXPECT_TRUE(absl::IsDataLoss(Check(stream.at, bad)));
    EXPECT_TRUE(absl::IsDataLoss(Check(stream.at, stream.bytes.substr(0, i))));
  }
}

TEST_F(SnapshotTest, OversizedRecordIsDataLoss) {
  SnapshotReader reader({}, 100);
  storage::WriteBatch run;
  std::string bytes;
  Writer(&bytes).Varint(std::uint64_t{1} << 60);
  EXPECT_TRUE(reader.Read(bytes, &run).ok());
  EXPECT_TRUE(absl::IsDataLoss(reader.Read(std::string(200, 'x'), &run)));
}

TEST_F(SnapshotTest, ChunksAreAcknowledgedAndAGapIsRejected) {
  auto from = NewReplica();
  Fill(*from, 5);
  const Stream stream = ReadAll(*from, 1000);
  auto to = NewReplica();
  SnapshotReceiver receiver(to->options_, node_.env(), &to->engine,
                            &to->applier, &to->host);
  receiver.Start();
  const auto submit = [&](std::size_t offset) {
    SubmitPart(&receiver, stream, offset);
  };
  submit(0);
  submit(10);
  const auto stored = to->host.Steps<replication::SnapshotStored>();
  ASSERT_EQ(stored.size(), 2u);
  EXPECT_EQ(stored[1].position, stream.at);
  EXPECT_EQ(stored[1].stored_bytes, 20u);
  submit(30);
  const auto answers = to->host.Steps<replication::SnapshotInstalled>();
  ASSERT_EQ(answers.size(), 1u);
  EXPECT_FALSE(answers[0].ok);
  EXPECT_EQ(to->applier.applied(), LogPosition{});
  receiver.Stop();
}

TEST_F(SnapshotTest, RestartedTransferDoesNotCountAsProgress) {
  auto from = NewReplica();
  Fill(*from, 5);
  const Stream stream = ReadAll(*from, 1000);
  auto to = NewReplica();
  SnapshotReceiver receiver(to->options_, node_.env(), &to->engine,
                            &to->applier, &to->host);
  receiver.Start();
  const auto progress_after = [&](std::size_t offset) {
    SubmitPart(&receiver, stream, offset);
    return receiver.received_bytes();
  };
  EXPECT_EQ(progress_after(0), 10u);
  EXPECT_EQ(progress_after(10), 20u);
  EXPECT_EQ(progress_after(0), 20u);
  EXPECT_EQ(progress_after(10), 20u);
  EXPECT_EQ(progress_after(20), 30u);
  receiver.Stop();
}

TEST_F(SnapshotTest, TheReplicaExecutesEntriesWhileASnapshotArrives) {
  auto from = NewReplica();
  Fill(*from, 30);
  const Stream stream = ReadAll(*from, 1000);
  auto to = NewReplica();
  SnapshotReceiver receiver(to->options_, node_.env(), &to->engine,
                            &to->applier, &to->host);
  receiver.Start();
  receiver.Submit({.position = stream.at,
                   .offset = 0,
                   .bytes = stream.bytes.substr(0, 100),
                   .last = false});
  node_.Wait(kMillisecond);
  to->Write(OpKind::kRegisterSession, 1, "", "", true, /*client=*/9);
  to->Write(OpKind::kPut, 2, "mine", "v", true, /*client=*/9);
  EXPECT_EQ(to->applier.applied().index, LogIndex{2});
  receiver.Submit({.position = stream.at,
                   .offset = 100,
                   .bytes = stream.bytes.substr(100),
                   .last = true});
  node_.Wait(kSecond);
  EXPECT_EQ(to->engine.map(), from->engine.map());
  receiver.Stop();
}

TEST_F(SnapshotTest, AnUnusedSnapshotIsReleased) {
  auto from = NewReplica();
  Fill(*from, 5);
  SnapshotSender sender(node_.env(), &from->engine, &from->host);
  sender.Start();
  sender.Submit(
      {.peer = NodeId{2}, .position = {}, .offset = 0, .max_bytes = 10});
  node_.Wait(kSecond);
  EXPECT_EQ(sender.open_streams(), 1u);
  node_.Wait(200 * kSecond);
  EXPECT_EQ(sender.open_streams(), 0u);
  sender.Stop();
}

TEST_F(SnapshotTest, AnIncompleteSnapshotIsReleased) {
  auto from = NewReplica();
  Fill(*from, 5);
  const Stream stream = ReadAll(*from, 1000);
  // Time passes only while some event is pending.
  node_.Run([this] { node_.env()->fibers->Sleep(3600 * kSecond); }, 0);
  // Their timers and fibers live until the end of the test.
  std::vector<std::unique_ptr<ApplierRig>> replicas;
  std::deque<SnapshotReceiver> receivers;
  for (const bool catches_up : {false, true}) {
    ApplierRig* const to = replicas.emplace_back(NewReplica()).get();
    SnapshotReceiver& receiver = receivers.emplace_back(
        to->options_, node_.env(), &to->engine, &to->applier, &to->host);
    receiver.Start();
    SubmitPart(&receiver, stream, 0);
    if (catches_up) Fill(*to, 5);
    node_.Wait(2 * kSecond);
    receiver.DropAbandoned();
    EXPECT_EQ(receiver.receiving(), !catches_up);
    node_.Wait(SnapshotReceiver::kAbandonedAfter);
    receiver.DropAbandoned();
    EXPECT_FALSE(receiver.receiving());
    SubmitPart(&receiver, stream, 10);
    EXPECT_EQ(to->host.Steps<replication::SnapshotInstalled>().size(), 1u);
    receiver.Stop();
  }
}

}  // namespace
}  // namespace wringer::replica
