// Collects the results of `wringer score`. For each mutant, it shows whether
// the swarm executed the mutant, whether the mutant changed a run, and which
// check detected it. A "clean" run is one without mutants.
//
//   not reached   the changed line was never executed: the search is weak
//   reached       the line was executed, but every run was equal to the clean
//                 run
//   infected      a run differed from the clean run, but no check failed: the
//                 checks are weak
//   detected      a run fails with the mutant and passes without it
//
// Every seed also has a clean run. If that run fails, it is a false alarm, and
// the command fails. A seed can detect a mutant only if its clean run passes.
#ifndef WR_SIM_CAMPAIGN_SCORE_SCORE_BOARD_H_
#define WR_SIM_CAMPAIGN_SCORE_SCORE_BOARD_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/base/run_context.h"
#include "sim/campaign/run_record.h"

namespace wringer::sim {

// The replication model that contains the mutant; "" if all models do.
std::string ModelOf(Mutant mutant);

struct MutantScore {
  Mutant mutant{};
  // The number of runs up to the first that detects the mutant, and how many of
  // them got to each stage of the table above.
  std::uint64_t runs = 0;
  std::uint64_t reached = 0;
  std::uint64_t infected = 0;
  std::uint64_t detected = 0;
  // The first seed that detects the mutant, the violation of that run, and the
  // total simulated time of all runs up to that seed.
  std::optional<std::uint64_t> seed;
  std::string check;
  std::int64_t simulated_ns = 0;
};

// The cost of detecting a mutant, over all detected mutants: the median and
// the 95th percentile.
struct DetectionCost {
  std::uint64_t runs_median = 0;
  std::uint64_t runs_p95 = 0;
  std::int64_t simulated_ns_median = 0;
  std::int64_t simulated_ns_p95 = 0;
};

class ScoreBoard {
 public:
  // `feature` is that of --feature; empty if the runs draw all features.
  explicit ScoreBoard(std::vector<Mutant> mutants, std::string feature = "")
      : mutants_(std::move(mutants)), feature_(std::move(feature)) {}

  const std::vector<Mutant>& mutants() const { return mutants_; }
  const std::string& feature() const { return feature_; }
  void AddCleanRun(const std::string& model, std::uint64_t seed,
                   RunRecord record);
  void AddMutantRun(std::size_t mutant, std::uint64_t seed, RunRecord record);

  // Whether a seed fails with the mutant and passes without it.
  bool Detected(std::size_t mutant) const { return detected_.contains(mutant); }
  // Evaluates the runs in the order of their seeds, not of their arrival.
  MutantScore ScoreOf(std::size_t mutant) const;
  // All zero if no mutant was detected.
  DetectionCost MeasureDetectionCost() const;
  // These return the number of clean runs, the clean runs that failed, and the
  // number of clean runs that have no verdict or tested nothing.
  std::uint64_t clean_runs() const;
  std::vector<RunRecord> FalseAlarms() const;
  std::uint64_t clean_inconclusive() const;

 private:
  const RunRecord* FindCleanRun(std::size_t mutant, std::uint64_t seed) const;
  bool Detects(std::size_t mutant, std::uint64_t seed,
               const RunRecord& record) const;
  void NoteDetection(std::size_t mutant, std::uint64_t seed);

  std::vector<Mutant> mutants_;
  std::string feature_;
  std::set<std::size_t> detected_;
  std::map<std::string, std::map<std::uint64_t, RunRecord>>
      clean_runs_by_model_;
  std::map<std::size_t, std::map<std::uint64_t, RunRecord>> runs_by_mutant_;
};

// "not reached", "reached", "infected", "detected".
Slice StageName(const MutantScore& score);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SCORE_SCORE_BOARD_H_
