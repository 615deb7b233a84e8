// What to tell a user whose command line cannot be parsed.
#ifndef WR_SIM_CLI_HINTS_H_
#define WR_SIM_CLI_HINTS_H_

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace wringer::cli {

// CLI11's error messages are written for programmers. This one names the wrong
// one of `words` and suggests a correction. Returns the exit code.
// REQUIRES: `words` is not empty.
int PrintUsageError(const CLI::App& top, const std::vector<std::string>& words,
                    const CLI::ParseError& error);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_HINTS_H_
