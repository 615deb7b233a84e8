// Rules of quorum registers and of primary-backup, each quoted with its
// source.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "engine/replication/factory.h"
#include "engine/replication/quorum/merkle.h"
#include "engine/replication/quorum/messages.h"

namespace wringer::replication {
namespace {

using quorum::ReadReply;
using quorum::ReadRequest;
using quorum::WriteAck;
using quorum::WriteRequest;

// n1 coordinates; three owners, N = 3, W = 2, R = 2.
class LeaderlessTest : public ::testing::Test {
 protected:
  Ready Boot(VersionScheme versions, RepairRule repair,
             ReplicationOptions options = {}) {
    options.model = "quorum";
    options.self = NodeId{1};
    options.members = {NodeId{1}, NodeId{2}, NodeId{3}};
    options.bootstrap = !blank_;
    options.quorum.versions = versions;
    options.quorum.repair = repair;
    options.quorum.gc_grace = kSecond / 2;
    options.quorum.hint_replay = kHintReplay;
    model_ = *NewReplicator(options);
    Start start;
    start.incarnation = Incarnation{life_};
    start.entropy = life_;
    start.log.promises_unknown = blank_;
    Ready ready = Give(start);
    if (ready.meta) Give(Durable{.log = {}, .meta = ready.meta->version});
    return ready;
  }
  Ready Give(InputBody body) {
    Ready ready;
    model_->Step({.now = {now_, now_}, .body = std::move(body)}, ready);
    return ready;
  }
  Ready Hear(std::uint32_t from, quorum::Message message) {
    std::string bytes;
    quorum::Encode(message, &bytes);
    return Give(Receive{NodeId{from}, bytes});
  }
  template <typename Body>
  static std::vector<std::pair<NodeId, Body>> Said(const Ready& ready) {
    std::vector<std::pair<NodeId, Body>> all;
    for (const Send& send : ready.sends) {
      quorum::Message message;
      EXPECT_TRUE(quorum::Decode(send.body, &message).ok());
      if (const Body* body = std::get_if<Body>(&message)) {
        all.push_back({send.to, *body});
      }
    }
    return all;
  }
  static Submit Write() {
    Submit submit;
    submit.ticket = Ticket{1};
    submit.request.command.kind = wire::OpKind::kPut;
    submit.request.command.key = "k";
    submit.request.command.op = OpId{77};
    submit.request.write_level = {wire::WriteLevelKind::kQuorum, 0};
    return submit;
  }
  Ready Ask(wire::OpKind kind, wire::ReadLevelKind level) {
    Submit submit = Write();
    submit.request.command.kind = kind;
    submit.request.read_level = {level, 0};
    return Give(submit);
  }
  static VersionedValue Value(std::uint64_t time) {
    return {{time, NodeId{2}, OpId{time}}, false, "v"};
  }
  // n1 holds nothing, n2 holds `time`. Both answer the reads in `asked`.
  Ready TwoAnswers(const Ready& asked, std::uint64_t time) {
    const auto requests = Said<ReadRequest>(asked);
    EXPECT_EQ(requests.size(), 2u);
    EXPECT_EQ(asked.store_reads.size(), 1u);
    Give(StoreReadDone{asked.store_reads[0].op, std::nullopt});
    return Hear(2, ReadReply{requests[0].second.id, Value(time)});
  }

  // The nodes in `up` answer the rebuild's requests in `asked`, without items.
  // Returns the number of requests to all nodes.
  std::size_t AnswerRebuild(const Ready& asked, std::set<std::uint32_t> up) {
    const auto requests = Said<quorum::RebuildRequest>(asked);
    for (const auto& [to, request] : requests) {
      if (!up.contains(to.value())) continue;
      Hear(to.value(), quorum::RebuildReply{request.rebuild_id, {}});
    }
    return requests.size();
  }

  // The scans for hints that start within `time`, if none of them is answered.
  std::vector<StoreScan> HintScans(Nanos time) {
    std::vector<StoreScan> scans;
    for (const Nanos end = now_ + time; now_ < end;) {
      now_ += kHintReplay;
      // Another node is up again: the model looks for hints at once.
      const Ready ready = Give(PeerChanged{NodeId{2}, true});
      scans.insert(scans.end(), ready.store_scans.begin(),
                   ready.store_scans.end());
    }
    return scans;
  }

  // Answers the scan in `asked` with two large items.
  Ready LargePage(const Ready& asked, bool more) {
    VersionedValue large = Value(1);
    large.value.assign(600 << 10, 'v');
    return Give(StoreScanDone{.op = asked.store_scans.at(0).op,
                              .items = {{"a", large}, {"b", large}},
                              .more = more});
  }
  // n2 offers a tree in which all leaves differ.
  Ready Offer(std::uint64_t id) {
    const std::vector<std::uint64_t> leaves(quorum::kMerkleLeaves, 1);
    return Hear(2, quorum::TreeOffer{id, leaves});
  }

  static constexpr Nanos kHintReplay = kSecond / 10;
  std::unique_ptr<Replicator> model_;
  Nanos now_ = kSecond;
  std::uint32_t life_ = 1;
  bool blank_ = false;  // n1 boots with an empty disk
};

TEST_F(LeaderlessTest, HintScanIsNotRestartedWhileInProgress) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kNone);
  EXPECT_EQ(HintScans(100 * kHintReplay).size(), 2u);  // for n2 and n3
}

TEST_F(LeaderlessTest, FailedHintScanIsRetried) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kNone);
  for (const StoreScan& scan : HintScans(kHintReplay)) {
    Give(StoreScanDone{.op = scan.op, .items = {}, .ok = false});
  }
  EXPECT_EQ(HintScans(kHintReplay).size(), 2u);
}

TEST_F(LeaderlessTest, DuplicateRebuildRequestStartsNoSecondScan) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kNone);
  const quorum::RebuildRequest request{1, ""};
  const std::vector<StoreScan> scans = Hear(2, request).store_scans;
  ASSERT_EQ(scans.size(), 1u);
  EXPECT_TRUE(Hear(2, request).store_scans.empty());
  EXPECT_EQ(Hear(3, request).store_scans.size(), 1u);

  // A scan that failed must not look like an empty store.
  const Ready failed =
      Give(StoreScanDone{.op = scans[0].op, .items = {}, .ok = false});
  EXPECT_TRUE(failed.sends.empty());
  EXPECT_EQ(Hear(2, request).store_scans.size(), 1u);
}

TEST_F(LeaderlessTest, IgnoresRepliesFromBeforeARestart) {
  std::vector<ReadRequest> requests;
  for (life_ = 1; life_ <= 2; ++life_) {
    Boot(VersionScheme::kAbd, RepairRule::kNone);
    const Ready asked = Ask(wire::OpKind::kGet, wire::ReadLevelKind::kQuorum);
    requests.push_back(Said<ReadRequest>(asked).at(0).second);
    Give(StoreReadDone{asked.store_reads.at(0).op, Value(1)});
  }
  EXPECT_TRUE(Hear(2, ReadReply{requests[0].id, Value(1)}).replies.empty());
  EXPECT_FALSE(Hear(2, ReadReply{requests[1].id, Value(1)}).replies.empty());
}

// With R = 2, a write that only n1 and n3 held was visible to every read, even
// if it never reached W = 3 copies.
TEST_F(LeaderlessTest, RebuildWaitsForANodeThatMayHoldAVisibleWrite) {
  blank_ = true;
  ReplicationOptions options;
  options.quorum.w = 3;
  const Ready booted = Boot(VersionScheme::kAbd, RepairRule::kNone, options);
  const Timer timer{booted.timers.back().id};
  AnswerRebuild(booted, {2});
  for (int round = 0; round < 3; ++round) {
    now_ += 100 * options.quorum.request_timeout;
    AnswerRebuild(Give(timer), {2});
  }
  EXPECT_TRUE(Hear(2, ReadRequest{1, "k"}).store_reads.empty());
}

TEST_F(LeaderlessTest, RebuildMakesASecondPassBeforeServingReads) {
  blank_ = true;
  const Ready booted = Boot(VersionScheme::kAbd, RepairRule::kNone);
  const Timer timer{booted.timers.back().id};
  const quorum::RebuildRequest of_n2{1, ""};
  EXPECT_TRUE(Hear(2, of_n2).store_scans.empty());
  EXPECT_EQ(AnswerRebuild(booted, {2}), 2u);
  // With W = 2, no waiting time replaces the answer of n3.
  now_ += 100 * QuorumOptions().request_timeout;
  EXPECT_EQ(AnswerRebuild(Give(timer), {2, 3}), 1u);
  // n1 now gives its data to others, but answers no reads yet.
  EXPECT_EQ(Hear(2, of_n2).store_scans.size(), 1u);
  EXPECT_TRUE(Hear(2, ReadRequest{1, "k"}).store_reads.empty());

  EXPECT_EQ(AnswerRebuild(Give(timer), {2, 3}), 2u);
  EXPECT_EQ(Hear(2, ReadRequest{1, "k"}).store_reads.size(), 1u);
}

TEST_F(LeaderlessTest, RebuildSkipsANodeOnlyAfterItsWritesTimeOut) {
  blank_ = true;
  ReplicationOptions options;
  options.quorum.w = 3;
  options.quorum.r = 1;
  const Ready booted = Boot(VersionScheme::kAbd, RepairRule::kNone, options);
  const Timer timer{booted.timers.back().id};
  EXPECT_EQ(AnswerRebuild(booted, {2}), 2u);
  now_ += 2 * QuorumOptions().request_timeout;
  EXPECT_EQ(AnswerRebuild(Give(timer), {2}), 1u);
  EXPECT_TRUE(Hear(2, ReadRequest{1, "k"}).store_reads.empty());

  now_ += QuorumOptions().request_timeout;
  EXPECT_EQ(AnswerRebuild(Give(timer), {2}), 2u);
  EXPECT_EQ(Hear(2, ReadRequest{1, "k"}).store_reads.size(), 1u);
}

// The acknowledgement from before the loss may arrive before or after the
// request of the rebuild.
TEST_F(LeaderlessTest, WriteQuorumExcludesANodeThatStartsRebuilding) {
  for (const bool late : {false, true}) {
    Boot(VersionScheme::kAbd, RepairRule::kNone);
    const Ready stores = TwoAnswers(Give(Write()), 5);
    const WriteAck ack{Said<WriteRequest>(stores).at(0).second.id};
    if (!late) Hear(2, ack);
    Hear(2, quorum::RebuildRequest{1, ""});
    if (late) Hear(2, ack);
    EXPECT_TRUE(Hear(3, ack).replies.empty());
    const MergeDone own{stores.merges.at(0).op, Version()};
    EXPECT_EQ(Give(own).replies.size(), 1u);
  }
}

// The disk of n2 may have been lost and rebuilt while n1 was paused.
TEST_F(LeaderlessTest, WriteQuorumExcludesAcksFromBeforeALongPause) {
  const Nanos limit = 2 * QuorumOptions().request_timeout;
  for (const Nanos pause : {limit, limit + 1}) {
    Boot(VersionScheme::kAbd, RepairRule::kNone);
    const auto writes = Said<WriteRequest>(TwoAnswers(Give(Write()), 5));
    ASSERT_FALSE(writes.empty());
    const WriteAck ack{writes[0].second.id};
    EXPECT_TRUE(Hear(2, ack).replies.empty());
    now_ += pause;
    EXPECT_EQ(Hear(3, ack).replies.empty(), pause > limit);
  }
}

TEST_F(LeaderlessTest, ScansForHintsOnlyIfSomeMayExist) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kNone);
  for (const StoreScan& scan : HintScans(kHintReplay)) {
    Give(StoreScanDone{.op = scan.op, .items = {}});
  }
  EXPECT_TRUE(HintScans(kHintReplay).empty());

  // n2 and n3 do not answer two writes, so n1 keeps two hints for each of them.
  Ask(wire::OpKind::kPut, wire::ReadLevelKind::kQuorum);
  Ask(wire::OpKind::kPut, wire::ReadLevelKind::kQuorum);
  now_ += 60 * kSecond;
  const std::vector<Merge> hints = Give(Timer{0}).merges;
  ASSERT_EQ(hints.size(), 4u);
  ASSERT_EQ(hints[0].owner, hints[2].owner);
  EXPECT_TRUE(HintScans(kHintReplay).empty());  // not stored yet
  Give(MergeDone{hints[0].op, hints[0].value.version});
  const std::vector<StoreScan> scans = HintScans(kHintReplay);
  ASSERT_EQ(scans.size(), 1u);
  EXPECT_EQ(scans[0].owner, hints[0].owner);

  // The scan may miss a hint that is stored while it runs.
  Give(MergeDone{hints[2].op, hints[2].value.version});
  Give(StoreScanDone{.op = scans[0].op, .items = {}});
  EXPECT_EQ(HintScans(kHintReplay).size(), 1u);
}

// Quorums are sloppy, and n2 and n3 have missed the deadline of a write.
class SilentOwners : public LeaderlessTest {
 protected:
  void SetUp() override {
    ReplicationOptions options;
    options.quorum.sloppy = true;
    Boot(VersionScheme::kLastWriterWins, RepairRule::kNone, options);
    ASSERT_EQ(EarlyHints(wire::WriteLevelKind::kQuorum).size(), 0u);
    now_ += options.quorum.request_timeout;
    ASSERT_EQ(Give(Timer{0}).merges.size(), 2u);
  }
  // The owners for whom a new write stores a hint before its deadline.
  std::vector<NodeId> EarlyHints(wire::WriteLevelKind level) {
    Submit write = Write();
    write.request.write_level = {level, 0};
    Ready asked = Give(write);
    if (asked.merges.empty()) {  // the write waits for the bound of the clock
      asked = Give(Durable{.log = {}, .meta = asked.meta->version});
    }
    std::vector<NodeId> owners;
    for (const Merge& merge : asked.merges) {
      if (merge.space == StoreSpace::kHint) owners.push_back(merge.owner);
    }
    return owners;
  }
};

TEST_F(SilentOwners, WriteStoresAtOnceOnlyTheHintsThatItNeeds) {
  EXPECT_EQ(EarlyHints(wire::WriteLevelKind::kLocal).size(), 0u);
  EXPECT_EQ(EarlyHints(wire::WriteLevelKind::kQuorum).size(), 1u);
  EXPECT_EQ(EarlyHints(wire::WriteLevelKind::kAll).size(), 2u);
}

TEST_F(SilentOwners, WriteWaitsAgainForAnOwnerThatHasSentAMessage) {
  Hear(2, ReadRequest{1, "k"});
  EXPECT_EQ(EarlyHints(wire::WriteLevelKind::kQuorum).size(), 0u);
  EXPECT_EQ(EarlyHints(wire::WriteLevelKind::kAll),
            std::vector<NodeId>{NodeId{3}});
}

// n1 has more than one page of hints for n2, and has sent the first page.
class HintedHandoff : public LeaderlessTest {
 protected:
  void SetUp() override {
    ReplicationOptions options;
    options.quorum.sloppy = true;
    Boot(VersionScheme::kLastWriterWins, RepairRule::kNone, options);
    sent_ = Page(HintScans(kHintReplay).at(0), "a");
  }
  Ready Page(const StoreScan& scan, const std::string& key) {
    return Give(
        StoreScanDone{.op = scan.op, .items = {{key, Value(1)}}, .more = true});
  }
  // Reports the only merge of `ready` as done.
  Ready Removed(const Ready& ready) {
    EXPECT_TRUE(ready.merges.at(0).remove);
    return Give(MergeDone{ready.merges.at(0).op, {}});
  }
  // Counts the hints for n2 of a write that n1, and perhaps n3, has stored.
  int HintsOfAWrite(bool n3_answers) {
    Ready asked = Give(Write());
    if (asked.merges.empty()) {  // the write waits for the bound of the clock
      asked = Give(Durable{.log = {}, .meta = asked.meta->version});
    }
    Give(MergeDone{asked.merges.at(0).op, {}});
    const WriteAck ack{Said<WriteRequest>(asked).at(0).second.id};
    if (n3_answers) Hear(3, ack);
    now_ += kSecond;
    int hints = 0;
    for (const Merge& hint : Give(Timer{0}).merges) {
      if (hint.owner == NodeId{2}) ++hints;
    }
    return hints;
  }

  static constexpr Nanos kTtl = QuorumOptions().hint_ttl;
  Ready sent_;
};

TEST_F(HintedHandoff, NextPageOfHintsIsReadAfterThePreviousIsDelivered) {
  const WriteAck ack{Said<WriteRequest>(sent_).at(0).second.id};
  const StoreScan next = Removed(Hear(2, ack)).store_scans.at(0);
  EXPECT_GT(next.start_key, "a");
  EXPECT_EQ(Said<WriteRequest>(Page(next, "b")).size(), 1u);
}

TEST_F(HintedHandoff, UnresponsiveNodeGetsOneHintUntilItAcknowledges) {
  const auto two_hints = [&](const StoreScan& scan) {
    return Said<WriteRequest>(Give(StoreScanDone{
        .op = scan.op, .items = {{"a", Value(1)}, {"b", Value(1)}}}));
  };
  now_ += kSecond;
  const auto probes = two_hints(HintScans(kHintReplay).at(0));
  ASSERT_EQ(probes.size(), 1u);
  const Ready removed = Removed(Hear(2, WriteAck{probes[0].second.id}));
  EXPECT_EQ(removed.store_scans.at(0).start_key, "");
  EXPECT_EQ(two_hints(removed.store_scans.at(0)).size(), 2u);
}

TEST_F(HintedHandoff, ALateAcknowledgementRemovesItsHint) {
  now_ += kSecond;
  Page(HintScans(kHintReplay).at(0), "a");
  Removed(Hear(2, WriteAck{Said<WriteRequest>(sent_).at(0).second.id}));
}

TEST_F(HintedHandoff, ExpiredHintsAreRemovedFromAllPagesInOnePass) {
  now_ += kTtl;
  const Ready first = Page(HintScans(kHintReplay).at(0), "a");
  const Ready second = Page(Removed(first).store_scans.at(0), "b");
  EXPECT_TRUE(second.sends.empty());
  EXPECT_EQ(Removed(second).store_scans.size(), 1u);
}

TEST_F(HintedHandoff, LongDeadNodeGetsHintsOnlyIfTheWriteQuorumNeedsThem) {
  EXPECT_EQ(HintsOfAWrite(/*n3_answers=*/true), 1);
  now_ += kTtl;
  EXPECT_EQ(HintsOfAWrite(/*n3_answers=*/true), 0);
  EXPECT_EQ(HintsOfAWrite(/*n3_answers=*/false), 1);
  Hear(2, WriteAck{Said<WriteRequest>(sent_).at(0).second.id});
  EXPECT_EQ(HintsOfAWrite(/*n3_answers=*/true), 1);
}

// Otherwise the peer stores the tombstone in place of the deleted value and
// sends that value back, and the two owners never agree.
TEST_F(LeaderlessTest, AnExpiredTombstoneIsRemovedAndNotSent) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kNone);
  const VersionedValue tombstone{{1, NodeId{2}, OpId{1}}, true, ""};
  const auto scan = [&](const Ready& asked) {
    return Give(StoreScanDone{.op = asked.store_scans.at(0).op,
                              .items = {{"k", tombstone}}});
  };
  const std::vector<std::uint64_t> leaves(quorum::kMerkleLeaves, 1);
  const Ready compared = scan(Hear(2, quorum::TreeOffer{1, leaves}));
  ASSERT_EQ(compared.merges.size(), 1u);
  EXPECT_TRUE(compared.merges[0].remove);
  ASSERT_EQ(Said<quorum::TreeDiff>(compared).size(), 1u);
  EXPECT_TRUE(Said<quorum::Items>(scan(compared)).empty());
}

TEST_F(LeaderlessTest, AntiEntropyWaitsForAnAckAfterEachWindow) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kNone);
  const Ready sent = LargePage(LargePage(Offer(1), false), true);
  EXPECT_TRUE(sent.store_scans.empty());
  EXPECT_EQ(Said<quorum::Items>(sent).at(0).second.items.size(), 1u);
  const WriteRequest last = Said<WriteRequest>(sent).at(0).second;
  EXPECT_EQ(last.key, "b");
  EXPECT_TRUE(Hear(3, WriteAck{last.id}).store_scans.empty());
  EXPECT_EQ(Hear(2, WriteAck{last.id}).store_scans.at(0).start_key,
            std::string("b") + '\0');
  EXPECT_TRUE(Hear(2, WriteAck{last.id}).store_scans.empty());
}

TEST_F(LeaderlessTest, LongAntiEntropyTransferContinuesWhileItProgresses) {
  constexpr std::uint8_t kEntropyTimer = 2;
  Boot(VersionScheme::kLastWriterWins, RepairRule::kNone);
  Ready asked = LargePage(Offer(1), false);
  for (std::uint64_t window = 0; window < 20; ++window) {
    const Ready sent = LargePage(asked, true);
    now_ += 5 * kSecond;
    Give(Timer{kEntropyTimer});
    asked = Hear(2, WriteAck{Said<WriteRequest>(sent).at(0).second.id});
    ASSERT_EQ(asked.store_scans.size(), 1u);
    EXPECT_TRUE(Offer(2 + window).store_scans.empty());
  }
  LargePage(asked, true);  // its WriteAck is lost
  now_ += 10 * kSecond;
  EXPECT_EQ(Offer(99).store_scans.size(), 1u);
}

// Attiya, Bar-Noy, Dolev 1995 (multi-writer form: Lynch, Shvartsman 1997): a
// writer first asks a majority for the largest time stamp, then stores under a
// larger one.
TEST_F(LeaderlessTest, AbdWriteUsesATimestampAboveAllThatItRead) {
  Boot(VersionScheme::kAbd, RepairRule::kNone);
  const Ready asked = Ask(wire::OpKind::kPut, wire::ReadLevelKind::kStrong);
  EXPECT_TRUE(Said<WriteRequest>(asked).empty());
  const Ready stored = TwoAnswers(asked, 41);
  const auto writes = Said<WriteRequest>(stored);
  ASSERT_FALSE(writes.empty());
  EXPECT_EQ(writes[0].second.value.version.time, 42u);
}

// Preguica et al.: a node must know its own earlier writes. If it is no owner,
// the owner that answers first may lack them.
TEST_F(LeaderlessTest, NonReplicaCoordinatorReadsAllReplicasBeforeMerging) {
  ReplicationOptions options;
  options.quorum.n = 2;
  options.quorum.r = options.quorum.w = 1;
  Boot(VersionScheme::kMergeCrdts, RepairRule::kNone, options);
  Submit write = Write();
  write.request.command.value = "7";
  std::vector<std::pair<NodeId, ReadRequest>> asked;
  while (asked.size() != 2) {
    write.request.command.key += "k";
    asked = Said<ReadRequest>(Give(write));
  }
  const ReadReply nothing{asked[0].second.id, std::nullopt};
  EXPECT_TRUE(Said<WriteRequest>(Hear(2, nothing)).empty());
  EXPECT_EQ(Said<WriteRequest>(Hear(3, nothing)).size(), 2u);
  // Any other value replaces what is there, so one answer is enough.
  write.request.command.value = "text";
  const ReadReply one{Said<ReadRequest>(Give(write)).at(0).second.id, {}};
  EXPECT_EQ(Said<WriteRequest>(Hear(2, one)).size(), 2u);
}

// Attiya, Bar-Noy and Dolev: a reader stores the value that it will return at a
// majority first, so that no later read can return an older value.
TEST_F(LeaderlessTest, AbdReadWritesBackBeforeResponding) {
  Boot(VersionScheme::kAbd, RepairRule::kNone);
  const Ready asked = Ask(wire::OpKind::kGet, wire::ReadLevelKind::kStrong);
  const Ready stored = TwoAnswers(asked, 41);
  EXPECT_TRUE(stored.replies.empty());
  const auto writes = Said<WriteRequest>(stored);
  ASSERT_FALSE(writes.empty());
  EXPECT_EQ(writes[0].first, NodeId{3});  // n2 holds it already
  const Ready done = Hear(3, WriteAck{writes[0].second.id});
  ASSERT_EQ(done.replies.size(), 1u);
  EXPECT_EQ(done.replies[0].reply.tag, OpId{41});
}

// Repeated acknowledgements of one owner count once.
TEST_F(LeaderlessTest, DuplicateAcksFromOneReplicaCountOnce) {
  Boot(VersionScheme::kAbd, RepairRule::kNone);
  const Ready asked = Ask(wire::OpKind::kPut, wire::ReadLevelKind::kStrong);
  const auto writes = Said<WriteRequest>(TwoAnswers(asked, 41));
  ASSERT_FALSE(writes.empty());
  const WriteAck ack{writes[0].second.id};
  EXPECT_TRUE(Hear(2, ack).replies.empty());
  EXPECT_TRUE(Hear(2, ack).replies.empty());
  EXPECT_EQ(Hear(3, ack).replies.size(), 1u);
}

// Dynamo, section 5: read repair happens "after the read response has been
// returned to the caller".
TEST_F(LeaderlessTest, AsyncReadRepairDoesNotDelayTheResponse) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kAsync);
  const Ready asked = Ask(wire::OpKind::kGet, wire::ReadLevelKind::kQuorum);
  const Ready done = TwoAnswers(asked, 41);
  EXPECT_EQ(done.replies.size(), 1u);
  EXPECT_EQ(done.merges.size(), 1u);  // n1's own copy was stale
}

TEST_F(LeaderlessTest, BlockingReadRepairWaitsForAWriteQuorum) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kBlocking);
  const Ready asked = Ask(wire::OpKind::kGet, wire::ReadLevelKind::kQuorum);
  const Ready stored = TwoAnswers(asked, 41);
  EXPECT_TRUE(stored.replies.empty());
  const auto writes = Said<WriteRequest>(stored);
  ASSERT_FALSE(writes.empty());
  EXPECT_EQ(Hear(3, WriteAck{writes[0].second.id}).replies.size(), 1u);
}

// Dynamo, section 4.5: R and W are "the minimum number of nodes that must
// participate in a successful read [write] operation".
TEST_F(LeaderlessTest, DuplicateReadRepliesDoNotFormAQuorum) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kNone);
  const Ready asked = Ask(wire::OpKind::kGet, wire::ReadLevelKind::kQuorum);
  const auto requests = Said<ReadRequest>(asked);
  ASSERT_FALSE(requests.empty());
  const ReadReply reply{requests[0].second.id, Value(41)};
  EXPECT_TRUE(Hear(2, reply).replies.empty());
  EXPECT_TRUE(Hear(2, reply).replies.empty());  // the same owner again
  EXPECT_EQ(Hear(3, reply).replies.size(), 1u);
}

// Terry et al. 1994 ("Session guarantees for weakly consistent replicated
// data"), monotonic writes and writes-follow-reads: the session vector travels
// with the client, whichever server it turns to.
TEST_F(LeaderlessTest, WriteVersionExceedsTheClientsSessionToken) {
  Boot(VersionScheme::kLastWriterWins, RepairRule::kNone);
  Submit submit = Write();
  submit.request.token.version = 3 * kSecond;  // our clock shows one second
  const Ready waits = Give(submit);
  ASSERT_TRUE(waits.meta);  // the bound must be durable first
  const auto writes =
      Said<WriteRequest>(Give(Durable{.log = {}, .meta = waits.meta->version}));
  ASSERT_FALSE(writes.empty());
  EXPECT_GT(writes[0].second.value.version.time, 3 * kSecond);
}

// ---- Primary-backup ---------------------------------------------------------

class PrimaryBackupTest : public ::testing::Test {
 protected:
  void Boot(Meta meta = {}) {
    ReplicationOptions options;
    options.model = "primary_backup";
    options.self = NodeId{1};
    options.members = {NodeId{1}, NodeId{2}};
    options.bootstrap = meta.bytes.empty();
    model_ = *NewReplicator(options);
    Start start;
    start.meta = std::move(meta);
    start.incarnation = Incarnation{1};
    Give(start);
  }
  Ready Give(InputBody body) {
    Ready ready;
    model_->Step({.now = {}, .body = std::move(body)}, ready);
    if (ready.meta) meta_ = *ready.meta;
    return ready;
  }
  Ready Grant(std::uint64_t epoch, std::uint32_t primary) {
    ConfigChanged granted;
    granted.view = {Epoch{epoch},
                    NodeId{primary},
                    {NodeId{1}, NodeId{2}},
                    {NodeId{1}, NodeId{2}}};
    return Give(granted);
  }
  Ready Put() {
    Submit submit;
    submit.ticket = Ticket{1};
    submit.request.command.kind = wire::OpKind::kPut;
    submit.request.write_level = model_->capabilities().default_write_level;
    return Give(submit);
  }

  std::unique_ptr<Replicator> model_;
  Meta meta_;
};

// Budhiraja, Marzullo, Schneider, Toueg 1993, Pb3: "If a client request
// arrives at a server that is not the current primary, then that request is
// not enqueued."
TEST_F(PrimaryBackupTest, BackupRedirectsWritesToThePrimary) {
  Boot();
  Grant(1, 2);
  const Ready ready = Put();
  EXPECT_TRUE(ready.append.empty());
  ASSERT_EQ(ready.replies.size(), 1u);
  EXPECT_EQ(ready.replies[0].reply.outcome, wire::Outcome::kNotLeader);
  EXPECT_EQ(ready.replies[0].reply.leader_hint, NodeId{2});
}

// Pb1: "there is at most one server s whose state satisfies Prmy_s". An epoch
// has one primary, and a late grant of an older epoch is ignored.
TEST_F(PrimaryBackupTest, AppointmentFromAnOlderEpochIsIgnored) {
  Boot();
  Grant(5, 2);
  Grant(4, 1);
  EXPECT_NE(model_->status().role, Role::kLeader);
  Grant(6, 1);
  EXPECT_EQ(model_->status().role, Role::kLeader);
}

// Rule 2 of primary_backup.h: entries that a restarted primary had not synced
// are lost, so it must not use the same (epoch, index) again.
TEST_F(PrimaryBackupTest, ARestartedPrimaryDoesNotResumeItsEpoch) {
  Boot();
  Grant(3, 1);
  ASSERT_EQ(model_->status().role, Role::kLeader);
  Boot(meta_);
  Grant(3, 1);
  EXPECT_NE(model_->status().role, Role::kLeader);
  Grant(4, 1);
  EXPECT_EQ(model_->status().role, Role::kLeader);
}

// Rule 1: an epoch is stored before anything is promised in it.
TEST_F(PrimaryBackupTest, MessagesWaitUntilTheirEpochIsDurable) {
  Boot();
  const Ready ready = Grant(7, 1);
  ASSERT_TRUE(ready.meta.has_value());
  ASSERT_FALSE(ready.sends.empty());
  for (const Send& send : ready.sends) {
    EXPECT_EQ(send.promise.meta, ready.meta->version);
  }
}

}  // namespace
}  // namespace wringer::replication
