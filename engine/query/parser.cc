#include "engine/query/parser.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/base/status_macros.h"
#include "engine/base/suggest.h"
#include "engine/query/keywords.h"
#include "engine/query/number.h"
#include "engine/query/tokens.h"

namespace wringer::query {
namespace {

using Kind = Condition::Kind;

constexpr std::size_t kMaxQueryBytes = 64 << 10;
constexpr int kMaxNestingDepth = 32;
constexpr Nanos kMaxTimeLimit = 3600 * kSecond;

constexpr std::pair<Slice, Kind> kComparisons[] = {
    {"=", Kind::kEqual},          {"!=", Kind::kNotEqual},
    {"<", Kind::kLess},           {"<=", Kind::kLessOrEqual},
    {">", Kind::kGreater},        {">=", Kind::kGreaterOrEqual},
    {"starts", Kind::kStartsWith}};

constexpr std::pair<Slice, wire::ReadLevelKind> kLevels[] = {
    {"local", wire::ReadLevelKind::kLocal},
    {"session", wire::ReadLevelKind::kSession},
    {"leader", wire::ReadLevelKind::kLeader},
    {"lease", wire::ReadLevelKind::kLease},
    {"strong", wire::ReadLevelKind::kStrong}};

constexpr std::pair<Slice, Nanos> kUnits[] = {{"ns", 1},
                                              {"us", kMicrosecond},
                                              {"ms", kMillisecond},
                                              {"s", kSecond},
                                              {"min", 60 * kSecond}};

// After a syntax error, CurrentToken() always returns the end token, so that
// all loops stop. Only the first error is reported.
class Parser {
 public:
  explicit Parser(Slice text) : text_(text) {}

  absl::StatusOr<Query> Run() {
    WR_RETURN_IF_ERROR(Tokenize(text_, &tokens_));
    query_.explain = TakeIf("explain");
    ReadVerb();
    ReadRange();
    while (CurrentToken().kind != Token::Kind::kEnd) ReadClause();
    if (!error_.ok()) return error_;
    return std::move(query_);
  }

 private:
  const Token& CurrentToken() const {
    return error_.ok() ? tokens_[token_index_] : tokens_.back();
  }
  Token Take() {
    const Token& token = CurrentToken();
    if (token.kind != Token::Kind::kEnd) ++token_index_;
    return token;
  }
  bool TakeIf(Slice wanted) {
    if (!CurrentToken().Is(wanted)) return false;
    ++token_index_;
    return true;
  }
  void Fail(const Token& token, Slice problem, Slice remedy) {
    if (error_.ok()) error_ = InputError(text_, token, problem, remedy);
  }
  void FailUnknown(const Token& token, const std::vector<Slice>& known,
                   Slice otherwise) {
    Fail(token,
         token.kind == Token::Kind::kEnd
             ? std::string("expected a keyword")
             : absl::StrCat("unknown keyword \"", token.text, "\""),
         DidYouMean(token.text, known, otherwise));
  }
  void Expect(Slice sign, Slice where) {
    if (TakeIf(sign)) return;
    Fail(CurrentToken(), absl::StrCat("expected \"", sign, "\""), where);
  }

  void ReadVerb() {
    const Token verb = Take();
    const auto known = std::find_if(kVerbs.begin(), kVerbs.end(),
                                    [&](Slice name) { return verb.Is(name); });
    if (known == kVerbs.end()) {
      return FailUnknown(
          verb, {kVerbs.begin(), kVerbs.end()},
          "a query must begin with scan, count, sum, min or max");
    }
    query_.select.verb = Verb(known - kVerbs.begin());
    if (query_.select.verb >= Verb::kSum) query_.select.operand = ReadOperand();
  }

  static bool IsName(const Token& token) {
    return token.kind == Token::Kind::kWord || token.kind == Token::Kind::kText;
  }

  void ReadRange() {
    constexpr Slice kRemedy =
        "use * for all keys, user:* for a prefix, or [from, to)";
    if (TakeIf("*")) return;
    if (TakeIf("[")) return ReadBounds();
    const Token first = Take();
    if (!IsName(first)) return Fail(first, "expected a key range", kRemedy);
    if (!TakeIf("*")) {
      return Fail(first,
                  absl::StrCat("\"", first.text, "\" is not a key range"),
                  kRemedy);
    }
    query_.keys = shard::RangeOfPrefix(first.text);
  }

  void ReadBounds() {
    constexpr Slice kRemedy =
        "a range has the form [from, to), and excludes \"to\"";
    const Token& opening = tokens_[token_index_ - 1];
    if (IsName(CurrentToken())) query_.keys.begin = Take().text;
    Expect(",", kRemedy);
    if (IsName(CurrentToken())) query_.keys.end = Take().text;
    Expect(")", kRemedy);
    const shard::KeyRange& keys = query_.keys;
    if (!keys.end.empty() && keys.begin >= keys.end) {
      Fail(opening, "empty key range", "put the lower key first");
    }
  }

  // ---- clauses ----

  void ReadClause() {
    struct Clause {
      Slice word;
      void (Parser::*read)();
      int needs;  // 0: any verb, 1: only scan, 2: only the other verbs
    };
    static constexpr Clause kClauses[] = {
        {"where", &Parser::ReadWhere, 0},
        {"fields", &Parser::ReadFields, 1},
        {"by", &Parser::ReadBy, 2},
        {"desc", &Parser::ReadDesc, 1},
        {"limit", &Parser::ReadLimit, 1},
        {"after", &Parser::ReadAfter, 1},
        {"at", &Parser::ReadLevel, 0},
        {"within", &Parser::ReadWithin, 0},
        {"snapshot", &Parser::ReadSnapshot, 0}};
    const Token word = Take();
    for (std::size_t i = 0; i < std::size(kClauses); ++i) {
      const Clause& clause = kClauses[i];
      if (!word.Is(clause.word)) continue;
      if (std::exchange(seen_[i], true)) {
        return Fail(word,
                    absl::StrCat("duplicate clause \"", clause.word, "\""),
                    "use each clause only once");
      }
      const bool scans = query_.select.verb == Verb::kScan;
      if (clause.needs != 0 && scans != (clause.needs == 1)) {
        return Fail(word,
                    absl::StrCat("\"", clause.word, "\" requires ",
                                 scans ? "count, sum, min or max" : "scan"),
                    "remove it, or use another query type");
      }
      return (this->*clause.read)();
    }
    std::vector<Slice> words;
    for (const Clause& clause : kClauses) words.push_back(clause.word);
    FailUnknown(word, words,
                "valid clauses are where, fields, by, desc, limit, "
                "after, at, within and snapshot");
  }

  void ReadWhere() { query_.select.where = ReadAny(0); }

  void ReadFields() {
    do {
      const Token field = Take();
      if (!IsName(field)) {
        return Fail(field, "expected a field", "example: fields age, city");
      }
      query_.select.fields.push_back(field.text);
    } while (TakeIf(","));
  }

  void ReadBy() { query_.select.group_by = ReadOperand(); }
  void ReadDesc() { query_.select.descending = true; }

  void ReadLimit() {
    const Token limit = Take();
    const std::optional<std::int64_t> number = ParseInteger(limit.text);
    if (limit.kind != Token::Kind::kWord || !number || *number < 1 ||
        *number > kMaxRows) {
      return Fail(limit, "the limit must be a number from 1 to 10000",
                  "for more rows, continue with: after 'last key'");
    }
    query_.select.limit = std::uint32_t(*number);
  }

  void ReadAfter() {
    const Token key = Take();
    if (!IsName(key)) return Fail(key, "expected a key", "example: after 'k7'");
    query_.after = key.text;
  }

  void ReadSnapshot() { query_.snapshot = true; }

  void ReadLevel() {
    const Token word = Take();
    if (word.Is("bounded")) {
      Expect("(", "example: at bounded(100ms)");
      query_.level = {wire::ReadLevelKind::kBounded, ReadDuration()};
      return Expect(")", "example: at bounded(100ms)");
    }
    for (const auto& [name, kind] : kLevels) {
      if (word.Is(name)) query_.level = {kind, 0};
    }
    if (query_.level) return;
    FailUnknown(word,
                {"local", "session", "bounded", "leader", "lease", "strong"},
                "levels are local, session, bounded(100ms), leader, lease and "
                "strong");
  }

  void ReadWithin() { query_.time_limit = ReadDuration(); }

  Nanos ReadDuration() {
    const Token word = Take();
    const std::size_t digits =
        std::min(word.text.find_first_not_of("0123456789"), word.text.size());
    const std::optional<std::int64_t> number =
        ParseInteger(Slice(word.text).substr(0, digits));
    for (const auto& [unit, length] : kUnits) {
      if (!number || Slice(word.text).substr(digits) != unit) continue;
      if (*number < 1 || *number > kMaxTimeLimit / length) break;
      return *number * length;
    }
    Fail(word, "expected a duration of at most one hour",
         "example: 200ms, 5s or 2min");
    return 0;
  }

  // ---- conditions ----

  Operand ReadOperand() {
    const Token token = Take();
    if (token.Is("key")) return {.kind = Operand::Kind::kKey};
    if (token.Is("value")) return {.kind = Operand::Kind::kValue};
    if (!IsName(token)) {
      Fail(token, "expected a field", "use a field name, key or value");
    }
    return {.kind = Operand::Kind::kField, .field = token.text};
  }

  // Reads conditions that are joined by `word` ("or" or "and"). If there is
  // only one, returns it directly.
  template <typename ReadPart>
  Condition ReadParts(Kind kind, Slice word, ReadPart read) {
    Condition all{.kind = kind};
    do {
      all.parts.push_back(read());
    } while (TakeIf(word));
    if (all.parts.size() > 1) return all;
    Condition only = std::move(all.parts.front());
    return only;
  }

  Condition ReadAny(int depth) {
    return ReadParts(Kind::kOr, "or", [this, depth] {
      return ReadParts(Kind::kAnd, "and",
                       [this, depth] { return ReadOne(depth); });
    });
  }

  Condition ReadOne(int depth) {
    if (depth > kMaxNestingDepth) {
      Fail(CurrentToken(), "this condition is nested too deeply",
           "use fewer parentheses");
    }
    if (TakeIf("not")) {
      return {.kind = Kind::kNot, .parts = {ReadOne(depth + 1)}};
    }
    if (TakeIf("(")) {
      Condition inner = ReadAny(depth + 1);
      Expect(")", "close the parenthesis");
      return inner;
    }
    Condition one{.left = ReadOperand()};
    ReadComparison(&one);
    return one;
  }

  void ReadComparison(Condition* one) {
    if (TakeIf("exists")) {
      one->kind = Kind::kExists;
      return;
    }
    if (TakeIf("in")) {
      one->kind = Kind::kIn;
      Expect("(", "example: city in ('Oslo', 'Bergen')");
      do {
        one->literals.push_back(ReadLiteral());
      } while (TakeIf(","));
      return Expect(")", "example: city in ('Oslo', 'Bergen')");
    }
    for (const auto& [sign, kind] : kComparisons) {
      if (!TakeIf(sign)) continue;
      one->kind = kind;
      one->literals.push_back(ReadLiteral());
      return;
    }
    Fail(CurrentToken(), "expected a comparison",
         "use =, !=, <, <=, >, >=, starts, in or exists");
  }

  Literal ReadLiteral() {
    const Token token = Take();
    if (token.kind == Token::Kind::kText) return {.text = token.text};
    const std::optional<Number> number = AsNumber(token.text);
    if (token.kind == Token::Kind::kWord && number) {
      return {.text = token.text, .number = number};
    }
    if (token.kind == Token::Kind::kWord && AsDecimal(token.text)) {
      Fail(token, "number with more than nine decimal places", "round it");
      return {};
    }
    Fail(token, "expected a number or a quoted string",
         token.kind == Token::Kind::kWord
             ? absl::StrCat("use '", token.text, "'")
             : std::string("example: age >= 30 or city = 'Oslo'"));
    return {};
  }

  const Slice text_;
  std::vector<Token> tokens_;
  std::size_t token_index_ = 0;
  absl::Status error_;
  std::array<bool, 9> seen_{};  // which of kClauses were already read
  Query query_;
};

}  // namespace

absl::StatusOr<Query> Parse(Slice text) {
  if (text.size() > kMaxQueryBytes) {
    return absl::InvalidArgumentError("the query is longer than 64 KiB");
  }
  return Parser(text).Run();
}

}  // namespace wringer::query
