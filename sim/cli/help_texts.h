// Help, a man page, and shell completion. They are generated from the options
// of all commands, so that no option is missing.
#ifndef WR_SIM_CLI_HELP_TEXTS_H_
#define WR_SIM_CLI_HELP_TEXTS_H_

#include <CLI/CLI.hpp>
#include <string>

namespace wringer::cli {

struct HelpOptions {
  std::string command;     // empty: help for the whole program
  bool man = false;        // --man
  std::string completion;  // --completion bash, zsh or fish
};

void AddHelp(CLI::App* top, HelpOptions* options);

// Prints what `options` ask for; returns the exit code.
int PrintHelp(const CLI::App& top, const HelpOptions& options);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_HELP_TEXTS_H_
