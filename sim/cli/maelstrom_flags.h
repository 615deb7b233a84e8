// Declares the command `maelstrom` and its flags.
#ifndef WR_SIM_CLI_MAELSTROM_FLAGS_H_
#define WR_SIM_CLI_MAELSTROM_FLAGS_H_

namespace wringer::cli {

class CommandLine;  // sim/cli/campaign_flags.h

void AddMaelstrom(CommandLine* line);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_MAELSTROM_FLAGS_H_
