// Records what the nodes did before a violation, in more detail than a story
// has: their events, their final state, and the messages and disk operations
// behind the operations of the story.
#ifndef WR_SIM_EXPLAIN_REPORT_NODE_DETAILS_H_
#define WR_SIM_EXPLAIN_REPORT_NODE_DETAILS_H_

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "sim/harness/record/causal_path.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

// The replicas, then the members of the config service if it uses Raft.
std::vector<NodeId> DescribedNodes(const Scenario& scenario);
// The node's name and state, in one line.
std::string NodeStateText(NodeId node, const NodeAccess& nodes);

class DetailRecorder final : public RunObserver {
 public:
  // REQUIRES: the verdict has a principal violation.
  explicit DetailRecorder(const JudgedRun& run);

  // Add them to RunOptions::run_observers.
  std::vector<RunObserver*> observers();
  // The components whose trace it needs.
  std::vector<env::Component> TraceComponents() const;
  void OnTrace(const TraceLine& line);

  void Attach(const World*, const NodeAccess& access) override {
    access_ = access;
  }
  void AfterEvent(const EventRecord& event) override;

  // Call this after the end of the run.
  std::vector<reports::ReportObservation> Details() const;

 private:
  // Equal events that follow each other share a line.
  struct Event {
    Nanos at;
    std::vector<NodeId> nodes;
    std::string text;
  };

  reports::ReportObservation EventsObservation() const;
  reports::ReportObservation CausalPathObservation() const;

  const JudgedRun run_;
  const CausalPathQuery question_;
  const std::unique_ptr<CausalPath> path_;
  // The story has no client operations, and the simulator sees inside the
  // nodes.
  const bool wants_events_;
  NodeAccess access_;
  std::deque<Event> events_;
  std::vector<std::string> final_states_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_NODE_DETAILS_H_
