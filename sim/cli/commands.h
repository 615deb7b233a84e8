// The subcommands of `wringer`: each is one function in one file. It takes
// plain options, which main.cc fills in from the command line, and returns the
// exit code.
#ifndef WR_SIM_CLI_COMMANDS_H_
#define WR_SIM_CLI_COMMANDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/campaign/sweep/options.h"
#include "sim/verdict/exit_code.h"

namespace wringer::cli {

enum class ColorMode : std::uint8_t { kAuto, kAlways, kNever };

// Flags that all commands except `help` and `playground` understand.
struct CommonOptions {
  ColorMode color = ColorMode::kAuto;
  bool json = false;  // print one JSON document on stdout and nothing else
  bool quiet = false;
  int verbose = 0;
  bool has_output_directory = false;         // --out was given
  std::string output_directory = "results";  // findings are saved here
};

// Output files for a run. A file is not written if its name is empty.
struct RunFiles {
  std::string html;      // --html: the page
  std::string perfetto;  // --perfetto: a file for ui.perfetto.dev
};

struct RunOptionsCli {
  std::string scenario;  // `fuzz` generates everything if it is empty
  sim::SwarmFlags swarm;
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;     // --set KEY=VALUE
  std::vector<std::string> log_filter;   // --log n2,replication
  std::optional<std::int64_t> until;     // --until: simulated time, ns
  std::optional<std::int64_t> log_from;  // --trace-window
  std::optional<std::int64_t> log_to;
  std::string history;  // --history FILE: write the history here
  RunFiles files;
  std::string syscalls;          // --syscalls FILE
  std::string pcap;              // --pcap FILE
  std::string node;              // --node: the one to debug
  bool list_all_faults = false;  // list every fault, also without -v
  // --no-expect: judge by what the design guarantees, not by [expect].
  bool use_expectations = true;
  bool save_findings = true;  // save findings below `output_directory`
  std::optional<std::uint64_t> reruns;  // for shrinking and experiments
  bool compare_two_runs = false;        // only compare two runs

  // Only `replay` uses these:
  bool force = false;  // go on although the run differs from the capsule
  bool gdb = false;
  bool shell = false;
  std::string stop_at;  // event number or simulated time
};

struct KeepOptions {
  std::string scenario;  // a reference to a failure
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;
  bool mark_as_known = false;
  std::string output;  // -o; empty: in the directory `kept`
};

struct VerifyOptions {
  std::string scenario;  // a reference to a failure
  sim::SweepOptions sweep;
};

struct ShrinkOptionsCli {
  std::string scenario;  // or a capsule
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;
  std::optional<std::int64_t> time_budget_ns;  // --for
  int workers = 0;                             // 0: one for each core
  std::string output;                          // -o; empty: a name is chosen
  bool probe_sensitivity = true;  // test which times and values matter
};

struct CheckOptionsCli {
  std::string history;
  std::string model;          // of a Jepsen history
  std::string model_command;  // starts the user's model; empty: none
  std::string level;          // "linearizable" or "all"; empty: not given
  std::string format;         // empty: recognised from the content
  std::optional<std::string> initial;  // first value of a register
  std::string nil_reads;               // "any" or "absent"; empty: not given
  std::string isolation;               // of transactions; empty: the strictest
  std::string order;                   // of transactions; empty: not given
  std::string sort_by;                 // "lines" or "time"; empty: not given
  bool negative_balances = false;      // a bank allows overdrafts
  std::uint64_t budget = 0;            // steps; 0: the default
  std::string html;                    // --html; empty: no page
};

struct ScenarioOptions {
  std::string verb;  // check | dump | list | schema | fmt | reference
  std::vector<std::string> paths;
  std::vector<std::string> tags;  // list: only scenarios with all of them
  std::string html;               // list: writes an index as a page
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;
};

struct InitOptions {
  std::string template_name = "kv";  // kv | programs | gallery
  std::string output;  // -o; empty: first.toml, or the current directory
};

struct MutantsOptions {
  std::string filter;  // empty: all mutants
};

struct PlaygroundOptions {
  std::string directory;  // empty: the output of scripts/playground
  int port = 8931;
};

struct QueryOptionsCli {
  std::string scenario;
  std::string query;
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;
};

// Options for running the nodes of a scenario as real processes.
struct DeployOptions {
  std::string verb;                   // plan, up, status, down, ...
  std::string scenario;               // with a [deployment] table
  std::vector<std::string> nodes;     // chosen nodes, or backup directories
  std::vector<std::string> settings;  // --set KEY=VALUE
  std::string binary;  // path of wringerd; empty: from this build
};

// Tests a storage engine, or a whole scenario, against the crashes that its
// file system allows.
struct CrashcheckOptions {
  std::string scenario;               // empty: the engine alone
  std::vector<std::string> settings;  // --set, for the scenario
  std::optional<std::uint64_t> runs;  // max crash states to test
  std::string engine = "lsm";
  std::string file_system = "posix-strict";
  std::uint32_t operations = 24;
  std::size_t states = 64;
  std::optional<std::uint64_t> seed;
  std::vector<std::string> mutants;
  std::string only_case;  // --case: run only this one: "17.5/3.1"
  // Options on the command line: "--ops".
  std::vector<std::string> given_options;
};

int RunScenario(const CommonOptions& common, const RunOptionsCli& options);
int ReplayScenario(const CommonOptions& common, const RunOptionsCli& options);
int SweepScenarios(const CommonOptions& common,
                   const sim::SweepOptions& options);
int ScoreMutants(const CommonOptions& common, const sim::ScoreOptions& options);
int Crashcheck(const CommonOptions& common, const CrashcheckOptions& options);
int CrashcheckScenario(const CommonOptions& common,
                       const CrashcheckOptions& options);
int QueryScenario(const CommonOptions& common, const QueryOptionsCli& options);
int Doctor(const CommonOptions& common);
int Deploy(const CommonOptions& common, const DeployOptions& options);
int KeepFailure(const CommonOptions& common, const KeepOptions& options);
int VerifyFix(const CommonOptions& common, const VerifyOptions& options);
int ShrinkScenario(const CommonOptions& common,
                   const ShrinkOptionsCli& options);
int CheckHistoryFile(const CommonOptions& common,
                     const CheckOptionsCli& options);
// Writes scenarios that are part of the program. Never replaces a file.
int Init(const CommonOptions& common, const InitOptions& options);
int ListMutants(const CommonOptions& common, const MutantsOptions& options);
int ServePlayground(const PlaygroundOptions& options);
// `fuzz --seed --dump`: prints the run's scenario, with every fault written
// out. REQUIRES: options.seed is set.
int DumpGeneratedScenario(const CommonOptions& common,
                          const RunOptionsCli& options);
int ScenarioTool(const CommonOptions& common, const ScenarioOptions& options);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_COMMANDS_H_
