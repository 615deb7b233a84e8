// Makes long copies faster on AMD processors. The linker sends all calls of
// memcpy and memmove in the `wringer` command here (--wrap).
//
// The glibc of Debian 12 copies more than about 2 KiB with the instruction `rep
// movsb`. On AMD's Zen 3 and 4, that is slow for many alignments (glibc bug
// 30994). Simulated disks copy pages of 4 KiB all the time, so a swarm loses a
// twentieth of its time. Shorter pieces are copied with vector instructions.
#include <cstddef>
#include <cstdint>

// NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names.
extern "C" {
void* __real_memmove(void* to, const void* from, std::size_t bytes);
void* __wrap_memmove(void* to, const void* from, std::size_t bytes);
[[gnu::alias("__wrap_memmove")]] void* __wrap_memcpy(void* to, const void* from,
                                                     std::size_t bytes);
}

namespace {

constexpr std::size_t kPiece = 2048;

[[gnu::noinline]] void* CopyLong(void* to, const void* from,
                                 std::size_t bytes) {
  // If `to` is inside the source, a piece would overwrite a later one.
  const bool inside = reinterpret_cast<std::uintptr_t>(to) -
                          reinterpret_cast<std::uintptr_t>(from) <
                      bytes;
  if (inside || !__builtin_cpu_is("amd")) {
    return __real_memmove(to, from, bytes);
  }
  for (std::size_t at = 0; at < bytes; at += kPiece) {
    __real_memmove(static_cast<char*>(to) + at,
                   static_cast<const char*>(from) + at,
                   bytes - at < kPiece ? bytes - at : kPiece);
  }
  return to;
}

}  // namespace

void* __wrap_memmove(void* to, const void* from, std::size_t bytes) {
  if (bytes > kPiece) [[unlikely]] {
    return CopyLong(to, from, bytes);
  }
  return __real_memmove(to, from, bytes);
}
// NOLINTEND(bugprone-reserved-identifier)
