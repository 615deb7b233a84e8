#include "engine/base/crc32c.h"

#include <isa-l/crc.h>

#include <cstring>

namespace wringer {
namespace {

// ISA-L takes a mutable pointer and an int length, and expects and returns the
// complement of the CRC.
std::uint32_t CrcOfLongInput(Slice bytes, std::uint32_t crc) {
  const auto* data = reinterpret_cast<const unsigned char*>(bytes.data());
  return ~crc32_iscsi(const_cast<unsigned char*>(data),
                      static_cast<int>(bytes.size()), ~crc);
}

#if defined(__x86_64__)
// Inputs shorter than this are faster with the plain CRC instruction than with
// ISA-L, which has to set up wide registers.
constexpr std::size_t kShortInputBytes = 256;

// Reads a number at `*at`, and moves `*at` behind it.
template <typename Int>
Int LoadAndAdvance(const char** at) {
  Int number;
  std::memcpy(&number, *at, sizeof number);
  *at += sizeof number;
  return number;
}

// Uses the CRC-32C instruction of SSE 4.2, eight bytes at a time.
[[gnu::target("sse4.2")]] std::uint32_t CrcOfShortInput(Slice bytes,
                                                        std::uint32_t crc) {
  const char* at = bytes.data();
  std::uint64_t sum = ~crc;
  const std::size_t n = bytes.size();
  for (std::size_t left = n / 16; left > 0; --left) {
    sum = __builtin_ia32_crc32di(sum, LoadAndAdvance<std::uint64_t>(&at));
    sum = __builtin_ia32_crc32di(sum, LoadAndAdvance<std::uint64_t>(&at));
  }
  if (n & 8)
    sum = __builtin_ia32_crc32di(sum, LoadAndAdvance<std::uint64_t>(&at));
  auto rest = static_cast<std::uint32_t>(sum);
  if (n & 4)
    rest = __builtin_ia32_crc32si(rest, LoadAndAdvance<std::uint32_t>(&at));
  if (n & 2)
    rest = __builtin_ia32_crc32hi(rest, LoadAndAdvance<std::uint16_t>(&at));
  if (n & 1)
    rest = __builtin_ia32_crc32qi(rest, LoadAndAdvance<std::uint8_t>(&at));
  return ~rest;
}

#if defined(__SSE4_2__)
constexpr bool kHasCrcInstruction = true;
#else
const bool kHasCrcInstruction = __builtin_cpu_supports("sse4.2") != 0;
#endif
#endif

}  // namespace

std::uint32_t Crc32c(Slice bytes, std::uint32_t crc) {
#if defined(__x86_64__)
  if (bytes.size() < kShortInputBytes && kHasCrcInstruction)
    return CrcOfShortInput(bytes, crc);
#endif
  return CrcOfLongInput(bytes, crc);
}

}  // namespace wringer
