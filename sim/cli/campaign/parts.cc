#include "sim/cli/campaign/parts.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "sim/campaign/sweep/host.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

constexpr std::uint64_t kMaxParts = 10'000;
constexpr std::size_t kLogLinesShown = 3;
constexpr std::size_t kMaxMissingPartsShown = 5;

std::string QuotedWords(const std::vector<std::string>& words) {
  std::vector<std::string> quoted;
  for (const std::string& word : words) quoted.push_back(ShellQuoted(word));
  return absl::StrJoin(quoted, " ");
}

// The shell command that runs a part. `number` is not quoted, because it may
// be a placeholder such as $SLURM_ARRAY_TASK_ID.
std::string CommandOf(const sim::PartFlags& flags,
                      const PartitionedCampaign& divided,
                      const std::string& number, int workers) {
  return absl::StrCat(ShellQuoted(sim::ExecutablePath()), " ",
                      QuotedWords(divided.part_arguments), " --quiet -j ",
                      workers, " --part ", number, "/", flags.parts);
}

// The last lines of the part's log. If that log is missing or empty, uses the
// log of the runner, which starts the parts.
std::string LogTail(const sim::ResultsDir& results, const sim::Part& part) {
  for (const std::string& name :
       {absl::StrCat(part.number), std::string("runner")}) {
    const auto text =
        sim::ReadFile(results.File(absl::StrCat("logs/", name, ".log")));
    if (!text.ok()) continue;
    std::vector<std::string> lines =
        absl::StrSplit(*text, '\n', absl::SkipWhitespace());
    if (lines.empty()) continue;
    const std::size_t skipped =
        lines.size() - std::min(lines.size(), kLogLinesShown);
    lines.erase(lines.begin(), lines.begin() + std::ptrdiff_t(skipped));
    return absl::StrCat("\n  ", absl::StrJoin(lines, "\n  "), "\n  see ",
                        results.File("logs"));
  }
  return "";
}

absl::StatusOr<sim::Part> PartOfFile(const std::filesystem::path& file) {
  const std::string name = file.filename().string();
  return sim::ParsePart(
      absl::StrReplaceAll(name.substr(0, name.find('.')), {{"-of-", "/"}}));
}

}  // namespace

int CheckPartFlags(const sim::PartFlags& flags, bool resumes) {
  const bool starts = !flags.runner.empty() || flags.parts > 0;
  if (!flags.part.empty()) {
    if (starts) {
      return PrintError(
          "--part runs one part; --runner and --parts start all parts",
          "omit --part, or the other two");
    }
    if (!resumes) {
      return PrintError("--part requires --resume RESULTS",
                        "--runner and --parts create this directory");
    }
    const auto part = sim::ParsePart(flags.part);
    return part.ok() ? sim::kHeld : PrintError(part.status().message());
  }
  const bool local = flags.runner.empty() || flags.runner == "local";
  if (!flags.hosts.empty() && flags.runner != "parallel") {
    return PrintError("--sshlogin requires --runner parallel");
  }
  if (flags.parts == 0 && !local) {
    return PrintError(
        absl::StrCat("--runner ", flags.runner, " requires --parts N"),
        "N is the number of jobs; each uses one CPU unless -j is given");
  }
  if (flags.parts > kMaxParts) {
    return PrintError(absl::StrCat("--parts must be at most ", kMaxParts));
  }
  if (flags.runner == "slurm" && !sim::IsOnPath("sbatch")) {
    return PrintError(
        "--runner slurm requires sbatch",
        "start this on a machine of the Slurm cluster, or install "
        "the package slurm-client");
  }
  if (flags.runner == "parallel" && !sim::IsOnPath("parallel")) {
    return PrintError("--runner parallel requires GNU parallel",
                      "install the package parallel, or use --runner local");
  }
  return sim::kHeld;
}

std::optional<sim::Part> PartOf(const sim::PartFlags& flags) {
  if (flags.part.empty()) return std::nullopt;
  return *sim::ParsePart(flags.part);
}

absl::StatusOr<sim::ResultsDir> OpenResults(const std::string& path,
                                            const sim::PartFlags& flags) {
  const std::optional<sim::Part> part = PartOf(flags);
  return part ? sim::ResultsDir::OpenForPart(path, *part)
              : sim::ResultsDir::Open(path);
}

int RunOnePart(const CommonOptions& common, const sim::PartFlags& flags,
               sim::Campaign* campaign,
               const sim::Campaign::OnRecord& on_record) {
  const absl::Status ran =
      campaign->Run(on_record, [] { return interrupted == 0; });
  if (!ran.ok()) return PrintToolError(ran);
  if (interrupted != 0) return sim::kInterrupted;
  if (!campaign->lost_runs().empty()) {
    return PrintToolError(absl::UnavailableError(absl::StrCat(
        sim::Plural(campaign->lost_runs().size(), "run"),
        " lost: the worker was killed externally twice (out of memory?)")));
  }
  const absl::Status ended = campaign->MarkPartComplete();
  if (!ended.ok()) return PrintToolError(ended);
  if (!common.quiet)
    PrintStdout(absl::StrCat("part ", flags.part, " is complete\n"));
  return sim::kHeld;
}

absl::StatusOr<std::vector<sim::Part>> RunParts(
    const sim::PartFlags& flags, const PartitionedCampaign& divided,
    const sim::Campaign::OnRecord& on_record,
    const sim::PartRunner::ProgressCallback& tick) {
  sim::PartRunnerOptions options{
      .launcher = flags.runner == "slurm"      ? sim::PartLauncher::kSlurm
                  : flags.runner == "parallel" ? sim::PartLauncher::kParallel
                                               : sim::PartLauncher::kLocal,
      .parts = flags.parts,
      .hosts = flags.hosts,
      .workers = divided.workers,
      .command = [&](const std::string& number, int workers) {
        return CommandOf(flags, divided, number, workers);
      }};
  sim::PartRunner runner(std::move(options), divided.campaign, divided.results);
  WR_RETURN_IF_ERROR(
      runner.Run(on_record, tick, [] { return interrupted == 0; }));
  std::vector<sim::Part> missing = runner.UnfinishedParts();
  if (missing.empty()) divided.campaign->FindLostRuns();
  for (const sim::Part& part : FinishedParts(*divided.results)) {
    divided.campaign->FindLostRunsOf(part);
  }
  return missing;
}

std::vector<sim::Part> FinishedParts(const sim::ResultsDir& results) {
  std::vector<sim::Part> ended;
  std::error_code error;
  for (const auto& file :
       std::filesystem::directory_iterator(results.File("parts"), error)) {
    const auto part = PartOfFile(file.path());
    if (part.ok() && file.path().extension() == ".end") ended.push_back(*part);
  }
  return ended;
}

std::vector<sim::Part> UnfinishedParts(const sim::ResultsDir& results) {
  std::set<std::uint64_t> counts;
  for (const std::filesystem::path file : results.RecordFiles()) {
    const auto part = PartOfFile(file);
    if (part.ok()) counts.insert(part->count);
  }
  // If the runs were divided in several ways, one complete division is enough.
  std::vector<sim::Part> missing;
  for (const std::uint64_t count : counts) {
    missing.clear();
    for (sim::Part part{1, count}; part.number <= count; ++part.number) {
      std::error_code error;
      if (!std::filesystem::exists(results.CompletionMarkerPath(part), error)) {
        missing.push_back(part);
      }
    }
    if (missing.empty()) break;
  }
  return missing;
}

void PrintMissingParts(const std::vector<sim::Part>& missing,
                       const PartitionedCampaign& divided) {
  if (missing.empty()) return;
  std::vector<std::string> numbers;
  std::string help = "rerun the missing parts, then collect the results:";
  for (const sim::Part& part : missing) {
    numbers.push_back(absl::StrCat(part.number));
    if (numbers.size() > kMaxMissingPartsShown) continue;
    absl::StrAppend(&help, "\n    ", sim::ProgramName(), " ",
                    QuotedWords(divided.part_arguments), " --part ",
                    part.number, "/", part.count);
  }
  if (numbers.size() > kMaxMissingPartsShown)
    absl::StrAppend(&help, "\n    ...");
  absl::StrAppend(&help, "\n    ", divided.collect_command);
  PrintError(absl::StrCat(missing.size(), " of ", missing[0].count,
                          missing.size() == 1 ? " parts has" : " parts have",
                          " not finished: ", absl::StrJoin(numbers, ", "),
                          LogTail(*divided.results, missing[0])),
             help);
}

std::string PartFlagsText(const sim::PartFlags& flags) {
  if (flags.parts == 0) return "";
  std::string words =
      flags.runner.empty() ? "" : absl::StrCat(" --runner ", flags.runner);
  absl::StrAppend(&words, " --parts ", flags.parts);
  if (!flags.hosts.empty()) {
    absl::StrAppend(&words, " --sshlogin ", ShellQuoted(flags.hosts));
  }
  return words;
}

}  // namespace wringer::cli
