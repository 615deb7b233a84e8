// Decides whether a cluster after the load is stuck or only slow: how long its
// own repair may take, and whether it still makes progress.
#ifndef WR_SIM_SYSTEMS_KV_RUN_SETTLING_H_
#define WR_SIM_SYSTEMS_KV_RUN_SETTLING_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/types.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/run/recoverability.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {

// How long a healed cluster of this design may show no progress while it waits
// for its own timers: elections, failovers, hints, anti-entropy, and the last
// attempt of a client.
Nanos RepairTimeOf(const Scenario& scenario);

// The runner waits for a healed cluster in periods of this length. While the
// cluster makes progress, it waits for at most kMaxSettlePeriods of them.
inline Nanos SettlePeriodOf(const Scenario& scenario) {
  return std::max(scenario.run.settle, RepairTimeOf(scenario));
}
inline constexpr int kMaxSettlePeriods = 10;
// It waits for this many periods while the disks are busy all the time. A
// repair may have to read all data several times, which no timer of the design
// bounds.
inline constexpr int kMaxSettlePeriodsIfDisksBusy = 30;

// How long operations may fail although the design has the nodes that it needs:
// its failover time, and the client's timeout for one attempt at each of the
// `silent` nodes and one more. `stalls`: a fault may keep a leader alive
// without letting it work, which takes longer to notice.
Nanos RecoveryTimeOf(const Scenario& scenario, std::size_t silent,
                     bool stalls = false);

// How long a healed cluster may need until all values with a time to live are
// deleted. `elapsed`: as above.
Nanos ExpiryTimeOf(const Scenario& scenario, Nanos elapsed);

// Counts of finished and pending work at one moment.
struct Backlog {
  std::uint64_t executed_entries = 0;  // log entries, by all replicas together
  // Last log indexes of all replicas, added up.
  std::uint64_t logged_entries = 0;
  std::uint64_t snapshot_bytes = 0;  // bytes of replica snapshots
  // Newer versions that owners of keys received.
  std::uint64_t repaired_versions = 0;
  std::uint64_t completed_ops = 0;  // operations that ended, even by a timeout
  std::uint64_t queued_messages = 0;  // messages that wait for a busy node
  Nanos pending_cpu_time = 0;  // work that the CPUs of all nodes have yet to do
  std::uint64_t pending_ops = 0;  // operations without a response
  // All operations have ended, but a client is still finishing a transaction or
  // creating an index. The client may pause for seconds between its attempts.
  bool client_finishing = false;
  Nanos at = 0;
  Nanos disk_time = 0;  // time that requests spent in all disk queues
};
Backlog BacklogOf(const Recoverability& core, const Cluster& cluster);

// True if, between the two moments, all disks of the core together had on
// average at least one unfinished request.
bool DisksWereBusy(const Backlog& before, const Backlog& now);
// True if the cluster made progress between the two moments. Any executed log
// entry counts; heartbeats do not. Disks that were busy all the time count too,
// because a node may have to read all its data before it can repair others.
bool MadeProgress(const Backlog& before, const Backlog& now);
// True if the runner waits for another period, after `periods` of them. The two
// moments are the begin and the end of the last one.
bool ShouldKeepWaiting(int periods, const Backlog& before, const Backlog& now);
// True if the cluster made so much progress that it is busy and not stuck. If
// the disks were busy all the time, a little progress is enough.
bool IsBusy(const Backlog& before, const Backlog& now);

// Describes why the cluster has not settled, for example "replicas differ: n1
// executed 154 entries, n3 120; 2 operations without a response".
std::string DescribeUnsettledState(const Recoverability& core,
                                   const Cluster& cluster);

// Measures how long the replicas need to agree after the load. They may agree
// early and then differ again, because the write of a client that still waits
// arrives late. The time between must not count. So the result is the longest
// single period in which they differed.
class AgreementTimer {
 public:
  explicit AgreementTimer(std::optional<Nanos> limit) : limit_(limit) {}

  // `now` counts from the end of the load.
  void Poll(Nanos now, bool agree) {
    if (agree && differed_) {
      const Nanos length = now - agreed_at_;
      // If the limit is exceeded, record the time since the end of the load:
      // the report shows it as the moment at which the replicas agreed.
      time_to_agree_ =
          std::max(time_to_agree_, limit_ && length > *limit_ ? now : length);
    }
    if (agree) agreed_at_ = now;
    differed_ = !agree;
  }
  Nanos time_to_agree() const { return time_to_agree_; }

 private:
  const std::optional<Nanos> limit_;
  Nanos agreed_at_ = 0;
  Nanos time_to_agree_ = 0;
  bool differed_ = true;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_SETTLING_H_
