#include "engine/node/member_replacer.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"

namespace wringer::node {
namespace {

std::string RowText(const shard::GroupMembers& row) {
  std::string text = absl::StrCat("group ", row.group.value(), " has");
  for (const NodeId node : row.members) {
    absl::StrAppend(&text, " n", node.value());
  }
  if (!row.wanted.empty()) absl::StrAppend(&text, ", wants");
  for (const NodeId node : row.wanted) {
    absl::StrAppend(&text, " n", node.value());
  }
  return text;
}

}  // namespace

MemberReplacer::MemberReplacer(const ShardManagerOptions& options,
                               const env::Env* env,
                               client::ShardedClient* client)
    : options_(options),
      env_(env),
      client_(client),
      started_at_(env->clock->Monotonic()),
      next_poll_(started_at_) {}

void MemberReplacer::OnReport(NodeId from,
                              const std::vector<shard::GroupReport>& reports) {
  last_report_at_[from] = env_->clock->Monotonic();
  for (const shard::GroupReport& report : reports) {
    shard::GroupReport& newest = reports_[report.group];
    if (report.term >= newest.term) newest = report;
  }
}

std::vector<shard::GroupMembers> MemberReplacer::MembersOfAllGroups() const {
  std::vector<shard::GroupMembers> rows = {
      {.group = kClusterGroup, .members = options_.client.directory_nodes}};
  for (const client::GroupNodes& group : options_.client.groups) {
    rows.push_back({.group = group.group, .members = group.nodes});
  }
  for (const shard::GroupMembers& changed :
       client_->directory().cached_directory().groups()) {
    for (shard::GroupMembers& row : rows) {
      if (row.group == changed.group) row = changed;
    }
  }
  return rows;
}

std::vector<shard::NodeState> MemberReplacer::NodeStates() const {
  const Nanos now = env_->clock->Monotonic();
  std::vector<shard::NodeState> nodes;
  for (const shard::NodeLocation& place : options_.nodes) {
    // If a node has not reported yet, measure its silence from `started_at_`,
    // because nodes need time to find a new manager.
    const auto reported = last_report_at_.find(place.node);
    const Nanos last =
        reported == last_report_at_.end() ? started_at_ : reported->second;
    nodes.push_back({.location = place,
                     .dead = now - last > options_.balancer.replace_after});
  }
  return nodes;
}

bool MemberReplacer::ReplacesDeadMember(
    const shard::GroupMembers& row,
    const std::vector<shard::NodeState>& nodes) {
  return std::any_of(nodes.begin(), nodes.end(), [&row](const auto& node) {
    const NodeId id = node.location.node;
    return node.dead &&
           std::binary_search(row.members.begin(), row.members.end(), id) &&
           !std::binary_search(row.wanted.begin(), row.wanted.end(), id);
  });
}

void MemberReplacer::Poll() {
  const Nanos now = env_->clock->Monotonic();
  if (now < next_poll_ || *change_in_flight_) return;
  next_poll_ = now + shard::ReportInterval(options_.balancer);
  const std::vector<shard::GroupMembers> rows = MembersOfAllGroups();
  for (shard::GroupMembers row : rows) {
    const auto report = reports_.find(row.group);
    if (report == reports_.end()) continue;
    const std::vector<NodeId>& voters = report->second.voters;
    const bool done = row.wanted == voters;
    if (row.members == voters && !done) continue;
    if (done && groups_in_replacement_.erase(row.group) > 0)
      WR_MARK(kMemberReplaced);
    row.members = voters;
    if (done) row.wanted.clear();
    return WriteMembers(row);
  }
  if (client_->directory().cached_directory().paused()) return;
  const std::vector<shard::NodeState> nodes = NodeStates();
  const auto next = shard::NextReplacement(rows, nodes);
  if (!next) return;
  if (ReplacesDeadMember(*next, nodes))
    groups_in_replacement_.insert(next->group);
  WriteMembers(*next);
}

void MemberReplacer::WriteMembers(const shard::GroupMembers& row) {
  if (env_->trace->enabled(env::Component::kMembership)) {
    env_->trace->Log(env::Component::kMembership, "group.members",
                     RowText(row));
  }
  *change_in_flight_ = true;
  client_->directory().Change(
      [row](shard::Directory* directory) {
        return directory->SetMembers(row)
                   ? absl::OkStatus()
                   : absl::FailedPreconditionError("the row has changed");
      },
      [writing = change_in_flight_](const absl::Status&) { *writing = false; });
}

}  // namespace wringer::node
