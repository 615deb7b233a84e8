// Records, while clients are active, when the design must serve them. It must
// serve if the nodes that it needs are up and connected. Otherwise a waiver
// says why it need not.
#ifndef WR_SIM_KV_RUN_REQUIRED_SERVICE_H_
#define WR_SIM_KV_RUN_REQUIRED_SERVICE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sim/harness/liveness_facts.h"
#include "sim/kv/cluster/cluster.h"
#include "sim/kv/run/recoverability.h"
#include "sim/kv/run/trouble.h"
#include "sim/scenario/load_curve.h"
#include "sim/world/fault/fault_driver.h"

namespace wringer::sim {

// A time in which no fault began or ended, and the waivers stayed the same.
struct Period {
  reports::Interval time;
  Nanos recovery_time = 0;
  std::map<Stream, Waiver> waivers{};  // the other streams must be served
  // Some waiver will end by itself, once a replica has caught up.
  bool catching_up = false;

  std::optional<Waiver> WaiverOf(const Stream& stream) const {
    const auto found = waivers.find(stream);
    return found == waivers.end() ? std::nullopt : std::optional(found->second);
  }
};

class RequiredService {
 public:
  // All arguments must outlive this object.
  RequiredService(const Scenario* scenario, Cluster* cluster,
                  FaultDriver* driver, Recoverability* core)
      : scenario_(*scenario),
        cluster_(cluster),
        driver_(driver),
        core_(core),
        load_(&scenario->workload),
        catch_up_(cluster) {}

  // Extends the last period to now, or begins a new one. Changes nothing in the
  // run.
  void Look();
  // Begins a new period, because the runner has restarted nodes.
  void NoteRestart();

  // Never empty after the first Look.
  const std::vector<Period>& periods() const { return periods_; }
  // Since when no fault has begun, ended or still delayed something. It may be
  // in the future.
  Nanos calm_since() const { return calm_since_; }

 private:
  struct GroupWaivers {
    std::optional<Waiver> writes;
    std::optional<Waiver> reads;
  };

  void ReadLedger(Nanos now);
  // True if a move that a fault has ordered has ended since the last call.
  bool NoteMove();
  Period PeriodAt(Nanos now) const;
  // Applies to all groups.
  std::optional<Waiver> CommonWaiver(Nanos now) const;
  Trouble TroubleOf(const client::GroupNodes& group) const;
  GroupWaivers WaiversOf(const client::GroupNodes& group,
                         const Trouble& trouble) const;
  // True if the workload needs a format that some group cannot have yet.
  bool WaitsForUpgrade() const;

  const Scenario& scenario_;
  Cluster* const cluster_;
  FaultDriver* const driver_;
  Recoverability* const core_;
  const LoadCurve load_;
  CatchUp catch_up_;
  std::vector<Period> periods_;
  std::uint64_t changes_ = 0;  // FaultDriver::changes at the last look
  Nanos next_look_ = 0;
  Nanos calm_since_ = 0;
  ShardEpoch epoch_;  // of the shard table at the last look
  std::size_t moves_ordered_ = 0;
  std::size_t moves_ended_ = 0;
  bool silent_loss_ = false;
};

}  // namespace wringer::sim

#endif  // WR_SIM_KV_RUN_REQUIRED_SERVICE_H_
