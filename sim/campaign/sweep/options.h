// The options of a campaign, as plain data.
#ifndef WR_SIM_CAMPAIGN_SWEEP_OPTIONS_H_
#define WR_SIM_CAMPAIGN_SWEEP_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wringer::sim {

// For commands that can draw their scenario from the seed.
struct SwarmFlags {
  bool enabled = false;  // the command is `fuzz`
  // --beyond: also more faults than the design survives.
  bool beyond_fault_tolerance = false;
  std::string feature{};  // --feature: give all runs to this feature
  bool operator==(const SwarmFlags&) const = default;
};

// How a campaign (the runs of a sweep or a comparison) is spread over processes
// and machines.
struct PartFlags {
  std::string runner;       // --runner: local, slurm or parallel
  std::uint64_t parts = 0;  // --parts; 0: this process makes all runs
  std::string hosts;        // --sshlogin: a file of hosts for parallel
  std::string part;         // --part K/N: make only these runs
};

struct SweepOptions {
  std::vector<std::string> scenarios;
  SwarmFlags swarm;
  std::uint64_t first_seed = 1;
  // Unset: the sweep ends with --for or --runs, or else after 100 seeds.
  std::optional<std::uint64_t> last_seed;
  std::optional<std::int64_t> time_budget_ns;  // --for
  std::optional<std::uint64_t> runs;           // --runs
  bool began_with_budget = false;              // resumed: had --for or --runs
  int workers = 0;                             // 0: one for each core
  std::optional<std::uint64_t> worker_bytes;   // unset: 2 GiB
  // A run that takes longer counts as hung. Unset: the limits of the scenarios.
  std::optional<std::int64_t> run_limit_ns;
  std::vector<std::string> settings;
  bool seeds_from_commit = false;  // --seeds commit
  PartFlags parts;
  std::string resume;   // continue the campaign of this results directory
  bool force = false;   // --resume even if the build is different
  std::string junit;    // write JUnit XML here
  std::string html;     // write an HTML page here
  bool github = false;  // print annotations for GitHub on stdout
  bool jsonl = false;   // print each run record on stdout when it is complete
  std::optional<std::uint64_t> reruns;  // --reruns, for each failure
  // The kept runs are those of `verify`, which itself checks their faults.
  bool verifies = false;
  bool fail_fast = false;  // start no run after the first new failure
};

struct ScoreOptions {
  std::vector<std::string> mutants;  // none: all of them
  std::uint64_t runs = 100;          // at most, for each mutant
  // --for: start no run after this time.
  std::optional<std::int64_t> time_budget_ns;
  std::uint64_t first_seed = 1;
  int workers = 0;                    // 0: one for each core
  std::vector<std::string> settings;  // for every run
  std::string feature;                // as in SwarmFlags
};

struct CompareOptions {
  std::string scenario;
  std::vector<std::string> axes;      // --axis KEY=A,B; instead of the [matrix]
  std::vector<std::string> settings;  // --set KEY=VALUE, for every design
  std::vector<std::string> constraints;      // --where: what a design must meet
  std::vector<std::string> ranking_metrics;  // --best: measures to choose by
  std::string yearly_failure_rates;          // --a-year: how often nodes fail
  std::uint64_t first_seed = 1;
  std::optional<std::uint64_t> seeds;  // for each design
  int workers = 0;                     // 0: one for each core
  // --fuzz or --no-fuzz: also run under generated faults. Unset: if the
  // scenario writes a guarantee.
  std::optional<bool> fuzz;
  std::string format = "text";  // text | json | csv | md
  std::string html;             // write the HTML page here
  PartFlags parts;
  std::string resume;  // reuse the runs of this results directory
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_OPTIONS_H_
