#include "sim/systems/kv/oracle/owner_oracle.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"

namespace wringer::sim {
namespace {

using shard::IntervalState;
using shard::KeyRange;

// Returns the intersection of the ranges; nullopt if they do not overlap.
std::optional<KeyRange> Intersection(const KeyRange& a, const KeyRange& b) {
  KeyRange both{std::max(a.begin, b.begin), a.end};
  if (both.end.empty() || (!b.end.empty() && b.end < both.end)) {
    both.end = b.end;
  }
  if (!both.end.empty() && both.begin >= both.end) return std::nullopt;
  return both;
}

}  // namespace

OwnerOracle::OwnerOracle(const shard::Table& table, FindingLog* log)
    : findings_(log), table_(table) {
  std::map<GroupId, std::vector<KeyRange>> initial_shards;
  for (const shard::Row& row : table.rows()) {
    initial_shards[row.group].push_back(row.keys);
  }
  for (const auto& [group, ranges] : initial_shards) {
    groups_[group].owned = shard::Ownership(ranges);
    groups_[group].history.emplace(LogIndex(), groups_[group].owned);
  }
}

void OwnerOracle::OnOwnershipChanged(const replica::OwnershipChanged& change) {
  Group& group = groups_[change.group];
  if (!enabled_ || change.position.index <= group.last_change_index) return;
  group.last_change_index = change.position.index;
  group.owned = *change.owned;
  ++check_count_;
  findings_->MarkChecked(Rule::kOneOwner);
  const shard::Change::Kind kind = change.change->kind;
  if (kind == shard::Change::Kind::kFreeze) {
    frozen_contents_[change.change->epoch] = change.range_contents;
  } else if (kind == shard::Change::Kind::kGrant) {
    CheckContents(change);
  } else {
    return;  // ownership does not change
  }
  group.history.emplace(group.last_change_index, group.owned);
  CheckAgainstOtherGroups(change.node, change.group, group);
}

void OwnerOracle::CheckContents(const replica::OwnershipChanged& change) {
  const auto frozen = frozen_contents_.find(change.change->epoch);
  if (frozen == frozen_contents_.end()) return;
  findings_->MarkChecked(Rule::kShardMove);
  if (frozen->second == change.range_contents) return;
  const std::uint64_t count = frozen->second.count;
  findings_->Add(
      change.node, "shard-move",
      absl::StrCat("took over ",
                   shard::RangeText(change.change->keys, table_.placement()),
                   " for group ", change.group.value(), " with ",
                   Pluralize(change.range_contents.count, "record"),
                   ", but the old owner had ",
                   count == change.range_contents.count ? "different data"
                                                        : absl::StrCat(count)),
      change.position.index);
}

void OwnerOracle::OnServed(const KeysServed& served) {
  if (!enabled_ || served.group < kFirstDataGroup) return;
  // A group that starts without a shard has no entry before its first grant.
  findings_->MarkChecked(Rule::kServed);
  const auto& history = groups_[served.group].history;
  const auto after = history.upper_bound(served.at);
  if (after != history.begin() &&
      std::prev(after)->second.Owns(served.keys, served.routing_epoch)) {
    return;
  }
  findings_->Add(
      served.node, "served",
      absl::StrCat("served ",
                   served.keys.end == served.keys.begin + '\0'
                       ? std::string(shard::UserKey(table_.placement(),
                                                    served.keys.begin))
                       : shard::RangeText(served.keys, table_.placement()),
                   " for group ", served.group.value(),
                   ", which was not the owner in the client's epoch ",
                   served.routing_epoch.value()),
      served.at);
}

void OwnerOracle::CheckAgainstOtherGroups(NodeId node, GroupId id,
                                          const Group& changed) {
  for (const auto& [other_id, other] : groups_) {
    if (other_id == id) continue;
    for (const auto& [first, mine] : changed.owned.intervals()) {
      if (mine.interval_state != IntervalState::kOwned) continue;
      for (const auto& [begin, theirs] : other.owned.intervals()) {
        if (theirs.interval_state != IntervalState::kOwned) continue;
        const auto both = Intersection({first, mine.end}, {begin, theirs.end});
        if (!both) continue;
        findings_->Add(
            node, "one-owner",
            absl::StrCat("applied a shard change after which groups ",
                         id.value(), " and ", other_id.value(), " both own ",
                         shard::RangeText(*both, table_.placement())),
            changed.last_change_index);
      }
    }
  }
}

// Checks only new rows. An old row may be out of date: during a move, the table
// still names the old owner, which has already frozen the range.
void OwnerOracle::OnTable(const shard::Table& table) {
  for (const shard::Row& row : table.rows()) {
    const shard::Row& before = table_.Find(row.keys.begin);
    const bool is_new =
        before.group != row.group || before.since_epoch != row.since_epoch;
    if (is_new) CheckRow(row);
  }
  table_ = table;
}

void OwnerOracle::OnShardsIdle() {
  for (const shard::Row& row : table_.rows()) CheckRow(row);
}

void OwnerOracle::CheckRow(const shard::Row& row) {
  if (!enabled_) return;
  const auto group = groups_.find(row.group);
  if (group != groups_.end() &&
      group->second.owned.Owns(row.keys, row.since_epoch)) {
    return;
  }
  findings_->Add(
      kNoNode, "one-owner",
      absl::StrCat("the directory assigns ",
                   shard::RangeText(row.keys, table_.placement()), " to group ",
                   row.group.value(), ", which does not own it"));
}

}  // namespace wringer::sim
