// engine/storage/lsm: the skip list and deleted ranges against plain maps.
#include "engine/storage/lsm/memtable.h"

#include <map>
#include <string>
#include <vector>

#include "engine/base/hash.h"
#include "engine/base/random.h"
#include "engine/storage/lsm/key_ranges.h"
#include "gtest/gtest.h"

namespace wringer::storage::lsm {
namespace {

using Model = std::map<std::string, std::string>;

std::string RandomKey(RandomStream* random) {
  return std::string(1 + random->Below(3),
                     static_cast<char>('a' + random->Below(6)));
}

Model Walk(const std::shared_ptr<MemTable>& table, Ordinal at) {
  Model model;
  MemTableSource source(table, at);
  std::string last;
  for (source.SeekToFirst(); source.valid(); source.Next()) {
    const std::string key(source.entry().key);
    EXPECT_TRUE(last.empty() || last < key);
    last = key;
    if (!source.entry().deleted) model[key] = std::string(source.entry().value);
  }
  return model;
}

TEST(MemTable, EveryHistoricalVersionStaysReadable) {
  const auto table = std::make_shared<MemTable>(1000);
  EXPECT_TRUE(table->empty());
  RandomStream random(1, PurposeId("test.memtable"));
  std::vector<Model> history(1);
  WriteBatch batch;
  Ordinal last;
  std::size_t size = 1;  // of the next batch
  for (std::uint64_t i = 1; i <= 300; ++i) {
    Model next = history.back();
    const std::string key = RandomKey(&random);
    const std::string other = RandomKey(&random);
    switch (random.Below(6)) {
      case 0:
        batch.DeleteRange(key, other);
        if (key < other) {
          next.erase(next.lower_bound(key), next.lower_bound(other));
        }
        break;
      case 1:
        batch.Delete(key);
        next.erase(key);
        break;
      default:
        batch.Put(key, std::to_string(i));
        next[key] = std::to_string(i);
    }
    history.push_back(next);
    if (batch.writes().size() < size && i < 300) continue;
    table->Apply(batch.writes(), &last);
    ASSERT_EQ(last, Ordinal{i});
    batch.Clear();
    size = 1 + random.Below(40);
  }
  EXPECT_FALSE(table->empty());
  for (std::uint64_t i = 0; i <= 300; i += 7) {
    ASSERT_EQ(Walk(table, Ordinal{i}), history[i]) << i;
    const std::string key = RandomKey(&random);
    Slice value;
    const KeyLookupResult found =
        table->Get(key, Hash64(key), Ordinal{i}, &value);
    const auto it = history[i].find(key);
    ASSERT_EQ(found == KeyLookupResult::kValue, it != history[i].end()) << i;
    if (found == KeyLookupResult::kValue) {
      EXPECT_EQ(value, it->second);
    }
  }
}

// Keys with long common prefixes and with zero bytes at their ends, which the
// sort cannot tell apart by eight bytes. Readers come after few writes and
// after many.
TEST(MemTable, ReadersBetweenWritesSeeAllKeysInOrder) {
  const auto table = std::make_shared<MemTable>(1000);
  RandomStream random(3, PurposeId("test.memtable"));
  Model model;
  Ordinal last;
  for (const int writes : {1, 3000, 1, 20, 70'000, 5, 500}) {
    const Model before = model;
    const Ordinal then = last;
    WriteBatch batch;
    for (int i = 0; i < writes; ++i) {
      std::string key;
      for (std::uint64_t parts = 1 + random.Below(7); parts > 0; --parts) {
        key += std::string(9, static_cast<char>('a' + random.Below(3)));
      }
      key.append(random.Below(3), '\0');
      batch.Put(key, model[key] = std::to_string(last.value()) + "." +
                                  std::to_string(i));
    }
    table->Apply(batch.writes(), &last);
    const std::string& key = batch.writes().front().key;
    Slice value;
    ASSERT_EQ(table->Get(key, Hash64(key), last, &value),
              KeyLookupResult::kValue);
    EXPECT_EQ(value, model[key]);
    EXPECT_EQ(
        table->Get(key, Hash64(key), then, &value) == KeyLookupResult::kValue,
        before.contains(key));
    ASSERT_EQ(Walk(table, then), before);
    ASSERT_EQ(Walk(table, last), model);
  }
}

TEST(MemTable, PointLookupFindsAnOldVersionWithoutAPriorScan) {
  MemTable table(1000);
  WriteBatch batch;
  batch.Put("k", "old");
  batch.Put("k", "new");
  Ordinal last;
  table.Apply(batch.writes(), &last);
  Slice value;
  ASSERT_EQ(table.Get("k", Hash64("k"), Ordinal{1}, &value),
            KeyLookupResult::kValue);
  EXPECT_EQ(value, "old");
}

TEST(MemTable, SeekFindsTheFirstKeyAtOrAfterTheTarget) {
  const auto table = std::make_shared<MemTable>(1000);
  WriteBatch batch;
  batch.Put("b", "1");
  batch.Put("d", "2");
  Ordinal last;
  table->Apply(batch.writes(), &last);
  MemTableSource source(table, Ordinal{2});
  source.Seek("c");
  ASSERT_TRUE(source.valid());
  EXPECT_EQ(source.entry().key, "d");
  source.Seek("e");
  EXPECT_FALSE(source.valid());
}

TEST(KeyRanges, ContainTheUnionOfAllAddedRanges) {
  RandomStream random(2, PurposeId("test.key_ranges"));
  for (int round = 0; round < 50; ++round) {
    KeyRanges ranges;
    std::vector<bool> deleted(26);
    for (int i = 0; i < 6; ++i) {
      const std::uint64_t begin = random.Below(26);
      const std::uint64_t end = random.Below(26);
      ranges.Add(std::string(1, static_cast<char>('a' + begin)),
                 std::string(1, static_cast<char>('a' + end)));
      for (std::uint64_t k = begin; k < end; ++k) deleted[k] = true;
    }
    KeyRanges again;
    ASSERT_TRUE(again.Decode(ranges.Encode()));
    EXPECT_EQ(again.ranges(), ranges.ranges());
    const Slice end = "n";
    const KeyRanges part = ranges.Within("g", &end);
    for (std::size_t k = 0; k < deleted.size(); ++k) {
      const std::string key(1, static_cast<char>('a' + k));
      ASSERT_EQ(ranges.Contains(key), deleted[k]) << key;
      ASSERT_EQ(part.Contains(key), deleted[k] && key >= "g" && key < "n");
    }
  }
}

TEST(KeyRanges, MalformedEncodingsAreRejected) {
  KeyRanges ranges;
  EXPECT_FALSE(ranges.Decode(""));
  EXPECT_FALSE(ranges.Decode(Slice("\1\1b\1a", 5)));  // the end is first
  EXPECT_FALSE(ranges.Decode(Slice("\1\1a\1b!", 6)));
  EXPECT_TRUE(ranges.Decode(Slice("\1\1a\1b", 5)));
}

}  // namespace
}  // namespace wringer::storage::lsm
