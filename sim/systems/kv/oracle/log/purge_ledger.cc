#include "sim/systems/kv/oracle/log/purge_ledger.h"

#include <iterator>
#include <utility>

namespace wringer::sim {

class PurgeLedger::GroupLog final : public Oracle {
 public:
  GroupLog(PurgeLedger* ledger, GroupId group)
      : ledger_(*ledger), group_(group) {}

  // A node may die before it reports an entry. That entry is no purge, so the
  // entry before it has the same state.
  ReplicaState At(LogPosition position) const {
    const auto next = states_.upper_bound(position);
    return next == states_.begin() ? ReplicaState{} : std::prev(next)->second;
  }
  ReplicaState On(NodeId node) const {
    const auto found = replicas_.find(node);
    return found == replicas_.end() ? ReplicaState{} : found->second;
  }

 private:
  void OnServing(const replica::ReplicaView& view) override {
    replicas_[view.id] = At(view.applied);
  }
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override {
    replicas_[installed.node] = At(installed.position);
  }
  void OnApplied(const replica::EntryApplied& applied) override {
    if (applied.node == ledger_.witness_) return;
    Advance(applied.node, applied.position, On(applied.node).last_purge);
  }

  void OnPurging(const replica::TombstonesPurging& purging) override {
    Purge purge{.group = group_,
                .position = purging.position,
                .previous = On(purging.node).last_purge,
                .tombstones = {}};
    for (const auto& [key, tag] : *purging.tombstones) {
      purge.tombstones.emplace(shard::UserKey(ledger_.placement_, key), tag);
    }
    const Purge* known = At(purging.position).last_purge;
    if (known == nullptr || known->position != purge.position ||
        known->previous != purge.previous ||
        known->tombstones != purge.tombstones) {
      purge.sequence = ++ledger_.entries_executed_;
      known = &ledger_.purges_.emplace_back(std::move(purge));
      for (const auto& [key, tag] : known->tombstones) {
        ledger_.purges_by_key_[key].push_back(known);
      }
    }
    Advance(purging.node, purging.position, known);
  }

  // After a loss of data, a position may get another entry. The newer one wins.
  void Advance(NodeId node, LogPosition position, const Purge* last) {
    ReplicaState& state = states_[position];
    if (state.sequence == 0 || state.last_purge != last)
      state = {++ledger_.entries_executed_, last};
    replicas_[node] = state;
  }

  PurgeLedger& ledger_;
  const GroupId group_;
  std::map<LogPosition, ReplicaState> states_;
  std::map<NodeId, ReplicaState> replicas_;
};

PurgeLedger::PurgeLedger(shard::Placement placement, NodeId witness)
    : placement_(placement), witness_(witness) {}

PurgeLedger::~PurgeLedger() = default;

Oracle* PurgeLedger::ObserverOf(GroupId group) {
  std::unique_ptr<GroupLog>& log = groups_[group];
  if (log == nullptr) log = std::make_unique<GroupLog>(this, group);
  return log.get();
}

OpId PurgeLedger::LastPurged(GroupId group, LogPosition at, Slice key) const {
  return LastPurged(group, groups_.at(group)->At(at), key);
}

StringMap<OpId> PurgeLedger::PurgedOn(GroupId group, NodeId node) const {
  StringMap<OpId> all;
  const auto log = groups_.find(group);
  if (log == groups_.end()) return all;
  const ReplicaState state = log->second->On(node);
  for (const auto& [key, purges] : purges_by_key_) {
    const OpId tag = LastPurged(group, state, key);
    if (tag != OpId{}) all.emplace(key, tag);
  }
  return all;
}

OpId PurgeLedger::LastPurged(GroupId group, const ReplicaState& state,
                             Slice key) const {
  const auto found = purges_by_key_.find(key);
  if (found == purges_by_key_.end()) return {};
  const Purge* own = state.last_purge;
  for (auto at = found->second.rbegin(); at != found->second.rend(); ++at) {
    const Purge& purge = **at;
    while (own != nullptr && own->sequence > purge.sequence)
      own = own->previous;
    if (purge.group == group ? &purge == own
                             : purge.sequence <= state.sequence) {
      return purge.tombstones.find(key)->second;
    }
  }
  return {};
}

}  // namespace wringer::sim
