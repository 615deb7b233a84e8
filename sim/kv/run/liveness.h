// The experiments that tell whether a cluster is alive.
//
// While the load runs, RequiredService records when the design must serve.
// After it, the clients go on: first under the faults that are permanent, then
// with a healed core. Each stage ends as soon as the load is served, and at the
// latest when the design has had its recovery time. In the end a patient client
// sends each kind of request that the load has not shown to work. The method is
// that of the "liveness mode" of TigerBeetle's simulator.
//
// If the load is not served but the patient client is, the cluster is
// overloaded. A control run without faults then shows whether the load is too
// high, or whether the overload has outlived its cause ("metastable failure":
// Bronson et al., HotOS 2021; Huang et al., OSDI 2022).
#ifndef WR_SIM_KV_RUN_LIVENESS_H_
#define WR_SIM_KV_RUN_LIVENESS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sim/harness/liveness_facts.h"
#include "sim/harness/run.h"
#include "sim/harness/run_loop.h"
#include "sim/harness/stream_calls.h"
#include "sim/kv/run/patient_client.h"
#include "sim/kv/run/required_service.h"

namespace wringer::sim {

class Liveness {
 public:
  struct Parts {
    const Scenario* scenario;
    Cluster* cluster;
    FaultDriver* driver;
    Recoverability* core;
    RunLoop* loop;
    PatientClient* patient;
    const reports::History* history;
  };
  // The parts and `facts`, which this object fills in, must outlive it.
  Liveness(const Parts& parts, LivenessFacts* facts);

  // Call it at every look from the start of the load on.
  void Look();

  // The stage with the permanent faults; does nothing if there are none.
  void RunUnderPermanentFaults();
  // The stage after the core was healed. `restart` starts the nodes of the core
  // that do not run, and returns whether there were any. It is called at once,
  // and again at the world's time `last_failures`. Stops the clients.
  void RunHealed(absl::FunctionRef<bool()> restart, Nanos last_failures);
  // Waits while background work is unfinished and makes progress.
  void AwaitBackgroundWork();
  // Records the background work that is unfinished now.
  void NoteUnfinishedWork();
  // Sends the requests that were not shown to work since the core was healed.
  // `unread`: the keys whose final read failed. `silent_loss`: nodes may
  // disagree about terms or owners, because a disk lost data unnoticed.
  void Probe(const std::vector<std::uint64_t>& unread, bool silent_loss);

 private:
  Nanos now() const { return parts_.cluster->world().scenario_now(); }
  CallsView Calls() const;
  void BeginStage();
  // The streams that clients ask for, and that were not served in this stage.
  std::set<Stream> InDoubt() const;
  // True if the stage has its result.
  bool StageIsOver();
  void StopClients();
  void FindOutages();
  void NoteWork();
  std::optional<Waived> WhyNoAnswer(const Stream& stream,
                                    bool silent_loss) const;

  const Parts parts_;
  LivenessFacts* const facts_;
  RequiredService required_;
  bool stopped_ = false;
  Nanos next_work_look_ = 0;
  // When the stage began, and from when on calls show that the cluster serves.
  Nanos stage_began_ = 0;
  Nanos since_ = 0;
  Nanos next_stage_look_ = 0;
  std::vector<Nanos> gave_up_;  // when stages ended with streams in doubt
};

// An outage whose meaning only a control run can tell; null if there is none.
const Outage* OutageInDoubt(const RunResult& result);
// Lets `run_control` repeat the load of `result` without faults and finished
// bursts. Returns whether it is served: with no outage, and few failures.
bool IsServedWithoutFaults(const Scenario& scenario, const RunOptions& options,
                           const RunResult& result,
                           absl::FunctionRef<absl::StatusOr<RunResult>(
                               const Scenario&, const RunOptions&)>
                               run_control);

}  // namespace wringer::sim

#endif  // WR_SIM_KV_RUN_LIVENESS_H_
