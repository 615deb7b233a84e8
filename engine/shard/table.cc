#include "engine/shard/table.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"

namespace wringer::shard {

KeyRange RangeOfPrefix(Slice prefix) {
  KeyRange range{std::string(prefix), std::string(prefix)};
  // The first key after all keys with this prefix. There is none if the prefix
  // has only bytes 0xff.
  std::string& end = range.end;
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (!end.empty()) ++end.back();
  return range;
}

namespace {

// If a bound lies inside a slot, that slot counts as part of the range.
std::string SlotsText(const KeyRange& range) {
  const std::uint32_t first = SlotOfRoutingKey(range.begin);
  std::uint32_t last = kSlots - 1;
  if (!range.end.empty()) {
    const std::uint32_t end = SlotOfRoutingKey(range.end);
    last = FirstOfSlot(end) == range.end ? end - 1 : end;
  }
  return first == last ? absl::StrCat("slot ", first)
                       : absl::StrCat("slots ", first, "..", last);
}

}  // namespace

std::string RangeText(const KeyRange& range, Placement placement) {
  if (placement == Placement::kHash) return SlotsText(range);
  const std::string end =
      range.end.empty() ? "the end" : absl::StrCat("\"", range.end, "\"");
  return absl::StrCat("\"", range.begin, "\" .. ", end);
}

std::string KeyText(Slice routing_key, Placement placement) {
  return placement == Placement::kRange
             ? std::string(routing_key)
             : absl::StrCat("slot ", SlotOfRoutingKey(routing_key));
}

Table::Table(const std::vector<std::string>& cuts) : rows_(cuts.size() + 1) {
  for (std::size_t i = 0; i < rows_.size(); ++i) {
    Row& row = rows_[i];
    if (i > 0) row.keys.begin = cuts[i - 1];
    if (i < cuts.size()) row.keys.end = cuts[i];
    row.group = GroupId(kFirstDataGroup.value() + std::uint32_t(i));
    WR_CHECK(i == cuts.size() || row.keys.begin < row.keys.end);
  }
}

absl::StatusOr<Table> Table::FromRows(std::vector<Row> rows,
                                      Placement placement) {
  bool covers = !rows.empty() && rows.front().keys.begin.empty() &&
                rows.back().keys.end.empty();
  for (std::size_t i = 1; covers && i < rows.size(); ++i) {
    const KeyRange& before = rows[i - 1].keys;
    covers = before.end == rows[i].keys.begin && before.begin < before.end;
  }
  if (!covers) {
    return absl::InvalidArgumentError(
        "the shards of the table do not cover every key once");
  }
  Table table;
  table.placement_ = placement;
  table.rows_ = std::move(rows);
  table.RecomputeEpoch();
  return table;
}

std::size_t Table::IndexOf(Slice key) const {
  const auto after = std::upper_bound(
      rows_.begin(), rows_.end(), key,
      [](Slice k, const Row& row) { return k < Slice(row.keys.begin); });
  return std::size_t(std::distance(rows_.begin(), after)) - 1;
}

std::string Table::SplitPoint(Slice middle) const {
  if (placement_ == Placement::kRange || middle.empty()) {
    return std::string(middle);
  }
  const KeyRange& keys = Find(middle).keys;
  const std::uint32_t first = SlotOfRoutingKey(keys.begin);
  const std::uint32_t slot = SlotOfRoutingKey(middle);
  // A slot is never divided. If `middle` is in the shard's first slot, split
  // after that slot, so that the lower shard is not empty.
  const std::string at = FirstOfSlot(std::max(slot, first + 1));
  return !at.empty() && keys.Contains(at) ? at : keys.begin;
}

void Table::RecomputeEpoch() {
  epoch_ = ShardEpoch();
  for (const Row& row : rows_) epoch_ = std::max(epoch_, row.since_epoch);
}

bool Table::Split(Slice at) {
  const std::size_t place = IndexOf(at);
  if (Slice(rows_[place].keys.begin) == at) return false;
  Row upper = rows_[place];
  upper.keys.begin.assign(at.data(), at.size());
  rows_[place].keys.end = upper.keys.begin;
  rows_.insert(rows_.begin() + std::ptrdiff_t(place) + 1, std::move(upper));
  return true;
}

void Table::Merge(Slice at) {
  const std::size_t place = IndexOf(at);
  WR_CHECK(place > 0 && Slice(rows_[place].keys.begin) == at);
  WR_CHECK(rows_[place - 1].group == rows_[place].group);
  rows_[place - 1].keys.end = rows_[place].keys.end;
  rows_.erase(rows_.begin() + std::ptrdiff_t(place));
  RecomputeEpoch();
}

void Table::Assign(Slice key, GroupId group, ShardEpoch since) {
  Row& row = rows_[IndexOf(key)];
  WR_CHECK(since > row.since_epoch);
  row.group = group;
  row.since_epoch = since;
  epoch_ = std::max(epoch_, since);
}

}  // namespace wringer::shard
