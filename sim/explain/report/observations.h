// Collects what was observed around a violation while its run is repeated: what
// the needed crashes interrupted and dropped, the last output of a node, and
// the course of a failed request. Nothing here is inferred.
#ifndef WR_SIM_EXPLAIN_REPORT_OBSERVATIONS_H_
#define WR_SIM_EXPLAIN_REPORT_OBSERVATIONS_H_

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "sim/harness/run_observer.h"
#include "sim/triage/causes.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

// Add it to RunOptions::run_observers, and pass it the trace.
class ObservationRecorder final : public RunObserver {
 public:
  // `causes` is null if no experiments were made. REQUIRES: the verdict has a
  // principal violation.
  ObservationRecorder(const JudgedRun& run, const Causes* causes);

  // The components whose trace it needs.
  std::vector<env::Component> TraceComponents() const;
  void OnTrace(const TraceLine& line);

  void Attach(const World* world, const NodeAccess&) override {
    world_ = world;
  }
  void OnSent(const MessageSent& message) override;

  // Call this after the end of the run.
  std::vector<reports::ReportObservation> Observations() const;

 private:
  struct FileCall {
    Nanos at;
    std::string text;
    std::size_t count = 1;

    std::string Line(NodeId node) const;
  };
  // A needed fault that killed nodes, or hit a syscall.
  struct FaultObservation {
    const LedgerEntry* fault;
    Nanos at;  // negative before the load
    std::map<NodeId, std::deque<FileCall>> file_calls{};
    std::vector<std::pair<NodeId, std::string>> losses{};
  };
  struct Traffic {
    std::uint64_t requests = 0;
    std::uint64_t responses = 0;
  };
  struct TrackedRequest {
    std::string title;
    const reports::Operation* op;  // null for an exchange
    std::uint32_t client;
    Nanos call_ns;
    Nanos return_ns;
    std::map<NodeId, Traffic> traffic{};
    std::vector<std::string> payloads{};

    bool IsInFlightAt(Nanos at) const {
      return call_ns <= at && at <= return_ns;
    }
    NodeId client_node() const { return NodeId(kClientNodeBase + client); }
  };

  void OnDiskTrace(const TraceLine& line, Nanos at);
  void OnDiskError(const TraceLine& line, Nanos at);
  reports::ReportObservation Describe(const FaultObservation& strike) const;
  reports::ReportObservation Describe(const TrackedRequest& request) const;
  reports::ReportObservation LostValues() const;
  reports::ReportObservation DiskErrors() const;

  const JudgedRun run_;
  const Nanos violation_time_;  // when the violation was detected
  const bool is_black_box_;
  const World* world_ = nullptr;
  std::vector<FaultObservation> faults_;
  std::vector<TrackedRequest> requests_;
  NodeId failed_node_;  // it crashed, or its assertion failed
  // The failure also occurs without them, so their errors would mislead.
  bool disk_faults_ruled_out_ = false;
  // The first of each kind, on any node.
  std::vector<std::pair<NodeId, FileCall>> disk_errors_;
  std::deque<std::string> last_output_;
  std::deque<std::string> commands_;  // their last starts and ends
};

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_OBSERVATIONS_H_
