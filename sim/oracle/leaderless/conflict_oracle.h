// Counts the acknowledged writes that were lost in conflicts: another write
// replaced them although its coordinator had not seen them.
//
// A write has "seen" the value that its coordinator's store held before it, and
// everything that this value had seen. Values with dots
// (engine/replication/dotted.h) carry this information themselves. A write is
// lost if no value at the end of the run has seen it.
//
// A store must never replace a value with dots by a value that has not seen it,
// even after a disk fault. The oracle checks this at each change, because a
// later write of the same node would hide the loss from a check at the end.
//
// The opposite is also an error: a value with dots comes back after a write
// replaced it, although the write's coordinator held the value when the write
// was called. Exception: after a tombstone has expired and was removed, a node
// that was down may bring the deleted value back.
//
// Counters and sets ("counter/0") are not judged by versions. CompareMerges in
// sim/workload compares their values at the end with what clients did.
//
// For designs in which each coordinator stores every key.
#ifndef WR_SIM_ORACLE_LEADERLESS_CONFLICT_ORACLE_H_
#define WR_SIM_ORACLE_LEADERLESS_CONFLICT_ORACLE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "sim/oracle/oracle.h"

namespace wringer::sim {

struct WriteConflicts {
  std::uint64_t answered = 0;         // acknowledged writes
  std::uint64_t lost = 0;             // acknowledged writes that were lost
  std::uint64_t dropped = 0;          // values replaced without being seen
  std::uint64_t revived = 0;          // values that came back
  std::uint64_t changes = 0;          // acknowledged counter and set updates
  std::uint64_t changes_missing = 0;  // updates missing at the end
  std::uint64_t changes_doubled = 0;  // additions that took effect twice

  std::uint64_t changes_wrong() const {
    return changes_missing + changes_doubled;
  }
  // Lost in any way.
  std::uint64_t all_lost() const { return lost + changes_missing; }
};

class ConflictOracle final : public Oracle {
 public:
  // `world` must outlive the oracle.
  explicit ConflictOracle(const World* world) : world_(world) {}

  void OnBoot(NodeId node, Incarnation) override;
  void OnDiskDamaged(NodeId node) override { damaged_.insert(node); }
  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnWriteAnswered(const replica::WriteAnswered& answer) override;
  void OnDeath(const DeathNotice& death) override;

  // `called` gives the event in which an acknowledged write was called.
  using CalledAt = absl::flat_hash_map<OpId, std::uint64_t>;
  WriteConflicts Count(const CalledAt& called) const;
  // What counters and sets hold at the end, by key.
  std::map<std::string, std::string> Merged() const;

 private:
  // For each node, the time of its newest write that a value has seen.
  using Known = std::map<NodeId, std::uint64_t>;
  struct Held {
    replication::Version version;
    Known known;                     // of values with dots
    replication::Versioned value{};  // with dots, or of a counter or set
  };
  struct Key {
    absl::btree_map<NodeId, Held> held;  // by store
    // For each write without dots, what its coordinator held before it.
    absl::btree_map<replication::Version, replication::Version> before;
    std::vector<replication::Version> answered;
    // By store: the registers that it held, and the event in which each
    // arrived.
    absl::btree_map<NodeId, std::map<replication::Version, std::uint64_t>> came;
    std::vector<Held> collected;  // removed tombstones
    std::set<replication::Version> dropped;
  };

  static Known KnownAtEnd(const Key& key);
  // Called when a store replaces `held` by `next`.
  static void NoteDropped(const Held& held, const replication::Versioned& next,
                          Key* key);
  // The value that all stores will hold after they have exchanged their data.
  static replication::Versioned ValueAtEnd(const Key& key);
  std::uint64_t CountRevived(const Key& key, const CalledAt& called) const;

  const World* const world_;
  absl::btree_map<std::string, Key> keys_;
  std::set<NodeId> damaged_;  // lost data at some time
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_LEADERLESS_CONFLICT_ORACLE_H_
