// "Did you mean ...?"
#ifndef WR_ENGINE_BASE_SUGGEST_H_
#define WR_ENGINE_BASE_SUGGEST_H_

#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer {

// Edits from `a` to `b`: insertions, deletions, substitutions, and swaps of two
// neighbours (Damerau 1964; optimal string alignment). O(|a| |b|).
std::size_t EditDistance(Slice a, Slice b);

// Returns the word of `known` that needs the fewest edits, at most max(1,
// |word| / 3); of several equal ones, the first. Ignores case. If there is
// none, returns the first word that is a prefix of `word` or begins with it;
// the prefix must have at least 4 bytes. Returns nothing for words of more than
// 64 bytes.
std::optional<std::string> Nearest(Slice word, const std::vector<Slice>& known);

// `did you mean "NEAREST"?`, or `otherwise` if no word of `known` is near.
std::string DidYouMean(Slice word, const std::vector<Slice>& known,
                       Slice otherwise);
// Returns `help`. If a word of `known` is near, puts `did you mean ...?` first.
std::string WithSuggestion(Slice word, const std::vector<Slice>& known,
                           Slice help);

// "a, b, c", in the order given.
std::string Listed(const std::vector<Slice>& words);

}  // namespace wringer

#endif  // WR_ENGINE_BASE_SUGGEST_H_
