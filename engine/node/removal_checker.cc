#include "engine/node/removal_checker.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "engine/base/coding.h"
#include "engine/node/node_frames.h"

namespace wringer::node {

void RemovalChecker::QueryMembers(const replica::Replica& replica,
                                  const std::vector<NodeId>& members) {
  const Nanos now = env_->clock->Monotonic();
  MembersRequest& request_id = requests_[replica.group()];
  if (request_id.number != 0 && now < request_id.asked_at + min_interval_)
    return;
  request_id = {.number = ++last_request_id_, .asked_at = now, .responses = {}};
  std::string body;
  Writer(&body).Varint(request_id.number);
  for (const NodeId member : members) {
    SendToNode(env_, cluster_, replica.group(), member,
               wire::FrameKind::kMembersRequest, body);
  }
}

void RemovalChecker::Respond(NodeId from, Slice body,
                             const replica::Replica& replica) const {
  Reader in(body);
  shard::MembersReply response{.request_id = in.Varint(), .term = {}};
  const replication::Status* const status = replica.status();
  const bool works = replica.Inspect().state == replica::ReplicaState::kServing;
  if (!in.done() || !works) return;
  response.term = status->term;
  if (status->role == replication::Role::kLeader &&
      status->membership_settled) {
    response.voters = status->voters;
    std::merge(status->learners.begin(), status->learners.end(),
               status->demoted.begin(), status->demoted.end(),
               std::back_inserter(response.non_voters));
  }
  std::string reply;
  shard::EncodeMembersReply(response, &reply);
  SendToNode(env_, cluster_, replica.group(), from,
             wire::FrameKind::kMembersReply, reply);
}

bool RemovalChecker::OnResponse(NodeId from, Slice body,
                                const replica::Replica& replica) {
  shard::MembersReply response;
  const auto found = requests_.find(replica.group());
  if (!shard::DecodeMembersReply(body, &response).ok() ||
      found == requests_.end()) {
    return false;
  }
  MembersRequest& request_id = found->second;
  if (response.request_id != request_id.number) return false;
  request_id.responses[from] = std::move(response);
  const replication::Status* const status = replica.status();
  const bool promised =
      status != nullptr && (status->role == replication::Role::kLeader ||
                            status->heard_leader_at >= request_id.asked_at);
  return !promised && shard::HasLeft(env_->self, request_id.responses);
}

}  // namespace wringer::node
