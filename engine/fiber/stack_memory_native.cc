#include <sys/mman.h>
#include <unistd.h>

#include <vector>

#include "engine/base/check.h"
#include "engine/fiber/stack_memory.h"

#if __has_include(<valgrind/valgrind.h>)
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wold-style-cast"
#include <valgrind/valgrind.h>
#pragma GCC diagnostic pop
#endif

namespace wringer::fiber {

std::size_t StackPageBytes() { return std::size_t(::sysconf(_SC_PAGESIZE)); }

std::byte* MapStacks(std::size_t bytes) {
  void* mapped = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  WR_CHECK_MSG(mapped != MAP_FAILED, "no address space for fiber stacks");
  // With huge pages, the first use of one stack would allocate memory for all
  // stacks of the slab.
  ::madvise(mapped, bytes, MADV_NOHUGEPAGE);
  return static_cast<std::byte*>(mapped);
}

void UnmapStacks(std::byte* memory, std::size_t bytes) {
  WR_CHECK(::munmap(memory, bytes) == 0);
}

void SetUpStack(std::byte* low, std::size_t bytes, std::size_t guard) {
  WR_CHECK_MSG(::mprotect(low, guard, PROT_NONE) == 0,
               "guard page refused: raise vm.max_map_count");
#ifdef VALGRIND_STACK_REGISTER
  // We never deregister the stack from Valgrind, because the memory is used
  // only for stacks until it is unmapped.
  [[maybe_unused]] const auto id =
      VALGRIND_STACK_REGISTER(low + guard, low + bytes);
#else
  static_cast<void>(bytes);
#endif
}

std::size_t ResidentBytes(std::byte* memory, std::size_t bytes) {
  const std::size_t page = StackPageBytes();
  std::vector<unsigned char> in_core(bytes / page);
  WR_CHECK(::mincore(memory, bytes, in_core.data()) == 0);
  std::size_t pages = 0;
  for (unsigned char flag : in_core) pages += flag & 1u;
  return pages * page;
}

}  // namespace wringer::fiber
