// Splits the text of a query into tokens: words, quoted strings and symbols.
#ifndef WR_ENGINE_QUERY_TOKENS_H_
#define WR_ENGINE_QUERY_TOKENS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"

namespace wringer::query {

struct Token {
  enum class Kind : std::uint8_t { kEnd, kWord, kText, kSymbol };
  Kind kind = Kind::kEnd;
  std::string text{};      // without quotes
  std::size_t offset = 0;  // offset in the query
  std::size_t size = 0;    // length in the query, with quotes

  // True if the token is this word or symbol. Always false for a quoted string.
  bool Is(Slice wanted) const {
    return (kind == Kind::kWord || kind == Kind::kSymbol) && text == wanted;
  }
};

// The last token is always kEnd.
absl::Status Tokenize(Slice query, std::vector<Token>* tokens);

// Returns an error such as "PROBLEM at character 13: scan user:* >wehre< city;
// REMEDY". Unprintable characters become "?".
absl::Status InputError(Slice query, const Token& token, Slice problem,
                        Slice remedy);

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_TOKENS_H_
