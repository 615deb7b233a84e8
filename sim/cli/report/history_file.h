// --history FILE: writes the history of the clients to a file.
#ifndef WR_SIM_CLI_REPORT_HISTORY_FILE_H_
#define WR_SIM_CLI_REPORT_HISTORY_FILE_H_

#include <string>

#include "reports/history/history.h"

namespace wringer::cli {

// Returns true if `path`, the value of `flag`, is empty or can be written.
// Otherwise prints an error and returns false. Call this before the run, which
// may take minutes.
bool CanWriteTo(const std::string& path, const std::string& flag);

// Writes the history if there is a path. Returns `code`, or kToolFailed after
// printing an error.
int WriteHistory(const std::string& path, const reports::History& history,
                 int code);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_REPORT_HISTORY_FILE_H_
