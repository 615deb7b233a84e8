// Records data that a page needs and that a RunResult does not contain: when
// each disk held the writes that the stories are about, and the background work
// of the nodes. It observes a repetition of the run, which also proves that the
// run is deterministic.
#ifndef WR_SIM_CLI_REPORT_SECOND_LOOK_H_
#define WR_SIM_CLI_REPORT_SECOND_LOOK_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "reports/report/run_report.h"
#include "sim/core/trace.h"
#include "sim/oracle/witness.h"

namespace wringer::cli {

class SecondLook final : public sim::RunWitness {
 public:
  static constexpr std::size_t kWorksMost = 4'000;

  // Tracks the copies of the log entries at `entries` on all of `nodes`.
  SecondLook(std::vector<LogPosition> entries, std::vector<NodeId> nodes)
      : entries_(std::move(entries)), nodes_(std::move(nodes)) {}

  // RunOptions::trace_sink must call this for every storage trace line.
  void OnTrace(const sim::TraceLine& line);

  // Returns one copy for each node, in the order of `nodes`. Call this after
  // the end of the run.
  std::vector<reports::ReportCopy> CopiesOf(LogPosition entry) const;
  // Call this once, after the end of the run.
  std::vector<reports::ReportWork> TakeWorks() { return std::move(works_); }

  void Attach(const sim::World* world, LookAt look) override;
  void AfterEvent(const sim::EventRecord& event) override;
  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnInstalling(const replica::SnapshotInstalling& installing) override;
  void OnInstalled(const replica::SnapshotInstalledAt& installed) override;
  void OnServing(const replica::ReplicaView& view) override;
  void OnDeath(const sim::DeathNotice& death) override;

 private:
  struct Copy {
    bool in_log = false;  // appended, but perhaps not yet synced
    Nanos durable_at = -1;
    Nanos gone_at = -1;
    std::string end{};
  };
  struct Life {
    Nanos died_at = -1;
    bool wiped = false;
  };
  using Place = std::pair<NodeId, LogIndex>;

  void Lose(Copy* copy, Nanos at, std::string how);
  void Begin(NodeId node, reports::ReportWork::Kind kind);
  void End(NodeId node, reports::ReportWork::Kind kind, std::string detail);

  const std::vector<LogPosition> entries_;
  const std::vector<NodeId> nodes_;
  const sim::World* world_ = nullptr;  // valid only during the run
  Nanos last_ = 0;                     // time of the last event
  LookAt look_;
  std::map<Place, Copy> copies_;
  std::map<NodeId, Life> lives_;
  std::map<std::pair<NodeId, reports::ReportWork::Kind>, Nanos> begun_;
  std::vector<reports::ReportWork> works_;
};

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_REPORT_SECOND_LOOK_H_
