#include "reports/history/edn_reader.h"

#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr int kMaxEdnDepth = 100;
// The limit for one event. The tree takes some 80 bytes for each value.
constexpr std::size_t kMaxEdnValues = 1'000'000;

// Kinds of characters. A table gives the kind for each byte of a file.
enum CharClass : std::uint8_t { kPlainChar, kSpaceChar, kDelimiterChar };

constexpr std::array<CharClass, 256> MakeClasses() {
  std::array<CharClass, 256> classes{};
  for (const char c : {' ', '\t', '\n', '\v', '\f', '\r', ','}) {
    classes[static_cast<unsigned char>(c)] = kSpaceChar;
  }
  for (const char c : {'(', ')', '[', ']', '{', '}', '"', ';'}) {
    classes[static_cast<unsigned char>(c)] = kDelimiterChar;
  }
  return classes;
}
constexpr std::array<CharClass, 256> kClasses = MakeClasses();

CharClass ClassOf(char c) { return kClasses[static_cast<unsigned char>(c)]; }
bool IsSpace(char c) { return ClassOf(c) == kSpaceChar; }
bool EndsToken(char c) { return ClassOf(c) != kPlainChar; }

bool IsDigit(char c) {
  return absl::ascii_isdigit(static_cast<unsigned char>(c));
}

}  // namespace

class EdnStream::Parser {
 public:
  Parser(Slice text, EdnDialect dialect)
      : text_(text), json_(dialect == EdnDialect::kJson) {}

  // The next top-level form. False at the end, and if it is malformed.
  bool NextForm(Edn* out) {
    values_ = 0;
    return SkipBlank(0) && !AtEnd() && ParseForm(out, 0);
  }

  // Enters the one vector or list that holds all events, if there is one.
  void EnterList() {
    if (!SkipBlank(0)) return;
    const std::size_t start = at_;
    const std::uint32_t line = line_;
    if (Peek() == '#' && Peek(1) != '{') {  // a tag before the list
      while (!AtEnd() && !EndsToken(Peek())) ++at_;
      if (!SkipBlank(0)) return;
    }
    if (Peek() == '[' || (Peek() == '(' && !json_)) {
      close_ = Peek() == '[' ? ']' : ')';
      opened_ = line_;
      Next();
      return;
    }
    at_ = start;
    line_ = line;
  }

  // Reads the next event: a top-level form, or the next item of the list.
  bool NextEvent(Edn* out) {
    if (close_ == 0) return NextForm(out);
    values_ = 0;
    if (!SkipBlank(0)) return false;
    if (AtEnd()) return FailUnclosed(close_, opened_);
    if (Peek() == close_) {
      Next();
      close_ = 0;
      if (SkipBlank(0) && !AtEnd())
        Fail("unexpected text after the list of events");
      return false;
    }
    if (json_ && !first_ && !SkipSeparator(',')) return false;
    first_ = false;
    return ParseForm(out, 0);
  }

  std::size_t position() const { return at_; }

  absl::Status status() const {
    if (problem_.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("line ", line_, ": ", problem_));
  }

 private:
  bool Fail(Slice problem) {
    if (problem_.empty()) problem_ = std::string(problem);
    return false;
  }

  bool AtEnd() const { return at_ >= text_.size(); }
  char Peek(std::size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
  }

  char Next() {
    const char c = text_[at_++];
    if (c == '\n') ++line_;
    return c;
  }

  bool FailUnclosed(char close, std::uint32_t opened) {
    return Fail(absl::StrCat("missing '", Slice(&close, 1),
                             "' for the form that starts at line ", opened));
  }

  // Skips the separator (',' or ':') that JSON has between two values.
  bool SkipSeparator(char sign) {
    if (!SkipBlank(0)) return false;
    if (Peek() != sign) {
      return Fail(absl::StrCat("expected '", Slice(&sign, 1), "'"));
    }
    Next();
    return SkipBlank(0);
  }

  // Skips blanks, comments and discarded forms.
  bool SkipBlank(int depth) {
    if (depth > kMaxEdnDepth) return Fail("nested too deeply");
    while (!AtEnd()) {
      if (IsSpace(Peek()) && !(json_ && Peek() == ',')) {
        Next();
      } else if (!json_ && Peek() == ';') {
        while (!AtEnd() && Peek() != '\n') ++at_;
      } else if (!json_ && Peek() == '#' && Peek(1) == '_') {
        at_ += 2;
        Edn ignored;
        if (!SkipBlank(depth + 1) || !ParseForm(&ignored, depth + 1))
          return false;
      } else {
        return true;
      }
    }
    return true;
  }

  bool ParseForm(Edn* out, int depth) {
    if (depth > kMaxEdnDepth) return Fail("nested too deeply");
    if (AtEnd()) return Fail("unexpected end of input");
    if (++values_ > kMaxEdnValues) {
      return Fail("event has more than a million values");
    }
    out->line = line_;
    out->text.clear();
    const char first = Peek();
    if (json_ && Slice("(#;\\:").find(first) != Slice::npos) {
      return Fail("expected a JSON value");
    }
    switch (first) {
      case '(':
        return ParseSequence(Edn::Type::kList, ')', out, depth);
      case '[':
        return ParseSequence(Edn::Type::kVector, ']', out, depth);
      case '{':
        return ParseMap(out, depth);
      case '"':
        return ParseString(out);
      case '#':
        return ParseDispatch(out, depth);
      case ')':
      case ']':
      case '}':
        return Fail(absl::StrCat("unexpected '", Slice(&text_[at_], 1), "'"));
      default:
        return ParseToken(out);
    }
  }

  // Reuses the items of the previous event, to save allocations.
  bool ParseSequence(Edn::Type type, char close, Edn* out, int depth) {
    out->type = type;
    const std::uint32_t opened = line_;
    std::size_t count = 0;
    Next();
    while (SkipBlank(depth)) {
      if (AtEnd()) return FailUnclosed(close, opened);
      if (Peek() == close) {
        Next();
        out->items.resize(count);
        return true;
      }
      const bool value = type == Edn::Type::kMap && count % 2 == 1;
      if (json_ && count > 0 && !SkipSeparator(value ? ':' : ',')) return false;
      if (count == out->items.size()) out->items.emplace_back();
      if (!ParseForm(&out->items[count], depth + 1)) return false;
      ++count;
    }
    return false;
  }

  bool ParseMap(Edn* out, int depth) {
    if (!ParseSequence(Edn::Type::kMap, '}', out, depth)) return false;
    if (out->items.size() % 2 != 0) return Fail("map key has no value");
    for (std::size_t i = 0; json_ && i < out->items.size(); i += 2) {
      if (out->items[i].type != Edn::Type::kString) {
        return Fail("JSON object keys must be strings");
      }
      out->items[i].type = Edn::Type::kKeyword;
    }
    return true;
  }

  bool ParseDispatch(Edn* out, int depth) {
    Next();
    if (Peek() == '{') return ParseSequence(Edn::Type::kSet, '}', out, depth);
    if (Peek() == '"') return ParseString(out, /*regex=*/true);
    if (Peek() == '#' || Peek() == '\'') {  // ##NaN, ##Inf, #'name
      Next();
      return ParseToken(out);
    }
    Edn tag;
    if (AtEnd() || EndsToken(Peek())) return Fail("'#' without a tag");
    if (!ParseToken(&tag) || !SkipBlank(depth)) return false;
    return ParseForm(out, depth + 1);
  }

  // A regular expression keeps its escapes.
  bool ParseString(Edn* out, bool regex = false) {
    out->type = Edn::Type::kString;
    out->items.clear();
    Next();
    while (!AtEnd()) {
      const char c = Next();
      if (c == '"') return true;
      if (c != '\\') {
        out->text.push_back(c);
        continue;
      }
      if (AtEnd()) break;
      const char escaped = Next();
      constexpr Slice kFrom = "ntrbf\"\\";
      constexpr Slice kTo = "\n\t\r\b\f\"\\";
      if (regex) {
        out->text += {c, escaped};
      } else if (const auto i = kFrom.find(escaped); i != Slice::npos) {
        out->text.push_back(kTo[i]);
      } else if (json_ && escaped == '/') {
        out->text.push_back('/');
      } else if (escaped != 'u' || !ParseUnicodeEscape(&out->text)) {
        return Fail("invalid escape sequence");
      }
    }
    return Fail("unterminated string");
  }

  bool Hex(std::uint32_t* code) {
    *code = 0;
    for (int i = 0; i < 4; ++i, ++at_) {
      const auto c = static_cast<unsigned char>(Peek());
      if (!absl::ascii_isxdigit(c)) return false;
      const int digit = c <= '9' ? c - '0' : absl::ascii_tolower(c) - 'a' + 10;
      *code = (*code << 4) | static_cast<std::uint32_t>(digit);
    }
    return true;
  }

  // Parses the digits after "\u". A character beyond U+FFFF takes two escapes.
  bool ParseUnicodeEscape(std::string* out) {
    std::uint32_t code = 0;
    if (!Hex(&code)) return false;
    if (code >= 0xd800 && code < 0xdc00) {
      std::uint32_t low = 0;
      if (Peek() != '\\' || Peek(1) != 'u') return false;
      at_ += 2;
      if (!Hex(&low) || low < 0xdc00 || low >= 0xe000) return false;
      code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
    } else if (code >= 0xdc00 && code < 0xe000) {
      return false;
    }
    AppendUtf8(code, out);
    return true;
  }

  bool ParseToken(Edn* out) {
    out->items.clear();
    const std::size_t start = at_;
    if (Peek() == '\\') at_ += 2;  // the character after \ may be a delimiter
    while (!AtEnd() && !EndsToken(Peek())) ++at_;
    if (at_ > text_.size()) at_ = text_.size();
    const Slice token = text_.substr(start, at_ - start);
    if (token.empty()) return Fail("expected a value");
    return Classify(token, out);
  }

  bool Classify(Slice token, Edn* out) {
    out->text.assign(token.data(), token.size());
    const bool signed_number = (token[0] == '-' || token[0] == '+') &&
                               token.size() > 1 && IsDigit(token[1]);
    if (IsDigit(token[0]) || signed_number) return ParseNumber(token, out);
    if (token[0] == ':') {
      out->type = Edn::Type::kKeyword;
      out->text.erase(0, 1);
      return !out->text.empty() || Fail("empty keyword");
    }
    if (token[0] == '\\') {
      out->type = Edn::Type::kChar;
      return true;
    }
    if (token == (json_ ? "null" : "nil")) {
      out->type = Edn::Type::kNil;
    } else if (token == "true" || token == "false") {
      out->type = Edn::Type::kBool;
    } else if (json_) {
      return Fail(absl::StrCat("invalid token \"", token, "\""));
    } else {
      out->type = Edn::Type::kSymbol;
    }
    return true;
  }

  bool ParseNumber(Slice token, Edn* out) {
    const Slice digits = absl::StripSuffix(token, json_ ? ".0" : "N");
    const bool hex = !json_ && absl::StartsWith(digits, "0x");
    if (hex ? absl::SimpleHexAtoi(digits, &out->integer)
            : absl::SimpleAtoi(digits, &out->integer)) {
      out->type = Edn::Type::kInteger;
      return true;
    }
    for (const char c : token) {
      if (!IsDigit(c) && Slice("+-.eENM/").find(c) == Slice::npos) {
        return Fail(absl::StrCat("invalid number \"", token, "\""));
      }
    }
    out->type = Edn::Type::kNumber;
    if (json_) MakeIntegerIfWhole(out);
    return true;
  }

  Slice text_;
  const bool json_;
  std::size_t at_ = 0;
  std::uint32_t line_ = 1;
  std::size_t values_ = 0;  // values in the current event or form
  char close_ = 0;          // closing bracket of the event list; 0: none
  std::uint32_t opened_ = 0;
  bool first_ = true;
  std::string problem_;
};

namespace {

// Sets and maps have no order, so their members are sorted. Shorter texts come
// first, so that 9 comes before 10.
std::string JoinItems(const Edn& value, Slice open, Slice close) {
  const std::size_t step = value.type == Edn::Type::kMap ? 2 : 1;
  std::vector<std::pair<std::size_t, std::string>> members;
  for (std::size_t i = 0; i + step <= value.items.size(); i += step) {
    std::string text = EdnText(value.items[i]);
    const std::size_t size = text.size();
    if (step == 2) absl::StrAppend(&text, " ", EdnText(value.items[i + 1]));
    members.emplace_back(size, std::move(text));
  }
  if (!value.IsSequence()) absl::c_sort(members);
  std::string text(open);
  for (std::size_t i = 0; i < members.size(); ++i) {
    absl::StrAppend(&text, i == 0 ? "" : " ", members[i].second);
  }
  absl::StrAppend(&text, close);
  return text;
}

// Normalizes a number, so that equal numbers have equal texts: removes the
// suffix N of a big integer, and turns 1.50 and 15e-1 into 1.5.
std::string NumberText(Slice text) {
  text = absl::StripSuffix(absl::StripPrefix(text, "+"), "N");
  double number = 0;
  // Do not convert a number with more than 15 digits: a double may round it,
  // and so make different values equal.
  const bool fits = absl::c_count_if(text.substr(0, text.find_first_of("eE")),
                                     absl::ascii_isdigit) <= 15;
  if (!fits || text.find_first_of(".eE") == Slice::npos ||
      !absl::SimpleAtod(text, &number)) {
    return std::string(text);
  }
  char digits[32];
  const std::string shortest(
      digits, std::to_chars(digits, std::end(digits), number).ptr);
  const bool whole = shortest.find_first_of(".e") == std::string::npos;
  return whole ? shortest + ".0" : shortest;
}

}  // namespace

const Edn* Edn::Find(Slice name) const {
  if (type != Type::kMap) return nullptr;
  for (std::size_t i = 0; i + 1 < items.size(); i += 2) {
    if (items[i].IsKeyword(name)) return &items[i + 1];
  }
  return nullptr;
}

EdnStream::EdnStream(Slice text, EdnDialect dialect)
    : parser_(std::make_unique<Parser>(text, dialect)) {
  parser_->EnterList();
}
EdnStream::~EdnStream() = default;

bool EdnStream::Next(Edn* out) {
  return status().ok() && parser_->NextEvent(out);
}
absl::Status EdnStream::status() const { return parser_->status(); }

absl::StatusOr<std::vector<Edn>> ParseEdn(Slice text) {
  EdnStream::Parser parser(text, EdnDialect::kEdn);
  std::vector<Edn> forms;
  Edn form;
  while (parser.NextForm(&form)) forms.push_back(std::move(form));
  if (!parser.status().ok()) return parser.status();
  return forms;
}

Slice FirstEdnForm(Slice text) {
  EdnStream::Parser parser(text, EdnDialect::kEdn);
  Edn form;
  return text.substr(0, parser.NextForm(&form) ? parser.position() : 0);
}

std::string EdnText(const Edn& value) {
  switch (value.type) {
    case Edn::Type::kNil:
      return "nil";
    case Edn::Type::kInteger:
      return absl::StrCat(value.integer);
    case Edn::Type::kNumber:
      return NumberText(value.text);
    case Edn::Type::kString:
      return absl::StrCat(
          "\"",
          absl::StrReplaceAll(value.text, {{"\\", "\\\\"}, {"\"", "\\\""}}),
          "\"");
    case Edn::Type::kKeyword:
      return absl::StrCat(":", value.text);
    case Edn::Type::kList:  // equal to the vector of the same items
    case Edn::Type::kVector:
      return JoinItems(value, "[", "]");
    case Edn::Type::kSet:
      return JoinItems(value, "#{", "}");
    case Edn::Type::kMap:
      return JoinItems(value, "{", "}");
    default:
      return value.text;
  }
}

void MakeIntegerIfWhole(Edn* number) {
  constexpr std::size_t kExactChars = 16;  // a double may round a longer text
  double real = 0;
  if (number->type != Edn::Type::kNumber || number->text.size() > kExactChars ||
      !absl::SimpleAtod(number->text, &real) || std::abs(real) >= 1e15 ||
      real != std::trunc(real)) {
    return;
  }
  number->type = Edn::Type::kInteger;
  number->integer = static_cast<std::int64_t>(real);
  number->text = absl::StrCat(number->integer);
}

}  // namespace wringer::reports
