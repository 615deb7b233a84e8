#include "engine/storage/lsm/block_cache.h"

#include "engine/base/check.h"

namespace wringer::storage::lsm {

BlockCache::~BlockCache() { WR_CHECK(ring_.size() == 0); }

std::unique_ptr<CachedBlock> BlockCache::NewBlock() {
  if (spare_blocks_.empty()) return std::make_unique<CachedBlock>(this);
  std::unique_ptr<CachedBlock> block = std::move(spare_blocks_.back());
  spare_blocks_.pop_back();
  block->recently_used = false;
  return block;
}

void BlockCache::Insert(CachedBlock* block, CachedBlock** slot) {
  WR_CHECK(*slot == nullptr && block->pin_count > 0);
  block->recently_used = false;  // until it is read again
  *slot = block;
  block->slot = slot;
  ring_.Add(block);
  bytes_ += block->bytes.size();
  if (bytes_ > budget_bytes_) MakeRoom();
}

void BlockCache::MakeRoom() {
  // Go around the ring twice: the first pass may only clear the `recently_used`
  // flags.
  std::size_t tries = 2 * ring_.size();
  while (bytes_ > budget_bytes_ && tries-- > 0) {
    CachedBlock* const block = ring_.hand();
    if (block->pin_count > 0 || block->recently_used) {
      block->recently_used = false;
      ring_.Advance();
    } else {
      Evict(block);
    }
  }
}

void BlockCache::Evict(CachedBlock* block) {
  *block->slot = nullptr;
  bytes_ -= block->bytes.size();
  ring_.Remove(block);
  block->slot = nullptr;
  if (block->pin_count == 0) Recycle(block);
}

void BlockCache::Recycle(CachedBlock* block) {
  std::unique_ptr<CachedBlock> spare(block);
  if (spare_blocks_.size() < kMaxSpareBlocks &&
      spare->bytes.size() <= kMaxSpareBytes) {
    spare_blocks_.push_back(std::move(spare));
  }
}

}  // namespace wringer::storage::lsm
