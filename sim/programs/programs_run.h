// One run of unmodified programs: a BlackBox whose servers are guests
// (sim/guest). Its clients run in the simulator, or ask a guest of their own.
//
//   boot   the rows of [[guests]] start, each when those before it are ready.
//          Then come the commands of "start", and a first write
//   load and liveness phase, as in every BlackBox
//   end    the clients stop. After run.settle, one reads every key. Then come
//          the commands of "end"
#ifndef WR_SIM_PROGRAMS_PROGRAMS_RUN_H_
#define WR_SIM_PROGRAMS_PROGRAMS_RUN_H_

#include <string>
#include <utility>
#include <vector>

#include "sim/guest/audit.h"
#include "sim/harness/run.h"

namespace wringer::sim {

// For RunOptions::own. Neither changes the run.
struct ProgramsOptions {
  bool audit = false;   // record every system call
  std::string keep_in;  // a folder for logs and final disks; empty: none
};

// In RunResult::own.
struct ProgramsResult {
  guest::Audit audit;
  std::vector<std::pair<std::string, std::string>> remarks;
};

// Fails if this machine cannot run guests, if the programs never become ready,
// or if one made a call that the supervisor cannot simulate.
absl::StatusOr<RunResult> RunPrograms(const Scenario& scenario,
                                      const RunOptions& options);

}  // namespace wringer::sim

#endif  // WR_SIM_PROGRAMS_PROGRAMS_RUN_H_
