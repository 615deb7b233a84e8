// Caches recently read blocks of tables, up to a budget of bytes.
//
// A table keeps one slot for each of its blocks, and the cache empties the slot
// when it evicts the block. So a lookup is an array access. The CLOCK algorithm
// (clock_ring.h) evicts blocks that were not used since it last visited them.
// Blocks in use (see BlockPin) are not evicted. A full cache keeps a block only
// when it is read from disk a second time, so that one long scan does not evict
// the other blocks.
#ifndef WR_ENGINE_STORAGE_LSM_BLOCK_CACHE_H_
#define WR_ENGINE_STORAGE_LSM_BLOCK_CACHE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"
#include "engine/storage/clock_ring.h"
#include "engine/storage/recent_misses.h"

namespace wringer::storage::lsm {

class BlockCache;

struct CachedBlock : ClockEntry {
  explicit CachedBlock(BlockCache* cache) : owner_cache(cache) {}

  BlockCache* const owner_cache;
  std::string bytes;
  Slice contents;  // a part of `bytes`
  std::uint32_t pin_count = 0;
  bool recently_used = false;
  CachedBlock** slot = nullptr;  // null: not in the cache
};

class BlockCache {
 public:
  explicit BlockCache(std::uint64_t budget)
      : budget_bytes_(budget), recent_misses_(budget / kTypicalBlockBytes) {}
  ~BlockCache();
  BlockCache(const BlockCache&) = delete;
  BlockCache& operator=(const BlockCache&) = delete;

  // Puts `block` into the empty `*slot`, and evicts other blocks if the budget
  // is exceeded. REQUIRES: the block is pinned.
  void Insert(CachedBlock* block, CachedBlock** slot);
  // True if a block that was just read should be cached. `key` identifies the
  // block and must not be 0.
  bool ShouldAdmit(std::uint64_t key) {
    return recent_misses_.RecordMiss(key) ||
           bytes_ + 2 * kTypicalBlockBytes < budget_bytes_;
  }
  // Returns a block to read into. Its `bytes` may be a reused buffer.
  std::unique_ptr<CachedBlock> NewBlock();
  // Frees a block that is neither cached nor pinned, or keeps it for reuse.
  void Recycle(CachedBlock* block);
  // Evicts `block`. A pinned block is freed when its last pin is released.
  void Evict(CachedBlock* block);

  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;

 private:
  static constexpr std::size_t kMaxSpareBlocks = 8;
  static constexpr std::size_t kMaxSpareBytes = 16 << 10;
  static constexpr std::uint64_t kTypicalBlockBytes = 4 << 10;
  void MakeRoom();

  const std::uint64_t budget_bytes_;
  std::uint64_t bytes_ = 0;
  ClockRing<CachedBlock> ring_;
  RecentMisses recent_misses_;
  // Evicted blocks, kept to reuse their memory.
  std::vector<std::unique_ptr<CachedBlock>> spare_blocks_;
};

// Keeps a block in memory as long as the pin exists.
class BlockPin {
 public:
  BlockPin() = default;
  explicit BlockPin(CachedBlock* block) : block_(block) {
    ++block->pin_count;
    block->recently_used = true;
  }
  BlockPin(BlockPin&& other) noexcept
      : block_(std::exchange(other.block_, nullptr)) {}
  BlockPin& operator=(BlockPin&& other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~BlockPin() { Release(); }
  void Release() {
    CachedBlock* const block = std::exchange(block_, nullptr);
    if (block == nullptr || --block->pin_count > 0) return;
    if (block->slot == nullptr) block->owner_cache->Recycle(block);
  }
  Slice contents() const { return block_->contents; }

 private:
  CachedBlock* block_ = nullptr;
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_BLOCK_CACHE_H_
