#include "engine/server/daemon/monitor/membership_filter.h"

#include "absl/algorithm/container.h"
#include "engine/posix/network.h"
#include "engine/wire/messages.h"

namespace wringer::daemon {
namespace {

bool IsReplication(Slice frame) {
  wire::FrameHeader header;
  Slice body;
  return wire::DecodeFrame(frame, &header, &body).ok() &&
         header.kind == wire::FrameKind::kReplication;
}

}  // namespace

std::vector<NodeId> MembersIn(const replication::Status& status) {
  std::vector<NodeId> members = status.voters;
  for (const auto* more :
       {&status.voters_next, &status.learners, &status.demoted}) {
    members.insert(members.end(), more->begin(), more->end());
  }
  return members;
}

void MembershipFilter::OnMessage(NodeId from, Slice bytes) {
  const NodeId peer = posix::HostOf(from);
  if (peer == self_ || IsMember(peer) || IsReplication(bytes)) {
    return node_->OnMessage(from, bytes);
  }
  ++refused_messages_;
}

bool MembershipFilter::IsMember(NodeId peer) const {
  const auto& replicas = node_->replicas();
  if (!replicas.front()->capabilities().has_log)
    return configured_members_->contains(peer);
  return absl::c_any_of(replicas, [peer](const auto& replica) {
    const replication::Status* const status = replica->status();
    // Every message passes here, and the first search allocates nothing.
    return status != nullptr &&
           (absl::c_linear_search(status->voters, peer) ||
            absl::c_linear_search(MembersIn(*status), peer));
  });
}

std::optional<LogPosition> MembershipFilter::StablePosition() const {
  for (const auto& replica : node_->replicas()) {
    const replication::Status* const status = replica->status();
    if (status == nullptr || !status->membership_settled || status->lost_data)
      return {};
  }
  return node_->Find(kFirstDataGroup)->applied();
}

// A node that has a log and has lost nothing became a member by a committed
// entry of that log. If `at` is not before the end of that log, the other node
// knows this entry. So its newer membership is the result of a removal.
bool MembershipFilter::IsRemovedAt(LogPosition at) const {
  const replication::Status* const status =
      node_->Find(kFirstDataGroup)->status();
  return status != nullptr && !status->lost_data &&
         status->last_log.index > LogIndex{0} && status->last_log <= at;
}

}  // namespace wringer::daemon
