// Output helpers for all commands of `wringer`: colours, width, results and
// errors.
//
// Results go to stdout. Progress and diagnostics go to stderr.
#ifndef WR_SIM_CLI_TERMINAL_H_
#define WR_SIM_CLI_TERMINAL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/settings/diagnostic.h"
#include "reports/render/style.h"
#include "sim/cli/commands.h"
#include "sim/cli/program.h"

namespace wringer::cli {

// The style for a stream. It has colours only on a terminal, uses ASCII if the
// user or the locale requires it, and is as wide as the terminal.
reports::Style StyleFor(const CommonOptions& common, int fd);

// The width of a progress line. The line is redrawn in place, so it must not
// wrap.
std::size_t StatusWidth(int fd);

void Out(Slice text);  // to stdout, flushed
void Err(Slice text);  // to stderr
// Prints the header of a command that makes runs: build, scenario and seed,
// then `design` if it is not empty. Long lines are wrapped.
void OutHead(const CommonOptions& common, Slice subject, std::uint64_t seed,
             Slice design = Slice());
// The final exit code of a command that returned `code`. If a write to stdout
// failed, prints an error and returns kToolFailed.
int CodeAfterOutput(int code);
// "error: MESSAGE\n  = help: HELP" on stderr; returns kUsage.
int Complain(Slice message, Slice help = Slice());
// Prints the message of `status` like Complain; returns kToolFailed.
int FailTool(const absl::Status& status);
// Prints the diagnostics of a scenario and their summary on stderr.
void PrintDiagnostics(const CommonOptions& common,
                      const std::vector<settings::Diagnostic>& diagnostics);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_TERMINAL_H_
