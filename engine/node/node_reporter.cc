#include "engine/node/node_reporter.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "engine/base/marks.h"
#include "engine/node/node_frames.h"
#include "engine/replication/majority.h"

namespace wringer::node {
namespace {

using replication::Contains;
using Nodes = std::vector<NodeId>;

// Returns the nodes of `a` that are not in `b`. Both lists must be sorted.
Nodes Difference(const Nodes& a, const Nodes& b) {
  Nodes out;
  std::set_difference(a.begin(), a.end(), b.begin(), b.end(),
                      std::back_inserter(out));
  return out;
}

Nodes Union(const Nodes& a, const Nodes& b) {
  Nodes out;
  std::set_union(a.begin(), a.end(), b.begin(), b.end(),
                 std::back_inserter(out));
  return out;
}

}  // namespace

std::optional<replication::ChangeMembers> NextMembershipChange(
    const replication::Status& leader, const Nodes& wanted, bool joint) {
  if (!leader.voters_next.empty()) return std::nullopt;
  // A demoted member is new or has lost its disk. It counts as a voter here,
  // because it becomes one automatically when it has the data.
  const Nodes voters = Union(leader.voters, leader.demoted);
  const Nodes joining = Difference(wanted, voters);
  const Nodes leaving = Difference(voters, wanted);
  const Nodes strangers = Difference(joining, leader.learners);
  replication::ChangeMembers change{
      .ticket = {}, .voters = voters, .learners = leader.learners};
  if (!strangers.empty()) {
    change.learners = Union(leader.learners, strangers);
    return change;
  }
  if (joining.empty() && leaving.empty()) {
    if (leader.learners.empty()) return std::nullopt;
    change.learners.clear();  // remove learners that are no longer wanted
    return change;
  }
  // The leader must first have a response from each new member. Until then it
  // does not know whether the replica is empty.
  change.require_voter_response = true;
  if (joint) {
    change.voters = wanted;
    change.learners.clear();
  } else if (!joining.empty()) {
    change.voters = Union(voters, {joining.front()});
    change.learners = Difference(leader.learners, {joining.front()});
  } else if (Difference(leader.demoted, leaving).empty()) {
    change.voters = Difference(voters, {leaving.front()});
  } else {
    return std::nullopt;  // a new voter must have the data first
  }
  return change;
}

NodeReporter::NodeReporter(const ReporterOptions& options, env::Env* env,
                           ReplicaSet* replicas)
    : options_(options),
      env_(env),
      replicas_(replicas),
      removal_checker_(options.cluster, 4 * options.report_interval, env) {}

void NodeReporter::Start() { Report(); }

void NodeReporter::OnTimer(std::uint64_t) { Report(); }

void NodeReporter::Report() {
  env_->fibers->ArmTimer(options_.report_interval, this, 0);
  std::vector<shard::GroupReport> reports;
  for (const auto& replica : replicas_->all()) {
    if (!replica->is_leader()) continue;
    const replication::Status* const status = replica->status();
    // Do not report the voters while they are changing.
    if (!status->membership_settled || !status->demoted.empty()) continue;
    reports.push_back({replica->group(), status->term, status->voters});
  }
  std::string body;
  shard::EncodeReports(reports, &body);
  for (const NodeId node : ManagerCandidates()) {
    SendToNode(env_, options_.cluster, kClusterGroup, node,
               wire::FrameKind::kDirectoryRequest, body);
  }
}

// The shard manager runs on the leader of group 1. `members_by_group_` is in
// memory only, so after a restart of the whole cluster it does not tell who is
// in group 1. So a member of group 1 also reports to the voters that its
// replica knows. The other nodes then get the rows from that member
// (RespondToReport).
Nodes NodeReporter::ManagerCandidates() const {
  Nodes nodes = options_.directory_nodes;
  const auto moved = members_by_group_.find(kClusterGroup);
  if (moved != members_by_group_.end())
    nodes = Union(nodes, moved->second.AllNodes());
  const replica::Replica* const own = replicas_->Find(kClusterGroup);
  const replication::Status* const status =
      own == nullptr ? nullptr : own->status();
  return status == nullptr ? nodes : Union(nodes, status->voters);
}

void NodeReporter::RespondToReport(NodeId from) {
  std::vector<shard::GroupMembers> rows;
  for (const auto& [group, row] : members_by_group_) rows.push_back(row);
  if (rows.empty()) return;
  std::string body;
  shard::EncodeMembers(rows, &body);
  SendToNode(env_, options_.cluster, kClusterGroup, from,
             wire::FrameKind::kDirectoryReply, body);
}

void NodeReporter::OnReportResponse(Slice body) {
  std::vector<shard::GroupMembers> rows;
  if (!shard::DecodeMembers(body, &rows).ok()) return;
  for (const shard::GroupMembers& row : rows) {
    shard::GroupMembers& known = members_by_group_[row.group];
    if (row.version < known.version) continue;
    known = row;
    ReconcileGroup(row);
  }
}

void NodeReporter::ReconcileGroup(const shard::GroupMembers& row) {
  replica::Replica* const replica = replicas_->Find(row.group);
  if (replica == nullptr) {
    if (Contains(row.Target(), env_->self)) replicas_->Join(row.group);
    return;
  }
  if (!Contains(row.AllNodes(), env_->self)) {
    removal_checker_.QueryMembers(*replica, row.members);
  } else if (!Contains(row.Target(), env_->self) &&
             WR_MUTANT(kMemberLeavesEarly)) {
    return replicas_->Leave(row.group);
  }
  if (row.wanted.empty() || !replica->is_leader()) return;
  auto change = NextMembershipChange(*replica->status(), row.wanted,
                                     options_.supports_joint_consensus);
  if (!change) return;
  const replication::Status& status = *replica->status();
  for (const NodeId node : Difference(change->learners, status.learners)) {
    if (!replica->MayJoin(node)) return;
  }
  // The leader may refuse, for example because the last change is not committed
  // yet. The manager's next response then causes a retry.
  replica->ChangeMembers(*std::move(change));
}

void NodeReporter::OnMembersRequest(NodeId from, GroupId group, Slice body) {
  const replica::Replica* const replica = replicas_->Find(group);
  if (replica != nullptr) removal_checker_.Respond(from, body, *replica);
}

void NodeReporter::OnMembersResponse(NodeId from, GroupId group, Slice body) {
  const replica::Replica* const replica = replicas_->Find(group);
  if (replica == nullptr || !removal_checker_.OnResponse(from, body, *replica))
    return;
  // The directory may name this node as a member again by now.
  const auto row = members_by_group_.find(group);
  const bool wanted = row == members_by_group_.end() ||
                      Contains(row->second.AllNodes(), env_->self);
  if (wanted) return;
  const replication::Status* const status = replica->status();
  const bool has_old_state = status != nullptr && !status->lost_data;
  if (has_old_state && status->heard_leader_at < 0)
    WR_MARK(kReplacedNodeReturned);
  replicas_->Leave(group);
}

}  // namespace wringer::node
