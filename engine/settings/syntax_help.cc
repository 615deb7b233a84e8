// Help for syntax errors. The parser only says what it found; this file tells
// the user what to write instead.
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/settings/parse_toml.h"

namespace wringer::settings {
namespace {

bool IsDigit(char c) {
  return absl::ascii_isdigit(static_cast<unsigned char>(c));
}
bool IsLetter(char c) {
  return absl::ascii_isalpha(static_cast<unsigned char>(c));
}

// The byte at which the n-th character (from 1) of a line begins.
std::size_t ByteOffsetOfColumn(Slice line, std::uint32_t column) {
  std::uint32_t seen = 0;
  for (std::size_t i = 0; i < line.size(); ++i) {
    seen += IsUtf8Continuation(line[i]) ? 0u : 1u;
    if (seen == column) return i;
  }
  return line.size();
}

std::uint32_t CountUtf8Chars(Slice text) {
  std::uint32_t n = 0;
  for (char c : text) {
    n += IsUtf8Continuation(c) ? 0u : 1u;
  }
  return n;
}

// The unquoted word around a byte: up to white space or punctuation.
struct Token {
  std::size_t begin = 0;
  Slice text;
};
Token TokenAt(Slice line, std::size_t at) {
  constexpr Slice kEnds = " \t,=[]{}#\"'";
  std::size_t begin = std::min(at, line.size());
  while (begin > 0 && kEnds.find(line[begin - 1]) == Slice::npos) {
    --begin;
  }
  std::size_t end = begin;
  while (end < line.size() && kEnds.find(line[end]) == Slice::npos) {
    ++end;
  }
  return {begin, line.substr(begin, end - begin)};
}

bool IsQuantity(Slice token) {
  absl::ConsumePrefix(&token, "-");
  return token.size() > 1 && IsDigit(token.front()) &&
         (IsLetter(token.back()) || token.back() == '%' ||
          token.find("..") != Slice::npos);
}

std::string BareWordHelp(Slice word) {
  const std::string lower = absl::AsciiStrToLower(word);
  if (lower == "true" || lower == "yes" || lower == "on" || lower == "false" ||
      lower == "no" || lower == "off") {
    return "write booleans as true or false";
  }
  return absl::StrCat("strings must be quoted: \"", word, "\"");
}

// The first line before line `before` that defines `name`; 0 if there is none.
std::uint32_t FirstDefinitionLine(Slice text, Slice name,
                                  std::uint32_t before) {
  std::uint32_t line = 0;
  for (Slice at : absl::StrSplit(text, '\n')) {
    if (++line >= before) break;
    at = absl::StripLeadingAsciiWhitespace(at);
    const bool header = absl::ConsumePrefix(&at, "[");
    if (absl::ConsumePrefix(&at, name)) {
      at = absl::StripLeadingAsciiWhitespace(at);
      if (absl::StartsWith(at, header ? "]" : "=") ||
          absl::StartsWith(at, ".")) {
        return line;
      }
    }
  }
  return 0;
}

std::string DuplicateHelp(Slice text, const SyntaxError& error) {
  const std::vector<std::string> parts = absl::StrSplit(error.message, '\'');
  const Slice name = parts.size() > 1 ? Slice(parts[1]) : Slice();
  const std::uint32_t first = FirstDefinitionLine(text, name, error.span.line);
  const std::string where =
      first > 0 ? absl::StrCat("`", name, "` was first defined on line ", first)
                : absl::StrCat("`", name, "` is already defined");
  return absl::StrCat(where, absl::StrContains(error.message, "table")
                                 ? "; put all its keys under one [header]"
                                 : "; remove the duplicate");
}

struct SyntaxHint {
  Slice says;  // part of the parser's message
  Slice help;
};

constexpr SyntaxHint kSyntaxHints[] = {
    {"inline table: expected key or closing",
     "an inline table { ... } must fit on one line; use a [header] for a long "
     "table"},
    {"dangling comma", "remove the comma before the closing }"},
    {"array: expected comma",
     "put a comma between the elements, and a ] after the last"},
    {"unescaped control characters",
     "close the string on the same line, or use \"\"\" for a multi-line "
     "string"},
    {"encountered end-of-file", "look for an unclosed quote, [ or {"},
    {"expected '='", "write key = value, or a table header in [brackets]"},
    {"expected value", "a value is missing: key = \"value\""},
    {"not representable in 64 bits",
     "the max integer is 2^63-1; write larger seeds as strings: "
     "\"0xffffffffffffffff\""},
    {"unknown escape",
     "write \\\\ for a backslash, or use single quotes, which disable escapes"},
    {"utf-8", "save the file as UTF-8"},
    {"expected ']'", "close the header with ]"},
    {"expected a comment or whitespace",
     "write one key per line, and quote text that has spaces or dashes"},
    {"expected keys, tables", "begin the line with a key, a [header] or a #"},
    {"leading zeroes", "remove the leading zeros, or quote the value"},
    {"control characters other than TAB",
     "remove the control character from the line"},
};

}  // namespace

void ExplainSyntax(Slice text, SyntaxError* error) {
  const Slice line = LineOf(text, error->span.line);
  const std::size_t at = ByteOffsetOfColumn(line, error->span.column);
  if (absl::StrContains(error->message, "cannot redefine")) {
    error->help = DuplicateHelp(text, *error);
    return;
  }
  const Token token = TokenAt(line, at);
  const bool number = absl::StrContains(error->message, "integer") ||
                      absl::StrContains(error->message, "floating-point") ||
                      absl::StrContains(error->message, "date") ||
                      absl::StrContains(error->message, "time");
  const bool word = absl::StrContains(error->message, "value type") ||
                    absl::StrContains(error->message, "parsing boolean") ||
                    absl::StrContains(error->message, "expected 'nan'") ||
                    absl::StrContains(error->message, "expected 'inf'");
  if (number && IsQuantity(token.text)) {
    error->help =
        absl::StrCat("durations, sizes and percentages must be quoted: \"",
                     token.text, "\"");
  } else if (word && !token.text.empty() && IsLetter(token.text[0])) {
    error->help = BareWordHelp(token.text);
  }
  if (!error->help.empty()) {
    error->span.column = CountUtf8Chars(line.substr(0, token.begin)) + 1;
    error->span.length = CountUtf8Chars(token.text);
    return;
  }
  const std::string lower = absl::AsciiStrToLower(error->message);
  for (const SyntaxHint& remedy : kSyntaxHints) {
    if (absl::StrContains(lower, absl::AsciiStrToLower(remedy.says))) {
      error->help = std::string(remedy.help);
      return;
    }
  }
  error->help = "the file must be valid TOML 1.0; see toml.io";
}

}  // namespace wringer::settings
