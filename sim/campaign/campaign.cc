#include "sim/campaign/campaign.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/status_macros.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

constexpr int kMaxKillsPerJob = 2;
// A scenario that cannot start would otherwise use up a time budget of hours.
// If even one run in five has a verdict, 32 runs lack one in 0.1 % of
// campaigns.
constexpr std::uint64_t kMaxRunsWithoutVerdict = 32;
// EX_IOERR: a worker could not write its record.
constexpr int kWriteErrorExitCode = 74;

}  // namespace

Campaign::Campaign(const CampaignOptions& options, const SeedPlan* plan,
                   const ResultsDir* results, RunAndJudgeFn judge)
    : options_(options),
      plan_(*plan),
      results_(results),
      run_and_judge_(std::move(judge)) {}

RunRecord Campaign::NewRecord(const PlannedRun& run) const {
  const PlannedScenario& scenario = plan_.scenarios()[run.scenario];
  RunRecord record;
  record.scenario = scenario.path;
  record.identity = scenario.identity;
  record.seed = run.seed;
  record.build = options_.build;
  return record;
}

absl::StatusOr<bool> Campaign::IsNew(const RunRecord& record) {
  const auto place = scenario_indexes_.find(record.scenario);
  const bool same =
      place != scenario_indexes_.end() && record.build == options_.build &&
      plan_.scenarios()[place->second].identity == record.identity;
  if (!same && !force_) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the runs of ", record.scenario, " were recorded by build ",
        record.build, "; the build or the scenario has changed since"));
  }
  return place != scenario_indexes_.end() &&
         completed_.insert({place->second, record.seed}).second;
}

absl::Status Campaign::Resume(bool force, const OnRecord& on_record) {
  WR_CHECK(results_ != nullptr);
  force_ = force;
  for (std::size_t i = 0; i < plan_.scenarios().size(); ++i) {
    scenario_indexes_[plan_.scenarios()[i].path] = i;
  }
  WR_ASSIGN_OR_RETURN(corrupt_lines_, ReadAppendedRecords(on_record));
  resumed_runs_ = completed_.size();
  return absl::OkStatus();
}

absl::Status Campaign::LoadNewRecords(const OnRecord& on_record) {
  return ReadAppendedRecords(on_record).status();
}

absl::StatusOr<std::uint64_t> Campaign::ReadAppendedRecords(
    const OnRecord& on_record) {
  std::uint64_t torn = 0;
  const auto take = [&](const RunRecord& record) {
    if (!failure_.ok()) return;
    const absl::StatusOr<bool> is_new = IsNew(record);
    if (!is_new.ok()) return Fail(is_new.status());
    if (*is_new) AcceptRecord(record, on_record);
  };
  results_->Refresh();
  for (const std::string& path : results_->RecordFiles()) {
    std::uint64_t& read = read_offsets_[path];
    WR_ASSIGN_OR_RETURN(const LogScan scan, ReadRecords(path, take, read));
    read = scan.end_offset;
    torn += scan.corrupt_lines;
  }
  if (!failure_.ok()) return failure_;
  return torn;
}

void Campaign::FindLostRuns() {
  if (options_.time_budget_ns || (!options_.max_runs && !plan_.size())) return;
  FindLostRunsBefore(options_.max_runs.value_or(~std::uint64_t{0}), Part());
}

void Campaign::FindLostRunsOf(const Part& part) {
  std::uint64_t end = 0;
  std::size_t scenarios = 0;
  std::ifstream(results_->CompletionMarkerPath(part)) >> end >> scenarios;
  // With other scenarios, the same numbers mean other runs.
  if (scenarios == plan_.scenarios().size()) FindLostRunsBefore(end, part);
}

void Campaign::FindLostRunsBefore(std::uint64_t end, const Part& part) {
  std::set<PlannedRun> lost(lost_runs_.begin(), lost_runs_.end());
  for (std::uint64_t n = 0; n < end; ++n) {
    const std::optional<PlannedRun> run = plan_.At(n);
    if (!run) break;
    if (part.ContainsRun(plan_.scenarios()[run->scenario].path, run->seed) &&
        !completed_.contains(*run)) {
      lost.insert(*run);
    }
  }
  lost_runs_.assign(lost.begin(), lost.end());
}

absl::Status Campaign::MarkPartComplete() const {
  WR_CHECK(results_ != nullptr && options_.part);
  // Write the end file under a temporary name and rename it, so that it exists
  // only when it is complete, on any file system.
  const std::string fresh = results_->RecordPath(-1) + ".new";
  std::error_code error;
  if (!(std::ofstream(fresh)
        << next_job_ << ' ' << plan_.scenarios().size() << '\n'
        << std::flush)) {
    return absl::UnavailableError(absl::StrCat("cannot write ", fresh));
  }
  std::filesystem::rename(fresh, results_->CompletionMarkerPath(*options_.part),
                          error);
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot record the end of the part: ", error.message()));
}

absl::Status Campaign::Run(const OnRecord& on_record,
                           const WorkerPool::TickCallback& tick) {
  began_ns_ = HostNanos();
  RunRound(on_record, tick);
  while (last_needed_probe_seed_ > last_done_probe_seed_ && HasTimeLeft() &&
         tick()) {
    last_done_probe_seed_ = last_needed_probe_seed_;
    if (on_probes_done_) on_probes_done_(last_done_probe_seed_);
    RunRound(on_record, tick);
  }
  return failure_;
}

void Campaign::RunRound(const OnRecord& on_record,
                        const WorkerPool::TickCallback& tick) {
  WorkerPool pool(
      options_.pool, [this](std::uint64_t job) { return RunJob(job); },
      [this](int worker) { InitWorker(worker); });
  do {
    pool.Run([this] { return NextJob(); },
             [this, &on_record](const JobResult& result) {
               OnJobDone(result, on_record);
             },
             [this, &tick] { return tick() && failure_.ok(); });
  } while (Unfinished() && tick());
}

bool Campaign::HasTimeLeft() const {
  if (!failure_.ok() || (options_.fail_fast && tally_.failed > 0)) return false;
  if (!options_.time_budget_ns || next_job_ < options_.min_runs) return true;
  const bool is_futile = tally_.inconclusive == tally_.runs &&
                         tally_.runs - resumed_runs_ >= kMaxRunsWithoutVerdict;
  return !is_futile && HostNanos() - began_ns_ < *options_.time_budget_ns;
}

// True if runs were put back into the queue for a retry.
bool Campaign::Unfinished() const {
  return failure_.ok() && !jobs_to_retry_.empty();
}

std::optional<std::uint64_t> Campaign::NextJob() {
  if (!jobs_to_retry_.empty() && failure_.ok()) {
    const std::uint64_t job = jobs_to_retry_.front();
    jobs_to_retry_.pop_front();
    return job;
  }
  while (HasTimeLeft()) {
    if (options_.max_runs && next_job_ >= *options_.max_runs)
      return std::nullopt;
    const std::optional<PlannedRun> run = plan_.At(next_job_);
    if (!run) return std::nullopt;
    const std::string& path = plan_.scenarios()[run->scenario].path;
    if ((options_.part && !options_.part->ContainsRun(path, run->seed)) ||
        completed_.contains(*run)) {
      ++next_job_;
      continue;
    }
    last_needed_probe_seed_ = plan_.LastProbeFor(*run);
    if (last_needed_probe_seed_ > last_done_probe_seed_) return std::nullopt;
    return next_job_++;
  }
  return std::nullopt;
}

void Campaign::InitWorker(int worker) {
  worker_ = worker;
  writer_.reset();
  if (results_ == nullptr) return;
  auto writer = RecordWriter::Open(results_->RecordPath(worker));
  if (!writer.ok()) ::_exit(kWriteErrorExitCode);
  writer_ = std::make_unique<RecordWriter>(std::move(*writer));
}

std::string Campaign::RunJob(std::uint64_t job) {
  const PlannedRun run = *plan_.At(job);
  const std::int64_t real = HostNanos();
  const std::int64_t cpu = CpuNanosWithChildren();
  RunRecord record = run_and_judge_(plan_.scenarios()[run.scenario], run.seed);
  const RunRecord blank = NewRecord(run);
  record.scenario = blank.scenario;
  record.identity = blank.identity;
  record.seed = blank.seed;
  record.build = blank.build;
  record.real_ns = HostNanos() - real;
  record.cpu_ns = CpuNanosWithChildren() - cpu;
  record.worker = worker_;
  // Write the record before answering, so that every reported run is on disk.
  if (writer_ != nullptr && !writer_->Append(record).ok())
    ::_exit(kWriteErrorExitCode);
  return EncodeRecord(record);
}

void Campaign::Fail(const absl::Status& status) {
  if (failure_.ok()) failure_ = status;
}

void Campaign::AcceptRecord(const RunRecord& record,
                            const OnRecord& on_record) {
  const bool new_bucket = tally_.Add(record);
  if (on_record) on_record(record, new_bucket);
}

void Campaign::MarkLost(const PlannedRun& run) { lost_runs_.push_back(run); }

std::optional<RunRecord> Campaign::FindWrittenRecord(
    const JobResult& result) const {
  std::optional<RunRecord> found;
  if (results_ == nullptr) return found;
  const PlannedRun run = *plan_.At(result.job);
  const std::string& path = plan_.scenarios()[run.scenario].path;
  const auto scan = ReadRecords(
      results_->RecordPath(result.worker), [&](const RunRecord& record) {
        if (record.seed == run.seed && record.scenario == path) found = record;
      });
  return scan.ok() ? found : std::nullopt;
}

RunRecord Campaign::RecordOfWorkerFailure(const JobResult& result) const {
  const PlannedRun run = *plan_.At(result.job);
  RunRecord record = NewRecord(run);
  record.real_ns = result.real_ns;
  record.cpu_ns = result.cpu_ns;
  ClassifyFailure(SignatureOf(result), plan_.scenarios()[run.scenario].known,
                  &record);
  record.summary =
      result.outcome != JobOutcome::kOutOfMemory
          ? WorkerFailureText(result)
          : absl::StrCat("exceeded the memory limit of ",
                         options_.pool.max_worker_bytes >> 20, " MiB");
  if (const NodeMemory& largest = result.largest_node; !largest.node.empty()) {
    absl::StrAppend(&record.summary, "; ", largest.node, " used ",
                    largest.bytes >> 20, " MiB");
  }
  return record;
}

void Campaign::HandleWorkerFailure(const JobResult& result,
                                   const OnRecord& on_record) {
  if (const auto written = FindWrittenRecord(result)) {
    // The run was complete; only the answer got lost.
    return AcceptRecord(*written, on_record);
  }
  if (KilledFromOutside(result)) {
    if (++kills_by_job_[result.job] < kMaxKillsPerJob) {
      jobs_to_retry_.push_back(result.job);
    } else {
      MarkLost(*plan_.At(result.job));
    }
    return;
  }
  if (result.exit_code == kWriteErrorExitCode) {
    return Fail(absl::UnavailableError("a worker could not write its records"));
  }
  const RunRecord record = RecordOfWorkerFailure(result);
  own_cpu_ns_ += record.cpu_ns;
  if (results_ != nullptr) {
    if (writer_ == nullptr) {
      auto writer = RecordWriter::Open(results_->RecordPath(-1));
      if (!writer.ok()) return Fail(writer.status());
      writer_ = std::make_unique<RecordWriter>(std::move(*writer));
    }
    Fail(writer_->Append(record));
  }
  AcceptRecord(record, on_record);
}

void Campaign::OnJobDone(const JobResult& result, const OnRecord& on_record) {
  if (result.outcome != JobOutcome::kCompleted)
    return HandleWorkerFailure(result, on_record);
  const absl::StatusOr<RunRecord> record = DecodeRecord(result.output);
  WR_CHECK(record.ok());
  own_cpu_ns_ += record->cpu_ns;
  AcceptRecord(*record, on_record);
}

}  // namespace wringer::sim
