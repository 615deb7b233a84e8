// Writes the results of a sweep to files, and reads those of earlier sweeps.
#ifndef WR_SIM_CLI_CAMPAIGN_SWEEP_FILES_H_
#define WR_SIM_CLI_CAMPAIGN_SWEEP_FILES_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/cli/campaign/sweep_outcome.h"
#include "sim/explore/results_dir.h"

namespace wringer::cli {

// Earlier findings with which a sweep is compared.
struct SweepBaseline {
  std::string place;  // folder or file; empty: there is no baseline
  std::map<std::string, sim::FailureKind> kinds;
};

// Reads the findings from a results folder, results/latest or a findings.json.
// Errors: kNotFound, kInvalidArgument.
absl::StatusOr<SweepBaseline> ReadBaseline(const std::string& path);
// Returns the newest earlier results, among the siblings of `folder`, that come
// from the same scenarios and options.
SweepBaseline FormerSweep(const std::string& folder);

// Writes a folder for each kind of failure, with the resolved scenario for its
// seed. For the first few kinds, also saves a capsule, the history and a trace.
// Sets `outcome->replays`. If `results` is null, saves nothing, and the replay
// lines use --seed.
absl::Status KeepFindings(const SweepOptions& options,
                          const sim::ResultsDir* results,
                          SweepOutcome* outcome);

// Writes findings.json, summary.json, summary.md, report.html, junit.xml and
// the description of the sweep.
absl::Status WriteSummaries(const SweepOptions& options,
                            const sim::ResultsDir* results,
                            const SweepOutcome& outcome);

// The command that repeats the run with this seed.
std::string ReplayBySeed(const SweepOptions& options, const std::string& path,
                         std::uint64_t seed);

// Adds the seed of each kind of failure to the corpus.
absl::Status UpdateCorpus(const SweepOptions& options,
                          const SweepOutcome& outcome);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CAMPAIGN_SWEEP_FILES_H_
