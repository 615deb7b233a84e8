// Stacks for fibers. They are allocated in slabs (memory blocks for several
// stacks) and reused.
//
// An unused stack takes only address space; a used one takes two or three pages
// of memory. The lowest page of each stack (the guard page) is inaccessible, so
// a stack overflow crashes immediately in every native build. Under ASan free
// stacks are poisoned, which detects pointers into the stack of a finished
// fiber.
#ifndef WR_ENGINE_FIBER_STACK_POOL_H_
#define WR_ENGINE_FIBER_STACK_POOL_H_

#include <cstddef>
#include <vector>

#include "engine/fiber/sanitizer_fiber.h"

namespace wringer::fiber {

struct StackSlab {
  std::byte* memory = nullptr;
  std::size_t bytes = 0;
  // Number of stacks, from the top, that have a guard page.
  std::size_t guarded_stacks = 0;
};

// Keeps the slabs of destroyed pools for the next pool. In a small run, mapping
// new slabs would take a tenth of the time. Must outlive its pools, which must
// all use the same options.
class StackSlabCache {
 public:
  StackSlabCache() = default;
  ~StackSlabCache();
  StackSlabCache(const StackSlabCache&) = delete;
  StackSlabCache& operator=(const StackSlabCache&) = delete;

 private:
  friend class StackPool;
  std::vector<StackSlab> slabs_;
};

struct StackPoolOptions {
  // The size is an odd number of pages. If stacks were a power of two apart,
  // their pages would compete for the same few entries of the TLB (the
  // processor's cache of page addresses). Stack frames of unoptimized and
  // sanitized builds are several times larger. In WebAssembly, part of the
  // memory holds saved variables (frames_wasm.h).
#if defined(__wasm__)
  static constexpr std::size_t kStackBytesDefault = 25 * 4096;
#elif defined(__OPTIMIZE__) && !defined(WR_ASAN) && !defined(WR_TSAN)
  static constexpr std::size_t kStackBytesDefault = 17 * 4096;
#else
  static constexpr std::size_t kStackBytesDefault = 65 * 4096;
#endif

  // Address space of one stack, including the guard page. The pool rounds
  // it up to an odd number of the machine's pages.
  std::size_t stack_bytes = kStackBytesDefault;
  StackSlabCache* slab_cache = nullptr;  // null: the pool unmaps its slabs
};

// The usable part of a stack: [bottom, bottom + size).
struct Stack {
  std::byte* bottom = nullptr;
  std::size_t size = 0;
};

class StackPool {
 public:
  explicit StackPool(const StackPoolOptions& options);
  // REQUIRES: every stack was returned.
  ~StackPool();
  StackPool(const StackPool&) = delete;
  StackPool& operator=(const StackPool&) = delete;

  // Returns the stack that was used last, or a new one. Aborts if there is no
  // address space.
  Stack Acquire();
  void Release(Stack stack);

  std::size_t stacks_in_use() const { return stacks_in_use_; }
  std::size_t mapped_bytes() const;
  // Bytes of physical memory that all stacks occupy, used and free ones.
  std::size_t resident_bytes() const;

 private:
  static constexpr std::size_t kStacksPerSlab = 16;
  void AddSlab();
  Stack AllocateFromSlab();

  StackPoolOptions options_;
  std::size_t stacks_in_use_ = 0;
  std::vector<StackSlab> slabs_;
  // Number of stacks of the last slab that were handed out.
  std::size_t used_in_last_slab_ = kStacksPerSlab;
  std::size_t next_cache_color_ = 0;
  std::vector<Stack> free_stacks_;
};

}  // namespace wringer::fiber

#endif  // WR_ENGINE_FIBER_STACK_POOL_H_
