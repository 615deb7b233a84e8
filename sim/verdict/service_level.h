// What a scenario expects of the service that its clients get: how many
// operations were answered, and how fast. Only stated expectations are judged.
#ifndef WR_SIM_VERDICT_SERVICE_LEVEL_H_
#define WR_SIM_VERDICT_SERVICE_LEVEL_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "reports/stats/availability.h"
#include "reports/stats/throughput.h"
#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {

struct Verdict;

// Why a limit could not be judged.
enum class UnmeasuredReason : std::uint8_t {
  kNoRequests,
  kNoWindow,  // calls lie outside faults, but no whole window does
  // Every call above the latency limit touches a fault.
  kSlowCallsOverlapFaults,
  kMostlyWaiting,  // clients mostly waited for such calls
  kClientsGaveUp,  // calls that timed out might have exceeded the latency limit
  kPeriodsTooShort,  // no judged time is longer than lag.catch_up
  kNothingWritten,
  kOutageOngoing,   // the load ended during an outage
  kClientsBlocked,  // the clients waited for the other kind of call
  // A replica catches up in time only because faults divide it.
  kLagSplitByFaults,
};

// What was measured for the limits that the scenario sets. Shares are in parts
// per million.
struct ServiceLevel {
  std::map<Rule, UnmeasuredReason> unmeasured;
  // From the first to the last; for kFaultsAreSeen.
  reports::Interval call_interval;

  LongestOutage write_outage;
  LongestOutage read_outage;
  // The worst window, and its stream as an index into Streams::all().
  reports::ServiceAvailability::Window worst_window;
  std::size_t worst_stream = 0;

  reports::Throughput throughput;
  bool until_first_client_done = false;  // judged until a client had finished

  Nanos p50 = 0;
  Nanos p99 = 0;
  Nanos max_latency = 0;
  // The first of them that is above its limit.
  std::optional<Nanos> latency_above_limit;
  // The calls that are not judged because they touch a fault, although they
  // waited longer than a limit while no fault was active.
  struct ExcludedCalls {
    std::uint64_t calls = 0;
    Nanos longest = 0;
    // Clients waited for them for more than half of the time without faults.
    bool dominates_wait_time = false;
  } excluded_calls;

  // The longest time for which one replica was too far behind.
  struct WorstLag {
    NodeId node;
    reports::Interval time;
    std::uint64_t max_lag = 0;  // the greatest lag in that time
    // The lag dipped below the limit in that time.
    bool dipped_below_limit = false;
  } worst_lag;

  NodeId fullest_node;  // the node with the least free disk space
  std::uint32_t free_space_ppm = 0;
};

// The parts of the load that no fault touches, ascending. `faults` must be
// sorted.
std::vector<reports::Interval> FaultFreeIntervals(
    const std::vector<reports::Interval>& faults, Nanos load_ended);

// Adds a result for each of these limits that the scenario sets in [expect],
// and fills in Verdict::service_level.
//
// A "window" is any time interval of the length `worst_window` during the load.
//
//   availability  In every window, the reads and the writes of each group have
//                 at least the availability `min`. See
//                 reports/stats/availability.h.
//   write-outage  No wait for a successful write is longer than the limit. The
//   read-outage   same for reads. An outage that only the end of the load ends
//                 has no known length, so it cannot pass.
//   throughput    Every window has at least `min` operations per second.
//                 The time of planned pauses of the load does not count.
//   lag           A replica may be more than `max_latency` log entries behind
//   (keys,
//                 if there is no log), but not for longer than `catch_up`.
//                 A short dip below `max_latency` does not count as catching
//                 up.
//   space         At least the share `disk_free` of each disk is always free.
//   latency       Half of the operations take at most `p50`, 99% take at most
//                 `p99`, and all take at most `max_latency`. Operations that
//                 fail can only raise these figures.
//
// With `outside_faults`, a check skips the windows, times and operations that
// overlap an effective fault. If nothing is left to measure, the run is
// inconclusive: it does not pass, but this is no violation.
void JudgeServiceLevel(const Scenario& scenario, const RunResult& result,
                       Verdict* verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_SERVICE_LEVEL_H_
