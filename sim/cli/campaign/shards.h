// The flags that spread the runs of a campaign over processes: --runner,
// --shards, --shard.
//
// Here a shard is one such process: `wringer sweep|compare ... --resume RESULTS
// --shard K/N`. --runner only selects how the shards are started
// (sim/campaign/shards/shard_runner.h).
#ifndef WR_SIM_CLI_CAMPAIGN_SHARDS_H_
#define WR_SIM_CLI_CAMPAIGN_SHARDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/results_dir.h"
#include "sim/campaign/shards/shard_runner.h"
#include "sim/cli/commands.h"

namespace wringer::cli {

// Checks the flags before anything runs. `resumes` is true if --resume was
// given. Returns kHeld, or prints the mistake and returns kUsage.
int CheckShardFlags(const ShardFlags& flags, bool resumes);

// Opens the results for --resume, or to add the records of one shard.
// Errors: kNotFound if `path` has no results; without --shard,
// kFailedPrecondition if a campaign is running there.
absl::StatusOr<sim::ResultsDir> OpenResults(const std::string& path,
                                            const ShardFlags& flags);

// The shard that this process runs, if --shard was given.
std::optional<sim::Shard> ShardOf(const ShardFlags& flags);

// Executes the runs of one shard, and returns the exit code. Findings do not
// affect the exit code, because the collecting process reports them.
int RunOneShard(const CommonOptions& common, const ShardFlags& flags,
                sim::Campaign* campaign);

struct ShardedCampaign {
  sim::Campaign* campaign = nullptr;  // Resume must have been called
  const sim::ResultsDir* results = nullptr;
  // Arguments with which `wringer` makes the runs of a shard, without --shard.
  std::vector<std::string> words;
  std::string collect;  // the command that collects the results again
  int workers = 0;      // -j; 0 means the default
};

// Starts all shards and collects their records until all have ended or the user
// interrupts. Returns the shards that have not ended. Errors: kUnavailable, or
// kFailedPrecondition if a different build ran a shard.
absl::StatusOr<std::vector<sim::Shard>> RunShards(
    const ShardFlags& flags, const ShardedCampaign& sharded,
    const sim::Campaign::OnRecord& on_record,
    const sim::ShardRunner::OnShards& tick);

// For shards that another scheduler started: returns those that have not ended.
// The names of the record files tell the number of shards.
std::vector<sim::Shard> UnendedShards(const sim::ResultsDir& results);
// The shards that have recorded their end, in any order.
std::vector<sim::Shard> EndedShards(const sim::ResultsDir& results);

// Prints which shards are missing, why, and the commands that repeat them.
void ComplainOfMissing(const std::vector<sim::Shard>& missing,
                       const ShardedCampaign& sharded);

// " --runner slurm --shards 8", or "" without shards.
std::string ShardWords(const ShardFlags& flags);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CAMPAIGN_SHARDS_H_
