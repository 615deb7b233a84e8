#include "sim/systems/kv/oracle/promise_oracle.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {
namespace {

std::string LogEndText(LogPosition end) {
  return end.index == LogIndex() ? "an empty log" : PositionText(end);
}

}  // namespace

void PromiseOracle::OnAppended(const replica::EntriesAppended& appended) {
  NodePromises& ledger = node_promises_[appended.node];
  const LogIndex first = appended.entries->front().index;
  if (first <= ledger.log_end) ledger.truncation_check_index = first;
  const auto replaced = [first](LogIndex damaged) { return damaged >= first; };
  std::erase_if(ledger.known_corrupt_entries, replaced);
  std::erase_if(ledger.corrupt_entries_at_halt, replaced);
  ledger.log_end = appended.entries->back().index;
  // A replica appends no entries while it installs a snapshot. So if a snapshot
  // is still pending here, the replica has refused it.
  ledger.installing_snapshot = {};
}

void PromiseOracle::OnSnapshotInstalling(
    const replica::SnapshotInstalling& installing) {
  NodePromises& ledger = node_promises_[installing.node];
  ledger.installing_snapshot = installing.position;
  ledger.installing_term = ledger.term;
  // If a disk has lost synced data and nobody noticed, a primary may restart
  // with a shorter log but the same term. Its snapshot then replaces entries
  // that were promised in this term. So cancel the promises after the snapshot.
  if (silent_loss_) {
    ledger.promised_log_end =
        std::min(ledger.promised_log_end, installing.position);
    ledger.promised_written_end =
        std::min(ledger.promised_written_end, installing.position);
  }
  snapshot_in_event_ = true;
}

void PromiseOracle::OnSnapshotInstalled(
    const replica::SnapshotInstallFinished& installed) {
  node_promises_[installed.node].installing_snapshot = {};
  snapshot_in_event_ = true;
}

void PromiseOracle::OnPromise(const replica::PromiseSent& sent) {
  const replication::Promise& promise = *sent.promise;
  const LogIndex log = std::max(promise.log.index, promise.written.index);
  if (log == LogIndex() && promise.meta == MetaVersion()) return;
  NodePromises& ledger = node_promises_[sent.node];
  ledger.promised_written_end =
      std::max(ledger.promised_written_end, promise.written);
  ledger.promised_log_end = std::max(ledger.promised_log_end, promise.log);
  ledger.promised_meta = std::max(ledger.promised_meta, promise.meta);
  check_count_ += sent.receivers;
  findings_->MarkChecked(Rule::kPromise);
  ledger.promise_count += sent.receivers;
  if (ledger.has_new_promise) return;
  ledger.has_new_promise = true;
  nodes_to_check_.push_back(sent.node);
}

void PromiseOracle::OnRoleChanged(const replica::RoleChanged& change) {
  node_promises_[change.node].term = change.term;
}

void PromiseOracle::CheckNewPromises() {
  for (const NodeId node : nodes_to_check_) {
    NodePromises& ledger = node_promises_[node];
    ledger.has_new_promise = false;
    const std::optional<replica::ReplicaView> view =
        probe_->InspectReplica(node);
    if (!view) continue;
    ledger.proven = view->log_loss_detectable_upto;
    CancelReplacedPromises(*view, &ledger);
    CheckReportedDurable(node, ledger, *view);
    const bool due = ledger.promise_count >= ledger.next_shadow_recovery &&
                     ledger.next_shadow_recovery <= kLastShadowRecovery;
    if (due) ledger.next_shadow_recovery *= kShadowRecoveryGrowth;
    if (due || ledger.forced_checks_left > 0)
      CheckShadowRecovery(*view, &ledger);
    if (ledger.forced_checks_left > 0) --ledger.forced_checks_left;
    DetectPrefixTruncation(*view, &ledger);
    CheckAfterTruncation(*view, &ledger);
  }
  nodes_to_check_.clear();
}

void PromiseOracle::DetectReplacedEntries(NodeId node) {
  NodePromises* const ledger = node_promises_.Find(node);
  if (ledger == nullptr) return;
  if (ledger->promised_log_end.index == LogIndex() &&
      ledger->promised_written_end.index == LogIndex()) {
    return;
  }
  const auto outlived = [ledger](const LogPosition& promised) {
    return promised != LogPosition() && ledger->term > promised.term;
  };
  if (!outlived(ledger->promised_log_end) &&
      !outlived(ledger->promised_written_end))
    return;
  const std::optional<replica::ReplicaView> view = probe_->InspectReplica(node);
  if (!view || view->state != replica::ReplicaState::kServing) return;
  CancelReplacedPromises(*view, ledger);
}

// A newer leader may replace entries that an older one did not commit. Within
// one term, promised entries must stay.
void PromiseOracle::CancelReplacedPromises(const replica::ReplicaView& view,
                                           NodePromises* ledger) {
  if (view.replication == nullptr) return;
  if (view.replication->term > ledger->promised_written_end.term) {
    // If the log now ends in another term, some promised entries were
    // replaced, or will be: the new entries need not be in the page cache yet.
    const bool kept = view.log_last.term == ledger->promised_written_end.term;
    ledger->promised_written_end =
        kept ? std::min(ledger->promised_written_end, view.log_last)
             : LogPosition{};
  }
  if (view.replication->term <= ledger->promised_log_end.term) return;
  const bool replaced =
      view.durable.log.term > ledger->promised_log_end.term &&
      view.durable.log.index <= ledger->promised_log_end.index;
  // `view` does not show how many promised entries remain before the replaced
  // ones. So do not require any of them.
  const LogPosition left = replaced ? LogPosition{} : view.durable.log;
  ledger->promised_log_end =
      std::min({ledger->promised_log_end, view.log_last, left});
}

// The node may have stored the snapshot of a newer leader and died before it
// reported the installation. Then its log begins after the snapshot.
void PromiseOracle::CancelPromisesAfterInstall(const replica::ReplicaView& view,
                                               NodePromises* ledger) {
  const LogPosition installed = std::exchange(ledger->installing_snapshot, {});
  if (installed == LogPosition() || view.log_base != installed) return;
  for (LogPosition* const promised :
       {&ledger->promised_log_end, &ledger->promised_written_end}) {
    if (promised->term >= ledger->installing_term) continue;
    *promised = std::min(*promised, installed);
  }
}

void PromiseOracle::CheckReportedDurable(NodeId node,
                                         const NodePromises& ledger,
                                         const replica::ReplicaView& view) {
  // Entries covered by a durable checkpoint or snapshot may be gone from the
  // log.
  const LogIndex kept = std::max(view.durable.log.index, view.log_base.index);
  if (ledger.promised_log_end.index > kept) {
    findings_->Add(node, "promise",
                   absl::StrCat("acknowledged the log up to ",
                                PositionText(ledger.promised_log_end),
                                view.durable.log.index == LogIndex()
                                    ? " while none of it was durable"
                                    : " while it was durable only up to " +
                                          PositionText(view.durable.log)),
                   ledger.promised_log_end.index);
  }
  if (ledger.promised_meta > view.durable.meta) {
    findings_->Add(
        node, "promise",
        absl::StrCat("reported hard state ", ledger.promised_meta.value(),
                     " as durable while only ", view.durable.meta.value(),
                     " was durable"));
  }
}

void PromiseOracle::CheckShadowRecovery(const replica::ReplicaView& view,
                                        NodePromises* ledger) {
  if (!guarantees_.synced || ledger->damaged) return;
  ++shadow_recoveries_;
  findings_->MarkChecked(Rule::kRecovery);
  const LogIndex promised = ledger->promised_log_end.index;
  const bool in_state =
      promised <= view.log_base.index && promised > view.durable.log.index;
  const std::string missing = probe_->MissingAfterPowerLoss(
      view.id, in_state ? LogPosition{} : ledger->promised_log_end,
      ledger->promised_meta, ledger->known_corrupt_entries);
  if (missing.empty()) return;
  findings_->Add(
      view.id, "promise",
      absl::StrCat("acknowledged data that would not survive a power loss: ",
                   missing),
      ledger->promised_log_end.index);
}

// Truncations at the beginning of the log are frequent, so only number 1, 2, 4,
// 8 ... of them are checked.
void PromiseOracle::DetectPrefixTruncation(const replica::ReplicaView& view,
                                           NodePromises* ledger) {
  if (view.log_base.index <= ledger->log_base) return;
  ledger->log_base = view.log_base.index;
  const bool due =
      (ledger->prefix_truncations & (ledger->prefix_truncations + 1)) == 0;
  ++ledger->prefix_truncations;
  if (due) ledger->truncation_check_index = view.log_last.index.next();
}

void PromiseOracle::CheckAfterTruncation(const replica::ReplicaView& view,
                                         NodePromises* ledger) {
  const LogPosition durable = view.durable.log;
  if (ledger->truncation_check_index == LogIndex() ||
      durable.index < ledger->truncation_check_index) {
    return;
  }
  ledger->truncation_check_index = LogIndex();
  if (!guarantees_.synced || ledger->damaged) return;
  ++shadow_recoveries_;
  const std::string missing = probe_->MissingAfterPowerLoss(
      view.id, durable, MetaVersion(), ledger->known_corrupt_entries);
  if (missing.empty()) return;
  findings_->Add(
      view.id, "recovery",
      absl::StrCat("truncated its log and reported it durable up to ",
                   PositionText(durable),
                   ", but it would not survive a power loss: ", missing),
      durable.index);
}

void PromiseOracle::UpdateCorruptEntries(const replica::ReplicaView& view,
                                         NodePromises* ledger) {
  ledger->known_corrupt_entries.clear();
  if (view.corrupt_entries != nullptr) {
    ledger->known_corrupt_entries = *view.corrupt_entries;
    // The log must continue the state, so it needs the last applied entry, too.
    const bool needed = std::ranges::any_of(
        ledger->known_corrupt_entries,
        [&view](LogIndex damaged) { return damaged >= view.applied.index; });
    std::erase_if(ledger->known_corrupt_entries, [&view](LogIndex damaged) {
      return damaged > view.applied.index;
    });
    // An old fault may explain corrupt entries that the state still needs,
    // because earlier boots may have read intact bytes from the page cache.
    ledger->damaged |= needed && ledger->ever_corrupted;
  }
  std::ranges::copy(ledger->corrupt_entries_at_halt,
                    std::back_inserter(ledger->known_corrupt_entries));
  std::ranges::sort(ledger->known_corrupt_entries);
}

void PromiseOracle::OnServing(const replica::ReplicaView& view) {
  NodePromises& ledger = node_promises_[view.id];
  UpdateCorruptEntries(view, &ledger);
  CancelPromisesAfterInstall(view, &ledger);
  const bool held =
      !ledger.damaged && (guarantees_.synced || !ledger.power_lost);
  // Recovery may already have appended entries, so `found` is an upper bound of
  // the position that recovery found.
  const LogPosition found = std::max(view.log_last, view.log_base);
  if (held && found < ledger.promised_log_end) {
    findings_->Add(view.id, "promise",
                   absl::StrCat("acknowledged the log up to ",
                                PositionText(ledger.promised_log_end),
                                " but restarted with ", LogEndText(found)),
                   ledger.promised_log_end.index);
  }
  // A damaged disk may lose entries, but the node must report that. This is not
  // required if the design does not sync, or if no later record proves that the
  // entries were durable. The loss then looks like a torn write.
  const bool reports_loss =
      view.replication != nullptr && view.replication->lost_data;
  const LogPosition owed = std::min(ledger.promised_log_end, ledger.proven);
  if (ledger.damaged && guarantees_.synced && !reports_loss && found < owed) {
    findings_->Add(
        view.id, "promise",
        absl::StrCat("acknowledged the log up to ", PositionText(owed),
                     ", restarted from a corrupted disk with ",
                     LogEndText(found), " and did not report the loss"),
        owed.index);
  }
  if (!ledger.damaged && !ledger.power_lost &&
      found < ledger.promised_written_end) {
    findings_->Add(view.id, "promise",
                   absl::StrCat("reported the log as written up to ",
                                PositionText(ledger.promised_written_end),
                                " but restarted with ", LogEndText(found)),
                   ledger.promised_written_end.index);
  }
  if (held && view.durable.meta < ledger.promised_meta) {
    findings_->Add(
        view.id, "promise",
        absl::StrCat("reported hard state ", ledger.promised_meta.value(),
                     " as durable but restarted with ",
                     view.durable.meta.value()));
  }
  // `found` includes damaged entries, which the node may still truncate. So
  // after damage, the earlier promises about the log no longer count.
  const LogPosition left = ledger.damaged ? LogPosition{} : found;
  ledger.promised_log_end = std::min(ledger.promised_log_end, left);
  ledger.promised_written_end = std::min(ledger.promised_written_end, left);
  ledger.promised_meta = std::min(ledger.promised_meta, view.durable.meta);
  // A bug in recovery would affect the first promise after the boot. So run
  // check 2 (see promise_oracle.h) on this promise.
  if (ledger.power_lost)
    ledger.forced_checks_left = std::max(ledger.forced_checks_left, 1u);
  ledger.power_lost = false;
  ledger.damaged = std::exchange(ledger.corrupted_in_boot, false);
}

// After a disk failure, unsynced bytes may be lost from the page cache. So
// promises that rely on such bytes no longer count.
void PromiseOracle::OnHalted(const replica::ReplicaHalted& halted) {
  NodePromises& ledger = node_promises_[halted.node];
  ledger.promised_written_end = {};
  if (!guarantees_.synced) ledger.promised_log_end = {};
  // The node may have failed while a new leader was replacing its log.
  const std::optional<replica::ReplicaView> view =
      probe_->InspectReplica(halted.node);
  if (!view) return;
  CancelReplacedPromises(*view, &ledger);
  const bool explained = ledger.ever_corrupted && absl::IsDataLoss(halted.why);
  if (explained && view->corrupt_entries != nullptr) {
    ledger.corrupt_entries_at_halt = *view->corrupt_entries;
  }
}

void PromiseOracle::OnDeath(const NodeCrashEvent& death) {
  if (death.disk_wiped) {
    node_promises_[death.node] = NodePromises();
    return;
  }
  NodePromises* const ledger = node_promises_.Find(death.node);
  if (ledger == nullptr) return;
  // A failed write-back drops unsynced data too, and the node may never notice.
  ledger->power_lost |= death.MayHaveLostUnsyncedData();
  ledger->corrupted_in_boot = false;  // the next boot reads everything again
}

// The node may detect damaged data long after it has booted. It then loses its
// log, too, and must report the loss. Whether a fault explains the damage is
// for CorruptionOracle to decide.
void PromiseOracle::OnStateLost(NodeId node, const absl::Status&) {
  node_promises_[node].damaged = true;
}

void PromiseOracle::OnDiskCorrupted(NodeId node) {
  NodePromises& ledger = node_promises_[node];
  // If the disk is damaged twice, both a record and the later record that
  // proves it durable may be lost. So nothing counts as proven any more.
  if (ledger.damaged) ledger.proven = {};
  ledger.damaged = ledger.ever_corrupted = true;
  const std::optional<replica::ReplicaView> view = probe_->InspectReplica(node);
  ledger.corrupted_in_boot |=
      view && view->state == replica::ReplicaState::kBooting;
}

}  // namespace wringer::sim
