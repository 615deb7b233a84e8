// Records data that a page needs and that a RunResult does not contain: when
// each disk held the writes that the stories are about, and the background work
// of the nodes. It watches a second execution of the run, because the stories
// are known only after the first.
#ifndef WR_SIM_KV_RECORD_PAGE_RECORDER_H_
#define WR_SIM_KV_RECORD_PAGE_RECORDER_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "reports/report/run_report.h"
#include "sim/kv/oracle/cluster_observer.h"
#include "sim/world/core/trace.h"

namespace wringer::cli {

class PageRecorder final : public sim::RunObserver {
 public:
  static constexpr std::size_t kWorksMost = 4'000;

  // The log entry of the write that the story with the index `story` explains.
  struct Entry {
    std::size_t story = 0;
    GroupId group;
    LogPosition position;
  };

  // Tracks the copies of `entries` on all of `nodes`.
  PageRecorder(const std::vector<Entry>& entries, std::vector<NodeId> nodes);

  // RunOptions::trace_sink must call this for every storage trace line.
  void OnTrace(const sim::TraceLine& line);

  // Returns one copy for each node of the entry's group, in the order of
  // `nodes`. Returns an empty list if the copies are unknown. Call this after
  // the end of the run.
  std::vector<reports::ReportCopy> CopiesOf(std::size_t story) const;
  // Call this once, after the end of the run.
  std::vector<reports::ReportWork> TakeWorks() { return std::move(works_); }

  void Attach(const sim::World* world, LookAt look) override;
  sim::Oracle* AttachGroup(const sim::FirstGroup& group) override;
  void AfterEvent(const sim::EventRecord& event) override;
  void OnDeath(const sim::DeathNotice& death) override;

 private:
  struct Copy {
    bool in_log = false;  // appended, but perhaps not yet synced
    bool was_in_log = false;
    Nanos durable_at = -1;
    Nanos gone_at = -1;
    std::string end{};
  };
  struct Tracked : Entry {
    std::map<NodeId, Copy> copies{};
    // This entry's term, and the terms of entries that followed it in some log.
    std::set<Term> followed_by{};
  };
  class GroupLook;

  void Join(GroupId group, NodeId node);
  void Append(GroupId group, const replica::EntriesAppended& appended);
  void Install(GroupId group, const replica::SnapshotInstalledAt& installed);
  void Serve(GroupId group, const replica::ReplicaView& view);
  void Lose(Copy* copy, Nanos at, std::string how);
  void Begin(NodeId node, reports::ReportWork::Kind kind);
  void End(NodeId node, reports::ReportWork::Kind kind, std::string detail);

  std::vector<Tracked> entries_;
  const std::vector<NodeId> nodes_;
  const sim::World* world_ = nullptr;  // valid only during the run
  Nanos last_ = 0;                     // time of the last event
  LookAt look_;
  std::vector<std::unique_ptr<sim::Oracle>> groups_;
  // The first group of each node. `look_` shows only the replica of this group.
  std::map<NodeId, GroupId> first_group_;
  std::map<NodeId, Nanos> died_at_;
  std::map<std::pair<NodeId, reports::ReportWork::Kind>, Nanos> begun_;
  std::vector<reports::ReportWork> works_;
};

}  // namespace wringer::cli

#endif  // WR_SIM_KV_RECORD_PAGE_RECORDER_H_
