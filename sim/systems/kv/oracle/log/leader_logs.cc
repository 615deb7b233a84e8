#include "sim/systems/kv/oracle/log/leader_logs.h"

namespace wringer::sim {

void LeaderLogs::OnAppended(const replica::EntriesAppended& appended) {
  Log& log = logs_[appended.node];
  // The node's log may be shorter than our copy of it, so cut the copy before
  // the first appended entry. This happens if a leader appends while it boots,
  // before OnServing reports the recovered log. It also happens if a node has
  // removed damaged entries after a loss of data.
  if (log.is_booting || log.lost_silently) {
    log.entries.TruncateAfter(appended.entries->front().index.prev());
  }
  for (const replication::LogEntry& entry : *appended.entries) {
    if (entry.term != log.entries.last().term) {
      log.newest_term = entry.term;
      log.log_before_newest_term = log.entries;
      log_at_term_start_.emplace(entry.term, log.entries);
    }
    log.entries.TruncateAfter(entry.index.prev());
    log.entries.Append(entry.position());
  }
}

void LeaderLogs::OnServing(const replica::ReplicaView& view) {
  Log& log = logs_[view.id];
  log.is_booting = false;
  log.entries.TruncateAfter(view.log_last.index);
}

// A new leader has already appended the first entry of its term when it reports
// its role. So its log at the election is `log_before_newest_term`.
void LeaderLogs::OnRoleChanged(const replica::RoleChanged& role) {
  const Log& log = logs_[role.node];
  const bool begins =
      role.role == replication::Role::kLeader && role.term == log.newest_term;
  if (begins) log_at_term_start_[role.term] = log.log_before_newest_term;
  // A single node reports its role before it appends. After a wipe, it leads
  // its former terms again, so the next append must replace the recorded log.
  if (role.role == replication::Role::kLeader &&
      role.term > log.entries.last().term) {
    log_at_term_start_.erase(role.term);
  }
}

bool LeaderLogs::LeaderHad(Term term, LogPosition entry) const {
  const auto term_start = log_at_term_start_.find(term);
  return term_start != log_at_term_start_.end() &&
         term_start->second.TermAt(entry.index) == entry.term;
}

}  // namespace wringer::sim
