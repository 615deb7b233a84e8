// Remembers the tombstones that replicas have purged.
//
// The checkers identify each version of a key by the tag of the operation that
// wrote it, and a deletion by the tag in its tombstone. After a purge, a read
// returns only wire::AbsentTag. The ledger tells which tombstone was removed
// from the state that the read saw. So the history is the same as if tombstones
// stayed forever, and no checker needs to know about purges.
//
// It records only tombstones. If a purge removes a value, the key therefore
// seems to have gone back to an older version, which the checkers report.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_PURGE_LEDGER_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_PURGE_LEDGER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/shard/placement.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class PurgeLedger {
 public:
  // A `witness` executes entries without their commands, so it is ignored.
  PurgeLedger(shard::Placement placement, NodeId witness);
  ~PurgeLedger();

  // Must get all reports of the group's replicas. Valid as long as the ledger.
  Oracle* ObserverOf(GroupId group);

  // The tag of the last tombstone of the user key `key` that was purged, in the
  // state of `group` after the log entry `at`; 0 if there is none. This
  // includes purges by earlier owners of the key.
  OpId LastPurged(GroupId group, LogPosition at, Slice key) const;
  // The same for all keys, in the current state of the replica on `node`.
  StringMap<OpId> PurgedOn(GroupId group, NodeId node) const;

 private:
  class GroupLog;
  struct Purge {
    GroupId group;
    LogPosition position;
    std::uint64_t sequence = 0;       // see ReplicaState
    const Purge* previous = nullptr;  // in the same log
    StringMap<OpId> tombstones;
  };
  // What a replica has executed. Logs may diverge, so purges form a tree.
  struct ReplicaState {
    // Counts first executions of entries, in all groups. A key has one owner at
    // a time, so this orders the purges of different groups.
    std::uint64_t sequence = 0;
    const Purge* last_purge = nullptr;
  };

  OpId LastPurged(GroupId group, const ReplicaState& state, Slice key) const;

  const shard::Placement placement_;
  const NodeId witness_;
  std::uint64_t entries_executed_ = 0;
  std::map<GroupId, std::unique_ptr<GroupLog>> groups_;
  std::deque<Purge> purges_;
  StringMap<std::vector<const Purge*>> purges_by_key_;  // the oldest first
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_PURGE_LEDGER_H_
