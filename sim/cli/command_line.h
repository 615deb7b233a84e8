// The entry to the command line, for `wringer` and for programs that test a
// system of their own (sim/library).
#ifndef WR_SIM_CLI_COMMAND_LINE_H_
#define WR_SIM_CLI_COMMAND_LINE_H_

namespace wringer::cli {

enum class Commands {
  kAll,
  kOfOneSystem,  // without those that only Wringer's own database has
};

// Runs the command, and returns the exit code.
int Main(int argc, char** argv, Commands commands);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_COMMAND_LINE_H_
