// Starts the parts of a campaign in
// processes of their own, here or on other machines, and collects their
// records.
//
// A part appends its records to the results directory and creates an end file
// there when it is complete. The runner relies only on these files, not on exit
// codes, so a part may be killed and started again at any time.
#ifndef WR_SIM_CAMPAIGN_PARTS_PART_RUNNER_H_
#define WR_SIM_CAMPAIGN_PARTS_PART_RUNNER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/results_dir.h"

namespace wringer::sim {

enum class PartLauncher : std::uint8_t {
  kLocal,     // child processes, one part after another
  kSlurm,     // a Slurm job array
  kParallel,  // GNU parallel
};

struct PartRunnerOptions {
  PartLauncher launcher = PartLauncher::kLocal;
  std::uint64_t parts = 1;
  std::string hosts;  // a file of hosts for GNU parallel; empty: this machine
  int workers = 0;    // worker processes per part; 0: the default
  // Returns the shell command that runs one part. `number` is the part's
  // number, or a placeholder that the starter replaces with the number.
  std::function<std::string(const std::string& number, int workers)> command;
};

class PartRunner {
 public:
  // Returns false when the user interrupts the campaign.
  using KeepGoing = std::function<bool()>;
  // Called about twenty times a second with the number of parts that have
  // ended.
  using ProgressCallback = std::function<void(std::uint64_t ended)>;

  // REQUIRES: campaign->Resume() was called. Pointers must outlive the runner.
  PartRunner(PartRunnerOptions options, Campaign* campaign,
             const ResultsDir* results);

  // Blocks until the programs that run the parts have ended, or `keep_going`
  // returns false. A part may have failed even if the result is OK: see
  // Missing. Returns kUnavailable on an I/O error, and the errors of
  // Campaign::LoadNewRecords.
  absl::Status Run(const Campaign::OnRecord& on_record,
                   const ProgressCallback& tick, const KeepGoing& keep_going);

  // The parts that have not ended.
  std::vector<Part> UnfinishedParts() const;

 private:
  // A program that starts one or more parts, and the file for its output.
  struct LaunchCommand {
    std::vector<std::string> argv;
    std::string log;
  };

  std::vector<Part> AllParts() const;
  absl::Status Prepare() const;
  std::vector<LaunchCommand> LaunchCommands() const;
  LaunchCommand SlurmCommand() const;
  LaunchCommand ParallelCommand() const;

  const PartRunnerOptions options_;
  Campaign* const campaign_;
  const ResultsDir& results_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_PARTS_PART_RUNNER_H_
