#include "sim/systems/kv/oracle/log/durable_log_tracker.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace wringer::sim {

void DurableLogTracker::OnAppended(const replica::EntriesAppended& appended) {
  ReplicaLog* const copy = Find(appended.node);
  if (copy == nullptr) return;
  copy->log.TruncateAfter(appended.entries->front().index.prev());
  for (const replication::LogEntry& entry : *appended.entries) {
    copy->log.Append(entry.position());
  }
}

void DurableLogTracker::NoteDurable(NodeId node, LogPosition upto) {
  ReplicaLog* const copy = Find(node);
  if (copy == nullptr || upto.index == LogIndex()) return;
  LogPosition& newest = copy->newest_durable;
  if (newest.index != LogIndex() && upto.term == newest.term) {
    newest.index = std::max(newest.index, upto.index);
    return;
  }
  if (upto > newest) {
    if (newest.index != LogIndex())
      copy->durable_end_by_term[newest.term] = newest.index;
    newest = upto;
  } else {
    const auto [it, first] =
        copy->durable_end_by_term.emplace(upto.term, upto.index);
    it->second = std::max(it->second, upto.index);
    // The first call for this term has already recorded the earlier terms.
    if (!first) return;
  }
  copy->log.ForEachTermEndBefore(upto, [&](LogPosition last) {
    LogIndex& held = last.term == newest.term
                         ? newest.index
                         : copy->durable_end_by_term[last.term];
    held = std::max(held, last.index);
  });
}

void DurableLogTracker::NoteDurable(const replica::ReplicaView& view) {
  NoteDurable(view.id, view.durable.log);
  ReplicaLog* const copy = Find(view.id);
  if (copy == nullptr) return;
  // A durable checkpoint covers the entries that were dropped from the log.
  copy->snapshot_end = std::max(copy->snapshot_end, view.log_base.index);
}

void DurableLogTracker::OnSnapshotInstalled(
    const replica::SnapshotInstallFinished& installed) {
  ReplicaLog* const copy = Find(installed.node);
  if (copy == nullptr) return;
  copy->log.ResetTo(installed.position);
  copy->snapshot_end = installed.position.index;
}

bool DurableLogTracker::Holds(NodeId node, LogPosition entry) const {
  if (node.value() >= replica_logs_.size()) return false;
  const ReplicaLog& copy = replica_logs_[node.value()];
  if (entry.index <= copy.snapshot_end) return true;
  if (entry.term == copy.newest_durable.term || entry.term == Term()) {
    if (copy.newest_durable.index >= entry.index) return true;
  }
  if (entry.term != Term()) {
    const auto held = copy.durable_end_by_term.find(entry.term);
    return held != copy.durable_end_by_term.end() &&
           held->second >= entry.index;
  }
  return absl::c_any_of(copy.durable_end_by_term,
                        [&](const auto& h) { return h.second >= entry.index; });
}

std::size_t DurableLogTracker::CountCopies(LogPosition entry) const {
  return std::size_t(absl::c_count_if(
      replicas_, [&](NodeId node) { return Holds(node, entry); }));
}

Term DurableLogTracker::TermAt(NodeId node, LogIndex index) const {
  return node.value() < replica_logs_.size()
             ? replica_logs_[node.value()].log.TermAt(index)
             : Term();
}

}  // namespace wringer::sim
