// Checks that acknowledged writes of a leaderless group have enough durable
// copies, and that durable copies are not lost. The owners of a key are the
// nodes that must store it; the owner of a hint is the node it is kept for.
// The rules, each with the name under which a violation is reported:
//
//   hint   when a write is acknowledged, as many owners as its level requires
//          hold its version or a newer one. Hints count as copies if the level
//          or the design allows that
//   hint   a reply claims the level `any` (hints count as copies) only if the
//          client asked for it, or if the design counts hints
//   hint   a hint is dropped only when its owner has the version, or when the
//          hint is too old
//   store  a boot finds every version that was durable before, or a newer one,
//          unless the disk was corrupted or restored from a backup and the node
//          reports the loss
//
// An owner that once held a version counts as a copy even if it has lost its
// disk since, because the design did not cause that loss. Clocks that run fast
// let hints expire early, so the oracle accepts a hint as too old after half of
// its time to live.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_HINT_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_HINT_ORACLE_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/leaderless/store_mirror.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class HintOracle final : public Oracle {
 public:
  // `mirror` must get every event before this oracle does. `mirror`, `world`
  // and `log` must outlive the oracle.
  HintOracle(const CopyGuarantees& promises, StoreMirror* mirror,
             const World* world, FindingLog* log)
      : guarantees_(promises), mirror_(mirror), world_(world), findings_(log) {}

  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer) override;
  void OnDeath(const NodeCrashEvent& death) override;
  // A node with a corrupted disk may lose data only if it reports the loss. But
  // a node that does not sync may mistake the corruption for a torn write, so
  // it may lose data without a report.
  void OnDiskCorrupted(NodeId node) override {
    histories_[node].corrupt |= !guarantees_.synced;
    histories_[node].may_lose_data = true;
  }
  void OnSilentLoss(NodeId node) override { histories_[node].corrupt = true; }
  void OnServing(const replica::ReplicaView& view) override;

  // Node, key.
 private:
  using NodeKey = std::pair<NodeId, std::string>;
  struct NodeHistory {
    // The store's contents at the last death.
    StoreMirror::Items items_at_death;
    bool died = false;
    bool corrupt = false;        // the store may have lost data
    bool may_lose_data = false;  // may lose data if it reports the loss
  };
  struct Hint {
    replication::Version version;
    Nanos since = 0;
  };

  void OnHint(const replica::StoreChanged& change);
  bool EverHeld(NodeId node, Slice key,
                const replication::Version& version) const;
  // The number of copies that `answer` must have, by its write level.
  std::size_t RequiredCopies(const replica::WriteAcknowledged& answer) const;

  const CopyGuarantees guarantees_;
  StoreMirror* const mirror_;
  const World* const world_;
  FindingLog* const findings_;
  // The newest version that a node ever held durably.
  std::map<NodeKey, replication::Version> newest_ever_held_;
  // The hints that each node keeps, by owner and key.
  std::map<std::pair<NodeId, NodeKey>, Hint> hints_;
  ByNode<NodeHistory> histories_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_HINT_ORACLE_H_
