#include "sim/systems/kv/oracle/leaderless/rebuild_oracle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace wringer::sim {

bool RebuildOracle::IsRecoverableByRebuild(
    NodeId node, Slice key, const replication::Version& version) {
  std::size_t copies = 0;
  for (const NodeId owner : mirror_->Owners(key)) {
    const StoreMirror::StoredVersion* held = mirror_->Find(owner, key);
    const bool has = held != nullptr && held->version >= version;
    if (owner != node && has) ++copies;
  }
  return copies >= std::max<std::size_t>(1, write_quorum_ - 1);
}

void RebuildOracle::OnDeath(const NodeCrashEvent& death) {
  if (!death.disk_wiped || !synced_) return;
  // If the same node is wiped again before its rebuild is done, the versions
  // from before the first wipe are still expected.
  if (death.node != rebuilding_node_) expected_versions_.clear();
  rebuilding_node_ = death.node;
  for (auto& [key, expected] : expected_versions_) expected.deleted = false;
  for (const auto& [key, held] : mirror_->ItemsOf(death.node)) {
    if (held.tombstone ||
        !IsRecoverableByRebuild(death.node, key, held.version))
      continue;
    expected_versions_[key] = {.version = held.version};
  }
}

void RebuildOracle::OnStoreChanged(const replica::StoreChanged& change) {
  if (change.node != rebuilding_node_) return;
  if (change.space != replication::StoreSpace::kData) return;
  const auto at = expected_versions_.find(change.key);
  if (at == expected_versions_.end()) return;
  ExpectedVersion& expected = at->second;
  if (change.value != nullptr) {
    expected.deleted =
        change.value->tombstone && change.value->version >= expected.version;
  } else if (expected.deleted) {
    expected_versions_.erase(at);
  }
}

void RebuildOracle::OnStoreRead(const replica::StoreRead& read) {
  if (read.node != rebuilding_node_) return;
  const auto at = expected_versions_.find(read.key);
  if (at == expected_versions_.end()) return;
  ++check_count_;
  findings_->MarkChecked(Rule::kRebuild);
  const replication::Version& version = at->second.version;
  if (read.value != nullptr && read.value->version >= version) return;
  // Skip the check if the other nodes no longer hold the version: the key was
  // deleted, and its tombstone was garbage collected.
  if (!IsRecoverableByRebuild(read.node, read.key, version)) return;
  findings_->AddAbout(
      {read.key}, read.node, "rebuild",
      absl::StrCat(
          "served a read of \"", read.key, "\" with ",
          read.value == nullptr ? "no value" : "a stale version",
          ", although it held a newer version before it lost its disk, and "
          "enough other nodes still hold it"));
}

}  // namespace wringer::sim
