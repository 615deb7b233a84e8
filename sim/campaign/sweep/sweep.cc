#include "sim/campaign/sweep/sweep.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/campaign/sweep/failures.h"
#include "sim/campaign/sweep/fix_trials.h"
#include "sim/campaign/sweep/host.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/campaign/sweep/variations.h"
#include "sim/explain/divergence_report.h"
#include "sim/explain/finding.h"
#include "sim/explain/report/program.h"
#include "sim/harness/nemesis/run_size.h"
#include "sim/harness/system/host_system.h"
#include "sim/triage/capsule.h"
#include "sim/triage/files.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

// Further buckets get only a capsule, because each takes seconds to shrink.
constexpr std::size_t kMaxExplainedBuckets = 16;
// Passing runs are repeated, so that nondeterministic code is noticed.
constexpr std::uint64_t kPassedRunsPerReplay = 50;
constexpr std::size_t kMaxPassedReplays = 16;
// A suggested fix is tried on this many failed runs at most.
constexpr std::size_t kMaxRunsPerFix = 8;
constexpr std::uint64_t kDefaultWorkerBytes = std::uint64_t{2} << 30;

CampaignOptions CampaignOptionsOf(const SweepOptions& options,
                                  const SeedPlan& plan,
                                  std::optional<Part> part) {
  CampaignOptions limits;
  limits.pool.workers = options.workers > 0 ? options.workers : Cores();
  limits.pool.max_worker_bytes = kDefaultWorkerBytes;
  limits.pool.job_timeout_ns = 0;
  for (const PlannedScenario& planned : plan.scenarios()) {
    if (HostSystemOf(planned.scenario) != nullptr)
      limits.pool.max_worker_bytes = kWorkerBytesWithPrograms;
    limits.pool.job_timeout_ns = std::max<std::int64_t>(
        limits.pool.job_timeout_ns, planned.scenario.run.limits.wall);
  }
  if (options.worker_bytes)
    limits.pool.max_worker_bytes = *options.worker_bytes;
  if (options.run_limit_ns) limits.pool.job_timeout_ns = *options.run_limit_ns;
  limits.time_budget_ns = options.time_budget_ns;
  limits.max_runs = options.runs;
  if (options.swarm.enabled && options.time_budget_ns > 0)
    limits.min_runs = plan.scenarios().size();
  limits.fail_fast = options.fail_fast;
  limits.part = part;
  limits.build = BuildId();
  return limits;
}

// The command that makes the same runs again.
std::string RepeatCommandLine(const SweepOptions& options,
                              const SweepOutcome& o) {
  std::string line =
      absl::StrCat(ProgramName(), options.swarm.enabled ? " fuzz" : " sweep",
                   SwarmFlagsText(options.swarm));
  for (const std::string& path : options.scenarios) {
    absl::StrAppend(&line, " ", ShellQuoted(path));
  }
  std::uint64_t seeds = 1;
  for (const auto& [path, scenario] : o.tally->scenarios) {
    const PlannedScenario* const planned = o.plan->Find(path);
    const std::uint64_t early =
        planned == nullptr ? 0 : o.plan->EarlyProbeCount(*planned);
    seeds = std::max(seeds + early, scenario.runs) - early;
  }
  absl::StrAppend(
      &line, " --seeds ", SeedText(options.first_seed), "..",
      SeedText(options.last_seed.value_or(options.first_seed + seeds - 1)));
  line += FormatSetFlags(options.settings);
  if (options.run_limit_ns) {
    absl::StrAppend(&line, " --run-limit ", *options.run_limit_ns, "ns");
  }
  if (options.worker_bytes) {
    absl::StrAppend(&line, " --worker-memory ", *options.worker_bytes, "B");
  }
  return line;
}

// True if the scenario is a kept failure, or has one that fails in this way.
bool IsKeptAlready(const SeedPlan& plan, const Tally& tally,
                   const PlannedScenario& planned, const Signature& signature) {
  const FailureBucket& all = tally.buckets.at(FailureName(signature));
  return planned.is_kept() ||
         absl::c_any_of(all.scenarios, [&](const auto& place) {
           return absl::c_linear_search(
               plan.Find(place.first)->parent_scenarios, planned.file());
         });
}

absl::Status WriteSummaries(const SweepOptions& options,
                            const ResultsDir& results,
                            const SweepOutcome& outcome) {
  const std::string junit = SweepJUnit(outcome);
  if (!options.junit.empty()) {
    WR_RETURN_IF_ERROR(WriteFile(options.junit, junit));
  }
  if (!options.html.empty()) {
    WR_RETURN_IF_ERROR(WriteFile(
        options.html,
        SweepPage(outcome,
                  std::filesystem::path(options.html).parent_path().string())));
  }
  const char* page = std::getenv("GITHUB_STEP_SUMMARY");
  if (options.github && page != nullptr && *page != '\0') {
    // Append, because other steps of the job write to the same file.
    std::ofstream(page, std::ios::app) << SweepMarkdown(outcome);
  }
  WR_RETURN_IF_ERROR(
      WriteFile(results.File("summary.json"), SweepJson(outcome) + "\n"));
  WR_RETURN_IF_ERROR(
      WriteFile(results.File("summary.md"), SweepMarkdown(outcome)));
  WR_RETURN_IF_ERROR(WriteFile(results.File("report.html"),
                               SweepPage(outcome, results.File(""))));
  return WriteFile(results.File("junit.xml"), junit);
}

}  // namespace

Sweep::Sweep(const SweepOptions* options, const SeedPlan* plan,
             const ResultsDir* results, std::optional<Part> part)
    : options_(*options),
      plan_(*plan),
      results_(*results),
      campaign_options_(CampaignOptionsOf(*options, *plan, part)),
      campaign_(campaign_options_, plan, results,
                [this](const PlannedScenario& planned, std::uint64_t seed) {
                  return RunSeed(planned, seed);
                }) {
  for (const PlannedScenario& planned : plan->scenarios()) {
    if (planned.has_probes)
      probes_.try_emplace(planned.path, &planned.scenario, options->swarm);
  }
  // Only a part lacks probes here, because other parts have made them.
  campaign_.set_on_probes_done([this](std::uint64_t last_probe) {
    for (auto& [path, probes] : probes_) probes.EnsureProbedUpTo(last_probe);
  });
}

SwarmFlags Sweep::FlagsOf(const PlannedScenario& planned) const {
  return planned.unfuzzed_path.empty() && !planned.is_kept() ? options_.swarm
                                                             : SwarmFlags{};
}

std::string Sweep::RunCommandLineOf(const PlannedScenario& planned,
                                    std::uint64_t seed) const {
  std::vector<std::string> settings =
      planned.is_kept() ? VariationSettings(planned, seed) : options_.settings;
  if (ForcesFullEnding(planned, seed)) settings.push_back("run.ending=full");
  return RunCommandLine("run", FlagsOf(planned),
                        planned.path == kSwarmPath ? "" : planned.file(), seed,
                        settings);
}

bool Sweep::ForcesFullEnding(const PlannedScenario& planned,
                             std::uint64_t seed) const {
  const Scenario& base = planned.scenario;
  return seed == options_.first_seed && FlagsOf(planned).enabled &&
         SchemaOf(base).HasKey("run.ending") &&
         (!swarm::HasFullEnding(seed) || base.run.ending != Ending::kFull);
}

ParseResult Sweep::ScenarioOf(const PlannedScenario& planned,
                              std::uint64_t seed, bool is_fatal) {
  if (planned.IsVariation(seed)) return LoadVariation(planned, seed);
  if (planned.has_probes) return probes_.at(planned.path).Generate(seed);
  return (is_fatal ? ScenarioOfFatalSeed : ScenarioOfSeed)(
      FlagsOf(planned), planned.scenario, seed);
}

RunRecord Sweep::RunSeed(const PlannedScenario& planned, std::uint64_t seed) {
  JobIsOverdue();  // so that a short limit does not kill the generator
  const std::int64_t began = CpuNanosWithChildren();
  ParseResult run = ScenarioOf(planned, seed);
  if (!run.ok()) return RecordOfStartFailure(run.diagnostics[0].message);
  if (ForcesFullEnding(planned, seed)) run.scenario->run.ending = Ending::kFull;
  const std::int64_t probe_cpu_ns = CpuNanosWithChildren() - began;
  const bool is_one_of_many =
      planned.is_kept() ? planned.IsVariation(seed) || options_.verifies
                        : options_.swarm.enabled || !planned.pinned_seed;
  RunRequest one{*run.scenario,  seed,     RunCommandLineOf(planned, seed),
                 is_one_of_many, &stacks_, &coverage_,
                 planned.known};
  CacheIfProbe(&one);
  RunRecord record = RunAndJudge(one);
  record.probe_cpu_ns = probe_cpu_ns;
  // The reproducer of a known failure is stale then, which is only a warning.
  if (planned.is_kept() && planned.scenario.known &&
      record.verdict == RunVerdict::kInconclusive)
    record.verdict = RunVerdict::kPassed;
  return record;
}

void Sweep::OnRecord(const RunRecord& record) {
  const RunKey run(record.seed, record.scenario);
  if (record.build != campaign_options_.build ||
      plan_.Find(record.scenario)->identity != record.identity) {
    if (record.verdict == RunVerdict::kFailed)
      outdated_failed_runs_.insert(run);
    return;
  }
  if (const auto probes = probes_.find(record.scenario);
      probes != probes_.end())
    probes->second.RecordReachedSites(record.seed, record);
  if (record.verdict == RunVerdict::kFailed) {
    std::set<RunKey>& runs =
        failed_runs_[{record.signature, plan_.Find(record.scenario)->file()}];
    runs.insert(run);
    if (runs.size() > kMaxRunsPerFix) runs.erase(std::prev(runs.end()));
  }
  if (record.verdict == RunVerdict::kPassed) {
    passed_run_digests_[run] = record.digest;
    if (passed_run_digests_.size() > kMaxPassedReplays)
      passed_run_digests_.erase(passed_run_digests_.begin());
  }
}

// The replays use new worker processes. So they also differ if one run of a
// worker leaves state behind for the next, as rand() does.
void Sweep::RepeatPassedRuns(const SweepEnd& end, SweepOutcome* outcome) {
  const Tally& tally = campaign_.tally();
  std::vector<std::pair<RunKey, std::uint64_t>> runs(
      passed_run_digests_.rbegin(), passed_run_digests_.rend());
  runs.resize(std::min<std::size_t>(
      runs.size(),
      1 + (tally.passed() + tally.expected) / kPassedRunsPerReplay));
  WorkerPool pool(campaign_options_.pool, [&](std::uint64_t job) {
    const auto& [seed, path] = runs[job].first;
    return EncodeRecord(RunSeed(*plan_.Find(path), seed));
  });
  std::uint64_t next = 0;
  pool.Run(
      [&] { return next < runs.size() ? std::optional(next++) : std::nullopt; },
      [&](const JobResult& result) {
        // A busy machine or a `kill` says nothing about determinism.
        if (result.real_ns > campaign_options_.pool.job_timeout_ns ||
            KilledFromOutside(result))
          return;
        const auto record = DecodeRecord(result.output);
        const auto& [run, digest] = runs[result.job];
        if (record.ok() && record->digest == digest &&
            record->verdict == RunVerdict::kPassed)
          return;
        outcome->nondeterministic_runs.push_back(absl::StrCat(
            "the passing seed ", SeedText(run.first), " of ", run.second));
      },
      [&] { return end.tick("", next); });
}

void Sweep::RepeatInThisProcess() {
  for (std::uint64_t n = 0; const auto run = plan_.At(n); ++n)
    RunSeed(plan_.scenarios()[run->scenario], run->seed);
}

CapsuleSpec Sweep::OriginOf(const FailureBucket& bucket) const {
  const auto origin_of = [this](const PlannedScenario& planned) {
    const SwarmFlags flags = FlagsOf(planned);
    FoundBy command{flags.enabled, flags.beyond_fault_tolerance, flags.feature};
    if (!planned.is_kept()) command.settings = options_.settings;
    return OriginOfRun(planned.scenario, std::move(command));
  };
  CapsuleSpec origin = origin_of(*plan_.Find(bucket.examples[0].scenario));
  std::set<std::string> files;
  for (const auto& [path, place] : bucket.scenarios) {
    const PlannedScenario& planned = *plan_.Find(path);
    files.insert(planned.parent_scenarios.begin(),
                 planned.parent_scenarios.end());
    if (!planned.is_kept()) files.insert(planned.file());
    const std::uint64_t runs = campaign_.tally().scenarios.at(path).runs;
    if (planned.pinned_seed ||
        place.count * origin.runs < origin.failed_runs * runs)
      continue;
    origin = origin_of(planned);
    origin.runs = runs;
    origin.failed_runs = place.count;
  }
  origin.signature = bucket.signature;
  origin.scenarios = {files.begin(), files.end()};
  return origin;
}

void Sweep::TryFixesOnFailedRuns(const FailureBucket& bucket,
                                 const RerunOptions& reruns, Causes* causes) {
  const std::string& file = plan_.Find(bucket.examples[0].scenario)->file();
  const std::set<RunKey>& failed = failed_runs_[{bucket.signature, file}];
  std::vector<RunKey> runs(failed.begin(), failed.end());
  runs.resize(
      std::min<std::uint64_t>(runs.size(), reruns.runs.value_or(runs.size())));
  const auto changed = [&](std::size_t run, const SettingsChange& change) {
    const auto& [seed, path] = runs[run];
    const PlannedScenario& planned = *plan_.Find(path);
    // The generator would choose other faults for the changed design.
    ParseResult result = ScenarioOf(planned, seed);
    if (!result.ok()) return result;
    result = ParseScenario(DumpScenario(*result.scenario), "experiment",
                           {.settings = change.settings});
    if (result.ok()) result.scenario->seed = seed;
    if (result.ok() && ForcesFullEnding(planned, seed))
      result.scenario->run.ending = Ending::kFull;
    return result;
  };
  CountRepairedRuns(bucket.signature, runs.size(), changed, reruns, causes);
}

absl::Status Sweep::Save(const SweepEnd& end, bool may_rerun,
                         SweepFailure* failure, SweepOutcome* outcome) {
  const FailureBucket& bucket = *failure->bucket;
  const FailureExample& example = bucket.examples[0];
  const PlannedScenario& planned = *plan_.Find(example.scenario);
  // A run that has killed its worker would kill this process too.
  const bool is_fatal = example.digest == 0;
  ParseResult drawn = ScenarioOf(planned, example.seed, is_fatal);
  if (!drawn.ok())
    return absl::OkStatus();  // --force has accepted a changed file
  Scenario& scenario = *drawn.scenario;
  if (ForcesFullEnding(planned, example.seed))
    scenario.run.ending = Ending::kFull;
  // The sweep checks the marks over all runs, so one run need not reach them.
  if (options_.swarm.enabled || !planned.pinned_seed)
    scenario.expect.marks.clear();
  if (bucket.signature.rule == kEngineHang && options_.run_limit_ns)
    scenario.run.limits.wall = *options_.run_limit_ns;
  failure->directory = results_.File("findings/" + failure->name);
  const std::string reference =
      end.reference(failure->name, failure->directory);
  failure->replay_command = absl::StrCat(ProgramName(), " replay ", reference);
  if (bucket.signature.rule != kViolationNotSeen &&
      !IsKeptAlready(plan_, campaign_.tally(), planned, bucket.signature)) {
    failure->keep_command =
        absl::StrCat(ProgramName(), " keep ", reference, " --known");
  }
  const RerunOptions reruns{
      options_.reruns, workers(),
      [&](std::uint64_t runs) { return end.tick(failure->name, runs); }};
  const FindingLocation place{
      failure->directory, planned.file(), failure->replay_command,
      OriginOf(bucket),
      [&](Causes* causes) { TryFixesOnFailedRuns(bucket, reruns, causes); }};
  // What an earlier call has saved may have been shrunk or edited since.
  const bool was_saved = IsCompleteFinding(place.directory);
  if (!was_saved) {
    WR_RETURN_IF_ERROR(SaveWithoutRerun(
        scenario, example.seed, bucket.signature, example.summary, place));
  }
  if (is_fatal || !may_rerun) return absl::OkStatus();
  WR_ASSIGN_OR_RETURN(FinishedRun run, RunOnce(scenario, example.seed));
  if (!run.ran_to_end()) return absl::OkStatus();
  if (run.result.digest != example.digest || !run.verdict.failed()) {
    if (outdated_failed_runs_.contains({example.seed, example.scenario}))
      return absl::OkStatus();
    outcome->nondeterministic_runs.push_back(failure->name);
    outcome->divergence = NondeterminismText(scenario, example.seed);
    return absl::OkStatus();
  }
  MakePrincipal(bucket.signature, &run.verdict);
  absl::StatusOr<SavedFinding> found =
      was_saved ? ExplainFinding(place, bucket.signature, reruns)
                : SaveFinding(run, place, reruns);
  if (!found.ok() && was_saved) {
    outcome->warnings.emplace_back(found.status().message());
    return absl::OkStatus();
  }
  WR_ASSIGN_OR_RETURN(SavedFinding saved, std::move(found));
  if (saved.report.failure) saved.report.failure->name = failure->name;
  if (!saved.divergence.empty()) {
    outcome->nondeterministic_runs.push_back(failure->name);
    outcome->divergence = saved.divergence;
  }
  failure->report =
      std::make_shared<reports::RunReport>(std::move(saved.report));
  return absl::OkStatus();
}

absl::Status Sweep::SaveFailures(const SweepEnd& end, SweepOutcome* outcome) {
  std::vector<SweepFailure>& failures = outcome->failures;
  failures_ = FailuresOf(plan_, campaign_.tally());
  for (const auto& [name, bucket] : failures_) {
    const FailureExample& example = bucket.examples[0];
    failures.push_back(
        {&bucket, name, example.summary, "",
         outcome->replay_command_of({example.seed, example.scenario})});
    if (!outdated_failed_runs_.contains({example.seed, example.scenario}))
      continue;
    outcome->warnings.push_back(name +
                                " was found before the build or the scenario "
                                "changed, so its replay may differ");
  }
  std::ranges::stable_sort(
      failures, std::greater<>(), [](const SweepFailure& one) {
        return std::tuple(one.bucket->examples[0].severity, one.bucket->count);
      });
  for (std::size_t i = 0; i < failures.size(); ++i) {
    const bool may_rerun =
        i < kMaxExplainedBuckets && end.tick(failures[i].name, 0);
    WR_RETURN_IF_ERROR(Save(end, may_rerun, &failures[i], outcome));
  }
  return absl::OkStatus();
}

absl::StatusOr<SweepOutcome> Sweep::Conclude(const SweepEnd& end) {
  const Tally& tally = campaign_.tally();
  SweepOutcome outcome;
  outcome.plan = &plan_;
  outcome.tally = &tally;
  outcome.resumed = campaign_.resumed_runs();
  outcome.corrupt_lines = campaign_.corrupt_lines();
  outcome.lost = campaign_.lost_runs();
  outcome.missing_parts = end.missing_parts;
  outcome.unfinished = end.unfinished;
  outcome.real_ns = end.real_ns;
  // With parts, the number of workers is unknown; this is the average.
  outcome.workers =
      options_.parts.parts == 0
          ? workers()
          : int(std::max<std::int64_t>(
                1, tally.real_ns / std::max<std::int64_t>(1, end.real_ns)));
  outcome.interrupted = !end.tick("", 0);
  outcome.stopped_at_failure = options_.fail_fast && tally.failed > 0;
  outcome.is_fuzzing = options_.swarm.enabled;
  outcome.results_directory = results_.path();
  outcome.command = RepeatCommandLine(options_, outcome);
  outcome.replay_command_of = [this](const RunKey& run) {
    return RunCommandLineOf(*plan_.Find(run.second), run.first);
  };
  if (!options_.swarm.enabled)
    outcome.without_effect = tally.FaultKindsWithoutEffect(kMinIdleFaults);
  outcome.left_out = FaultsLeftOut(options_.swarm, plan_, tally);
  outcome.untested_scenarios = UntestedScenarios(plan_, tally);
  outcome.unreached_mutants = tally.UnreachedMutants();
  outcome.known = KnownFailureResults(plan_, tally);
  const std::int64_t after_runs = CpuNanosWithChildren();
  outcome.cpu = {.runs_ns = tally.cpu_ns - tally.probe_cpu_ns,
                 .probes_ns = tally.probe_cpu_ns};
  // Parts on this machine are children too, but their records count them.
  if (options_.parts.parts == 0)
    outcome.cpu.other_ns =
        std::max<std::int64_t>(0, after_runs - campaign_.own_cpu_ns());
  if (!outcome.interrupted && !outcome.stopped_at_failure &&
      end.missing_parts.empty()) {
    outcome.marks_missed = MarksMissed(plan_, tally);
    outcome.missed_steps = StepsMissed(plan_, tally);
    RepeatPassedRuns(end, &outcome);
  }
  const std::int64_t after_replays = CpuNanosWithChildren();
  outcome.cpu.replays_ns = after_replays - after_runs;
  WR_RETURN_IF_ERROR(SaveFailures(end, &outcome));
  outcome.cpu.failures_ns = CpuNanosWithChildren() - after_replays;
  WR_RETURN_IF_ERROR(WriteSummaries(options_, results_, outcome));
  return outcome;
}

}  // namespace wringer::sim
