// For platforms without ISA-L: eight bytes at a time, with eight tables.
// M. Kounavis, F. Berry: "Novel Table Lookup-Based Algorithms for
// High-Performance CRC Generation", IEEE Transactions on Computers 57 (2008).
#include <array>
#include <cstring>

#include "engine/base/crc32c.h"

namespace wringer {
namespace {

using Table = std::array<std::uint32_t, 256>;

// Entry b of table k is the CRC of the byte b followed by k zero bytes.
constexpr std::array<Table, 8> MakeTables() {
  std::array<Table, 8> tables = {};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) {
      crc = (crc & 1) != 0 ? (crc >> 1) ^ 0x82f63b78u : crc >> 1;
    }
    tables[0][byte] = crc;
  }
  for (std::size_t k = 1; k < tables.size(); ++k) {
    for (std::size_t byte = 0; byte < 256; ++byte) {
      const std::uint32_t before = tables[k - 1][byte];
      tables[k][byte] = (before >> 8) ^ tables[0][before & 255];
    }
  }
  return tables;
}

constexpr std::array<Table, 8> kTables = MakeTables();

// Returns the CRC of the four bytes of `word` followed by `after` zero bytes.
std::uint32_t CrcOfWord(std::uint32_t word, std::size_t after) {
  return kTables[after + 3][word & 255] ^ kTables[after + 2][word >> 8 & 255] ^
         kTables[after + 1][word >> 16 & 255] ^ kTables[after][word >> 24];
}

}  // namespace

std::uint32_t Crc32c(Slice bytes, std::uint32_t crc) {
  crc = ~crc;
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  for (; end - at >= 8; at += 8) {
    std::uint32_t words[2];
    std::memcpy(words, at, sizeof(words));
    crc = CrcOfWord(words[0] ^ crc, 4) ^ CrcOfWord(words[1], 0);
  }
  for (; at != end; ++at) {
    crc =
        kTables[0][(crc ^ static_cast<unsigned char>(*at)) & 255] ^ (crc >> 8);
  }
  return ~crc;
}

}  // namespace wringer
