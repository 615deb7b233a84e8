// A "thrifty" leader sends each entry at once only to the voters that it needs
// for a quorum. The other voters are "spare": they get the new entries at the
// end of a short period (rule 11 in raft.h).
#include <algorithm>
#include <set>
#include <vector>

#include "engine/base/marks.h"
#include "engine/replication/raft/raft.h"

namespace wringer::replication::raft {

void Raft::BeginThriftyPeriod(Ready& ready) {
  // With a witness no voter is spare, because rule 10 already decides which
  // voter gets entries late.
  if (witness_ != kNoNode) return;
  std::vector<NodeId> longest;
  for (const auto& [node, progress] : progress_) {
    if (voters().Includes(node)) longest.push_back(node);
  }
  std::stable_sort(longest.begin(), longest.end(), [this](NodeId a, NodeId b) {
    return MatchIndexOf(a) > MatchIndexOf(b);
  });
  std::set<NodeId> needed = {options_.self};
  if (HasQuorum(voters(), needed)) return;
  for (const NodeId node : longest) {
    progress_[node].is_spare_voter = HasQuorum(voters(), needed);
    needed.insert(node);
  }
  spare_send_limit_ = log_.last().index;
  ArmTimer(kThrifty, raft_options_.thrifty, ready);
}

void Raft::EndThriftyPeriod(Ready& ready) {
  const bool held_back = spare_send_limit_ < log_.last().index;
  spare_send_limit_.reset();
  for (auto& [node, progress] : progress_) progress.is_spare_voter = false;
  if (!leads() || !held_back) return;
  WR_MARK(kRaftSpareServed);
  BroadcastAppend(ready);
  BeginThriftyPeriod(ready);
}

}  // namespace wringer::replication::raft
