// Checks that data which a node has promised (by a vote, an acknowledgement or
// a reply) is durable when the promise is sent, and survives every later crash.
//
// There are four checks:
//   1. At the end of the event in which a promise was sent, the log store of
//      the node must report the promised entries as durable.
//   2. Recovery, run on a copy of the node's durable disk image, must also
//      find these entries. This check does not rely on the engine's reports.
//      It is slow, so it runs only for a few promises of each node: number 1,
//      8, 64 ..., the first after a power loss, and some after the disk began
//      to fail. It skips entries that an installed snapshot covers, because
//      the log on disk may still be the old one.
//   3. After a log was truncated at either end, such a recovery must still find
//      every entry that the log store reports as durable (rule `recovery`).
//      Of the truncations at the start, only number 1, 2, 4 ... are checked.
//   4. After the next boot, recovery must have found all promised data.
//
// Checks 2 and 3 are skipped if the design does not sync, or if the node's disk
// is corrupted.
//
// A promise about log entries ends if a new leader makes the node remove them.
// The leader may truncate the log, or replace it by a snapshot, which may end
// earlier or in an older term. A snapshot counts even if the node stored it and
// died before it could report that.
//
// A wiped disk cancels all promises. A corrupted disk cancels them if the node:
// - reports a loss or refuses to serve, or
// - cannot detect the loss, because no later record proves that the entries
//   existed (LogStore::loss_detectable_upto).
// A corrupted entry may stay in the log if recovery has reported it and the
// storage engine already contains its effects.
//
// Other checks seldom find such bugs: a replica that forgets an acknowledgement
// is usually repaired before the replicas visibly differ
// (tigerbeetle/tigerbeetle#843).
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_PROMISE_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_PROMISE_ORACLE_H_

#include <utility>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class PromiseOracle final : public Oracle, public WorldObserver {
 public:
  PromiseOracle(const OracleGuarantees& promises, const ReplicaProbe* probe,
                FindingLog* log)
      : guarantees_(promises), probe_(probe), findings_(log) {}

  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnPromise(const replica::PromiseSent& promise) override;
  void OnSnapshotInstalling(
      const replica::SnapshotInstalling& installing) override;
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override;
  void OnServing(const replica::ReplicaView& view) override;
  void OnRoleChanged(const replica::RoleChanged& change) override;
  void OnHalted(const replica::ReplicaHalted& halted) override;
  void OnDeath(const NodeCrashEvent& death) override;
  void OnDiskCorrupted(NodeId node) override;
  void OnSilentLoss(NodeId) override { silent_loss_ = true; }
  void OnStateLost(NodeId node, const absl::Status& damage) override;
  void OnDiskError(NodeId node, bool) override {
    node_promises_[node].forced_checks_left = kChecksAfterDiskError;
  }
  void AfterEvent(const EventRecord& event) override {
    if (!nodes_to_check_.empty()) CheckNewPromises();
    // Only a message or a snapshot can cause a node to truncate its log.
    const bool snapshot = std::exchange(snapshot_in_event_, false);
    if (event.kind == EventKind::kDelivery || snapshot) {
      DetectReplacedEntries(event.node);
    }
  }

  std::uint64_t shadow_recoveries() const { return shadow_recoveries_; }

 private:
  // A "shadow" is a recovery on a copy of the disk (checks 2 and 3).
  static constexpr std::uint64_t kFirstShadowRecovery = 1;
  static constexpr std::uint64_t kShadowRecoveryGrowth = 8;
  static constexpr std::uint64_t kLastShadowRecovery = 4096;
  static constexpr std::uint32_t kChecksAfterDiskError = 8;  // promises

  // What one node has promised.
  struct NodePromises {
    LogPosition promised_log_end;  // greatest log position promised
    LogPosition proven;  // the part of `log` whose corruption would be noticed
    MetaVersion promised_meta;  // greatest hard state promised
    // Greatest position promised as written to the page cache.
    LogPosition promised_written_end;
    Term term;  // the node's term, as last reported
    // Position of the snapshot that is replacing the log, and the node's term
    // when the installation began. {}: none.
    LogPosition installing_snapshot;
    Term installing_term;
    std::uint64_t promise_count = 0;  // so far
    std::uint64_t next_shadow_recovery = kFirstShadowRecovery;
    std::uint32_t forced_checks_left = 0;  // promises that still get check 2
    bool has_new_promise = false;  // made a promise in the current event
    bool damaged = false;          // a fault may have destroyed promised data
    bool ever_corrupted = false;
    // The disk was corrupted during the current boot, maybe after recovery had
    // read the corrupted data.
    bool corrupted_in_boot = false;
    bool power_lost = false;
    LogIndex log_end;   // index of the last appended entry
    LogIndex log_base;  // the log's base index, as last seen
    // Truncations at the start of the log.
    std::uint32_t prefix_truncations = 0;
    // Corrupted entries that the node's own recovery has reported, and whose
    // effects its state holds. Ascending.
    std::vector<LogIndex> known_corrupt_entries;
    // Corrupted entries because of which the node halted. A later boot may read
    // them from the page cache, although they are still corrupted on the disk.
    std::vector<LogIndex> corrupt_entries_at_halt;
    // Set when the log was truncated: run check 3 once the log is durable up to
    // this index. 0: no check is pending.
    LogIndex truncation_check_index;
  };

  void CheckNewPromises();
  void DetectReplacedEntries(NodeId node);
  static void CancelReplacedPromises(const replica::ReplicaView& view,
                                     NodePromises* ledger);
  // Records which entries the restarted node has found corrupt.
  static void UpdateCorruptEntries(const replica::ReplicaView& view,
                                   NodePromises* ledger);
  // Cancels the promises about entries that a snapshot replaced just before the
  // node died. Call it after the restart.
  static void CancelPromisesAfterInstall(const replica::ReplicaView& view,
                                         NodePromises* ledger);
  void CheckReportedDurable(NodeId node, const NodePromises& ledger,
                            const replica::ReplicaView& view);
  void CheckShadowRecovery(const replica::ReplicaView& view,
                           NodePromises* ledger);
  static void DetectPrefixTruncation(const replica::ReplicaView& view,
                                     NodePromises* ledger);
  void CheckAfterTruncation(const replica::ReplicaView& view,
                            NodePromises* ledger);

  const OracleGuarantees guarantees_;
  const ReplicaProbe* const probe_;
  FindingLog* const findings_;

  ByNode<NodePromises> node_promises_;
  std::vector<NodeId> nodes_to_check_;  // nodes that promised in this event
  // In the current event, the installation of a snapshot began or ended.
  bool snapshot_in_event_ = false;
  bool silent_loss_ = false;  // on any replica, at any time so far
  std::uint64_t shadow_recoveries_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_PROMISE_ORACLE_H_
