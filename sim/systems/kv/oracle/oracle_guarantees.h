// The guarantees of the design under test, as plain data, so that oracles check
// only these. sim/systems/kv/design fills it in.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_ORACLE_GUARANTEES_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_ORACLE_GUARANTEES_H_

#include <cstddef>
#include <cstdint>

#include "engine/base/types.h"

namespace wringer::sim {

struct OracleGuarantees {
  // Data that a node promises as durable is synced, so it survives a power
  // loss.
  bool synced = true;
  // An executed entry is final: nothing else is ever executed at its index.
  // If `synced` is false, this holds only until a replica may have lost
  // unsynced entries (Oracle::OnUnsyncedLoss).
  bool applied_is_final = true;
  // Each backup that counts as in sync holds every acknowledged write.
  bool in_sync_holds_all = false;
  // There is only one replica, so data in a bad sector is lost. The node cannot
  // detect that the end of its log is missing (LogStore::loss_detectable_upto),
  // and writes other entries there.
  bool is_single_replica = false;
  // A snapshot never replaces a newer state of a replica.
  bool state_is_monotonic = true;
  // At most one leader in a term or epoch.
  bool one_leader = true;
  // A replica stores a term on disk before it leads in it. If false, the term
  // is durable only from the replica's first promise as leader.
  bool stores_term_first = true;
  // Leases are used, and every clock is within `drift_bound` until a fault.
  bool uses_leases = false;
  std::int64_t drift_bound = 0;  // the drift that leases assume, in ppm
  // Each replica in sync holds a lease, not only the leader.
  bool shared_leases = false;
  // The Raft witness: it votes and stores log terms, but no data. 0: none.
  NodeId witness{};
};

// What a leaderless design promises about the copies of a key.
struct CopyGuarantees {
  std::size_t n = 0;                   // owners of a key
  std::size_t w = 0;                   // copies before a write is acknowledged
  std::size_t r = 0;                   // owners that a workload read queries
  bool hints_count_as_copies = false;  // a hint counts as one of the `w` copies
  Nanos hint_ttl = 0;
  bool synced = true;  // a copy survives a power loss
  // Versions are taken from the clocks of the nodes.
  bool clock_versions = false;
  // Each region accepts writes independently, so writes may conflict.
  bool leaders_by_region = false;
  // If two writes are concurrent, both values are kept.
  bool keeps_siblings = false;

  // True if a write first reads from `r` owners, as with the version schemes
  // kAbd, kKeep and kMerge.
  bool WritesReadFirst() const { return !clock_versions || keeps_siblings; }
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_ORACLE_GUARANTEES_H_
