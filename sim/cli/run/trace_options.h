// --log and --trace-window: select the trace lines to print. They go to
// stdout, or to stderr if stdout is reserved for a JSON document.
#ifndef WR_SIM_CLI_RUN_TRACE_OPTIONS_H_
#define WR_SIM_CLI_RUN_TRACE_OPTIONS_H_

#include "sim/cli/commands.h"
#include "sim/harness/run.h"

namespace wringer::cli {

// Sets the trace filter and sink of `run`. If a word of --log is not "all", a
// node of `scenario` or a component (env::Component), prints an error and
// returns false.
bool AddTraceOptions(const CommonOptions& common, const RunOptionsCli& options,
                     const sim::Scenario& scenario, sim::RunOptions* run);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_RUN_TRACE_OPTIONS_H_
