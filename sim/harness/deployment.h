// What a system under test supplies for one run: its nodes (Deployment) and its
// clients (Workload). The test method belongs to the runner (runner.h), and is
// the same for every system.
//
// Functions that "run the world" advance simulated time through Testbed::loop,
// and return early once loop.over(). All others only read or change state.
#ifndef WR_SIM_HARNESS_DEPLOYMENT_H_
#define WR_SIM_HARNESS_DEPLOYMENT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sim/harness/assertions.h"
#include "sim/harness/run.h"
#include "sim/harness/run_loop.h"
#include "sim/harness/stream_calls.h"
#include "sim/world/fault/fault_driver.h"

namespace wringer::sim {

// The parts of a run that the runner owns. They outlive the deployment.
struct Testbed {
  const Scenario& scenario;
  const RunOptions& options;
  const std::vector<FaultSpec>& fault_plan;
  World& world;
  TraceHub& trace;
  RunLoop& loop;
  Assertions& assertions;
  RunResult& result;
  // Set from Deployment::Boot to Deployment::Report; null before and after.
  FaultDriver* driver = nullptr;

  // True if a fault of the plan waits for a file operation.
  bool WantsDiskEvents() const;
  // Since the start of the load; its end if no fault has fired before that.
  // REQUIRES: `driver` is set.
  Nanos FirstFaultTime() const;
  bool has_short_ending() const {
    return scenario.run.ending == Ending::kShort;
  }
  // The world's time at which a full ending would have stopped its clients, and
  // then been idle for `idle`.
  Nanos FullEndingTime(Nanos idle) const;
  // In a short ending, runs the world until then.
  void RunToFullEndingTime(Nanos idle) const {
    if (has_short_ending()) loop.RunTo(FullEndingTime(idle));
  }
};

// A single client that retries without any other load. If it is served while
// the workload is not, the system is overloaded rather than dead.
class ServiceProber {
 public:
  // Runs the world until the system has drained its queues.
  virtual void AwaitIdle() = 0;
  // Runs the world. Returns the request that got no response, without a waiver.
  virtual std::optional<UnservedRequest> SendRequest(const Stream& stream) = 0;

 protected:
  ~ServiceProber() = default;
};

class Workload {
 public:
  virtual ~Workload() = default;

  // Starts the clients. May run the world until the system accepts requests.
  virtual void Start() = 0;
  // Clients make no further calls. Calls in flight may still return.
  virtual void Stop() = 0;
  // True if no client will make another call, or is waiting for one.
  virtual bool Finished() const = 0;
  virtual WorkloadCounts Counts() const = 0;
  virtual CallsView Calls() const = 0;
  // Null unless this workload can overload the system, as an open loop or
  // retrying clients can.
  virtual ServiceProber* service_prober() { return nullptr; }

  // Runs the world: reads all data with fresh clients, and fills in
  // LivenessFacts::final_reads.
  virtual void RunFinalReadPhase() = 0;
  // True if the clients are known to send their requests to all nodes.
  virtual bool UsesAllNodes() const { return false; }
  // Runs the world: a fresh client writes and reads while `lost` is stopped.
  // Returns a request that it has retried for `time` without success. REQUIRES:
  // the final reads are complete.
  virtual std::optional<UnservedRequest> TestServiceWithout(NodeId /*lost*/,
                                                            Nanos /*time*/) {
    return std::nullopt;
  }
  // Runs the world: checks that each kind of request still succeeds, and adds
  // those that do not to LivenessFacts::unserved_requests. It comes after the
  // final reads, so it may overwrite data.
  virtual void ProbeRequests() {}
  // Runs the world of a control run: stops the clients, and repeats one of the
  // measurements in LivenessFacts::suspect_nodes.
  virtual NodeSample Resample(const NodeSample&) { return {}; }
};

// The state of the faults at one moment. Times count from the start of the
// load.
struct FaultState {
  Nanos now = 0;
  bool changed = false;  // a fault began or ended since the previous query
  // Since when no fault has begun, ended or still delayed anything. It may lie
  // in the future.
  Nanos stable_since = 0;
};

// Which requests must succeed under the current faults.
struct ServiceRequirement {
  // How long requests may still fail after the faults have changed.
  Nanos recovery_time = 0;
  std::optional<Waiver> waiver{};      // for all streams
  std::map<Stream, Waiver> waivers{};  // for single streams

  // Unset if the stream must be served.
  std::optional<Waiver> WaiverOf(const Stream& stream) const;
};

// How long the clients keep running after the faults have been healed.
struct RecoveryPolicy {
  Nanos recovery_time = 0;  // when all nodes are up
  // The scenario key that sets it; empty if it follows from the design.
  std::string recovery_setting{};
  // The clients run for a whole recovery time after the last fault, even if the
  // service is back earlier, provided that this takes at most
  // `max_observation_time`.
  Nanos max_observation_time = 0;
  // How long a degraded service is measured beyond the recovery time.
  Nanos grace = 0;
  // The same while the service is down or has too few calls to measure. This
  // distinguishes a slow recovery from no recovery.
  Nanos max_grace = 0;
  // Whether a drop in throughput counts as degraded service. Turn it off if the
  // throughput legitimately depends on which node leads.
  bool compares_throughput = false;
};

class Deployment {
 public:
  virtual ~Deployment() = default;

  // Starts, kills and pauses nodes.
  virtual FaultTarget& nodes() = 0;
  virtual Workload& workload() = 0;

  // Runs the world: starts the nodes, and waits until the load can begin. An
  // error says why the system did not start. If a fault was active, Boot is
  // then called once more, and must leave running nodes alone.
  virtual absl::Status Boot() = 0;
  // Called when the scenario's clock has been set to 0.
  virtual void OnLoadBegins() {}
  // Called every 10 ms of simulated time. Must not change the run.
  virtual void Observe() {}
  // Adds the work of the storage engines since the start of the run.
  virtual void AddEngineWork(LoadCounters*) const {}

  virtual RecoveryPolicy recovery_policy() const = 0;
  // Called whenever the faults change, and every 100 ms while clients run. Must
  // not change the run.
  virtual ServiceRequirement RequiredService(const FaultState& faults) = 0;

  // Ends the faults after the load. May run the world until they have really
  // ended, as a slow shutdown requires. Returns the world's time until which a
  // healed fault may still stop a node, as a late disk error does.
  virtual Nanos HealFaults() = 0;
  // Starts the healed nodes that are down. Returns true if there were any.
  virtual bool RestartNodes() = 0;
  // True if a node is down because it stopped after a disk error. That is a
  // valid reaction, so the node gets another start once the faults have ended.
  virtual bool AwaitsRestart() const { return false; }
  // "" if the node is ready for clients; otherwise a phrase such as "does not
  // listen on port 80". Unset if the system has no such test.
  virtual std::optional<std::string> WhyNotReady(NodeId) const {
    return std::nullopt;
  }
  // True if a check of the healed system needs the clients to go on. It must
  // become false after a limited time.
  virtual bool NeedsMoreLoad() { return false; }
  // Runs the world after the clients have stopped, until the system is idle.
  virtual void AwaitConvergence() = 0;
  // Runs the world after the final reads, and fills in
  // LivenessFacts::node_loss.
  virtual void TestNodeLoss() {}
  // Runs the world for the system's own checks, after all of the workload's.
  virtual void RunFinalChecks() {}

  // For SystemTraits::white_box (liveness/fair_world.h). From now on, the same
  // clients make about this many calls per second in all, on all keys. They
  // break no connections, and only RestartNodes restarts a node.
  virtual void BeginFairWorld(std::uint32_t /*calls_per_second*/) {}
  // Adapts the fault-free control run, so that it carries the same load as this
  // run did at `time`.
  virtual void AdaptControlRun(Nanos /*time*/, Scenario*, RunOptions*) const {}

  // Adds the system's own facts to Testbed::result. An error means that the run
  // has no verdict.
  virtual absl::Status Report() = 0;
  // Ends all processes. Called last.
  virtual void ShutDown() = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_DEPLOYMENT_H_
