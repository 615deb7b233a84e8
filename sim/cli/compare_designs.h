// `wringer compare`: runs several designs under equal workloads, seeds and
// planned faults, and shows their results side by side.
#ifndef WR_SIM_CLI_COMPARE_DESIGNS_H_
#define WR_SIM_CLI_COMPARE_DESIGNS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/cli/commands.h"

namespace wringer::cli {

struct CompareOptions {
  std::string scenario;
  std::vector<std::string> axes;      // --axis KEY=A,B; instead of the [matrix]
  std::vector<std::string> settings;  // --set KEY=VALUE, for every design
  std::vector<std::string> baseline;  // --baseline KEY=VALUE
  std::vector<std::string> needs;     // --where: what a design must meet
  std::vector<std::string> best;      // --best: measures to choose by
  std::string rates;                  // --a-year: how often nodes fail
  std::uint64_t first_seed = 1;
  std::optional<std::uint64_t> seeds;  // for each design
  int workers = 0;                     // 0: one for each core
  std::string format = "text";         // text | json | csv | md
  std::string html;                    // write the HTML page here
  ShardFlags shards;
  std::string resume;  // reuse the runs of this results directory
};

int CompareDesigns(const CommonOptions& common, const CompareOptions& options);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_COMPARE_DESIGNS_H_
