#include "sim/campaign/parts/part_runner.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/posix/subprocess.h"
#include "sim/triage/worker_pool.h"

namespace wringer::sim {
namespace {

constexpr std::int64_t kCollectInterval = 1'000'000'000;
constexpr timespec kPartPollInterval = {0, 50'000'000};

// A child program that runs in the background and ends with this process.
class BackgroundProgram {
 public:
  BackgroundProgram() = default;
  ~BackgroundProgram() { Stop(); }
  BackgroundProgram(const BackgroundProgram&) = delete;
  BackgroundProgram& operator=(const BackgroundProgram&) = delete;

  // Appends stdout and stderr of the program to the file `log`. Stops the
  // program that was started before.
  void Start(const std::vector<std::string>& words, const std::string& log);
  bool Running();
  // Sends SIGTERM and waits until the program has ended.
  void Stop();

  pid_t pid_ = -1;
};

void BackgroundProgram::Start(const std::vector<std::string>& words,
                              const std::string& log) {
  Stop();
  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  pid_ = ::fork();
  if (pid_ != 0) return;
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() != parent) ::_exit(127);
  const int out =
      ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  if (out >= 0) ::dup2(out, STDERR_FILENO);
  posix::ExecProgram(
      {.argv = words, .working_dir = "", .capture_stdout = false}, out);
}

bool BackgroundProgram::Running() {
  if (pid_ > 0 && ::waitpid(pid_, nullptr, WNOHANG) != 0) pid_ = -1;
  return pid_ > 0;
}

void BackgroundProgram::Stop() {
  if (pid_ <= 0) return;
  ::kill(pid_, SIGTERM);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
  pid_ = -1;
}

// Slurm jobs keep running after sbatch ends, so cancel them. sbatch has printed
// their id to `log`: "4711" or "4711;cluster".
void CancelJobs(const std::string& log) {
  std::string id;
  std::ifstream file(log);
  for (std::string line; std::getline(file, line);) {
    const std::string word = line.substr(0, line.find(';'));
    const bool number =
        !word.empty() && std::all_of(word.begin(), word.end(), [](char c) {
          return c >= '0' && c <= '9';
        });
    if (number) id = word;
  }
  if (!id.empty()) {
    posix::RunProgram(
        {.argv = {"scancel", id}, .working_dir = "", .capture_stdout = true});
  }
}

}  // namespace

PartRunner::PartRunner(PartRunnerOptions options, Campaign* campaign,
                       const ResultsDir* results)
    : options_(std::move(options)), campaign_(campaign), results_(*results) {}

absl::Status PartRunner::Run(const Campaign::OnRecord& on_record,
                             const ProgressCallback& tick,
                             const KeepGoing& keep_going) {
  const bool slurm = options_.launcher == PartLauncher::kSlurm;
  WR_RETURN_IF_ERROR(Prepare());
  const std::vector<LaunchCommand> starts = LaunchCommands();
  BackgroundProgram program;
  std::size_t next = 0;
  std::int64_t collected_ns = HostNanos();
  while (keep_going()) {
    const std::size_t missing = UnfinishedParts().size();
    tick(options_.parts - missing);
    // `sbatch --wait` notices late that its jobs have ended.
    if (slurm && missing == 0) break;
    if (!program.Running()) {
      if (next == starts.size()) break;
      program.Start(starts[next].argv, starts[next].log);
      ++next;
    }
    ::nanosleep(&kPartPollInterval, nullptr);
    if (HostNanos() - collected_ns >= kCollectInterval) {
      WR_RETURN_IF_ERROR(campaign_->LoadNewRecords(on_record));
      collected_ns = HostNanos();
    }
  }
  program.Stop();
  if (slurm && !keep_going()) CancelJobs(starts[0].log);
  return campaign_->LoadNewRecords(on_record);
}

std::vector<Part> PartRunner::UnfinishedParts() const {
  std::vector<Part> missing;
  std::error_code error;
  for (const Part& part : AllParts()) {
    if (!std::filesystem::exists(results_.CompletionMarkerPath(part), error)) {
      missing.push_back(part);
    }
  }
  return missing;
}

std::vector<Part> PartRunner::AllParts() const {
  std::vector<Part> all;
  for (std::uint64_t k = 1; k <= options_.parts; ++k) {
    all.push_back({k, options_.parts});
  }
  return all;
}

// Removes the files that say that a part is complete, so that every part runs
// again: this campaign may have a larger budget than an earlier one. A part
// with no missing runs ends at once.
absl::Status PartRunner::Prepare() const {
  std::error_code error;
  for (const Part& part : AllParts()) {
    std::filesystem::remove(results_.CompletionMarkerPath(part), error);
  }
  std::filesystem::create_directory(results_.File("logs"), error);
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "cannot create \"", results_.File("logs"), "\": ", error.message()));
}

std::vector<PartRunner::LaunchCommand> PartRunner::LaunchCommands() const {
  if (options_.launcher == PartLauncher::kSlurm) return {SlurmCommand()};
  if (options_.launcher == PartLauncher::kParallel) return {ParallelCommand()};
  std::vector<LaunchCommand> starts;
  for (std::uint64_t k = 1; k <= options_.parts; ++k) {
    const std::string number = absl::StrCat(k);
    starts.push_back(
        {{"sh", "-c",
          absl::StrCat("exec ", options_.command(number, options_.workers))},
         results_.File(absl::StrCat("logs/", number, ".log"))});
  }
  return starts;
}

// Slurm gives a part one CPU per worker. If a machine fails, Slurm restarts
// the part on another machine.
PartRunner::LaunchCommand PartRunner::SlurmCommand() const {
  const int workers = std::max(1, options_.workers);
  return {{"sbatch", "--wait", "--parsable", "--requeue", "--job-name=wringer",
           "--open-mode=append", absl::StrCat("--array=1-", options_.parts),
           absl::StrCat("--cpus-per-task=", workers),
           absl::StrCat("--output=", results_.File("logs/%a.log")),
           absl::StrCat("--wrap=exec ",
                        options_.command("$SLURM_ARRAY_TASK_ID", workers))},
          results_.File("logs/runner.log")};
}

// GNU parallel starts a part again on another host if it fails.
PartRunner::LaunchCommand PartRunner::ParallelCommand() const {
  const int workers = std::max(1, options_.workers);
  std::vector<std::string> words = {
      "parallel",  "--tag",
      "--retries", "2",
      "--joblog",  results_.File("logs/joblog"),
      "--jobs",    absl::StrCat(std::max(1, 100 / workers), "%")};
  if (!options_.hosts.empty()) {
    std::error_code error;
    words.insert(words.end(), {"--sshloginfile", options_.hosts, "--workdir",
                               std::filesystem::current_path(error).string()});
  }
  words.push_back(options_.command("{}", workers));
  words.push_back(":::");
  for (std::uint64_t k = 1; k <= options_.parts; ++k) {
    words.push_back(absl::StrCat(k));
  }
  return {words, results_.File("logs/runner.log")};
}

}  // namespace wringer::sim
