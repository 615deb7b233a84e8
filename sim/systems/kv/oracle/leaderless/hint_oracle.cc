#include "sim/systems/kv/oracle/leaderless/hint_oracle.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace wringer::sim {

using replication::StoreSpace;
using replication::Version;
using wire::WriteLevelKind;

bool HintOracle::EverHeld(NodeId node, Slice key,
                          const Version& version) const {
  const auto at = newest_ever_held_.find(NodeKey(node, std::string(key)));
  return at != newest_ever_held_.end() && at->second >= version;
}

void HintOracle::OnStoreChanged(const replica::StoreChanged& change) {
  if (change.space == StoreSpace::kHint) return OnHint(change);
  if (change.value == nullptr) return;
  Version& ever =
      newest_ever_held_[NodeKey(change.node, std::string(change.key))];
  ever = std::max(ever, change.value->version);
}

void HintOracle::OnHint(const replica::StoreChanged& change) {
  const std::pair place(change.node,
                        NodeKey(change.owner, std::string(change.key)));
  if (change.value != nullptr) {
    Hint& hint = hints_[place];
    if (hint.version != change.value->version) {
      hint = {change.value->version, world_->now()};
    }
    return;
  }
  const auto at = hints_.find(place);
  if (at == hints_.end()) return;
  const Hint hint = at->second;
  hints_.erase(at);
  findings_->MarkChecked(Rule::kHint);
  if (EverHeld(change.owner, change.key, hint.version)) return;
  if (world_->now() - hint.since >= guarantees_.hint_ttl / 2) return;
  findings_->AddAbout(
      {change.key}, change.node, "hint",
      absl::StrCat("dropped its hint for ", NodeName(change.owner),
                   ", which never held that version of \"", change.key, "\""));
}

std::size_t HintOracle::RequiredCopies(
    const replica::WriteAcknowledged& answer) const {
  const wire::WriteLevel& level =
      answer.delivered_level.kind == WriteLevelKind::kAny
          ? answer.requested_level
          : answer.delivered_level;
  switch (level.kind) {
    case WriteLevelKind::kAll:
      return guarantees_.n;
    case WriteLevelKind::kCopies:
      return level.copies;
    case WriteLevelKind::kQuorum:
    case WriteLevelKind::kOs:
      return guarantees_.w;
    default:
      return 1;
  }
}

void HintOracle::OnWriteAcknowledged(const replica::WriteAcknowledged& answer) {
  const bool any = answer.delivered_level.kind == WriteLevelKind::kAny;
  if (any && answer.requested_level.kind != WriteLevelKind::kAny &&
      !guarantees_.hints_count_as_copies) {
    findings_->AddAbout(
        {answer.key}, answer.node, "hint",
        absl::StrCat("counted hints for a write of \"", answer.key,
                     "\" whose level counts only owners"));
    return;
  }
  std::size_t copies = 0;
  for (const NodeId owner : mirror_->Owners(answer.key)) {
    const bool hinted =
        any && hints_.contains({answer.node, NodeKey(owner, answer.key)});
    if (hinted || EverHeld(owner, answer.key, answer.version)) ++copies;
  }
  const std::size_t need = RequiredCopies(answer);
  if (copies >= need) return;
  findings_->AddAbout(
      {answer.key}, answer.node, "hint",
      absl::StrCat("acknowledged a write of \"", answer.key, "\" with ", copies,
                   copies == 1 ? " durable copy" : " durable copies",
                   " instead of ", need));
}

void HintOracle::OnDeath(const NodeCrashEvent& death) {
  NodeHistory& life = histories_[death.node];
  life.items_at_death = mirror_->ItemsOf(death.node);
  life.died = true;
  life.corrupt |= death.disk_wiped ||
                  (death.MayHaveLostUnsyncedData() && !guarantees_.synced);
  // A wiped disk loses its hints. After other damage the boot reports again
  // which hints are left.
  if (!life.corrupt) return;
  std::erase_if(
      hints_, [&](const auto& hint) { return hint.first.first == death.node; });
}

void HintOracle::OnServing(const replica::ReplicaView& view) {
  const NodeHistory life = std::exchange(histories_[view.id], NodeHistory());
  const bool lost_data = life.may_lose_data && view.replication != nullptr &&
                         view.replication->lost_data;
  if (!life.died || life.corrupt || lost_data) return;
  for (const auto& [key, before] : life.items_at_death) {
    const StoreMirror::StoredVersion* now = mirror_->Find(view.id, key);
    // The tombstone may have been removed by garbage collection.
    if (now == nullptr && before.tombstone) continue;
    if (now != nullptr && now->version >= before.version) continue;
    findings_->AddAbout({key}, view.id, "store",
                        absl::StrCat("restarted without the version of \"", key,
                                     "\" that had been durable"));
    break;
  }
}

}  // namespace wringer::sim
