// wringer shrink: finds the smallest scenario that still fails in the same
// way.

#include <algorithm>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/json_writer.h"
#include "reports/render/story.h"
#include "sim/triage/materialise.h"
#include "sim/triage/reruns.h"
#include "sim/triage/shrink/ranges.h"
#include "sim/triage/shrink/shrinker.h"
#include "sim/campaign/sweep/host.h"
#include "sim/triage/worker_pool.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/explain/shrink_text.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/explain/failure.h"
#include "sim/explain/report/print_run.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/harness/run.h"
#include "sim/harness/system/runs_on_host.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/judge.h"

namespace wringer::cli {
namespace {

constexpr std::int64_t kDefaultBudget = 300'000'000'000;
// Additional time for the final check and for testing which values matter.
constexpr std::int64_t kClosingBudget = 30'000'000'000;

sim::RunOptions OptionsOf(const sim::Scenario& scenario) {
  sim::RunOptions options;
  options.seed = scenario.seed.value_or(0);
  return options;
}

// Runs one job in a worker, so that a crash of the engine does not end this
// process. The result has no output if `tick` returned false. If another
// program kills the worker, the job runs once more.
sim::JobResult RunInWorker(const sim::Scenario& scenario,
                           const std::function<std::string()>& job,
                           const sim::WorkerPool::Tick& tick) {
  sim::WorkerPool pool({.workers = 1, .job_real_ns = scenario.run.limits.wall},
                       [&](std::uint64_t) { return job(); });
  sim::JobResult result;
  int given = 0;
  pool.Run(
      [&]() -> std::optional<std::uint64_t> {
        if (given >= (sim::KilledFromOutside(result) ? 2 : 1)) return {};
        return given++;
      },
      [&](const sim::JobResult& answer) { result = answer; }, tick);
  return result;
}

class ShrinkSession {
 public:
  ShrinkSession(const CommonOptions& common, const ShrinkOptionsCli& options,
                const ChosenRun& run)
      : common_(common),
        options_(options),
        subject_(run.subject),
        scenario_(run.scenario),
        seed_(run.seed),
        status_(common) {
    scenario_.seed = seed_;
    if (scenario_.capsule) recorded_ = scenario_.capsule->violation;
    scenario_.capsule.reset();
  }

  int Run() {
    CatchInterrupts();
    if (const int code = FindFailure(); code != sim::kHeld) return code;
    if (!PrepareOutput()) return sim::kUsage;
    MakeProber();
    PrintTarget();
    sim::Shrinker shrinker(
        prober_.get(),
        {.liveness = failure_.liveness(),
         .faults_only = failure_.missed_limit()},
        [this](const sim::PassReport& report) { PrintPass(report); });
    shrinker_ = &shrinker;
    const sim::ShrinkResult shrunk = shrinker.RunFirst(starts_);
    shrinker_ = nullptr;
    status_.Clear();
    if (!shrunk.reproduced && interrupted != 0) return sim::kInterrupted;
    if (!shrunk.reproduced && prober_->stopped()) {
      PrintError("the time ran out before the failure was seen again",
                 absl::StrCat("a run takes ", sim::DurationText(first_real_ns_),
                              "; increase --for"));
      return sim::kInconclusive;
    }
    if (!shrunk.reproduced) {
      return PrintError(
          "the failure could not be reproduced",
          absl::StrCat("run `", sim::ProgramName(),
                       " verify` to check that the run is deterministic"));
    }
    if (shrunk.start > 0 && !failure_.missed_limit()) PrintDrawn();
    return Finish(shrunk);
  }

 private:
  int Workers() const {
    return options_.workers > 0 ? options_.workers : sim::Cores();
  }

  void MakeProber() {
    sim::ParallelProberOptions options;
    if (sim::HostSystemOf(scenario_) != nullptr)
      options.worker_bytes = sim::kWorkerBytesWithPrograms;
    options.workers = Workers();
    options.budget_real_ns = options_.real_ns.value_or(kDefaultBudget);
    // A candidate scenario that takes much longer than the original run counts
    // as not failing.
    options.run_real_ns =
        std::max<std::int64_t>(options.run_real_ns, 2 * first_real_ns_);
    prober_ = std::make_unique<sim::ParallelProber>(
        options,
        [this](const sim::Scenario& scenario) { return JudgeOne(scenario); },
        [this](const sim::JobResult& death) {
          const sim::Failure own = FailureOf(death);
          sim::ProbeResult sight;
          sight.same =
              own.id == failure_.id && own.fingerprint == failure_.fingerprint;
          return sight;
        },
        [this] { return Tick(); });
  }

  sim::ProbeResult JudgeOne(const sim::Scenario& scenario) const {
    const auto result = sim::Run(scenario, OptionsOf(scenario));
    if (!result.ok()) return {};
    // Reject a scenario without load: it would be inconclusive once the bug is
    // fixed.
    if (had_load_ && sim::CountLoad(*result).asked() == 0) return {};
    return ProbeResultOf(*result, Judge(scenario, *result), failure_);
  }

  // Runs the scenario once in a worker, because the engine may crash. Then sets
  // `failure_` and `starts_`. Returns kHeld if there is a failure to shrink.
  int FindFailure();
  // Returns the number of events before the engine crashes. Uses a binary
  // search, and runs each attempt in a worker.
  std::uint64_t EventsSurvived() const;

  bool Tick() {
    if (status_.Due()) {
      std::string size;
      if (shrinker_ != nullptr) {
        const sim::ShrinkSize s = sim::SizeOf(shrinker_->best());
        size = absl::StrCat(Counted(s.faults, "fault"), "   ",
                            Counted(s.operations, "operation"), "   ",
                            Counted(s.nodes, "node"), "   ");
      }
      const std::uint64_t runs = prober_ != nullptr ? prober_->runs() : 1;
      status_.Show(absl::StrCat("  ", size, Counted(runs, "run"), "   ",
                                sim::DurationText(status_.elapsed_ns())));
    }
    return interrupted == 0 || closing_;
  }

  void PrintTarget() const {
    if (!recorded_.empty() && recorded_ != failure_.id) {
      Err(absl::StrCat("warning: the capsule recorded ", recorded_,
                       ", but its run now shows ", failure_.id,
                       "; shrinking that failure instead\n"));
    }
    if (common_.json) return;
    Out(absl::StrCat(
        "  target       ", failure_.id, ", fingerprint ", failure_.fingerprint,
        "   budget ",
        sim::DurationText(options_.real_ns.value_or(kDefaultBudget)), ", ",
        Counted(Workers(), "worker"), "\n  start        ",
        SizeText(sim::SizeOf(starts_.front())), "\n"));
  }
  static std::string SizeText(const sim::ShrinkSize& size) {
    return absl::StrCat(
        Counted(size.faults, "fault"), "   ",
        size.operations > 0 ? sim::Plural(size.operations, "operation")
                            : "generated operations",
        "   ", Counted(size.clients, "client"), "   ",
        Counted(size.nodes, "node"), "   ", sim::DurationText(size.length));
  }
  static void PrintDrawn() {
    Err("warning: the failure does not occur when the scenario lists each "
        "operation of the run\n"
        "  = help: so the operations are still generated at random, and only "
        "whole "
        "clients were removed; please report this as a bug\n");
  }
  void PrintPass(const sim::PassReport& report) {
    if (common_.json || common_.quiet || report.before == report.after) return;
    status_.Clear();
    Out(absl::StrCat("  ", reports::PadRight(report.name, 12), " ",
                     report.before, " -> ", report.after, "   in ",
                     Counted(report.runs, "run"), "\n"));
  }

  int Finish(sim::ShrinkResult shrunk);
  // Runs the shrunk scenario, adapts its expectations to that run, and returns
  // the story of the failure.
  std::string Examine(sim::ShrinkResult* shrunk);
  // Stores in `besides_` the run's unwaived violations other than `failure_`.
  // Returns the verdict that the saved file will get.
  sim::Verdict FindBesides(const sim::ShrinkResult& shrunk,
                           const sim::RunResult& result);
  // Loads and runs the saved file. It must show the failure and, unless the
  // engine crashes, repeat the run of Examine. Otherwise prints the reason and
  // returns an error code.
  int Verify(const std::string& path);
  std::string OutputPath() const;
  // Makes the directory of the output. Prints an error and returns false if the
  // file cannot be written, or is the input.
  bool PrepareOutput() const;
  void PrintJson(const sim::ShrinkResult& shrunk, const std::string& path,
                 bool verified) const;

  const CommonOptions& common_;
  const ShrinkOptionsCli& options_;
  const std::string subject_;
  sim::Scenario scenario_;
  const std::uint64_t seed_;
  StatusLine status_;
  std::int64_t first_real_ns_ = 0;
  bool closing_ = false;
  bool had_load_ = false;  // a client made a call during the original load
  std::unique_ptr<sim::ParallelProber> prober_;
  const sim::Shrinker* shrinker_ = nullptr;
  sim::Failure failure_;
  std::string recorded_;  // the violation that the capsule names
  // Starting points for shrinking, tried in this order: a scenario that lists
  // all operations and faults of the run, one that lists only the faults, and
  // the original scenario. The first is left out if the run broke a limit of
  // [expect] (for example on latency), because such a limit is meant for the
  // original load.
  std::vector<sim::Scenario> starts_;
  std::string digest_;
  std::vector<std::string> besides_;
};

int ShrinkSession::FindFailure() {
  const sim::JobResult answer = RunInWorker(
      scenario_,
      [this] {
        const auto result = sim::Run(scenario_, OptionsOf(scenario_));
        return result.ok() ? "" : std::string(result.status().message());
      },
      [this] { return Tick(); });
  first_real_ns_ = answer.real_ns;
  status_.Clear();
  if (interrupted != 0) return sim::kInterrupted;
  if (sim::KilledFromOutside(answer)) {
    return FailTool(absl::UnavailableError(
        "the worker was killed externally twice (out of memory?)"));
  }
  if (answer.fate == sim::JobFate::kAnswered && !answer.output.empty()) {
    return PrintError(answer.output, "change the scenario's design");
  }
  sim::Scenario survived = scenario_;
  if (answer.fate != sim::JobFate::kAnswered) {
    failure_ = FailureOf(answer);
    if (answer.fate != sim::JobFate::kCrashed) {
      return PrintError(
          absl::StrCat(failure_.id, " cannot be shrunk: ", failure_.summary),
          "set run.limits.events below the hang, then replay with --gdb");
    }
    survived.run.limits.events = EventsSurvived();
  }
  const auto result = sim::Run(survived, OptionsOf(survived));
  if (!result.ok()) return PrintError(result.status().message());
  if (!failure_.happened()) {
    const sim::Verdict verdict = Judge(scenario_, *result);
    const sim::JudgedRun judged{scenario_, *result, verdict};
    failure_ = FailureOf(judged);
    if (!failure_.happened() && verdict.undecided()) {
      PrintError(absl::StrCat("there is nothing to shrink: seed ",
                              sim::SeedText(seed_),
                              " is inconclusive: ", WhyUndecided(judged)));
      return sim::kInconclusive;
    }
    if (failure_.id == sim::kNotSeen || failure_.id == "expectation/marks") {
      return PrintError(
          absl::StrCat("there is nothing to shrink: ", failure_.summary),
          "a violation can be shrunk, not its absence");
    }
    if (!failure_.happened()) {
      return PrintError(absl::StrCat("there is nothing to shrink: seed ",
                                     sim::SeedText(seed_), " passes"),
                        absl::StrCat("find a seed that fails with `",
                                     sim::ProgramName(), " sweep`"));
    }
  }
  had_load_ = sim::CountLoad(*result).asked() > 0;
  starts_ = {sim::WithPlannedFaults(scenario_, seed_), scenario_};
  if (!failure_.missed_limit()) {
    starts_.insert(starts_.begin(), sim::Materialise(scenario_, *result));
  }
  return sim::kHeld;
}

std::uint64_t ShrinkSession::EventsSurvived() const {
  const auto dies = [this](std::uint64_t events) {
    const auto job = [&] {
      sim::Scenario limited = scenario_;
      limited.run.limits.events = events;
      (void)sim::Run(limited, OptionsOf(limited));
      return std::string();
    };
    return RunInWorker(scenario_, job, [] { return interrupted == 0; }).fate !=
           sim::JobFate::kAnswered;
  };
  std::uint64_t survived = 1;
  std::uint64_t deadly = 1024;
  while (!dies(deadly) && deadly < scenario_.run.limits.events) {
    survived = deadly;
    deadly *= 2;
  }
  while (deadly - survived > 1 && interrupted == 0) {
    const std::uint64_t middle = survived + (deadly - survived) / 2;
    (dies(middle) ? deadly : survived) = middle;
  }
  return survived;
}

std::string ShrinkSession::OutputPath() const {
  if (!options_.output.empty()) return options_.output;
  const std::filesystem::path given(subject_);
  if (given.filename() == "capsule.toml") {
    return (given.parent_path() / "min.toml").string();
  }
  return (std::filesystem::path(common_.out) /
          absl::StrCat(given.stem().string(), "-", failure_.fingerprint,
                       ".toml"))
      .string();
}

bool ShrinkSession::PrepareOutput() const {
  const std::filesystem::path path = OutputPath();
  std::error_code error;
  if (std::filesystem::equivalent(path, subject_, error)) {
    PrintError(absl::StrCat("-o would overwrite the input \"", subject_, "\""),
               "choose another output file");
    return false;
  }
  std::filesystem::create_directories(path.parent_path(), error);
  return std::filesystem::is_regular_file(path, error) ||
         CanWriteTo(path.string(), "-o");
}

sim::Verdict ShrinkSession::FindBesides(const sim::ShrinkResult& shrunk,
                                        const sim::RunResult& result) {
  const auto judge = [&] {
    return Judge(RegressionScenario(
                     {shrunk, {}, failure_, subject_, seed_, "", besides_}),
                 result);
  };
  besides_.clear();
  for (const sim::Violation& violation : judge().violations) {
    const bool known = violation.id == failure_.id ||
                       absl::c_linear_search(besides_, violation.id);
    if (!violation.waived && !known) besides_.push_back(violation.id);
  }
  return judge();
}

std::string ShrinkSession::Examine(sim::ShrinkResult* shrunk) {
  if (failure_.id == "engine/crash") {
    return absl::StrCat("The engine stops with an error:\n  ", failure_.summary,
                        "\n");
  }
  const auto result = sim::Run(shrunk->scenario, OptionsOf(shrunk->scenario));
  if (!result.ok()) return "";
  const sim::Verdict verdict = Judge(shrunk->scenario, *result);
  digest_ = sim::DigestText(result->digest);
  sim::ExpectSpec& expect = shrunk->scenario.expect;
  const std::vector<Slice> stated = sim::StatedKeys(expect);
  if (!failure_.missed_limit()) {
    // These limits were meant for the original load.
    expect.availability = {};
    expect.write_outage.reset();
    expect.read_outage.reset();
    expect.latency = {};
    expect.throughput = {};
    expect.lag = {};
  }
  // The smaller load may no longer reach a mark.
  std::erase_if(expect.marks, [&](Mark mark) {
    return absl::c_none_of(result->marks, [mark](const auto& reached) {
      return reached.first == mark;
    });
  });
  if (FindBesides(*shrunk, *result).undecided()) {
    // Too few operations are left to test these expectations.
    expect.consistency.reset();
    expect.lost_acks.reset();
    expect.sessions = {};
    expect.isolation.reset();
    expect.staleness.reset();
    FindBesides(*shrunk, *result);
  }
  WarnOfDropped(stated, expect, "the shrunk scenario cannot test");
  // Use the summary of the shrunk run, not of the original one.
  failure_.summary =
      FailureOf(sim::JudgedRun{shrunk->scenario, *result, verdict}).summary;
  const reports::Finding* finding = FindingOf(verdict, failure_);
  if (finding == nullptr) return "";
  return reports::StoryText(result->history, *finding,
                            {.color = false, .ascii = true, .width = 96});
}

int ShrinkSession::Verify(const std::string& path) {
  const auto refuse = [&](int code, const std::string& why) {
    PrintError(absl::StrCat("the saved file ", why),
               "keep the original scenario and its seed; if the time ran out, "
               "increase --for");
    return code;
  };
  const auto [saved, diagnostics] = sim::Load(path, {});
  if (!saved) {
    Err(settings::Render(diagnostics));
    return refuse(sim::kInconclusive, "cannot be loaded");
  }
  if (failure_.id == "engine/crash") {
    prober_->Extend(kClosingBudget);
    const auto sight = prober_->Look(*saved);
    if (sight && sight->same) return sim::kHeld;
    return refuse(sim::kNotDeterministic, "does not show the crash");
  }
  const auto result = sim::Run(*saved, OptionsOf(*saved));
  if (!result.ok() || sim::DigestText(result->digest) != digest_) {
    return refuse(sim::kNotDeterministic, "does not reproduce the shrunk run");
  }
  const sim::Verdict verdict = Judge(*saved, *result);
  if (verdict.undecided()) {
    return refuse(sim::kInconclusive,
                  absl::StrCat("is inconclusive: ",
                               sim::WhyUndecided({*saved, *result, verdict})));
  }
  const auto fails = [&](const sim::Violation& violation) {
    return violation.id == failure_.id && !violation.waived;
  };
  const bool shown = verdict.expected == failure_.id
                         ? verdict.passed()
                         : absl::c_any_of(verdict.violations, fails);
  if (shown) return sim::kHeld;
  return refuse(sim::kInconclusive,
                absl::StrCat("does not show ", failure_.id));
}

int ShrinkSession::Finish(sim::ShrinkResult shrunk) {
  // The final output needs some more runs, even after Ctrl-C.
  closing_ = true;
  prober_->Extend(kClosingBudget);
  sim::Tolerance tolerance;
  if (options_.probe && interrupted == 0) {
    tolerance = sim::ProbeTolerance(shrunk.scenario, prober_.get());
  }
  status_.Clear();
  const std::string story_text = Examine(&shrunk);
  const ShrinkStory story{shrunk, tolerance,  failure_, subject_,
                          seed_,  story_text, besides_};
  const std::string path = OutputPath();
  const absl::Status written = sim::WriteFile(path, RegressionToml(story));
  if (!written.ok()) return PrintError(written.message());
  const int code = Verify(path);
  const bool verified = code == sim::kHeld;
  status_.Clear();
  if (common_.json) {
    PrintJson(shrunk, path, verified);
  } else {
    Out(absl::StrCat(
        interrupted != 0  ? "INTERRUPTED   after "
        : shrunk.complete ? "done in "
                          : "stopped early after ",
        sim::DurationText(status_.elapsed_ns()), " (",
        sim::Plural(prober_->runs(), "run"), ", ",
        sim::CountText(prober_->cached()), " cached). ",
        shrunk.complete ? "" : "A smaller scenario may exist.\n",
        verified ? absl::StrCat("Same violation in two runs, digest ", digest_)
                 : "NOT verified",
        "\n\n", NeededText(story), "\n", NotNeededText(story), "\nSaved    ",
        path, "\n  ", sim::ProgramName(), " run ", ShellQuoted(path), "\n"));
  }
  return interrupted != 0 ? sim::kInterrupted : code;
}

void ShrinkSession::PrintJson(const sim::ShrinkResult& shrunk,
                              const std::string& path, bool verified) const {
  std::string out;
  reports::JsonWriter json(&out);
  const auto size = [&json](const char* name, const sim::ShrinkSize& s) {
    json.Key(name).Object();
    json.Field("faults", std::uint64_t{s.faults});
    json.Field("operations", std::uint64_t{s.operations});
    json.Field("clients", std::uint64_t{s.clients});
    json.Field("nodes", std::uint64_t{s.nodes});
    json.Field("length_ns", std::int64_t{s.length});
    json.Field("settings", std::uint64_t{s.settings}).End();
  };
  json.Object().Field("format", "wringer-shrink-1");
  json.Field("violation", failure_.id);
  json.Field("fingerprint", failure_.fingerprint);
  size("before", shrunk.before);
  size("after", shrunk.after);
  json.Field("operations_listed", !shrunk.scenario.workload.script.empty());
  json.Field("complete", shrunk.complete).Field("verified", verified);
  json.Field("runs", prober_->runs());
  json.Field("file", path);
  json.Key("environment").Object();
  json.Field("real_ns", status_.elapsed_ns()).End();
  json.End();
  Out(out + "\n");
}

}  // namespace

int ShrinkScenario(const CommonOptions& common,
                   const ShrinkOptionsCli& options) {
  const auto chosen = ChooseRun(common, "shrink", options.scenario,
                                options.swarm, options.settings, options.seed);
  if (!chosen) return sim::kUsage;
  if (!common.json) {
    OutHead(common, chosen->subject, chosen->seed);
  }
  return ShrinkSession(common, options, *chosen).Run();
}

}  // namespace wringer::cli
