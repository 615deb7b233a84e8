#include "sim/cli/campaign/shards.h"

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

constexpr std::uint64_t kShardsMost = 10'000;
constexpr std::size_t kLogLinesShown = 3;
constexpr std::size_t kMissingShown = 5;

std::string QuotedWords(const std::vector<std::string>& words) {
  std::vector<std::string> quoted;
  for (const std::string& word : words) quoted.push_back(ShellQuoted(word));
  return absl::StrJoin(quoted, " ");
}

// The shell command that runs a shard. `number` is not quoted, because it may
// be a placeholder such as $SLURM_ARRAY_TASK_ID.
std::string CommandOf(const ShardFlags& flags, const ShardedCampaign& sharded,
                      const std::string& number, int workers) {
  return absl::StrCat(ShellQuoted(OwnPath()), " ", QuotedWords(sharded.words),
                      " --quiet -j ", workers, " --shard ", number, "/",
                      flags.shards);
}

// The last lines of the shard's log. If that log is missing or empty, uses the
// log of the runner, which starts the shards.
std::string EndOfLog(const sim::ResultsDir& results, const sim::Shard& shard) {
  for (const std::string& name :
       {absl::StrCat(shard.number), std::string("runner")}) {
    const auto text =
        ReadFile(results.File(absl::StrCat("logs/", name, ".log")));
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

absl::StatusOr<sim::Shard> ShardOfFile(const std::filesystem::path& file) {
  const std::string name = file.filename().string();
  return sim::ParseShard(
      absl::StrReplaceAll(name.substr(0, name.find('.')), {{"-of-", "/"}}));
}

}  // namespace

int CheckShardFlags(const ShardFlags& flags, bool resumes) {
  const bool starts = !flags.runner.empty() || flags.shards > 0;
  if (!flags.shard.empty()) {
    if (starts) {
      return Complain(
          "--shard makes one shard; --runner and --shards start all",
          "omit --shard, or the other two");
    }
    if (!resumes) {
      return Complain("--shard needs --resume RESULTS",
                      "--runner and --shards make this directory");
    }
    const auto shard = sim::ParseShard(flags.shard);
    return shard.ok() ? kHeld : Complain(shard.status().message());
  }
  const bool local = flags.runner.empty() || flags.runner == "local";
  if (!flags.hosts.empty() && flags.runner != "parallel") {
    return Complain("--sshlogin needs --runner parallel");
  }
  if (flags.shards == 0 && !local) {
    return Complain(
        absl::StrCat("--runner ", flags.runner, " needs --shards N"),
        "N is the number of jobs; each uses one processor, or -j");
  }
  if (flags.shards > kShardsMost) {
    return Complain(absl::StrCat("--shards: at most ", kShardsMost));
  }
  if (flags.runner == "slurm" && !IsOnPath("sbatch")) {
    return Complain("--runner slurm needs the program sbatch",
                    "start this on a machine of the Slurm cluster, or install "
                    "the package slurm-client");
  }
  if (flags.runner == "parallel" && !IsOnPath("parallel")) {
    return Complain("--runner parallel needs GNU parallel",
                    "install the package parallel, or use --runner local");
  }
  return kHeld;
}

std::optional<sim::Shard> ShardOf(const ShardFlags& flags) {
  if (flags.shard.empty()) return std::nullopt;
  return *sim::ParseShard(flags.shard);
}

absl::StatusOr<sim::ResultsDir> OpenResults(const std::string& path,
                                            const ShardFlags& flags) {
  const std::optional<sim::Shard> shard = ShardOf(flags);
  return shard ? sim::ResultsDir::Join(path, *shard)
               : sim::ResultsDir::Open(path);
}

int RunOneShard(const CommonOptions& common, const ShardFlags& flags,
                sim::Campaign* campaign) {
  const absl::Status ran = campaign->Run([](const sim::RunRecord&, bool) {},
                                         [] { return interrupted == 0; });
  if (!ran.ok()) return FailTool(ran);
  if (interrupted != 0) return kInterrupted;
  if (!campaign->lost().empty()) {
    return FailTool(absl::UnavailableError(
        absl::StrCat("the workers of ", campaign->lost().size(),
                     " runs were killed from outside twice (out of memory?)")));
  }
  const absl::Status ended = campaign->EndShard();
  if (!ended.ok()) return FailTool(ended);
  if (!common.quiet) Out(absl::StrCat("shard ", flags.shard, " is complete\n"));
  return kHeld;
}

absl::StatusOr<std::vector<sim::Shard>> RunShards(
    const ShardFlags& flags, const ShardedCampaign& sharded,
    const sim::Campaign::OnRecord& on_record,
    const sim::ShardRunner::OnShards& tick) {
  sim::ShardRunnerOptions options{
      .starter = flags.runner == "slurm"      ? sim::ShardStarter::kSlurm
                 : flags.runner == "parallel" ? sim::ShardStarter::kParallel
                                              : sim::ShardStarter::kLocal,
      .shards = flags.shards,
      .hosts = flags.hosts,
      .workers = sharded.workers,
      .command = [&](const std::string& number, int workers) {
        return CommandOf(flags, sharded, number, workers);
      }};
  sim::ShardRunner runner(std::move(options), sharded.campaign,
                          sharded.results);
  WR_RETURN_IF_ERROR(
      runner.Run(on_record, tick, [] { return interrupted == 0; }));
  std::vector<sim::Shard> missing = runner.Missing();
  if (missing.empty()) sharded.campaign->FindLost();
  for (const sim::Shard& shard : EndedShards(*sharded.results)) {
    sharded.campaign->FindLostOf(shard);
  }
  return missing;
}

std::vector<sim::Shard> EndedShards(const sim::ResultsDir& results) {
  std::vector<sim::Shard> ended;
  std::error_code error;
  for (const auto& file :
       std::filesystem::directory_iterator(results.File("shards"), error)) {
    const auto shard = ShardOfFile(file.path());
    if (shard.ok() && file.path().extension() == ".end")
      ended.push_back(*shard);
  }
  return ended;
}

std::vector<sim::Shard> UnendedShards(const sim::ResultsDir& results) {
  std::set<std::uint64_t> counts;
  for (const std::filesystem::path file : results.RecordFiles()) {
    const auto shard = ShardOfFile(file);
    if (shard.ok()) counts.insert(shard->count);
  }
  // If the runs were divided in several ways, one complete division is enough.
  std::vector<sim::Shard> missing;
  for (const std::uint64_t count : counts) {
    missing.clear();
    for (sim::Shard shard{1, count}; shard.number <= count; ++shard.number) {
      std::error_code error;
      if (!std::filesystem::exists(results.EndPath(shard), error)) {
        missing.push_back(shard);
      }
    }
    if (missing.empty()) break;
  }
  return missing;
}

void ComplainOfMissing(const std::vector<sim::Shard>& missing,
                       const ShardedCampaign& sharded) {
  if (missing.empty()) return;
  std::vector<std::string> numbers;
  std::string help = "repeat what is missing, then collect all:";
  for (const sim::Shard& shard : missing) {
    numbers.push_back(absl::StrCat(shard.number));
    if (numbers.size() > kMissingShown) continue;
    absl::StrAppend(&help, "\n    ", ProgramName(), " ",
                    QuotedWords(sharded.words), " --shard ", shard.number, "/",
                    shard.count);
  }
  if (numbers.size() > kMissingShown) absl::StrAppend(&help, "\n    ...");
  absl::StrAppend(&help, "\n    ", sharded.collect);
  Complain(absl::StrCat(missing.size(), " of ", missing[0].count,
                        missing.size() == 1 ? " shards has" : " shards have",
                        " not ended: ", absl::StrJoin(numbers, ", "),
                        EndOfLog(*sharded.results, missing[0])),
           help);
}

std::string ShardWords(const ShardFlags& flags) {
  if (flags.shards == 0) return "";
  std::string words =
      flags.runner.empty() ? "" : absl::StrCat(" --runner ", flags.runner);
  absl::StrAppend(&words, " --shards ", flags.shards);
  if (!flags.hosts.empty()) {
    absl::StrAppend(&words, " --sshlogin ", ShellQuoted(flags.hosts));
  }
  return words;
}

}  // namespace wringer::cli
