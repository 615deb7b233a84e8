#include "sim/systems/kv/cluster/group_monitor.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"

namespace wringer::sim {

void GroupMonitor::AddObserver(Oracle* observer) {
  observers_.push_back(observer);
}

void GroupMonitor::OnDeath(NodeCrashEvent death) {
  death.disk_wiped |= reset_nodes_.erase(death.node) > 0;
  death.disk_failed = nodes_with_failed_io_.erase(death.node) > 0;
  last_term_begun_[death.node] = Term();
  for (Oracle* oracle : observers_) oracle->OnDeath(death);
}

void GroupMonitor::OnSilentLoss(NodeId node, bool only_log) {
  had_silent_loss_ = true;
  if (!only_log) maybe_forgotten_terms_ = begun_terms_;
  for (Oracle* oracle : observers_) oracle->OnSilentLoss(node);
}

void GroupMonitor::OnTermBegins(const replica::EntriesAppended& appended) {
  const LogPosition first = appended.entries->front().position();
  begun_terms_.insert(first.term);
  bool survives = false;  // a replica may have old entries of this term
  for (std::optional<Term>& held : max_possible_term_.values()) {
    if (!held.has_value()) continue;
    survives |= *held >= first.term;
    held = std::max(*held, first.term);
  }
  if (!had_silent_loss_) return;
  const bool again = maybe_forgotten_terms_.contains(first.term);
  if (again) terms_begun_twice_.insert(first.term);
  const LogPosition last{appended.previous_term, first.index.prev()};
  for (Oracle* oracle : observers_) {
    if (again || last < newest_executed_) oracle->OnEntriesLost(first.term);
    if (again && survives) oracle->OnTermReused(first.term);
  }
}

void GroupMonitor::NoteState(const replica::ReplicaView& view) {
  if (view.replication == nullptr) return;
  longest_log_[view.id] = std::max(longest_log_[view.id], view.durable.log);
  max_executed_[view.id] = std::max(max_executed_[view.id], view.applied);
  if (!view.replication->lost_data) replaced_disks_.erase(view.id);
}

bool GroupMonitor::OnDiskReplaced(NodeId node, bool old_copy,
                                  const std::vector<NodeId>& members) {
  replaced_disks_[node] = old_copy;
  // An old copy of a disk may bring back the old entries of a term that began
  // twice.
  if (old_copy) {
    for (const Term term : terms_begun_twice_) {
      for (Oracle* oracle : observers_) oracle->OnTermReused(term);
    }
  }
  bool has_copy = false;
  std::size_t count = 0;
  LogPosition executed;  // newest entry that the replaced disks had applied
  LogPosition kept;      // newest entry that the other disks have stored
  for (const NodeId member : members) {
    if (!replaced_disks_.contains(member)) {
      kept = std::max(kept, longest_log_[member]);
      continue;
    }
    ++count;
    has_copy |= replaced_disks_[member];
    executed = std::max(executed, max_executed_[member]);
  }
  const bool lost =
      count == members.size() ||
      (2 * count > members.size() && kept < executed) ||
      (count >= options_.write_copies && StoresLackWrites(members));
  if (!has_copy || !lost) return false;
  leader_term_ = Term();
  for (const NodeId member : members) {
    for (Oracle* oracle : observers_) oracle->OnDiskCorrupted(member);
    OnSilentLoss(member);
  }
  return true;
}

bool GroupMonitor::StoresLackWrites(const std::vector<NodeId>& members) const {
  if (options_.store_mirror == nullptr) return false;
  std::set<NodeId> holders(members.begin(), members.end());
  std::set<NodeId> restored;
  for (const auto& [node, old_copy] : replaced_disks_) {
    if (old_copy) restored.insert(node);
    // The mirror shows the former store of a wiped node until that node boots.
    if (!old_copy) holders.erase(node);
  }
  return !options_.store_mirror->LostWrites(holders, restored).empty();
}

void GroupMonitor::OnServing(const replica::ReplicaView& view) {
  max_possible_term_[view.id] = std::max(view.log_last, view.log_base).term;
  for (Oracle* oracle : observers_) oracle->OnServing(view);
  listener_->OnServing(options_.group, view.id);
}

void GroupMonitor::OnPromise(const replica::PromiseSent& promise) {
  has_served_[promise.node] = 1;
  for (Oracle* oracle : observers_) oracle->OnPromise(promise);
}

void GroupMonitor::OnAppended(const replica::EntriesAppended& appended) {
  const Term term = appended.entries->back().term;
  if (appended.is_leader &&
      std::exchange(last_term_begun_[appended.node], term) != term) {
    OnTermBegins(appended);
  }
  std::optional<Term>& held = max_possible_term_[appended.node];
  held = std::max(held.value_or(term), term);
  for (Oracle* oracle : observers_) oracle->OnAppended(appended);
}

void GroupMonitor::OnApplied(const replica::EntryApplied& applied) {
  has_served_[applied.node] = 1;
  newest_executed_ = std::max(newest_executed_, applied.position);
  for (Oracle* oracle : observers_) oracle->OnApplied(applied);
}

void GroupMonitor::OnPurging(const replica::TombstonesPurging& purging) {
  for (Oracle* oracle : observers_) oracle->OnPurging(purging);
}

void GroupMonitor::OnStoreChanged(const replica::StoreChanged& change) {
  has_served_[change.node] = 1;
  for (Oracle* oracle : observers_) oracle->OnStoreChanged(change);
}

void GroupMonitor::OnStoreRead(const replica::StoreRead& read) {
  for (Oracle* oracle : observers_) oracle->OnStoreRead(read);
}

void GroupMonitor::OnStateLost(NodeId node, const absl::Status& damage) {
  // kAborted means that the data is intact, but the replica has applied entries
  // that its group has lost. The replica then discards its log as well.
  const bool diverged = absl::IsAborted(damage);
  if (diverged || !options_.has_log) reset_nodes_.insert(node);
  if (diverged) return;
  for (Oracle* oracle : observers_) oracle->OnStateLost(node, damage);
}

void GroupMonitor::OnSnapshotCorrupt(NodeId node, const absl::Status& why) {
  for (Oracle* oracle : observers_) oracle->OnSnapshotCorrupt(node, why);
}

void GroupMonitor::OnScrubbed(NodeId node) {
  for (Oracle* oracle : observers_) oracle->OnScrubbed(node);
}

void GroupMonitor::OnWriteAcknowledged(
    const replica::WriteAcknowledged& answer) {
  for (Oracle* oracle : observers_) oracle->OnWriteAcknowledged(answer);
}

void GroupMonitor::OnSnapshotInstalling(
    const replica::SnapshotInstalling& installing) {
  for (Oracle* oracle : observers_) oracle->OnSnapshotInstalling(installing);
}

void GroupMonitor::OnSnapshotInstalled(
    const replica::SnapshotInstallFinished& installed) {
  for (Oracle* oracle : observers_) oracle->OnSnapshotInstalled(installed);
}

void GroupMonitor::OnRoleChanged(const replica::RoleChanged& role) {
  for (Oracle* oracle : observers_) oracle->OnRoleChanged(role);
  if (role.role == replication::Role::kLeader && role.term >= leader_term_) {
    leader_term_ = role.term;
    if (role.node != leader_) former_leader_ = leader_;
    leader_ = role.node;
  }
  listener_->OnRole(options_.group, role);
}

void GroupMonitor::OnViewInstalled(const replica::ViewInstalled& installed) {
  for (Oracle* oracle : observers_) oracle->OnViewInstalled(installed);
  for (Oracle* oracle : view_observers_) oracle->OnViewInstalled(installed);
}

void GroupMonitor::OnOwnershipChanged(const replica::OwnershipChanged& change) {
  for (Oracle* oracle : observers_) oracle->OnOwnershipChanged(change);
  listener_->OnOwnership(change);
}

void GroupMonitor::OnHalted(const replica::ReplicaHalted& halted) {
  // After a failed sync, the page cache may drop data that never reached the
  // disk. For models with a log, PromiseOracle::OnHalted handles this case.
  const bool disk_failed =
      absl::IsUnavailable(halted.why) || absl::IsFailedPrecondition(halted.why);
  if (!options_.has_log && disk_failed)
    nodes_with_failed_io_.insert(halted.node);
  for (Oracle* oracle : observers_) oracle->OnHalted(halted);
  listener_->OnHalted(halted);
}

void GroupMonitor::OnDeleted(const replica::ReplicaDeleted& deleted) {
  for (Oracle* oracle : observers_) oracle->OnDeleted(deleted);
  listener_->OnDeleted(deleted);
}

}  // namespace wringer::sim
