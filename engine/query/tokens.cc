#include "engine/query/tokens.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/query/keywords.h"

namespace wringer::query {
namespace {

// How many characters of the query an error message shows before and after the
// mistake.
constexpr std::size_t kErrorContextChars = 40;

constexpr Slice kSymbols[] = {"!=", "<=", ">=", "=", "<", ">",
                              "*",  "(",  ")",  "[", "]", ","};

std::string Printable(Slice text) {
  std::string shown(text);
  for (char& c : shown) {
    if (!absl::ascii_isprint(static_cast<unsigned char>(c))) c = '?';
  }
  return shown;
}

// Reads the quoted text at `token->at`. Returns false if it has no closing
// quote.
bool ReadQuoted(Slice query, Token* token) {
  std::size_t i = token->offset + 1;
  while (i < query.size()) {
    if (query[i] == '\'') {
      if (i + 1 == query.size() || query[i + 1] != '\'') {
        token->size = i + 1 - token->offset;
        return true;
      }
      ++i;  // two quotes mean one quote in the text
    }
    token->text += query[i++];
  }
  token->size = query.size() - token->offset;
  return false;
}

}  // namespace

absl::Status InputError(Slice query, const Token& token, Slice problem,
                        Slice remedy) {
  const std::size_t from =
      token.offset - std::min(token.offset, kErrorContextChars);
  const std::size_t behind = token.offset + token.size;
  const std::string place =
      token.kind == Token::Kind::kEnd
          ? "at end of input"
          : absl::StrCat("at character ", token.offset + 1);
  return absl::InvalidArgumentError(absl::StrCat(
      Printable(problem), " ", place, ": ", from > 0 ? "..." : "",
      Printable(query.substr(from, token.offset - from)), ">",
      Printable(
          query.substr(token.offset, std::min(token.size, kErrorContextChars))),
      "<", Printable(query.substr(behind, kErrorContextChars)),
      query.size() > behind + kErrorContextChars ? "..." : "", "; ",
      Printable(remedy)));
}

absl::Status Tokenize(Slice query, std::vector<Token>* tokens) {
  std::size_t i = 0;
  while (true) {
    while (i < query.size() &&
           absl::ascii_isspace(static_cast<unsigned char>(query[i]))) {
      ++i;
    }
    Token token{.kind = Token::Kind::kEnd, .offset = i};
    if (i == query.size()) {
      tokens->push_back(std::move(token));
      return absl::OkStatus();
    }
    if (query[i] == '\'') {
      token.kind = Token::Kind::kText;
      if (!ReadQuoted(query, &token)) {
        return InputError(query, token, "unterminated string",
                          "close it with ', and escape quotes as ''");
      }
    } else if (IsWordChar(query[i])) {
      token.kind = Token::Kind::kWord;
      while (i + token.size < query.size() &&
             IsWordChar(query[i + token.size])) {
        ++token.size;
      }
      token.text = std::string(query.substr(i, token.size));
    } else {
      const auto* const sign =
          std::find_if(std::begin(kSymbols), std::end(kSymbols),
                       [&](Slice s) { return query.substr(i, s.size()) == s; });
      token.kind = Token::Kind::kSymbol;
      if (sign == std::end(kSymbols)) {
        token.size = 1;
        return InputError(
            query, token, "unexpected character",
            "quote keys and strings that contain special characters: "
            "'a b'");
      }
      token.size = sign->size();
      token.text = std::string(*sign);
    }
    i += token.size;
    tokens->push_back(std::move(token));
  }
}

}  // namespace wringer::query
