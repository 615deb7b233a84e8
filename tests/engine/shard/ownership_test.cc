#include "engine/shard/ownership.h"

#include <gtest/gtest.h>

namespace wringer::shard {
namespace {

using Kind = Change::Kind;
using Status = ChangeResult::Status;

const KeyRange kRange{"f", "p"};

Change Of(Kind kind, std::uint64_t epoch, std::uint64_t part = 0) {
  return {.kind = kind,
          .keys = kRange,
          .epoch = ShardEpoch{epoch},
          .term = Term{1},
          .part_number = part};
}

TEST(Ownership, RangeFrozenForAMoveIsNotServedButAdjacentRangesAre) {
  Ownership owned;
  EXPECT_TRUE(owned.Owns("f", ShardEpoch{0}));
  EXPECT_EQ(owned.Apply(Of(Kind::kFreeze, 1)), Status::kDone);
  EXPECT_FALSE(owned.Owns("f", ShardEpoch{9}));
  EXPECT_TRUE(owned.Owns("e", ShardEpoch{0}));
  EXPECT_TRUE(owned.Owns("p", ShardEpoch{0}));
  EXPECT_FALSE(owned.Owns(KeyRange{"a", "g"}, ShardEpoch{9}));
  EXPECT_TRUE(owned.Owns(KeyRange{"a", "f"}, ShardEpoch{0}));
}

TEST(Ownership, RequestWithAStaleEpochIsRejectedAfterARangeMovesBack) {
  Ownership owned;
  ASSERT_EQ(owned.Apply(Of(Kind::kFreeze, 1)), Status::kDone);
  ASSERT_EQ(owned.Apply(Of(Kind::kDrop, 1)), Status::kDone);
  owned.OnEmptied("f");
  ASSERT_EQ(owned.Apply(Of(Kind::kGrant, 2)), Status::kDone);
  EXPECT_TRUE(owned.Owns("g", ShardEpoch{2}));
  EXPECT_FALSE(owned.Owns("g", ShardEpoch{1}));
}

TEST(Ownership, ImportAppliesChunksInOrderExactlyOnce) {
  Ownership owned(std::vector<KeyRange>{});
  EXPECT_EQ(owned.Apply(Of(Kind::kImport, 1, 1)), Status::kRefused);
  EXPECT_EQ(owned.Apply(Of(Kind::kImport, 1, 0)), Status::kDone);
  EXPECT_EQ(owned.Apply(Of(Kind::kImport, 1, 0)), Status::kAlreadyDone);
  EXPECT_EQ(owned.Apply(Of(Kind::kImport, 1, 2)), Status::kRefused);
  EXPECT_EQ(owned.Apply(Of(Kind::kImport, 1, 1)), Status::kDone);
  EXPECT_FALSE(owned.Owns("g", ShardEpoch{9}));
}

TEST(Ownership, ImportFromAnOlderTermIsRejected) {
  Ownership owned(std::vector<KeyRange>{});
  ASSERT_EQ(owned.Apply(Of(Kind::kImport, 1, 0)), Status::kDone);
  Change next = Of(Kind::kImport, 1, 0);
  next.term = Term{2};
  EXPECT_EQ(owned.Apply(next), Status::kDone);
  EXPECT_EQ(owned.Apply(Of(Kind::kImport, 1, 1)), Status::kRefused);
}

TEST(Ownership, TransferRequiresAMatchingChecksumOfImportedData) {
  Ownership owned(std::vector<KeyRange>{});
  ASSERT_EQ(owned.Apply(Of(Kind::kImport, 1, 0)), Status::kDone);
  RangeSummary contents;
  contents.Add("g", false, OpId{7}, "value", false);
  owned.SetSummary("f", contents);
  EXPECT_EQ(owned.Apply(Of(Kind::kGrant, 1)), Status::kSummaryMismatch);
  Change grant = Of(Kind::kGrant, 1);
  grant.summary = contents;
  EXPECT_EQ(owned.Apply(grant), Status::kDone);
  EXPECT_EQ(owned.Apply(grant), Status::kAlreadyDone);
  EXPECT_TRUE(owned.Owns("g", ShardEpoch{1}));
}

TEST(Ownership, IntervalsAndChangesRoundTrip) {
  Ownership owned;
  Change freeze = Of(Kind::kFreeze, 3);
  freeze.to = GroupId{4};
  ASSERT_EQ(owned.Apply(freeze), Status::kDone);
  for (const auto& [first, interval] : owned.intervals()) {
    std::string bytes;
    EncodeInterval(interval, &bytes);
    Interval back;
    ASSERT_TRUE(DecodeInterval(bytes, &back));
    EXPECT_EQ(back, interval);
    bytes.pop_back();
    EXPECT_FALSE(DecodeInterval(bytes, &back));
  }
  Change part = Of(Kind::kImport, 3, 2);
  part.records = {{"g", false, OpId{1}, "v"}, {"h", true, OpId{2}, ""}};
  for (const Change& change : {freeze, part}) {
    std::string bytes;
    EncodeChange(change, &bytes);
    Change back;
    ASSERT_TRUE(DecodeChange(bytes, &back).ok());
    EXPECT_EQ(back.records, change.records);
    EXPECT_EQ(back.to, change.to);
    bytes.push_back('x');
    EXPECT_FALSE(DecodeChange(bytes, &back).ok());
  }
}

// Without a purge, the bytes are those that older programs know.
TEST(Ownership, PurgeMarkIsEncodedOnlyIfSet) {
  std::size_t without = 0;
  for (const std::uint64_t mark : {0u, 300u}) {
    Change grant{.kind = Kind::kGrant, .keys = kRange, .epoch = ShardEpoch{3}};
    grant.purge_mark = mark;
    std::string bytes;
    EncodeChange(grant, &bytes);
    if (mark == 0) without = bytes.size();
    EXPECT_EQ(bytes.size(), without + (mark == 0 ? 0 : 2));
    Change back;
    ASSERT_TRUE(DecodeChange(bytes, &back).ok());
    EXPECT_EQ(back, grant);
    EXPECT_FALSE(DecodeChange(bytes + '\0', &back).ok());

    const ChangeResult result{.purge_mark = mark};
    bytes.clear();
    EncodeChangeResult(result, &bytes);
    ChangeResult decoded;
    ASSERT_TRUE(DecodeChangeResult(bytes, &decoded).ok());
    EXPECT_EQ(decoded, result);
  }
}

}  // namespace
}  // namespace wringer::shard
