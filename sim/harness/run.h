// Executes one run of (build, scenario, seed), starting from an empty world.
// Checks, reports, shrinking and comparison all work on its result. runner.h
// describes the phases.
//
// Deterministic: equal (build, scenario, seed) give equal digests. Trace
// filter, observers and oracles do not change it. A run has no verdict:
// sim/verdict judges the result.
#ifndef WR_SIM_HARNESS_RUN_H_
#define WR_SIM_HARNESS_RUN_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/run_context.h"
#include "reports/history/history.h"
#include "reports/history/model_verdict.h"
#include "sim/harness/halt.h"
#include "sim/harness/invariant.h"
#include "sim/harness/liveness_facts.h"
#include "sim/harness/load_work.h"
#include "sim/harness/logs/log_summary.h"
#include "sim/harness/node_curves.h"
#include "sim/harness/run_observer.h"
#include "sim/harness/shard_map.h"
#include "sim/harness/stored_values.h"
#include "sim/harness/white_box_facts.h"
#include "sim/harness/workload_counts.h"
#include "sim/scenario/scenario.h"
#include "sim/world/core/trace.h"
#include "sim/world/core/world.h"
#include "sim/world/fault/ledger.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

struct RunOptions {
  std::uint64_t seed = 0;
  // Trace lines that pass the filter go to the sink. No sink: no trace.
  TraceFilter trace_filter;
  TraceHub::Sink trace_sink;
  // Observers are called for every event. They must not change the run.
  std::vector<WorldObserver*> observers;
  // These also see messages and nodes.
  std::vector<RunObserver*> run_observers;
  // Stops the run at this time of the scenario. Until then the run is the same
  // as without the option.
  std::optional<Nanos> until;
  // Called between events. If it returns true, the run ends because it took too
  // much real time. Real time has no other influence on a run.
  std::function<bool()> out_of_time;
  // Called between events with the simulated time since the load began, so that
  // a long run can show how far it is. Must not change the run.
  std::function<void(Nanos elapsed)> on_progress;
  // Called before each syscall at which a fault could strike (see
  // guest::SiteEvent), and with the call "log" for each line that a black box
  // prints. `at` is unset before the load. Does not change the run.
  std::function<void(NodeId node, Slice call, Slice file,
                     std::optional<Nanos> at)>
      on_site;
  bool enables_oracles = true;
  // Fills in the parts of RunMetrics that only comparisons need. Does not
  // change the run.
  bool measures_usage = false;
  SystemData system_options;  // options that only this system has
  // For self-tests: faults of this kind do nothing, and the ledger must show
  // that.
  std::optional<FaultKind> disabled_fault_kind;
  // Printed together with the seed when a WR_CHECK fails.
  std::string replay_line;
  // Fiber stacks that consecutive runs can reuse. Null: the run allocates its
  // own.
  fiber::StackSlabCache* stack_cache = nullptr;
  // Called when a WR_CHECK fails, after its message is printed and before the
  // abort.
  void (*on_check_failed)(void* object, const std::string& what) = nullptr;
  void* on_check_failed_object = nullptr;
};

// How the run ended.
enum class RunEnd : std::uint8_t {
  kCompleted,   // every phase ran
  kStuck,       // after settling, replicas differ or requests stay unanswered
  kEventLimit,  // run.limits.events: inconclusive
  kWallLimit,   // RunOptions::out_of_time: inconclusive; ignore the digest
  kStopped,     // RunOptions::until
};

struct RunMetrics {
  // From the end of start-up to the end of the load, or until the clients had
  // finished their operations.
  LoadCounters load;
  bool finished_early = false;  // they did so before the end of the load
  // The longest time that a restarted replica needed to catch up; unset if none
  // did.
  std::optional<Nanos> catch_up_time;
  // The size of the files of all replicas when the load ended.
  std::uint64_t disk_bytes_used = 0;
  WorkloadCounts operations;
  NetworkStats network;
  // Acknowledged writes that gave way to concurrent ones. Set only if several
  // leaders accept writes.
  std::optional<std::uint64_t> lost_to_conflicts;
};

struct RunResult {
  std::uint64_t seed = 0;
  std::uint64_t digest = 0;
  std::vector<DigestCheckpoint> digest_marks;
  std::uint64_t events = 0;
  RunEnd end_reason = RunEnd::kCompleted;
  // Duration of boot and preload. `load_ended` and the times in the scenario,
  // the history, the ledger and the findings count from the end of the preload.
  Nanos load_began = 0;
  Nanos load_ended = 0;
  Nanos ended_at = 0;             // simulated time since the boot
  Nanos client_timeout = kNever;  // workload.timeout
  // How long the replicas needed to become equal after the clients stopped, or
  // after a late write. Unset: they were never equal while the clients were
  // idle.
  std::optional<Nanos> converged_after;
  LivenessFacts liveness;
  // Nodes that failed permanently when the load ended; empty if all were
  // healed.
  std::vector<NodeId> lost_nodes;
  // Nodes that halted permanently because a fault damaged their disks. The
  // cluster need not wait for them.
  std::vector<NodeId> halted_by_corruption;
  // What even the reader of a sweep's PASS should know: "api exited and was
  // restarted". The sweep counts equal texts, so they have no numbers.
  std::vector<std::string> caveats;
  // Set for kStuck: what the run waited for in vain, and for how long.
  std::string stuck_on;
  Nanos stuck_wait_time = 0;
  // Set for kStuck: the cluster was still making progress on the load's work.
  bool still_making_progress = false;
  // Set for kStuck: the replicas agree, and only locks or a move are left.
  bool only_locks_or_move_left = false;
  // "n1 considers n3 dead": a failure detector kept suspecting a healthy node.
  // Empty if this did not happen, or if no detector runs.
  std::string false_suspicion;
  bool detectors_checked = false;
  // Set for kStuck if the design need not recover from these faults.
  std::optional<DetailedWaiver> stuck_waiver;
  // The final version of each key that transactions use, if it is known.
  std::map<reports::KeyId, reports::Tag> txn_versions;

  SystemData system_results;  // results that only this system has

  // Which group owned which keys, and since when. One table with one shard if
  // the cluster has one group.
  std::vector<TimestampedShardMap> shard_map_history;
  // The members of each group at first, and then every change. Empty without
  // shards.
  std::vector<TimestampedMembers> membership_history;

  // Includes faults, node events and the final state. Seal() has been called.
  reports::History history;
  std::optional<reports::ModelVerdict> model;  // if the user has a model
  Ledger ledger;
  std::vector<OracleViolation> findings;
  RuleCheckStatuses oracle_uses;
  std::vector<Invariant> invariants;  // the failed ones first, by time
  RunMetrics metrics;
  NodeCurves curves;
  // Marks reached, with counts. Mutants that were on, and how often their line
  // was executed.
  std::vector<std::pair<Mark, std::uint64_t>> marks;
  std::vector<std::pair<Mutant, std::uint64_t>> mutants;
  // Calls by code of a node that was down.
  std::vector<std::string> calls_from_down_nodes;
  std::vector<Halt> halts;
  LogSummary log;              // empty unless the nodes are black boxes
  StoredValues stored_values;  // likewise
};

// Makes the run, and the reruns that its verdict needs
// (liveness/experiments.h). Fails if the system cannot start even without
// faults; any other failure of the system is in the result. REQUIRES: the
// scenario passed the parser's checks.
absl::StatusOr<RunResult> Run(const Scenario& scenario,
                              const RunOptions& options);

// All faults that are planned for this seed. Targets that are roles, such as
// "leader", are not resolved yet. `scenario dump` writes this list, and the
// shrinker edits it.
std::vector<FaultSpec> PlanFaults(const Scenario& scenario, std::uint64_t seed);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RUN_H_
