// wringer sweep and fuzz: runs many seeds of many scenarios in worker processes
// and reports the failure buckets. The results are recorded, so a sweep can be
// killed and resumed.

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_writer.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/campaign/sweep/host.h"
#include "sim/cli/campaign/parts.h"
#include "sim/campaign/sweep/sweep_files.h"
#include "sim/campaign/sweep/sweep_plan.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/cli/campaign/sweep_screen.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/harness/system/runs_on_host.h"

namespace wringer::cli {
namespace {

// For at most this many failure buckets, one run is repeated to verify the
// printed replay command.
constexpr std::size_t kVerifiedKinds = 16;
// Passing runs are repeated too, so that nondeterministic code is noticed.
constexpr std::uint64_t kPassedRunsPerReplay = 50;
constexpr std::size_t kMaxPassedReplays = 16;
constexpr std::uint64_t kDefaultWorkerBytes = std::uint64_t{2} << 30;
// Prints the error and returns its exit code. kFailedPrecondition means that
// the resumed sweep was made with another build or scenario.
int ExitCodeOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kNotFound:
    case absl::StatusCode::kInvalidArgument:
      return PrintError(status.message());
    case absl::StatusCode::kFailedPrecondition:
      PrintError(status.message(), "use --force to continue anyway");
      return sim::kNotDeterministic;
    default:
      return FailTool(status);
  }
}

class Sweep {
 public:
  Sweep(const CommonOptions& common, SweepOptions options)
      : common_(common), options_(std::move(options)) {}

  int Run() {
    // --runs 0 only creates the results directory. Other processes (parts of
    // the campaign) execute the runs later.
    const bool only_prepare = options_.runs == 0u && options_.resume.empty();
    if (only_prepare) options_.runs.reset();
    if (const int code = Prepare(); code != sim::kHeld) return code;
    if (only_prepare) return PrintFolder();
    CatchInterrupts();
    campaign_ = std::make_unique<sim::Campaign>(
        CampaignLimits(), &*plan_, &*results_,
        [this](const sim::PlannedScenario& s, std::uint64_t seed) {
          return Judged(s, seed);
        });
    const bool divided = options_.parts.parts > 0;
    if (!options_.resume.empty() || divided) {
      const absl::Status resumed = campaign_->Resume(
          options_.force, [this](const sim::RunRecord& record, bool) {
            Sample(record);
            if (record.verdict == sim::RunVerdict::kFailed &&
                IsOutdated(record)) {
              outdated_.emplace(record.seed, record.scenario);
            }
          });
      if (!resumed.ok()) return ExitCodeOf(resumed);
    }
    if (PartOf(options_.parts)) {
      return RunOnePart(common_, options_.parts, campaign_.get());
    }
    FirstLine();
    SweepScreen screen(common_, &campaign_->tally(), campaign_->resumed(),
                       RunsInAll(), options_.real_ns);
    const auto on_record = [&](const sim::RunRecord& record, bool new_kind) {
      if (options_.jsonl) Out(sim::EncodeRecord(record) + "\n");
      screen.OnRecord(record, new_kind);
      Sample(record);
    };
    const absl::Status ran = divided ? RunAllParts(on_record, &screen)
                                     : campaign_->Run(on_record, [&] {
                                         screen.Tick();
                                         return interrupted == 0;
                                       });
    screen.Clear();
    if (!ran.ok()) return ExitCodeOf(ran);
    if (OnlyCollects() && campaign_->tally().runs != plan_->size()) FindGaps();
    const int code = Conclude(screen.real_ns());
    if (interrupted == 0) PrintMissingParts(missing_, Divided());
    return code;
  }

 private:
  bool OnlyCollects() const {
    return options_.parts.parts == 0 &&
           (options_.real_ns == 0 || options_.runs == 0u);
  }

  // For a process that only collects: finds the runs that should have a record.
  void FindGaps() {
    missing_ = UnendedParts(*results_);
    const std::vector<sim::Part> ended = EndedParts(*results_);
    for (const sim::Part& part : ended) campaign_->FindLostOf(part);
    unfinished_ = ended.empty() && !options_.began_with_budget && LacksRuns();
  }

  bool LacksRuns() const {
    return campaign_->tally().runs < plan_->size().value_or(0);
  }

  int PrintFolder() const {
    std::string json;
    reports::JsonWriter(&json)
        .Object()
        .Field("format", "wringer-sweep-prepared-1")
        .Field("results", results_->path())
        .End();
    Out((common_.json ? json : results_->path()) + "\n");
    return sim::kHeld;
  }

  // True for a run of another build or scenario, which --force accepts.
  bool IsOutdated(const sim::RunRecord& record) const {
    return record.build != sim::BuildId() ||
           std::ranges::none_of(plan_->scenarios(), [&](const auto& planned) {
             return planned.path == record.scenario &&
                    planned.identity == record.identity;
           });
  }

  // Keeps the runs with the highest or lowest seeds, so that the samples do not
  // depend on the order in which runs end.
  void Sample(const sim::RunRecord& record) {
    if (record.verdict == sim::RunVerdict::kPassed && !IsOutdated(record)) {
      passed_[{record.seed, record.scenario}] = record.digest;
      if (passed_.size() > kMaxPassedReplays) passed_.erase(passed_.begin());
    }
  }

  DividedCampaign Divided() const {
    DividedCampaign divided;
    divided.campaign = campaign_.get();
    divided.results = &*results_;
    divided.workers = options_.workers;
    divided.words = {"sweep", "--resume", results_->path()};
    divided.collect = ResumeLine();
    const auto add = [&](const char* flag, const std::string& value) {
      divided.words.insert(divided.words.end(), {flag, value});
    };
    if (options_.worker_bytes) {
      add("--worker-memory", absl::StrCat(*options_.worker_bytes, "B"));
    }
    if (options_.run_ns)
      add("--run-limit", absl::StrCat(*options_.run_ns, "ns"));
    if (options_.force) divided.words.push_back("--force");
    // If this process only collects, a missing part uses the stored budget.
    if (OnlyCollects()) {
      divided.collect += " --for 0s";
      return divided;
    }
    if (options_.real_ns) {
      // Local parts run one after another, so they share the time.
      const sim::PartFlags& flags = options_.parts;
      const bool local = flags.runner.empty() || flags.runner == "local";
      const auto turns =
          local && flags.parts > 0 ? std::int64_t(flags.parts) : 1;
      add("--for", absl::StrCat(*options_.real_ns / turns, "ns"));
      absl::StrAppend(&divided.collect, " --for 0s");
    }
    if (options_.runs) {
      add("--runs", absl::StrCat(*options_.runs));
      absl::StrAppend(&divided.collect, " --runs ", *options_.runs);
    }
    return divided;
  }

  std::string ResumeLine() const {
    return absl::StrCat(sim::ProgramName(),
                        options_.swarm.on ? " fuzz" : " sweep", " --resume ",
                        ShellQuoted(results_->path()));
  }

  absl::Status RunAllParts(const sim::Campaign::OnRecord& on_record,
                           SweepScreen* screen) {
    const std::uint64_t count = options_.parts.parts;
    WR_ASSIGN_OR_RETURN(
        missing_, RunParts(options_.parts, Divided(), on_record,
                           [&](std::uint64_t ended) {
                             screen->SetNote(absl::StrCat(ended, " of ", count,
                                                          " parts complete"));
                             screen->Tick();
                           }));
    return absl::OkStatus();
  }

  // Checks the arguments, makes the plan, and opens or creates the results
  // directory.
  int Prepare() {
    const int flags = CheckPartFlags(options_.parts, !options_.resume.empty());
    if (flags != sim::kHeld) return flags;
    if (!options_.resume.empty()) {
      absl::StatusOr<sim::ResultsDir> results =
          OpenResults(options_.resume, options_.parts);
      if (!results.ok()) return PrintError(results.status().message());
      results_.emplace(std::move(*results));
      const absl::Status read =
          ReadInvocation(results_->File("invocation.json"), &options_);
      if (!read.ok()) return PrintError(read.message());
    }
    if (options_.seeds_from_commit) {
      const auto seed = SeedOfCommit();
      if (!seed.ok()) return PrintError(seed.status().message());
      options_.first_seed = *seed;
    }
    if (!options_.baseline.empty()) {
      // Read the baseline before the sweep starts: "latest" will then point to
      // the new results, and old results may be removed.
      auto baseline = ReadBaseline(options_.baseline);
      if (!baseline.ok()) {
        return PrintError(baseline.status().message(),
                          "give the results of an earlier sweep, or its "
                          "findings.json");
      }
      baseline_ = *std::move(baseline);
      // Resolve links such as "latest", which may have changed before --resume.
      std::error_code error;
      const auto real = std::filesystem::canonical(options_.baseline, error);
      if (!error) options_.baseline = real.string();
      const auto own = [&](const char* name) {
        return std::filesystem::equivalent(real, results_->File(name), error);
      };
      if (results_ && (own("") || own("findings.json"))) {
        return PrintError(
            "--baseline is the resumed sweep itself, so it would accept every "
            "failure",
            "omit --baseline: --resume uses the original baseline");
      }
    }
    if (!CanWriteTo(options_.junit, "--junit") ||
        !CanWriteTo(options_.html, "--html")) {
      return sim::kUsage;
    }
    plan_ = PlanSweep(common_, options_);
    if (!plan_) return sim::kUsage;
    return options_.resume.empty() ? MakeResults() : sim::kHeld;
  }

  int MakeResults() {
    absl::StatusOr<sim::ResultsDir> results = sim::ResultsDir::Create(
        common_.out, absl::StrCat("sweep-", sim::Build().commit));
    if (!results.ok()) return FailTool(results.status());
    results_.emplace(std::move(*results));
    const absl::Status written = sim::WriteFile(
        results_->File("invocation.json"), InvocationJson(options_, *plan_));
    if (!written.ok()) return FailTool(written);
    sim::PruneResults(common_.out, "sweep", options_.keep_runs,
                      options_.baseline);
    return sim::kHeld;
  }

  int Workers() const {
    return options_.workers > 0 ? options_.workers : sim::Cores();
  }

  sim::CampaignOptions CampaignLimits() const {
    sim::CampaignOptions limits;
    limits.pool.workers = Workers();
    limits.pool.worker_bytes =
        options_.worker_bytes.value_or(kDefaultWorkerBytes);
    limits.pool.job_real_ns = 0;
    for (const sim::PlannedScenario& planned : plan_->scenarios()) {
      if (!options_.worker_bytes &&
          sim::HostSystemOf(planned.scenario) != nullptr) {
        limits.pool.worker_bytes = sim::kWorkerBytesWithPrograms;
      }
      limits.pool.job_real_ns = std::max<std::int64_t>(
          limits.pool.job_real_ns, planned.scenario.run.limits.wall);
    }
    if (options_.run_ns) limits.pool.job_real_ns = *options_.run_ns;
    limits.real_ns = options_.real_ns;
    limits.runs = options_.runs;
    if (options_.swarm.on && options_.real_ns > 0) {
      limits.min_runs = plan_->scenarios().size();
    }
    limits.part = PartOf(options_.parts);
    limits.build = sim::BuildId();
    return limits;
  }

  // Returns the number of workers. With parts that number is not known, so
  // returns how many runs executed in parallel on average.
  int UsedWorkers(std::int64_t real_ns) const {
    if (options_.parts.parts == 0) return Workers();
    return static_cast<int>(std::max<std::int64_t>(
        1, campaign_->tally().real_ns / std::max<std::int64_t>(1, real_ns)));
  }

  sim::RunRecord Judged(const sim::PlannedScenario& planned,
                        std::uint64_t seed) {
    const sim::SwarmFlags flags = FlagsOf(options_, planned);
    const sim::ParseResult run =
        sim::ScenarioOfSeed(flags, planned.scenario, seed);
    if (!run.ok()) return sim::RecordOfNoRun(run.diagnostics[0].message);
    sim::RunRecord record = sim::RunAndJudge(
        {*run.scenario, seed, ReplayBySeed(options_, planned, seed),
         /*marks_over_all=*/options_.swarm.on || !planned.pinned, &stacks_,
         &coverage_});
    std::set<std::string> other_sites =
        sim::SitesOfSeed(flags, planned.scenario, seed);
    for (const auto& [site, faults] : record.sites) other_sites.erase(site);
    for (const std::string& site : other_sites)
      record.sites.emplace_back(site, 0);
    return record;
  }

  std::optional<std::uint64_t> RunsInAll() const {
    const auto all = plan_->size();
    if (!options_.runs) return all;
    return all ? std::min(*all, *options_.runs) : options_.runs;
  }

  void FirstLine() const {
    if (common_.json || options_.jsonl) return;
    std::vector<const sim::Scenario*> files;
    for (const sim::PlannedScenario& planned : plan_->scenarios()) {
      if (planned.as_written.empty()) files.push_back(&planned.scenario);
    }
    std::string line = absl::StrCat(
        sim::BuildLine(), "   ", Counted(files.size(), "scenario"),
        "   seeds from ", sim::SeedText(options_.first_seed), "   ");
    const std::uint64_t parts = options_.parts.parts;
    const std::uint64_t count = parts > 0 ? parts : std::uint64_t(Workers());
    absl::StrAppend(&line, count, parts > 0 ? " part" : " worker",
                    count == 1 ? "\n" : "s\n");
    if (options_.swarm.on && files.size() == 1) {
      absl::StrAppend(&line, "  ", FuzzedText(*files[0]), "\n");
    }
    if (campaign_->resumed() > 0) {
      absl::StrAppend(&line, "  resuming after ",
                      sim::Plural(campaign_->resumed(), "completed run"),
                      " in ", results_->path(), "\n");
    }
    Out(line);
  }

  // A run to repeat, and the result that it must have again.
  struct Replay {
    std::string name;  // for the report
    std::string scenario;
    std::uint64_t seed = 0;
    std::uint64_t digest = 0;
    std::string fingerprint{};
  };

  // One run of each failure bucket, to verify the replay command that will be
  // printed, and a few runs that passed.
  std::vector<Replay> RunsToReplay(const sim::Tally& tally) const {
    std::vector<Replay> replays;
    for (const auto& [name, kind] : tally.kinds) {
      if (outdated_.contains({kind.seed, kind.scenario})) {
        Err(absl::StrCat("warning: ", name,
                         " was found before the build or the scenario changed, "
                         "so its replay may differ\n"));
      } else if (kind.digest != 0) {  // 0: the run killed its worker
        replays.push_back(
            {name, kind.scenario, kind.seed, kind.digest, kind.fingerprint});
      }
    }
    replays.resize(std::min(replays.size(), kVerifiedKinds));
    std::uint64_t left =
        1 + (tally.passed() + tally.expected) / kPassedRunsPerReplay;
    for (auto run = passed_.rbegin(); run != passed_.rend() && left > 0;
         ++run, --left) {
      const auto& [seed, path] = run->first;
      replays.push_back(
          {absl::StrCat("the passing seed ", sim::SeedText(seed), " of ", path),
           path, seed, run->second});
    }
    return replays;
  }

  // The replays use new worker processes. So they also differ if one run of a
  // worker leaves state behind for the next, as rand() does.
  void Verify(sim::SweepOutcome* outcome) {
    const std::vector<Replay> replays = RunsToReplay(*outcome->tally);
    sim::WorkerPool pool(CampaignLimits().pool, [&](std::uint64_t job) {
      for (const sim::PlannedScenario& planned : plan_->scenarios()) {
        if (planned.path != replays[job].scenario) continue;
        return sim::EncodeRecord(Judged(planned, replays[job].seed));
      }
      return std::string();
    });
    std::uint64_t next = 0;
    pool.Run(
        [&]() -> std::optional<std::uint64_t> {
          if (next >= replays.size()) return std::nullopt;
          return next++;
        },
        [&](const sim::JobResult& result) {
          // A busy machine or a `kill` says nothing about determinism.
          if (result.fate == sim::JobFate::kHung ||
              sim::KilledFromOutside(result)) {
            return;
          }
          const auto record = sim::DecodeRecord(result.output);
          const Replay& replay = replays[result.job];
          const bool same = record.ok() && record->digest == replay.digest &&
                            record->fingerprint == replay.fingerprint;
          if (!same) outcome->unstable.push_back(replay.name);
        },
        [] { return interrupted == 0; });
  }

  int Conclude(std::int64_t real_ns) {
    sim::SweepOutcome outcome;
    outcome.plan = &*plan_;
    outcome.tally = &campaign_->tally();
    outcome.resumed = campaign_->resumed();
    outcome.torn = campaign_->torn();
    outcome.lost = campaign_->lost();
    outcome.missing = missing_;
    outcome.unfinished = unfinished_;
    outcome.real_ns = real_ns;
    outcome.workers = UsedWorkers(real_ns);
    outcome.interrupted = interrupted != 0;
    outcome.generated = options_.swarm.on;
    outcome.folder = results_->path();
    outcome.without_effect = outcome.tally->WithoutEffect(
        options_.swarm.on ? sim::kDrawnOften : sim::kFiredOften);
    outcome.untested = outcome.tally->Untested();
    outcome.unreached = outcome.tally->UnreachedMutants();
    if (!outcome.interrupted && missing_.empty()) {
      outcome.marks_missed = sim::MarksMissed(*plan_, *outcome.tally);
      outcome.steps = sim::StepsMissed(*plan_, *outcome.tally);
      Verify(&outcome);
    }
    const absl::Status kept = Keep(&outcome);
    if (!kept.ok()) return FailTool(kept);
    if (common_.json) {
      Out(SweepJson(outcome) + "\n");
    } else if (!options_.jsonl) {
      Out(SweepText(outcome, StyleFor(common_, 1), common_.verbose > 0));
      if (outcome.interrupted) {
        Out(absl::StrCat("  ", ResumeLine(), PartWords(options_.parts), "\n"));
      }
    }
    if (options_.github) {
      // GitHub reads annotations from both streams. JSON needs stdout alone.
      (common_.json || options_.jsonl ? Err : Out)(SweepAnnotations(outcome));
    }
    return outcome.exit_code();
  }

  absl::Status Keep(sim::SweepOutcome* outcome) const {
    outcome->baseline_asked = !options_.baseline.empty();
    const SweepBaseline baseline =
        outcome->baseline_asked ? baseline_ : FormerSweep(outcome->folder);
    outcome->baseline = baseline.place;
    outcome->kinds =
        sim::CompareKinds(outcome->tally->KindsWithRuns(), baseline.kinds);
    // A failure bucket is "gone" if only the baseline has it. An incomplete
    // sweep reports no kind as gone, because a missing run might show it.
    const bool complete = !outcome->interrupted && missing_.empty() &&
                          outcome->lost.empty() && outcome->NeverRan() == 0 &&
                          !LacksRuns();
    std::erase_if(outcome->kinds, [&](const sim::ComparedKind& listed) {
      return listed.status == sim::KindStatus::kGone && !complete;
    });
    WR_RETURN_IF_ERROR(KeepFindings(options_, *results_, outcome));
    // The corpus seeds are part of the plan. Do not change them while parts
    // are missing, because those parts still need the same plan.
    if (!options_.corpus.empty() && missing_.empty()) {
      WR_RETURN_IF_ERROR(UpdateCorpus(options_, *outcome));
    }
    return WriteSummaries(options_, *results_, *outcome);
  }

  const CommonOptions& common_;
  SweepOptions options_;
  std::optional<sim::SeedPlan> plan_;
  std::optional<sim::ResultsDir> results_;
  SweepBaseline baseline_;  // given by --baseline
  std::unique_ptr<sim::Campaign> campaign_;
  std::vector<sim::Part> missing_;  // parts that did not end
  bool unfinished_ = false;         // see SweepOutcome
  fiber::StackReserve stacks_;      // used in workers
  sim::OwnPart coverage_;           // likewise
  std::map<std::pair<std::uint64_t, std::string>, std::uint64_t>
      passed_;                                                // digests
  std::set<std::pair<std::uint64_t, std::string>> outdated_;  // see IsOutdated
};

}  // namespace

int SweepScenarios(const CommonOptions& common, const SweepOptions& options) {
  return Sweep(common, options).Run();
}

}  // namespace wringer::cli
