// Records the log that each leader had when its term began.
//
// A leader continues its own log. So every replica that follows it drops the
// entries that the leader lacks, and the failover explains their loss. Entries
// that the leader had must stay.
//
// The first replica that appends an entry of a term leads that term, because a
// leader appends before it sends. After a power loss it may have neither that
// entry nor the term on disk, and may begin the same term again with another
// log. Receiving old entries of the term from another leader does not count as
// beginning it again.
#ifndef WR_SIM_ORACLE_LOG_LEADER_LOGS_H_
#define WR_SIM_ORACLE_LOG_LEADER_LOGS_H_

#include <vector>

#include "absl/container/btree_map.h"
#include "sim/oracle/log/term_runs.h"
#include "sim/oracle/oracle.h"

namespace wringer::sim {

class LeaderLogs final : public Oracle {
 public:
  void OnBoot(NodeId node, Incarnation) override { Of(node).boots = true; }
  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnInstalled(const replica::SnapshotInstalledAt& installed) override {
    Of(installed.node).entries.Restart(installed.position);
  }
  void OnServing(const replica::ReplicaView& view) override;
  void OnRole(const replica::RoleChanged& role) override;
  void OnDeath(const DeathNotice& death) override {
    if (death.disk_wiped) Of(death.node).entries.Restart({});
  }

  // Whether the entry was in the log of the leader of `term` when that term
  // began. False if the term is not known.
  bool LeaderHad(Term term, LogPosition entry) const;

 private:
  struct Log {
    TermRuns entries;    // durable or not
    bool boots = false;  // recovery has not reported its result yet
    // When the term of the last entry changed: the new term, and the log before
    // that entry was appended.
    Term newest;
    TermRuns before_newest;
  };

  Log& Of(NodeId node) {
    if (node.value() >= logs_.size()) logs_.resize(node.value() + 1);
    return logs_[node.value()];
  }

  std::vector<Log> logs_;  // by node number
  // For each term, the log of its leader when the term began.
  absl::btree_map<Term, TermRuns> terms_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_LOG_LEADER_LOGS_H_
