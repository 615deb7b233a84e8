// The parser for index commands: create index, drop index, indexes.
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/query/index.h"
#include "engine/query/keywords.h"
#include "engine/query/tokens.h"

namespace wringer::query {
namespace {

constexpr Slice kCreateExample = "create index by_city on user:* field city";

class IndexCommandParser {
 public:
  explicit IndexCommandParser(Slice text) : text_(text) {}

  absl::StatusOr<IndexCommand> Run() {
    WR_RETURN_IF_ERROR(Tokenize(text_, &tokens_));
    IndexCommand command;
    if (TakeIf("indexes")) {
      command.kind = IndexCommand::Kind::kList;
    } else if (TakeIf("drop")) {
      command.kind = IndexCommand::Kind::kDrop;
      WR_RETURN_IF_ERROR(Expect("index", "drop index by_city"));
      WR_RETURN_IF_ERROR(ReadName(&command.spec.name, "an index name"));
    } else {
      command.kind = IndexCommand::Kind::kCreate;
      WR_RETURN_IF_ERROR(Expect("create", kCreateExample));
      WR_RETURN_IF_ERROR(Expect("index", kCreateExample));
      WR_RETURN_IF_ERROR(ReadName(&command.spec.name, "an index name"));
      WR_RETURN_IF_ERROR(Expect("on", kCreateExample));
      if (!CurrentToken().Is("*")) {
        WR_RETURN_IF_ERROR(ReadName(&command.spec.prefix, "a key prefix"));
      }
      WR_RETURN_IF_ERROR(Expect("*", kCreateExample));
      WR_RETURN_IF_ERROR(Expect("field", kCreateExample));
      WR_RETURN_IF_ERROR(ReadName(&command.spec.field, "a field name"));
    }
    if (CurrentToken().kind == Token::Kind::kEnd) return command;
    return InputError(text_, CurrentToken(), "unexpected trailing input",
                      "remove it");
  }

 private:
  const Token& CurrentToken() const { return tokens_[token_index_]; }
  bool TakeIf(Slice word) {
    if (!CurrentToken().Is(word)) return false;
    ++token_index_;
    return true;
  }
  absl::Status Expect(Slice word, Slice example) {
    if (TakeIf(word)) return absl::OkStatus();
    return InputError(text_, CurrentToken(),
                      absl::StrCat("expected \"", word, "\""),
                      absl::StrCat("example: ", example));
  }
  absl::Status ReadName(std::string* name, Slice what) {
    const Token& token = CurrentToken();
    const bool valid = (token.kind == Token::Kind::kWord ||
                        token.kind == Token::Kind::kText) &&
                       !token.text.empty() &&
                       token.text.size() <= kMaxIndexNameBytes;
    if (!valid) {
      return InputError(text_, token, absl::StrCat("expected ", what),
                        absl::StrCat("example: ", kCreateExample));
    }
    *name = token.text;
    ++token_index_;
    return absl::OkStatus();
  }

  const Slice text_;
  std::vector<Token> tokens_;
  std::size_t token_index_ = 0;
};

}  // namespace

bool IsIndexCommand(Slice text) {
  const Slice rest = absl::StripLeadingAsciiWhitespace(text);
  const Slice word = rest.substr(0, rest.find_first_of(" \t\r\n"));
  return word == "create" || word == "drop" || word == "indexes";
}

absl::StatusOr<IndexCommand> ParseIndexCommand(Slice text) {
  return IndexCommandParser(text).Run();
}

std::string CreateCommandText(const IndexSpec& spec) {
  return absl::StrCat("create index ", QuoteIfNeeded(spec.name), " on ",
                      spec.prefix.empty() ? "" : QuoteIfNeeded(spec.prefix),
                      "* field ", QuoteIfNeeded(spec.field));
}

}  // namespace wringer::query
