// What the oracles know at the end of a run, as plain data.
// sim/systems/kv/verdict judges it.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_ORACLE_FACTS_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_ORACLE_FACTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/types.h"

namespace wringer::sim {

// Entries that replicas had executed but that no log contains at the end.
struct LogForks {
  struct DroppedOp {
    OpId op;
    // True if the leader that continued the log lacked the entry when its term
    // began, or if no leader continued the log.
    bool by_failover = false;
    // The remaining log has another entry with this operation, and the dropped
    // entry had no effect.
    bool was_duplicate = false;
    // The operation took effect in the remaining log, without this entry.
    bool reapplied_after_fork = false;
  };
  std::vector<DroppedOp> dropped;
  // Terms that still have an entry in the log. The other terms were abandoned,
  // and the responses of their leaders may be wrong.
  std::vector<Term> surviving_terms;
};

// How many responses of a leaderless group were checked against the copies that
// existed.
struct CopyCoverage {
  std::uint64_t responses = 0;
  std::uint64_t judged = 0;
};

// What became of the tombstones of expired values.
struct PurgeResult {
  std::uint64_t tombstones = 0;  // that the replicas were allowed to purge
  std::vector<std::string> unpurged_keys;  // the keys of those that stayed
};

struct WriteConflicts {
  std::uint64_t acknowledged = 0;        // acknowledged writes
  std::uint64_t lost = 0;                // acknowledged writes that were lost
  std::uint64_t dropped = 0;             // values replaced without being seen
  std::uint64_t resurrected = 0;         // values that came back
  std::uint64_t changes = 0;             // acknowledged counter and set updates
  std::uint64_t changes_missing = 0;     // updates missing at the end
  std::uint64_t changes_duplicated = 0;  // additions that took effect twice

  std::uint64_t changes_wrong() const {
    return changes_missing + changes_duplicated;
  }
  // Counts lost writes and missing updates together.
  std::uint64_t all_lost() const { return lost + changes_missing; }
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_ORACLE_FACTS_H_
