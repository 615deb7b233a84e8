// wringer score: runs every mutant under the swarm. The swarm knows nothing of
// the mutant except its replication model.

#include <unistd.h>

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/suggest.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/campaign/score/score_board.h"
#include "sim/campaign/score/score_text.h"
#include "sim/campaign/sweep/host.h"
#include "sim/cli/commands.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/triage/signature.h"
#include "sim/triage/worker_pool.h"

namespace wringer::cli {
namespace {

constexpr std::int64_t kRunRealNs = 60'000'000'000;

std::optional<std::vector<Mutant>> Asked(const std::vector<std::string>& names,
                                         bool all_if_empty) {
  std::vector<Mutant> mutants;
  for (const std::string& name : names) {
    const std::optional<Mutant> mutant = FindMutant(name);
    if (!mutant) {
      std::vector<Slice> known;
      for (std::size_t i = 0; i < kAllMutants; ++i) {
        known.push_back(Info(Mutant(i)).name);
      }
      PrintError(absl::StrCat("unknown mutant \"", name, "\""),
                 DidYouMean(name, known, "`wringer mutants` lists them"));
      return std::nullopt;
    }
    mutants.push_back(*mutant);
  }
  if (names.empty() && all_if_empty) {
    for (std::size_t i = 0; i < kAllMutants; ++i) {
      mutants.push_back(Mutant(i));
    }
  }
  return mutants;
}

// One run of `wringer score`. Without a mutant it is a clean run.
struct Job {
  std::string model;
  std::optional<std::size_t> mutant;  // index in ScoreBoard::mutants()
  std::uint64_t seed = 0;
};

class Score {
 public:
  Score(const CommonOptions& common, const ScoreOptions& options,
        std::vector<Mutant> mutants)
      : common_(common),
        options_(options),
        board_(std::move(mutants), options.feature),
        status_(common, StatusLine::kEveryHalfMinute) {
    PlanJobs();
  }

  const sim::ScoreBoard& board() const { return board_; }
  // True if every mutant was detected or had its maximum number of runs.
  bool complete() const { return AllGiven() && interrupted == 0 && !lost_; }
  // True if the worker of a run was killed from outside twice.
  bool lost() const { return lost_; }

  void Run() {
    // Install the handlers before the workers start, so that Ctrl-C does not
    // kill the workers.
    CatchInterrupts();
    sim::WorkerPoolOptions pool_options;
    pool_options.workers =
        options_.workers > 0 ? options_.workers : sim::Cores();
    pool_options.job_real_ns = kRunRealNs;
    sim::WorkerPool pool(pool_options,
                         [this](std::uint64_t job) { return Work(job); });
    do {
      pool.Run([this] { return Next(); },
               [this](const sim::JobResult& result) { Done(result); },
               [this] {
                 ShowProgress();
                 return interrupted == 0;
               });
    } while (!again_.empty() && interrupted == 0);
    status_.Clear();
  }

 private:
  // Every seed has the same jobs: first the clean runs of all models, then the
  // runs of all mutants.
  void PlanJobs() {
    std::set<std::string> models;
    for (const Mutant mutant : board_.mutants())
      models.insert(sim::ModelOf(mutant));
    for (const std::string& model : models) {
      jobs_.push_back({model, std::nullopt});
    }
    for (std::size_t m = 0; m < board_.mutants().size(); ++m) {
      jobs_.push_back({sim::ModelOf(board_.mutants()[m]), m});
    }
  }

  Job JobOf(std::uint64_t number) const {
    Job job = jobs_[number % jobs_.size()];
    job.seed = options_.first_seed + number / jobs_.size();
    return job;
  }
  bool AllGiven() const { return next_ / jobs_.size() >= options_.runs; }

  bool TimeIsUp() const {
    return options_.real_ns && status_.elapsed_ns() >= *options_.real_ns;
  }

  // Skips mutants that were detected already.
  std::optional<std::uint64_t> Next() {
    if (!again_.empty()) return again_.extract(again_.begin()).value();
    for (; !AllGiven(); ++next_) {
      const Job job = JobOf(next_);
      if (job.mutant && board_.Detected(*job.mutant)) continue;
      if (TimeIsUp()) break;
      return next_++;
    }
    return std::nullopt;
  }

  std::string Work(std::uint64_t number) {
    const Job job = JobOf(number);
    sim::SwarmFlags flags;
    flags.on = true;
    flags.feature = options_.feature;
    const std::vector<std::string> settings =
        sim::WithModel(options_.settings, job.model);
    sim::ParseResult drawn = sim::LoadSwarm("", settings);
    if (drawn.ok())
      drawn = sim::ScenarioOfSeed(flags, *drawn.scenario, job.seed);
    if (!drawn.ok())
      return sim::EncodeRecord(
          sim::RecordOfNoRun(drawn.diagnostics[0].message));
    sim::Scenario& scenario = *drawn.scenario;
    scenario.mutants.clear();
    if (job.mutant) scenario.mutants = {board_.mutants()[*job.mutant]};
    const std::string replay = RunLine("run", flags, "", job.seed, settings);
    return sim::EncodeRecord(sim::RunAndJudge(
        {scenario, job.seed, replay, /*marks_over_all=*/true, &stacks_}));
  }

  void Done(const sim::JobResult& result) {
    const Job job = JobOf(result.job);
    if (sim::KilledFromOutside(result)) {
      if (killed_.insert(result.job).second) {
        again_.insert(result.job);
        return;
      }
      lost_ = true;
      status_.Clear();
      Err(absl::StrCat(
          "warning: a worker was killed externally, so its run of seed ",
          sim::SeedText(job.seed), " does not count\n"));
      return;
    }
    sim::RunRecord record = RecordOf(result);
    ++runs_;
    last_seed_ = job.seed;
    if (!job.mutant) {
      board_.AddClean(job.model, job.seed, std::move(record));
    } else {
      board_.Add(*job.mutant, job.seed, std::move(record));
    }
    ShowDetected();
  }

  // Checks all mutants, because a detection needs both the run with the mutant
  // and the clean run, and either may end first.
  void ShowDetected() {
    shown_.resize(board_.mutants().size());
    for (std::size_t mutant = 0; mutant < shown_.size(); ++mutant) {
      if (shown_[mutant] || !board_.Detected(mutant)) continue;
      shown_[mutant] = true;
      if (common_.quiet) continue;
      const sim::MutantScore score = board_.Of(mutant);
      const reports::Style style = StyleFor(common_, STDERR_FILENO);
      status_.Clear();
      Err(absl::StrCat(
          "  ", style.Paint(reports::Color::kGood, style.Sign("\u2713", "+")),
          " ", Info(score.mutant).name, "   ", score.check, " after ",
          Counted(score.runs, "run"), "\n"));
    }
  }

  void ShowProgress() {
    if (!status_.Due()) return;
    status_.Show(absl::StrCat("  ", ClockText(status_.elapsed_ns()), "   ",
                              sim::CountText(runs_), " runs   ",
                              absl::c_count(shown_, true), " of ",
                              board_.mutants().size(), " detected   at seed ",
                              sim::SeedText(last_seed_)));
  }

  // Decodes the worker's result. A worker that died, for example on a failed
  // assertion in the engine, counts as a failed run.
  static sim::RunRecord RecordOf(const sim::JobResult& result) {
    if (result.fate == sim::JobFate::kAnswered) {
      auto record = sim::DecodeRecord(result.output);
      if (record.ok()) return std::move(*record);
    }
    sim::RunRecord record;
    record.verdict = sim::RunVerdict::kFailed;
    record.signature = sim::SignatureOf(result);
    return record;
  }

  const CommonOptions& common_;
  const ScoreOptions& options_;
  sim::ScoreBoard board_;
  fiber::StackReserve stacks_;  // used in workers
  std::vector<Job> jobs_;       // of one seed
  std::uint64_t next_ = 0;
  std::set<std::uint64_t> killed_;  // jobs whose worker another program killed
  std::set<std::uint64_t> again_;   // those of them that wait for a second try
  bool lost_ = false;
  StatusLine status_;
  std::uint64_t runs_ = 0;
  std::uint64_t last_seed_ = 0;
  std::vector<bool> shown_;  // by mutant
};

struct ScoreVerdict {
  sim::ExitCode code = sim::kHeld;
  const char* word = "PASS";
  std::string why;
};

ScoreVerdict VerdictOf(const Score& score, const std::vector<Mutant>& waived) {
  const sim::ScoreBoard& board = score.board();
  bool all = true;
  for (std::size_t i = 0; i < board.mutants().size(); ++i) {
    const bool required = !absl::c_linear_search(waived, board.mutants()[i]);
    all &= !required || board.Detected(i);
  }
  if (interrupted != 0) {
    return {sim::kInterrupted, "INTERRUPTED", "the results are incomplete"};
  }
  // False alarms fail the score, because a check that also fails without a
  // mutant would seem to detect every mutant.
  const bool calm = board.FalseAlarms().empty();
  if (calm && score.lost()) {
    return {sim::kToolFailed, "FAIL",
            "a run's worker was killed twice (out of memory?)"};
  }
  if (calm && all && board.clean_inconclusive() == board.clean_runs()) {
    return {sim::kInconclusive, "INCONCLUSIVE",
            "no run without a mutant tested anything"};
  }
  if (calm && all) return {};
  if (calm && !score.complete()) {
    return {sim::kInconclusive, "INCONCLUSIVE",
            "the time ran out; the results are incomplete"};
  }
  std::string why = all ? "" : "required mutants were not detected";
  if (!calm) {
    absl::StrAppend(&why, all ? "" : "; ", "false alarms without a mutant");
  }
  return {sim::kSelfTestFailed, "FAIL", std::move(why)};
}

}  // namespace

int ScoreMutants(const CommonOptions& common, const ScoreOptions& options) {
  if (options.runs == 0) return PrintError("--runs must be at least 1");
  auto mutants = Asked(options.mutants, /*all_if_empty=*/true);
  const auto waived = Asked(options.may_miss, /*all_if_empty=*/false);
  if (!mutants || !waived) return sim::kUsage;
  if (!LoadSwarmBase(common, "", options.settings)) return sim::kUsage;
  if (!common.json) {
    Out(absl::StrCat(sim::BuildLine(), "   ",
                     Counted(mutants->size(), "mutant"), ", up to ",
                     Counted(options.runs, "run"), " each, seeds from ",
                     sim::SeedText(options.first_seed), "\n"));
  }
  Score score(common, options, std::move(*mutants));
  score.Run();
  const sim::ScoreBoard& board = score.board();
  const ScoreVerdict verdict = VerdictOf(score, *waived);
  if (common.json) {
    Out(sim::ScoreJson(board, verdict.code == sim::kHeld, score.complete()) +
        "\n");
  } else {
    const reports::Style style = StyleFor(common, 1);
    Out(absl::StrCat(
        sim::ScoreText(board, options.settings, style),
        style.Paint(verdict.code == sim::kHeld ? reports::Color::kGood
                                               : reports::Color::kBad,
                    verdict.word),
        verdict.why.empty() ? "" : "   ", verdict.why, "\n"));
  }
  return verdict.code;
}

}  // namespace wringer::cli
