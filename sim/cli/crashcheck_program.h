// `wringer crashcheck --run CMD --verify CMD`: tests any Linux program.
#ifndef WR_SIM_CLI_CRASHCHECK_PROGRAM_H_
#define WR_SIM_CLI_CRASHCHECK_PROGRAM_H_

#include <cstddef>
#include <string>
#include <vector>

#include "sim/cli/commands.h"

namespace wringer::cli {

struct ProgramOptionsCli {
  std::string setup;
  std::string run;
  std::string verify;
  std::string ack_pattern;  // --ack: regex for lines that confirm a write
  // --also: "recovery", "again" or "full".
  std::vector<std::string> further_tests;
  std::string html;               // --html: file for the HTML report
  std::string junit;              // --junit: for CI servers
  std::string real_file_systems;  // --real: real file systems to test on
  int seconds = 60;               // --for: time for the whole command
  int run_seconds = 0;            // --run-limit
  int verify_seconds = 30;        // --verify-limit
  bool host_network = false;
  bool score = false;

  bool has_any_command() const {
    return !setup.empty() || !run.empty() || !verify.empty();
  }
};

// `crashcheck` holds the options shared with the command's other modes.
int CrashcheckProgram(const CommonOptions& common,
                      const ProgramOptionsCli& options,
                      const CrashcheckOptions& crashcheck);

// CrashcheckProgram saves each finding as a directory. ReplayProgram repeats
// the check of such a finding, and OpenProgramFinding starts a shell in it.
bool IsProgramFinding(const std::string& directory);
// Both run without isolation. Prints an error and returns false if the finding
// may come from somebody else.
bool IsOwnProgramFinding(const std::string& directory);
int ReplayProgram(const CommonOptions& common, const std::string& directory);
int OpenProgramFinding(const std::string& directory);

// Makes the paths of the user's scripts in `command` absolute, because the
// command runs in another directory. "python3 save.py" becomes "python3
// /home/me/save.py" if the directory `from` has such a file.
std::string WithAbsoluteScriptPaths(const std::string& from,
                                    const std::string& command);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CRASHCHECK_PROGRAM_H_
