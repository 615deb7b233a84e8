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
#include "sim/explain/report/exit_code.h"

namespace wringer::cli {

enum class ColorMode : std::uint8_t { kAuto, kAlways, kNever };

// Flags that all commands except `help` and `playground` understand.
struct CommonOptions {
  ColorMode color = ColorMode::kAuto;
  bool ascii = false;
  bool json = false;  // print one JSON document on stdout and nothing else
  bool quiet = false;
  int verbose = 0;
  std::string out = "results";  // findings are saved here
};

// Output files for a run. A file is not written if its name is empty.
struct RunFiles {
  std::string html;      // --html: the page
  std::string perfetto;  // --perfetto: a file for ui.perfetto.dev
};

struct RunOptionsCli {
  std::string scenario;   // empty: --swarm draws everything
  sim::SwarmFlags swarm;  // `run` and `explain` use it
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;     // --set KEY=VALUE
  std::vector<std::string> log;          // --log n2,replication
  std::optional<std::int64_t> until;     // --until: simulated time, ns
  std::optional<std::int64_t> log_from;  // --trace-window
  std::optional<std::int64_t> log_to;
  std::string history;  // --history FILE: write the history here
  RunFiles files;
  std::string syscalls;  // --syscalls FILE
  std::string pcap;      // --pcap FILE
  std::string node;      // --node: the one to debug
  bool ledger = false;
  // --no-expect: judge by what the design guarantees, not by [expect].
  bool expect = true;
  bool keep = true;                         // save findings below `out`
  std::optional<std::uint64_t> cause_runs;  // the budget of experiments

  // Only `replay` uses these:
  bool force = false;  // go on although the run differs from the capsule
  bool gdb = false;
  bool shell = false;
  std::string stop_at;  // event number or simulated time
};

struct VerifyOptions {
  std::string scenario;  // empty: --swarm draws everything
  sim::SwarmFlags swarm;
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;
};

struct SweepOptions {
  std::vector<std::string> scenarios;
  sim::SwarmFlags swarm;
  std::uint64_t first_seed = 1;
  // Unset: the sweep ends with --for or --runs, or else after 100 seeds.
  std::optional<std::uint64_t> last_seed;
  std::optional<std::int64_t> real_ns;        // --for
  std::optional<std::uint64_t> runs;          // --runs
  bool began_with_budget = false;             // resumed: had --for or --runs
  int workers = 0;                            // 0: one for each core
  std::optional<std::uint64_t> worker_bytes;  // unset: 2 GiB
  // A run that takes longer counts as hung. Unset: the limits of the scenarios.
  std::optional<std::int64_t> run_ns;
  std::vector<std::string> settings;
  bool seeds_from_commit = false;
  sim::PartFlags parts;
  std::string resume;    // continue the campaign of this results directory
  bool force = false;    // --resume even if the build is different
  std::string baseline;  // findings to compare with: a directory or a file
  std::string junit;     // write JUnit XML here
  std::string html;      // write an HTML page here
  bool github = false;   // print annotations for GitHub on stdout
  bool jsonl = false;    // print each run record on stdout when it is complete
  std::string corpus;    // seeds to run first; seeds that fail are added
  std::size_t keep_runs = 20;
};

// Every scored mutant must be caught, except those in may_miss.
struct ScoreOptions {
  std::vector<std::string> mutants;     // none: all of them
  std::vector<std::string> may_miss;    // scored, but may stay undetected
  std::uint64_t runs = 100;             // at most, for each mutant
  std::optional<std::int64_t> real_ns;  // --for: start no run after this time
  std::uint64_t first_seed = 1;
  int workers = 0;                    // 0: one for each core
  std::vector<std::string> settings;  // for every run
  std::string feature;                // as in SwarmFlags
};

struct DoctorOptions {
  bool deep = false;
};

struct CorpusOptions {
  std::string verb;  // list | add | verify | prune
  std::vector<std::string> files;
  std::string folder = "scenarios/regressions";
  std::string seeds_file = ".wringer/corpus/seeds";
  std::optional<std::uint64_t> seed;  // add: keep this seed of the file
  std::string name;                   // add: the file's name in the directory
  std::string fixed_in;               // add: the commit
  bool force = false;                 // add it although it still fails
};

struct BisectOptions {
  std::string scenario;  // or capsule
  std::string good;
  std::string bad = "HEAD";
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;
  std::string violation;  // to look for; empty: as in the bad revision
  std::string build;  // command that builds a revision, in its top directory
  std::string tool;   // path of the built tool, from the top directory
  bool step = false;  // judge the revision that is checked out here
};

struct ShrinkOptionsCli {
  std::string scenario;  // or a capsule; empty: --swarm draws everything
  sim::SwarmFlags swarm;
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;
  std::optional<std::int64_t> real_ns;  // --for
  int workers = 0;                      // 0: one for each core
  std::string output;                   // -o; empty: a name is chosen
  bool probe = true;                    // test which times and values matter
};

struct CheckOptionsCli {
  std::string history;
  std::string model;   // of a Jepsen history
  std::string level;   // "linearizable" or "all"; empty: not given
  std::string format;  // empty: recognised from the content
  std::optional<std::string> initial;  // first value of a register
  std::string nil_reads;               // "any" or "absent"; empty: not given
  std::string isolation;               // of transactions; empty: the strictest
  std::string order;                   // of transactions; empty: not given
  std::string sort_by;                 // "lines" or "time"; empty: not given
  std::uint64_t budget = 0;            // steps; 0: the default
  std::string html;                    // --html; empty: no page
};

struct ScenarioOptions {
  std::string verb;  // check | dump | list | schema | fmt | reference
  std::vector<std::string> paths;
  std::vector<std::string> tags;  // list: only scenarios with all of them
  std::string html;               // list: writes an index as a page
  sim::SwarmFlags swarm;          // dump only
  std::optional<std::uint64_t> seed;
  std::vector<std::string> settings;
};

struct InitOptions {
  std::string what = "kv";  // kv | programs | gallery
  std::string output;       // -o; empty: first.toml, or the current directory
};

struct MutantsOptions {
  std::string word;  // empty: all mutants
};

struct PlaygroundOptions {
  std::string folder;  // empty: the output of scripts/playground
  int port = 8931;
  bool open = true;  // in the browser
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
  std::uint64_t runs = 500;           // maximum number of scenario runs
  std::string engine = "lsm";
  std::string journal = "on";  // or "off"
  std::string file_system = "posix-strict";
  std::uint32_t operations = 24;
  std::uint32_t depth = 1;
  std::size_t states = 64;
  std::optional<std::uint64_t> seed;
  std::vector<std::string> mutants;
  std::string only;                // --case: run only this one: "17.5/3.1"
  std::vector<std::string> given;  // options on the command line: "--ops"
};

int RunScenario(const CommonOptions& common, const RunOptionsCli& options);
int ReplayScenario(const CommonOptions& common, const RunOptionsCli& options);
int ExplainScenario(const CommonOptions& common, const RunOptionsCli& options);
int VerifyScenario(const CommonOptions& common, const VerifyOptions& options);
int SweepScenarios(const CommonOptions& common, const SweepOptions& options);
int ScoreMutants(const CommonOptions& common, const ScoreOptions& options);
int Crashcheck(const CommonOptions& common, const CrashcheckOptions& options);
int CrashcheckScenario(const CommonOptions& common,
                       const CrashcheckOptions& options);
int QueryScenario(const CommonOptions& common, const QueryOptionsCli& options);
int Doctor(const CommonOptions& common, const DoctorOptions& options);
int Deploy(const CommonOptions& common, const DeployOptions& options);
int CorpusTool(const CommonOptions& common, const CorpusOptions& options);
int Bisect(const CommonOptions& common, const BisectOptions& options);
int ShrinkScenario(const CommonOptions& common,
                   const ShrinkOptionsCli& options);
int CheckHistoryFile(const CommonOptions& common,
                     const CheckOptionsCli& options);
// Writes scenarios that are part of the program. Never replaces a file.
int Init(const CommonOptions& common, const InitOptions& options);
int ListMutants(const CommonOptions& common, const MutantsOptions& options);
int ServePlayground(const PlaygroundOptions& options);
int ScenarioTool(const CommonOptions& common, const ScenarioOptions& options);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_COMMANDS_H_
