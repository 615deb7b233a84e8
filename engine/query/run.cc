#include "engine/query/run.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/slice.h"
#include "engine/base/status_macros.h"
#include "engine/query/page_scan.h"

namespace wringer::query {
namespace {

absl::Status TooManyAggregatesError() {
  return absl::InvalidArgumentError(
      absl::StrCat("\"by\" produces more than ", kMaxRows,
                   " distinct values, or more than 4 MiB of them: choose "
                   "another field, or fewer keys"));
}

}  // namespace

Execution::Execution(const Query& query, const shard::Table& table,
                     std::uint32_t examine)
    : query_(query),
      max_examined_(examine),
      epoch_(table.epoch()),
      placement_(table.placement()) {
  if (query.explain) {
    plan_ = Explain(query, table);
    // Without a condition, the plan is complete. Otherwise ask the groups for a
    // page of zero keys, because only they know whether an index helps.
    if (query.select.where == Condition{}) return;
    max_examined_ = 0;
  }
  for (GroupKeys& keys : SplitByGroup(KeysOf(query), table)) {
    GroupProgress part(query.select.descending);
    part.result.group = keys.group;
    part.result.shards = std::move(keys.shards);
    Begin(&part);
    group_progress_.push_back(std::move(part));
  }
}

void Execution::Begin(GroupProgress* part) {
  part->remaining_ranges.clear();
  for (const shard::Row& shard : part->result.shards) {
    part->remaining_ranges.push_back(shard.keys);
  }
  part->result.node = kNoNode;
  part->result.read_position = {};
  part->rows = TopRows(query_.select.descending);
  part->aggregates.clear();
  part->needs_request = true;
}

std::vector<PageRequest> Execution::TakeRequests() {
  std::vector<PageRequest> questions;
  for (GroupProgress& part : group_progress_) {
    if (!std::exchange(part.needs_request, false) || !failure_.ok()) continue;
    Page page{.keys = part.remaining_ranges,
              .select = query_.select,
              .read_position = part.result.read_position,
              .max_examined = max_examined_};
    if (placement_ == shard::Placement::kHash) {
      page.placement = placement_;
      page.user_keys = KeysOf(query_);
    }
    // Ask for one row more than needed, to learn whether there are more.
    const auto have = InOrder() ? part.rows.size() : 0;
    page.select.limit = query_.select.limit + 1 - std::uint32_t(have);
    questions.push_back({.group = part.result.group,
                         .node = part.result.node,
                         .epoch = epoch_,
                         .page = std::move(page)});
  }
  return questions;
}

std::vector<GroupId> Execution::PendingGroups() const {
  std::vector<GroupId> groups;
  for (const GroupProgress& part : group_progress_)
    groups.push_back(part.result.group);
  return groups;
}

std::size_t Execution::finished_groups() const {
  return std::size_t(
      std::count_if(group_progress_.begin(), group_progress_.end(),
                    [](const GroupProgress& part) { return part.done; }));
}

void Execution::OnPage(GroupId group, NodeId node, LogPosition at,
                       PageResult result) {
  const auto part = std::find_if(
      group_progress_.begin(), group_progress_.end(),
      [group](const GroupProgress& one) { return one.result.group == group; });
  WR_CHECK(part != group_progress_.end());
  WR_CHECK(!part->done && !part->needs_request);
  ++pages_;
  const bool first = part->result.read_position.index == LogIndex{};
  switch (result.status) {
    case PageResult::Status::kDone:
      break;
    case PageResult::Status::kViewExpired:
      WR_MARK(kQueryBegunAnew);
      snapshot_lost_ = query_.snapshot && group_progress_.size() > 1;
      return Begin(&*part);
    case PageResult::Status::kTimedOut:
      failure_ = absl::DeadlineExceededError("query timed out");
      return;
    case PageResult::Status::kTooManyAggregates:
      failure_ = TooManyAggregatesError();
      return;
  }
  if (first) {
    part->result.read_position = at;
    part->result.node = node;
    part->result.index_name = result.index_name;
  }
  keys_examined_ += result.keys_examined;
  AddRows(&result, &*part);
  if (!result.aggregates.empty()) {
    if (WR_PLANTED(kQueryCountsLastPage)) part->aggregates.clear();
    Aggregator totals(query_.select);
    for (const Aggregate& total : part->aggregates) totals.Add(total);
    for (const Aggregate& total : result.aggregates) totals.Add(total);
    if (totals.exceeds_limits()) {
      failure_ = TooManyAggregatesError();
      return;
    }
    part->aggregates = totals.Take();
  }
  Advance(result, &*part);
}

// If the group left out rows of this page, the response must end before them.
// So drop the rows of other pages that sort after that point.
void Execution::AddRows(PageResult* result, GroupProgress* part) {
  std::vector<Row>& rows = result->rows;
  if (result->dropped_rows && !rows.empty()) {
    const bool descending = query_.select.descending;
    part->rows.CutOffAfter(descending ? rows.front().key : rows.back().key);
  }
  for (Row& row : rows) part->rows.Add(std::move(row));
  if (InOrder()) return;
  part->rows.TrimTo(std::size_t{query_.select.limit} + 1, kMaxResponseBytes);
}

void Execution::Advance(const PageResult& result, GroupProgress* part) {
  if (!result.has_more) {
    part->done = true;
    return;
  }
  const bool enough = InOrder() && (part->rows.size() > query_.select.limit ||
                                    part->rows.bytes() >= kMaxResponseBytes);
  if (enough) {
    part->rows.CutOffAfterLastRow();
    part->done = true;
    return;
  }
  const bool backward = ReadsBackward(query_.select, placement_);
  std::erase_if(part->remaining_ranges, [&](const shard::KeyRange& range) {
    return backward ? range.begin > result.next_key
                    : !range.end.empty() && range.end <= result.next_key;
  });
  if (part->remaining_ranges
          .empty()) {  // inconsistent reply: `has_more`, but no keys left
    part->done = true;
    return;
  }
  part->needs_request = true;
  if (!backward) {
    std::string& begin = part->remaining_ranges.front().begin;
    begin = std::max(begin, result.next_key);
    return;
  }
  std::string& end = part->remaining_ranges.back().end;
  const std::string after = result.next_key + '\0';
  if (end.empty() || after < end) end = after;
}

// If a group has more rows than it sent, its last row is the border of this
// answer. Rows of other groups after the border are left for the next query,
// because missing rows of this group may come before them.
void Execution::MergeRows(QueryResult* answer) {
  const bool descending = query_.select.descending;
  std::optional<std::string> border;
  for (const GroupProgress& part : group_progress_) {
    const std::optional<std::string>& end = part.rows.cutoff_key();
    if (!end) continue;
    if (!border || (descending ? *end > *border : *end < *border)) border = end;
  }
  std::vector<Row>& rows = answer->rows;
  for (GroupProgress& part : group_progress_) {
    for (Row& row : part.rows.Take()) {
      const bool beyond =
          border && (descending ? row.key < *border : row.key > *border);
      if (!beyond) rows.push_back(std::move(row));
    }
  }
  std::sort(rows.begin(), rows.end(), [descending](const Row& a, const Row& b) {
    return descending ? b.key < a.key : a.key < b.key;
  });
  // The first row stays even if it is too large, so that a scan can go on.
  std::size_t kept = 0;
  std::size_t bytes = 0;
  for (; kept < rows.size() && kept < query_.select.limit; ++kept) {
    bytes += SizeOf(rows[kept]);
    if (kept > 0 && bytes > kMaxResponseBytes) break;
  }
  const bool more = border.has_value() || kept < rows.size();
  rows.erase(rows.begin() + std::ptrdiff_t(kept), rows.end());
  if (more) answer->continue_after = rows.back().key;
  if (descending && WR_PLANTED(kQueryRowsUnsorted)) {
    std::reverse(rows.begin(), rows.end());
  }
}

absl::Status Execution::MergeAggregates(QueryResult* answer) {
  Aggregator totals(query_.select);
  for (const GroupProgress& part : group_progress_) {
    for (const Aggregate& total : part.aggregates) totals.Add(total);
  }
  if (totals.exceeds_limits()) return TooManyAggregatesError();
  answer->aggregates = totals.Take();
  for (const Aggregate& total : answer->aggregates) {
    if (!total.overflowed) continue;
    return absl::InvalidArgumentError(
        "the sum or a partial sum overflows 64 bits: sum fewer keys");
  }
  return absl::OkStatus();
}

void Execution::AddIndexesToPlan(std::vector<std::string>* plan) const {
  StringMap<std::vector<std::uint32_t>> groups;
  for (const GroupProgress& part : group_progress_) {
    if (part.result.index_name.empty()) continue;
    groups[part.result.index_name].push_back(part.result.group.value());
  }
  for (const auto& [index, users] : groups) {
    plan->insert(plan->begin() + 1,
                 absl::StrCat("index     ", index, " in group",
                              users.size() > 1 ? "s " : " ",
                              absl::StrJoin(users, ", ")));
  }
}

absl::StatusOr<QueryResult> Execution::Finish() {
  WR_CHECK(done());
  WR_RETURN_IF_ERROR(failure_);
  QueryResult answer{.verb = query_.select.verb,
                     .plan = std::move(plan_),
                     .examined = keys_examined_,
                     .pages = pages_,
                     .placement = placement_};
  if (query_.explain) {
    AddIndexesToPlan(&answer.plan);
    return answer;
  }
  if (query_.select.verb == Verb::kScan) {
    MergeRows(&answer);
  } else {
    WR_RETURN_IF_ERROR(MergeAggregates(&answer));
  }
  for (GroupProgress& part : group_progress_)
    answer.groups.push_back(std::move(part.result));
  answer.epoch = epoch_;
  return answer;
}

}  // namespace wringer::query
