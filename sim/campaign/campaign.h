// A campaign executes the runs of a plan in worker processes. Each result is
// written to disk before it is reported, so a campaign can be killed at any
// moment and resumed.
//
// Each worker appends the records of its runs to its own file. The parent
// process, called the collector, assigns the runs and sums up the results.
// If a run crashes its worker, hangs or uses too much
// memory, the collector writes the record. A worker that another program kills
// is not a finding: its run goes to a second worker. If the second worker is
// killed too, the run counts as lost.
//
// A campaign can be spread over several processes, on any machines that share
// the results directory. Each of them executes some of the runs, called a
// part (CampaignOptions::part), and calls MarkPartComplete. One more process
// runs nothing and only collects: it calls Resume once, then LoadNewRecords
// while the parts run. A part that was killed can be started again, even if its
// first process is still alive: recorded runs are not repeated, and a run with
// two records counts once.
#ifndef WR_SIM_CAMPAIGN_CAMPAIGN_H_
#define WR_SIM_CAMPAIGN_CAMPAIGN_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/campaign/record_log.h"
#include "sim/campaign/results_dir.h"
#include "sim/campaign/run_record.h"
#include "sim/campaign/seed_plan.h"
#include "sim/campaign/tally.h"
#include "sim/triage/worker_pool.h"

namespace wringer::sim {

struct CampaignOptions {
  WorkerPoolOptions pool;
  // The time budget for starting runs. It ends early if no run has a verdict.
  std::optional<std::int64_t> time_budget_ns;
  std::optional<std::uint64_t> max_runs;  // execute at most this many runs
  std::uint64_t min_runs = 0;             // these start even if the time is up
  bool fail_fast = false;                 // start no run after one has failed
  std::optional<Part> part;               // execute only this part's runs
  std::string build;                      // written into each record
};

class Campaign {
 public:
  // Executes and judges one run, in a worker. Fills in all fields except
  // scenario, identity, seed, build, time_budget_ns, cpu_ns and worker.
  using RunAndJudgeFn = std::function<RunRecord(const PlannedScenario& scenario,
                                                std::uint64_t seed)>;
  // Called with every record. `new_bucket`: the record shows a failure bucket
  // for the first time.
  using OnRecord =
      std::function<void(const RunRecord& record, bool new_bucket)>;

  // `results` may be null: then nothing is written. All pointers must outlive
  // the campaign.
  Campaign(const CampaignOptions& options, const SeedPlan* plan,
           const ResultsDir* results, RunAndJudgeFn judge);

  // Loads the runs recorded in `results`. Call
  // it before Run. `on_record` may be empty. Returns kUnavailable on an I/O
  // error. Unless `force` is true, returns kFailedPrecondition if a record is
  // from another build or from a scenario that has changed.
  absl::Status Resume(bool force, const OnRecord& on_record = {});
  // A run begins only after the probes that it needs have ended. Then `prepare`
  // is called with the seed of the last of them, and new workers start, which
  // inherit what this process has learned.
  void set_on_probes_done(
      std::function<void(std::uint64_t last_probe)> prepare) {
    on_probes_done_ = std::move(prepare);
  }
  // Returns when the plan or a budget is exhausted, or `tick` returned false.
  // kUnavailable if a record could not be written.
  absl::Status Run(const OnRecord& on_record,
                   const WorkerPool::TickCallback& tick);

  // Call after Run. Records in the results directory that the part is
  // complete. kUnavailable if that cannot be written.
  absl::Status MarkPartComplete() const;

  // Loads the records that other processes have written since the last call.
  // Returns the same errors as Resume.
  absl::Status LoadNewRecords(const OnRecord& on_record);
  // Call after all parts have ended. If the plan is finite, marks every run
  // without a record as lost.
  void FindLostRuns();
  // Marks the runs as lost that an ended part has made, but that have no
  // record here. Works with a time budget too, because MarkPartComplete notes
  // how far it came.
  void FindLostRunsOf(const Part& part);

  const Tally& tally() const { return tally_; }
  std::uint64_t resumed_runs() const {
    return resumed_runs_;
  }  // runs loaded by Resume
  // The CPU time of the runs that the workers of this process have completed.
  std::int64_t own_cpu_ns() const { return own_cpu_ns_; }
  // Damaged lines that Resume skipped.
  std::uint64_t corrupt_lines() const { return corrupt_lines_; }
  // Runs without a record: their worker was killed from outside twice, or
  // FindLostRuns found them.
  const std::vector<PlannedRun>& lost_runs() const { return lost_runs_; }

 private:
  // Makes the runs that need no probe after `last_done_probe_seed_`.
  void RunRound(const OnRecord& on_record,
                const WorkerPool::TickCallback& tick);
  std::optional<std::uint64_t> NextJob();
  void FindLostRunsBefore(std::uint64_t end, const Part& part);
  bool Unfinished() const;
  bool HasTimeLeft() const;
  absl::StatusOr<bool> IsNew(const RunRecord& record);
  // Reads what was appended to the results. Returns the number of damaged
  // lines.
  absl::StatusOr<std::uint64_t> ReadAppendedRecords(const OnRecord& on_record);
  void InitWorker(int worker);
  std::string RunJob(std::uint64_t job);
  void OnJobDone(const JobResult& result, const OnRecord& on_record);
  void AcceptRecord(const RunRecord& record, const OnRecord& on_record);
  void MarkLost(const PlannedRun& run);
  // The record that the worker had written for a job before it died.
  std::optional<RunRecord> FindWrittenRecord(const JobResult& result) const;
  RunRecord RecordOfWorkerFailure(const JobResult& result) const;
  RunRecord NewRecord(const PlannedRun& run) const;
  void HandleWorkerFailure(const JobResult& result, const OnRecord& on_record);
  void Fail(const absl::Status& status);

  const CampaignOptions options_;
  const SeedPlan& plan_;
  const ResultsDir* const results_;
  const RunAndJudgeFn run_and_judge_;
  std::function<void(std::uint64_t)> on_probes_done_;
  std::uint64_t last_done_probe_seed_ = 0;    // the seed of the last one
  std::uint64_t last_needed_probe_seed_ = 0;  // by the next run
  std::int64_t began_ns_ = 0;
  std::int64_t own_cpu_ns_ = 0;
  std::uint64_t next_job_ = 0;
  std::uint64_t resumed_runs_ = 0;
  std::uint64_t corrupt_lines_ = 0;
  // Runs loaded by Resume or LoadNewRecords.
  std::set<PlannedRun> completed_;
  bool force_ = false;  // argument of Resume
  // Index of each scenario.
  std::map<std::string, std::size_t> scenario_indexes_;
  // Bytes read of each file.
  std::map<std::string, std::uint64_t> read_offsets_;
  // Jobs to repeat, because their worker was killed.
  std::deque<std::uint64_t> jobs_to_retry_;
  std::map<std::uint64_t, int> kills_by_job_;  // by job
  std::vector<PlannedRun> lost_runs_;
  // The writer of this process, which is a worker or the collector.
  std::unique_ptr<RecordWriter> writer_;
  int worker_ = -1;  // the number of this worker; -1 in the collector
  absl::Status failure_;
  Tally tally_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_CAMPAIGN_H_
