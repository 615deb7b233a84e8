#include "engine/base/hash_long.h"

// xxHash's dispatcher chooses AVX2 where the processor has it. That halves the
// time to hash a page of data and does not change the result.
#if __has_include(<xxh_x86dispatch.h>) && defined(__x86_64__)
#include <xxh_x86dispatch.h>
#endif
#include <xxhash.h>

namespace wringer {

std::uint64_t HashLong64(Slice bytes, std::uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace wringer
