#include "engine/fiber/stack_pool.h"

#include "engine/base/check.h"
#include "engine/fiber/sanitizer_fiber.h"
#include "engine/fiber/stack_memory.h"

namespace wringer::fiber {
namespace {

constexpr std::size_t kCacheLine = 64;
constexpr std::size_t kCacheColors = 4096 / kCacheLine;

}  // namespace

StackPool::StackPool(const StackPoolOptions& options) : options_(options) {
  const std::size_t page = StackPageBytes();
  options_.stack_bytes = ((options.stack_bytes + page - 1) / page | 1) * page;
  WR_CHECK(options_.stack_bytes > page);
}

StackPool::~StackPool() {
  WR_CHECK(stacks_in_use_ == 0);
  for (const StackSlab& slab : slabs_) {
    SanitizerUnpoison(slab.memory, slab.bytes);
    if (options_.slab_cache == nullptr) UnmapStacks(slab.memory, slab.bytes);
  }
  if (options_.slab_cache == nullptr) return;
  std::vector<StackSlab>& kept = options_.slab_cache->slabs_;
  kept.insert(kept.end(), slabs_.rbegin(), slabs_.rend());
}

StackSlabCache::~StackSlabCache() {
  for (const StackSlab& slab : slabs_) UnmapStacks(slab.memory, slab.bytes);
}

void StackPool::AddSlab() {
  used_in_last_slab_ = 0;
  const std::size_t bytes = options_.stack_bytes * kStacksPerSlab;
  if (options_.slab_cache != nullptr && !options_.slab_cache->slabs_.empty()) {
    slabs_.push_back(options_.slab_cache->slabs_.back());
    options_.slab_cache->slabs_.pop_back();
    WR_CHECK(slabs_.back().bytes == bytes);
    return;
  }
  slabs_.push_back({MapStacks(bytes), bytes});
}

// Returns a stack that this pool has not used yet. If its slab came from a
// StackSlabCache, the guard page may already be set up.
Stack StackPool::AllocateFromSlab() {
  if (used_in_last_slab_ == kStacksPerSlab) AddSlab();
  StackSlab& slab = slabs_.back();
  // The kernel maps new slabs below older ones. Use each slab from its highest
  // address down, so that the addresses of new stacks keep going down.
  const std::size_t place = kStacksPerSlab - ++used_in_last_slab_;
  std::byte* low = slab.memory + place * options_.stack_bytes;
  const std::size_t guard = StackPageBytes();
  if (used_in_last_slab_ > slab.guarded_stacks) {
    slab.guarded_stacks = used_in_last_slab_;
    SetUpStack(low, options_.stack_bytes, guard);
  }
  // Stacks start at different offsets within a page. With equal offsets they
  // would compete for the same few cache sets.
  const std::size_t colour = next_cache_color_++ % kCacheColors * kCacheLine;
  return {low + guard, options_.stack_bytes - guard - colour};
}

Stack StackPool::Acquire() {
  ++stacks_in_use_;
  if (free_stacks_.empty()) return AllocateFromSlab();
  const Stack stack = free_stacks_.back();
  free_stacks_.pop_back();
  SanitizerUnpoison(stack.bottom, stack.size);
  return stack;
}

void StackPool::Release(Stack stack) {
  WR_CHECK(stacks_in_use_ > 0);
  --stacks_in_use_;
  SanitizerPoison(stack.bottom, stack.size);
  free_stacks_.push_back(stack);
}

std::size_t StackPool::mapped_bytes() const {
  return slabs_.size() * kStacksPerSlab * options_.stack_bytes;
}

std::size_t StackPool::resident_bytes() const {
  std::size_t bytes = 0;
  for (const StackSlab& slab : slabs_) {
    bytes += ResidentBytes(slab.memory, slab.bytes);
  }
  return bytes;
}

}  // namespace wringer::fiber
