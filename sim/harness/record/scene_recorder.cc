#include "sim/harness/record/scene_recorder.h"

#include <algorithm>
#include <utility>

#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

using reports::SceneEvent;
using reports::SceneShards;

void SceneRecorder::Attach(const World* world, const NodeAccess& access) {
  world_ = world;
  access_ = access;
}

void SceneRecorder::AfterEvent(const EventRecord& event) {
  if (options_.records_files && IsReplica(event.node))
    RecordFileChanges(event.node);
}

void SceneRecorder::OnNodeStarted(NodeId node) {
  AddEvent(node, SceneEvent::kUp, 0);
}

void SceneRecorder::OnNodeStopped(const NodeCrashEvent& death) {
  AddEvent(death.node, SceneEvent::kDown,
           death.disk_wiped   ? 2
           : death.power_lost ? 1
                              : 0);
}

std::int32_t SceneRecorder::PartyIndexOf(NodeId party) {
  const auto [place, added] = party_indexes_.try_emplace(
      party, static_cast<std::int32_t>(party_indexes_.size()));
  if (added) scene_.participants.push_back(NodeName(party));
  return place->second;
}

void SceneRecorder::AddEvent(NodeId node, SceneEvent::Kind kind,
                             std::uint64_t a, std::uint64_t b) {
  const Nanos now = world_->now();
  if (now > options_.to) return;
  const SceneEvent event{
      .at_ns = now, .a = a, .b = b, .node = PartyIndexOf(node), .kind = kind};
  if (now < options_.from)
    return UpdateInitialState(event, &initial_states_[node]);
  BeginScene();
  scene_.events.push_back(event);
}

void SceneRecorder::UpdateInitialState(const SceneEvent& event,
                                       InitialNodeState* before) const {
  constexpr std::size_t kMaxEntries = 64;
  auto& log = before->log_tail;
  const auto forget = [before](SceneEvent::Kind kind) {
    std::erase_if(before->last_event_of_each_kind,
                  [kind](const SceneEvent& old) { return old.kind == kind; });
  };
  if (event.kind == SceneEvent::kStoreValue) {
    before->write_tag_by_key[event.a] = event.b;
  } else if (event.kind == SceneEvent::kAppend) {
    log.erase(log.lower_bound(event.a), log.end());
    log[event.a] = event.b;
    if (log.size() > kMaxEntries) log.erase(log.begin());
    forget(SceneEvent::kLogEnd);
  } else {
    if (event.kind == SceneEvent::kLogEnd) {
      log.erase(log.upper_bound(event.a), log.end());
    } else if (event.kind == SceneEvent::kDown && event.a == 2) {
      *before = {};  // an empty disk
    }
    forget(event.kind);
    before->last_event_of_each_kind.push_back(event);
  }
}

// Adds events that describe the state of the nodes when the scene begins.
// The scene shows an entry as not yet on disk until a kDurable event follows
// its kAppend event. So the kAppend events must come before those in
// `before.last`.
void SceneRecorder::BeginScene() {
  const std::map<NodeId, InitialNodeState> all =
      std::exchange(initial_states_, {});
  for (const auto& [node, before] : all) {
    const auto add = [&](SceneEvent::Kind kind, std::uint64_t a,
                         std::uint64_t b) {
      scene_.events.push_back({.at_ns = options_.from,
                               .a = a,
                               .b = b,
                               .node = PartyIndexOf(node),
                               .kind = kind});
    };
    for (const auto& [key, write] : before.write_tag_by_key) {
      add(SceneEvent::kStoreValue, key, write);
    }
    for (const auto& [index, write] : before.log_tail) {
      add(SceneEvent::kAppend, index, write);
    }
    for (const SceneEvent& event : before.last_event_of_each_kind) {
      add(event.kind, event.a, event.b);
    }
  }
}

void SceneRecorder::OnSent(const MessageSent& sent) {
  const Nanos now = world_->now();
  reports::SceneMessage message{.sent_ns = now};
  // Also decode messages that are not recorded: a recorded reply may refer to
  // an earlier request.
  DecodeMessage(sent, &message);
  if (now < options_.from || now > options_.to) return;
  BeginScene();
  if (scene_.messages.size() >= options_.max_messages) {
    scene_.messages_truncated = true;
    return;
  }
  message.from = PartyIndexOf(sent.from);
  message.to = PartyIndexOf(sent.to);
  in_flight_messages_[sent.id] = scene_.messages.size();
  scene_.messages.push_back(message);
}

void SceneRecorder::EndMessage(std::uint64_t id, bool lost) {
  const auto sent = in_flight_messages_.find(id);
  if (sent == in_flight_messages_.end()) return;
  reports::SceneMessage& message = scene_.messages[sent->second];
  message.end_ns = world_->now();
  message.lost = lost;
  in_flight_messages_.erase(sent);
}

void SceneRecorder::RecordFileChanges(NodeId node) {
  SimDisk* const disk = access_.disk(node);
  if (disk == nullptr || world_->now() > options_.to) return;
  NodeFileSizes& last = files_[node];
  if (disk->change_count() == last.disk_change_count) return;
  last.disk_change_count = disk->change_count();
  const DurableImage seen = disk->VisibleImage();
  const DurableImage safe = disk->SyncedImage();
  std::map<std::string, SceneFileSize> now;
  for (const auto& [path, contents] : seen.files()) {
    const auto size = [&name = path](const DurableImage& image) {
      return static_cast<std::int64_t>(image.Size(name).value_or(0));
    };
    now[path] = {.bytes = size(seen),
                 .bytes_on_disk = std::min(size(seen), size(safe))};
  }
  const auto add = [&](const std::string& path, const SceneFileSize& file) {
    scene_.files.push_back({.at_ns = world_->now(),
                            .node = PartyIndexOf(node),
                            .path = path,
                            .bytes = file.bytes,
                            .durable_bytes = file.bytes_on_disk});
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

reports::Scene SceneRecorder::TakeScene(Nanos load_began) {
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

}  // namespace wringer::sim
