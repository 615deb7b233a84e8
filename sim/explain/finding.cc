#include "sim/explain/finding.h"

#include <filesystem>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"
#include "reports/history/jsonl.h"
#include "reports/render/html.h"
#include "reports/render/story.h"
#include "sim/triage/capsule.h"
#include "sim/campaign/results_dir.h"
#include "sim/explain/divergence_report.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/explain/failure.h"
#include "sim/explain/report/bug_report.h"
#include "sim/explain/report/cause_words.h"
#include "sim/explain/report/print_run.h"
#include "sim/explain/report/run_report_of.h"
#include "sim/harness/system/runs_on_host.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/verdict/judge.h"

namespace wringer::cli {
namespace {

namespace fs = std::filesystem;

constexpr char kCapsule[] = "capsule.toml";
constexpr Nanos kTraceBefore = 500 * kMillisecond;
constexpr Nanos kTraceAfter = 20 * kMillisecond;
constexpr std::size_t kMaxTraceBytes = 4 << 20;

// Collects the trace lines of a time window. If they exceed kMaxTraceBytes, a
// last line says how many were dropped.
class TraceText {
 public:
  TraceText(Nanos from, Nanos to) : from_(from), to_(to) {}
  void Add(const sim::TraceLine& line) {
    if (line.at < from_ || line.at > to_) return;
    if (text_.size() > kMaxTraceBytes) {
      ++cut_;
      return;
    }
    absl::StrAppend(&text_, sim::TraceText(line), "\n");
  }
  std::string Take() {
    if (cut_ > 0) absl::StrAppend(&text_, "(", cut_, " more lines omitted)\n");
    return std::move(text_);
  }

 private:
  const Nanos from_;
  const Nanos to_;
  std::string text_;
  std::size_t cut_ = 0;
};

std::string ReadmeText(const sim::Scenario& capsule,
                       const sim::RunResult& result,
                       const sim::Verdict& verdict, const SavedFinding& saved) {
  const sim::CapsuleSpec& spec = *capsule.capsule;
  std::string out = absl::StrCat(
      spec.violation, ": ", spec.summary, "\n\n", "scenario  ", capsule.name,
      "\nseed      ", sim::SeedText(result.seed), "\nbuild     ", spec.build,
      "\ndigest    ", sim::DigestText(result.digest), "\n\n");
  if (const auto* finding = FindingOf(verdict, FailureOf(verdict))) {
    absl::StrAppend(
        &out,
        reports::StoryText(result.history, *finding,
                           {.color = false, .ascii = true, .width = 80}),
        "\n");
  }
  absl::StrAppend(&out,
                  sim::CausesText(saved.causes, saved.why,
                                  {.color = false, .ascii = true, .width = 80}),
                  "\n");
  for (const char* command : {"replay", "explain", "shrink"}) {
    absl::StrAppend(&out, sim::ProgramName(), " ", command, " ",
                    ShellQuoted(saved.capsule), "\n");
  }
  return out;
}

// The directories below `results`/findings that have a capsule.
std::set<fs::path> FindingsIn(const fs::path& results) {
  std::set<fs::path> folders;
  std::error_code error;
  for (fs::directory_iterator it(results / "findings", error), end;
       !error && it != end; it.increment(error)) {
    std::error_code ignored;
    if (fs::exists(it->path() / kCapsule, ignored)) folders.insert(it->path());
  }
  return folders;
}

std::string FindingNames(const std::set<fs::path>& findings) {
  std::vector<std::string> names;
  for (const fs::path& one : findings) names.push_back(one.filename().string());
  return absl::StrJoin(names, ", ");
}

}  // namespace

std::optional<std::string> CapsuleNamed(const CommonOptions& common,
                                        const std::string& name) {
  std::error_code error;
  if (name.empty()) return name;
  const fs::path path(name);
  if (fs::exists(path / kCapsule, error)) return (path / kCapsule).string();
  if (fs::exists(path, error)) {
    const std::set<fs::path> folders = FindingsIn(path);
    if (folders.empty()) return name;
    if (folders.size() == 1) return (*folders.begin() / kCapsule).string();
    PrintError(absl::StrCat(name, " has ", folders.size(), " findings"),
               "specify one of: " + FindingNames(folders));
    return std::nullopt;
  }
  for (const std::string& results : sim::ListResults(common.out)) {
    for (const fs::path& folder : FindingsIn(results)) {
      const std::string own = folder.filename().string();
      if (own == name || own.ends_with("-" + name)) {
        return (folder / kCapsule).string();
      }
    }
  }
  // Only the name of a bucket has neither a directory nor an extension.
  if (name.find_first_of("./") != std::string::npos) return name;
  const std::set<fs::path> latest = FindingsIn(fs::path(common.out) / "latest");
  PrintError(absl::StrCat("\"", name,
                          "\" is neither a file nor a known failure bucket"),
             latest.empty()
                 ? absl::StrCat("to list the saved buckets: ls ",
                                ShellQuoted(common.out), "/*/findings")
                 : "buckets in the latest results: " + FindingNames(latest));
  return std::nullopt;
}

absl::StatusOr<SavedFinding> SaveFindingIn(const std::string& folder,
                                           const sim::JudgedRun& run,
                                           const sim::Causes& causes) {
  const sim::Scenario& scenario = run.scenario;
  const sim::RunResult& result = run.result;
  const sim::Verdict& verdict = run.verdict;
  const sim::Failure failure = FailureOf(run);
  const fs::path place(folder);
  SavedFinding saved;
  saved.capsule = (place / kCapsule).string();
  const sim::Scenario capsule = sim::MakeCapsule(
      scenario, result, sim::CapsuleVerdictOf(run), sim::BuildLine());
  WR_RETURN_IF_ERROR(sim::WriteFile(saved.capsule, sim::DumpScenario(capsule)));
  WR_RETURN_IF_ERROR(sim::WriteFile((place / "history.jsonl").string(),
                                    reports::WriteJsonl(result.history)));
  const Nanos seen = SeenAt(result, verdict, failure);
  const Nanos at = seen < 0 ? result.load_ended : seen;
  TraceText trace(at - kTraceBefore, at + kTraceAfter);
  sim::Reporter reporter(
      sim::PrintedRun{.scenario = scenario,
                      .result = result,
                      .verdict = verdict,
                      .path = capsule.name,
                      .replay = absl::StrCat(sim::ProgramName(), " replay ",
                                             ShellQuoted(saved.capsule)),
                      .causes = &causes});
  sim::RunOptions options;
  options.seed = result.seed;
  if (const sim::RunsOnHost* host = sim::HostSystemOf(scenario)) {
    host->KeepNodesIn((place / "nodes").string(), &options);
  }
  options.run_observers = reporter.run_observers();
  options.trace_sink = [&](const sim::TraceLine& line) {
    // The preload matters only if the run ended in it.
    if (!line.in_preload || result.load_began == 0) trace.Add(line);
    reporter.OnTrace(line);
  };
  WR_ASSIGN_OR_RETURN(const sim::RunResult again, sim::Run(capsule, options));
  saved.verified =
      again.digest == result.digest &&
      FailureOf(Judge(capsule, again)).fingerprint == failure.fingerprint;
  WR_RETURN_IF_ERROR(
      sim::WriteFile((place / "trace.txt").string(), trace.Take()));
  const reports::RunReport report =
      reporter.Finish(again.digest == result.digest);
  saved.causes = report.causes;
  saved.why = report.why;
  WR_RETURN_IF_ERROR(sim::WriteFile((place / "report.html").string(),
                                    reports::RunPage(report)));
  WR_RETURN_IF_ERROR(sim::WriteFile(
      (place / "bug-report.md").string(),
      sim::BugReportMarkdown({capsule, result, verdict}, report)));
  WR_RETURN_IF_ERROR(
      sim::WriteFile((place / "README.txt").string(),
                     ReadmeText(capsule, result, verdict, saved)));
  return saved;
}

std::string ReplayText(const sim::Scenario& scenario, std::uint64_t seed,
                       bool same, const reports::Style& style) {
  if (same) return "Verified by one replay: same digest, same verdict.\n";
  return style.Paint(reports::Color::kBad,
                     "NOT DETERMINISTIC: a second run was different; see "
                     "`verify`.\n") +
         CallDivergenceReport(scenario, seed);
}

absl::Status KeepRun(const CommonOptions& common, const sim::JudgedRun& run,
                     const sim::Causes& causes, const reports::Style& style,
                     std::string* replay, std::string* said) {
  WR_ASSIGN_OR_RETURN(
      const std::string folder,
      sim::MakeDatedFolder(common.out,
                           absl::StrCat("run-", sim::Build().commit)));
  const std::string place = absl::StrCat(
      folder, "/findings/", FindingName(run.verdict, FailureOf(run.verdict)));
  WR_RETURN_IF_ERROR(sim::MakeFolder(place));
  WR_ASSIGN_OR_RETURN(const SavedFinding saved,
                      SaveFindingIn(place, run, causes));
  *replay =
      absl::StrCat(sim::ProgramName(), " replay ", ShellQuoted(saved.capsule));
  *said = absl::StrCat(
      sim::CausesText(saved.causes, saved.why, style), "\nSaved    ", place,
      "/     (report.html, bug-report.md, capsule, history, trace",
      sim::HostSystemOf(run.scenario) != nullptr ? ", logs, disks)\n" : ")\n",
      ReplayText(run.scenario, run.result.seed, saved.verified, style));
  return absl::OkStatus();
}

}  // namespace wringer::cli
