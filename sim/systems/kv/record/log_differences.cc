#include "sim/systems/kv/record/log_differences.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace wringer::sim {

void LogDifferences::OnAppended(const replica::EntriesAppended& appended) {
  TermRuns& log = logs_[appended.node];
  for (const replication::LogEntry& entry : *appended.entries) {
    log.Append(entry.position());
  }
}

void LogDifferences::OnSnapshotInstalled(
    const replica::SnapshotInstallFinished& installed) {
  logs_[installed.node].ResetTo(installed.position);
}

void LogDifferences::AfterEvent(const EventRecord& event) {
  const Nanos now = world_->scenario_now();
  // The scenario clock restarts at zero when the cluster is ready. If it had
  // reached `compare_at_` before that, the logs were compared too early.
  if (now < last_event_time_) done_ = false;
  last_event_time_ = now;
  if (done_ || (now < compare_at_ && event.number != last_event_number_))
    return;
  done_ = true;
  Compare();
}

void LogDifferences::Compare() {
  texts_.clear();
  NodeId newest;
  for (auto& [node, log] : logs_) {
    // Drop the entries that a fault or a new leader has truncated.
    if (const auto view = inspect_(node))
      log.TruncateAfter(view->log_last.index);
    const bool newer = newest == kNoNode || log.last() > logs_[newest].last();
    if (newer) newest = node;
  }
  if (newest == kNoNode) return;
  const TermRuns& best = logs_[newest];
  for (const auto& [node, log] : logs_) {
    const LogPosition common = log.LastCommonPosition(best);
    const LogIndex shorter = std::min(log.last().index, best.last().index);
    // Skip a log that is only shorter, or has no known common entry (entries
    // before a snapshot are not known).
    if (common == LogPosition() || common.index >= shorter) continue;
    const LogIndex at = common.index.next();
    texts_.push_back(
        absl::StrCat("entry ", at.value(), " has term ", log.TermAt(at).value(),
                     " on ", NodeName(node), " but term ",
                     best.TermAt(at).value(), " on ", NodeName(newest),
                     "; the logs agree up to entry ", common.index.value()));
  }
}

}  // namespace wringer::sim
