// The WriteCopyRecorder of our database.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_CLUSTER_COPY_RECORDER_H_
#define WR_SIM_SYSTEMS_KV_RECORD_CLUSTER_COPY_RECORDER_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "reports/report/run_report.h"
#include "sim/harness/record/copy_recorder.h"
#include "sim/systems/kv/oracle/cluster_observer.h"
#include "sim/world/core/trace.h"

namespace wringer::sim {

class ClusterCopyRecorder final : public WriteCopyRecorder,
                                  public ClusterObserver {
 public:
  // Tracks the copies of `entries` on all of `nodes`.
  ClusterCopyRecorder(const std::vector<Entry>& entries,
                      std::vector<NodeId> nodes);

  void OnTrace(const TraceLine& line) override;
  std::vector<reports::ReportWriteCopy> CopiesOf(
      std::size_t story) const override;
  std::vector<reports::ReportBackgroundJob> TakeBackgroundTasks() override {
    return std::move(background_tasks_);
  }

  void Attach(const World* world, const NodeAccess&) override {
    world_ = world;
  }
  void AttachReplicas(ReplicaInspector inspect) override {
    inspect_ = std::move(inspect);
  }
  Oracle* AttachGroup(const InitialGroup& group) override;
  void AfterEvent(const EventRecord& event) override;
  void OnDeath(const NodeCrashEvent& death) override;

 private:
  struct Copy {
    bool in_log = false;  // appended, but perhaps not yet synced
    bool was_in_log = false;
    Nanos durable_at = -1;
    Nanos gone_at = -1;
    std::string loss_reason{};
  };
  struct TrackedEntry : Entry {
    std::map<NodeId, Copy> copies{};
    // This entry's term, and the terms of entries that followed it in some log.
    std::set<Term> successor_terms{};
  };
  class GroupObserver;

  void TrackReplica(GroupId group, NodeId node);
  void Append(GroupId group, const replica::EntriesAppended& appended);
  void Install(GroupId group,
               const replica::SnapshotInstallFinished& installed);
  void NoteServing(GroupId group, const replica::ReplicaView& view);
  void MarkCopyLost(Copy* copy, Nanos at, std::string how);
  void BeginBackgroundJob(NodeId node, reports::ReportBackgroundJob::Kind kind);
  void EndBackgroundJob(NodeId node, reports::ReportBackgroundJob::Kind kind,
                        std::string detail);

  std::vector<TrackedEntry> entries_;
  const std::vector<NodeId> nodes_;
  const World* world_ = nullptr;  // valid only during the run
  Nanos last_event_time_ = 0;     // time of the last event
  ReplicaInspector inspect_;
  std::vector<std::unique_ptr<Oracle>> group_observers_;
  // The first group of each node. `inspect_` shows only the replica of this
  // group.
  std::map<NodeId, GroupId> first_group_;
  std::map<NodeId, Nanos> died_at_;
  std::map<std::pair<NodeId, reports::ReportBackgroundJob::Kind>, Nanos>
      job_start_times_;
  std::vector<reports::ReportBackgroundJob> background_tasks_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_CLUSTER_COPY_RECORDER_H_
