// Tracks which pages of the B-tree file are free.
//
// A tree never changes a page. Every change makes a new version of the tree,
// from new pages and from pages that the old version had. A version is "pinned"
// while a read view or the file header on disk refers to it. A page that the
// newest version does not use is free as soon as no pinned version has it. The
// lowest free page is used first, so that the end of the file becomes free.
//
// A page is in one of four states: free; in the newest tree; retired (removed
// from the tree, but still used by older versions); or taken for another use (a
// tree that is being built, or the map itself).
//
// On disk the map only says which pages are in the tree, with one bit per page,
// in chunks of one page each. All other pages are free after a boot, so a crash
// leaks no page.
#ifndef WR_ENGINE_STORAGE_BTREE_PAGE_MAP_H_
#define WR_ENGINE_STORAGE_BTREE_PAGE_MAP_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/base/slice.h"
#include "engine/storage/btree/format.h"

namespace wringer::storage::btree {

class PageMap {
 public:
  static constexpr std::uint32_t kNoLimit =
      std::numeric_limits<std::uint32_t>::max();

  // The pages before `first` belong to the file header.
  PageMap(std::uint32_t first, std::size_t chunk_bytes);

  // Takes the lowest consecutive free pages below page `limit`. Pages after
  // end() count as free. Returns an extent without pages if there are none.
  Extent Allocate(std::uint32_t pages, std::uint32_t limit = kNoLimit);
  // Takes these pages. False if they are not all free.
  bool AllocateExactly(const Extent& extent);
  // Frees pages that were never part of a tree.
  void Free(const Extent& extent);

  // Adds pages that were taken to the tree. `version` is the first version that
  // has them.
  void AddToTree(const Extent& extent, std::uint64_t version);
  // Removes pages from the tree. `version` is the first version that lacks
  // them.
  void Retire(const Extent& extent, std::uint64_t version);
  // The pages of a pinned version are not reused. REQUIRES: `version` is the
  // newest version, or is pinned already.
  void Pin(std::uint64_t version) { ++pinned_[version].pins; }
  void Unpin(std::uint64_t version);

  // The retired pages of which `version` is the oldest pinned user.
  std::uint64_t PagesRetiredFor(std::uint64_t version) const;

  // The set of pages in `extents`, as a bit map.
  static std::vector<std::uint64_t> BitmapOf(
      const std::vector<Extent>& extents);
  // Replaces the set of pages in the tree, and returns the former set. Pass
  // that set to ExchangeTree to undo the exchange, or to RetireTree to free its
  // pages. Marks every chunk as changed.
  std::vector<std::uint64_t> ExchangeTree(std::vector<std::uint64_t> tree);
  void RetireTree(const std::vector<std::uint64_t>& tree,
                  std::uint64_t version);

  // The page after the last one that is not free.
  std::uint32_t end() const { return end_; }
  std::uint32_t free_pages() const {
    return end_ - first_data_page_ - allocated_pages_;
  }
  std::uint32_t allocated_pages() const { return allocated_pages_; }
  std::uint32_t tree_pages() const { return tree_pages_; }
  bool is_allocated(std::uint32_t page) const {
    return Test(allocated_bits_, page);
  }
  bool in_tree(std::uint32_t page) const { return Test(in_tree_bits_, page); }

  // ---- the form on disk ----
  std::size_t chunks() const {
    return (in_tree_bits_.size() + words_per_chunk_ - 1) / words_per_chunk_;
  }
  std::string Chunk(std::size_t chunk) const;
  bool is_chunk_dirty(std::size_t chunk) const {
    return chunk >= dirty_chunks_.size() || dirty_chunks_[chunk];
  }
  void MarkClean(std::size_t chunk);
  // Loads the next chunk into a map that began empty. False if `bytes` is not a
  // valid chunk.
  bool LoadChunk(Slice bytes);

 private:
  using Bits = std::vector<std::uint64_t>;
  static bool Test(const Bits& bits, std::uint32_t page) {
    return page / 64 < bits.size() && (bits[page / 64] >> (page % 64) & 1) != 0;
  }
  // Returns how many bits changed.
  static std::uint32_t Set(Bits* bits, const Extent& extent);
  static std::uint32_t Clear(Bits* bits, const Extent& extent);
  void MarkDirty(const Extent& extent);

  // Pages that only the versions in [since, until) use.
  struct RetiredExtent {
    std::uint64_t since;
    std::uint64_t until;
    Extent extent;
  };
  struct PinnedVersion {
    std::uint32_t pins = 0;
    // Removed pages that this version uses, and no older pinned version does.
    std::vector<RetiredExtent> retired_extents;
  };
  void FreeUnlessPinned(const RetiredExtent& left);

  const std::uint32_t first_data_page_;
  const std::size_t words_per_chunk_;  // 64-bit words per chunk
  Bits allocated_bits_;
  Bits in_tree_bits_;
  std::vector<bool> dirty_chunks_;
  std::uint32_t end_;
  std::uint32_t allocated_pages_ = 0;  // without the pages of the header
  std::uint32_t tree_pages_ = 0;
  std::uint32_t lowest_free_;  // no free page is below this one

  std::map<std::uint64_t, PinnedVersion> pinned_;  // by version
  // For each extent of the tree, by its first page: the first version that uses
  // it. An extent that is missing here is in all pinned versions.
  absl::flat_hash_map<std::uint32_t, std::uint64_t> first_version_;
  std::uint64_t newest_version_ = 0;  // the newest version in first_version_
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_PAGE_MAP_H_
