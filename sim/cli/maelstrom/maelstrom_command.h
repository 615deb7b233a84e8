// wringer maelstrom: tests a program that speaks Maelstrom's protocol. It turns
// the options of `maelstrom test` into a scenario file, and runs or sweeps
// that.
#ifndef WR_SIM_CLI_MAELSTROM_MAELSTROM_COMMAND_H_
#define WR_SIM_CLI_MAELSTROM_MAELSTROM_COMMAND_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/cli/commands.h"

namespace wringer::cli {

struct MaelstromOptions {
  // "test", and arguments of the program.
  std::vector<std::string> positional_args;
  std::string program;
  std::vector<std::string> directories;
  std::string workload = "lin-kv";
  std::uint32_t nodes = 5;
  std::uint32_t first_node = 0;
  std::string concurrency = "1n";
  double rate = 5;         // requests per second, of all clients
  double time_limit = 20;  // seconds
  double latency = 0;      // milliseconds
  std::string latency_dist = "constant";
  std::vector<std::string> nemesis;
  std::optional<double> nemesis_interval;  // seconds
  std::uint32_t key_count = 0;             // 0: by the workload
  std::string availability;
  // Keys of [maelstrom] with their values, as for --set.
  std::vector<std::string> workload_settings;
  bool log_stderr = false;
  bool log_messages = false;

  RunOptionsCli run;        // its `settings` become a part of the scenario file
  sim::SweepOptions sweep;  // used if it has a last seed
};

int TestMaelstrom(const CommonOptions& common, const MaelstromOptions& options);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_MAELSTROM_MAELSTROM_COMMAND_H_
