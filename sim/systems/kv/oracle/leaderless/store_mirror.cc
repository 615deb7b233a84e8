#include "sim/systems/kv/oracle/leaderless/store_mirror.h"

#include <algorithm>
#include <optional>

#include "absl/algorithm/container.h"

namespace wringer::sim {

using replication::StoreSpace;
using replication::Version;

StoreMirror::KeyState& StoreMirror::KeyStateOf(Slice key) {
  const auto at = keys_.find(key);
  if (at != keys_.end()) return at->second;
  KeyState& state = keys_[std::string(key)];
  state.owners = owners_of_(key);
  state.copies.resize(state.owners.size());
  return state;
}

void StoreMirror::OnBoot(NodeId node, Incarnation) {
  Items gone;
  gone.swap(stores_[node].items);
  stores_[node].hints.clear();
  for (const auto& [key, held] : gone) UpdateDivergence(key, node, Version{});
}

void StoreMirror::OnStoreChanged(const replica::StoreChanged& change) {
  Store& store = stores_[change.node];
  std::string key(change.key);
  if (change.space == StoreSpace::kHint) {
    HintKey place(change.owner, std::move(key));
    if (change.value == nullptr) {
      store.hints.erase(place);
    } else {
      store.hints[std::move(place)] = change.value->version;
    }
    return;
  }
  if (change.value == nullptr) {
    const auto removed = store.items.find(key);
    if (removed != store.items.end()) {
      KeyState& state = KeyStateOf(key);
      const StoredVersion& held = removed->second;
      if (held.tombstone) {
        state.newest_purged = std::max(state.newest_purged, held.version);
      }
      store.items.erase(removed);
    }
  } else {
    StoredVersion& held = store.items[std::move(key)];
    if (held.version < change.value->version) ++version_advances_;
    held = {change.value->version, change.value->tombstone};
  }
  UpdateDivergence(change.key, change.node,
                   change.value == nullptr ? Version{} : change.value->version);
}

void StoreMirror::OnWriteAcknowledged(
    const replica::WriteAcknowledged& answer) {
  KeyState& state = KeyStateOf(answer.key);
  state.acknowledged.push_back(answer.version);
  Version newest;
  for (const Copy& copy : state.copies) {
    if (copy.version == answer.version) return;
    newest = std::max(newest, copy.version);
  }
  if (answer.version < newest) {
    superseded_writes_.emplace_back(answer.version.op, newest.op);
  }
}

std::vector<OpId> StoreMirror::LostWrites(
    const std::set<NodeId>& nodes, const std::set<NodeId>& restored) const {
  std::vector<OpId> lost;
  for (const auto& [key, state] : keys_) {
    Version newest = state.newest_purged;
    for (const NodeId node : nodes) {
      if (const StoredVersion* held = Find(node, key); held != nullptr) {
        newest = std::max(newest, held->version);
      }
    }
    for (const NodeId node : restored) {
      const Store* const store = stores_.Find(node);
      if (store == nullptr || !store->items_in_disk_copy.contains(key))
        continue;
      newest = std::max(newest, store->items_in_disk_copy.at(key).version);
    }
    for (const Version& version : state.acknowledged) {
      if (newest < version) lost.push_back(version.op);
    }
  }
  return lost;
}

void StoreMirror::UpdateDivergence(Slice key, NodeId node,
                                   const Version& version) {
  KeyState& state = KeyStateOf(key);
  Version newest;
  for (std::size_t i = 0; i < state.owners.size(); ++i) {
    if (state.owners[i] == node) {
      const Version old = std::exchange(state.copies[i].version, version);
      if (old != Version{} && old < version)
        superseded_writes_.emplace_back(old.op, version.op);
    }
    newest = std::max(newest, state.copies[i].version);
  }
  bool divergent = false;
  for (std::size_t i = 0; i < state.owners.size(); ++i) {
    const bool behind = state.copies[i].version < newest;
    divergent |= behind;
    if (behind == state.copies[i].behind) continue;
    state.copies[i].behind = behind;
    std::size_t& keys = keys_behind_[state.owners[i]];
    behind ? ++keys : --keys;
  }
  if (divergent && !state.divergent) ++divergent_keys_;
  if (!divergent && state.divergent) --divergent_keys_;
  state.divergent = divergent;
}

const StoreMirror::StoredVersion* StoreMirror::Find(NodeId node,
                                                    Slice key) const {
  const Store* const store = stores_.Find(node);
  if (store == nullptr) return nullptr;
  const Items& items = store->items;
  const auto at = items.find(key);
  return at == items.end() ? nullptr : &at->second;
}

bool StoreMirror::HintsDeliveredFrom(const Store& store,
                                     const std::set<NodeId>* owners) const {
  for (const auto& [key, version] : store.hints) {
    if (owners != nullptr && !owners->contains(key.first)) continue;
    const StoredVersion* held = Find(key.first, key.second);
    if (held == nullptr || held->version < version) return false;
  }
  return true;
}

bool StoreMirror::HintsDelivered() const {
  return absl::c_all_of(stores_.values(), [this](const Store& s) {
    return HintsDeliveredFrom(s, nullptr);
  });
}

bool StoreMirror::OwnersAgreeAmong(const std::set<NodeId>& nodes) const {
  for (const auto& [key, state] : keys_) {
    std::optional<Version> first;
    for (const NodeId owner : state.owners) {
      if (!nodes.contains(owner)) continue;
      const StoredVersion* held = Find(owner, key);
      const Version version = held == nullptr ? Version{} : held->version;
      if (version != first.value_or(version)) return false;
      first = version;
    }
  }
  return absl::c_all_of(nodes, [&](NodeId node) {
    const Store* const store = stores_.Find(node);
    return store == nullptr || HintsDeliveredFrom(*store, &nodes);
  });
}

}  // namespace wringer::sim
