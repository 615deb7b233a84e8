#include "sim/systems/kv/record/cluster_copy_recorder.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"

namespace wringer::sim {
namespace {

using reports::ReportBackgroundJob;

struct WorkTraceEvent {
  Slice word;
  ReportBackgroundJob::Kind kind;
};
constexpr WorkTraceEvent kWorkTraceEvents[] = {
    {"storage.flush", ReportBackgroundJob::kFlush},
    {"storage.compaction", ReportBackgroundJob::kMerge},
    {"storage.checkpoint", ReportBackgroundJob::kCheckpoint},
    {"storage.stall", ReportBackgroundJob::kStall},
};

}  // namespace

// Forwards the events of one group to the ClusterCopyRecorder.
class ClusterCopyRecorder::GroupObserver final : public Oracle {
 public:
  GroupObserver(GroupId group, ClusterCopyRecorder* inspect)
      : group_(group), inspect_(inspect) {}

  void OnAppended(const replica::EntriesAppended& appended) override {
    inspect_->Append(group_, appended);
  }
  void OnSnapshotInstalling(
      const replica::SnapshotInstalling& installing) override {
    inspect_->BeginBackgroundJob(installing.node,
                                 ReportBackgroundJob::kInstall);
  }
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override {
    inspect_->Install(group_, installed);
  }
  void OnServing(const replica::ReplicaView& view) override {
    inspect_->NoteServing(group_, view);
  }

 private:
  const GroupId group_;
  ClusterCopyRecorder* const inspect_;
};

ClusterCopyRecorder::ClusterCopyRecorder(const std::vector<Entry>& entries,
                                         std::vector<NodeId> nodes)
    : nodes_(std::move(nodes)) {
  for (const Entry& entry : entries) entries_.push_back({entry});
}

void ClusterCopyRecorder::OnTrace(const TraceLine& line) {
  if (line.in_preload) return;
  for (const auto& [word, kind] : kWorkTraceEvents) {
    if (line.event_name != word) continue;
    if (absl::StartsWith(line.detail, "begins")) {
      BeginBackgroundJob(line.node, kind);
    } else {
      EndBackgroundJob(line.node, kind, std::string(line.detail));
    }
  }
}

void ClusterCopyRecorder::BeginBackgroundJob(NodeId node,
                                             ReportBackgroundJob::Kind kind) {
  job_start_times_.try_emplace({node, kind}, world_->scenario_now());
}

void ClusterCopyRecorder::EndBackgroundJob(NodeId node,
                                           ReportBackgroundJob::Kind kind,
                                           std::string detail) {
  const auto begun = job_start_times_.find({node, kind});
  const Nanos now = world_->scenario_now();
  const Nanos from = begun == job_start_times_.end() ? now : begun->second;
  if (begun != job_start_times_.end()) job_start_times_.erase(begun);
  const auto place = absl::c_find(nodes_, node);
  if (place == nodes_.end() || background_tasks_.size() == kMaxBackgroundTasks)
    return;
  background_tasks_.push_back(
      {.node = static_cast<std::int32_t>(place - nodes_.begin()),
       .from_ns = from,
       .to_ns = now,
       .kind = kind,
       .detail = std::move(detail)});
}

Oracle* ClusterCopyRecorder::AttachGroup(const InitialGroup& group) {
  for (const NodeId node : group.nodes) TrackReplica(group.group, node);
  group_observers_.push_back(
      std::make_unique<GroupObserver>(group.group, this));
  return group_observers_.back().get();
}

void ClusterCopyRecorder::TrackReplica(GroupId group, NodeId node) {
  first_group_.try_emplace(node, group);
  for (TrackedEntry& entry : entries_) {
    if (entry.group == group) entry.copies.try_emplace(node);
  }
}

void ClusterCopyRecorder::MarkCopyLost(Copy* copy, Nanos at, std::string how) {
  if (copy->in_log && copy->durable_at >= 0 && copy->gone_at < 0) {
    copy->gone_at = at;
    copy->loss_reason = std::move(how);
  }
  copy->was_in_log |= copy->in_log;
  copy->in_log = false;
}

void ClusterCopyRecorder::Append(GroupId group,
                                 const replica::EntriesAppended& appended) {
  const replication::LogEntry& first = appended.entries->front();
  const replication::LogEntry& last = appended.entries->back();
  for (TrackedEntry& entry : entries_) {
    if (entry.group != group) continue;
    const LogPosition wanted = entry.position;
    Copy& copy = entry.copies[appended.node];
    // Appending an entry removes all old entries from its index on.
    if (first.index <= wanted.index) {
      MarkCopyLost(&copy, world_->scenario_now(), "discarded");
      if (last.index < wanted.index) continue;
      const std::size_t at = wanted.index.value() - first.index.value();
      copy.in_log = (*appended.entries)[at].term == wanted.term;
    }
    if (!copy.in_log) continue;
    entry.successor_terms.insert({wanted.term, last.term});
    if (copy.gone_at >= 0) {
      copy = Copy{.in_log = true};  // the entry is in the log again
    }
  }
}

// A snapshot has replaced the log up to `installed.position`. It contains a
// tracked entry if its last term is the term of that entry, or of an entry that
// came after it in some log.
void ClusterCopyRecorder::Install(
    GroupId group, const replica::SnapshotInstallFinished& installed) {
  EndBackgroundJob(installed.node, ReportBackgroundJob::kInstall, "");
  const Nanos now = world_->scenario_now();
  for (TrackedEntry& entry : entries_) {
    if (entry.group != group) continue;
    if (installed.position.index < entry.position.index) continue;
    Copy& copy = entry.copies[installed.node];
    if (!entry.successor_terms.contains(installed.position.term)) {
      MarkCopyLost(&copy, now, "replaced");
    } else if (!copy.in_log || copy.durable_at < 0) {
      copy = Copy{.in_log = true, .durable_at = now};
    }
  }
}

void ClusterCopyRecorder::OnDeath(const NodeCrashEvent& death) {
  died_at_[death.node] = world_->scenario_now();
  std::erase_if(job_start_times_, [&death](const auto& work) {
    return work.first.first == death.node;
  });
  for (TrackedEntry& entry : entries_) {
    if (!death.disk_wiped || !entry.copies.contains(death.node)) continue;
    MarkCopyLost(&entry.copies[death.node], world_->scenario_now(), "erased");
  }
}

// Log entries that the disk lost in a crash are detected only after recovery,
// when the replica starts to serve.
void ClusterCopyRecorder::NoteServing(GroupId group,
                                      const replica::ReplicaView& view) {
  TrackReplica(group, view.id);
  const auto died = died_at_.find(view.id);
  for (TrackedEntry& entry : entries_) {
    if (entry.group != group) continue;
    if (view.log_last.index >= entry.position.index) continue;
    MarkCopyLost(&entry.copies[view.id],
                 died != died_at_.end() ? died->second : world_->scenario_now(),
                 "lost");
  }
}

void ClusterCopyRecorder::AfterEvent(const EventRecord& event) {
  last_event_time_ = world_->scenario_now();
  for (TrackedEntry& entry : entries_) {
    const auto it = entry.copies.find(event.node);
    if (it == entry.copies.end()) continue;
    Copy& copy = it->second;
    if (!copy.in_log || copy.durable_at >= 0) continue;
    const auto view = inspect_(event.node);
    if (view && view->durable.log.index >= entry.position.index) {
      copy.durable_at = world_->scenario_now();
    }
  }
}

std::vector<reports::ReportWriteCopy> ClusterCopyRecorder::CopiesOf(
    std::size_t story) const {
  const auto entry = absl::c_find_if(
      entries_, [story](const Entry& one) { return one.story_index == story; });
  if (entry == entries_.end()) return {};
  std::vector<reports::ReportWriteCopy> out;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const auto it = entry->copies.find(nodes_[i]);
    if (it == entry->copies.end()) continue;
    const auto first = first_group_.find(nodes_[i]);
    if (first == first_group_.end() || first->second != entry->group) return {};
    reports::ReportWriteCopy& copy = out.emplace_back();
    copy.node = static_cast<std::int32_t>(i);
    if (it->second.durable_at < 0) {
      if (it->second.in_log || it->second.was_in_log)
        copy.loss_reason = "unsynced";
      continue;
    }
    copy.from_ns = it->second.durable_at;
    copy.to_ns =
        it->second.gone_at >= 0 ? it->second.gone_at : last_event_time_;
    copy.loss_reason = it->second.loss_reason;
  }
  return out;
}

}  // namespace wringer::sim
