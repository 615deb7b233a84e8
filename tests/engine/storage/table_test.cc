// engine/storage/memory/table: old versions are kept as long as their pins.
#include "engine/storage/memory/table.h"

#include <string>

#include "gtest/gtest.h"

namespace wringer::storage::memory {
namespace {

void Put(Table* table, const std::string& key, const std::string& value,
         std::uint64_t seq) {
  WriteBatch batch;
  batch.Put(key, value);
  table->Apply(batch, SequenceNumber{seq});
}
void Delete(Table* table, const std::string& key, std::uint64_t seq) {
  WriteBatch batch;
  batch.Delete(key);
  table->Apply(batch, SequenceNumber{seq});
}

TEST(MvccTable, KeepsNoOldVersionsWithoutSnapshots) {
  Table table;
  for (std::uint64_t seq = 1; seq <= 10; ++seq) Put(&table, "k", "v", seq);
  Delete(&table, "k", 11);
  EXPECT_EQ(table.old_versions(), 0u);
  EXPECT_EQ(table.key_count(), 0u);
  EXPECT_EQ(table.live_bytes(), 0u);
}

TEST(MvccTable, SmallValueDoesNotRetainALargeBuffer) {
  Table table;
  Put(&table, "small", "v", 1);
  WriteBatch batch;
  batch.Put("large", std::string(1 << 20, 'v'));
  table.Consume(&batch, SequenceNumber{2});
  batch.Clear();
  batch.Put("small", "w");
  table.Consume(&batch, SequenceNumber{3});
  EXPECT_EQ(*table.Get("small"), "w");
  EXPECT_LT(table.Get("small")->capacity(), 100u);
}

TEST(MvccTable, SnapshotKeepsOnlyOneOldVersionPerKey) {
  Table table;
  Put(&table, "k", "old", 1);
  table.Pin(SequenceNumber{1});
  for (std::uint64_t seq = 2; seq <= 50; ++seq) Put(&table, "k", "new", seq);
  EXPECT_EQ(table.old_versions(), 1u);
  EXPECT_EQ(*table.GetAt("k", SequenceNumber{1}), "old");
  EXPECT_EQ(*table.Get("k"), "new");
  table.Unpin(SequenceNumber{1});
  EXPECT_EQ(table.old_versions(), 0u);
}

// Values of every length: short ones are stored in the node itself.
TEST(MvccTable, CursorReadsItsSnapshotDuringWrites) {
  Table table;
  const auto key = [](std::size_t n) { return std::string(1, char('a' + n)); };
  const auto value = [](std::size_t n) { return std::string(3 * n, 'v'); };
  for (std::size_t n = 0; n < 26; ++n) Put(&table, key(n), value(n), n + 1);
  table.Pin(SequenceNumber{26});
  Table::Cursor cursor(&table, SequenceNumber{26});
  std::uint64_t seq = 26;
  std::size_t n = 0;
  for (cursor.Seek("a"); cursor.valid(); cursor.Next(), ++n) {
    for (std::size_t i = n; i < 26; ++i) {
      Put(&table, key(i), std::string(3 * i, 'w'), ++seq);
      if (i % 3 == 0) Delete(&table, key(i), ++seq);
    }
    Put(&table, key(n) + "new", "w", ++seq);
    EXPECT_EQ(cursor.key(), key(n));
    EXPECT_EQ(cursor.value(), value(n));
  }
  EXPECT_EQ(n, 26u);
  table.Unpin(SequenceNumber{26});
  EXPECT_EQ(table.old_versions(), 0u);
}

TEST(MvccTable, TombstonesAreRemovedWithTheLastSnapshotThatNeedsThem) {
  Table table;
  Put(&table, "k", "1", 1);
  table.Pin(SequenceNumber{1});
  Delete(&table, "k", 2);
  table.Pin(SequenceNumber{2});
  Put(&table, "k", "3", 3);
  Delete(&table, "k", 4);
  EXPECT_EQ(*table.GetAt("k", SequenceNumber{1}), "1");
  EXPECT_EQ(table.GetAt("k", SequenceNumber{2}), nullptr);
  EXPECT_EQ(table.Get("k"), nullptr);
  table.Unpin(SequenceNumber{1});
  EXPECT_EQ(table.GetAt("k", SequenceNumber{2}), nullptr);
  table.Unpin(SequenceNumber{2});
  EXPECT_EQ(table.old_versions(), 0u);
  EXPECT_EQ(table.key_count(), 0u);
}

TEST(MvccTable, VersionOfAMiddleSnapshotIsFreedWithTheOldestSnapshot) {
  Table table;
  for (std::uint64_t seq = 1; seq <= 3; ++seq) {
    Put(&table, "k", std::to_string(seq), seq);
    table.Pin(SequenceNumber{seq});
  }
  Put(&table, "k", "4", 4);
  EXPECT_EQ(table.old_versions(), 3u);
  table.Unpin(SequenceNumber{2});
  EXPECT_EQ(*table.GetAt("k", SequenceNumber{1}), "1");
  EXPECT_EQ(*table.GetAt("k", SequenceNumber{3}), "3");
  table.Unpin(SequenceNumber{1});
  EXPECT_EQ(table.old_versions(), 1u);
  EXPECT_EQ(*table.GetAt("k", SequenceNumber{3}), "3");
}

}  // namespace
}  // namespace wringer::storage::memory
