#include "sim/systems/kv/oracle/leaderless/conflict_oracle.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/replication/dotted.h"

namespace wringer::sim {

using replication::Version;
using replication::VersionedValue;

namespace {

bool IsCounterOrSetKey(Slice key) { return key.find('/') != Slice::npos; }

}  // namespace

// Forget which values the node held, because the boot reports its whole store
// again.
void ConflictOracle::OnBoot(NodeId node, Incarnation) {
  for (auto& [name, key] : keys_) key.arrival_events.erase(node);
}

void ConflictOracle::OnStoreChanged(const replica::StoreChanged& change) {
  if (change.space != replication::StoreSpace::kData) return;
  KeyState& key = keys_[std::string(change.key)];
  if (change.value == nullptr) {
    const auto removed = key.stored_values.find(change.node);
    if (removed == key.stored_values.end()) return;
    key.purged_tombstones.push_back(std::move(removed->second));
    key.stored_values.erase(removed);
    return;
  }
  StoredValue& held = key.stored_values[change.node];
  const Version& version = change.value->version;
  if (version.node == change.node) {
    key.predecessors.try_emplace(version, held.version);
  }
  held.version = version;
  if (!change.value->dots.empty()) {
    // Compare only within one boot, because a power loss may have erased
    // `held`.
    const bool same_boot = key.arrival_events.contains(change.node);
    if (same_boot && !corrupt_nodes_.contains(change.node)) {
      NoteDropped(held, *change.value, &key);
    }
    held.causal_context = replication::VersionVectorOf(*change.value);
    held.value = *change.value;
    for (const Version& one : replication::RegisterVersions(*change.value)) {
      key.arrival_events[change.node].try_emplace(one, world_->events_run());
    }
  }
  if (IsCounterOrSetKey(change.key)) held.value = *change.value;
}

void ConflictOracle::NoteDropped(const StoredValue& held,
                                 const VersionedValue& next, KeyState* key) {
  const std::vector<Version> left = replication::RegisterVersions(next);
  VersionVector known = replication::VersionVectorOf(next);
  for (const Version& value : replication::RegisterVersions(held.value)) {
    const bool stays = absl::c_linear_search(left, value);
    if (!stays && known[value.node] < value.time) key->dropped.insert(value);
  }
}

void ConflictOracle::OnWriteAcknowledged(
    const replica::WriteAcknowledged& answer) {
  keys_[std::string(answer.key)].acknowledged.push_back(answer.version);
}

void ConflictOracle::OnDeath(const NodeCrashEvent& death) {
  if (!death.disk_wiped) return;
  corrupt_nodes_.insert(death.node);
  for (auto& [name, key] : keys_) key.stored_values.erase(death.node);
}

ConflictOracle::CausalHistory ConflictOracle::FinalCausalHistory(
    const KeyState& key) {
  CausalHistory seen;
  const auto learn = [&seen](NodeId node, std::uint64_t time) {
    std::uint64_t& known = seen.newest[node];
    known = std::max(known, time);
  };
  const auto look = [&](const StoredValue& held) {
    seen.has_dots |= !held.causal_context.empty();
    for (const auto& [node, time] : held.causal_context) learn(node, time);
    Version version = held.version;
    if (!held.causal_context.empty()) return learn(version.node, version.time);
    while (version != Version() && seen.ancestors.insert(version).second) {
      learn(version.node, version.time);
      const auto before = key.predecessors.find(version);
      version = before == key.predecessors.end() ? Version() : before->second;
    }
  };
  for (const StoredValue& held : key.purged_tombstones) look(held);
  for (const auto& [node, held] : key.stored_values) look(held);
  return seen;
}

VersionedValue ConflictOracle::ValueAtEnd(const KeyState& key) {
  VersionedValue value = key.stored_values.begin()->second.value;
  for (const auto& [node, held] : key.stored_values) {
    if (!held.value.dots.empty()) {
      value = replication::MergeVersioned(value, held.value);
    } else if (value.version < held.value.version) {
      value = held.value;
    }
  }
  return value;
}

std::uint64_t ConflictOracle::CountResurrected(
    const KeyState& key, const CallEventByOp& called) const {
  if (key.arrival_events.empty() || key.stored_values.empty()) return 0;
  const std::vector<Version> left =
      replication::RegisterVersions(ValueAtEnd(key));
  const auto forgotten = [&](const Version& value) {
    return absl::c_any_of(
        key.purged_tombstones, [&](const StoredValue& tombstone) {
          const auto seen = tombstone.causal_context.find(value.node);
          return seen != tombstone.causal_context.end() &&
                 seen->second >= value.time;
        });
  };
  const auto replaced = [&](const Version& value) {
    return !forgotten(value) &&
           absl::c_any_of(key.acknowledged, [&](const Version& write) {
             const auto call = called.find(write.op);
             const auto store = key.arrival_events.find(write.node);
             if (write == value || call == called.end() ||
                 store == key.arrival_events.end() ||
                 corrupt_nodes_.contains(write.node)) {
               return false;
             }
             const auto arrival_events = store->second.find(value);
             return arrival_events != store->second.end() &&
                    arrival_events->second < call->second;
           });
  };
  return std::uint64_t(absl::c_count_if(left, replaced));
}

WriteConflicts ConflictOracle::CountConflicts(
    const CallEventByOp& called) const {
  WriteConflicts count;
  for (const auto& [name, key] : keys_) {
    if (IsCounterOrSetKey(name)) continue;
    CausalHistory seen = FinalCausalHistory(key);
    for (const Version& write : key.acknowledged) {
      ++count.acknowledged;
      // A coordinator does not store a write that its next one has overtaken.
      const bool known = seen.has_dots || !key.predecessors.contains(write)
                             ? seen.newest[write.node] >= write.time
                             : seen.ancestors.contains(write);
      if (!known || key.dropped.contains(write)) ++count.lost;
    }
    count.dropped += key.dropped.size();
    count.resurrected += CountResurrected(key, called);
  }
  return count;
}

std::map<std::string, std::string> ConflictOracle::FinalMergedValues() const {
  std::map<std::string, std::string> values;
  for (const auto& [name, key] : keys_) {
    if (!IsCounterOrSetKey(name) || key.stored_values.empty()) continue;
    values[name] = ValueAtEnd(key).value;
  }
  return values;
}

}  // namespace wringer::sim
