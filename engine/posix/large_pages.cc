#include "engine/posix/large_pages.h"

#include <malloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <memory>

namespace wringer::posix {
namespace {

constexpr std::size_t kLargePage = std::size_t{2} << 20;
// How much the heap reserves when it grows. Only touched pages take memory.
constexpr int kHeapReserveBytes = 256 << 20;
constexpr int kDefaultHeapReserveBytes = 128 << 10;
// Larger blocks are allocated outside the heap. glibc allows no higher limit.
constexpr int kHeapBlockMax = 32 << 20;

}  // namespace

void UseLargePages() {
  ::mallopt(M_MMAP_THRESHOLD, kHeapBlockMax);
  ::mallopt(M_TOP_PAD, kHeapReserveBytes);
  // A new heap has less than kLargePage of free space, so this allocation makes
  // it grow by all of kHeapReserveBytes.
  void* const block = std::malloc(kLargePage);
  if (block == nullptr) {  // the process has a memory limit
    ::mallopt(M_TOP_PAD, kDefaultHeapReserveBytes);
    return;
  }
  const auto ahead =
      static_cast<std::byte*>(::sbrk(0)) - static_cast<std::byte*>(block);
  if (ahead <= 0) return std::free(block);  // not on the heap of glibc
  void* first = block;
  auto bytes = static_cast<std::size_t>(ahead);
  if (std::align(kLargePage, kLargePage, first, bytes) != nullptr) {
    ::madvise(first, bytes, MADV_HUGEPAGE);
  }
  // Never free the block, or later allocations would reuse its small pages.
}

}  // namespace wringer::posix
