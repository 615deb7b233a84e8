// The leader's side of rule 10 in raft.h: when the witness gets an entry.
#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/replication/raft/raft.h"

namespace wringer::replication::raft {

LogIndex Raft::WitnessEnd() const {
  if (WR_MUTANT(kRaftWitnessAhead)) return log_.last().index;
  LogIndex end = durable_;
  for (const auto& [node, progress] : progress_) {
    const bool waits =
        node != witness_ && voters().Includes(node) && InStep(progress);
    if (waits) end = std::min(end, progress.match);
  }
  return end;
}

bool Raft::NeedsWitness() const {
  if (!voters().Includes(witness_)) return true;  // the witness must catch up
  std::set<NodeId> in_step = {options_.self};
  for (const auto& [node, progress] : progress_) {
    const bool counts = !progress.forgot && InStep(progress);
    if (node != witness_ && counts) in_step.insert(node);
  }
  if (HasQuorum(voters(), in_step)) return WR_MUTANT(kRaftWitnessAhead);
  WR_MARK(kRaftWitnessNeeded);
  return true;
}

void Raft::TellWitness(Ready& ready) {
  WR_CHECK(leads());
  const auto it = progress_.find(witness_);
  if (it == progress_.end()) return;
  Ship(witness_, it->second, /*probe=*/false, ready);
}

void Raft::StartBeats() {
  beats_.clear();
  if (witness_ == kNoNode) return;
  beats_.resize(
      std::size_t(std::max<Nanos>(2, raft_.election.low / raft_.heartbeat)));
}

void Raft::CountBeat() {
  if (beats_.empty()) return;
  beats_.pop_front();
  beats_.push_back(durable_);
}

}  // namespace wringer::replication::raft
