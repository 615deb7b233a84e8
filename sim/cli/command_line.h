// The entry to the command line, for programs that test a
// system of their own (sim/systems/library).
#ifndef WR_SIM_CLI_COMMAND_LINE_H_
#define WR_SIM_CLI_COMMAND_LINE_H_

namespace wringer::cli {

// Runs the command, and returns the exit code.
int MainOfOneSystem(int argc, char** argv);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_COMMAND_LINE_H_
