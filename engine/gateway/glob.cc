#include "engine/gateway/glob.h"

#include <algorithm>
#include <cstddef>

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
    if (pattern[i] == '\\' && i + 1 < pattern.size()) ++i;
    const unsigned char from = Byte(pattern, i++);
    unsigned char to = from;
    if (i + 1 < pattern.size() && pattern[i] == '-') {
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

}  // namespace

// On a mismatch, backtrack: the last '*' consumes one more character. Earlier
// '*' need not be tried again, so the time is at most the product of the
// lengths.
bool Matches(Slice pattern, Slice text) {
  std::size_t p = 0;
  std::size_t t = 0;
  std::size_t star = Slice::npos;  // pattern position after the last '*'
  std::size_t taken = 0;           // text position where that '*' ends
  while (t < text.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      star = ++p;
      taken = t;
    } else if (p < pattern.size() && MatchesOne(pattern, &p, Byte(text, t))) {
      ++t;
    } else if (star != Slice::npos) {
      p = star;
      t = ++taken;
    } else {
      return false;
    }
  }
  while (p < pattern.size() && pattern[p] == '*') ++p;
  return p == pattern.size();
}

std::string PrefixOf(Slice pattern) {
  std::string prefix;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == '*' || c == '?' || c == '[') break;
    if (c == '\\' && i + 1 < pattern.size()) ++i;
    prefix += pattern[i];
  }
  return prefix;
}

bool IsTooLong(Slice pattern) {
  return pattern.size() - PrefixOf(pattern).size() > 256;
}

}  // namespace wringer::gateway
