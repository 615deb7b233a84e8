// Keywords and character classes of the query language, shared by the parser
// and the printer.
#ifndef WR_ENGINE_QUERY_KEYWORDS_H_
#define WR_ENGINE_QUERY_KEYWORDS_H_

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/ascii.h"
#include "engine/base/slice.h"

namespace wringer::query {

// Indexed by Verb.
inline constexpr std::array<Slice, 5> kVerbs = {"scan", "count", "sum", "min",
                                                "max"};

// True for the characters of words that need no quotes.
inline bool IsWordChar(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == ':' ||
         c == '_' || c == '-' || c == '.';
}

inline std::string Quoted(Slice text) {
  std::string quoted = "'";
  for (const char c : text) {
    if (c == '\'') quoted += c;
    quoted += c;
  }
  return quoted + "'";
}

// The text of a key, a prefix or a field. Quoted only if the parser would read
// the bare word as something else.
inline std::string QuoteIfNeeded(Slice text) {
  const bool bare = !text.empty() &&
                    std::all_of(text.begin(), text.end(), IsWordChar) &&
                    text != "key" && text != "value" && text != "not";
  return bare ? std::string(text) : Quoted(text);
}

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_KEYWORDS_H_
