#include "sim/systems/kv/record/cluster_scene.h"

#include <algorithm>
#include <utility>

#include "engine/wire/messages.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {

using reports::SceneEvent;
using reports::SceneShards;

class ClusterScene::OtherGroup final : public Oracle {
 public:
  OtherGroup(GroupId group, ClusterScene* scene)
      : group_(group), scene_(scene) {}

  void OnAppended(const replica::EntriesAppended& appended) override {
    scene_->Append(group_, appended);
  }
  void OnRoleChanged(const replica::RoleChanged& change) override {
    scene_->ChangeRole(group_, change);
  }
  void OnOwnershipChanged(const replica::OwnershipChanged& change) override {
    scene_->OnOwnershipChanged(change);
  }

 private:
  const GroupId group_;
  ClusterScene* const scene_;
};

ClusterScene::ClusterScene(const Scenario& scenario, const Options& options)
    : SceneRecorder(options),
      placement_(Kv(scenario.cluster).placement),
      reader_(NameOf(Kv(scenario).replication.model)) {
  scene_.may_be_unsynced =
      Kv(scenario).wal.sync == wal::SyncPolicy::kInterval ||
      Kv(scenario).wal.sync == wal::SyncPolicy::kNone;
}

ClusterScene::~ClusterScene() = default;

SceneShards::Range ClusterScene::RangeOf(
    const std::string& begin, const std::string& end,
    shard::IntervalState interval_state) const {
  // A hash slot is stored as two bytes; show its number.
  const auto text = [this](const std::string& key) {
    return key.empty() ? key : shard::KeyText(key, placement_);
  };
  return {.begin = text(begin),
          .end = text(end),
          .state = interval_state == shard::IntervalState::kImporting
                       ? SceneShards::kIncoming
                   : interval_state == shard::IntervalState::kFrozen
                       ? SceneShards::kOutgoing
                       : SceneShards::kOwned};
}

Oracle* ClusterScene::AttachGroup(const InitialGroup& group) {
  reports::SceneGroup shown{.number = group.group.value(), .nodes = {}};
  for (const NodeId node : group.nodes) {
    shown.nodes.push_back(NodeName(node));
    group_of_.try_emplace(node, group.group);
  }
  scene_.groups.push_back(std::move(shown));
  SceneShards owned{.at_ns = 0, .group = group.group.value(), .ranges = {}};
  for (const shard::KeyRange& keys : group.keys) {
    owned.ranges.push_back(
        RangeOf(keys.begin, keys.end, shard::IntervalState::kOwned));
  }
  scene_.shards.push_back(std::move(owned));
  if (group.group == kFirstDataGroup) return nullptr;
  other_groups_.push_back(std::make_unique<OtherGroup>(group.group, this));
  return other_groups_.back().get();
}

GroupId ClusterScene::GroupOf(NodeId node) const {
  const auto group = group_of_.find(node);
  return group == group_of_.end() ? kFirstDataGroup : group->second;
}

void ClusterScene::OnOwnershipChanged(const replica::OwnershipChanged& change) {
  // Record a change only once, when the first replica of the group executes it.
  LogIndex& last = last_ownership_change_[change.group];
  if (change.position.index <= last) return;
  last = change.position.index;
  SceneShards now{
      .at_ns = world_->now(), .group = change.group.value(), .ranges = {}};
  for (const auto& [begin, interval] : change.owned->intervals()) {
    if (interval.interval_state == shard::IntervalState::kNone) continue;
    now.ranges.push_back(RangeOf(begin, interval.end, interval.interval_state));
  }
  const auto before =
      std::find_if(scene_.shards.rbegin(), scene_.shards.rend(),
                   [&](const SceneShards& s) { return s.group == now.group; });
  if (before != scene_.shards.rend() && before->ranges == now.ranges) return;
  scene_.shards.push_back(std::move(now));
}

void ClusterScene::Append(GroupId group,
                          const replica::EntriesAppended& appended) {
  if (GroupOf(appended.node) != group) return;
  for (const replication::LogEntry& entry : *appended.entries) {
    wire::CommandView command;
    const bool is_write = entry.kind == replication::EntryKind::kCommand &&
                          wire::DecodeCommand(entry.payload, &command).ok() &&
                          command.kind != wire::OpKind::kRegisterSession;
    AddEvent(appended.node, SceneEvent::kAppend, entry.index.value(),
             is_write ? command.op.value() : 0);
  }
  Log& log = logs_[appended.node];
  log.end = appended.entries->back().index.value();
  // Writing an entry removes all later entries from the log.
  const std::uint64_t before = appended.entries->front().index.value() - 1;
  if (log.durable > before) log.durable = before;
}

void ClusterScene::AfterEvent(const EventRecord& event) {
  if (!IsReplica(event.node)) return;
  SceneRecorder::AfterEvent(event);
  const auto view = inspect_(event.node);
  if (!view || view->state == replica::ReplicaState::kBooting) return;
  Log& log = logs_[event.node];
  const auto report = [&](SceneEvent::Kind kind, std::uint64_t now,
                          std::uint64_t* before) {
    if (now == *before) return;
    *before = now;
    AddEvent(event.node, kind, now);
  };
  report(SceneEvent::kLogCompacted, view->log_base.index.value(), &log.begin);
  report(SceneEvent::kLogEnd, view->log_last.index.value(), &log.end);
  report(SceneEvent::kDurable, view->durable.log.index.value(), &log.durable);
}

void ClusterScene::ChangeRole(GroupId group,
                              const replica::RoleChanged& change) {
  if (GroupOf(change.node) != group) return;
  AddEvent(change.node, SceneEvent::kRole,
           static_cast<std::uint64_t>(change.role), change.term.value());
}

void ClusterScene::OnStoreChanged(const replica::StoreChanged& change) {
  if (change.space != replication::StoreSpace::kData) return;
  // Keys of a workload are "k" and a number.
  std::uint64_t key = 0;
  for (const char c : change.key) {
    if (c >= '0' && c <= '9') key = 10 * key + std::uint64_t(c - '0');
  }
  AddEvent(change.node, SceneEvent::kStoreValue, key,
           change.value == nullptr ? 0 : change.value->version.op.value());
}

void ClusterScene::OnDeath(const NodeCrashEvent& death) {
  // The log may have lost entries when the node restarts. These impossible
  // values force AfterEvent to record the log's state then.
  constexpr std::uint64_t kUnknown = ~std::uint64_t{0};
  logs_[death.node] = {kUnknown, kUnknown, kUnknown};
}

}  // namespace wringer::sim
