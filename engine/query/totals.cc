#include "engine/query/totals.h"

#include <utility>

#include "engine/query/number.h"

namespace wringer::query {
namespace {

bool IsNewExtreme(Verb verb, const Aggregate& total, Slice value) {
  if (total.count == 0) return true;
  const int compared = Compare(value, total.extreme);
  // "1" and "1.0" are equal. The response must not depend on which came first.
  if (compared == 0) return value < total.extreme;
  return verb == Verb::kMin ? compared < 0 : compared > 0;
}

void AddNumber(const Number& number, Aggregate* total) {
  if (!total->sum.Add(number)) total->overflowed = true;
}

}  // namespace

Aggregate& Aggregator::AggregateFor(std::optional<std::string> by) {
  const std::size_t size = by ? by->size() : 0;
  const auto [entry, is_new] = aggregates_.try_emplace(std::move(by));
  if (is_new) bytes_ += size;
  return entry->second;
}

void Aggregator::SetExtreme(Slice value, Aggregate* total) {
  bytes_ = bytes_ - total->extreme.size() + value.size();
  total->extreme = std::string(value);
}

void Aggregator::Add(const Item& item) {
  std::optional<std::string> by;
  if (select_.group_by) {
    const std::optional<Slice> seen = OperandValue(*select_.group_by, item);
    if (seen) by.emplace(*seen);
  }
  Aggregate& total = AggregateFor(std::move(by));
  if (select_.verb == Verb::kCount) {
    ++total.count;
    return;
  }
  const std::optional<Slice> value = OperandValue(select_.operand, item);
  if (!value) return;
  if (select_.verb == Verb::kSum) {
    const std::optional<Decimal> number = AsDecimal(*value);
    if (!number) {
      ++total.non_numeric_count;
      return;
    }
    AddNumber(number->Rounded(), &total);
  } else if (IsNewExtreme(select_.verb, total, *value)) {
    SetExtreme(*value, &total);
  }
  ++total.count;
}

void Aggregator::Add(const Aggregate& part) {
  Aggregate& total = AggregateFor(part.group_by_value);
  if (select_.verb == Verb::kSum) {
    AddNumber(part.sum, &total);
    total.overflowed |= part.overflowed;
  } else if (part.count > 0 && select_.verb != Verb::kCount &&
             IsNewExtreme(select_.verb, total, part.extreme)) {
    SetExtreme(part.extreme, &total);
  }
  total.count += part.count;
  total.non_numeric_count += part.non_numeric_count;
}

std::vector<Aggregate> Aggregator::Take() {
  if (aggregates_.empty() && !select_.group_by) aggregates_[std::nullopt] = {};
  std::vector<Aggregate> totals;
  totals.reserve(aggregates_.size());
  for (auto& [by, total] : aggregates_) {
    totals.push_back(std::move(total));
    totals.back().group_by_value = by;
  }
  aggregates_.clear();
  bytes_ = 0;
  return totals;
}

}  // namespace wringer::query
