#include "sim/campaign/score/score.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/campaign/score/score_text.h"
#include "sim/campaign/sweep/host.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

// Decodes the worker's result. A worker that died, for example on a failed
// assertion in the engine, counts as a failed run.
RunRecord RecordOf(const JobResult& result) {
  if (result.outcome == JobOutcome::kCompleted) {
    auto record = DecodeRecord(result.output);
    if (record.ok()) return std::move(*record);
  }
  RunRecord record;
  record.verdict = RunVerdict::kFailed;
  record.signature = SignatureOf(result);
  return record;
}

}  // namespace

Score::Score(const ScoreOptions* options, std::vector<Mutant> mutants)
    : options_(*options), board_(std::move(mutants), options->feature) {
  std::set<std::string> models;
  for (const Mutant mutant : board_.mutants()) models.insert(ModelOf(mutant));
  for (const std::string& model : models)
    jobs_.push_back({model, std::nullopt});
  for (std::size_t m = 0; m < board_.mutants().size(); ++m)
    jobs_.push_back({ModelOf(board_.mutants()[m]), m});
}

void Score::Run(const std::function<bool()>& tick) {
  began_ns_ = HostNanos();
  WorkerPoolOptions pool_options;
  pool_options.workers = options_.workers > 0 ? options_.workers : Cores();
  pool_options.job_timeout_ns = 60 * kSecond;
  WorkerPool pool(pool_options,
                  [this](std::uint64_t job) { return RunJob(job); });
  do {
    pool.Run([this] { return NextJob(); },
             [this](const JobResult& result) { OnJobDone(result); }, tick);
    stopped_ = !tick();
  } while (!jobs_to_retry_.empty() && !stopped_);
}

Score::Job Score::JobOf(std::uint64_t number) const {
  Job job = jobs_[number % jobs_.size()];
  job.seed = options_.first_seed + number / jobs_.size();
  return job;
}

std::optional<std::uint64_t> Score::NextJob() {
  if (!jobs_to_retry_.empty())
    return jobs_to_retry_.extract(jobs_to_retry_.begin()).value();
  for (; !AllJobsAssigned(); ++next_job_) {
    const Job job = JobOf(next_job_);
    if (job.mutant && board_.Detected(*job.mutant)) continue;
    if (options_.time_budget_ns &&
        HostNanos() - began_ns_ >= *options_.time_budget_ns)
      break;
    return next_job_++;
  }
  return std::nullopt;
}

std::string Score::RunJob(std::uint64_t number) {
  const Job job = JobOf(number);
  SwarmFlags flags;
  flags.enabled = true;
  flags.feature = options_.feature;
  const std::vector<std::string> settings =
      WithModel(options_.settings, job.model);
  ParseResult drawn = LoadSwarm("", settings);
  if (drawn.ok()) drawn = ScenarioOfSeed(flags, *drawn.scenario, job.seed);
  if (!drawn.ok())
    return EncodeRecord(RecordOfStartFailure(drawn.diagnostics[0].message));
  Scenario& scenario = *drawn.scenario;
  scenario.mutants.clear();
  if (job.mutant) scenario.mutants = {board_.mutants()[*job.mutant]};
  const std::string replay =
      RunCommandLine("run", flags, "", job.seed, settings);
  return EncodeRecord(RunAndJudge(
      {scenario, job.seed, replay, /*marks_over_all=*/true, &stacks_}));
}

void Score::OnJobDone(const JobResult& result) {
  const Job job = JobOf(result.job);
  if (KilledFromOutside(result)) {
    if (killed_jobs_.insert(result.job).second) {
      jobs_to_retry_.insert(result.job);
    } else {
      lost_seeds_.push_back(job.seed);
    }
    return;
  }
  ++runs_;
  last_seed_ = job.seed;
  if (job.mutant) {
    board_.AddMutantRun(*job.mutant, job.seed, RecordOf(result));
  } else {
    board_.AddCleanRun(job.model, job.seed, RecordOf(result));
  }
}

ScoreVerdict Score::Conclude() const {
  bool all = true;
  for (std::size_t i = 0; i < board_.mutants().size(); ++i) {
    all &= board_.Detected(i);
  }
  if (stopped_) {
    return {kInterrupted, "INTERRUPTED", "the results are incomplete"};
  }
  // False alarms fail the score, because a check that also fails without a
  // mutant would seem to detect every mutant.
  const bool calm = board_.FalseAlarms().empty();
  if (calm && !lost_seeds_.empty()) {
    return {kToolFailed, "FAIL",
            "a run's worker was killed twice (out of memory?)"};
  }
  const bool tested = board_.clean_inconclusive() < board_.clean_runs();
  if (calm && !tested && (all || complete())) {
    return {kInconclusive, "INCONCLUSIVE",
            "no run without a mutant tested anything"};
  }
  if (calm && all) return {};
  if (calm && !complete()) {
    return {kInconclusive, "INCONCLUSIVE",
            "the time ran out; the results are incomplete"};
  }
  std::string why = all ? "" : "some mutants were not detected";
  if (!calm) {
    absl::StrAppend(&why, all ? "" : "; ", "false alarms without a mutant");
  }
  return {kSelfTestFailed, "FAIL", std::move(why)};
}

}  // namespace wringer::sim
