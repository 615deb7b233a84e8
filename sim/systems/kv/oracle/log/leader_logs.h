// Records the log that each leader had when its term began.
//
// A leader only appends to its own log. So its followers drop the entries that
// the leader lacks; this loss is an expected result of the failover. Entries
// that the leader had must stay.
//
// The first replica that appends an entry of a term leads that term, because a
// leader appends before it sends. A power loss may erase both that entry and
// the term from its disk. If the replica then becomes leader of the same term
// again, its new log replaces the recorded one. If it only receives entries of
// that term from another leader, the recorded log stays.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_LEADER_LOGS_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_LEADER_LOGS_H_

#include <map>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/log/term_runs.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class LeaderLogs final : public Oracle {
 public:
  void OnBoot(NodeId node, Incarnation) override {
    logs_[node].is_booting = true;
  }
  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override {
    logs_[installed.node].entries.ResetTo(installed.position);
  }
  void OnServing(const replica::ReplicaView& view) override;
  void OnRoleChanged(const replica::RoleChanged& role) override;
  void OnDeath(const NodeCrashEvent& death) override {
    if (death.disk_wiped) logs_[death.node].entries.ResetTo({});
  }
  void OnEntriesLost(Term term) override { log_at_term_start_.erase(term); }
  void OnSilentLoss(NodeId node) override {
    logs_[node].newest_term = Term();
    logs_[node].lost_silently = true;
  }

  // Whether the entry was in the log of the leader of `term` when that term
  // began. False if the term is not known.
  bool LeaderHad(Term term, LogPosition entry) const;

 private:
  struct Log {
    TermRuns entries;         // all entries, durable or not
    bool is_booting = false;  // recovery has not reported its result yet
    bool lost_silently = false;
    // Set when an entry with a different term is appended: that term, and the
    // log as it was before the entry.
    Term newest_term;
    TermRuns log_before_newest_term;
  };

  ByNode<Log> logs_;
  // For each term, the log of its leader when the term began.
  std::map<Term, TermRuns> log_at_term_start_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_LEADER_LOGS_H_
