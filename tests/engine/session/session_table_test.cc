#include "engine/session/session_table.h"

#include <gtest/gtest.h>

#include "tests/engine/fake_engine.h"

namespace wringer::session {
namespace {

using fakes::FakeEngine;
using Verdict = SessionTable::Verdict;

constexpr ClientId kAnn{1};
constexpr ClientId kBob{2};
constexpr ClientId kCid{3};

Result ResultAt(std::uint64_t index, std::uint64_t tag = 7) {
  Result r;
  r.found = true;
  r.tag = OpId{tag};
  r.value = "v";
  r.position = {Term{1}, LogIndex{index}};
  return r;
}

Result LargeResultAt(std::uint64_t index) {
  Result r = ResultAt(index);
  r.value.assign(20'000, char(index));
  return r;
}

class SessionTableTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(engine_.Open().ok()); }

  // Runs `change` on the table and writes its records to the engine, as the
  // applier does.
  template <typename Change>
  void Commit(Change change) {
    storage::WriteBatch batch;
    change(&batch);
    ++sequence_;
    ASSERT_TRUE(
        engine_.Apply(batch, sequence_, storage::Durability::kMemory).ok());
  }
  void Register(ClientId client, std::uint64_t index, std::uint64_t seq = 1) {
    Commit([&](storage::WriteBatch* b) {
      table_.Register(client, RequestSeq{seq}, LogIndex{index}, b);
    });
  }
  void StoreResult(ClientId client, std::uint64_t seq, std::uint64_t index,
                   std::uint64_t acknowledged = 0) {
    Commit([&](storage::WriteBatch* b) {
      table_.StoreResult(client, RequestSeq{seq}, RequestSeq{acknowledged},
                         ResultAt(index), kNewestFormat, b);
    });
  }
  // Returns how many bytes were written.
  std::size_t RememberLarge(std::uint64_t seq, Format format = kNewestFormat) {
    std::size_t bytes = 0;
    Commit([&](storage::WriteBatch* b) {
      table_.StoreResult(kAnn, RequestSeq{seq}, RequestSeq{},
                         LargeResultAt(seq), format, b);
      for (const storage::Write& write : b->writes())
        bytes += write.value.size();
    });
    return bytes;
  }
  std::size_t Records() {
    std::size_t records = 0;
    const auto it = engine_.NewIterator(nullptr);
    for (it->Seek(kRecordPrefix); it->Valid(); it->Next()) ++records;
    return records;
  }
  Verdict Find(ClientId client, std::uint64_t seq) {
    return table_.Find(client, RequestSeq{seq}).verdict;
  }

  FakeEngine::Image image_;
  FakeEngine engine_{&image_};
  SequenceNumber sequence_;
  SessionTable table_{{.max_sessions = 2, .max_results = 3, .max_evicted = 1}};
};

TEST_F(SessionTableTest, UnregisteredClientGetsUnknownSession) {
  EXPECT_EQ(Find(kAnn, 5), Verdict::kUnknownSession);
}

TEST_F(SessionTableTest, ARetryIsAnsweredWithTheFirstResult) {
  Register(kAnn, 1);
  EXPECT_EQ(Find(kAnn, 2), Verdict::kNew);
  StoreResult(kAnn, 2, 9);
  const SessionTable::Lookup seen = table_.Find(kAnn, RequestSeq{2});
  ASSERT_EQ(seen.verdict, Verdict::kExecuted);
  EXPECT_EQ(*seen.result, ResultAt(9));
}

TEST_F(SessionTableTest, RequestsMayBeExecutedOutOfOrder) {
  Register(kAnn, 1);
  StoreResult(kAnn, 5, 2);
  EXPECT_EQ(Find(kAnn, 4), Verdict::kNew);
  StoreResult(kAnn, 4, 3);
  EXPECT_EQ(Find(kAnn, 4), Verdict::kExecuted);
  EXPECT_EQ(Find(kAnn, 5), Verdict::kExecuted);
}

TEST_F(SessionTableTest, AcknowledgedRequestIsForgottenButNotReExecuted) {
  Register(kAnn, 1);
  StoreResult(kAnn, 2, 2);
  StoreResult(kAnn, 3, 3, /*acknowledged=*/2);
  EXPECT_EQ(Find(kAnn, 2), Verdict::kResultDropped);
  EXPECT_EQ(Find(kAnn, 3), Verdict::kExecuted);
}

TEST_F(SessionTableTest, RequestCannotAcknowledgeItsOwnResult) {
  Register(kAnn, 1);
  StoreResult(kAnn, 2, 2, /*acknowledged=*/100);
  EXPECT_EQ(Find(kAnn, 2), Verdict::kExecuted);
}

TEST_F(SessionTableTest, OldestResultsAreEvictedAboveTheLimit) {
  Register(kAnn, 1);
  for (std::uint64_t seq = 2; seq <= 5; ++seq) StoreResult(kAnn, seq, seq);
  EXPECT_EQ(Find(kAnn, 2), Verdict::kResultDropped);
  EXPECT_EQ(Find(kAnn, 3), Verdict::kExecuted);
}

TEST_F(SessionTableTest, LeastRecentlyUsedSessionIsEvicted) {
  Register(kAnn, 1);
  Register(kBob, 2);
  StoreResult(kAnn, 2, 3);  // now Bob is the oldest
  Register(kCid, 4);
  EXPECT_EQ(Find(kBob, 2), Verdict::kUnknownSession);
  EXPECT_EQ(Find(kAnn, 2), Verdict::kExecuted);
  EXPECT_EQ(Find(kCid, 2), Verdict::kNew);
  EXPECT_EQ(table_.size(), 2u);
}

// A client that asks for a result after the eviction must not be told that its
// command was refused.
TEST_F(SessionTableTest, AnEvictedIdCannotBeRegisteredAgain) {
  Register(kAnn, 1);
  StoreResult(kAnn, 2, 2);
  Register(kBob, 3);
  Register(kCid, 4);  // evicts Ann
  storage::WriteBatch batch;
  EXPECT_FALSE(table_.Register(kAnn, RequestSeq{1}, LogIndex{5}, &batch));
  EXPECT_EQ(Find(kAnn, 2), Verdict::kUnknownSession);
}

TEST_F(SessionTableTest, RegisteringAnOpenSessionAgainKeepsItsResults) {
  Register(kAnn, 1);
  StoreResult(kAnn, 2, 2);
  Register(kAnn, 3);
  EXPECT_EQ(Find(kAnn, 2), Verdict::kExecuted);
}

TEST_F(SessionTableTest, RequestOlderThanTheRegistrationIsNotExecuted) {
  Register(kAnn, 1, /*seq=*/10);
  EXPECT_EQ(Find(kAnn, 10), Verdict::kResultDropped);
  EXPECT_EQ(Find(kAnn, 11), Verdict::kNew);
}

TEST_F(SessionTableTest, ALargeResultIsWrittenOnceAndRecovered) {
  Register(kAnn, 1);
  RememberLarge(4);
  StoreResult(kAnn, 3, 5);
  EXPECT_LT(RememberLarge(2), 20'100u);
  ASSERT_TRUE(table_.Load(&engine_).ok());
  EXPECT_EQ(table_.Find(kAnn, RequestSeq{2}).result, LargeResultAt(2));
  EXPECT_EQ(table_.Find(kAnn, RequestSeq{3}).result, ResultAt(5));
  EXPECT_EQ(table_.Find(kAnn, RequestSeq{4}).result, LargeResultAt(4));
}

TEST_F(SessionTableTest, LargeResultIsDeletedFromStorageWhenForgotten) {
  Register(kAnn, 1);
  for (std::uint64_t seq = 3; seq <= 6; ++seq) RememberLarge(seq);
  EXPECT_EQ(Records(), 1u + 3);  // max_results
  StoreResult(kAnn, 7, 7, /*acknowledged=*/5);
  EXPECT_EQ(Records(), 1u + 1);
  Register(kBob, 8);
  Register(kCid, 9);  // evicts Ann
  EXPECT_EQ(Records(), 3u);
  EXPECT_TRUE(table_.Load(&engine_).ok());
}

TEST_F(SessionTableTest, WriteSizeDoesNotGrowWithUnacknowledgedRequests) {
  SessionTable table({});
  Commit([&](storage::WriteBatch* b) {
    table.Register(kAnn, RequestSeq{1}, LogIndex{1}, b);
  });
  for (std::uint64_t seq = 2; seq < 500; ++seq) {
    Commit([&](storage::WriteBatch* b) {
      table.StoreResult(kAnn, RequestSeq{seq}, RequestSeq{}, ResultAt(seq),
                        kNewestFormat, b);
      std::size_t bytes = 0;
      for (const storage::Write& one : b->writes()) bytes += one.value.size();
      EXPECT_LT(bytes, 300u);
    });
  }
  ASSERT_TRUE(table.Load(&engine_).ok());
  for (std::uint64_t seq = 2; seq < 500; ++seq) {
    EXPECT_EQ(table.Find(kAnn, RequestSeq{seq}).result, ResultAt(seq));
  }
}

TEST_F(SessionTableTest, UnacknowledgedResultValuesAreWrittenOnlyOnce) {
  SessionTable table({});
  Commit([&](storage::WriteBatch* b) {
    table.Register(kAnn, RequestSeq{1}, LogIndex{1}, b);
  });
  std::size_t bytes = 0;
  for (std::uint64_t seq = 2; seq < 12; ++seq) {
    Result result = ResultAt(seq);
    if (seq > 2) result.value.assign(1000, 'v');
    Commit([&](storage::WriteBatch* b) {
      table.StoreResult(kAnn, RequestSeq{seq}, RequestSeq{}, result,
                        kNewestFormat, b);
      for (const storage::Write& one : b->writes()) bytes += one.value.size();
    });
    EXPECT_EQ(table.Find(kAnn, RequestSeq{seq}).result, result);
  }
  EXPECT_LT(bytes, 10'000u);
}

// An older program could not load a snapshot with such records.
TEST_F(SessionTableTest, LargeResultsAreStoredInlineBeforeFormat3) {
  Register(kAnn, 1);
  RememberLarge(2, /*format=*/2);
  EXPECT_EQ(Records(), 1u);
  RememberLarge(3);
  ASSERT_TRUE(table_.Load(&engine_).ok());
  EXPECT_EQ(table_.Find(kAnn, RequestSeq{2}).result, LargeResultAt(2));
  EXPECT_EQ(table_.Find(kAnn, RequestSeq{3}).result, LargeResultAt(3));
}

TEST_F(SessionTableTest, RecoveryRestoresResultsAndEvictionOrder) {
  Register(kAnn, 1);
  StoreResult(kAnn, 2, 2);
  StoreResult(kAnn, 3, 3, 2);
  Register(kBob, 4);
  Register(kCid, 5);  // evicts Ann
  StoreResult(kBob, 2, 6);

  SessionTable recovered(
      {.max_sessions = 2, .max_results = 3, .max_evicted = 1});
  ASSERT_TRUE(recovered.Load(&engine_).ok());
  for (const ClientId client : {kAnn, kBob, kCid}) {
    for (std::uint64_t seq = 1; seq < 5; ++seq) {
      EXPECT_EQ(recovered.Find(client, RequestSeq{seq}).verdict,
                Find(client, seq));
    }
  }
  // The recovered table evicts the same session next: Cid, unused since 5.
  storage::WriteBatch batch;
  recovered.Register(ClientId{4}, RequestSeq{1}, LogIndex{7}, &batch);
  EXPECT_EQ(recovered.Find(kCid, RequestSeq{2}).verdict,
            Verdict::kUnknownSession);
  EXPECT_EQ(recovered.Find(kBob, RequestSeq{2}).verdict, Verdict::kExecuted);
}

TEST_F(SessionTableTest, OldEvictedIdsAreForgottenAndTheirRecordsDeleted) {
  for (std::uint64_t id = 1; id <= 5; ++id) Register(ClientId{id}, id);
  // One evicted and two open sessions are left. The records of 1 and 2 are
  // deleted.
  EXPECT_EQ(engine_.map().size(), 3u);
}

TEST_F(SessionTableTest, CorruptRecordIsDataLoss) {
  Register(kAnn, 1);
  Commit([&](storage::WriteBatch* b) {
    b->Put(engine_.map().begin()->first, "garbage");
  });
  SessionTable recovered({});
  EXPECT_TRUE(absl::IsDataLoss(recovered.Load(&engine_)));
}

}  // namespace
}  // namespace wringer::session
