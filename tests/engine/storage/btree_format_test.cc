// engine/storage/btree: nodes and the head as bytes, and the map of free pages.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/storage/btree/format.h"
#include "engine/storage/btree/node.h"
#include "engine/storage/btree/page_map.h"
#include "gtest/gtest.h"

namespace wringer::storage::btree {
namespace {

// Keys that share much, little or nothing, with zeros and empty ones.
std::vector<std::string> RandomKeys(RandomStream* random) {
  const std::string prefix(random->Below(9), 'p');
  std::vector<std::string> keys;
  const std::uint64_t n = 1 + random->Below(40);
  for (std::uint64_t i = 0; i < n; ++i) {
    std::string key = prefix;
    for (std::uint64_t b = random->Below(8); b > 0; --b) {
      key += "\0ab\xff"[random->Below(4)];
    }
    keys.push_back(key);
  }
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

std::string LeafOf(const std::vector<std::string>& keys) {
  std::vector<Entry> entries;
  for (const std::string& key : keys) {
    Value value{.bytes = key, .length = key.size()};
    if (key.size() % 3 == 2) {
      value = {.length = 7000, .overflow = true, .page = 9, .crc = 77};
    }
    entries.push_back({.key = key, .value = value});
  }
  return EncodeNode(0, entries, 1024);
}

std::string InnerOf(const std::vector<std::string>& keys) {
  std::vector<Entry> entries;
  for (std::uint32_t i = 0; i < keys.size(); ++i) {
    entries.push_back(
        {.key = keys[i],
         .child = {.page = i + 1, .page_count = 1, .entries = i}});
  }
  return EncodeNode(1, entries, 1024);
}

TEST(BtreeNode, SearchesLikeASortedVector) {
  RandomStream random(1, PurposeId("test.btree_node"));
  for (int round = 0; round < 300; ++round) {
    const auto keys = RandomKeys(&random);
    const std::string leaf_image = LeafOf(keys);
    const std::string inner_image = InnerOf(keys);
    Node leaf, inner;
    ASSERT_TRUE(Node::Parse(leaf_image, &leaf));
    ASSERT_TRUE(Node::Parse(inner_image, &inner));
    ASSERT_EQ(leaf.size(), keys.size());
    for (const std::string& wanted : RandomKeys(&random)) {
      const auto it = std::lower_bound(keys.begin(), keys.end(), wanted);
      const auto at = static_cast<std::size_t>(it - keys.begin());
      const bool here = it != keys.end() && *it == wanted;
      EXPECT_EQ(leaf.LowerBound(wanted), at);
      EXPECT_EQ(leaf.Find(wanted), here ? at : keys.size());
      EXPECT_EQ(inner.ChildOf(wanted), here || at == 0 ? at : at - 1);
    }
  }
}

TEST(BtreeNode, LeafKeysAndValuesRoundTrip) {
  const std::vector<std::string> keys{"", "a", "ab", "abc"};
  const std::string image = LeafOf(keys);
  EXPECT_EQ(image.size(), 1024u);
  Node leaf;
  ASSERT_TRUE(Node::Parse(image, &leaf));
  for (std::size_t i = 0; i < keys.size(); ++i) {
    std::string key;
    leaf.KeyAt(i, &key);
    EXPECT_EQ(key, keys[i]);
  }
  EXPECT_EQ(leaf.ValueAt(1).bytes, "a");
  EXPECT_TRUE(leaf.ValueAt(2).overflow);
  EXPECT_EQ(leaf.ValueAt(2).length, 7000u);
  EXPECT_EQ(leaf.ValueAt(2).page, 9u);
  EXPECT_EQ(leaf.ValueAt(2).crc, 77u);
}

TEST(BtreeNode, FillsSeveralPagesForAHugeKey) {
  const std::string image = LeafOf({std::string(3000, 'k')});
  EXPECT_EQ(image.size(), 6 * 1024u);
  Node leaf;
  EXPECT_TRUE(Node::Parse(image, &leaf));
}

TEST(BtreeHead, RoundTripsAndDetectsCorruption) {
  const FileHeader head{.page_bytes = 4096,
                        .commit_number = 5,
                        .generation = 2,
                        .sequence = SequenceNumber{70},
                        .journal_id = 11,
                        .root = {.page = 3,
                                 .crc = 4,
                                 .page_count = 5,
                                 .level = 6,
                                 .has_overflow_values = true,
                                 .entries = 7},
                        .live_bytes = 8,
                        .map_chunk_count = 9,
                        .map_directory_page = 10,
                        .map_directory_crc = 12};
  const std::string slot = EncodeFileHeader(head);
  FileHeader read;
  ASSERT_TRUE(DecodeFileHeader(slot, &read));
  EXPECT_EQ(read, head);
  for (std::size_t i = 0; i < 88; ++i) {
    std::string damaged = slot;
    damaged[i] ^= 4;
    EXPECT_FALSE(DecodeFileHeader(damaged, &read)) << i;
  }
  EXPECT_FALSE(DecodeFileHeader(Slice(slot).substr(0, 80), &read));
}

TEST(BtreePageMap, AllocatesTheLowestFreePages) {
  PageMap map(2, 1024);
  EXPECT_EQ(map.Allocate(1), (Extent{2, 1}));
  EXPECT_EQ(map.Allocate(3), (Extent{3, 3}));
  EXPECT_EQ(map.Allocate(1), (Extent{6, 1}));
  map.Free({3, 3});
  EXPECT_EQ(map.Allocate(4), (Extent{7, 4})) << "the hole is too small";
  EXPECT_EQ(map.Allocate(2), (Extent{3, 2}));
  EXPECT_EQ(map.Allocate(2, /*limit=*/9).page_count, 0u);
  EXPECT_EQ(map.Allocate(1, /*limit=*/9), (Extent{5, 1}));
  map.Free({7, 4});
  EXPECT_EQ(map.end(), 7u);
}

TEST(BtreePageMap, PagesAreFreeOnceNoPinnedVersionHasThem) {
  PageMap map(2, 1024);
  RandomStream random(1, PurposeId("test.btree_versions"));
  std::vector<std::set<std::uint32_t>> versions(1);
  std::vector<std::uint64_t> pins = {0};
  map.Pin(0);
  for (std::uint64_t version = 1; version < 400; ++version) {
    std::set<std::uint32_t> pages = versions.back();
    for (std::uint64_t n = random.Below(6); n > 0; --n) {
      const Extent page = map.Allocate(1);
      map.AddToTree(page, version);
      pages.insert(page.first_page);
    }
    for (std::uint64_t n = random.Below(6); n > 0 && !pages.empty(); --n) {
      const auto page =
          std::next(pages.begin(), std::ptrdiff_t(random.Below(pages.size())));
      map.Retire({*page, 1}, version);
      pages.erase(page);
    }
    versions.push_back(pages);
    if (random.Below(3) == 0) {
      pins.push_back(version);
      map.Pin(version);
    }
    if (random.Below(3) == 0 && !pins.empty()) {
      std::swap(pins[random.Below(pins.size())], pins.back());
      map.Unpin(pins.back());
      pins.pop_back();
    }
    for (const std::uint64_t pin : pins) {
      pages.insert(versions[pin].begin(), versions[pin].end());
    }
    ASSERT_EQ(map.allocated_pages(), pages.size()) << version;
    for (const std::uint32_t page : pages) ASSERT_TRUE(map.is_allocated(page));
  }
}

TEST(BtreePageMap, RoundTripsThroughChunksAndTracksDirtyChunks) {
  PageMap map(8, 64);  // 512 pages a chunk
  RandomStream random(2, PurposeId("test.btree_map"));
  std::vector<Extent> taken;
  for (int i = 0; i < 900; ++i) {
    taken.push_back(map.Allocate(1 + std::uint32_t(random.Below(3))));
    if (random.Below(3) > 0) map.AddToTree(taken.back(), 1);
  }
  ASSERT_GT(map.chunks(), 3u);
  PageMap again(8, 64);
  for (std::size_t c = 0; c < map.chunks(); ++c) {
    ASSERT_TRUE(again.LoadChunk(map.Chunk(c)));
  }
  for (std::uint32_t page = 0; page < map.end() + 99; ++page) {
    EXPECT_EQ(again.is_allocated(page), map.in_tree(page));
  }
  EXPECT_EQ(again.tree_pages(), map.tree_pages());
  EXPECT_LE(again.end(), map.end());
  // Only the chunk that a change touches is written again.
  for (std::size_t c = 0; c < map.chunks(); ++c) again.MarkClean(c);
  const Extent page = again.Allocate(1);
  again.AddToTree(page, 1);
  for (std::size_t c = 0; c < map.chunks(); ++c) {
    EXPECT_EQ(again.is_chunk_dirty(c), c == page.first_page / 512);
  }
  EXPECT_FALSE(PageMap(8, 64).LoadChunk(std::string(64, '\xff')));
}

}  // namespace
}  // namespace wringer::storage::btree
