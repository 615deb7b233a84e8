// Tests what a leader sends to a follower, and how it reacts to the answers.
#include "engine/replication/shipping.h"

#include <cstdint>
#include <map>
#include <vector>

#include "gtest/gtest.h"

namespace wringer::replication {
namespace {

constexpr NodeId kPeer{2};
constexpr ShipLimits kLimits{
    .max_inflight = 2, .max_message_bytes = 100, .max_message_entries = 3};

LogIndex Index(std::uint64_t index) { return LogIndex(index); }

// Entries 1 to `last`: of term 1, and from index `second` on of term 2.
LogView LogOf(std::uint64_t last, std::uint64_t second = 1000,
              std::size_t cached = 100) {
  LogView log(cached);
  for (std::uint64_t i = 1; i <= last; ++i) {
    log.Append({.term = Term(i < second ? 1 : 2),
                .index = Index(i),
                .kind = EntryKind::kCommand,
                .payload = {}});
  }
  return log;
}

class LogShippingTest : public ::testing::Test {
 protected:
  // The last indexes of the messages that were sent.
  std::vector<std::uint64_t> Ship(const LogView& log, bool probe = false) {
    std::vector<std::uint64_t> sent;
    shipping_.SendWithinWindow(
        kPeer, log, kLimits, probe, ready_,
        [&](LogIndex upto) { sent.push_back(upto.value()); });
    return sent;
  }

  // The replica has read the last part that was asked for; then a heartbeat.
  void SnapshotHeartbeat() {
    SnapshotPart part;
    part.position = shipping_.snapshot_position;
    part.offset = shipping_.snapshot_offset;
    EXPECT_TRUE(shipping_.OnSnapshotPart(part));
    shipping_.OnHeartbeat(kPeer, Index(9), 64, ready_);
  }

  using Ends = std::vector<std::uint64_t>;
  FollowerProgress shipping_;
  Ready ready_;
};

TEST_F(LogShippingTest, SendsOneAppendAtATimeUntilTheLogsMatch) {
  const LogView log = LogOf(12);
  EXPECT_EQ(Ship(log), Ends({3}));
  EXPECT_EQ(Ship(log), Ends());
  EXPECT_EQ(shipping_.next, Index(1));
  shipping_.OnAccepted(Index(3), Index(0));
  EXPECT_EQ(shipping_.next, Index(4));
  EXPECT_EQ(Ship(log), Ends({6, 9}));
  EXPECT_EQ(Ship(log), Ends());
  shipping_.OnAccepted(Index(6), Index(6));
  EXPECT_EQ(Ship(log), Ends({12}));
}

TEST_F(LogShippingTest, ProbeIsSentEvenWithoutNewEntries) {
  const LogView log = LogOf(3);
  shipping_.next = Index(4);
  EXPECT_EQ(Ship(log), Ends());
  EXPECT_EQ(Ship(log, /*probe=*/true), Ends({3}));
  EXPECT_TRUE(shipping_.inflight.empty());
}

TEST_F(LogShippingTest, StaleRejectionIsIgnored) {
  const LogView log = LogOf(9);
  shipping_.next = Index(7);
  EXPECT_FALSE(shipping_.OnRejected(Index(4), {Term(1), Index(2)}, log));
  EXPECT_EQ(shipping_.next, Index(7));
  shipping_.OnAccepted(Index(6), Index(6));
  EXPECT_FALSE(shipping_.OnRejected(Index(5), {Term(1), Index(2)}, log));
  EXPECT_FALSE(shipping_.OnRejected(Index(7), {Term(1), Index(2)}, log));
  EXPECT_EQ(shipping_.match, Index(6));
}

TEST_F(LogShippingTest, RejectionHintSkipsBackPastAConflictingTerm) {
  const LogView log = LogOf(9, /*second=*/5);
  shipping_.next = Index(9);
  // The follower's log ends in term 1, so the logs can agree at most up to the
  // end of term 1 in ours.
  EXPECT_TRUE(shipping_.OnRejected(Index(8), {Term(1), Index(7)}, log));
  EXPECT_EQ(shipping_.next, Index(5));
  EXPECT_TRUE(shipping_.probing);
}

TEST_F(LogShippingTest, MatchIndexResetsIfAFollowerLostAcknowledgedEntries) {
  const LogView log = LogOf(9);
  shipping_.OnAccepted(Index(6), Index(6));
  EXPECT_EQ(Ship(log), Ends({9}));
  EXPECT_TRUE(shipping_.OnRejected(Index(6), {}, log));
  EXPECT_EQ(shipping_.match, Index(0));
  EXPECT_EQ(shipping_.next, Index(1));
}

TEST_F(LogShippingTest, EntriesAreSentAgainOnlyAfterARejection) {
  const LogView log = LogOf(9);
  shipping_.OnAccepted(Index(3), Index(3));
  EXPECT_EQ(Ship(log), Ends({6, 9}));
  for (int i = 0; i < 100; ++i) {
    shipping_.OnHeartbeat(kPeer, Index(9), 64, ready_);
    ASSERT_EQ(Ship(log), Ends());
  }
  EXPECT_EQ(Ship(log, /*probe=*/true), Ends({9}));  // without entries
  EXPECT_TRUE(shipping_.OnRejected(Index(9), {Term(1), Index(3)}, log));
  EXPECT_EQ(Ship(log), Ends({6}));
}

TEST_F(LogShippingTest, LostProbeIsResentAfterAHeartbeatIsRejected) {
  const LogView log = LogOf(9);
  shipping_.next = Index(4);
  EXPECT_EQ(Ship(log), Ends({6}));
  shipping_.OnAccepted(Index(2), Index(2));  // a late acknowledgement
  EXPECT_EQ(shipping_.next, Index(7));
  EXPECT_TRUE(shipping_.OnRejected(Index(6), {Term(1), Index(3)}, log));
  EXPECT_EQ(Ship(log), Ends({6}));
}

TEST_F(LogShippingTest, ChainedFollowerIsProbedAfterATimeout) {
  shipping_.relayed = true;
  const LogView log = LogOf(9);
  shipping_.OnAccepted(Index(3), Index(3));
  EXPECT_EQ(Ship(log), Ends({6, 9}));
  // There was progress since the last heartbeat.
  shipping_.OnHeartbeat(kPeer, Index(9), 64, ready_);
  EXPECT_EQ(Ship(log), Ends());
  for (int i = 0; i < 2; ++i)
    shipping_.OnHeartbeat(kPeer, Index(9), 64, ready_);
  EXPECT_TRUE(shipping_.probing);
  EXPECT_EQ(Ship(log, /*probe=*/true), Ends({9}));  // without entries
  EXPECT_TRUE(shipping_.OnRejected(Index(9), {Term(1), Index(3)}, log));
  EXPECT_EQ(Ship(log), Ends({6}));
  EXPECT_TRUE(ready_.snapshot_reads.empty());
}

TEST_F(LogShippingTest, ChainedFollowerIsProbedSoonAfterItsOutage) {
  shipping_.relayed = true;
  shipping_.OnAccepted(Index(3), Index(3));
  Ship(LogOf(9));
  for (int i = 0; i < 100; ++i)
    shipping_.OnHeartbeat(kPeer, Index(9), 64, ready_);
  shipping_.OnAccepted(Index(3), Index(3));  // the answer to a heartbeat
  shipping_.probing = false;
  for (int i = 0; i < 2; ++i)
    shipping_.OnHeartbeat(kPeer, Index(9), 64, ready_);
  EXPECT_TRUE(shipping_.probing);
}

// Repeated answers, and late answers to messages that were sent again since.
TEST_F(LogShippingTest, DuplicateAckTriggersNoSend) {
  const LogView log = LogOf(30);
  shipping_.OnAccepted(Index(3), Index(3));
  EXPECT_EQ(Ship(log), Ends({6, 9}));
  for (int i = 0; i < 3; ++i) {
    shipping_.OnAccepted(Index(3), Index(3));
    EXPECT_EQ(Ship(log), Ends());
  }
  shipping_.OnAccepted(Index(9), Index(9));
  EXPECT_EQ(Ship(log), Ends({12, 15}));
  shipping_.OnAccepted(Index(6), Index(6));
  EXPECT_EQ(Ship(log), Ends());
}

TEST_F(LogShippingTest, UncachedEntriesAreFetchedFromDiskOnce) {
  const LogView log = LogOf(9, 1000, /*cached=*/2);
  EXPECT_EQ(Ship(log), Ends());
  EXPECT_EQ(Ship(log), Ends());
  ASSERT_EQ(ready_.fetches.size(), 1u);
  const std::vector<LogEntry> read = {{.term = Term(1),
                                       .index = Index(1),
                                       .kind = EntryKind::kCommand,
                                       .payload = {}}};
  EXPECT_TRUE(shipping_.OnFetched(log, read));
  shipping_.next = Index(4);  // an answer arrived meanwhile
  EXPECT_FALSE(shipping_.OnFetched(log, read));
}

// One part in ten is lost. Each loss costs a few heartbeats, and the delay
// does not keep growing.
TEST_F(LogShippingTest, ChunkedSnapshotToleratesMessageLoss) {
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  shipping_.snapshot_position = {Term(1), Index(9)};
  std::size_t heartbeats = 0;
  for (std::uint64_t part = 1; part <= 200; ++part) {
    const std::size_t asked = ready_.snapshot_reads.size();
    while (part % 10 == 0 && ready_.snapshot_reads.size() == asked) {
      SnapshotHeartbeat();
      ++heartbeats;
    }
    shipping_.ContinueSnapshot(kPeer, part * 64, 64, ready_);
  }
  EXPECT_LT(heartbeats, 100u);
}

// The delay has grown while a follower was down. Its first prompt answer
// resets it, so the next loss costs only three heartbeats.
TEST_F(LogShippingTest, PromptSnapshotAckResetsTheBackoff) {
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  shipping_.snapshot_position = {Term(1), Index(9)};
  for (int i = 0; i < 2 + 4 + 8; ++i) {
    SnapshotHeartbeat();
  }
  // Answers one of four messages.
  shipping_.ContinueSnapshot(kPeer, 64, 64, ready_);
  // Answers a message that was sent once.
  shipping_.ContinueSnapshot(kPeer, 128, 64, ready_);
  const std::size_t asked = ready_.snapshot_reads.size();
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(ready_.snapshot_reads.size(), asked);
    SnapshotHeartbeat();
  }
  EXPECT_EQ(ready_.snapshot_reads.size(), asked + 1);
}

// The messages sent before the snapshot have arrived after all, and the answer
// to the snapshot is lost. The snapshot must still be sent again.
TEST_F(LogShippingTest, UnacknowledgedSnapshotIsResentAfterTheLogCatchesUp) {
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  shipping_.snapshot_position = {Term(1), Index(9)};
  shipping_.OnAccepted(Index(9), Index(9));
  for (int i = 0; i < 4; ++i) {
    SnapshotHeartbeat();
  }
  EXPECT_GT(ready_.snapshot_reads.size(), 1u);
}

TEST_F(LogShippingTest, SnapshotTransferResumesAtTheAcknowledgedOffset) {
  shipping_.OnAccepted(Index(2), Index(2));
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  shipping_.snapshot_position = {Term(1), Index(7)};
  shipping_.ContinueSnapshot(kPeer, 64, 64, ready_);
  EXPECT_FALSE(shipping_.OnRejected(Index(2), {}, LogOf(9)));
  for (int i = 0; i < 3; ++i) SnapshotHeartbeat();
  ASSERT_EQ(ready_.snapshot_reads.size(), 3u);
  EXPECT_EQ(ready_.snapshot_reads.back().offset, 64u);
  // Repeated answers and old ones.
  shipping_.ContinueSnapshot(kPeer, 128, 64, ready_);
  for (const std::uint64_t offset : {128u, 64u, 0u}) {
    shipping_.ContinueSnapshot(kPeer, offset, 64, ready_);
  }
  ASSERT_EQ(ready_.snapshot_reads.size(), 4u);
  // A follower that has lost its part of the snapshot reports that when the
  // part is sent again.
  for (int i = 0; i < 6; ++i) {
    SnapshotHeartbeat();
  }
  const std::size_t reads = ready_.snapshot_reads.size();
  for (int i = 0; i < 2; ++i) {
    shipping_.ContinueSnapshot(kPeer, 0, 64, ready_);
    ASSERT_EQ(ready_.snapshot_reads.size(), reads + 1);
    EXPECT_EQ(ready_.snapshot_reads.back().offset, 0u);
  }
  shipping_.EndSnapshot(Index(7), Index(9));
  EXPECT_FALSE(shipping_.snapshotting);
  EXPECT_EQ(shipping_.next, Index(8));
}

TEST_F(LogShippingTest, EntriesAfterASnapshotAreRetainedUntilReplicated) {
  EXPECT_EQ(shipping_.LimitPrefixDrop(Index(5), Index(9)), Index(5));
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  shipping_.snapshot_position = {Term(1), Index(7)};
  EXPECT_EQ(shipping_.LimitPrefixDrop(Index(20), Index(30)), Index(7));
  shipping_.EndSnapshot(Index(7), Index(30));
  shipping_.OnAccepted(Index(15), Index(15));
  EXPECT_EQ(shipping_.LimitPrefixDrop(Index(25), Index(35)), Index(15));
  shipping_.OnAccepted(Index(35), Index(35));
  EXPECT_EQ(shipping_.LimitPrefixDrop(Index(30), Index(40)), Index(30));
  EXPECT_EQ(shipping_.LimitPrefixDrop(Index(50), Index(60)), Index(50));
}

TEST_F(LogShippingTest, LogIsNotRetainedForDeadOrSlowFollowersOrOnAFullDisk) {
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  shipping_.snapshot_position = {Term(1), Index(7)};
  std::map<NodeId, FollowerProgress> followers{{kPeer, shipping_}};
  const auto drop = [&](std::uint64_t at, std::uint64_t at_least = 0) {
    return DroppablePrefixEnd(
        {.upto = {Term(1), Index(at)}, .must_drop_upto = Index(at_least)},
        /*keep=*/1, Index(at), &followers);
  };
  EXPECT_EQ(drop(20), Index(7));
  EXPECT_EQ(drop(20, /*at_least=*/15), Index(15));
  followers[kPeer].EndSnapshot(Index(7), Index(20));
  EXPECT_EQ(drop(500), Index(7));
  EXPECT_EQ(drop(5000), Index(4999));
  for (int i = 0; i < 8; ++i) SnapshotHeartbeat();
  EXPECT_EQ(shipping_.LimitPrefixDrop(Index(20), Index(30)), Index(20));
  // A follower that has answered a part gets more time.
  shipping_.ContinueSnapshot(kPeer, 64, 64, ready_);
  for (int i = 0; i < 63; ++i) SnapshotHeartbeat();
  EXPECT_EQ(shipping_.LimitPrefixDrop(Index(20), Index(30)), Index(7));
  SnapshotHeartbeat();
  EXPECT_EQ(shipping_.LimitPrefixDrop(Index(20), Index(30)), Index(20));
}

TEST_F(LogShippingTest, PendingSnapshotChunkReadIsNotRepeated) {
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  for (int i = 0; i < 100; ++i) {
    shipping_.OnHeartbeat(kPeer, Index(9), 64, ready_);
  }
  EXPECT_EQ(ready_.snapshot_reads.size(), 1u);
}

// Every request for a part keeps a read view open.
TEST_F(LogShippingTest, UnresponsiveFollowerGetsNoSnapshotChunks) {
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  for (int i = 0; i < 64; ++i) SnapshotHeartbeat();
  ready_.snapshot_reads.clear();
  for (int i = 0; i < 200; ++i) SnapshotHeartbeat();
  shipping_.snapshotting = false;
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  EXPECT_TRUE(ready_.snapshot_reads.empty());
  shipping_.OnAccepted(Index(0), Index(0));
  shipping_.OnHeartbeat(kPeer, Index(9), 64, ready_);
  EXPECT_EQ(ready_.snapshot_reads.size(), 1u);
}

TEST_F(LogShippingTest, ReleasedSnapshotIsNotMistakenForAnEmptyOne) {
  shipping_.BeginSnapshot(kPeer, 64, ready_);
  SnapshotPart part;
  part.snapshot_gone = true;
  EXPECT_FALSE(shipping_.OnSnapshotPart(part));
}

TEST(BroadcastTest, FollowersAtTheSameIndexShareAMessage) {
  const Promise kept{.log = {}, .meta = MetaVersion{1}, .merge = {}};
  const Broadcast::Content same{Index(3), Index(5), Index(2), 7};
  Broadcast broadcast;
  Ready ready;
  broadcast.BeginStep();
  EXPECT_NE(broadcast.AddOrJoinMessage(NodeId{2}, same, kept, ready), nullptr);
  EXPECT_EQ(broadcast.AddOrJoinMessage(NodeId{3}, same, kept, ready), nullptr);
  Broadcast::Content further = same;
  further.prev_index = Index(4);
  EXPECT_NE(broadcast.AddOrJoinMessage(NodeId{4}, further, kept, ready),
            nullptr);
  EXPECT_NE(broadcast.AddOrJoinMessage(NodeId{5}, same, kept, ready), nullptr);
  ASSERT_EQ(ready.sends.size(), 3u);
  EXPECT_EQ(ready.sends[0].to, NodeId{2});
  ASSERT_EQ(ready.sends[0].extra_receivers.size(), 1u);
  EXPECT_EQ(ready.sends[0].extra_receivers[0], NodeId{3});
}

TEST(BroadcastTest, OnlyConsecutiveIdenticalSendsInOneStepShareAMessage) {
  const Broadcast::Content same{Index(3), Index(5), Index(2), 7};
  Broadcast broadcast;
  Ready ready;
  EXPECT_NE(broadcast.AddOrJoinMessage(NodeId{2}, same, {}, ready), nullptr);
  broadcast.BeginStep();
  EXPECT_NE(broadcast.AddOrJoinMessage(NodeId{3}, same, {}, ready), nullptr);
  ready.sends.emplace_back().to = NodeId{4};
  EXPECT_NE(broadcast.AddOrJoinMessage(NodeId{5}, same, {}, ready), nullptr);
  const Promise other{.log = {}, .meta = MetaVersion{1}, .merge = {}};
  EXPECT_NE(broadcast.AddOrJoinMessage(NodeId{6}, same, other, ready), nullptr);
}

}  // namespace
}  // namespace wringer::replication
