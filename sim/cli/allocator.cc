// Settings of mimalloc, the allocator of the `wringer` command. With that of
// glibc a swarm spends a seventh of its time in malloc and free.
#include <mimalloc.h>
#include <sys/mman.h>

#include <cstddef>
#include <memory>

namespace {

// Only touched pages take memory. A run that needs more gets pages of 4 KiB.
constexpr std::size_t kHeapBytes = std::size_t{1} << 30;
constexpr std::size_t kSegmentBytes = std::size_t{64} << 20;  // of mimalloc

// A run touches tens of megabytes for the first time, which takes a seventh of
// its CPU time with pages of 4 KiB. The large pages of mimalloc's own option
// are no remedy: they may come from a fixed pool, and a forked worker is killed
// when that is empty.
void ReserveHeap(int, char**, char**) {
  // The next run of a sweep needs the same memory again.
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

// Libraries allocate before main begins, and the first allocation chooses the
// place of all that follow.
[[gnu::section(".preinit_array"), gnu::used]] constexpr auto kAtStart =
    &ReserveHeap;

}  // namespace
