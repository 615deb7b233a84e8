// What the user asks of a campaign, as plain data.
#ifndef WR_SIM_CAMPAIGN_SWEEP_OPTIONS_H_
#define WR_SIM_CAMPAIGN_SWEEP_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wringer::sim {

// For commands that can draw their scenario from the seed.
struct SwarmFlags {
  bool on = false;        // `fuzz`, or the older --swarm
  bool beyond = false;    // --beyond: also more faults than the design survives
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

struct CompareOptions {
  std::string scenario;
  std::vector<std::string> axes;      // --axis KEY=A,B; instead of the [matrix]
  std::vector<std::string> settings;  // --set KEY=VALUE, for every design
  std::vector<std::string> baseline;  // --relative-to KEY=VALUE
  std::vector<std::string> needs;     // --where: what a design must meet
  std::vector<std::string> best;      // --best: measures to choose by
  std::string rates;                  // --a-year: how often nodes fail
  std::uint64_t first_seed = 1;
  std::optional<std::uint64_t> seeds;  // for each design
  int workers = 0;                     // 0: one for each core
  std::string format = "text";         // text | json | csv | md
  std::string html;                    // write the HTML page here
  PartFlags parts;
  std::string resume;  // reuse the runs of this results directory
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_OPTIONS_H_
