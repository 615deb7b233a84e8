// engine/storage/lsm: blocks, filters, sections, indexes and footers.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "engine/base/hash.h"
#include "engine/base/random.h"
#include "engine/storage/lsm/block.h"
#include "engine/storage/lsm/filter.h"
#include "engine/storage/lsm/table_format.h"
#include "gtest/gtest.h"

namespace wringer::storage::lsm {
namespace {

using Entries = std::map<std::string, std::string>;  // "-": deleted

Entries RandomEntries(RandomStream* random, std::size_t count) {
  Entries entries;
  while (entries.size() < count) {
    std::string key = random->Below(2) == 0 ? "common/prefix/" : "";
    for (std::uint64_t i = random->Below(9); i > 0; --i) {
      key.push_back(static_cast<char>(random->Below(3) * 0x7f));
    }
    entries[key] =
        random->Below(5) == 0 ? "-" : std::string(random->Below(200), 'v');
  }
  return entries;
}

std::string BlockOf(const Entries& entries) {
  BlockBuilder builder;
  for (const auto& [key, value] : entries) {
    builder.Add({.key = key, .value = value, .deleted = value == "-"});
  }
  return std::string(builder.Finish());
}

TEST(LsmBlock, EntriesRoundTrip) {
  RandomStream random(1, PurposeId("test.block"));
  for (const std::size_t count : {1u, 15u, 16u, 17u, 200u}) {
    const Entries entries = RandomEntries(&random, count);
    const std::string block = BlockOf(entries);
    BlockCursor cursor;
    cursor.Reset(block);
    cursor.SeekToFirst();
    for (const auto& [key, value] : entries) {
      ASSERT_TRUE(cursor.valid());
      ASSERT_EQ(cursor.entry().key, key);
      ASSERT_EQ(cursor.entry().deleted, value == "-");
      if (value != "-") {
        ASSERT_EQ(cursor.entry().value, value);
      }
      cursor.Next();
    }
    EXPECT_FALSE(cursor.valid());
    EXPECT_FALSE(cursor.corrupt());
  }
}

TEST(LsmBlock, FindsKeysAndTheirSuccessors) {
  RandomStream random(2, PurposeId("test.block"));
  const Entries entries = RandomEntries(&random, 150);
  const std::string block = BlockOf(entries);
  Entries wanted = RandomEntries(&random, 300);
  wanted.insert(entries.begin(), entries.end());
  BlockCursor cursor;
  cursor.Reset(block);
  for (const auto& [key, unused] : wanted) {
    KeyLookupResult found;
    Slice value;
    ASSERT_TRUE(FindInBlock(block, key, &found, &value));
    const auto it = entries.find(key);
    const KeyLookupResult expected =
        it == entries.end() ? KeyLookupResult::kNotFound
        : it->second == "-" ? KeyLookupResult::kDeleted
                            : KeyLookupResult::kValue;
    ASSERT_EQ(found, expected);
    if (found == KeyLookupResult::kValue) {
      ASSERT_EQ(value, it->second);
    }
    cursor.Seek(key);
    const auto next = entries.lower_bound(key);
    ASSERT_EQ(cursor.valid(), next != entries.end());
    if (cursor.valid()) {
      ASSERT_EQ(cursor.entry().key, next->first);
    }
  }
}

TEST(LsmBlock, CorruptInputNeverCrashes) {
  RandomStream random(3, PurposeId("test.block"));
  const std::string sound = BlockOf(RandomEntries(&random, 40));
  for (int round = 0; round < 3000; ++round) {
    std::string block = sound.substr(0, 1 + random.Below(sound.size()));
    for (int i = 0; i < 3; ++i) {
      block[random.Below(block.size())] = static_cast<char>(random.Below(256));
    }
    KeyLookupResult found;
    Slice value;
    FindInBlock(block, "common/prefix/", &found, &value);
    BlockCursor cursor;
    cursor.Reset(block);
    cursor.Seek("common");
    for (int i = 0; i < 100 && cursor.valid(); ++i) cursor.Next();
  }
}

TEST(BloomFilter, HasNoFalseNegativesAndFewFalsePositives) {
  std::vector<std::uint64_t> hashes;
  for (int i = 0; i < 10000; ++i) hashes.push_back(Hash64(std::to_string(i)));
  const std::string filter = BuildFilter(hashes, 10);
  EXPECT_LT(filter.size(), 10000u * 10 / 8 + 100);
  for (const std::uint64_t hash : hashes) ASSERT_TRUE(MayContain(filter, hash));
  int wrong = 0;
  for (int i = 10000; i < 30000; ++i) {
    wrong += MayContain(filter, Hash64(std::to_string(i))) ? 1 : 0;
  }
  EXPECT_LT(wrong, 20000 * 2 / 100);
  EXPECT_TRUE(MayContain("", 1)) << "no filter, no answer";
}

TEST(LsmSection, ChecksumCoversContentsFileNumberAndOffset) {
  const std::string contents(1000, 'x');
  Zstd zstd;
  for (const bool compressed : {false, true}) {
    std::string section;
    AppendSection(7, 4096, contents, compressed ? &zstd : nullptr, &section);
    EXPECT_EQ(section.size() < 100, compressed);
    EXPECT_TRUE(CheckSection(7, 4096, section).ok());
    std::string buffer;
    EXPECT_EQ(*DecodeSection(7, 4096, section, &zstd, &buffer), contents);
    EXPECT_TRUE(absl::IsDataLoss(
        DecodeSection(7, 8192, section, &zstd, &buffer).status()));
    EXPECT_TRUE(absl::IsDataLoss(
        DecodeSection(8, 4096, section, &zstd, &buffer).status()));
    for (std::size_t i = 0; i < section.size(); ++i) {
      std::string corrupt = section;
      corrupt[i] = static_cast<char>(corrupt[i] ^ 4);
      ASSERT_FALSE(CheckSection(7, 4096, corrupt).ok()) << i;
      ASSERT_FALSE(DecodeSection(7, 4096, corrupt, &zstd, &buffer).ok()) << i;
    }
  }
}

TEST(LsmFooter, RoundTripsAndDetectsCorruption) {
  const Footer footer{.table_number = 3,
                      .entries = 9,
                      .filter_bytes = 100,
                      .ranges_bytes = 0,
                      .index_bytes = 50};
  std::string bytes = EncodeFooter(footer);
  EXPECT_EQ(DecodeFooter(bytes), footer);
  bytes[20] = static_cast<char>(bytes[20] ^ 1);
  EXPECT_EQ(DecodeFooter(bytes), std::nullopt);
  EXPECT_EQ(DecodeFooter(bytes.substr(1)), std::nullopt);
}

TEST(BlockIndex, FindsTheLastSeparatorAtOrBeforeAKey) {
  RandomStream random(4, PurposeId("test.block_index"));
  for (const std::size_t count : {1u, 2u, 60u}) {
    std::vector<std::string> separators;
    for (const auto& [key, unused] : RandomEntries(&random, count)) {
      separators.push_back(key);
    }
    BlockIndex written;
    for (const std::string& key : separators) written.Add(key, 100);
    BlockIndex index;
    EXPECT_FALSE(index.Decode(written.Encode(), 100 * count + 1));
    index = BlockIndex();
    ASSERT_TRUE(index.Decode(written.Encode(), 100 * count));
    Entries wanted = RandomEntries(&random, 200);
    for (const std::string& key : separators) wanted[key] = "";
    for (const auto& [key, unused] : wanted) {
      const auto after =
          std::upper_bound(separators.begin(), separators.end(), key);
      const auto at = static_cast<std::size_t>(after - separators.begin());
      ASSERT_EQ(index.Find(key), at == 0 ? 0 : at - 1);
    }
  }
}

}  // namespace
}  // namespace wringer::storage::lsm
