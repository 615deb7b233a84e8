// The flags that spread the runs of a campaign over processes: --runner,
// --parts, --part.
//
// Here a part is one such process: `wringer sweep|compare ... --resume RESULTS
// --part K/N`. --runner only selects how the parts are started
// (sim/campaign/parts/part_runner.h).
#ifndef WR_SIM_CLI_CAMPAIGN_PARTS_H_
#define WR_SIM_CLI_CAMPAIGN_PARTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/parts/part_runner.h"
#include "sim/campaign/results_dir.h"
#include "sim/cli/commands.h"

namespace wringer::cli {

// Checks the flags before anything runs. `resumes` is true if --resume was
// given. Returns kHeld, or prints the mistake and returns kUsage.
int CheckPartFlags(const sim::PartFlags& flags, bool resumes);

// Opens the results for --resume, or to add the records of one part.
// Errors: kNotFound if `path` has no results; without --part,
// kFailedPrecondition if a campaign is running there.
absl::StatusOr<sim::ResultsDir> OpenResults(const std::string& path,
                                            const sim::PartFlags& flags);

// The part that this process runs, if --part was given.
std::optional<sim::Part> PartOf(const sim::PartFlags& flags);

// Executes the runs of one part, and returns the exit code. Findings do not
// affect the exit code, because the collecting process reports them.
int RunOnePart(const CommonOptions& common, const sim::PartFlags& flags,
               sim::Campaign* campaign,
               const sim::Campaign::OnRecord& on_record = {});

struct PartitionedCampaign {
  sim::Campaign* campaign = nullptr;  // Resume must have been called
  const sim::ResultsDir* results = nullptr;
  // Arguments with which `wringer` makes the runs of a part, without --part.
  std::vector<std::string> part_arguments;
  std::string collect_command;  // the command that collects the results again
  int workers = 0;              // -j; 0 means the default
};

// Starts all parts and collects their records until all have ended or the user
// interrupts. Returns the parts that have not ended. Errors: kUnavailable, or
// kFailedPrecondition if a different build ran a part.
absl::StatusOr<std::vector<sim::Part>> RunParts(
    const sim::PartFlags& flags, const PartitionedCampaign& divided,
    const sim::Campaign::OnRecord& on_record,
    const sim::PartRunner::ProgressCallback& tick);

// For parts that another scheduler started: returns those that have not ended.
// The names of the record files tell the number of parts.
std::vector<sim::Part> UnfinishedParts(const sim::ResultsDir& results);
// The parts that have recorded their end, in any order.
std::vector<sim::Part> FinishedParts(const sim::ResultsDir& results);

// Prints which parts are missing, why, and the commands that repeat them.
void PrintMissingParts(const std::vector<sim::Part>& missing,
                       const PartitionedCampaign& divided);

// " --runner slurm --parts 8", or "" without parts.
std::string PartFlagsText(const sim::PartFlags& flags);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CAMPAIGN_PARTS_H_
