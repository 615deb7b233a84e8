#include "sim/systems/kv/record/move_story.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"

namespace wringer::sim {

void MoveStory::OnWrite(const ExecutionPoint& place, Slice key, OpId tag,
                        std::string command) {
  KeyState& known = keys_[std::string(key)];
  known.older_tags.insert(std::exchange(known.tag, tag));
  known.written_at = place;
  known.command = std::move(command);
}

// Writes of transactions are not followed. So a copy with an unknown tag may be
// newer than the last known write.
bool MoveStory::IsBehind(const KeyState& key, GroupId new_owner) {
  if (key.tag == OpId() || key.written_at.group == new_owner) return false;
  return !key.copied_at || key.copied_at->group != new_owner ||
         (key.copied_tag != key.tag && key.older_tags.contains(key.copied_tag));
}

void MoveStory::OnChange(const ExecutionPoint& place,
                         const shard::Change& change) {
  for (const shard::Record& record : change.records) {
    keys_[record.key].copied_at = place;
    keys_[record.key].copied_tag = record.tag;
  }
  if (change.kind == shard::Change::Kind::kFreeze &&
      (frozen_at_.group != place.group || frozen_epoch_ != change.epoch)) {
    frozen_at_ = place;
    frozen_epoch_ = change.epoch;
  }
  if (last_kind_ != change.kind || last_move_step_.group != place.group)
    last_move_step_ = place;
  last_kind_ = change.kind;
  // A purged tombstone is not copied either. So look only if an oracle has
  // found that this move was incomplete.
  if (change.kind != shard::Change::Kind::kGrant ||
      place.at != question_.incomplete_move_at)
    return;
  for (const auto& [name, key] : keys_) {
    if (!change.keys.Contains(name) || !IsBehind(key, place.group)) continue;
    if (narrative_.explanation.empty() ||
        shard::UserKey(placement_, name) == Slice(question_.key)) {
      AddStep(name, key, place.group);
    }
  }
  const std::string range = shard::RangeText(change.keys, placement_);
  for (const auto& [step, verb] : {std::pair(frozen_at_, " stops serving"),
                                   std::pair(place, " starts serving")}) {
    narrative_.steps.push_back({step.at, step.node,
                                absl::StrCat("Group ", step.group.value(), verb,
                                             " the keys ", range, ".")});
  }
}

void MoveStory::AddStep(const std::string& routing_key, const KeyState& key,
                        GroupId new_owner) {
  const Slice name = shard::UserKey(placement_, routing_key);
  narrative_ = {};
  narrative_.explanation =
      absl::StrCat("Group ", key.written_at.group.value(), " applied ",
                   key.command, ", but group ", new_owner.value(),
                   " took over the key without that write.");
  if (key.copied_at && key.copied_at->group == new_owner) {
    narrative_.steps.push_back(
        {key.copied_at->at, key.copied_at->node,
         absl::StrCat("Group ", new_owner.value(),
                      " receives its last copy of ", name, ", with ",
                      reports::VersionText(key.copied_tag.value()), ".")});
  }
  narrative_.steps.push_back(
      {key.written_at.at, key.written_at.node,
       absl::StrCat("Group ", key.written_at.group.value(), " applies ",
                    key.command, ".")});
}

void MoveStory::AddTo(NodeNarrative* account) const {
  using Kind = shard::Change::Kind;
  if (question_.about_shard_move && last_kind_ != Kind::kDrop) {
    account->background_events.push_back(
        {last_move_step_.at, last_move_step_.node,
         "The move makes no further progress.",
         last_kind_ == Kind::kGrant
             ? absl::StrCat(
                   "Group ", frozen_at_.group.value(),
                   ", the old owner, never receives the command to delete "
                   "its copy.")
         : last_kind_ == Kind::kFreeze
             ? "The old owner has stopped serving, and the new one never takes "
               "over."
             : absl::StrCat("Group ", last_move_step_.group.value(),
                            " has copied records, but never takes over.")});
  }
  if (narrative_.explanation.empty() || !account->explanation.empty()) return;
  account->explanation = narrative_.explanation;
  account->steps = narrative_.steps;
}

}  // namespace wringer::sim
