// The allocator of the `wringer` command: mimalloc, with a small cache of freed
// blocks in front of it. With glibc's allocator, a swarm spends a seventh of
// its time in malloc and free.
#include <mimalloc.h>
#include <sys/mman.h>

#include <cstddef>
#include <memory>
#include <new>

namespace {

// Pages take memory only when first used. Allocations that do not fit into this
// heap use 4 KiB pages.
constexpr std::size_t kHeapBytes = std::size_t{1} << 30;
constexpr std::size_t kSegmentBytes = std::size_t{64} << 20;  // of mimalloc

// Gives mimalloc a heap of transparent huge pages. With 4 KiB pages, a run
// spends a seventh of its CPU time on page faults.
// mimalloc's own large-page option is unsafe: the pages may come from a fixed
// pool, and a forked worker is killed when the pool is empty.
void ReserveHeap(int, char**, char**) {
  // Do not return freed memory to the OS: the next run of a sweep needs it
  // again.
  mi_option_set_default(mi_option_allow_decommit, 0);
  std::size_t bytes = kHeapBytes + kSegmentBytes;
  void* heap = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (heap == MAP_FAILED) return;  // the process has a memory limit
  std::align(kSegmentBytes, kHeapBytes, heap, bytes);
  ::madvise(heap, kHeapBytes, MADV_HUGEPAGE);
  mi_manage_os_memory(heap, kHeapBytes, /*is_committed=*/true,
                      /*is_large=*/false, /*is_zero=*/true, /*numa_node=*/-1);
}

// Calls ReserveHeap before main and before any library allocates, because the
// first allocation decides where all later ones are placed.
[[gnu::section(".preinit_array"), gnu::used]] constexpr auto kAtStart =
    &ReserveHeap;

// Freed blocks of one size, the newest first. The newest block is probably
// still in the CPU's cache. mimalloc would first use all other free blocks of
// the same page.
struct FreeList {
  void* first = nullptr;  // each block begins with the address of the next
  std::size_t bytes = 0;
};

constexpr std::size_t kStep = 16;  // between the sizes of two lists
constexpr std::size_t kMostCachedBytes = 1024;
// Enough for the entries that a checkpoint drops from the logs at once.
constexpr std::size_t kMostListBytes = 4 << 20;
// Needs no lock, because the command has only one thread.
FreeList free_lists[kMostCachedBytes / kStep + 1];

constexpr std::size_t ListOf(std::size_t bytes) {
  return (bytes + kStep - 1) / kStep;
}

// A block must be large enough for every request that its list serves.
constexpr std::size_t BlockBytes(std::size_t bytes) {
  if (bytes > kMostCachedBytes) return bytes;
  return bytes == 0 ? kStep : ListOf(bytes) * kStep;
}

}  // namespace

void* operator new(std::size_t bytes) {
  if (bytes > kMostCachedBytes) return mi_new(bytes);
  FreeList& list = free_lists[ListOf(bytes)];
  void* const block = list.first;
  if (block == nullptr) return mi_new(BlockBytes(bytes));
  list = {*static_cast<void**>(block), list.bytes - BlockBytes(bytes)};
  __builtin_prefetch(list.first, /*rw=*/1);
  return block;
}

// Replaced too, because its blocks may be freed into a list.
void* operator new(std::size_t bytes, const std::nothrow_t&) noexcept {
  return mi_new_nothrow(BlockBytes(bytes));
}

void operator delete(void* block) noexcept { mi_free(block); }

void operator delete(void* block, std::size_t bytes) noexcept {
  if (bytes > kMostCachedBytes || block == nullptr) return mi_free(block);
  FreeList& list = free_lists[ListOf(bytes)];
  if (list.bytes >= kMostListBytes) return mi_free(block);
  *static_cast<void**>(block) = list.first;
  list = {block, list.bytes + BlockBytes(bytes)};
}
