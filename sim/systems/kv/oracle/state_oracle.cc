#include "sim/systems/kv/oracle/state_oracle.h"

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {
StateOracle::AppliedEntry& StateOracle::AppliedEntryAt(LogIndex index) {
  WR_CHECK(index.value() > 0);
  const auto i = std::size_t{index.value() - 1};
  if (i >= applied_entries_.size()) applied_entries_.resize(i + 1);
  return applied_entries_[i];
}

void StateOracle::OnApplied(const replica::EntryApplied& applied) {
  ++check_count_;
  CheckCursor(applied);
  if (applied.node == guarantees_.witness) return;
  AppliedEntry& slot = AppliedEntryAt(applied.position.index);
  const bool known = slot.term != Term();
  const bool same = known && slot.term == applied.position.term &&
                    slot.payload_hash == applied.payload_hash;
  if (known) findings_->MarkChecked(Rule::kLog);
  // With cluster.server_tuning, the digest is always 0.
  if (same && applied.state_digest != 0) findings_->MarkChecked(Rule::kState);
  if (known && !same &&
      (applied_is_final_ || (slot.term == applied.position.term &&
                             !reused_terms_.contains(slot.term)))) {
    findings_->Add(
        applied.node, "log",
        absl::StrCat("applied ", PositionText(applied.position), ", but ",
                     slot.node == applied.node ? "it" : NodeName(slot.node),
                     " had applied a different entry at this index, from term ",
                     slot.term.value(), " (State Machine Safety)"),
        applied.position.index);
  }
  if (same && slot.state_digest != applied.state_digest &&
      reused_terms_.empty()) {
    findings_->Add(
        applied.node, "state",
        absl::StrCat("has a different state than ", NodeName(slot.node),
                     " after applying ", PositionText(applied.position)),
        applied.position.index);
  }
  if (!same) {
    slot = {.term = applied.position.term,
            .payload_hash = applied.payload_hash,
            .state_digest = applied.state_digest,
            .node = applied.node};
  }
}

void StateOracle::CheckCursor(const replica::EntryApplied& applied) {
  const auto cursor = std::exchange(cursors_[applied.node], applied.position);
  if (!cursor.has_value()) return;
  findings_->MarkChecked(Rule::kFence);
  const LogPosition before = *cursor;
  if (applied.position.index != before.index.next()) {
    findings_->Add(applied.node, "fence",
                   absl::StrCat("applied ", PositionText(applied.position),
                                before.index == LogIndex()
                                    ? " to an empty state"
                                    : " directly after " + PositionText(before),
                                applied.position.index > before.index
                                    ? ", skipping the entries in between"
                                    : ", moving backwards in its log"),
                   applied.position.index);
  } else if (applied.position.term < before.term) {
    findings_->Add(applied.node, "fence",
                   absl::StrCat("applied ", PositionText(applied.position),
                                " after ", PositionText(before)),
                   applied.position.index);
  }
}

void StateOracle::OnSnapshotInstalled(
    const replica::SnapshotInstallFinished& installed) {
  const auto cursor =
      std::exchange(cursors_[installed.node], installed.position);
  if (guarantees_.state_is_monotonic && cursor &&
      installed.position < *cursor) {
    findings_->Add(installed.node, "state",
                   absl::StrCat("installed a snapshot as of ",
                                PositionText(installed.position),
                                ", although it had already applied ",
                                PositionText(*cursor)),
                   installed.position.index);
  }
  if (installed.position.index == LogIndex()) return;
  if (installed.node == guarantees_.witness) return;
  const AppliedEntry& slot = AppliedEntryAt(installed.position.index);
  if (slot.term == installed.position.term &&
      slot.state_digest != installed.state_digest && reused_terms_.empty()) {
    findings_->Add(
        installed.node, "state",
        absl::StrCat("installed a snapshot as of ",
                     PositionText(installed.position),
                     " that differs from the state of ", NodeName(slot.node)),
        installed.position.index);
  }
}

}  // namespace wringer::sim
