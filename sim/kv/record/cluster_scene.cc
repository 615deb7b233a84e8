#include "sim/kv/record/cluster_scene.h"

#include <algorithm>
#include <utility>

#include "engine/wire/messages.h"
#include "sim/scenario/names.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

using reports::SceneEvent;
using reports::SceneShards;

class SceneRecorder::OtherGroup final : public Oracle {
 public:
  OtherGroup(GroupId group, SceneRecorder* film)
      : group_(group), scene_(film) {}

  void OnAppended(const replica::EntriesAppended& appended) override {
    scene_->Append(group_, appended);
  }
  void OnRole(const replica::RoleChanged& change) override {
    scene_->ChangeRole(group_, change);
  }
  void OnOwnership(const replica::OwnershipChanged& change) override {
    scene_->OnOwnership(change);
  }

 private:
  const GroupId group_;
  SceneRecorder* const scene_;
};

SceneRecorder::SceneRecorder(const Scenario& scenario, const Options& options)
    : options_(options),
      placement_(scenario.cluster.placement),
      reader_(NameOf(scenario.replication.model)) {
  scene_.unsure = scenario.wal.sync == wal::SyncPolicy::kInterval ||
                  scenario.wal.sync == wal::SyncPolicy::kNone;
}

SceneRecorder::~SceneRecorder() = default;

SceneShards::Range SceneRecorder::RangeOf(const std::string& begin,
                                          const std::string& end,
                                          shard::Holding holding) const {
  // A hash slot is stored as two bytes; show its number.
  const auto text = [this](const std::string& key) {
    return key.empty() ? key : shard::KeyText(key, placement_);
  };
  return {.begin = text(begin),
          .end = text(end),
          .state = holding == shard::Holding::kImporting ? SceneShards::kArrives
                   : holding == shard::Holding::kFrozen  ? SceneShards::kLeaves
                                                         : SceneShards::kOwned};
}

Oracle* SceneRecorder::AttachGroup(const FirstGroup& group) {
  reports::SceneGroup shown{.number = group.group.value(), .nodes = {}};
  for (const NodeId node : group.nodes) {
    shown.nodes.push_back(NodeName(node));
    group_of_.try_emplace(node, group.group);
  }
  scene_.groups.push_back(std::move(shown));
  SceneShards owned{.at_ns = 0, .group = group.group.value(), .ranges = {}};
  for (const shard::KeyRange& keys : group.keys) {
    owned.ranges.push_back(
        RangeOf(keys.begin, keys.end, shard::Holding::kOwned));
  }
  scene_.shards.push_back(std::move(owned));
  if (group.group == kFirstDataGroup) return nullptr;
  other_groups_.push_back(std::make_unique<OtherGroup>(group.group, this));
  return other_groups_.back().get();
}

GroupId SceneRecorder::GroupOf(NodeId node) const {
  const auto group = group_of_.find(node);
  return group == group_of_.end() ? kFirstDataGroup : group->second;
}

void SceneRecorder::OnOwnership(const replica::OwnershipChanged& change) {
  // Record a change only once, when the first replica of the group executes it.
  LogIndex& last = moved_[change.group];
  if (change.position.index <= last) return;
  last = change.position.index;
  SceneShards now{
      .at_ns = world_->now(), .group = change.group.value(), .ranges = {}};
  for (const auto& [begin, interval] : change.owned->intervals()) {
    if (interval.holding == shard::Holding::kNone) continue;
    now.ranges.push_back(RangeOf(begin, interval.end, interval.holding));
  }
  const auto before =
      std::find_if(scene_.shards.rbegin(), scene_.shards.rend(),
                   [&](const SceneShards& s) { return s.group == now.group; });
  if (before != scene_.shards.rend() && before->ranges == now.ranges) return;
  scene_.shards.push_back(std::move(now));
}

void SceneRecorder::Attach(const World* world, LookAt look) {
  world_ = world;
  look_ = std::move(look);
}

void SceneRecorder::AttachDisks(DiskOf disk_of) {
  if (options_.files) disk_of_ = std::move(disk_of);
}

std::int32_t SceneRecorder::PlaceOf(NodeId party) {
  const auto [place, added] =
      places_.try_emplace(party, static_cast<std::int32_t>(places_.size()));
  if (added) scene_.parties.push_back(NodeName(party));
  return place->second;
}

void SceneRecorder::Add(NodeId node, SceneEvent::Kind kind, std::uint64_t a,
                        std::uint64_t b) {
  const Nanos now = world_->now();
  if (now > options_.to) return;
  const SceneEvent event{
      .at_ns = now, .a = a, .b = b, .node = PlaceOf(node), .kind = kind};
  if (now < options_.from) return Remember(event, &before_[node]);
  Begin();
  scene_.events.push_back(event);
}

void SceneRecorder::Remember(const SceneEvent& event, Before* before) const {
  constexpr std::size_t kEntriesMost = 64;
  auto& log = before->log;
  const auto forget = [before](SceneEvent::Kind kind) {
    std::erase_if(before->last,
                  [kind](const SceneEvent& old) { return old.kind == kind; });
  };
  if (event.kind == SceneEvent::kHold) {
    before->held[event.a] = event.b;
  } else if (event.kind == SceneEvent::kAppend) {
    log.erase(log.lower_bound(event.a), log.end());
    log[event.a] = event.b;
    if (log.size() > kEntriesMost) log.erase(log.begin());
    forget(SceneEvent::kEnd);
  } else {
    if (event.kind == SceneEvent::kEnd) {
      log.erase(log.upper_bound(event.a), log.end());
    } else if (event.kind == SceneEvent::kDown && event.a == 2) {
      *before = {};  // an empty disk
    }
    forget(event.kind);
    before->last.push_back(event);
  }
}

// Adds events that describe the state of the nodes when the film begins.
// The film shows an entry as not yet on disk until a kDurable event follows its
// kAppend event. So the kAppend events must come before those in `before.last`.
void SceneRecorder::Begin() {
  const std::map<NodeId, Before> all = std::exchange(before_, {});
  for (const auto& [node, before] : all) {
    const auto add = [&](SceneEvent::Kind kind, std::uint64_t a,
                         std::uint64_t b) {
      scene_.events.push_back({.at_ns = options_.from,
                               .a = a,
                               .b = b,
                               .node = PlaceOf(node),
                               .kind = kind});
    };
    for (const auto& [key, write] : before.held) {
      add(SceneEvent::kHold, key, write);
    }
    for (const auto& [index, write] : before.log) {
      add(SceneEvent::kAppend, index, write);
    }
    for (const SceneEvent& event : before.last) {
      add(event.kind, event.a, event.b);
    }
  }
}

void SceneRecorder::OnSent(const MessageSent& sent) {
  const Nanos now = world_->now();
  reports::SceneMessage message{.sent_ns = now};
  // Also decode messages that are not recorded: a recorded reply may refer to
  // an earlier request.
  reader_.Read(sent.bytes, GroupOf(sent.from), &message);
  if (now < options_.from || now > options_.to) return;
  Begin();
  if (scene_.messages.size() >= options_.most_messages) {
    scene_.cut = true;
    return;
  }
  message.from = PlaceOf(sent.from);
  message.to = PlaceOf(sent.to);
  under_way_[sent.id] = scene_.messages.size();
  scene_.messages.push_back(message);
}

void SceneRecorder::EndMessage(std::uint64_t id, bool lost) {
  const auto sent = under_way_.find(id);
  if (sent == under_way_.end()) return;
  reports::SceneMessage& message = scene_.messages[sent->second];
  message.end_ns = world_->now();
  message.lost = lost;
  under_way_.erase(sent);
}

void SceneRecorder::Append(GroupId group,
                           const replica::EntriesAppended& appended) {
  if (GroupOf(appended.node) != group) return;
  for (const replication::LogEntry& entry : *appended.entries) {
    wire::CommandView command;
    const bool is_write = entry.kind == replication::EntryKind::kCommand &&
                          wire::DecodeCommand(entry.payload, &command).ok() &&
                          command.kind != wire::OpKind::kRegisterSession;
    Add(appended.node, SceneEvent::kAppend, entry.index.value(),
        is_write ? command.op.value() : 0);
  }
  Log& log = logs_[appended.node];
  log.end = appended.entries->back().index.value();
  // Writing an entry removes all later entries from the log.
  const std::uint64_t before = appended.entries->front().index.value() - 1;
  if (log.durable > before) log.durable = before;
}

void SceneRecorder::LookAtFiles(NodeId node) {
  SimDisk* const disk = disk_of_(node);
  if (disk == nullptr || world_->now() > options_.to) return;
  Files& last = files_[node];
  if (disk->change_count() == last.change) return;
  last.change = disk->change_count();
  const DurableImage seen = disk->VisibleImage();
  const DurableImage safe = disk->SyncedImage();
  std::map<std::string, File> now;
  for (const auto& [path, contents] : seen.files()) {
    const auto size = [&name = path](const DurableImage& image) {
      return static_cast<std::int64_t>(image.Size(name).value_or(0));
    };
    now[path] = {.bytes = size(seen),
                 .on_disk = std::min(size(seen), size(safe))};
  }
  const auto add = [&](const std::string& path, const File& file) {
    scene_.files.push_back({.at_ns = world_->now(),
                            .node = PlaceOf(node),
                            .path = path,
                            .bytes = file.bytes,
                            .on_disk = file.on_disk});
  };
  for (const auto& [path, file] : now) {
    const auto before = last.by_path.find(path);
    if (before == last.by_path.end() || before->second != file) add(path, file);
  }
  for (const auto& [path, file] : last.by_path) {
    if (!now.contains(path)) add(path, {.bytes = -1});
  }
  last.by_path = std::move(now);
}

void SceneRecorder::AfterEvent(const EventRecord& event) {
  if (!IsReplica(event.node)) return;
  if (disk_of_) LookAtFiles(event.node);
  const auto view = look_(event.node);
  if (!view || view->state == replica::ReplicaState::kBooting) return;
  Log& log = logs_[event.node];
  const auto report = [&](SceneEvent::Kind kind, std::uint64_t now,
                          std::uint64_t* before) {
    if (now == *before) return;
    *before = now;
    Add(event.node, kind, now);
  };
  report(SceneEvent::kBegin, view->log_base.index.value(), &log.begin);
  report(SceneEvent::kEnd, view->log_last.index.value(), &log.end);
  report(SceneEvent::kDurable, view->durable.log.index.value(), &log.durable);
}

void SceneRecorder::ChangeRole(GroupId group,
                               const replica::RoleChanged& change) {
  if (GroupOf(change.node) != group) return;
  Add(change.node, SceneEvent::kRole, static_cast<std::uint64_t>(change.role),
      change.term.value());
}

void SceneRecorder::OnStoreChanged(const replica::StoreChanged& change) {
  if (change.space != replication::StoreSpace::kData) return;
  // Keys of a workload are "k" and a number.
  std::uint64_t key = 0;
  for (const char c : change.key) {
    if (c >= '0' && c <= '9') key = 10 * key + std::uint64_t(c - '0');
  }
  Add(change.node, SceneEvent::kHold, key,
      change.held == nullptr ? 0 : change.held->version.op.value());
}

reports::Scene SceneRecorder::Take(Nanos load_began) {
  for (reports::SceneMessage& message : scene_.messages) {
    message.sent_ns -= load_began;
    if (message.end_ns >= 0)
      message.end_ns -= load_began;
    else
      message.end_ns = reports::kNoEnd;
  }
  for (SceneEvent& event : scene_.events) event.at_ns -= load_began;
  for (reports::SceneFile& file : scene_.files) file.at_ns -= load_began;
  for (SceneShards& shards : scene_.shards) shards.at_ns -= load_began;
  if (scene_.groups.size() < 2) {
    scene_.groups.clear();
    scene_.shards.clear();
  }
  return std::move(scene_);
}

void SceneRecorder::OnBoot(NodeId node, Incarnation) {
  Add(node, SceneEvent::kUp, 0);
}

void SceneRecorder::OnDeath(const DeathNotice& death) {
  // The log may have lost entries when the node restarts. These impossible
  // values force AfterEvent to record the log's state then.
  constexpr std::uint64_t kUnknown = ~std::uint64_t{0};
  logs_[death.node] = {kUnknown, kUnknown, kUnknown};
  Add(death.node, SceneEvent::kDown,
      death.disk_wiped   ? 2
      : death.power_lost ? 1
                         : 0);
}

}  // namespace wringer::sim
