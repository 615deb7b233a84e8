#include "sim/crashcheck/program/verifier.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/sandbox.h"
#include "sim/linux/tracer/state_directory.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxMessageBytes = 300;

// Mounts an overlay of `base_directory` on `home`/folder; changes stay in
// memory. Returns false if `base_directory` is "" or the overlay cannot be
// mounted.
bool MountOverlay(const std::string& home, const std::string& base_directory) {
  if (base_directory.empty() || !HasNamespaces()) return false;
  const std::string upper = home + "/upper";
  const std::string work = home + "/work";
  ::mkdir(upper.c_str(), 0755);
  ::mkdir(work.c_str(), 0755);
  const std::string options = absl::StrCat(
      "lowerdir=", base_directory, ",upperdir=", upper, ",workdir=", work);
  // Without redirect_dir, directories of the lower layer cannot be renamed.
  return ::mount("overlay", (home + "/folder").c_str(), "overlay", 0,
                 (options + ",redirect_dir=on").c_str()) == 0;
}

// Whether something is mounted below /tmp, other than `home`.
bool HasMountsInTmp(const std::string& home) {
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words.size() > 4 && absl::StartsWith(words[4], "/tmp/") &&
        !absl::StartsWith(words[4], home)) {
      return true;
    }
  }
  return false;
}

// Gives the check its own overlay of /tmp, so that parallel checks do not
// conflict there, for instance on the socket of a server.
void MountPrivateTmp(const std::string& home) {
  if (HasMountsInTmp(home)) return;  // an overlay would hide those mounts
  const std::string upper = home + "/tmp";
  const std::string work = home + "/tmp.work";
  ::mkdir(upper.c_str(), 0755);
  ::chmod(upper.c_str(), 01777);
  ::mkdir(work.c_str(), 0755);
  const int here = ::open(home.c_str(), O_PATH | O_CLOEXEC);
  const std::string options =
      absl::StrCat("lowerdir=/tmp,upperdir=", upper, ",workdir=", work);
  if (::mount("overlay", "/tmp", "overlay", 0, options.c_str()) == 0 &&
      absl::StartsWith(home, "/tmp/")) {
    ::mount(absl::StrCat("/proc/self/fd/", here).c_str(), home.c_str(), nullptr,
            MS_BIND | MS_REC, nullptr);
  }
  ::close(here);
}

// Writes `state` and `acknowledgements` into `home`; returns an error message,
// or "". Runs in the process of the check. If namespaces are available, it
// first mounts an empty tmpfs over `home`. The tmpfs disappears with the
// process.
std::string FillWorkDirectory(const VerifierOptions& options,
                              const DurableImage& state,
                              const std::string& acknowledgements) {
  const std::string& home = options.work_directory;
  const std::string directory = home + "/folder";
  if (HasNamespaces()) {
    if (::mount("tmpfs", home.c_str(), "tmpfs", 0, "mode=0755") != 0 ||
        ::mkdir(directory.c_str(), 0755) != 0) {
      return absl::StrCat("cannot prepare ", home, ": ", std::strerror(errno));
    }
  } else {
    ClearDirectory(directory);
  }
  const absl::Status written =
      WriteState(state, directory,
                 MountOverlay(home, options.base_directory) ? options.base
                                                            : DurableImage());
  if (!written.ok()) return std::string(written.message());
  const absl::Status acknowledged = WriteText(home + "/acks", acknowledgements);
  if (HasNamespaces()) MountPrivateTmp(home);
  return std::string(acknowledged.message());
}

std::uint64_t CacheKeyOf(const DurableImage& state,
                         const std::string& acknowledgements) {
  return Hash64(acknowledgements, state.Digest());
}

std::string ReadAt(int file, off_t offset) {
  std::string text(kMaxMessageBytes, '\0');
  const ssize_t n = ::pread(file, text.data(), text.size(), offset);
  text.resize(std::size_t(std::max<ssize_t>(n, 0)));
  return std::string(absl::StripAsciiWhitespace(text));
}

// Returns the first line of the output. For a Python traceback it returns the
// last line, which has the error.
std::string MessageOf(int file) {
  const std::string text = ReadAt(file, 0);
  if (!absl::StartsWith(text, "Traceback (most recent call last)")) {
    return text.substr(0, text.find('\n'));
  }
  const off_t size = ::lseek(file, 0, SEEK_END);
  const std::string end =
      ReadAt(file, std::max<off_t>(size - off_t{kMaxMessageBytes}, 0));
  return end.substr(end.rfind('\n') + 1);
}

}  // namespace

void Verifier::KillRunningChecks() {
  for (const RunningCheck& run : std::exchange(running_, {})) {
    KillSandbox(run.process);
    Finish(run, true);
  }
}

// Checks run one at a time if they would share the directory (no namespaces) or
// the ports (host_network).
std::size_t Verifier::max_parallel_checks() const {
  if (!HasNamespaces() || options_.host_network) return 1;
  return std::max<std::size_t>(2, std::size_t(::sysconf(_SC_NPROCESSORS_ONLN)));
}

absl::Status Verifier::Start(std::size_t id, const DurableImage& state,
                             const std::string& acknowledgements,
                             bool watched) {
  WR_CHECK(running() < max_parallel_checks());
  RunningCheck run;
  run.id = id;
  run.output_fd = ::memfd_create("output", MFD_CLOEXEC);
  run.deadline_ms =
      Budget::NowMs() + 1000 * std::int64_t{options_.timeout_seconds};
  SandboxOptions sandbox{{options_.command, options_.work_directory + "/folder",
                          options_.environment, options_.host_network}};
  sandbox.output_descriptor = run.output_fd;
  if (watched) {
    sandbox.read_report_descriptor = run.reads_fd =
        ::memfd_create("reads", MFD_CLOEXEC);
    // LeakSanitizer fails in a process that has a tracer.
    sandbox.environment.emplace_back("LSAN_OPTIONS", "detect_leaks=0");
  }
  sandbox.prepare = [&] {
    return FillWorkDirectory(options_, state, acknowledgements);
  };
  WR_ASSIGN_OR_RETURN(run.process, StartInSandbox(sandbox));
  run.exit_fd = int(::syscall(SYS_pidfd_open, run.process, 0));
  running_.push_back(run);
  return absl::OkStatus();
}

std::optional<std::pair<std::size_t, CheckOutcome>> Verifier::Wait(
    Budget budget) {
  WR_CHECK(!running_.empty());
  while (true) {
    std::vector<pollfd> ends;
    std::int64_t deadline = budget.end_ms();
    for (const RunningCheck& run : running_) {
      ends.push_back({run.exit_fd, POLLIN, 0});
      deadline = std::min(deadline, run.deadline_ms);
    }
    const std::int64_t left =
        std::max<std::int64_t>(0, deadline - Budget::NowMs());
    ::poll(ends.data(), ends.size(), int(left));
    for (std::size_t i = 0; i < ends.size(); ++i) {
      const RunningCheck run = running_[i];
      const bool ended = (ends[i].revents & POLLIN) != 0;
      const bool timed_out = !ended && Budget::NowMs() >= run.deadline_ms;
      if (!ended && !timed_out) continue;
      if (timed_out) KillSandbox(run.process);
      running_.erase(running_.begin() + std::ptrdiff_t(i));
      return std::pair(run.id, Finish(run, timed_out));
    }
    if (budget.IsOver()) return std::nullopt;
  }
}

CheckOutcome Verifier::Finish(const RunningCheck& run, bool timed_out) {
  int status = 0;
  ::waitpid(run.process, &status, 0);
  CheckOutcome verdict;
  const int code = WIFEXITED(status) ? WEXITSTATUS(status) : 128;
  verdict.passed = !timed_out && code == 0;
  verdict.timed_out = timed_out;
  verdict.message = MessageOf(run.output_fd);
  verdict.failed_to_start =
      !timed_out && code == kPrepareFailedExitCode &&
      absl::StartsWith(verdict.message, kNotStartedPrefix);
  if (timed_out) {
    verdict.message = absl::StrCat("timed out after ", options_.timeout_seconds,
                                   " s (--verify-limit)");
  } else if (!verdict.passed && verdict.message.empty()) {
    verdict.message = absl::StrCat("exit code ", code);
  }
  if (run.reads_fd >= 0) {
    reads_.Add(ReadText(absl::StrCat("/proc/self/fd/", run.reads_fd)));
    ::close(run.reads_fd);
  }
  ::close(run.exit_fd);
  ::close(run.output_fd);
  return verdict;
}

const CheckOutcome* Verifier::CachedOutcome(
    const DurableImage& state, const std::string& acknowledgements) const {
  const auto found = outcome_cache_.find(CacheKeyOf(state, acknowledgements));
  return found == outcome_cache_.end() ? nullptr : &found->second;
}

void Verifier::CacheOutcome(const DurableImage& state,
                            const std::string& acknowledgements,
                            const CheckOutcome& verdict) {
  outcome_cache_[CacheKeyOf(state, acknowledgements)] = verdict;
}

absl::StatusOr<CheckOutcome> Verifier::Check(
    const DurableImage& state, const std::string& acknowledgements,
    Budget budget) {
  WR_RETURN_IF_ERROR(Start(0, state, acknowledgements));
  if (const auto ended = Wait(budget)) return ended->second;
  KillRunningChecks();
  return absl::DeadlineExceededError("time limit reached");
}

}  // namespace wringer::sim
