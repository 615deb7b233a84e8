// Checks reads of leaderless groups against the copies that the owners of a key
// really held. The two rules below hold for any quorum sizes, even with wrong
// clocks and other faults.
//
//   overlap  if n - r + 1 of the n owners held a version throughout a read, the
//            read returns that version or a newer one, because it asks r
//            owners and so reaches at least one of them
//   store    a store never replaces a version by an older one, and removes only
//            tombstones that have expired
//
// So a stale response is accepted only if the copies were really missing.
// HintOracle checks that enough copies existed when a write was acknowledged.
// Together, the two oracles ensure that an acknowledged write is lost only if
// its owners lose their disks.
//
// The copies of a node that is down still count. The oracle forgets them at a
// wipe. If the design does not sync, it also forgets them at a power loss or
// when the disk is corrupted. If the design syncs, a node with a corrupted or
// restored disk reports its remaining data at the next boot; HintOracle checks
// whether it may serve with that data.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_OVERLAP_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_OVERLAP_ORACLE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/base/slice.h"
#include "sim/systems/kv/oracle/leaderless/store_mirror.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class OverlapOracle final : public Oracle {
 public:
  // The result that a client got. `call_event` and `response_event` are the
  // numbers of the simulator's events in which the operation was called and
  // answered.
  struct Response {
    OpId op;
    Slice key;
    std::uint64_t call_event = 0;
    std::uint64_t response_event = 0;
    Nanos at = 0;
    NodeId responder{};  // the node that answered
    // reads: the write whose version was returned; 0: none.
    OpId observed_write{};
  };

  // `mirror` gives the owners of a key. A node keeps a tombstone for
  // `keeps_tombstones` after the deletion, by its own clock; 0: forever.
  // Pointers must outlive the oracle.
  OverlapOracle(const CopyGuarantees& promises, Nanos keeps_tombstones,
                StoreMirror* mirror, const World* world, FindingLog* log)
      : guarantees_(promises),
        tombstone_lifetime_(keeps_tombstones),
        mirror_(mirror),
        world_(world),
        findings_(log) {}

  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer) override;
  void OnDeath(const NodeCrashEvent& death) override {
    const bool lost = death.disk_wiped ||
                      (death.MayHaveLostUnsyncedData() && !guarantees_.synced);
    if (lost) ForgetCopiesOn(death.node);
  }
  void OnDiskCorrupted(NodeId node) override {
    if (!guarantees_.synced) ForgetCopiesOn(node);
    corrupt_nodes_.insert(node);
  }
  void OnBoot(NodeId node, Incarnation) override {
    if (corrupt_nodes_.erase(node) > 0) ForgetCopiesOn(node);
  }
  void OnSilentLoss(NodeId node) override { ForgetCopiesOn(node); }
  void OnClockStep(NodeId node) override { UpdateMaxWallTime(node); }

  // Call these after the load, once for each response. JudgeRead reports a read
  // that breaks the rule "overlap". It returns true if this check would have
  // caught a read that misses an acknowledged write.
  bool JudgeRead(const Response& read);
  // True if the write is newer than all writes that were acknowledged before it
  // was called, and some owner holds its version or a newer one. The second
  // condition is skipped if a tombstone of the key was ever removed.
  bool JudgeWrite(const Response& write) const;

 private:
  using Version = replication::Version;
  struct VersionSince {
    std::uint64_t event = 0;
    Version version;
  };
  struct Copy {
    NodeId owner;
    Version version;
    bool tombstone = false;
  };
  struct Copies {
    std::vector<Copy> held;
    std::vector<VersionSince> min_readable;  // oldest version a read may return
    std::vector<VersionSince> acknowledged;  // newest acknowledged version
    // The events in which a tombstone was garbage collected.
    std::vector<std::uint64_t> purge_events;
  };

  Copies& CopiesOf(Slice key);
  // Returns the latest time that the wall clock of the node has ever shown.
  Nanos UpdateMaxWallTime(NodeId node);
  void CheckTombstoneAge(const replica::StoreChanged& removal,
                         const Copy& tombstone);
  void ForgetCopiesOn(NodeId node);
  void UpdateMinReadable(Copies* copies) const;
  Version VersionOf(OpId op) const;
  // Returns the version that was current at the end of event `at`.
  static Version VersionAt(const std::vector<VersionSince>& values,
                           std::uint64_t at);
  // Returns the oldest version that was current between the events `from` and
  // `to`.
  static Version OldestVersionBetween(const std::vector<VersionSince>& values,
                                      std::uint64_t from, std::uint64_t to);

  const CopyGuarantees guarantees_;
  const Nanos tombstone_lifetime_;
  StoreMirror* const mirror_;
  const World* const world_;
  FindingLog* const findings_;
  StringMap<Copies> keys_;
  std::set<NodeId> corrupt_nodes_;  // nodes corrupted since their last boot
  std::map<NodeId, Nanos> max_wall_time_;  // see UpdateMaxWallTime
  // The greatest version that each write got. Never iterated.
  absl::flat_hash_map<OpId, Version> versions_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_OVERLAP_ORACLE_H_
