// Counts the acknowledged writes that were lost in conflicts: they were
// replaced by a write whose coordinator had not seen them.
//
// A write has "seen" the value that its coordinator's store held before the
// write, and everything that this value had seen. Values "with dots" (dotted
// version vectors, engine/replication/dotted.h) list the writes that they have
// seen. A write is lost if no value at the end of the run has seen it.
//
// If a value has dots, a store may replace it only by a value that has seen it.
// Only stores whose own disk was corrupted or wiped are exempt. The oracle
// checks this at each change, because a later write of the same node would hide
// the loss from a check at the end.
//
// The opposite error is that a replaced value comes back. A write replaces the
// values that its coordinator held when the write was called. If these values
// have dots, they must not come back. Exception: after a tombstone has expired
// and was removed, a node that was down may bring the deleted value back.
//
// Counters and sets (keys such as "counter/0") are not judged by versions.
// CompareMerges in sim/systems/kv/workload compares their final values with
// what clients did.
//
// This oracle applies to designs in which each coordinator stores every key.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_CONFLICT_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_CONFLICT_ORACLE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/base/slice.h"
#include "sim/harness/white_box_facts.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class ConflictOracle final : public Oracle {
 public:
  // `world` must outlive the oracle.
  explicit ConflictOracle(const World* world) : world_(world) {}

  void OnBoot(NodeId node, Incarnation) override;
  void OnDiskCorrupted(NodeId node) override { corrupt_nodes_.insert(node); }
  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer) override;
  void OnDeath(const NodeCrashEvent& death) override;

  // `called` gives the event in which an acknowledged write was called.
  using CallEventByOp = absl::flat_hash_map<OpId, std::uint64_t>;
  WriteConflicts CountConflicts(const CallEventByOp& called) const;
  // Returns the final values of counters and sets, by key.
  std::map<std::string, std::string> FinalMergedValues() const;

 private:
  // For each node, the time of its newest write that a value has seen.
  using VersionVector = std::map<NodeId, std::uint64_t>;
  struct StoredValue {
    replication::Version version;
    VersionVector causal_context;  // only for values with dots
    // Set if with dots, a counter or a set.
    replication::VersionedValue value{};
  };
  struct KeyState {
    std::map<NodeId, StoredValue> stored_values;  // by store
    // For each write without dots: the version that its coordinator held
    // before.
    std::map<replication::Version, replication::Version> predecessors;
    std::vector<replication::Version> acknowledged;
    // For each store: the versions of the values that it held, and the event in
    // which each one arrived.
    std::map<NodeId, std::map<replication::Version, std::uint64_t>>
        arrival_events;
    std::vector<StoredValue> purged_tombstones;  // removed tombstones
    std::set<replication::Version> dropped;
  };

  // What the final values of a key have seen.
  struct CausalHistory {
    bool has_dots = false;
    VersionVector newest;
    // Without dots: these values, those that they replaced, and so on.
    std::set<replication::Version> ancestors;
  };

  static CausalHistory FinalCausalHistory(const KeyState& key);
  // Called when a store replaces `held` by `next`.
  static void NoteDropped(const StoredValue& held,
                          const replication::VersionedValue& next,
                          KeyState* key);
  // The value that all stores will hold after they have exchanged their data.
  static replication::VersionedValue ValueAtEnd(const KeyState& key);
  std::uint64_t CountResurrected(const KeyState& key,
                                 const CallEventByOp& called) const;

  const World* const world_;
  StringMap<KeyState> keys_;
  std::set<NodeId> corrupt_nodes_;  // nodes that lost data at some time
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_CONFLICT_ORACLE_H_
