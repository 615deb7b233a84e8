#include "engine/query/query.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/query/keywords.h"

namespace wringer::query {
namespace {

using Kind = Condition::Kind;

// 1.50 is not shortened to 1.5, because stored texts are compared by bytes.
std::string LiteralText(const Literal& literal) {
  return literal.number ? literal.text : Quoted(literal.text);
}

const char* SymbolOf(Kind kind) {
  switch (kind) {
    case Kind::kEqual:
      return "=";
    case Kind::kNotEqual:
      return "!=";
    case Kind::kLess:
      return "<";
    case Kind::kLessOrEqual:
      return "<=";
    case Kind::kGreater:
      return ">";
    case Kind::kGreaterOrEqual:
      return ">=";
    case Kind::kStartsWith:
      return "starts";
    default:
      return "?";
  }
}

// The text of a part of a condition, in brackets if it would mean something
// else without them.
std::string PartText(const Condition& part, bool in_all) {
  const bool brackets =
      part.kind == Kind::kOr || (part.kind == Kind::kAnd && in_all);
  return brackets ? absl::StrCat("(", ToText(part), ")") : ToText(part);
}

std::string JoinedPartsText(const Condition& condition) {
  const bool all = condition.kind == Kind::kAnd;
  std::string text;
  for (const Condition& part : condition.parts) {
    absl::StrAppend(&text,
                    text.empty() ? ""
                    : all        ? " and "
                                 : " or ",
                    PartText(part, all));
  }
  return text;
}

std::string KeyRangeText(const shard::KeyRange& keys) {
  if (keys.begin.empty() && keys.end.empty()) return "*";
  if (shard::RangeOfPrefix(keys.begin) == keys) {
    return QuoteIfNeeded(keys.begin) + "*";
  }
  return absl::StrCat("[", keys.begin.empty() ? "" : QuoteIfNeeded(keys.begin),
                      ", ", keys.end.empty() ? "" : QuoteIfNeeded(keys.end),
                      ")");
}

std::string LevelText(const wire::ReadLevel& level) {
  return level.kind == wire::ReadLevelKind::kBounded
             ? absl::StrCat("bounded(", level.max_staleness, "ns)")
             : LevelName(level);
}

std::string ClausesOf(const Query& query) {
  const Selection& select = query.select;
  std::string text;
  if (select.where != Condition{}) {
    absl::StrAppend(&text, " where ", ToText(select.where));
  }
  for (const std::string& field : select.fields) {
    absl::StrAppend(&text, &field == &select.fields.front() ? " fields " : ", ",
                    QuoteIfNeeded(field));
  }
  if (select.group_by) absl::StrAppend(&text, " by ", ToText(*select.group_by));
  if (select.descending) text += " desc";
  if (select.limit != kMaxRows) absl::StrAppend(&text, " limit ", select.limit);
  if (query.after)
    absl::StrAppend(&text, " after ", QuoteIfNeeded(*query.after));
  if (query.level) absl::StrAppend(&text, " at ", LevelText(*query.level));
  if (query.time_limit > 0)
    absl::StrAppend(&text, " within ", query.time_limit, "ns");
  if (query.snapshot) text += " snapshot";
  return text;
}

}  // namespace

shard::KeyRange KeysOf(const Query& query) {
  shard::KeyRange keys = query.keys;
  if (!query.after) return keys;
  if (query.select.descending) {
    if (keys.end.empty() || *query.after < keys.end) keys.end = *query.after;
    // If `after` is empty, no key is left. Use an empty range, because an empty
    // end would mean "no upper limit".
    if (keys.end.empty()) keys.end = keys.begin = std::string(1, '\0');
  } else {
    keys.begin = std::max(keys.begin, *query.after + '\0');
  }
  return keys;
}

std::string ToText(const Operand& operand) {
  switch (operand.kind) {
    case Operand::Kind::kField:
      return QuoteIfNeeded(operand.field);
    case Operand::Kind::kKey:
      return "key";
    case Operand::Kind::kValue:
      return "value";
  }
  return {};
}

std::string ToText(const Condition& condition) {
  switch (condition.kind) {
    case Kind::kAnd:
    case Kind::kOr:
      return JoinedPartsText(condition);
    case Kind::kNot:
      return absl::StrCat("not ", PartText(condition.parts[0], true));
    case Kind::kExists:
      return absl::StrCat(ToText(condition.left), " exists");
    case Kind::kIn: {
      std::string text = absl::StrCat(ToText(condition.left), " in (");
      for (const Literal& literal : condition.literals) {
        if (&literal != &condition.literals.front()) text += ", ";
        text += LiteralText(literal);
      }
      return text + ")";
    }
    default:
      return absl::StrCat(ToText(condition.left), " ", SymbolOf(condition.kind),
                          " ", LiteralText(condition.literals[0]));
  }
}

std::string ToText(const Query& query) {
  const Selection& select = query.select;
  std::string text = query.explain ? "explain " : "";
  absl::StrAppend(&text, kVerbs[std::size_t(select.verb)], " ");
  if (select.verb >= Verb::kSum) {
    absl::StrAppend(&text, ToText(select.operand), " ");
  }
  return absl::StrCat(text, KeyRangeText(query.keys), ClausesOf(query));
}

}  // namespace wringer::query
