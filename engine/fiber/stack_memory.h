// The memory of fiber stacks: pages of the operating system
// (stack_memory_native.cc) or the heap (stack_memory_wasm.cc).
#ifndef WR_ENGINE_FIBER_STACK_MEMORY_H_
#define WR_ENGINE_FIBER_STACK_MEMORY_H_

#include <cstddef>

namespace wringer::fiber {

// The size of a stack is a multiple of the result.
std::size_t StackPageBytes();
// Aborts if there is no memory.
std::byte* MapStacks(std::size_t bytes);
void UnmapStacks(std::byte* memory, std::size_t bytes);
// Call once for each stack. Makes the lowest `guard` bytes inaccessible, if the
// platform supports that.
void SetUpStack(std::byte* low, std::size_t bytes, std::size_t guard);
// How many bytes of this range are in physical memory.
std::size_t ResidentBytes(std::byte* memory, std::size_t bytes);

}  // namespace wringer::fiber

#endif  // WR_ENGINE_FIBER_STACK_MEMORY_H_
