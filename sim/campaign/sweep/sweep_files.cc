#include "sim/campaign/sweep/sweep_files.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_reader.h"
#include "sim/campaign/seed_corpus.h"
#include "sim/cli/campaign/corpus_files.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/explain/divergence_report.h"
#include "sim/explain/finding.h"
#include "sim/cli/investigate.h"
#include "sim/cli/load.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/harness/run.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/verdict/judge.h"

namespace wringer::cli {
namespace {

namespace fs = std::filesystem;

// A capsule is saved for at most this many failure buckets, because each
// capsule takes two runs.
constexpr std::size_t kMaxCapsules = 16;

using sim::ComparedKind;
using sim::KindStatus;

void Flatten(const reports::Json& json, std::string* out) {
  absl::StrAppend(out, json.text, json.negative ? "-" : "", json.magnitude,
                  json.boolean ? "+" : "", "(");
  for (const reports::Json& item : json.items) Flatten(item, out);
  *out += ")";
}

// Describes which runs a sweep was asked to make. Two sweeps can be compared
// if these texts are equal; the build and the contents of the scenarios may
// differ. Empty if `folder` does not contain the description.
std::string SubjectOf(const std::string& folder) {
  const auto text = sim::ReadFile(folder + "/invocation.json");
  if (!text.ok()) return "";
  const auto json = reports::ParseJson(*text);
  if (!json.ok() || json->Find("scenarios") == nullptr) return "";
  constexpr Slice kIgnored[] = {"build", "scenarios", "baseline", "junit",
                                "html"};
  std::string subject;
  for (std::size_t i = 0; i < json->names.size(); ++i) {
    const std::string& name = json->names[i];
    if (absl::c_linear_search(kIgnored, name)) continue;
    subject += name;
    Flatten(json->items[i], &subject);
  }
  for (const std::string& path : json->Find("scenarios")->names) {
    absl::StrAppend(&subject, path, "\n");
  }
  return subject;
}

// False if the sweep in `folder` was interrupted, or has lost runs or parts.
bool IsComplete(const std::string& folder) {
  const auto json =
      reports::ParseJson(sim::ReadFile(folder + "/summary.json").value_or(""));
  if (!json.ok()) return false;
  const reports::Json* code = json->Find("exit_code");
  const reports::Json* lost = json->Find("lost");
  const reports::Json* missing = json->Find("missing_parts");
  return code != nullptr && code->magnitude != sim::kInterrupted &&
         lost != nullptr && lost->magnitude == 0 && missing != nullptr &&
         missing->items.empty();
}

// Repeats the run that showed `kind`, and saves capsule, history and trace in
// `folder`. Returns the path of the capsule, or "" if the original run did not
// finish or the repeated run differs.
absl::StatusOr<std::string> KeepCapsule(const sim::Scenario& scenario,
                                        const sim::FailureKind& kind,
                                        const std::string& folder) {
  // Digest 0: the run killed its worker, and would kill this process too.
  if (kind.digest == 0) return std::string();
  sim::RunOptions options;
  options.seed = kind.seed;
  WR_ASSIGN_OR_RETURN(const sim::RunResult result, sim::Run(scenario, options));
  const sim::Verdict verdict = Judge(scenario, result);
  if (result.digest != kind.digest) {
    Err(absl::StrCat("warning: seed ", sim::SeedText(kind.seed), " of ",
                     kind.scenario,
                     " gave a different run when it was replayed\n",
                     CallDivergenceReport(scenario, kind.seed)));
    return std::string();
  }
  if (verdict.passed()) return std::string();
  const sim::JudgedRun run{scenario, result, verdict};
  WR_ASSIGN_OR_RETURN(const SavedFinding saved,
                      SaveFindingIn(folder, run, Investigate(run)));
  return saved.capsule;
}

}  // namespace

sim::SwarmFlags FlagsOf(const SweepOptions& options,
                        const sim::PlannedScenario& planned) {
  return planned.as_written.empty() ? options.swarm : sim::SwarmFlags{};
}

std::string ReplayBySeed(const SweepOptions& options,
                         const sim::PlannedScenario& planned,
                         std::uint64_t seed) {
  const sim::SwarmFlags flags = FlagsOf(options, planned);
  return RunLine(flags.on ? "run" : "replay", flags,
                 planned.path == sim::kSwarmPath ? "" : planned.file(), seed,
                 options.settings);
}

absl::StatusOr<SweepBaseline> ReadBaseline(const std::string& path) {
  SweepBaseline baseline;
  baseline.place = sim::ResolvedResults(path);
  WR_ASSIGN_OR_RETURN(baseline.kinds, sim::ReadFindings(baseline.place));
  return baseline;
}

SweepBaseline FormerSweep(const std::string& folder) {
  const std::string subject = SubjectOf(folder);
  if (subject.empty()) return {};
  std::error_code error;
  for (const std::string& other :
       sim::ListResults(fs::path(folder).parent_path().string())) {
    if (fs::equivalent(other, folder, error)) continue;
    if (SubjectOf(other) != subject || !IsComplete(other)) continue;
    auto former = ReadBaseline(other);
    if (former.ok()) return *std::move(former);
  }
  return {};
}

// The command that makes the same runs again.
std::string RepeatLine(const SweepOptions& options,
                       const sim::SweepOutcome& o) {
  std::string line =
      absl::StrCat(sim::ProgramName(), options.swarm.on ? " fuzz" : " sweep",
                   sim::SwarmWords(options.swarm));
  for (const std::string& path : options.scenarios) {
    absl::StrAppend(&line, " ", ShellQuoted(path));
  }
  std::uint64_t seeds = 1;
  for (const auto& [path, scenario] : o.tally->scenarios) {
    seeds = std::max(seeds, scenario.runs);
  }
  absl::StrAppend(&line, " --seeds ", options.first_seed, "..",
                  options.last_seed.value_or(options.first_seed + seeds - 1));
  line += sim::SetFlags(options.settings);
  if (options.run_ns) {
    absl::StrAppend(&line, " --run-limit ", *options.run_ns, "ns");
  }
  if (options.worker_bytes) {
    absl::StrAppend(&line, " --worker-memory ", *options.worker_bytes, "B");
  }
  return line;
}

absl::Status KeepFindings(const SweepOptions& options,
                          const sim::ResultsDir& results,
                          sim::SweepOutcome* outcome) {
  outcome->command = RepeatLine(options, *outcome);
  outcome->replay_of = [options,
                        plan = outcome->plan](const sim::RunName& run) {
    return ReplayBySeed(options, *plan->Find(run.second), run.first);
  };
  for (const sim::UndecidedRun& run : outcome->tally->undecided) {
    outcome->undecided_replays.push_back(
        outcome->replay_of({run.seed, run.scenario}));
  }
  std::size_t capsules = 0;
  for (const ComparedKind& listed : outcome->kinds) {
    if (listed.status == KindStatus::kGone) continue;
    const sim::FailureKind& kind = listed.kind;
    outcome->replays[listed.Id()] =
        outcome->replay_of({kind.seed, kind.scenario});
    for (const sim::FailureKind& place : kind.places) {
      if (place.scenario == kind.scenario) continue;
      outcome->replays[absl::StrCat(listed.Id(), " ", place.scenario)] =
          outcome->replay_of({place.seed, place.scenario});
    }
    const sim::PlannedScenario* planned = outcome->plan->Find(kind.scenario);
    const std::string folder =
        results.File(absl::StrCat("findings/", listed.Id()));
    WR_RETURN_IF_ERROR(sim::MakeFolder(folder));
    const std::string scenario = folder + "/scenario.toml";
    const auto draw =
        kind.digest == 0 ? sim::ScenarioOfFatalSeed : sim::ScenarioOfSeed;
    sim::ParseResult run =
        draw(FlagsOf(options, *planned), planned->scenario, kind.seed);
    if (!run.ok()) continue;  // --force has accepted a changed file
    sim::Scenario& drawn = *run.scenario;
    // The sweep checks the marks over all runs, so one run need not reach them.
    if (options.swarm.on || !planned->pinned) drawn.expect.marks.clear();
    if (kind.violation == "engine/hang" && options.run_ns)
      drawn.run.limits.wall = *options.run_ns;
    WR_RETURN_IF_ERROR(
        sim::WriteFile(scenario, sim::DumpScenario(drawn, kind.seed)));
    std::string capsule;
    if (capsules++ < kMaxCapsules && !outcome->interrupted) {
      WR_ASSIGN_OR_RETURN(capsule, KeepCapsule(drawn, kind, folder));
    }
    if (!capsule.empty()) {
      outcome->pages[listed.Id()] = folder + "/report.html";
    }
    outcome->replays[listed.Id()] =
        capsule.empty() ? absl::StrCat(sim::ProgramName(), " replay ",
                                       ShellQuoted(scenario), " --seed ",
                                       sim::SeedText(kind.seed))
                        : absl::StrCat(sim::ProgramName(), " replay ",
                                       ShellQuoted(capsule));
    WR_RETURN_IF_ERROR(
        sim::WriteFile(folder + "/KIND.txt", KindStory(*outcome, listed)));
  }
  return absl::OkStatus();
}

absl::Status WriteSummaries(const SweepOptions& options,
                            const sim::ResultsDir& results,
                            const sim::SweepOutcome& outcome) {
  const std::string junit = SweepJUnit(outcome);
  if (!options.junit.empty()) {
    WR_RETURN_IF_ERROR(sim::WriteFile(options.junit, junit));
  }
  if (!options.html.empty()) {
    WR_RETURN_IF_ERROR(sim::WriteFile(
        options.html,
        SweepPage(outcome, fs::path(options.html).parent_path().string())));
  }
  const char* page = std::getenv("GITHUB_STEP_SUMMARY");
  if (options.github && page != nullptr && *page != '\0') {
    // Append, because other steps of the job write to the same file.
    std::ofstream(page, std::ios::app) << SweepMarkdown(outcome);
  }
  WR_RETURN_IF_ERROR(
      sim::WriteFile(results.File("findings.json"),
                     sim::FindingsJson(outcome.kinds, outcome.tally->runs)));
  WR_RETURN_IF_ERROR(
      sim::WriteFile(results.File("summary.json"), SweepJson(outcome) + "\n"));
  WR_RETURN_IF_ERROR(
      sim::WriteFile(results.File("summary.md"), SweepMarkdown(outcome)));
  WR_RETURN_IF_ERROR(sim::WriteFile(results.File("report.html"),
                                    SweepPage(outcome, results.File(""))));
  return sim::WriteFile(results.File("junit.xml"), junit);
}

absl::Status UpdateCorpus(const SweepOptions& options,
                          const sim::SweepOutcome& outcome) {
  WR_ASSIGN_OR_RETURN(std::vector<sim::CorpusSeed> seeds,
                      ReadSeeds(options.corpus));
  const std::size_t before = seeds.size();
  for (const ComparedKind& listed : outcome.kinds) {
    const sim::FailureKind& kind = listed.kind;
    if (listed.status == KindStatus::kGone) continue;
    const sim::PlannedScenario& planned = *outcome.plan->Find(kind.scenario);
    seeds.push_back(
        {planned.file(), kind.seed, kind.violation,
         sim::RunWords(FlagsOf(options, planned), options.settings)});
  }
  if (seeds.size() == before) return absl::OkStatus();
  return WriteSeeds(options.corpus, std::move(seeds));
}

}  // namespace wringer::cli
