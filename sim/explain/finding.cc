#include "sim/explain/finding.h"

#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "reports/history/jsonl.h"
#include "reports/history/utf8.h"
#include "reports/render/bug_report.h"
#include "reports/render/html.h"
#include "reports/render/run_text.h"
#include "sim/explain/divergence_report.h"
#include "sim/explain/report/print_run.h"
#include "sim/explain/report/program.h"
#include "sim/explain/report/run_report_of.h"
#include "sim/harness/system/host_system.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/triage/capsule.h"
#include "sim/triage/files.h"
#include "sim/triage/shrink/shrinker.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

// Collects the trace around the moments of a violation: its beginning and its
// end, and for a lost write the acknowledgement and the crash.
class TraceExcerpt {
 public:
  explicit TraceExcerpt(const JudgedRun& run)
      : has_load_(run.result.load_began > 0) {
    const Violation* const violation = run.verdict.principal_violation();
    if (violation == nullptr) {
      moments_[run.result.load_ended];
      return;
    }
    moments_[violation->time.from_ns];
    moments_[violation->time.to_ns];
    const reports::Finding* const anomaly = violation->anomaly();
    if (anomaly != nullptr && anomaly->missed_write != reports::kNoOp) {
      const Nanos returned =
          run.result.history.op(anomaly->missed_write).return_ns;
      if (returned < violation->time.to_ns) moments_[returned];
    }
    if (const LostValue* const lost = violation->lost_value())
      moments_[lost->node_stopped_at];
  }

  void Add(const TraceLine& line) {
    constexpr Nanos kBefore = 500 * kMillisecond;
    constexpr Nanos kAfter = 20 * kMillisecond;
    constexpr std::size_t kMaxBytes = 1 << 20;  // for each moment
    // The preload matters only if the run ended in it.
    if (line.in_preload && has_load_) return;
    const auto moment = moments_.lower_bound(line.at - kAfter);
    if (moment == moments_.end() || line.at < moment->first - kBefore) return;
    // The lines nearest to the moment are kept.
    Part& part = moment->second;
    part.lines.push_back(TraceText(line));
    for (part.bytes += part.lines.back().size(); part.bytes > kMaxBytes;
         ++part.omitted) {
      part.bytes -= part.lines.front().size();
      part.lines.pop_front();
    }
  }

  std::string Text() const {
    std::string text;
    for (const auto& [at, part] : moments_) {
      if (!text.empty() && !part.lines.empty()) text += "...\n";
      if (part.omitted > 0)
        absl::StrAppend(&text, "(", part.omitted, " lines omitted)\n");
      for (const std::string& line : part.lines)
        absl::StrAppend(&text, line, "\n");
    }
    return text;
  }

 private:
  struct Part {
    std::deque<std::string> lines;
    std::size_t bytes = 0;
    std::size_t omitted = 0;
  };
  const bool has_load_;
  std::map<Nanos, Part> moments_;
};

std::string PathIn(const FindingLocation& place, Slice file) {
  return absl::StrCat(place.directory, "/", file);
}

// WriteReports writes this file last.
constexpr char kBugReportFile[] = "bug-report.md";

// `about` has the origin.
Scenario CapsuleOf(const FinishedRun& run, CapsuleSpec about,
                   const FindingLocation& place) {
  about.build = BuildLine();
  about.summary = BriefReportOf({run.scenario, run.result, run.verdict,
                                 place.scenario_path, place.replay_command})
                      .headline;
  return MakeCapsule(run.judged(), std::move(about));
}

// Repeats the run from its capsule, to record the trace and what the report
// shows.
absl::StatusOr<SavedFinding> WriteReports(const FinishedRun& run,
                                          const Scenario& capsule,
                                          std::optional<Causes> causes,
                                          const FindingLocation& place) {
  if (causes && place.test_preventions) place.test_preventions(&*causes);
  const RunToReport printed{capsule,
                            run.result,
                            run.verdict,
                            place.scenario_path,
                            place.replay_command,
                            run.real_ns,
                            causes ? &*causes : nullptr,
                            place.directory};
  Reporter reporter(printed);
  TraceExcerpt trace(run.judged());
  RunOptions options;
  if (const HostSystem* host = HostSystemOf(capsule))
    host->SaveNodesTo(PathIn(place, "nodes"), &options);
  options.run_observers = reporter.run_observers();
  options.trace_sink = [&](const TraceLine& line) {
    trace.Add(line);
    reporter.OnTrace(line);
  };
  WR_ASSIGN_OR_RETURN(const bool same, RepeatRun(printed.judged(), options));
  SavedFinding saved{reporter.Finish(same)};
  if (!same) saved.divergence = NondeterminismText(capsule, run.result.seed);
  const std::pair<Slice, std::string> files[] = {
      {"history.jsonl", reports::WriteJsonl(run.result.history)},
      {"trace.txt", reports::PrintableLines(trace.Text())},
      {"report.html", reports::RunPage(saved.report)},
      {"report.json", reports::RunJson(saved.report) + "\n"},
      {kBugReportFile, reports::BugReportMarkdown(saved.report)}};
  for (const auto& [name, text] : files)
    WR_RETURN_IF_ERROR(WriteFile(PathIn(place, name), text));
  return saved;
}

// Nullopt if nothing could be removed within the budget.
std::optional<ShrinkResult> Shrink(const FinishedRun& run,
                                   TrialRunner* reruns) {
  const TargetFailure& target = reruns->target();
  std::vector<Scenario> starts =
      ShrinkCandidatesOf(run.scenario, run.result, target);
  // The budget may end before the list is shorter, and Load reads only 4 MiB.
  constexpr std::size_t kMaxListedBytes = 3 << 20;
  if (starts.size() > 1 && DumpScenario(starts[0]).size() > kMaxListedBytes)
    starts.erase(starts.begin());
  // The same run needs no rerun. Listed operations may make a difference.
  if (starts[0].workload.script == run.scenario.workload.script) {
    reruns->Remember(starts[0], TrialOf(run.judged(), target));
  }
  ShrinkOptions options = ShrinkOptionsFor(target);
  options.keeps = run.scenario.source;
  ShrinkResult shrunk = Shrinker(reruns, options, {}).RunFirstFailing(starts);
  if (!shrunk.reproduced || SizeOf(shrunk.scenario) == shrunk.before)
    return std::nullopt;
  return shrunk;
}

// The experiments after shrinking. Most of their runs are known from that.
Causes CausesAfterShrinking(const FinishedRun& run, TrialRunner* reruns) {
  const RerunBudget whole = BudgetOf(run.scenario, reruns->options());
  reruns->SetBudget({whole.events / 4, whole.min_runs / 4, whole.max_runs / 4});
  return FindCauses(run.judged(), SettingTrials::kSuggestedFixes, reruns);
}

}  // namespace

bool HasGeneratedFaults(const Scenario& scenario) {
  return scenario.source.generated || scenario.faults.random.has_value();
}

SettingTrials SettingTrialsFor(const Scenario& scenario) {
  const bool shrunk = scenario.capsule && scenario.capsule->shrunk_from;
  return shrunk || scenario.source.generated ? SettingTrials::kSuggestedFixes
                                             : SettingTrials::kAll;
}

ShrunkFrom MakeShrunkFrom(const RunResult& original, bool complete) {
  const auto faults =
      absl::c_count_if(original.ledger.entries(), [](const LedgerEntry& entry) {
        return entry.fault.kind != FaultKind::kHeal;
      });
  return {original.seed, std::uint64_t(faults),
          original.metrics.operations.called, complete};
}

absl::StatusOr<SavedFinding> SaveFinding(const FinishedRun& run,
                                         const FindingLocation& place,
                                         RerunOptions options) {
  WR_RETURN_IF_ERROR(CreateDirectories(place.directory));
  CapsuleSpec origin = place.origin;
  if (run.scenario.capsule)
    origin.shrunk_from = run.scenario.capsule->shrunk_from;
  const Scenario capsule = CapsuleOf(run, origin, place);
  WR_RETURN_IF_ERROR(
      WriteFile(PathIn(place, kCapsuleFile), DumpScenario(capsule)));
  if (!HasTargetFailure(run.verdict) || options.runs == 0u)
    return WriteReports(run, capsule, std::nullopt, place);
  if (!HasGeneratedFaults(run.scenario)) {
    const Causes causes = FindCauses(
        run.judged(), SettingTrialsFor(run.scenario), std::move(options));
    return WriteReports(run, capsule, causes, place);
  }
  TrialRunner reruns(run.scenario, TargetFailureOf(run.judged()),
                     std::move(options));
  if (const std::optional<ShrinkResult> shrunk = Shrink(run, &reruns)) {
    absl::StatusOr<FinishedRun> small =
        RunOnce(shrunk->scenario, *shrunk->scenario.seed);
    if (small.ok()) MakePrincipal(reruns.target().signature, &small->verdict);
    // Otherwise the system is not deterministic, and the original is explained.
    if (small.ok() && small->verdict.failing_violation() != nullptr &&
        Matches(reruns.target().signature,
                *small->verdict.failing_violation())) {
      absl::StatusOr<SavedFinding> replaced = ReplaceFinding(
          *small, MakeShrunkFrom(run.result, shrunk->complete), place, &reruns);
      if (!absl::IsFailedPrecondition(replaced.status())) return replaced;
    }
  }
  const Causes causes = CausesAfterShrinking(run, &reruns);
  return WriteReports(run, capsule, causes, place);
}

bool IsCompleteFinding(const std::string& directory) {
  const std::filesystem::path path(directory);
  std::error_code error;
  return std::filesystem::exists(path / kCapsuleFile, error) &&
         std::filesystem::exists(path / kBugReportFile, error);
}

absl::StatusOr<SavedFinding> ExplainFinding(const FindingLocation& place,
                                            const Signature& failure,
                                            RerunOptions options) {
  const std::string path = PathIn(place, kCapsuleFile);
  const absl::Status changed = absl::FailedPreconditionError(absl::StrCat(
      path, " no longer shows its failure; to save it again, move ",
      place.directory, " elsewhere and resume the sweep"));
  const ParseResult loaded = LoadScenarioFile(path, {});
  if (!loaded.ok() || !loaded.scenario->seed) return changed;
  const Scenario& capsule = *loaded.scenario;
  WR_ASSIGN_OR_RETURN(FinishedRun run, RunOnce(capsule, *capsule.seed));
  if (!run.ran_to_end() || !run.verdict.failed()) return changed;
  MakePrincipal(failure, &run.verdict);
  std::optional<Causes> causes;
  if (HasTargetFailure(run.verdict) && options.runs != 0u) {
    causes =
        FindCauses(run.judged(), SettingTrialsFor(capsule), std::move(options));
    if (place.test_preventions) place.test_preventions(&*causes);
  }
  return SavedFinding{
      RunReportOf({capsule, run.result, run.verdict, place.scenario_path,
                   place.replay_command, run.real_ns,
                   causes ? &*causes : nullptr, place.directory})};
}

absl::StatusOr<SavedFinding> ReplaceFinding(const FinishedRun& shrunk,
                                            const ShrunkFrom& from,
                                            const FindingLocation& place,
                                            TrialRunner* reruns) {
  CapsuleSpec origin = place.origin;
  origin.signature = reruns->target().signature;
  origin.shrunk_from = from;
  const Scenario capsule = CapsuleOf(shrunk, origin, place);
  std::error_code error;
  std::filesystem::copy_file(
      PathIn(place, kCapsuleFile), PathIn(place, kOriginalFile),
      std::filesystem::copy_options::skip_existing, error);
  if (error)
    return absl::UnavailableError(absl::StrCat(
        "cannot write ", PathIn(place, kOriginalFile), ": ", error.message()));
  WR_RETURN_IF_ERROR(
      WriteScenarioFile(PathIn(place, kCapsuleFile), DumpScenario(capsule)));
  const Causes causes = CausesAfterShrinking(shrunk, reruns);
  return WriteReports(shrunk, capsule, causes, place);
}

absl::StatusOr<Scenario> CapsuleOfScenario(const std::string& path,
                                           const Scenario& scenario) {
  if (!scenario.seed)
    return absl::FailedPreconditionError(path + " has no seed");
  WR_ASSIGN_OR_RETURN(const FinishedRun run, RunOnce(scenario, *scenario.seed));
  if (run.verdict.principal_violation() == nullptr)
    return absl::FailedPreconditionError(path + " has no violation");
  CapsuleSpec about;
  about.build = BuildLine();
  about.summary =
      BriefReportOf({run.scenario, run.result, run.verdict, path, ""}).headline;
  return MakeCapsule(run.judged(), std::move(about));
}

absl::Status SaveWithoutRerun(const Scenario& scenario, std::uint64_t seed,
                              const Signature& signature,
                              const std::string& summary,
                              const FindingLocation& place) {
  WR_RETURN_IF_ERROR(CreateDirectories(place.directory));
  CapsuleSpec about = place.origin;
  about.build = BuildLine();
  about.summary = summary;
  WR_RETURN_IF_ERROR(WriteFile(
      PathIn(place, kCapsuleFile),
      DumpScenario(MakeCapsule(scenario, seed, signature, std::move(about)))));
  // A sweep that was killed while it saved another run may have left this file.
  std::error_code error;
  std::filesystem::remove(PathIn(place, kOriginalFile), error);
  return absl::OkStatus();
}

}  // namespace wringer::sim
