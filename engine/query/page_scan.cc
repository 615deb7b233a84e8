#include "engine/query/page_scan.h"

#include <utility>

#include "engine/txn/record.h"

namespace wringer::query {
namespace {

// Returns a record with only these fields of `item`. A string has no fields.
std::string ProjectFields(const std::vector<std::string>& fields,
                          const Item& item) {
  txn::Fields kept;
  for (const std::string& name : fields) {
    if (!item.is_record) break;
    const std::optional<Slice> value = txn::FindField(item.value, name);
    if (value) kept.emplace(name, *value);
  }
  return txn::EncodeRecord(kept);
}

}  // namespace

// If keys arrive in the requested order, the scan stops when it has enough
// rows. Otherwise it keeps reading, and AddRow drops the last rows.
[[gnu::always_inline]] inline bool PageScan::IsFull(Slice key) {
  const bool enough = in_order_ && (rows_.size() >= page_.select.limit ||
                                    rows_.bytes() >= kMaxPageBytes);
  if (!enough && result_.keys_examined < page_.max_examined) [[likely]] {
    ++result_.keys_examined;
    return false;
  }
  result_.has_more = true;
  result_.next_key.assign(key.data(), key.size());
  return true;
}

bool PageScan::AddDeletedKey(Slice key) { return !IsFull(key); }

bool PageScan::AddItem(const Item& stored) {
  if (IsFull(stored.key)) return false;
  if (page_.placement == shard::Placement::kRange) {
    AddUserItem(stored);
    return true;
  }
  Item item = stored;
  item.key = shard::UserKey(page_.placement, stored.key);
  if (page_.user_keys.Contains(item.key)) AddUserItem(item);
  return true;
}

void PageScan::AddUserItem(const Item& item) {
  if (!Matches(page_.select.where, item)) return;
  if (page_.select.verb == Verb::kScan) {
    AddRow(item);
  } else if (!aggregator_.exceeds_limits()) {
    aggregator_.Add(item);
  }
}

void PageScan::AddRow(const Item& item) {
  const Selection& select = page_.select;
  rows_.Add({.key = std::string(item.key),
             .tag = item.tag,
             .is_record = item.is_record || !select.fields.empty(),
             .value = select.fields.empty()
                          ? std::string(item.value)
                          : ProjectFields(select.fields, item)});
  if (!in_order_) {
    rows_.TrimTo(select.limit, kMaxPageBytes);
  }
}

PageResult PageScan::Finish() {
  if (aggregator_.exceeds_limits()) {
    result_.status = PageResult::Status::kTooManyAggregates;
  } else if (page_.select.verb != Verb::kScan) {
    result_.aggregates = aggregator_.Take();
  }
  result_.dropped_rows = rows_.cutoff_key().has_value();
  result_.rows = rows_.Take();
  return std::move(result_);
}

}  // namespace wringer::query
