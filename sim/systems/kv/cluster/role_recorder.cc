#include "sim/systems/kv/cluster/role_recorder.h"

#include "sim/scenario/names.h"

namespace wringer::sim {

reports::NodeEventKind KindOf(replication::Role role) {
  switch (role) {
    case replication::Role::kLeader:
      return reports::NodeEventKind::kLeader;
    case replication::Role::kCandidate:
      return reports::NodeEventKind::kCandidate;
    case replication::Role::kLearner:
      return reports::NodeEventKind::kLearner;
    case replication::Role::kPeer:
      return reports::NodeEventKind::kPeer;
    case replication::Role::kStarting:
    case replication::Role::kFollower:
      break;
  }
  return reports::NodeEventKind::kFollower;
}

void RoleRecorder::OnRoleChanged(const replica::RoleChanged& change) {
  history_->AddGroupRole({.ns = world_->scenario_now(),
                          .node = history_->InternName(NodeName(change.node)),
                          .group = group_.value(),
                          .role = KindOf(change.role),
                          .term = change.term.value()});
}

}  // namespace wringer::sim
