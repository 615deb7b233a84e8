// The one test method for every system. Call sim::Run (run.h), which adds the
// experiments.
//
//   boot         the nodes start; a fault that waits for an event may fire
//   load         clients and faults are active for run.length; times in
//                scenarios and results count from its start
//   liveness     the faults end, and the clients keep running until the system
//                has recovered (liveness/observe.h)
//   convergence  the clients stop, and the system becomes idle
//   final reads  fresh clients read all data
//   node loss    the nodes whose loss the system tolerates are paused in turn
//   probes       each kind of request must still succeed
//
// With Ending::kShort, the clients stop as soon as every node is ready and each
// kind of request is served. Success rates are not compared, nodes are not
// sampled or stopped, and no rerun tests the waiver of an outage. A check that
// needs time still gets as much as in a full ending.
#ifndef WR_SIM_HARNESS_RUNNER_H_
#define WR_SIM_HARNESS_RUNNER_H_

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/harness/deployment.h"
#include "sim/harness/liveness/observe.h"

namespace wringer::sim {

// A change to the faults in a rerun. Up to its time, or until an omitted fault
// would fire, the rerun is identical to the original run.
struct Intervention {
  Nanos at = 0;  // since the start of the load
  // The ids of the faults that end at that time, or never begin.
  std::vector<std::string> withdrawn_faults{};
  std::vector<std::string> omitted_faults{};  // those of them that never begin
};

// The options of a rerun: nobody watches it, and it needs no oracles.
RunOptions OptionsForRerun(const RunOptions& options);

// Makes one run. Call exactly one of the Run functions, once.
class Runner {
 public:
  // All arguments must outlive the runner.
  Runner(const Scenario* scenario, const RunOptions* options,
         const std::vector<FaultSpec>* plan);
  ~Runner();

  // All phases, without the faults whose ids are in `omitted`. An error means
  // that the run has no verdict.
  absl::Status Run(const std::vector<std::string>& omitted = {});
  // Boot and load without any fault; the load lasts until `until`.
  // It then repeats `samples`, into LivenessFacts::suspect_nodes.
  absl::Status RunControl(Nanos until, const std::vector<NodeSample>& samples);
  // Runs like Run, until the stream of `outage` is served again after the
  // intervention, or the outage is long over in the original run.
  absl::Status RunWithIntervention(const Intervention& intervention,
                                   const Suspicion& outage);
  // Runs like Run until the time `at`, at which the world becomes fair
  // (liveness/fair_world.h).
  absl::StatusOr<FairRerun> RunInFairWorld(Nanos at,
                                           const std::set<Stream>& suspects);

  // Only boot and load, with the faults of the plan. `at_end` may look at the
  // deployment while it still runs.
  absl::Status RunProbe(const std::function<void()>& at_end = [] {});

  // The following REQUIRE that the run has succeeded.
  RunResult& result() { return result_; }
  Deployment& deployment() { return *deployment_; }

 private:
  absl::Status Deploy();
  absl::Status Boot();
  void BeginLoad();
  void RunLoad(Nanos length);
  void RunLivenessPhase();
  void Poll();
  LoadCounters WorkSoFar() const;
  absl::Status CollectResults();

  const Scenario& scenario_;
  const RunOptions& options_;
  fiber::StackSlabCache stack_cache_;
  RunResult result_;
  World world_;
  TraceHub trace_;
  RunLoop loop_;
  Assertions assertions_;
  Testbed testbed_;
  std::unique_ptr<Deployment> deployment_;
  std::unique_ptr<FaultDriver> fault_driver_;
  std::optional<Liveness> liveness_;  // from the start of the load on
  std::function<void()> on_poll_;     // for an intervention
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RUNNER_H_
