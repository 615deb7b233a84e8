// The corpus has two parts: scenarios of fixed bugs, which are kept in git and
// must always pass, and a list of interesting seeds, which may become useless
// and can be deleted.
#ifndef WR_SIM_CLI_CAMPAIGN_CORPUS_FILES_H_
#define WR_SIM_CLI_CAMPAIGN_CORPUS_FILES_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/campaign/run_record.h"
#include "sim/campaign/seed_corpus.h"
#include "sim/campaign/seed_plan.h"
#include "sim/cli/commands.h"

namespace wringer::cli {

// A scenario with the flags under which its seeds were found.
struct SeedSource {
  sim::PlannedScenario planned;  // its path is SourceOf(seed)
  sim::SwarmFlags swarm;
  std::vector<std::string> settings;
};

// The scenario of a seed with its flags: "swarm --swarm --beyond".
std::string SourceOf(const sim::CorpusSeed& seed);

struct Corpus {
  std::vector<sim::PlannedScenario> regressions;  // by path
  std::vector<sim::CorpusSeed> seeds;
  // The key is SourceOf(seed). Scenarios that cannot be read are left out.
  std::map<std::string, SeedSource> sources;
};

// Reads the regressions and the list of seeds. If one of them is invalid,
// prints the errors and returns nullopt.
std::optional<Corpus> LoadCorpus(const CommonOptions& common,
                                 const CorpusOptions& options);

using CorpusRuns = std::map<std::pair<std::string, std::uint64_t>,
                            sim::RunRecord>;  // by path or source, and seed

// Runs regressions and seeds in worker processes. May return kUnavailable.
absl::StatusOr<CorpusRuns> RunCorpus(const Corpus& corpus, bool seeds_only);

// Whether the run still shows the violation or mark in `seed.why`.
bool StillShows(const sim::CorpusSeed& seed, const sim::RunRecord& record);

// A file that does not exist has no seeds.
absl::StatusOr<std::vector<sim::CorpusSeed>> ReadSeeds(const std::string& path);
absl::Status WriteSeeds(const std::string& path,
                        std::vector<sim::CorpusSeed> seeds);

// Returns the text of a regression file, made from a scenario that fails. The
// file expects the scenario to pass. `violation` is the violation that the
// scenario showed before the fix.
std::string RegressionText(const sim::Scenario& scenario, std::uint64_t seed,
                           const std::string& violation,
                           const std::string& fixed_in);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CAMPAIGN_CORPUS_FILES_H_
