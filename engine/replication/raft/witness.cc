// The leader's side of rule 10 in raft.h: when the witness gets an entry.
#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/replication/raft/raft.h"

namespace wringer::replication::raft {

LogIndex Raft::WitnessSendLimit() const {
  if (WR_MUTANT(kRaftWitnessAhead)) return log_.last().index;
  LogIndex end = durable_index_;
  for (const auto& [node, progress] : progress_) {
    const bool waits =
        node != witness_ && voters().Includes(node) && IsKeepingUp(progress);
    if (waits) end = std::min(end, progress.match);
  }
  return end;
}

bool Raft::NeedsWitness() const {
  if (!voters().Includes(witness_)) return true;  // the witness must catch up
  std::set<NodeId> in_step = {options_.self};
  for (const auto& [node, progress] : progress_) {
    const bool counts = !progress.lost_data && IsKeepingUp(progress);
    if (node != witness_ && counts) in_step.insert(node);
  }
  if (HasQuorum(voters(), in_step)) return WR_MUTANT(kRaftWitnessAhead);
  WR_MARK(kRaftWitnessNeeded);
  return true;
}

void Raft::ShipToWitness(Ready& ready) {
  WR_CHECK(leads());
  const auto it = progress_.find(witness_);
  if (it == progress_.end()) return;
  ReplicateTo(witness_, it->second, /*probe=*/false, ready);
}

void Raft::ResetDurableHistory() {
  durable_history_.clear();
  if (witness_ == kNoNode) return;
  durable_history_.resize(std::size_t(std::max<Nanos>(
      2, raft_options_.election.low / raft_options_.heartbeat)));
}

void Raft::SampleDurableIndex() {
  if (durable_history_.empty()) return;
  durable_history_.pop_front();
  durable_history_.push_back(durable_index_);
}

}  // namespace wringer::replication::raft
