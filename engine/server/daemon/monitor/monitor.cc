#include "engine/server/daemon/monitor/monitor.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::daemon {
namespace {

constexpr Nanos kReportInterval = 250 * kMillisecond;
constexpr Nanos kSilentAfter = 3 * kSecond;
// A member is behind if its disk lacks an entry that was committed this long
// ago.
constexpr Nanos kBehindAfter = 10 * kSecond;
constexpr Nanos kRejectedAfter = 5 * kSecond;     // see Monitor::Host
constexpr Nanos kUsersSyncTimeout = 2 * kSecond;  // see KnowsUsers
constexpr Nanos kWarnInterval = 60 * kSecond;

// Reports use the last client id of each node.
NodeId MonitorEndpointOf(NodeId node) {
  return posix::FirstClientOf(node) + (posix::kClientsPerNode - 1);
}

std::uint32_t SaturatingSub(std::size_t a, std::size_t b) {
  return std::uint32_t(a - std::min(a, b));
}

}  // namespace

std::uint32_t FailureTolerance(const std::vector<NodeId>& voters,
                               const std::map<NodeId, Problem>& problems) {
  const auto healthy = absl::c_count_if(
      voters, [&problems](NodeId node) { return !problems.contains(node); });
  return SaturatingSub(std::size_t(healthy), voters.size() / 2 + 1);
}

Monitor::Monitor(NodeId self, posix::World* world, node::Node* node,
                 env::MessageBus* bus,
                 const MembershipFilter::Addresses* listed, Host* host)
    : self_(self),
      world_(world),
      node_(node),
      host_(host),
      filter_(self, node, listed),
      bus_(world->network().Join(MonitorEndpointOf(self))),
      started_(Now()),
      last_accepted_at_(started_) {
  bus->SetReceiver(&filter_);
  bus_->SetReceiver(this);
  world_->loop().Spawn("monitor", [this] { Run(); });
}

// ---- reports ----

void Monitor::Run() {
  for (;; world_->loop().Sleep(kReportInterval)) {
    for (const auto& replica : node_->replicas()) {
      if (replica->status() == nullptr) continue;
      std::deque<LogIndex>& commits = commit_history_[replica->group()];
      if (commits.empty()) commits.resize(kBehindAfter / kReportInterval);
      commits.pop_front();
      commits.push_back(replica->status()->commit);
    }
    SendReports();
  }
}

void Monitor::SendReports() {
  Report report{.address = filter_.configured_members().at(self_),
                .problem = host_->OwnProblem(),
                .users_version = host_->UsersVersion()};
  for (const auto& replica : node_->replicas()) {
    if (replica->status() == nullptr) continue;
    GroupReport& group = report.groups[replica->group()];
    group.leader = replica->status()->leader;
    group.durable = replica->log().durable().log.index;
    if (replica->is_leader()) group.health = ComputeHealth(*replica);
  }
  for (const auto& [peer, address] : filter_.configured_members()) {
    if (peer == self_) continue;
    const Report* const theirs = ReportOf(peer);
    const bool lacks_users = theirs != nullptr && filter_.IsMember(peer) &&
                             theirs->users_version < report.users_version;
    report.users = lacks_users ? host_->UsersText() : "";
    bus_->Send(MonitorEndpointOf(peer), EncodeReport(report));
  }
}

void Monitor::OnMessage(NodeId from, Slice bytes) {
  const NodeId peer = posix::HostOf(from);
  std::optional<Report> report = DecodeReport(bytes);
  if (!report) return;
  if (report->non_member_at) return OnRefusal(peer, *report->non_member_at);
  last_accepted_at_ = Now();
  if (!filter_.IsMember(peer)) return RefuseNonMember(peer, report->address);
  if (!report->users.empty()) host_->OnUsers(std::exchange(report->users, ""));
  knows_users_ |= report->users_version <= host_->UsersVersion();
  reports_[peer] = {.report = *std::move(report), .received_at = Now()};
}

bool Monitor::KnowsUsers() const {
  return knows_users_ || filter_.configured_members().size() == 1 ||
         Now() - started_ > kUsersSyncTimeout;
}

bool Monitor::UsersArePropagated() const {
  return absl::c_all_of(filter_.configured_members(),
                        [this](const auto& listed) {
                          const Report* const report = ReportOf(listed.first);
                          return report == nullptr ||
                                 !world_->network().connected(listed.first) ||
                                 report->users_version >= host_->UsersVersion();
                        });
}

const Report* Monitor::ReportOf(NodeId peer) const {
  const auto heard = reports_.find(peer);
  const bool recent = heard != reports_.end() &&
                      Now() - heard->second.received_at < kSilentAfter;
  return recent ? &heard->second.report : nullptr;
}

// ---- nodes that are no members ----

void Monitor::RefuseNonMember(NodeId peer, const std::string& address) {
  const std::optional<LogPosition> at = filter_.StablePosition();
  if (!at) return;
  // A node in node.toml is usually one that is about to join.
  if (!filter_.configured_members().contains(peer)) {
    world_->network().SetPeer(peer, address);
    if (Nanos& next = next_warning_[peer]; Now() >= next) {
      next = Now() + kWarnInterval;
      world_->log().LogAlways("peer.refused",
                              absl::StrCat(NodeName(peer), " is not a member"));
    }
  }
  bus_->Send(MonitorEndpointOf(peer), EncodeReport({.non_member_at = at}));
}

void Monitor::OnRefusal(NodeId by, LogPosition at) {
  const bool certain = filter_.IsRemovedAt(at);
  // A node that still has a leader or newer entries knows better than `by`.
  const replication::Status* const status =
      node_->Find(kFirstDataGroup)->status();
  const bool unwanted = status != nullptr && status->leader == kNoNode &&
                        status->last_log <= at &&
                        Now() - last_accepted_at_ > kRejectedAfter;
  if (certain || unwanted) host_->OnRejectedAsNonMember(by, certain);
}

// ---- health ----

Problem Monitor::ProblemOf(NodeId member,
                           const replica::Replica& replica) const {
  if (member == self_) return host_->OwnProblem();
  if (!world_->network().connected(member)) return Problem::kSilent;
  const Report* const report = ReportOf(member);
  if (report == nullptr) return Problem::kSilent;
  if (report->problem != Problem::kNone) return report->problem;
  if (!replica.capabilities().has_log) return Problem::kNone;
  const auto group = report->groups.find(replica.group());
  const auto commits = commit_history_.find(replica.group());
  const bool follows = group != report->groups.end() &&
                       group->second.leader == replica.status()->leader &&
                       (commits == commit_history_.end() ||
                        group->second.durable >= commits->second.front());
  return follows ? Problem::kNone : Problem::kBehind;
}

GroupHealth Monitor::ComputeHealth(const replica::Replica& replica) const {
  const replication::Status& status = *replica.status();
  const bool has_log = replica.capabilities().has_log;
  GroupHealth health;
  for (const NodeId member :
       has_log ? MembersIn(status) : replica.options().replication.members) {
    const Problem problem = ProblemOf(member, replica);
    if (problem != Problem::kNone) health.problems[member] = problem;
  }
  if (!has_log) {
    // Assume that all failed nodes store the same key. Reads and writes need
    // max(w, r) of its n copies, and one of the w copies must survive.
    const replication::QuorumOptions& q = replica.options().replication.quorum;
    health.tolerated_failures = SaturatingSub(
        std::min(q.n - std::max(q.w, q.r), q.w - 1), health.problems.size());
  } else if (status.leader != kNoNode) {
    health.tolerated_failures =
        FailureTolerance(status.voters, health.problems);
    if (!status.voters_next.empty()) {
      health.tolerated_failures =
          std::min(health.tolerated_failures,
                   FailureTolerance(status.voters_next, health.problems));
    }
  }
  return health;
}

GroupHealth Monitor::HealthOf(const replica::Replica& replica) const {
  const NodeId leader = replica.status()->leader;
  const Report* const report = ReportOf(leader);
  if (report != nullptr && world_->network().connected(leader)) {
    const auto group = report->groups.find(replica.group());
    if (group != report->groups.end() && group->second.health) {
      return *group->second.health;
    }
  }
  return ComputeHealth(replica);
}

Problem Monitor::problem() const {
  const Problem own = host_->OwnProblem();
  // Just after the start, the leader's view is that of the former process.
  if (own != Problem::kNone || Now() - started_ < kSilentAfter) return own;
  for (const auto& replica : node_->replicas()) {
    if (replica->status() == nullptr) continue;
    const GroupHealth health = HealthOf(*replica);
    const auto found = health.problems.find(self_);
    if (found != health.problems.end()) return found->second;
  }
  return Problem::kNone;
}

}  // namespace wringer::daemon
