#include "engine/query/plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/planted.h"

namespace wringer::query {
namespace {

// The keys that are in both ranges. Sets `*none` if there are none.
shard::KeyRange IntersectKeys(const shard::KeyRange& a,
                              const shard::KeyRange& b, bool* none) {
  shard::KeyRange both{std::max(a.begin, b.begin), a.end};
  if (a.end.empty() || (!b.end.empty() && b.end < a.end)) both.end = b.end;
  *none = !both.end.empty() && both.begin >= both.end;
  return both;
}

std::string DescribeReadStep(const Query& query,
                             const std::vector<GroupKeys>& groups) {
  const std::string keys = shard::RangeText(KeysOf(query));
  if (groups.empty())
    return absl::StrCat("read      nothing: no key is in ", keys);
  const std::string names =
      absl::StrJoin(groups, ", ", [](std::string* out, const GroupKeys& one) {
        absl::StrAppend(out, one.group.value());
      });
  return absl::StrCat("read      ", keys, " of group",
                      groups.size() > 1 ? "s " : " ", names,
                      groups.size() > 1 ? ", in parallel" : "");
}

std::string DescribeReturnStep(const Selection& select) {
  if (select.verb != Verb::kScan) {
    return absl::StrCat("return    one result per group",
                        select.group_by ? " for each value of \"by\"" : "",
                        "; the client combines them");
  }
  return absl::StrCat("return    ",
                      select.fields.empty()
                          ? "whole values"
                          : absl::StrJoin(select.fields, ", "),
                      ", at most ", select.limit, " rows");
}

}  // namespace

std::vector<GroupKeys> SplitByGroup(const shard::KeyRange& keys,
                                    const shard::Table& table) {
  std::vector<GroupKeys> groups;
  const bool empty = !keys.end.empty() && keys.begin >= keys.end;
  if (empty) return groups;
  const bool hashed = table.placement() == shard::Placement::kHash;
  const shard::KeyRange wanted = hashed ? shard::KeyRange() : keys;
  for (const shard::Row& row : table.rows()) {
    bool none = false;
    shard::Row shard{.keys = IntersectKeys(row.keys, wanted, &none),
                     .group = row.group,
                     .since_epoch = row.since_epoch};
    if (none) continue;
    const auto same = std::find_if(
        groups.begin(), groups.end(),
        [&row](const GroupKeys& one) { return one.group == row.group; });
    if (same == groups.end()) {
      groups.push_back({.group = row.group, .shards = {std::move(shard)}});
    } else if (!WR_PLANTED(kQuerySkipsShard)) {
      same->shards.push_back(std::move(shard));
    }
  }
  std::sort(
      groups.begin(), groups.end(),
      [](const GroupKeys& a, const GroupKeys& b) { return a.group < b.group; });
  return groups;
}

std::vector<std::string> Explain(const Query& query,
                                 const shard::Table& table) {
  const std::vector<GroupKeys> groups = SplitByGroup(KeysOf(query), table);
  std::vector<std::string> lines = {DescribeReadStep(query, groups)};
  if (table.placement() == shard::Placement::kHash && !groups.empty()) {
    lines.emplace_back(
        "          hash placement: each group scans all its keys");
  }
  const Condition& where = query.select.where;
  if (where != Condition{}) {
    lines.push_back(absl::StrCat("filter    at the groups: ", ToText(where)));
  }
  lines.push_back(DescribeReturnStep(query.select));
  lines.push_back(groups.size() > 1 && !query.snapshot
                      ? "isolation one snapshot per group; groups may be read "
                        "at different times"
                      : "isolation all keys at one point in time");
  return lines;
}

}  // namespace wringer::query
