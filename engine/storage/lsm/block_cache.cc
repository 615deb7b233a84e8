#include "engine/storage/lsm/block_cache.h"

#include "engine/base/check.h"

namespace wringer::storage::lsm {

BlockCache::~BlockCache() { WR_CHECK(ring_.size() == 0); }

std::unique_ptr<CachedBlock> BlockCache::NewBlock() {
  if (spares_.empty()) return std::make_unique<CachedBlock>(this);
  std::unique_ptr<CachedBlock> block = std::move(spares_.back());
  spares_.pop_back();
  block->used = false;
  return block;
}

void BlockCache::Insert(CachedBlock* block, CachedBlock** slot) {
  WR_CHECK(*slot == nullptr && block->pins > 0);
  block->used = false;  // until it is read again
  *slot = block;
  block->slot = slot;
  ring_.Add(block);
  bytes_ += block->bytes.size();
  if (bytes_ > budget_) MakeRoom();
}

void BlockCache::MakeRoom() {
  // Go around the ring twice: the first pass may only clear the `used` flags.
  std::size_t tries = 2 * ring_.size();
  while (bytes_ > budget_ && tries-- > 0) {
    CachedBlock* const block = ring_.hand();
    if (block->pins > 0 || block->used) {
      block->used = false;
      ring_.Advance();
    } else {
      Drop(block);
    }
  }
}

void BlockCache::Drop(CachedBlock* block) {
  *block->slot = nullptr;
  bytes_ -= block->bytes.size();
  ring_.Remove(block);
  block->slot = nullptr;
  if (block->pins == 0) Recycle(block);
}

void BlockCache::Recycle(CachedBlock* block) {
  std::unique_ptr<CachedBlock> spare(block);
  if (spares_.size() < kMaxSpares && spare->bytes.size() <= kMaxSpareBytes) {
    spares_.push_back(std::move(spare));
  }
}

}  // namespace wringer::storage::lsm
