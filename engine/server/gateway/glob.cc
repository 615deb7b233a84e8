#include "engine/server/gateway/glob.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/match.h"

namespace wringer::gateway {
namespace {

unsigned char Byte(Slice text, std::size_t i) {
  return static_cast<unsigned char>(text[i]);
}

// True if `c` is in the set that begins at `*at`, just after the '['. Moves
// `*at` past the ']'. A set without ']' ends with the pattern.
bool InSet(Slice pattern, std::size_t* at, unsigned char c) {
  std::size_t i = *at;
  const bool not_in = i < pattern.size() && pattern[i] == '^';
  if (not_in) ++i;
  bool hit = false;
  while (i < pattern.size() && pattern[i] != ']') {
    // As in Redis, an escaped character does not begin a range.
    const bool escaped = pattern[i] == '\\' && i + 1 < pattern.size();
    if (escaped) ++i;
    const unsigned char from = Byte(pattern, i++);
    unsigned char to = from;
    if (!escaped && i + 1 < pattern.size() && pattern[i] == '-') {
      to = Byte(pattern, i + 1);
      i += 2;
    }
    hit |= std::min(from, to) <= c && c <= std::max(from, to);
  }
  *at = std::min(i + 1, pattern.size());
  return hit != not_in;
}

// Matches `c` against the next element of the pattern, and moves `*at` past
// that element. REQUIRES: the pattern has not ended, and no '*' is next.
bool MatchesOne(Slice pattern, std::size_t* at, unsigned char c) {
  const char head = pattern[(*at)++];
  if (head == '?') return true;
  if (head == '[') return InSet(pattern, at, c);
  if (head == '\\' && *at < pattern.size()) return Byte(pattern, (*at)++) == c;
  return static_cast<unsigned char>(head) == c;
}

std::uint64_t BitOf(std::size_t i) { return std::uint64_t{1} << i % 64; }

// Removes the literal prefix from `*pattern`, and returns it without escapes.
std::string TakePrefix(Slice* pattern) {
  std::string prefix;
  std::size_t i = 0;
  for (; i < pattern->size(); ++i) {
    const char c = (*pattern)[i];
    if (c == '*' || c == '?' || c == '[') break;
    if (c == '\\' && i + 1 < pattern->size()) ++i;
    prefix += (*pattern)[i];
  }
  pattern->remove_prefix(i);
  return prefix;
}

}  // namespace

Glob::Glob(Slice pattern)
    : prefix_(TakePrefix(&pattern)), pattern_after_prefix_(pattern) {
  for (std::size_t at = 0; at < pattern_after_prefix_.size();) {
    if (pattern_after_prefix_[at] == '*') {
      star_mask_.at(element_offsets_.size() / 64) |=
          BitOf(element_offsets_.size());
      ++at;
    } else {
      element_offsets_.push_back(at);
      MatchesOne(pattern_after_prefix_, &at,
                 0);  // only to find the end of the element
    }
  }
}

// This is the "shift-and" algorithm. It follows all partial matches at once, so
// it reads each byte of the text only once.
bool Glob::Matches(Slice text) {
  if (!absl::StartsWith(text, prefix_)) return false;
  const std::size_t last = element_offsets_.size() / 64;
  const std::uint64_t all = BitOf(element_offsets_.size());
  Bits matched{1};  // bit i: the text so far matches the first i elements
  for (const char c : text.substr(prefix_.size())) {
    if ((matched[last] & star_mask_[last] & all) != 0) return true;
    const Bits& takers = ElementsMatching(static_cast<unsigned char>(c));
    std::uint64_t carry = 0;
    for (std::size_t i = 0; i <= last; ++i) {
      const std::uint64_t taken = matched[i] & takers[i];
      matched[i] = taken << 1 | carry | (matched[i] & star_mask_[i]);
      carry = taken >> 63;
    }
  }
  return (matched[last] & all) != 0;
}

const Glob::Bits& Glob::ElementsMatching(unsigned char c) {
  if (mask_index_[c] == 0) {
    Bits& takers = match_masks_.emplace_back();
    mask_index_[c] = std::uint16_t(match_masks_.size());
    for (std::size_t i = 0; i < element_offsets_.size(); ++i) {
      std::size_t at = element_offsets_[i];
      if (MatchesOne(pattern_after_prefix_, &at, c)) takers[i / 64] |= BitOf(i);
    }
  }
  return match_masks_[mask_index_[c] - 1u];
}

std::string PrefixOf(Slice pattern) { return TakePrefix(&pattern); }

bool IsTooLong(Slice pattern) {
  return pattern.size() - PrefixOf(pattern).size() > kMaxPatternBytes;
}

}  // namespace wringer::gateway
