// Keys and entries, as all parts of the LSM engine use them.
#ifndef WR_ENGINE_STORAGE_LSM_KEY_H_
#define WR_ENGINE_STORAGE_LSM_KEY_H_

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

#include "engine/base/slice.h"
#include "engine/base/strong_int.h"

namespace wringer::storage::lsm {

// The number of a write, counted since the boot. Only memtables store ordinals,
// because a table holds only one entry for each key.
using Ordinal = StrongInt<struct OrdinalTag>;

// The result of looking up a key in one memtable or table.
enum class KeyLookupResult : std::uint8_t {
  kNotFound,  // an older memtable or table may have the key
  kValue,
  kDeleted,
};

struct Entry {
  Slice key;
  Slice value;
  bool deleted = false;
};

// Returns the first eight bytes as a big-endian number, so the numbers sort
// like the bytes. Missing bytes count as zero.
inline std::uint64_t KeyPrefixAsInt(Slice bytes) {
  std::uint64_t head = 0;
  if (bytes.size() >= sizeof head) [[likely]] {
    std::memcpy(&head, bytes.data(), sizeof head);
  } else if (!bytes.empty()) {
    std::memcpy(&head, bytes.data(), bytes.size());
  }
  return std::byteswap(head);
}

// Compares like memcmp, but is faster on short keys.
inline int CompareKeys(Slice a, Slice b) {
  const char* x = a.data();
  const char* y = b.data();
  std::size_t n = std::min(a.size(), b.size());
  for (; n >= 8; n -= 8, x += 8, y += 8) {
    std::uint64_t u;
    std::uint64_t v;
    std::memcpy(&u, x, 8);
    std::memcpy(&v, y, 8);
    if (u != v) return std::byteswap(u) < std::byteswap(v) ? -1 : 1;
  }
  for (; n > 0; --n, ++x, ++y) {
    if (*x != *y) return std::uint8_t(*x) < std::uint8_t(*y) ? -1 : 1;
  }
  if (a.size() == b.size()) return 0;
  return a.size() < b.size() ? -1 : 1;
}

inline std::size_t CommonPrefixLength(Slice a, Slice b) {
  const std::size_t n = std::min(a.size(), b.size());
  std::size_t i = 0;
  for (; n - i >= 8; i += 8) {
    std::uint64_t u;
    std::uint64_t v;
    std::memcpy(&u, a.data() + i, 8);
    std::memcpy(&v, b.data() + i, 8);
    if (u != v) return i + std::size_t(std::countr_zero(u ^ v)) / 8;
  }
  while (i < n && a[i] == b[i]) ++i;
  return i;
}

// The smallest key above `key`.
inline std::string KeyAfter(Slice key) {
  std::string after(key.data(), key.size());
  after.push_back('\0');
  return after;
}

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_KEY_H_
