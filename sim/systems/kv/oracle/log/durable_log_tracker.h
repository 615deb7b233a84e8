// Which log entries each replica ever held durably, as far as is known.
//
// Oracles use this to count the copies of an entry. A copy must have the same
// term and index. Entries appended after a truncation count only once they are
// durable. A copy counts even if a fault destroyed it later, because a leader
// that relied on this copy made no mistake.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_DURABLE_LOG_TRACKER_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_DURABLE_LOG_TRACKER_H_

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "sim/systems/kv/oracle/log/term_runs.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

// The base class of the oracles that count copies.
class DurableLogTracker : public Oracle {
 public:
  // `replicas` in ascending order.
  DurableLogTracker(std::vector<NodeId> replicas, const ReplicaProbe* probe)
      : probe_(probe), replicas_(std::move(replicas)) {
    if (!replicas_.empty()) replica_logs_.resize(replicas_.back().value() + 1);
  }

  // The replica has appended entries; they need not be durable yet.
  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnPromise(const replica::PromiseSent& sent) final {
    NoteDurable(sent.node, sent.promise->log);
  }
  void OnServing(const replica::ReplicaView& view) final { NoteDurable(view); }
  // Records that the node's log is durable up to `upto`.
  void NoteDurable(NodeId node, LogPosition upto);
  void NoteDurable(const replica::ReplicaView& view);
  // A snapshot replaced the log. The entries that it covers count as held.
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) final;
  // Reads the durable position of every replica, because a replica may hold
  // entries that it has not acknowledged yet.
  void ReadAllDurablePositions() {
    for (const NodeId replica : replicas_) ReadDurablePosition(replica);
  }
  void ReadDurablePosition(NodeId replica) {
    if (const auto view = probe_->InspectReplica(replica)) NoteDurable(*view);
  }

  bool Holds(NodeId node, LogPosition entry) const;
  std::size_t CountCopies(LogPosition entry) const;
  // Term of the entry that the replica's log has at `index`; 0 if not known.
  Term TermAt(NodeId node, LogIndex index) const;

 protected:
  const ReplicaProbe* const probe_;

 private:
  struct ReplicaLog {
    TermRuns log;  // all entries, durable or not
    // Durable end of each older term.
    std::map<Term, LogIndex> durable_end_by_term;
    LogPosition newest_durable;  // durable end of the newest term
    LogIndex snapshot_end;       // end of the snapshot or checkpoint
  };
  // Null if the node's number is greater than those of all replicas.
  ReplicaLog* Find(NodeId node) {
    return node.value() < replica_logs_.size() ? &replica_logs_[node.value()]
                                               : nullptr;
  }

  const std::vector<NodeId> replicas_;
  std::vector<ReplicaLog> replica_logs_;  // by node number
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_DURABLE_LOG_TRACKER_H_
