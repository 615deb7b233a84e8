// Runs a scenario many times, each time with one additional power loss.
//
// A crash point is a moment at which the disk of a replica has changed: a write
// or a sync returned, or the name or size of a file changed. If the power fails
// at this moment, each unsynced change may survive or be lost. Every
// combination that the file system allows is one state, and each run tries one
// state. The replica then recovers while the load continues, and the run is
// judged like any other.
//
// The power loss is an ordinary fault of the scenario (`power-loss` with
// `state`), so a failing run can be replayed and shrunk like any other. The
// scenario's timing and availability expectations are ignored, because they
// were written without this power loss. Safety must hold, and the cluster must
// recover.
//
// At most half of the runs try one state per crash point: the state that loses
// the most data. At most a quarter cut the power again during the recovery from
// such a crash. The other runs try further states of these points. If there are
// more points or states than runs, the runs are spread evenly over them.
#ifndef WR_SIM_SYSTEMS_KV_DOCTOR_CRASH_SWEEP_H_
#define WR_SIM_SYSTEMS_KV_DOCTOR_CRASH_SWEEP_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/triage/rerun.h"

namespace wringer::sim {

struct CrashCounts {
  std::uint64_t disk_changes = 0;  // of all disks, in a run without a crash
  std::uint64_t crash_points = 0;  // changes after which the power failed
  // Like `crash_points`, but during a recovery.
  std::uint64_t recovery_points = 0;
  std::uint64_t distinct_states = 0;      // runs with different digests
  std::uint64_t untried_states = 0;       // further states of these points
  std::uint64_t runs = 0;                 // with a power loss
  std::uint64_t undecided_runs = 0;       // runs without a verdict
  std::string undecided_reason;           // the reason for the first such run
  std::vector<Mutant> unreached_mutants;  // planted bugs that no run executed

  // True if the runs tested enough for "no violation" to count as a pass.
  bool conclusive() const {
    return undecided_runs < runs && unreached_mutants.empty();
  }
};

struct CrashSweepOptions {
  std::uint64_t seed = 0;
  std::uint64_t runs = 0;  // at most
  std::function<void(const CrashCounts&)> on_run;
};

struct CrashSweepResult {
  CrashCounts counts;
  // The first run that fails ends the sweep.
  std::optional<FinishedRun> failed_run;
};

// Fails like Run. REQUIRES: the scenario has no limits.
absl::StatusOr<CrashSweepResult> SweepCrashPoints(
    const Scenario& scenario, const CrashSweepOptions& options);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_DOCTOR_CRASH_SWEEP_H_
