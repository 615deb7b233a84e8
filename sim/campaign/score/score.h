// The work of `wringer score`: fuzzes each mutant until it is detected. The
// generator knows nothing of the mutant except its replication model.
#ifndef WR_SIM_CAMPAIGN_SCORE_SCORE_H_
#define WR_SIM_CAMPAIGN_SCORE_SCORE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/base/planted.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/campaign/score/score_board.h"
#include "sim/campaign/sweep/options.h"
#include "sim/triage/worker_pool.h"
#include "sim/verdict/exit_code.h"

namespace wringer::sim {

struct ScoreVerdict {
  ExitCode code = kHeld;
  const char* label = "PASS";
  std::string why{};
};

class Score {
 public:
  // `options` must outlive it.
  Score(const ScoreOptions* options, std::vector<Mutant> mutants);

  // Blocks until the runs are made. Calls `tick` at least ten times a second,
  // and stops if it returns false.
  void Run(const std::function<bool()>& tick);

  const ScoreBoard& board() const { return board_; }
  std::uint64_t runs() const { return runs_; }
  std::uint64_t last_seed() const { return last_seed_; }
  // The seeds of runs whose worker another program has killed twice.
  const std::vector<std::uint64_t>& lost_seeds() const { return lost_seeds_; }
  // True if every mutant was detected or had its maximum number of runs.
  bool complete() const {
    return AllJobsAssigned() && !stopped_ && lost_seeds_.empty();
  }
  ScoreVerdict Conclude() const;

 private:
  // One run. Without a mutant it is a clean run.
  struct Job {
    std::string model;
    std::optional<std::size_t> mutant;  // index in ScoreBoard::mutants()
    std::uint64_t seed = 0;
  };

  Job JobOf(std::uint64_t number) const;
  bool AllJobsAssigned() const {
    return next_job_ / jobs_.size() >= options_.runs;
  }
  // Skips mutants that were detected already.
  std::optional<std::uint64_t> NextJob();
  // Runs in a worker.
  std::string RunJob(std::uint64_t number);
  void OnJobDone(const JobResult& result);

  const ScoreOptions& options_;
  ScoreBoard board_;
  fiber::StackSlabCache stacks_;  // used in workers
  // Of one seed: the clean runs of all models, then the runs of all mutants.
  std::vector<Job> jobs_;
  std::int64_t began_ns_ = 0;
  std::uint64_t next_job_ = 0;
  // Jobs whose worker another program killed.
  std::set<std::uint64_t> killed_jobs_;
  // Those of them that wait for a second try.
  std::set<std::uint64_t> jobs_to_retry_;
  std::vector<std::uint64_t> lost_seeds_;
  bool stopped_ = false;
  std::uint64_t runs_ = 0;
  std::uint64_t last_seed_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SCORE_SCORE_H_
