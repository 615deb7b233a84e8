// Checks that data is corrupted only by faults, and that scrubs report
// corruption.
//
//   damage    a replica discards its data, or halts, because of corruption only
//             after a fault
//   snapshot  a replica snapshot arrives corrupted only after a fault
//   scrub     a scrub reports the corruption that it reads
//
// After corruption, a replica restores its data from other replicas, or
// requests the snapshot again. So clients do not notice a node that corrupts
// its own data; only this oracle does.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_CORRUPTION_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_CORRUPTION_ORACLE_H_

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class CorruptionOracle final : public Oracle {
 public:
  // `nodes`: the nodes that may have a replica of the group.
  // `safe`: a power loss does not corrupt stored data.
  // `has_hidden_losses`: whether a node's disk has lost writes and this oracle
  // has not been told yet, for example because the page cache still has the
  // data. A scrub may already find such a loss.
  CorruptionOracle(std::vector<NodeId> nodes, bool safe,
                   std::function<bool(NodeId)> has_hidden_losses,
                   FindingLog* log)
      : nodes_(std::move(nodes)),
        power_loss_safe_(safe),
        has_hidden_losses_(std::move(has_hidden_losses)),
        findings_(log) {}

  void OnDiskCorrupted(NodeId node) override { MarkCorrupt(node); }
  // A failed write or sync loses only unsynced data. The running engine may
  // read that data, but after a restart it must not depend on it.
  void OnDiskError(NodeId node, bool read) override {
    if (read) return;
    if (!power_loss_safe_) return MarkCorrupt(node);
    nodes_with_failed_write_.insert(node);
    ever_corrupted_ = true;
  }
  void OnDeath(const NodeCrashEvent& death) override {
    // A wipe removes the corruption. But if the node dies while it discards
    // corrupt data, it may find the corruption again.
    const bool erased =
        death.disk_wiped && !quarantined_nodes_.contains(death.node);
    if (erased) corrupt_nodes_.erase(death.node);
    quarantined_nodes_.erase(death.node);
    // The node will read its disk again, and must find no corruption.
    if (!corrupt_nodes_.contains(death.node))
      findings_->MarkChecked(Rule::kDamage);
    scrub_states_.erase(death.node);
    nodes_with_failed_write_.erase(death.node);
    if (death.power_lost && !power_loss_safe_) MarkCorrupt(death.node);
  }
  void OnStateLost(NodeId node, const absl::Status& damage) override {
    quarantined_nodes_.insert(node);
    CheckCorruption(node, damage);
  }
  // A replica that cannot restore its data from others halts instead.
  void OnHalted(const replica::ReplicaHalted& halted) override {
    if (!absl::IsDataLoss(halted.why) || halted.diverged) return;
    if (quarantined_nodes_.contains(halted.node))
      return;  // OnStateLost has checked it
    CheckCorruption(halted.node, halted.why);
  }
  // The sender is unknown, so corruption of any disk may explain the bad
  // snapshot.
  void OnSnapshotCorrupt(NodeId node, const absl::Status& why) override {
    if (ever_corrupted_ ||
        std::any_of(nodes_.begin(), nodes_.end(), has_hidden_losses_)) {
      return;
    }
    findings_->Add(
        node, "snapshot",
        absl::StrCat("rejected a replica snapshot although no fault had "
                     "corrupted a disk: ",
                     why.message()));
  }
  void OnSnapshotInstalled(const replica::SnapshotInstallFinished&) override {
    if (!ever_corrupted_) findings_->MarkChecked(Rule::kSnapshot);
  }
  void OnCorruptionScrubbed(NodeId node) override {
    findings_->MarkChecked(Rule::kScrub);
    scrub_states_[node].step_read_corruption = true;
  }
  void OnScrubbed(NodeId node) override {
    const auto scrub = scrub_states_.find(node);
    if (scrub == scrub_states_.end() || !scrub->second.step_read_corruption)
      return;
    scrub->second.step_read_corruption = false;
    if (++scrub->second.missed_steps != kMaxScrubMisses) return;
    findings_->Add(node, "scrub",
                   absl::StrCat("scrubbed corrupt data ", kMaxScrubMisses,
                                " times without detecting it"));
  }

 private:
  // A scrub may ignore corruption of bytes that are no longer in use, so allow
  // a few misses.
  static constexpr int kMaxScrubMisses = 3;
  struct ScrubState {
    // The current step has read corrupted bytes.
    bool step_read_corruption = false;
    int missed_steps = 0;  // steps that read corruption but did not report it
  };

  void CheckCorruption(NodeId node, const absl::Status& damage) {
    if (corrupt_nodes_.contains(node) ||
        nodes_with_failed_write_.contains(node))
      return;
    if (has_hidden_losses_(node)) return;
    findings_->Add(
        node, "damage",
        absl::StrCat(
            "found corrupt data although no fault had corrupted its disk: ",
            damage.message()));
  }
  void MarkCorrupt(NodeId node) {
    corrupt_nodes_.insert(node);
    ever_corrupted_ = true;
  }

  const std::vector<NodeId> nodes_;
  const bool power_loss_safe_;
  const std::function<bool(NodeId)> has_hidden_losses_;
  FindingLog* const findings_;
  // Nodes with a disk that a fault has corrupted.
  std::set<NodeId> corrupt_nodes_;
  std::set<NodeId> nodes_with_failed_write_;  // since their boot
  bool ever_corrupted_ = false;
  // Nodes that found corruption since their boot.
  std::set<NodeId> quarantined_nodes_;
  std::map<NodeId, ScrubState> scrub_states_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_CORRUPTION_ORACLE_H_
