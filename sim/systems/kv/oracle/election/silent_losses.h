// Tracks silent losses: log entries that a corrupted disk lost and whose loss
// recovery cannot detect.
//
// Recovery detects corruption of an entry only if a later record proves that
// the entry was durable (LogStore::loss_detectable_upto). Corruption of entries
// without this proof looks like a write that a crash interrupted. The node then
// restarts with a shorter log, and votes for candidates that lack the lost
// entries. No design with such a log can prevent this, so the commit oracle
// does not count these votes.
//
// A loss counts as silent in two cases:
//  - A fault corrupted the disk, and only entries after
//  LogStore::loss_detectable_upto are
//    missing.
//  - A fault removed synced data and left no sign of it (OnSilentLoss), and the
//    node restarts with a shorter log without noticing the loss.
// Every other loss is a bug, and the oracles report it.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_SILENT_LOSSES_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_SILENT_LOSSES_H_

#include <functional>
#include <utility>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class SilentLosses final : public Oracle {
 public:
  // `on_loss` is called with the node for each silent loss that this class
  // finds without the help of OnSilentLoss. It must not be empty.
  SilentLosses(const ReplicaProbe* probe, std::function<void(NodeId)> on_loss)
      : probe_(probe), on_loss_(std::move(on_loss)) {}

  void OnServing(const replica::ReplicaView& view) override;
  void OnDeath(const NodeCrashEvent& death) override;
  void OnDiskCorrupted(NodeId node) override;
  void OnSilentLoss(NodeId node) override { disks_[node].rolled_back = true; }
  // Reports how far the node's log is durable and proven. Call it after each
  // event in which the log may have changed.
  void OnLogPositions(NodeId node, LogPosition durable, LogPosition proven);

  // How far the log of `node` reached before its greatest silent loss; 0/0 if
  // there was none.
  LogPosition LogEndBeforeLoss(NodeId node) const;
  // All nodes with a silent loss, ascending.
  std::vector<NodeId> NodesWithLoss() const;

 private:
  struct Disk {
    LogPosition durable;  // this and `proven` are from the last OnLogPositions
    LogPosition proven;
    // Set when the disk is corrupted a second time since the last start. That
    // corruption may have destroyed the record which proves that the entries up
    // to this position were durable.
    LogPosition maybe_undetected_end;
    bool corrupt = false;  // since the last start
    // Corrupted during the current boot, maybe after recovery had read these
    // bytes.
    bool corrupted_in_boot = false;
    bool rolled_back = false;  // OnSilentLoss was called since the last start
    LogPosition max_durable;   // the greatest `durable`, also on earlier disks
    LogPosition end_before_loss;
  };

  const ReplicaProbe* const probe_;
  const std::function<void(NodeId)> on_loss_;
  ByNode<Disk> disks_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_SILENT_LOSSES_H_
