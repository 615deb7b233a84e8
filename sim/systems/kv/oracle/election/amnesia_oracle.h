// Finds voters that vote too early after their disk was lost.
//
// A voter that loses its disk forgets which log entries it had acknowledged,
// including committed ones. It may vote again only when its log holds these
// committed entries again, or when every candidate must hold them. Two votes
// given too early can lose an acknowledged write (openraft's FAQ, "wipe the
// data of one node"; Michael et al., "Recovering Shared Objects Without Stable
// Storage", DISC 2017).
//
// When a node loses its disk, the oracle remembers the terms of the entries
// that the node had acknowledged. Later, the node must not be willing to vote
// for a log that lacks a committed one of these entries. So the oracle finds
// the bug even if no harmful election happens in the run; other checks would
// need that election.
//
// promise_oracle.h cannot check this, because it does not expect a node to keep
// its promises after a wipe.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_AMNESIA_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_AMNESIA_ORACLE_H_

#include <map>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/log/term_runs.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class AmnesiaOracle final : public Oracle {
 public:
  AmnesiaOracle(const ReplicaProbe* probe, FindingLog* log)
      : probe_(probe), findings_(log) {}

  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override;
  void OnPromise(const replica::PromiseSent& sent) override;
  void OnApplied(const replica::EntryApplied& applied) override;
  void OnDeath(const NodeCrashEvent& death) override;
  // A corrupted disk may lose entries before a later wipe, so stop tracking the
  // node's log.
  void OnDiskCorrupted(NodeId node) override { current_logs_[node] = {}; }
  // The node may now have an old copy of its disk, which shows no sign of the
  // wipe. So stop checking its votes.
  void OnSilentLoss(NodeId node) override { lost_logs_.erase(node); }
  void OnUnsyncedLoss() override { TurnOff(Waiver::kUnsyncedLoss); }
  void AfterEvent(NodeId node, const replication::Status*) {
    if (has_pending_checks()) CheckVotes(node);
  }

  // Whether a node has lost its disk and its votes must still be checked.
  bool has_pending_checks() const { return enabled_ && !lost_logs_.empty(); }

 private:
  void TurnOff(Waiver why) {
    enabled_ = false;
    findings_->TurnOff({Rule::kAmnesia}, why);
  }

  void CheckVotes(NodeId node);

  struct AcknowledgedLog {
    TermRuns log;               // as appended
    LogIndex acknowledged_end;  // end of the part that it acknowledged
  };

  bool enabled_ = true;
  const ReplicaProbe* const probe_;
  FindingLog* const findings_;
  ByNode<AcknowledgedLog> current_logs_;
  // For each node that lost its disk: the acknowledged part of its lost logs.
  std::map<NodeId, std::vector<TermRuns>> lost_logs_;
  TermRuns committed_log_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_AMNESIA_ORACLE_H_
