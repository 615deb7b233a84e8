// Compares runs that should be equal, and reports the first event in which they
// differ: its number, simulated time, node and kind.
#ifndef WR_SIM_EXPLAIN_DIVERGENCE_REPORT_H_
#define WR_SIM_EXPLAIN_DIVERGENCE_REPORT_H_

#include <array>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "sim/harness/system/host_system.h"
#include "sim/triage/rerun.h"
#include "sim/verdict/exit_code.h"
#include "sim/world/core/divergence.h"

namespace wringer::sim {

// Lines for a run whose repetition had another digest. If the nodes are
// programs, makes two more runs to find the first syscall that differs.
std::string NondeterminismText(const Scenario& scenario, std::uint64_t seed);

// Empty if the run equals that of its capsule, as far as it went. Otherwise
// lines that say where they differ and why, for which it makes more runs.
// `other_host`: files or the machine are known to have changed. Returns
// kInvalidArgument if the checkpoints are malformed. REQUIRES: the capsule has
// a digest.
absl::StatusOr<std::string> DifferenceFromCapsule(const FinishedRun& run,
                                                  bool other_host);

// Two runs, and the events where they begin to differ.
struct RunComparison {
  std::array<RunResult, 2> runs;
  // False if the time limit stopped a run, so that the runs were not compared.
  bool compared = true;
  std::optional<EventWindow> window;
  std::optional<SyscallComparison> syscalls;  // if the nodes are programs

  bool syscalls_differ() const {
    return syscalls && !syscalls->difference.empty();
  }
  // Equal runs prove little if a limit stopped them early.
  bool cut_short() const {
    return !compared || runs[0].end_reason == RunEnd::kEventLimit;
  }
  ExitCode exit_code() const {
    if (window || syscalls_differ()) return kNotDeterministic;
    return cut_short() ? kInconclusive : kHeld;
  }
};

// Compares every event, and every syscall of programs. Fails like Run.
absl::StatusOr<RunComparison> RunTwice(const Scenario& scenario,
                                       RunOptions options);
std::string RunComparisonText(const Scenario& scenario, std::uint64_t seed,
                              const RunComparison& both);
// Format wringer-verify-1.
std::string RunComparisonJson(const std::string& path, std::uint64_t seed,
                              const RunComparison& both);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_DIVERGENCE_REPORT_H_
