#include <limits>

#include "engine/base/coding.h"
#include "engine/query/number.h"
#include "engine/query/page.h"

namespace wringer::query {
namespace {

using Kind = Condition::Kind;

// Limit of nested conditions. The parser allows fewer.
constexpr int kMaxConditionDepth = 100;

bool HasParts(Kind kind) { return kind <= Kind::kNot; }

void Encode(const Operand& operand, Writer& out) {
  out.U8(std::uint8_t(operand.kind));
  if (operand.kind == Operand::Kind::kField) out.Bytes(operand.field);
}

Operand DecodeOperand(Reader& in) {
  Operand operand;
  operand.kind = in.Enum(Operand::Kind::kValue);
  if (operand.kind == Operand::Kind::kField) operand.field = in.String();
  return operand;
}

void Encode(const Condition& condition, Writer& out) {
  out.U8(std::uint8_t(condition.kind));
  if (HasParts(condition.kind)) {
    out.Varint(condition.parts.size());
    for (const Condition& part : condition.parts) Encode(part, out);
    return;
  }
  Encode(condition.left, out);
  out.Varint(condition.literals.size());
  for (const Literal& literal : condition.literals) {
    out.Bytes(literal.text);
    out.Bool(literal.number.has_value());
  }
}

Literal DecodeLiteral(Reader& in) {
  Literal literal{.text = in.String()};
  if (!in.Bool()) return literal;
  literal.number = AsNumber(literal.text);
  if (!literal.number) in.Fail();
  return literal;
}

Condition DecodeCondition(Reader& in, int depth) {
  Condition condition;
  if (depth > kMaxConditionDepth) in.Fail();
  condition.kind = in.Enum(Kind::kExists);
  if (!in.ok()) return condition;
  if (HasParts(condition.kind)) {
    for (std::size_t n = in.Count(2); n > 0 && in.ok(); --n) {
      condition.parts.push_back(DecodeCondition(in, depth + 1));
    }
    const bool one = condition.parts.size() == 1;
    if (condition.kind == Kind::kNot && !one) in.Fail();
    return condition;
  }
  condition.left = DecodeOperand(in);
  for (std::size_t n = in.Count(2); n > 0 && in.ok(); --n) {
    condition.literals.push_back(DecodeLiteral(in));
  }
  const std::size_t count = condition.literals.size();
  const bool fits = condition.kind == Kind::kExists ? count == 0
                    : condition.kind == Kind::kIn   ? count > 0
                                                    : count == 1;
  if (!fits) in.Fail();
  return condition;
}

void Encode(const Selection& select, Writer& out) {
  out.U8(std::uint8_t(select.verb));
  if (select.verb >= Verb::kSum) Encode(select.operand, out);
  Encode(select.where, out);
  out.Varint(select.fields.size());
  for (const std::string& field : select.fields) out.Bytes(field);
  out.Bool(select.descending);
  out.Varint(select.limit);
  out.Bool(select.group_by.has_value());
  if (select.group_by) Encode(*select.group_by, out);
}

Selection DecodeSelection(Reader& in) {
  Selection select;
  select.verb = in.Enum(Verb::kMax);
  if (select.verb >= Verb::kSum) select.operand = DecodeOperand(in);
  select.where = DecodeCondition(in, 0);
  for (std::size_t n = in.Count(1); n > 0 && in.ok(); --n) {
    select.fields.push_back(in.String());
  }
  select.descending = in.Bool();
  select.limit = in.Varint32();
  if (select.limit == 0) in.Fail();
  if (in.Bool()) select.group_by = DecodeOperand(in);
  return select;
}

void Encode(const Aggregate& total, Writer& out) {
  out.Bool(total.group_by_value.has_value());
  if (total.group_by_value) out.Bytes(*total.group_by_value);
  out.Varint(total.count);
  out.Varint(total.non_numeric_count);
  out.SignedVarint(total.sum.integer_part());
  out.SignedVarint(total.sum.billionths());
  out.Bool(total.overflowed);
  out.Bytes(total.extreme);
}

Aggregate DecodeAggregate(Reader& in) {
  Aggregate total;
  if (in.Bool()) total.group_by_value = in.String();
  total.count = in.Varint();
  total.non_numeric_count = in.Varint();
  const std::int64_t whole = in.SignedVarint();
  const std::int64_t billionths = in.SignedVarint();
  total.sum = Number(whole, billionths);
  if (total.sum.integer_part() != whole ||
      total.sum.billionths() != billionths) {
    in.Fail();
  }
  total.overflowed = in.Bool();
  total.extreme = in.String();
  return total;
}

// Fails the reader if the ranges do not ascend or one is empty.
void CheckRanges(const std::vector<shard::KeyRange>& ranges, Reader& in) {
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    const shard::KeyRange& range = ranges[i];
    if (!range.end.empty() && range.begin >= range.end) in.Fail();
    if (i == 0) continue;
    const std::string& before = ranges[i - 1].end;
    if (before.empty() || before > range.begin) in.Fail();
  }
}

}  // namespace

void EncodePage(const Page& page, std::string* out) {
  Writer writer(out);
  writer.Varint(page.keys.size());
  for (const shard::KeyRange& range : page.keys) {
    writer.Bytes(range.begin);
    writer.Bytes(range.end);
  }
  Encode(page.select, writer);
  writer.Id(page.read_position.term);
  writer.Id(page.read_position.index);
  writer.Varint(std::uint64_t(page.time_limit));
  writer.Varint(page.max_examined);
  if (page.placement == shard::Placement::kRange) return;
  writer.Bytes(page.user_keys.begin);
  writer.Bytes(page.user_keys.end);
}

absl::Status DecodePage(Slice bytes, Page* page) {
  Reader in(bytes);
  *page = {};
  for (std::size_t n = in.Count(2); n > 0 && in.ok(); --n) {
    shard::KeyRange& range = page->keys.emplace_back();
    range.begin = in.String();
    range.end = in.String();
  }
  CheckRanges(page->keys, in);
  page->select = DecodeSelection(in);
  page->read_position.term = in.ReadId<Term>();
  page->read_position.index = in.ReadId<LogIndex>();
  const std::uint64_t within = in.Varint();
  if (within > std::uint64_t(std::numeric_limits<Nanos>::max())) in.Fail();
  page->time_limit = Nanos(within);
  page->max_examined = in.Varint32();
  if (page->max_examined > kMaxExamined) in.Fail();
  if (in.ok() && !in.done()) {
    page->placement = shard::Placement::kHash;
    page->user_keys.begin = in.String();
    page->user_keys.end = in.String();
  }
  return in.Finish("page of a query");
}

void EncodePageResult(const PageResult& result, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(result.status));
  writer.Varint(result.keys_examined);
  writer.Bool(result.has_more);
  writer.Bytes(result.next_key);
  writer.Bool(result.dropped_rows);
  writer.Varint(result.rows.size());
  for (const Row& row : result.rows) {
    writer.Bytes(row.key);
    writer.Id(row.tag);
    writer.Bool(row.is_record);
    writer.Bytes(row.value);
  }
  writer.Varint(result.aggregates.size());
  for (const Aggregate& total : result.aggregates) Encode(total, writer);
  writer.Bytes(result.index_name);
}

absl::Status DecodePageResult(Slice bytes, PageResult* result) {
  Reader in(bytes);
  *result = {};
  result->status = in.Enum(PageResult::Status::kTooManyAggregates);
  result->keys_examined = in.Varint();
  result->has_more = in.Bool();
  result->next_key = in.String();
  result->dropped_rows = in.Bool();
  for (std::size_t n = in.Count(4); n > 0 && in.ok(); --n) {
    Row& row = result->rows.emplace_back();
    row.key = in.String();
    row.tag = in.ReadId<OpId>();
    row.is_record = in.Bool();
    row.value = in.String();
  }
  for (std::size_t n = in.Count(5); n > 0 && in.ok(); --n) {
    result->aggregates.push_back(DecodeAggregate(in));
  }
  result->index_name = in.String();
  return in.Finish("result of a query");
}

}  // namespace wringer::query
