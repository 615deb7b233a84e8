#include "engine/storage/btree/page_map.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/planted.h"

namespace wringer::storage::btree {

PageMap::PageMap(std::uint32_t first, std::size_t chunk_bytes)
    : first_data_page_(first),
      words_per_chunk_(chunk_bytes / 8),
      end_(first),
      lowest_free_(first) {}

// ---- bits ----

std::uint32_t PageMap::Set(Bits* bits, const Extent& extent) {
  const std::uint32_t end = extent.first_page + extent.page_count;
  if (bits->size() * 64 < end) bits->resize((end + 63) / 64);
  std::uint32_t changed = 0;
  for (std::uint32_t page = extent.first_page; page < end; ++page) {
    std::uint64_t& word = (*bits)[page / 64];
    const std::uint64_t bit = std::uint64_t{1} << page % 64;
    changed += (word & bit) == 0 ? 1 : 0;
    word |= bit;
  }
  return changed;
}

std::uint32_t PageMap::Clear(Bits* bits, const Extent& extent) {
  std::uint32_t changed = 0;
  for (std::uint32_t i = 0; i < extent.page_count; ++i) {
    const std::uint32_t page = extent.first_page + i;
    if (!Test(*bits, page)) continue;
    (*bits)[page / 64] &= ~(std::uint64_t{1} << page % 64);
    ++changed;
  }
  return changed;
}

void PageMap::MarkDirty(const Extent& extent) {
  const std::size_t bits = words_per_chunk_ * 64;
  const std::size_t last = (extent.first_page + extent.page_count - 1) / bits;
  if (dirty_chunks_.size() <= last) dirty_chunks_.resize(last + 1, true);
  for (std::size_t c = extent.first_page / bits; c <= last; ++c)
    dirty_chunks_[c] = true;
}

// ---- taking and freeing ----

Extent PageMap::Allocate(std::uint32_t pages, std::uint32_t limit) {
  std::uint32_t begin = lowest_free_;
  std::uint32_t free = 0;  // free pages found from `begin` on
  for (std::uint32_t page = begin; free < pages; ++page) {
    if (page >= limit) return {};
    if (page % 64 == 0 && free == 0 && page / 64 < allocated_bits_.size() &&
        ~allocated_bits_[page / 64] == 0) {
      page += 63;
      continue;
    }
    if (Test(allocated_bits_, page)) {
      free = 0;
      continue;
    }
    if (free++ == 0) begin = page;
  }
  const Extent extent{begin, pages};
  allocated_pages_ += Set(&allocated_bits_, extent);
  if (pages == 1) lowest_free_ = begin + 1;
  end_ = std::max(end_, begin + pages);
  return extent;
}

bool PageMap::AllocateExactly(const Extent& extent) {
  const std::uint32_t taken = Set(&allocated_bits_, extent);
  allocated_pages_ += taken;
  end_ = std::max(end_, extent.first_page + extent.page_count);
  return taken == extent.page_count && extent.first_page >= first_data_page_;
}

void PageMap::Free(const Extent& extent) {
  const std::uint32_t freed = Clear(&allocated_bits_, extent);
  WR_CHECK(freed == extent.page_count && extent.first_page >= first_data_page_);
  allocated_pages_ -= freed;
  lowest_free_ = std::min(lowest_free_, extent.first_page);
  while (end_ > first_data_page_ && !Test(allocated_bits_, end_ - 1)) --end_;
}

// ---- versions ----

void PageMap::AddToTree(const Extent& extent, std::uint64_t version) {
  const std::uint32_t added = Set(&in_tree_bits_, extent);
  WR_CHECK(added == extent.page_count);
  tree_pages_ += added;
  MarkDirty(extent);
  first_version_[extent.first_page] = newest_version_ = version;
}

void PageMap::Retire(const Extent& extent, std::uint64_t version) {
  const std::uint32_t left = Clear(&in_tree_bits_, extent);
  WR_CHECK(left == extent.page_count);
  tree_pages_ -= left;
  MarkDirty(extent);
  const auto since = first_version_.find(extent.first_page);
  if (since == first_version_.end()) {
    FreeUnlessPinned({0, version, extent});
    return;
  }
  FreeUnlessPinned({since->second, version, extent});
  first_version_.erase(since);
}

void PageMap::FreeUnlessPinned(const RetiredExtent& left) {
  const auto oldest = pinned_.lower_bound(left.since);
  if (oldest == pinned_.end() || oldest->first >= left.until ||
      WR_PLANTED(kBtreeReusesPages)) {
    Free(left.extent);
  } else {
    oldest->second.retired_extents.push_back(left);
  }
}

void PageMap::Unpin(std::uint64_t version) {
  const auto it = pinned_.find(version);
  WR_CHECK(it != pinned_.end());
  if (--it->second.pins > 0) return;
  const std::vector<RetiredExtent> left = std::move(it->second.retired_extents);
  pinned_.erase(it);
  for (const RetiredExtent& pages : left) FreeUnlessPinned(pages);
  if (pinned_.empty() || pinned_.begin()->first >= newest_version_)
    first_version_.clear();
}

std::uint64_t PageMap::PagesRetiredFor(std::uint64_t version) const {
  const auto it = pinned_.find(version);
  if (it == pinned_.end()) return 0;
  std::uint64_t pages = 0;
  for (const RetiredExtent& one : it->second.retired_extents)
    pages += one.extent.page_count;
  return pages;
}

std::vector<std::uint64_t> PageMap::BitmapOf(
    const std::vector<Extent>& extents) {
  Bits tree;
  for (const Extent& extent : extents) Set(&tree, extent);
  return tree;
}

std::vector<std::uint64_t> PageMap::ExchangeTree(Bits tree) {
  std::swap(tree, in_tree_bits_);
  in_tree_bits_.resize(std::max(tree.size(), in_tree_bits_.size()));
  tree_pages_ = 0;
  for (const std::uint64_t word : in_tree_bits_) {
    tree_pages_ += static_cast<std::uint32_t>(std::popcount(word));
  }
  dirty_chunks_.assign(chunks(), true);
  first_version_.clear();
  return tree;
}

void PageMap::RetireTree(const Bits& tree, std::uint64_t version) {
  Extent run;
  for (std::uint32_t page = first_data_page_; page <= tree.size() * 64;
       ++page) {
    if (Test(tree, page)) {
      if (run.page_count++ == 0) run.first_page = page;
    } else if (run.page_count > 0) {
      FreeUnlessPinned({0, version, run});
      run = {};
    }
  }
}

// ---- the form on disk ----

std::string PageMap::Chunk(std::size_t chunk) const {
  std::string bytes(words_per_chunk_ * 8, '\0');
  const std::size_t from = chunk * words_per_chunk_;
  const std::size_t words =
      std::min(words_per_chunk_, in_tree_bits_.size() - from);
  std::memcpy(bytes.data(), in_tree_bits_.data() + from, words * 8);
  return bytes;
}

void PageMap::MarkClean(std::size_t chunk) {
  if (dirty_chunks_.size() <= chunk) dirty_chunks_.resize(chunk + 1, true);
  dirty_chunks_[chunk] = false;
}

bool PageMap::LoadChunk(Slice bytes) {
  if (bytes.size() != words_per_chunk_ * 8) return false;
  const std::size_t from = in_tree_bits_.size();
  in_tree_bits_.resize(from + words_per_chunk_);
  std::memcpy(in_tree_bits_.data() + from, bytes.data(), bytes.size());
  MarkClean(from / words_per_chunk_);
  for (std::size_t i = from; i < in_tree_bits_.size(); ++i) {
    const std::uint64_t word = in_tree_bits_[i];
    if (word == 0) continue;
    tree_pages_ += static_cast<std::uint32_t>(std::popcount(word));
    end_ = std::max(end_, std::uint32_t(i * 64 + 64) -
                              std::uint32_t(std::countl_zero(word)));
  }
  allocated_bits_ = in_tree_bits_;
  allocated_pages_ = tree_pages_;
  // The pages of the file header (before `first_data_page_`) are never in the
  // tree.
  return first_data_page_ == 0 ||
         (in_tree_bits_[0] & ((std::uint64_t{1} << first_data_page_) - 1)) == 0;
}

}  // namespace wringer::storage::btree
