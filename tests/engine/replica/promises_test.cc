#include "engine/replica/promises.h"

#include <gtest/gtest.h>

namespace wringer::replica {
namespace {

using replication::Reply;
using replication::Send;
using replication::StoreOpId;

// A log that only says what is written and durable.
class MarksOnly : public log_store::LogStore {
 public:
  absl::StatusOr<log_store::RecoveryResult> Open(
      log_store::LogStoreListener*) override {
    return log_store::RecoveryResult{};
  }
  void SubmitAppend(std::vector<replication::LogEntry>&&) override {}
  void SubmitTruncateSuffix(LogIndex) override {}
  void SubmitMeta(replication::Meta) override {}
  void SubmitDropPrefix(LogPosition) override {}
  void SubmitRestart(LogPosition) override {}
  void HideAfter(LogIndex after) override { SubmitTruncateSuffix(after); }
  void DiscardHidden() override {}
  absl::Status RecordStateLost() override { return absl::OkStatus(); }
  LogPosition base() const override { return base_; }
  LogPosition last() const override { return {term_, LogIndex{100}}; }
  Term TermAt(LogIndex) const override { return term_; }
  log_store::DurablePoint durable() const override { return mark_; }
  LogPosition written() const override { return std::max(written_, mark_.log); }
  LogPosition loss_detectable_upto() const override { return mark_.log; }
  std::uint64_t bytes_written() const override { return 0; }
  std::uint64_t BytesAfter(LogIndex) const override { return 0; }
  absl::Status ReadEntries(LogIndex, LogIndex, std::size_t,
                           std::vector<replication::LogEntry>*) override {
    return absl::OkStatus();
  }
  bool IsCached(LogIndex, LogIndex) const override { return true; }

  LogPosition base_;
  Term term_{1};
  log_store::DurablePoint mark_;
  LogPosition written_;
};

class PromisesTest : public ::testing::Test {
 protected:
  Promises::Disposition Offer(std::uint32_t to, replication::Promise promise) {
    Promises::Output output;
    Send& send = std::get<Send>(output);
    send.to = NodeId{to};
    send.promise = promise;
    return promises_.ClassifyAndHold(output);
  }
  static replication::Promise Log(std::uint64_t index, std::uint64_t term = 1) {
    return {.log = {Term{term}, LogIndex{index}}, .meta = {}, .merge = {}};
  }
  void Durable(std::uint64_t index, std::uint64_t meta = 0) {
    log_.mark_ = {.log = {Term{1}, LogIndex{index}}, .meta = MetaVersion{meta}};
  }
  // The receivers of the outputs that leave now.
  std::vector<std::uint32_t> Leaving() {
    Promises::Outputs leaving;
    broken_.clear();
    promises_.Release(&leaving, &broken_);
    std::vector<std::uint32_t> to;
    for (const auto& o : leaving) to.push_back(std::get<Send>(o).to.value());
    return to;
  }

  MarksOnly log_;
  Promises promises_{&log_};
  Promises::Outputs broken_;
};

using Ids = std::vector<std::uint32_t>;

TEST_F(PromisesTest, MessageWithoutDurabilityConditionIsSentAtOnce) {
  EXPECT_EQ(Offer(1, {}), Promises::Disposition::kSend);
}

TEST_F(PromisesTest, MessageIsHeldUntilItsLogEntryIsDurable) {
  EXPECT_EQ(Offer(1, Log(5)), Promises::Disposition::kHeld);
  Durable(4);
  EXPECT_EQ(Leaving(), Ids{});
  Durable(5);
  EXPECT_EQ(Leaving(), Ids{1});
  EXPECT_EQ(promises_.held_count(), 0u);
}

TEST_F(PromisesTest, PageCacheLevelMessageWaitsForTheWriteNotTheSync) {
  replication::Promise written;
  written.written = {Term{1}, LogIndex{5}};
  EXPECT_EQ(Offer(1, written), Promises::Disposition::kHeld);
  EXPECT_EQ(Offer(2, Log(5)), Promises::Disposition::kHeld);
  EXPECT_TRUE(promises_.waits_for_writes());
  log_.written_ = {Term{1}, LogIndex{5}};
  EXPECT_EQ(Leaving(), Ids{1});
  EXPECT_FALSE(promises_.waits_for_writes());
  Durable(5);
  EXPECT_EQ(Leaving(), Ids{2});
}

TEST_F(PromisesTest, PageCacheLevelMessageFailsIfItsEntryIsTruncated) {
  replication::Promise written;
  written.written = {Term{1}, LogIndex{5}};
  Offer(1, written);
  promises_.OnTruncated(LogIndex{4}, &broken_);
  EXPECT_EQ(broken_.size(), 1u);
  EXPECT_FALSE(promises_.waits_for_writes());
}

TEST_F(PromisesTest, HeldMessagesAreReleasedInLogOrder) {
  Offer(3, Log(3));
  Offer(1, Log(1));
  Offer(2, Log(1));
  Durable(3);
  EXPECT_EQ(Leaving(), (Ids{1, 2, 3}));
}

TEST_F(PromisesTest, MessageIsHeldUntilLogHardStateAndMergeAreDurable) {
  replication::Promise all = Log(2);
  all.meta = MetaVersion{4};
  all.merge = StoreOpId{9};
  promises_.OnMergeStarted(StoreOpId{9});
  Offer(1, all);
  Durable(2);
  EXPECT_EQ(Leaving(), Ids{});
  Durable(2, 4);
  EXPECT_EQ(Leaving(), Ids{});
  promises_.OnMerged(StoreOpId{9});
  EXPECT_EQ(Leaving(), Ids{1});
}

TEST_F(PromisesTest, CompletedMergeDoesNotDelayAMessage) {
  EXPECT_EQ(Offer(1, {.log = {}, .meta = {}, .merge = StoreOpId{3}}),
            Promises::Disposition::kSend);
}

TEST_F(PromisesTest, TruncationFailsMessagesWaitingForRemovedEntries) {
  Offer(1, Log(5));
  Offer(2, Log(7));
  promises_.OnTruncated(LogIndex{5}, &broken_);
  ASSERT_EQ(broken_.size(), 1u);
  EXPECT_EQ(std::get<Send>(broken_[0]).to, NodeId{2});
  Durable(9);
  EXPECT_EQ(Leaving(), Ids{1});
}

TEST_F(PromisesTest, HeldMessageFailsIfAnotherTermOverwritesItsEntry) {
  Offer(1, Log(5, /*term=*/1));
  log_.term_ = Term{2};  // another leader's entry is there now
  Durable(5);
  EXPECT_EQ(Leaving(), Ids{});
  EXPECT_EQ(broken_.size(), 1u);
}

TEST_F(PromisesTest, CheckpointedEntriesCountAsDurableInAnyTerm) {
  log_.base_ = {Term{7}, LogIndex{6}};
  EXPECT_EQ(Offer(1, Log(5)), Promises::Disposition::kSend);
}

TEST_F(PromisesTest, FailedMergeFailsTheMessagesWaitingForIt) {
  promises_.OnMergeStarted(StoreOpId{1});
  Offer(1, {.log = {}, .meta = {}, .merge = StoreOpId{1}});
  promises_.OnMergeFailed(StoreOpId{1}, &broken_);
  EXPECT_EQ(broken_.size(), 1u);
  EXPECT_EQ(promises_.held_count(), 0u);
}

}  // namespace
}  // namespace wringer::replica
