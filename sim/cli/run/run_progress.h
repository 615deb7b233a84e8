// Shows on a terminal how far a long run is: "3.2 s of 60.0 s simulated".
#ifndef WR_SIM_CLI_RUN_RUN_PROGRESS_H_
#define WR_SIM_CLI_RUN_RUN_PROGRESS_H_

#include <cstdint>

#include "engine/base/types.h"
#include "sim/cli/commands.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"

namespace wringer::cli {

class RunProgress {
 public:
  // Adds a progress callback to `run`. This object must outlive the run. Shows
  // nothing if stderr is not a terminal, with --quiet, or while a trace is
  // printed.
  RunProgress(const CommonOptions& common, const sim::Scenario& scenario,
              sim::RunOptions* run);
  RunProgress(const RunProgress&) = delete;
  RunProgress& operator=(const RunProgress&) = delete;

  // Removes the line. Call when the run is over.
  void Clear();

 private:
  void Show(Nanos elapsed);

  const Nanos length_;
  const std::int64_t began_;  // real time, like `drawn_`
  std::int64_t drawn_ = 0;    // 0: nothing is shown
};

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_RUN_RUN_PROGRESS_H_
