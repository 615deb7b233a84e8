// The liveness phase: does the system serve whenever it must, and does it
// recover from its faults?
//
// The clients keep running after the load: first under the faults that are
// permanent, then after healing. The method follows the "liveness mode" of
// TigerBeetle's simulator. The healed system has recovered once every node is
// ready and each kind of request succeeds at its usual rate (success_rate.h).
//
// This class only observes. experiments.h tests what it has found with reruns,
// and sim/verdict judges the result.
#ifndef WR_SIM_HARNESS_LIVENESS_OBSERVE_H_
#define WR_SIM_HARNESS_LIVENESS_OBSERVE_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/harness/deployment.h"
#include "sim/harness/liveness/service_periods.h"
#include "sim/harness/liveness/success_rate.h"

namespace wringer::sim {

// The liveness phase waits for this many recovery times at most, while waivers
// keep changing or the service is down. A replica may need that long to catch
// up, so only a longer outage counts as one that has outlived its cause.
inline constexpr Nanos kMaxRecoveryPeriods = 4;

class Liveness {
 public:
  // Fills in RunResult::liveness. Both arguments must outlive this object.
  Liveness(Testbed* testbed, Deployment* deployment);

  // Call it at every poll of the run loop, from the start of the load.
  void Poll();

  // The stage with the permanent faults; does nothing if there are none.
  void RunUnderPermanentFaults();
  // Heals the faults, restarts nodes, and waits for the recovery.
  void RunRecoveryStage();
  // Stops the clients, and finds the outages. Later calls do nothing.
  void StopClients();

 private:
  Nanos now() const { return testbed_.world.scenario_now(); }
  void BeginStage();
  void RestartNodes();
  // The streams that have requests, but were not served in this stage.
  std::set<Stream> UnservedStreams() const;
  // The calls of the streams that must be served in `period`, by kind.
  CallsByStream RequiredCalls(const ServicePeriod& period) const;
  // Returns true if every node is ready, and notes those that are not.
  bool CheckReadiness();
  // When the system has had its recovery time.
  Nanos StageDeadline() const;
  // True if some required stream has not been answered lately.
  bool IsDown() const;
  bool IsMeasuringSuccessRate() const;
  bool HasRecovered();
  // How long to wait beyond StageDeadline.
  Nanos GracePeriod(bool ready) const;
  bool StageIsOver();
  void NoteUnreadyNodes();
  void NoteUnservedStreams();
  bool LastedToTheEnd(const reports::Interval& time) const;
  std::vector<Suspicion> OutagesOf(const Stream& stream,
                                   const StreamCalls& calls);
  void FindOutages();
  void FindDegradedService();

  Testbed& testbed_;
  Deployment& deployment_;
  Workload& workload_;
  LivenessFacts& facts_;
  const RecoveryPolicy policy_;
  const bool has_fair_world_;  // see fair_world.h
  ServicePeriods periods_;
  // Once healed, if there was a fault.
  std::optional<SuccessRate> success_rate_;
  bool healed_ = false;
  bool clients_stopped_ = false;
  // Each stream has been served for a moment in this stage.
  bool all_streams_served_ = false;
  Nanos stage_began_ = 0;
  Nanos last_restart_ = 0;  // or when the faults were healed
  Nanos next_stage_poll_ = 0;
  // When the service was last down after its deadline.
  Nanos last_down_at_ = -1;
  std::vector<Nanos> stage_timeouts_;  // when stages ended at their time limit
  struct Readiness {
    bool ready = false;
    std::size_t relapses = 0;  // since the harness last restarted a node
  };
  std::map<NodeId, Readiness> readiness_;
  std::map<NodeId, UnreadyNode> unready_;  // as last seen unready
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_OBSERVE_H_
