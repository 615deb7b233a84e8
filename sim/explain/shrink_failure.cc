#include "sim/explain/shrink_failure.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/render/story.h"
#include "sim/explain/report/print_run.h"
#include "sim/explain/report/program.h"
#include "sim/explain/verdict_messages.h"
#include "sim/triage/capsule.h"
#include "sim/triage/files.h"
#include "sim/triage/signature.h"
#include "sim/verdict/judge.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kNoLimit = std::uint64_t{1} << 62;

// Runs one job in a worker, so that a crash of the engine does not end this
// process. The result has no output if `tick` returned false. If another
// program kills the worker, the job runs once more.
JobResult RunInWorker(const Scenario& scenario,
                      const std::function<std::string()>& job,
                      const WorkerPool::TickCallback& tick) {
  WorkerPool pool({.workers = 1, .job_timeout_ns = scenario.run.limits.wall},
                  [&](std::uint64_t) { return job(); });
  JobResult result;
  int given = 0;
  pool.Run(
      [&]() -> std::optional<std::uint64_t> {
        if (given >= (KilledFromOutside(result) ? 2 : 1)) return {};
        return given++;
      },
      [&](const JobResult& answer) { result = answer; }, tick);
  return result;
}

// Returns the error of the run; empty if it could start.
std::string RunForErrors(const Scenario& scenario) {
  RunOptions options;
  options.seed = *scenario.seed;
  return std::string(Run(scenario, options).status().message());
}

ShrinkError NothingToShrink(const FinishedRun& run) {
  const std::string seed = absl::StrCat("there is nothing to shrink: seed ",
                                        SeedText(run.result.seed));
  if (run.verdict.undecided())
    return {
        kInconclusive,
        absl::StrCat(seed, " is inconclusive: ", WhyUndecided(run.judged()))};
  if (run.verdict.passed())
    return {kUsage, seed + " passes",
            absl::StrCat("find a seed that fails with `", ProgramName(),
                         " sweep`")};
  return {kUsage, seed + " lacks something that the scenario expects",
          "a violation can be shrunk, not its absence"};
}

}  // namespace

FailureShrinker::FailureShrinker(Scenario scenario, std::string subject,
                                 RerunOptions options)
    : scenario_(std::move(scenario)),
      scenario_path_(std::move(subject)),
      options_(std::move(options)) {}

void FailureShrinker::RemoveRerunBudget() {
  trial_runner_->SetBudget({.min_runs = kNoLimit});
}

std::optional<ShrinkError> FailureShrinker::FindFailure() {
  const JobResult answer = RunInWorker(
      scenario_, [this] { return RunForErrors(scenario_); },
      [this] { return Tick(); });
  if (!Tick()) return ShrinkError{kInterrupted, "interrupted"};
  if (KilledFromOutside(answer))
    return ShrinkError{
        kToolFailed, "the worker was killed externally twice (out of memory?)"};
  const bool died = answer.outcome != JobOutcome::kCompleted;
  if (!died && !answer.output.empty())
    return ShrinkError{kUsage, answer.output, "change the scenario's design"};
  if (died && answer.outcome != JobOutcome::kCrashed) {
    return ShrinkError{
        kUsage,
        absl::StrCat(SignatureOf(answer).rule,
                     " cannot be shrunk: ", WorkerFailureText(answer)),
        "set run.limits.events below the hang, then replay with --gdb"};
  }
  Scenario survived = scenario_;
  if (died) survived.run.limits.events = CountEventsBeforeCrash();
  const absl::StatusOr<FinishedRun> run = RunOnce(survived, *survived.seed);
  if (!run.ok())
    return ShrinkError{kUsage, std::string(run.status().message())};
  // A loss that the scenario does not mention is no failure.
  const bool is_listed =
      !run->verdict.violations.empty() && !run->verdict.undecided();
  if (!died && !(is_listed && HasTargetFailure(run->verdict)))
    return NothingToShrink(*run);
  TargetFailure target = died ? TargetFailure{SignatureOf(answer)}
                              : TargetFailureOf(run->judged());
  if (died) summary_ = WorkerFailureText(answer);
  const std::optional<CapsuleSpec>& capsule = scenario_.capsule;
  if (!died) target.signature = SignatureToSave(run->judged());
  shrunk_from_ = capsule && capsule->shrunk_from
                     ? *capsule->shrunk_from
                     : MakeShrunkFrom(run->result, false);
  start_candidates_ = ShrinkCandidatesOf(scenario_, run->result, target);
  trial_runner_ =
      std::make_unique<TrialRunner>(scenario_, std::move(target), options_);
  RemoveRerunBudget();
  return std::nullopt;
}

std::uint64_t FailureShrinker::CountEventsBeforeCrash() const {
  const auto dies = [this](std::uint64_t events) {
    Scenario limited = scenario_;
    limited.run.limits.events = events;
    return RunInWorker(
               limited, [&] { return RunForErrors(limited); },
               [] { return true; })
               .outcome != JobOutcome::kCompleted;
  };
  std::uint64_t survived = 1;
  std::uint64_t deadly = 1024;
  while (!dies(deadly) && deadly < scenario_.run.limits.events) {
    survived = deadly;
    deadly *= 2;
  }
  while (deadly - survived > 1 && Tick()) {
    const std::uint64_t middle = survived + (deadly - survived) / 2;
    (dies(middle) ? deadly : survived) = middle;
  }
  return survived;
}

std::optional<ShrinkError> FailureShrinker::Shrink(
    Shrinker::Listener listener) {
  shrinker_ = std::make_unique<Shrinker>(
      trial_runner_.get(), ShrinkOptionsFor(trial_runner_->target()),
      std::move(listener));
  shrunk_ = shrinker_->RunFirstFailing(start_candidates_);
  if (shrunk_.reproduced) return std::nullopt;
  if (trial_runner_->stopped())
    return ShrinkError{kInconclusive,
                       "the time ran out before the failure was seen again",
                       "increase --for"};
  return ShrinkError{
      kUsage, "the failure could not be reproduced",
      absl::StrCat("run `", ProgramName(),
                   " replay --twice` to check that the run is deterministic")};
}

ShrinkReport FailureShrinker::story() const {
  return {shrunk_,         tolerance_,     trial_runner_->target(),
          trial_,          summary_,       scenario_path_,
          *scenario_.seed, what_happened_, other_violations_};
}

Verdict FailureShrinker::FindOtherViolations() {
  const auto judge = [this] {
    return Judge(RegressionScenario(story()), run_->result);
  };
  other_violations_.clear();
  for (const Violation& violation : judge().violations) {
    const bool known = violation.id == signature().rule ||
                       absl::c_linear_search(other_violations_, violation.id);
    if (!violation.waived && !known) other_violations_.push_back(violation.id);
  }
  return judge();
}

std::vector<Slice> FailureShrinker::AnalyzeShrunkRun(bool probe) {
  RemoveRerunBudget();
  if (probe) tolerance_ = ProbeTolerance(shrunk_.scenario, trial_runner_.get());
  if (signature().rule == kEngineCrash) {
    what_happened_ =
        absl::StrCat("The engine stops with an error:\n  ", summary_, "\n");
    return {};
  }
  absl::StatusOr<FinishedRun> run =
      RunOnce(shrunk_.scenario, *shrunk_.scenario.seed);
  if (!run.ok()) return {};
  run_ = *std::move(run);
  MakePrincipal(signature(), &run_->verdict);
  trial_ = TrialOf(run_->judged(), trial_runner_->target());
  digest_ = reports::DigestText(run_->result.digest);
  summary_ = BriefReportOf({run_->scenario, run_->result, run_->verdict,
                            scenario_path_, ""})
                 .headline;
  const Violation* const violation = run_->verdict.principal_violation();
  if (violation != nullptr && violation->anomaly() != nullptr) {
    what_happened_ =
        reports::StoryText(run_->result.history, *violation->anomaly(),
                           {.color = false, .ascii = true, .width = 96});
  }
  ExpectSpec& expect = shrunk_.scenario.expect;
  if (FindOtherViolations().undecided()) {
    // Too few operations are left to test these expectations.
    expect.consistency.reset();
    expect.lost_acks.reset();
    expect.sessions = {};
    expect.isolation.reset();
    expect.staleness.reset();
    FindOtherViolations();
  }
  std::vector<Slice> dropped = NonDefaultExpectKeys(scenario_.expect);
  for (const Slice key : NonDefaultExpectKeys(expect)) std::erase(dropped, key);
  return dropped;
}

std::optional<ShrinkError> FailureShrinker::VerifyRegressionFile(
    const std::string& path) {
  const auto refuse = [](ExitCode code, const std::string& why) {
    return ShrinkError{code, "the saved file " + why,
                       "keep the original scenario and its seed; if the time "
                       "ran out, increase --for"};
  };
  const auto [saved, diagnostics] = LoadScenarioFile(path, {});
  if (!saved)
    return refuse(kInconclusive, "cannot be loaded: " + diagnostics[0].message);
  const std::string& rule = signature().rule;
  if (rule == kEngineCrash) {
    const JobResult job = RunInWorker(
        *saved, [&file = *saved] { return RunForErrors(file); },
        [] { return true; });
    if (job.outcome != JobOutcome::kCompleted &&
        SignatureOf(job) == signature())
      return std::nullopt;
    return refuse(kNotDeterministic, "does not show the crash");
  }
  const absl::StatusOr<FinishedRun> run =
      RunOnce(*saved, saved->seed.value_or(0));
  if (!run.ok() || reports::DigestText(run->result.digest) != digest_)
    return refuse(kNotDeterministic, "does not reproduce the shrunk run");
  const Verdict& verdict = run->verdict;
  if (verdict.undecided())
    return refuse(kInconclusive,
                  "is inconclusive: " + WhyUndecided(run->judged()));
  const auto fails = [&](const Violation& violation) {
    return violation.id == rule && !violation.waived;
  };
  if (verdict.expected == rule ? verdict.passed()
                               : absl::c_any_of(verdict.violations, fails))
    return std::nullopt;
  return refuse(kInconclusive, "does not show " + rule);
}

absl::Status FailureShrinker::UpdateFinding(FindingLocation place) {
  const std::optional<CapsuleSpec>& capsule = scenario_.capsule;
  if (!run_ || run_->verdict.failing_violation() == nullptr || !capsule ||
      capsule->signature != signature())
    return absl::OkStatus();
  place.origin = *capsule;
  shrunk_from_.complete = shrunk_.complete;
  return ReplaceFinding(*run_, shrunk_from_, place, trial_runner_.get())
      .status();
}

}  // namespace wringer::sim
