// A leader commits only entries that are durable on a majority of its voters;
// during a joint configuration, on a majority of both the old and the new
// voters (Ongaro, Consensus: Bridging Theory and Practice, 2014, section 4.3).
//
// Whenever a leader's commit index advances, the oracle counts the voters that
// ever held the entry (durable_log_tracker.h). This finds entries that were
// committed with too few copies, even if they reach the other replicas a moment
// later and no election could expose the bug (commit_oracle.h).
//
// A leader's own copy counts once it is durable, like the copies of followers.
// A leader may commit and then change the membership within one event, so a
// majority of the voters at its previous commit is also accepted.
//
// A witness stores no data. So a leader may count it only after detecting that
// too few other voters keep up (Mark::kRaftWitnessNeeded). The oracle checks
// this rule only when all voters clearly keep up: the entry is recent, and
// every voter with data holds all entries that were committed before it.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_MAJORITY_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_MAJORITY_ORACLE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "engine/base/marks.h"
#include "sim/systems/kv/oracle/log/durable_log_tracker.h"
#include "sim/systems/kv/oracle/oracle.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class MajorityOracle final : public DurableLogTracker {
 public:
  // `nodes`: the voting group. `world` is needed if one of them is a witness.
  MajorityOracle(const OracleGuarantees& promises, std::vector<NodeId> nodes,
                 const ReplicaProbe* probe, FindingLog* log,
                 const World* world = nullptr)
      : DurableLogTracker(std::move(nodes), probe),
        witness_(world == nullptr ? kNoNode : promises.witness),
        world_(world),
        findings_(log) {}

  void OnRoleChanged(const replica::RoleChanged& role) override;
  void OnDeath(const NodeCrashEvent& death) override {
    leaders_.erase(death.node);
  }
  void OnUnsyncedLoss() override { TurnOff(Waiver::kUnsyncedLoss); }
  void AfterEvent(NodeId node, const replication::Status* status) {
    if (!enabled_ || status == nullptr) return;
    if (status->role == replication::Role::kLeader)
      AfterLeaderEvent(node, status);
  }

 private:
  void TurnOff(Waiver why) {
    enabled_ = false;
    findings_->TurnOff({Rule::kMajority}, why);
  }

  // `next` is empty, except in a joint configuration.
  struct Voters {
    std::uint64_t version = 0;
    std::vector<NodeId> current;
    std::vector<NodeId> next;
  };
  // Used with a witness: the last index of a leader's log, the time when it was
  // appended, and WitnessNeededCount() at that time.
  struct Append {
    LogIndex last;
    Nanos at = 0;
    std::uint64_t witness_needed_count = 0;
  };
  struct Leader {
    LogIndex commit;
    Voters voters;  // voters at its last commit; empty before the first
    std::deque<Append> uncommitted_appends{};
  };

  void AfterLeaderEvent(NodeId node, const replication::Status* status);
  void Check(NodeId node, const replication::Status& status, Leader* leader);
  bool MajorityHolds(const Voters& voters, LogPosition entry) const;
  std::uint64_t WitnessNeededCount() const {
    return world_->mark_counts[std::size_t(Mark::kRaftWitnessNeeded)];
  }
  void CheckWitness(NodeId node, LogPosition entry, Leader* leader);

  bool enabled_ = true;
  const NodeId witness_;
  const World* const world_;
  FindingLog* const findings_;
  std::map<NodeId, Leader> leaders_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_MAJORITY_ORACLE_H_
