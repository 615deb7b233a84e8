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
#include "reports/render/annotations.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/campaign/sweep/sweep.h"
#include "sim/campaign/sweep/sweep_plan.h"
#include "sim/cli/campaign/parts.h"
#include "sim/cli/campaign/sweep_progress.h"
#include "sim/cli/commands.h"
#include "sim/cli/failure_reference.h"
#include "sim/cli/load.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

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
      return PrintToolError(status);
  }
}

class SweepCommand {
 public:
  SweepCommand(const CommonOptions& common, sim::SweepOptions options)
      : common_(common), options_(std::move(options)) {}

  int Run() {
    // --runs 0 only creates the results directory. Other processes (parts of
    // the campaign) execute the runs later.
    const bool only_prepare = options_.runs == 0u && options_.resume.empty();
    if (only_prepare) options_.runs.reset();
    if (const int code = Prepare(); code != sim::kHeld) return code;
    if (only_prepare) return PrintResultsDirectory();
    CatchInterrupts();
    campaign_ =
        &sweep_.emplace(&options_, &*plan_, &*results_, PartOf(options_.parts))
             .campaign();
    const bool divided = options_.parts.parts > 0;
    const auto learn = [this](const sim::RunRecord& record, bool) {
      sweep_->OnRecord(record);
    };
    if (!options_.resume.empty() || divided) {
      const absl::Status resumed = campaign_->Resume(options_.force, learn);
      if (!resumed.ok()) return ExitCodeOf(resumed);
    }
    if (PartOf(options_.parts)) {
      return RunOnePart(common_, options_.parts, campaign_, learn);
    }
    HeaderLine();
    SweepProgress screen(common_, &campaign_->tally(),
                         campaign_->resumed_runs(), TotalRuns(),
                         options_.time_budget_ns);
    const auto on_record = [&](const sim::RunRecord& record, bool new_bucket) {
      if (options_.jsonl) PrintStdout(sim::EncodeRecord(record) + "\n");
      screen.OnRecord(record, new_bucket);
      sweep_->OnRecord(record);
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
    if (interrupted == 0) PrintMissingParts(missing_, MakePartitioned());
    return code;
  }

 private:
  bool OnlyCollects() const {
    return options_.parts.parts == 0 &&
           (options_.time_budget_ns == 0 || options_.runs == 0u);
  }

  // For a process that only collects: finds the runs that should have a record.
  void FindGaps() {
    missing_ = UnfinishedParts(*results_);
    const std::vector<sim::Part> ended = FinishedParts(*results_);
    for (const sim::Part& part : ended) campaign_->FindLostRunsOf(part);
    unfinished_ =
        ended.empty() && !options_.began_with_budget && HasMissingRuns();
  }

  bool HasMissingRuns() const {
    return campaign_->tally().runs < plan_->size().value_or(0);
  }

  // A sweep with a time budget or without a last seed has no run that it owes.
  bool IsFinished() const {
    if (interrupted != 0 || !missing_.empty() || unfinished_ ||
        !campaign_->lost_runs().empty() || campaign_->tally().runs == 0)
      return false;
    return options_.time_budget_ns > 0 || !HasMissingRuns() ||
           (options_.fail_fast && campaign_->tally().failed > 0);
  }

  int PrintResultsDirectory() const {
    std::string json;
    reports::JsonWriter(&json)
        .Object()
        .Field("format", "wringer-sweep-prepared-1")
        .Field("results", results_->path())
        .End();
    PrintStdout((common_.json ? json : results_->path()) + "\n");
    return sim::kHeld;
  }

  PartitionedCampaign MakePartitioned() const {
    PartitionedCampaign divided;
    divided.campaign = campaign_;
    divided.results = &*results_;
    divided.workers = options_.workers;
    divided.part_arguments = {"sweep", "--resume", results_->path()};
    divided.collect_command = ResumeLine();
    const auto add = [&](const char* flag, const std::string& value) {
      divided.part_arguments.insert(divided.part_arguments.end(),
                                    {flag, value});
    };
    if (options_.worker_bytes) {
      add("--worker-memory", absl::StrCat(*options_.worker_bytes, "B"));
    }
    if (options_.run_limit_ns)
      add("--run-limit", absl::StrCat(*options_.run_limit_ns, "ns"));
    if (options_.force) divided.part_arguments.push_back("--force");
    // If this process only collects, a missing part uses the stored budget.
    if (OnlyCollects()) {
      divided.collect_command += " --for 0s";
      return divided;
    }
    if (options_.time_budget_ns) {
      // Local parts run one after another, so they share the time.
      const sim::PartFlags& flags = options_.parts;
      const bool local = flags.runner.empty() || flags.runner == "local";
      const auto turns =
          local && flags.parts > 0 ? std::int64_t(flags.parts) : 1;
      add("--for", absl::StrCat(*options_.time_budget_ns / turns, "ns"));
      absl::StrAppend(&divided.collect_command, " --for 0s");
    }
    if (options_.runs) {
      add("--runs", absl::StrCat(*options_.runs));
      absl::StrAppend(&divided.collect_command, " --runs ", *options_.runs);
    }
    return divided;
  }

  std::string ResumeLine() const {
    return absl::StrCat(sim::ProgramName(),
                        options_.swarm.enabled ? " fuzz" : " sweep",
                        " --resume ", ShellQuoted(results_->path()));
  }

  absl::Status RunAllParts(const sim::Campaign::OnRecord& on_record,
                           SweepProgress* screen) {
    const std::uint64_t count = options_.parts.parts;
    WR_ASSIGN_OR_RETURN(
        missing_, RunParts(options_.parts, MakePartitioned(), on_record,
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
      std::vector<std::string> warnings;
      const absl::Status read = sim::ReadInvocation(
          results_->File("invocation.json"), &options_, &warnings);
      for (const std::string& warning : warnings) PrintWarning(warning);
      if (!read.ok()) return PrintError(read.message());
    }
    if (options_.seeds_from_commit) {
      const auto seed = sim::SeedOfCommit();
      if (!seed.ok()) return PrintError(seed.status().message());
      options_.first_seed = *seed;
    }
    if (!CanWriteTo(options_.junit, "--junit") ||
        !CanWriteTo(options_.html, "--html")) {
      return sim::kUsage;
    }
    if (!AreSafeToSave(options_.settings)) return sim::kUsage;
    std::vector<settings::Diagnostic> diagnostics;
    settings::InputError error;
    plan_ = sim::PlanSweep(options_, &diagnostics, &error);
    PrintDiagnostics(common_, diagnostics);
    if (!error.ok()) return PrintError(error.message, error.help);
    if (!plan_) return sim::kUsage;
    return options_.resume.empty() ? MakeResults() : sim::kHeld;
  }

  int MakeResults() {
    absl::StatusOr<sim::ResultsDir> results = sim::ResultsDir::Create(
        common_.output_directory,
        absl::StrCat("sweep-", sim::GetBuildInfo().commit));
    if (!results.ok()) return PrintToolError(results.status());
    results_.emplace(std::move(*results));
    const absl::Status written = sim::WriteFile(
        results_->File("invocation.json"), InvocationJson(options_, *plan_));
    if (!written.ok()) return PrintToolError(written);
    sim::PruneResults(common_.output_directory, "sweep", sim::kKeptCampaigns);
    return sim::kHeld;
  }

  std::optional<std::uint64_t> TotalRuns() const {
    const auto all = plan_->size();
    if (!options_.runs) return all;
    return all ? std::min(*all, *options_.runs) : options_.runs;
  }

  void HeaderLine() const {
    if (common_.json || options_.jsonl) return;
    std::vector<const sim::PlannedScenario*> files;
    std::size_t kept = 0;
    for (const sim::PlannedScenario& planned : plan_->scenarios()) {
      kept += planned.is_kept();
      if (planned.unfuzzed_path.empty() && !planned.is_kept())
        files.push_back(&planned);
    }
    const std::uint64_t parts = options_.parts.parts;
    std::string text = absl::StrCat(
        common_.verbose > 0 ? sim::BuildLine() + "\n" : "",
        files.size() == 1 ? files[0]->path
                          : Pluralize(files.size(), "scenario"),
        kept > 0 ? " and " + Pluralize(kept, "kept failure") : "",
        "   seeds from ", sim::SeedText(options_.first_seed), "   ",
        parts > 0 ? Pluralize(parts, "part")
                  : Pluralize(sweep_->workers(), "worker"),
        "\n");
    const auto with_random = absl::c_count_if(files, [](const auto* file) {
      return file->scenario.faults.random.has_value();
    });
    if (options_.swarm.enabled && files.size() == 1) {
      absl::StrAppend(&text, "  ", sim::FuzzedText(files[0]->scenario), "\n");
    } else if (options_.swarm.enabled && with_random > 0) {
      absl::StrAppend(&text, "  no faults are added to the ",
                      Pluralize(std::size_t(with_random), "scenario"),
                      " with [faults.random]\n");
    }
    if (campaign_->resumed_runs() > 0) {
      absl::StrAppend(&text, "  resuming after ",
                      sim::Plural(campaign_->resumed_runs(), "completed run"),
                      " in ", results_->path(), "\n");
    }
    PrintStdout(text);
  }

  int Conclude(std::int64_t real_ns) {
    const absl::StatusOr<sim::SweepOutcome> outcome = ConcludeWithProgress(
        common_, {real_ns, missing_, unfinished_}, &*sweep_);
    if (!outcome.ok()) return PrintToolError(outcome.status());
    if (IsFinished()) results_->MarkFinished().IgnoreError();
    if (common_.json) {
      const std::string json = SweepJson(*outcome) + "\n";
      PrintStdout(options_.github ? reports::JsonWithoutGithubCommands(json)
                                  : json);
    } else if (!options_.jsonl) {
      const std::string text =
          SweepText(*outcome, StyleFor(common_, 1), common_.verbose > 0);
      PrintStdout(options_.github ? reports::WithoutGithubCommands(text)
                                  : text);
      if (outcome->interrupted)
        PrintStdout(absl::StrCat("  ", ResumeLine(),
                                 PartFlagsText(options_.parts), "\n"));
    }
    if (options_.github) {
      // GitHub reads annotations from both streams. JSON needs stdout alone.
      (common_.json || options_.jsonl ? PrintStderr : PrintStdout)(
          SweepAnnotations(*outcome));
    }
    return outcome->exit_code();
  }

  const CommonOptions& common_;
  sim::SweepOptions options_;
  std::optional<sim::SeedPlan> plan_;
  std::optional<sim::ResultsDir> results_;
  std::optional<sim::Sweep> sweep_;
  sim::Campaign* campaign_ = nullptr;  // that of `sweep_`
  std::vector<sim::Part> missing_;     // parts that did not end
  bool unfinished_ = false;            // see SweepOutcome
};

}  // namespace

int SweepScenarios(const CommonOptions& common,
                   const sim::SweepOptions& options) {
  return SweepCommand(common, options).Run();
}

}  // namespace wringer::cli
