#include "sim/systems/kv/oracle/election/amnesia_oracle.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {
void AmnesiaOracle::OnAppended(const replica::EntriesAppended& appended) {
  if (!enabled_) return;
  AcknowledgedLog& memory = current_logs_[appended.node];
  for (const replication::LogEntry& entry : *appended.entries) {
    if (memory.log.Append(entry.position())) continue;
    // A newer leader replaced entries that were not committed.
    memory.acknowledged_end =
        std::min(memory.acknowledged_end, entry.index.prev());
  }
}

void AmnesiaOracle::OnSnapshotInstalled(
    const replica::SnapshotInstallFinished& installed) {
  if (!enabled_) return;
  AcknowledgedLog& memory = current_logs_[installed.node];
  memory.log.ResetTo(installed.position);
  memory.acknowledged_end = installed.position.index;
}

void AmnesiaOracle::OnPromise(const replica::PromiseSent& sent) {
  if (!enabled_ || sent.promise->log == LogPosition()) return;
  LogIndex& promised = current_logs_[sent.node].acknowledged_end;
  promised = std::max(promised, sent.promise->log.index);
}

void AmnesiaOracle::OnApplied(const replica::EntryApplied& applied) {
  const LogIndex last = committed_log_.last().index;
  if (applied.position.index <= last) return;
  if (applied.position.index != last.next()) committed_log_.ResetTo({});
  committed_log_.Append(applied.position);
}

void AmnesiaOracle::OnDeath(const NodeCrashEvent& death) {
  if (!death.disk_wiped) return;
  AcknowledgedLog memory = std::exchange(current_logs_[death.node], {});
  memory.log.TruncateAfter(memory.acknowledged_end);
  if (memory.acknowledged_end > LogIndex()) {
    lost_logs_[death.node].push_back(std::move(memory.log));
  }
}

void AmnesiaOracle::CheckVotes(NodeId node) {
  const auto it = lost_logs_.find(node);
  if (it == lost_logs_.end()) return;
  const std::optional<LogPosition> from =
      probe_->ElectionOf(node).min_log_for_vote;
  if (!from) return;
  ++check_count_;
  findings_->MarkChecked(Rule::kAmnesia);
  std::erase_if(it->second, [&](const TermRuns& acknowledged) {
    const LogPosition owed = acknowledged.LastCommonPosition(committed_log_);
    if (*from < owed) {
      findings_->Add(
          node, "amnesia",
          absl::StrCat("would vote for any candidate",
                       from->index == LogIndex()
                           ? ""
                           : " whose log reaches " + PositionText(*from),
                       ", but before it lost its disk it had "
                       "acknowledged ",
                       PositionText(owed), ", which is committed"),
          owed.index);
      return true;
    }
    // Stop checking a lost log once the commit index has reached its end.
    return committed_log_.last().index >= acknowledged.last().index;
  });
  if (it->second.empty()) lost_logs_.erase(it);
}

}  // namespace wringer::sim
