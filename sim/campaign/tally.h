// The totals of a campaign: runs, speed, failure buckets, effects of faults
// and reached marks.
//
// The totals do not depend on the order of the run records, so resuming a
// campaign does not change them.
#ifndef WR_SIM_CAMPAIGN_TALLY_H_
#define WR_SIM_CAMPAIGN_TALLY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/campaign/run_record.h"

namespace wringer::sim {

// One run of a failure bucket.
struct FailureExample {
  std::string scenario;
  std::uint64_t seed = 0;
  std::uint64_t severity = 0;
  std::uint64_t events = 0;
  std::uint64_t digest = 0;  // 0: the run has killed its worker
  std::string summary;

  // True if this run is more severe, or else smaller.
  bool IsBetterThan(const FailureExample& other) const;
};

// The failed runs that have one signature.
struct FailureBucket {
  struct ScenarioFailures {
    std::uint64_t count = 0;
    std::vector<FailureExample> examples{};
    std::map<Signature, std::uint64_t> also{};
  };

  Signature signature;
  std::uint64_t count = 0;
  std::vector<FailureExample> examples;  // a few, the best one first
  // The same by PlannedScenario::path.
  std::map<std::string, ScenarioFailures> scenarios;
  // The further violations of these runs, and how many runs have each.
  std::map<Signature, std::uint64_t> also;

  void Add(const RunRecord& record);
  void Add(const Signature& shared, const std::string& scenario,
           const ScenarioFailures& runs);
};

// A run that neither passed nor failed.
struct UndecidedRun {
  std::string scenario;
  std::uint64_t seed = 0;
  std::string summary;  // why
  auto operator<=>(const UndecidedRun&) const = default;
};

struct StepTally {
  std::uint64_t runs_happened = 0;  // runs
  std::string why_missed;           // in one of the others
};

struct ScenarioTally {
  std::uint64_t runs = 0;
  std::uint64_t failed = 0;
  std::uint64_t inconclusive = 0;
  std::uint64_t expected = 0;  // runs that show the expected violation
  // Runs that did not fail but tested nothing, and one of the reasons.
  std::uint64_t untested = 0;
  std::string untested_reason;
  std::int64_t real_ns = 0;
  // Number of runs that reached the mark.
  std::map<std::string, std::uint64_t> marks;
  // By the id of a required step of the timeline.
  std::map<std::string, StepTally> steps;
  // The runs that are known failures, and how many of them each file matches.
  std::uint64_t known = 0;
  std::map<std::string, std::uint64_t> known_by_file;
  // Number of runs that executed the planted bug.
  std::map<std::string, std::uint64_t> mutants;
};

// To how many runs a rule applied, and how many really tested it.
struct CheckTally {
  std::uint64_t runs = 0;
  std::uint64_t tested = 0;
};

// A run, by its seed and the path of its scenario.
using RunKey = std::pair<std::uint64_t, std::string>;

// The results of one rule or assertion. The other runs did not test it.
struct PropertyTally {
  std::uint64_t passed = 0;
  std::uint64_t failed = 0;
  std::uint64_t allowed = 0;  // violated it, which was permitted
  std::uint64_t known = 0;    // violated it in a known failure
  // Examples: the runs with the lowest seeds.
  std::optional<RunKey> first_passed;
  std::optional<RunKey> first_failed;
  std::optional<RunKey> first_allowed;
  std::optional<RunKey> first_known;

  // True if it was violated, and no run required it to hold.
  bool only_allowed() const {
    return allowed > 0 && passed + failed + known == 0;
  }
};

// How one kind of coverage grew, if the runs are ordered by seed.
struct CoverageCurve {
  std::string name;  // "fault sites"
  // Ascending. For each item, the number of runs until it was first reached.
  std::vector<std::uint64_t> runs;
};

// How many of the responses were checked in the runs of one model.
struct CheckedResponseTally {
  std::uint64_t runs = 0;  // runs that have responses
  // Sum over the runs of the share of judged responses, in parts per million.
  std::uint64_t share_ppm_sum = 0;
  // The probability, in parts per million, that a run fails if one of its
  // responses is wrong and no fault explains that.
  std::uint64_t mean_share_ppm() const {
    return runs == 0 ? 0 : share_ppm_sum / runs;
  }
};

// Which functions of one package of a program were reached.
struct PackageTally {
  std::uint64_t function_count = 0;
  // For each reached function, the lowest seed that reached it.
  std::map<std::uint32_t, std::uint64_t> first_seeds;
};

class Tally {
 public:
  // True if the record shows a failure bucket for the first time.
  bool Add(const RunRecord& record);

  std::uint64_t runs = 0;
  std::uint64_t failed = 0;
  std::uint64_t inconclusive = 0;
  std::uint64_t untested = 0;  // runs that did not fail but tested nothing
  std::uint64_t slow = 0;      // passed runs with RunRecord::slow
  std::uint64_t expected = 0;  // runs that show their expected violation
  std::uint64_t known = 0;     // known failures; `failed` does not count them
  std::uint64_t events = 0;
  std::uint64_t operations = 0;
  std::int64_t simulated_ns = 0;
  std::int64_t real_ns = 0;  // summed over workers
  std::int64_t cpu_ns = 0;
  std::int64_t probe_cpu_ns = 0;                 // a part of `cpu_ns`
  std::map<std::string, FailureBucket> buckets;  // by FailureName
  std::vector<UndecidedRun> undecided;  // the first few, by scenario and seed
  std::map<std::string, FaultCounts> faults;
  // Number of runs that reached the mark.
  std::map<std::string, std::uint64_t> marks;
  // Number of faults that fired at each site that some run aimed at. See also
  // SiteCoverage.
  std::map<std::string, std::uint64_t> sites;
  // By the path of the executable, and then by package.
  std::map<std::string, std::map<std::string, PackageTally>> programs;
  std::uint64_t functions_reached = 0;  // in all of them
  // Number of runs that executed the mutant.
  std::map<std::string, std::uint64_t> mutants;
  std::map<std::string, ScenarioTally> scenarios;
  std::map<std::string, CheckedResponseTally> judged;  // by replication model
  std::map<std::string, CheckTally> checks;            // by the id of the rule
  // Number of runs whose verdict used the waiver.
  std::map<std::string, std::uint64_t> waivers;
  // Number of runs that have the caveat (RunRecord::caveats).
  std::map<std::string, std::uint64_t> caveats;

  // By the id of the rule, or by "always: NAME" and the like for an assertion.
  std::map<std::string, PropertyTally> properties;

  // Like `sites`, with a 0 for each other site that any run has reached.
  std::map<std::string, std::uint64_t> SiteCoverage() const;

  // Only curves that have items.
  std::vector<CoverageCurve> CoverageOverTime() const;

  std::uint64_t passed() const {
    return runs - failed - inconclusive - untested - expected - known;
  }
  // Checks for which no run had anything to check.
  std::vector<std::string> NeverChecked() const;
  // Scenarios that had runs, but none of the runs tested anything.
  std::vector<std::string> UntestedScenarios() const;
  // Lists, as "PATH: name", the mutants that no run of their scenario executed.
  std::vector<std::string> UnreachedMutants() const;
  // Kinds of fault that never had an effect, although they were idle (see
  // FaultCounts::idle) at least `fired` times.
  std::vector<std::string> FaultKindsWithoutEffect(std::uint64_t fired) const;

 private:
  void AddProperties(const RunRecord& record);
  void AddCoverage(const RunRecord& record);

  swarm::SiteTable reached_sites_;
  std::vector<std::uint64_t> seeds_;  // of all runs
  // For each curve and item, the lowest seed that reached it.
  std::map<std::string, std::map<std::string, std::uint64_t>> first_seeds_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_TALLY_H_
