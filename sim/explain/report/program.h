// The name and version of `wringer`, and helpers that format numbers and
// command-line arguments. Does not depend on a terminal or on child processes.
#ifndef WR_SIM_EXPLAIN_REPORT_PROGRAM_H_
#define WR_SIM_EXPLAIN_REPORT_PROGRAM_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/settings/shell_quoted.h"
#include "reports/report/format_numbers.h"
#include "sim/scenario/source.h"

namespace wringer::sim {

// The name under which the user called this program, for command lines that the
// user may paste: "scripts/wringer".
std::string ProgramName();
void SetProgramName(std::string argv0);
// The command that replays a failure, given by its name or its path.
std::string ReplayCommand(const std::string& failure);

struct BuildInfo {
  std::string version;   // "0.1.0"
  std::string commit;    // "1a2b3c4", "1a2b3c4+dirty" or "unknown"
  std::string compiler;  // "gcc 12.2.0"
  std::string flags;     // "-O2 -g1"
};
const BuildInfo& GetBuildInfo();
// "wringer 0.1.0 (1a2b3c4 gcc 12.2.0)".
std::string BuildLine();

// Parses a decimal or 0x... number. Returns nullopt if `text` is not a 64-bit
// number.
std::optional<std::uint64_t> ParseSeed(Slice text);
// "1.8 s", "57 ms", "12 us".
std::string DurationText(std::int64_t ns);
using reports::CountText;

// "1,204 runs", "1 run".
std::string Plural(std::uint64_t n, Slice noun);

// " --set a=b --set 'c=d e'", for a command line that the user may paste.
// Passwords are shown as <HIDDEN>, so a shell fails until the user fills them
// in.
std::string FormatSetFlags(const std::vector<std::string>& settings);
// Appends the same flags to `words`, as separate arguments without quotes. Does
// not hide passwords.
void AppendSetFlags(const std::vector<std::string>& settings,
                    std::vector<std::string>* words);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_PROGRAM_H_
