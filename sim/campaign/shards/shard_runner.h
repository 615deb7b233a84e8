// Starts the shards of a campaign (parts of its runs, not of the keys) in
// processes of their own, here or on other machines, and collects their
// records.
//
// A shard appends its records to the results directory and creates an end file
// there when it is complete. The runner relies only on these files, not on exit
// codes, so a shard may be killed and started again at any time.
#ifndef WR_SIM_CAMPAIGN_SHARDS_SHARD_RUNNER_H_
#define WR_SIM_CAMPAIGN_SHARDS_SHARD_RUNNER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/results_dir.h"

namespace wringer::sim {

enum class ShardStarter : std::uint8_t {
  kLocal,     // child processes, one shard after another
  kSlurm,     // a Slurm job array
  kParallel,  // GNU parallel
};

struct ShardRunnerOptions {
  ShardStarter starter = ShardStarter::kLocal;
  std::uint64_t shards = 1;
  std::string hosts;  // a file of hosts for GNU parallel; empty: this machine
  int workers = 0;    // worker processes per shard; 0: the default
  // Returns the shell command that runs one shard. `number` is the shard's
  // number, or a placeholder that the starter replaces with the number.
  std::function<std::string(const std::string& number, int workers)> command;
};

class ShardRunner {
 public:
  // Returns false when the user interrupts the campaign.
  using KeepGoing = std::function<bool()>;
  // Called about twenty times a second with the number of shards that have
  // ended.
  using OnShards = std::function<void(std::uint64_t ended)>;

  // REQUIRES: campaign->Resume() was called. Pointers must outlive the runner.
  ShardRunner(ShardRunnerOptions options, Campaign* campaign,
              const ResultsDir* results);

  // Blocks until the programs that run the shards have ended, or `keep_going`
  // returns false. A shard may have failed even if the result is OK: see
  // Missing. Returns kUnavailable on an I/O error, and the errors of
  // Campaign::Collect.
  absl::Status Run(const Campaign::OnRecord& on_record, const OnShards& tick,
                   const KeepGoing& keep_going);

  // The shards that have not ended.
  std::vector<Shard> Missing() const;

 private:
  // A program that starts one or more shards, and the file for its output.
  struct Start {
    std::vector<std::string> words;
    std::string log;
  };

  std::vector<Shard> All() const;
  absl::Status Prepare() const;
  std::vector<Start> Starts() const;
  Start SlurmStart() const;
  Start ParallelStart() const;

  const ShardRunnerOptions options_;
  Campaign* const campaign_;
  const ResultsDir& results_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SHARDS_SHARD_RUNNER_H_
