// Output helpers for all commands of `wringer`: colours, width, results and
// errors.
//
// Results go to stdout. Progress and diagnostics go to stderr.
#ifndef WR_SIM_CLI_TERMINAL_H_
#define WR_SIM_CLI_TERMINAL_H_

#include <csignal>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/settings/diagnostic.h"
#include "reports/render/style.h"
#include "sim/cli/commands.h"
#include "sim/explain/report/program.h"

namespace wringer::cli {

// The style for a stream. By default it has colours only on a terminal. It uses
// ASCII if the user or the locale requires it. Its width is that of the
// terminal, but at least 80 and at most the default of reports::Style.
reports::Style StyleFor(const CommonOptions& common, int fd);

// A line on stderr that shows the progress of a command. On a terminal it is
// redrawn in place. With --quiet it is not shown.
//
//   if (status.IsRedrawDue()) status.Show(absl::StrCat(runs, " runs"));
class StatusLine {
 public:
  // What is printed if stderr is not a terminal.
  enum NonTerminalMode { kNothing, kEveryHalfMinute };
  explicit StatusLine(const CommonOptions& common,
                      NonTerminalMode in_log = kNothing);

  // True if it is time to show the line again.
  bool IsRedrawDue() const;
  void Show(const std::string& line);
  // Erases the line. Call it before other output.
  void Clear();
  std::int64_t elapsed_ns() const;  // real time since construction

 private:
  const bool is_terminal_;
  const bool hidden_;
  const std::int64_t began_ns_;
  std::int64_t shown_ns_ = 0;
  bool drawn_ = false;
};

// "03:12", "1:00:07".
std::string ClockText(std::int64_t ns);

// OnInterrupt sets this flag. Long-running commands check it between two runs.
extern volatile std::sig_atomic_t interrupted;
void OnInterrupt(int signal);
// Installs OnInterrupt for Ctrl-C and SIGTERM.
void CatchInterrupts();

// Both escape control characters, other than those of a style from StyleFor.
void PrintStdout(Slice text);  // to stdout, flushed
void PrintStderr(Slice text);  // to stderr
// Prints the header of a command that makes runs: the scenario, `design` if it
// is not empty, and the seed. -v adds the build.
void PrintHeader(const CommonOptions& common, Slice subject, std::uint64_t seed,
                 Slice design = Slice());
// The final exit code of a command that returned `code`. If a write to stdout
// failed, prints an error and returns kToolFailed. A closed pipe (`| head`) is
// not a failure.
int FinalExitCode(int code);
// "error: MESSAGE\n  = help: HELP" on stderr; returns kUsage.
int PrintError(Slice message, Slice help = Slice());
// "warning: MESSAGE" on stderr.
void PrintWarning(Slice message);
// Prints the message of `status` like PrintError; returns kToolFailed.
int PrintToolError(const absl::Status& status);
// Prints the diagnostics of a scenario and their summary on stderr.
void PrintDiagnostics(const CommonOptions& common,
                      const std::vector<settings::Diagnostic>& diagnostics);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_TERMINAL_H_
