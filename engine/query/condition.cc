#include "engine/query/condition.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "engine/query/number.h"
#include "engine/txn/record.h"

namespace wringer::query {
namespace {

using Kind = Condition::Kind;

// Compares by value if both are numbers, otherwise by bytes. A literal in
// quotes, such as '5', is not a number.
int CompareWith(Slice seen, const Literal& literal) {
  if (literal.number) {
    if (const auto number = AsDecimal(seen)) {
      return number->Compare({*literal.number});
    }
  }
  return seen.compare(literal.text);
}

// For texts, == is faster than compare(), because it checks the lengths first.
bool Equals(Slice seen, const Literal& literal) {
  return literal.number ? CompareWith(seen, literal) == 0
                        : seen == literal.text;
}

bool MatchesValue(Slice seen, const Condition& condition) {
  const auto compared = [&] {
    return CompareWith(seen, condition.literals.front());
  };
  switch (condition.kind) {
    case Kind::kEqual:
      return Equals(seen, condition.literals.front());
    case Kind::kNotEqual:
      return !Equals(seen, condition.literals.front());
    case Kind::kLess:
      return compared() < 0;
    case Kind::kLessOrEqual:
      return compared() <= 0;
    case Kind::kGreater:
      return compared() > 0;
    case Kind::kGreaterOrEqual:
      return compared() >= 0;
    case Kind::kStartsWith:
      return absl::StartsWith(seen, condition.literals.front().text);
    case Kind::kIn:
      return std::any_of(
          condition.literals.begin(), condition.literals.end(),
          [seen](const Literal& one) { return Equals(seen, one); });
    case Kind::kExists:
      return true;
    case Kind::kAnd:
    case Kind::kOr:
    case Kind::kNot:
      break;
  }
  return false;
}

}  // namespace

std::optional<Slice> OperandValue(const Operand& operand, const Item& item) {
  switch (operand.kind) {
    case Operand::Kind::kKey:
      return item.key;
    case Operand::Kind::kValue:
      if (item.is_record) return std::nullopt;
      return item.value;
    case Operand::Kind::kField:
      if (!item.is_record) return std::nullopt;
      return txn::FindField(item.value, operand.field);
  }
  return std::nullopt;
}

int Compare(Slice a, Slice b) {
  const std::optional<Decimal> x = AsDecimal(a);
  const std::optional<Decimal> y = AsDecimal(b);
  if (x && y) return x->Compare(*y);
  if (x.has_value() != y.has_value()) return x ? -1 : 1;
  return a.compare(b);
}

bool Matches(const Condition& condition, const Item& item) {
  const auto holds = [&item](const Condition& part) {
    return Matches(part, item);
  };
  const std::vector<Condition>& parts = condition.parts;
  switch (condition.kind) {
    case Kind::kAnd:
      return std::all_of(parts.begin(), parts.end(), holds);
    case Kind::kOr:
      return std::any_of(parts.begin(), parts.end(), holds);
    case Kind::kNot:
      return !holds(parts.front());
    default: {
      const std::optional<Slice> seen = OperandValue(condition.left, item);
      return seen && MatchesValue(*seen, condition);
    }
  }
}

}  // namespace wringer::query
