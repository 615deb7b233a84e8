#include "sim/crashcheck/verdict/program_runner.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/script_lines.h"
#include "sim/linux/tracer/state_directory.h"

namespace wringer::sim {
namespace {

// After a crash, a command may take this many times as long as without one.
constexpr int kTimeoutFactor = 10;
// A directory with more pages than this is written once, and each check writes
// only its differences: see VerifierOptions::base_directory.
constexpr std::uint64_t kLargeDirectoryPages = 16 << 10;

std::uint64_t PagesOf(const DurableImage& state) {
  std::uint64_t pages = 0;
  for (const PageTable& bytes : state.contents()) pages += bytes.pages_held();
  return pages;
}

std::string LastLine(int file) {
  const off_t size = ::lseek(file, 0, SEEK_END);
  std::string text(std::size_t(std::min<off_t>(size, 400)), '\0');
  const ssize_t n =
      ::pread(file, text.data(), text.size(), size - off_t(text.size()));
  text.resize(std::size_t(std::max<ssize_t>(n, 0)));
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text.substr(text.rfind('\n') + 1);
}

std::string TimeoutMessage(int seconds) {
  return absl::StrCat("timed out after ", seconds, " s (--verify-limit)");
}

// Waits until the process ends. Returns false on timeout.
bool EndsWithin(pid_t process, int seconds) {
  pollfd end{int(::syscall(SYS_pidfd_open, process, 0)), POLLIN, 0};
  const timespec limit{seconds, 0};
  const bool ended = ::ppoll(&end, 1, &limit, nullptr) != 0;
  ::close(end.fd);
  return ended;
}

}  // namespace

void TestedRun::CollectAcks(bool ended_well, const std::string& before) {
  constexpr auto kAck = FileOperation::Kind::kAck;
  if (ended_well) {
    FileOperation& done = recording.operations.emplace_back();
    done.kind = kAck;
    done.data = "done";
  }
  acknowledgements = Acks(before);
  for (const FileOperation& op : recording.operations) {
    if (op.kind == kAck) acknowledgements.Add(op.data);
  }
}

absl::Status CommandStatus(Slice option, int code,
                           const std::string& last_output) {
  if (code == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(option, " failed with exit code ", code,
                   last_output.empty() ? "" : absl::StrCat(": ", last_output)));
}

int TimeoutSecondsFor(std::int64_t milliseconds) {
  return int(kTimeoutFactor * milliseconds / 1000);
}

ProgramRunner::ProgramRunner(const ProgramCheckOptions& options,
                             std::unique_ptr<WorkDirectory> home)
    : options_(options),
      search_options_{options.profiles, options.states_per_point},
      work_directory_(std::move(home)),
      timeout_seconds_(options.verify_seconds) {}

ShellCommand ProgramRunner::CommandInDirectory(
    const std::string& command) const {
  return {command, work_directory_->directory(),
          work_directory_->Environment(options_.user_directory),
          options_.host_network};
}

absl::Status ProgramRunner::SetUp(Budget budget) {
  ClearDirectory(work_directory_->directory());
  WriteAcks("");
  if (options_.setup.empty()) return absl::OkStatus();
  const absl::Status done =
      Run("--setup", options_.setup, std::numeric_limits<int>::max(), budget);
  WriteAcks("");  // discard the acknowledgements that the setup command wrote
  return done;
}

absl::Status ProgramRunner::Restore(const DurableImage& state,
                                    const std::string& acknowledgements) {
  ClearDirectory(work_directory_->directory());
  WriteAcks(acknowledgements);
  return WriteState(state, work_directory_->directory());
}

void ProgramRunner::WriteAcks(const std::string& acknowledgements) {
  WriteText(work_directory_->acks(), acknowledgements, O_TRUNC).IgnoreError();
}

absl::Status ProgramRunner::RunUntraced(Slice option,
                                        const std::string& command,
                                        Budget budget) {
  return Run(option, command, timeout_seconds_, budget);
}

absl::Status ProgramRunner::Run(Slice option, const std::string& command,
                                int seconds, Budget budget) {
  SandboxOptions sandbox{CommandInDirectory(command)};
  sandbox.output_descriptor = ::memfd_create("output", MFD_CLOEXEC);
  WR_ASSIGN_OR_RETURN(const pid_t process, StartInSandbox(sandbox));
  const bool late = !EndsWithin(process, budget.SecondsLeftUpTo(seconds));
  if (late) KillSandbox(process);
  int status = 0;
  ::waitpid(process, &status, 0);
  const std::string last_output =
      late ? TimeoutMessage(seconds) : LastLine(sandbox.output_descriptor);
  ::close(sandbox.output_descriptor);
  if (late && budget.IsOver()) return absl::DeadlineExceededError(option);
  return CommandStatus(option, WIFEXITED(status) ? WEXITSTATUS(status) : 1,
                       last_output);
}

absl::Status ProgramRunner::Trace(const std::string& command,
                                  const SyscallFaultPlan& failing, int seconds,
                                  Budget budget, TestedRun* run) {
  TraceOptions trace{CommandInDirectory(command)};
  trace.acks_path = work_directory_->acks();
  for (auto& variable :
       WriteSourceLineHooks(work_directory_->path() + "/lines")) {
    trace.environment.push_back(std::move(variable));
  }
  trace.output_fd = ::memfd_create("output", MFD_CLOEXEC);
  if (command == options_.run) trace.printed_ack_pattern = options_.ack_pattern;
  trace.fault_plan = failing;
  trace.timeout_seconds = budget.SecondsLeftUpTo(seconds);
  const absl::Status traced = TraceProgram(trace, &run->recording);
  const bool late = run->recording.timed_out;
  run->last_output = late ? TimeoutMessage(seconds) : LastLine(trace.output_fd);
  ::close(trace.output_fd);
  if (late && budget.IsOver()) return absl::DeadlineExceededError(command);
  return traced;
}

absl::StatusOr<DurableImage> ProgramRunner::VerifyReplay(
    const TestedRun& run, std::vector<std::string>* untracked) {
  const auto& all = run.recording.operations;
  std::vector<std::string> found = run.recording.untracked_actions;
  // Only a sync of a byte range needs a replay on each file system.
  const bool in_part = absl::c_any_of(
      all, [](const FileOperation& op) { return !op.synced_range.is_whole(); });
  CrashReplay replays(run.recording, search_options_);
  Replay* replay = nullptr;
  ProgramCrash end;
  for (; end.file_system < (in_part ? options_.profiles.size() : 1);
       ++end.file_system) {
    WR_ASSIGN_OR_RETURN(replay, replays.ReplayAt(end, all.size()));
    if (replay->widened_sync() == nullptr) continue;
    found.push_back(absl::StrCat(
        "the ", Describe(*replay->widened_sync()),
        " (msync or O_SYNC): the file also had a new size, so the test treated "
        "its other bytes as synced, although they may be lost. Call fsync "
        "after the size changes"));
    break;
  }
  DurableImage last = replay->disk().VisibleImage();
  const std::string difference =
      DescribeStateDifference(last, work_directory_->directory());
  if (!difference.empty()) return absl::DataLossError(difference);
  for (std::string& what : found) {
    const auto is_same = [&](const std::string& known) {
      return absl::StartsWith(known, what);
    };
    if (absl::c_any_of(*untracked, is_same)) continue;
    if (!run.during.empty()) absl::StrAppend(&what, " (", run.during, ")");
    untracked->push_back(std::move(what));
  }
  return last;
}

absl::Status ProgramRunner::StartVerifier(const DurableImage& first) {
  VerifierOptions verify;
  verify.command = options_.verify;
  verify.work_directory = work_directory_->path();
  verify.environment = work_directory_->Environment(options_.user_directory);
  verify.timeout_seconds = options_.verify_seconds;
  verify.host_network = options_.host_network;
  if (PagesOf(first) > kLargeDirectoryPages) {
    verify.base = first;
    verify.base_directory = work_directory_->base();
    ::mkdir(verify.base_directory.c_str(), 0755);
    WR_RETURN_IF_ERROR(WriteState(verify.base, verify.base_directory));
  }
  verifier_ = std::make_unique<Verifier>(std::move(verify));
  return absl::OkStatus();
}

void ProgramRunner::RaiseTimeoutFor(std::int64_t milliseconds) {
  timeout_seconds_ =
      std::max(timeout_seconds_, TimeoutSecondsFor(milliseconds));
}

SavedCase ProgramRunner::MakeSavedCase(DurableImage state,
                                       std::string acknowledgements) const {
  return {std::move(state),
          std::move(acknowledgements),
          options_.verify,
          options_.user_directory,
          verifier_->timeout_seconds(),
          options_.host_network};
}

}  // namespace wringer::sim
