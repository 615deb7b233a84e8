// Writes the results of a sweep to files, and reads those of earlier sweeps.
#ifndef WR_SIM_CAMPAIGN_SWEEP_SWEEP_FILES_H_
#define WR_SIM_CAMPAIGN_SWEEP_SWEEP_FILES_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/campaign/results_dir.h"
#include "sim/campaign/sweep/sweep_outcome.h"
#include "sim/cli/commands.h"

namespace wringer::cli {

// Earlier findings with which a sweep is compared.
struct SweepBaseline {
  std::string place;  // directory or file; empty: there is no baseline
  std::map<std::string, sim::FailureKind> kinds;
};

// Reads the findings from a results directory, results/latest or a
// findings.json. Errors: kNotFound, kInvalidArgument.
absl::StatusOr<SweepBaseline> ReadBaseline(const std::string& path);
// Finds an earlier sweep with which the sweep in `folder` can be compared.
// Searches the other results directories in the same parent directory, newest
// first. Returns the findings of the first complete sweep that had the same
// scenario paths and options. If there is none, `place` is empty.
SweepBaseline FormerSweep(const std::string& folder);

// Saves what a user needs to repeat the failures of a sweep. Many runs can fail
// in the same way, so one run is the example for each failure bucket. Each
// kind gets a directory in `results`, with the resolved scenario of this run.
// The first 16 kinds also get a capsule, the history and a trace, if their run
// can be repeated and the sweep was not interrupted. The number is limited
// because saving these needs extra runs.
//
// For each kind, puts the command that repeats its run into `outcome->replays`.
absl::Status KeepFindings(const SweepOptions& options,
                          const sim::ResultsDir& results,
                          sim::SweepOutcome* outcome);

// Writes findings.json, summary.json, summary.md, report.html and junit.xml,
// and the files that --junit, --html and --github ask for.
absl::Status WriteSummaries(const SweepOptions& options,
                            const sim::ResultsDir& results,
                            const sim::SweepOutcome& outcome);

// The flags with which the runs of `planned` are made.
sim::SwarmFlags FlagsOf(const SweepOptions& options,
                        const sim::PlannedScenario& planned);

// The command that repeats the run with this seed.
std::string ReplayBySeed(const SweepOptions& options,
                         const sim::PlannedScenario& planned,
                         std::uint64_t seed);

// Adds the seed of each failure bucket to the corpus.
absl::Status UpdateCorpus(const SweepOptions& options,
                          const sim::SweepOutcome& outcome);

}  // namespace wringer::cli

#endif  // WR_SIM_CAMPAIGN_SWEEP_SWEEP_FILES_H_
