// What a run has observed about liveness, and what its reruns have added, as
// plain data. sim/verdict judges it. Times count from the start of the load.
#ifndef WR_SIM_HARNESS_LIVENESS_FACTS_H_
#define WR_SIM_HARNESS_LIVENESS_FACTS_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "reports/stats/availability.h"
#include "sim/scenario/rules/rules.h"

namespace wringer::sim {

enum class RequestKind : std::uint8_t {
  kPut,
  kDelete,
  kCas,
  kGet,
  kScan,
  kTransaction,
};

// The requests of one kind to one group. The group is 0 if the cluster has only
// one, and for requests that may go to any group.
struct Stream {
  std::uint32_t group = 0;
  RequestKind request = RequestKind::kPut;
  auto operator<=>(const Stream&) const = default;
};

// The stream of all writes (Request::kPut) if `stream` is a put, delete or
// compare-and-set; otherwise `stream` itself.
inline Stream WithWritesMerged(Stream stream) {
  if (stream.request < RequestKind::kGet) stream.request = RequestKind::kPut;
  return stream;
}

// What a rerun in a fair world has shown (fair_world.h).
struct FairRerun {
  enum Result : std::uint8_t {
    kUnknown,  // too few calls, or the available nodes kept changing
    kServed,
    kStuck,
    kWaived,  // the system lacks what it needs, even with all faults healed
  };
  Result result = kUnknown;
  // For kStuck: the calls that failed too often.
  Stream stream{};
  reports::Interval time{};
  reports::Tally calls{};
  std::optional<Waiver> waiver{};  // for kWaived
};

// How failed calls are clustered. Consecutive failures form one streak, as the
// calls during an election do.
struct FailureStreaks {
  std::uint64_t count = 0;
  std::uint64_t sum_of_squares = 0;  // the sum of the squares of their lengths

  void Add(std::uint64_t length) {
    count += length > 0;
    sum_of_squares += length * length;
  }
};

// A period in which clients sent requests and did not get normal service.
// It does not change after the run.
struct Suspicion {
  enum class Kind : std::uint8_t {
    // At most a tenth of the calls succeeded, for at least the recovery time.
    // Request::kPut stands for all writes of one key.
    kDown,
    // After the recovery time, more calls failed than usual.
    kErrors,
    // Likewise, but fewer calls succeeded per second. The tallies count the
    // calls of all streams.
    kSlow,
  };

  Stream stream;
  reports::Interval time;
  reports::Tally calls;
  Nanos recovery_time = 0;
  std::optional<Waiver> waiver{};  // the one that the faults suggest
  // It lasted until the liveness phase gave up waiting for it.
  bool lasted_to_end = false;
  Kind kind = Kind::kDown;
  // It began with a fault that had ended when `time` begins.
  bool follows_fault = false;
  // An outage may include a few last responses at its start. This is the time
  // of the last of them, if there are any.
  Nanos last_response = 0;
  bool under_faults = false;         // unless kDown: a fault was active
  FailureStreaks failure_streaks{};  // for kErrors
  Nanos longest_silence = 0;  // for kSlow: the longest time without a response

  bool is_total() const { return kind == Kind::kDown; }
};

// How a degraded service compares with a run without faults.
struct ControlComparison {
  enum class Result : std::uint8_t {
    kNormal,
    kUnsteady,  // it is worse, but that may be chance
    kWorse,
  };
  Result result = Result::kNormal;
  reports::Tally calls{};  // of the control run
};

// A rerun in which the outage remained, although the faults that seemed to
// waive it were withdrawn.
struct FaultRerun {
  std::vector<std::string> withdrawn_faults{};  // their ids
  bool without_later_bursts = false;
};

// A suspicion, and the results of the reruns that have tested it.
class TestedOutage {
 public:
  explicit TestedOutage(const Suspicion& suspicion) : suspicion_(suspicion) {}

  const Suspicion& suspicion() const { return suspicion_; }
  bool stuck() const { return fair && fair->result == FairRerun::kStuck; }

  std::optional<FairRerun> fair;
  std::optional<FaultRerun> remains;
  std::optional<ControlComparison> control;

 private:
  Suspicion suspicion_;
};

// A request that got no successful response after the faults.
struct UnservedRequest {
  Stream stream;
  Nanos waited = 0;
  std::string error{};                     // of its last attempt; may be empty
  std::optional<DetailedWaiver> waived{};  // unset: the design had to answer
  bool under_faults = false;  // permanent faults were still in force
  NodeId node{};              // set if only this node was asked
  std::string key{};          // set if only this key was requested
};

// A server process that was blocked at the end of a run that did not recover.
struct BlockedProcess {
  NodeId node;
  std::string stack;  // "pause < rotate_log < main"
};

// How one node, or the whole system, served a single client.
struct NodeSample {
  NodeId node{};  // kNoNode: the client chose its server
  RequestKind request = RequestKind::kGet;
  // Set if the node refused the final read of this key, which is then what the
  // sample reads. "" stands for all accounts.
  std::optional<std::string> key{};
  reports::Tally calls{};
  Nanos latency = 0;  // the median of the successful calls
  Nanos at = 0;       // when the sample ended
  // It has one call, and only shows whether the node serves at all. Roles may
  // move, so only the number of such nodes is compared.
  bool is_single_call_probe = false;
  FailureStreaks failure_streaks{};
};

// How a node serves worse than in the control run.
struct Degradation {
  enum class Kind : std::uint8_t {
    kMoreFailures,
    kHigherLatency,
    kFewerServingNodes,
  };
  Kind kind;
  NodeSample sample;
  NodeSample control;
  // For kFewerServingNodes.
  std::size_t serving_nodes = 0;
  std::size_t serving_nodes_in_control = 0;
};

// A node that stays out of service in a rerun without the fault that restarted
// it (hidden_hangs.h).
struct HiddenHang {
  NodeId node;
  Nanos since = 0;
  std::string restarting_fault;  // its id
};

// A node that did not return to service after the faults, or did so too late.
struct UnreadyNode {
  NodeId node;                     // kNoNode: the system as a whole
  std::string why;                 // "does not listen on port 80"
  Nanos waited = 0;                // since the faults were healed
  bool became_ready_late = false;  // it did become ready, after `waited`
  std::optional<Degradation> degradation{};  // in place of `why`
  std::optional<HiddenHang> hang{};          // likewise
};

struct FinalReadFacts {
  enum class Status : std::uint8_t {
    kUnsupported,  // the system's clients cannot read on demand
    kIncomplete,
    kComplete,
  };
  Status status = Status::kUnsupported;
  // If the nodes were read one by one: those that served the keys, those that
  // only sent the client to them, and those that refused.
  std::vector<NodeId> read_from{};
  std::vector<NodeId> redirecting_nodes{};
  std::vector<NodeId> refusing_nodes{};
  StringSet refusal_errors{};  // their errors, if known
};

// What happened when nodes were paused in turn, after the final reads.
struct NodeLossFacts {
  // The system must serve without each of these.
  std::vector<NodeId> nodes_to_tolerate{};
  // It did so without the first `tolerated_count`. Unless it is
  // `unserved_requests` without the next one, the others were not stopped.
  std::size_t tolerated_count = 0;
  std::optional<UnservedRequest> unserved{};
};

// Work that the cluster does by itself. `rule` demands that it ends.
struct BackgroundWork {
  Rule rule;
  std::uint32_t group = 0;
  NodeId node{};  // a node on which it is unfinished; may be kNoNode
  std::optional<Waiver> waiver{};
};

// What a run without faults has shown, besides TestedOutage::control.
struct ControlRun {
  // Set only if an outage would be a violation otherwise, and the workload can
  // overload the system.
  std::optional<bool> carries_load;
  // One for each of LivenessFacts::suspect_nodes, or none.
  std::vector<NodeSample> samples;
  bool lacks_rates = false;  // it ended before all rates could be compared
};

struct LivenessFacts {
  // When the last faults were healed. It is after the end of the load if some
  // were permanent.
  Nanos healed_at = 0;
  Nanos clients_stopped_at = 0;
  // In a short ending: until when a full one would have kept the clients
  // running at least; 0 if no longer.
  Nanos full_ending_until = 0;
  // The longest time in which the faults did not change, and the design had to
  // serve. If it is below `recovery_time`, availability was not tested.
  Nanos longest_required_service = 0;
  Nanos recovery_time = 0;            // when no node is silent
  std::string recovery_setting;       // see RecoveryPolicy::recovery_setting
  std::vector<TestedOutage> outages;  // the total ones first
  // Why the system did not start, if a fault during its first start is the
  // cause. The run then has no load.
  std::string start_failure;
  // Calls from this time on show whether the healed system serves.
  Nanos served_since = 0;
  // The liveness phase ended at its time limit, with requests still failing.
  bool gave_up = false;
  // There were faults, and after them enough calls to compare the success rate
  // with the fault-free one.
  bool rate_measured = false;
  std::size_t nodes_checked = 0;  // for readiness
  std::vector<UnreadyNode> unready_nodes;
  // Samples with errors or high latency after the faults.
  std::vector<NodeSample> suspect_nodes;
  FinalReadFacts final_reads;
  NodeLossFacts node_loss;
  // True if every kind of request was answered after the faults, or is in
  // `unserved_requests`.
  bool all_requests_probed = false;
  std::vector<UnservedRequest> unserved_requests;
  // Only of programs with one thread.
  std::vector<BlockedProcess> blocked_processes;
  std::vector<Rule> work_seen;  // the kinds of background work that occurred
  std::vector<BackgroundWork> unfinished_work;
  // The keys that undecided transactions still lock at the end, ascending.
  std::vector<std::string> locked_keys;

  ControlRun control_run;
  std::vector<HiddenHang> hidden_hangs;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_FACTS_H_
