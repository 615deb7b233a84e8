// Glob patterns as in Redis: `*`, `?`, `[abc]`, `[^a-c]`, and `\` to escape the
// next character.
#ifndef WR_ENGINE_SERVER_GATEWAY_GLOB_H_
#define WR_ENGINE_SERVER_GATEWAY_GLOB_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::gateway {

inline constexpr std::size_t kMaxPatternBytes = 256;  // without the prefix

class Glob {
  // REQUIRES: !IsTooLong(pattern).
 public:
  explicit Glob(Slice pattern);
  // The time is linear in the length of `text`.
  bool Matches(Slice text);

 private:
  using Bits = std::array<std::uint64_t, kMaxPatternBytes / 64 + 1>;

  // Bit i is set if element i matches `c`. Computed at the first call for `c`.
  const Bits& ElementsMatching(unsigned char c);

  const std::string prefix_;
  const std::string pattern_after_prefix_;
  // Where each element begins in `pattern_after_prefix_`. An element matches
  // one byte.
  std::vector<std::size_t> element_offsets_;
  Bits star_mask_{};  // bit i: a '*' follows the first i elements
  std::vector<Bits> match_masks_;
  // Index in `match_masks_` + 1; 0: none.
  std::array<std::uint16_t, 256> mask_index_{};
};

// Returns the literal prefix of the pattern, with which every match begins.
std::string PrefixOf(Slice pattern);

// True if the pattern has more than kMaxPatternBytes after its prefix. Reply
// with kPatternTooLong then.
bool IsTooLong(Slice pattern);
inline constexpr char kPatternTooLong[] =
    "ERR pattern too long: at most 256 bytes from the first wildcard on";

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_GLOB_H_
