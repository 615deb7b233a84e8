// --html FILE and --perfetto FILE: write a run as a page and as a trace.
#ifndef WR_SIM_CLI_REPORT_PAGE_FILE_H_
#define WR_SIM_CLI_REPORT_PAGE_FILE_H_

#include "sim/cli/commands.h"
#include "sim/cli/print_run.h"

namespace wringer::cli {

// Returns false, after an error message, if a file cannot be written.
bool CanWriteTo(const RunFiles& files);

// Writes the requested files and returns `code`. If a write fails, prints an
// error and returns kToolFailed.
int WriteRunFiles(const RunFiles& files, const PrintedRun& run, int code);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_REPORT_PAGE_FILE_H_
