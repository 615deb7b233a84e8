#include "sim/crashcheck/program/real_witness.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/saved_case.h"
#include "sim/crashcheck/tracer/host_io.h"
#include "sim/crashcheck/tracer/sandbox.h"
#include "sim/crashcheck/tracer/tracer.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kCopiesMax = 16;
constexpr off_t kDeviceBytes = off_t{512} << 20;  // sparse; XFS needs 300 MiB

// A private mount namespace, so that no mount is left behind, even if this
// process is killed.
class OwnMounts {
 public:
  OwnMounts()
      : before_(::open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC)),
        folder_(::open(".", O_PATH | O_CLOEXEC)),
        good_(::unshare(CLONE_NEWNS) == 0 &&
              ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) ==
                  0) {}
  ~OwnMounts() {
    (void)!::setns(before_, CLONE_NEWNS);
    (void)!::fchdir(folder_);
    ::close(before_);
    ::close(folder_);
  }
  OwnMounts(const OwnMounts&) = delete;
  OwnMounts& operator=(const OwnMounts&) = delete;
  bool good() const { return good_; }

 private:
  const int before_;
  const int folder_;
  const bool good_;
};

// Runs the shell command `line` with `paths` as further arguments. Quotes the
// paths, because they are in $TMPDIR, which may have any name.
absl::Status Command(std::string line,
                     const std::vector<std::string>& paths = {}) {
  for (const std::string& path : paths) {
    absl::StrAppend(&line, " ", QuotedForShell(path));
  }
  if (std::system((line + " > /dev/null 2>&1").c_str()) == 0) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "this needs root and loop devices, and here \"", line, "\" fails"));
}

class RealDevice {
 public:
  RealDevice(const std::string& file_system, const TraceOptions& run)
      : file_system_(file_system),
        run_(run),
        home_(std::filesystem::path(run.folder).parent_path().string()),
        device_(home_ + "/device"),
        mounted_(home_ + "/mounted") {}

  absl::Status Prepare() {
    ::close(::open(device_.c_str(), O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC,
                   0600));
    if (::truncate(device_.c_str(), kDeviceBytes) != 0) {
      return absl::FailedPreconditionError(
          absl::StrCat("cannot make ", device_, ": ", std::strerror(errno)));
    }
    // Without -b, a small ext4 gets smaller blocks than a real disk has.
    const std::string force =
        file_system_ == "ext4" ? " -q -F -b 4096" : " -q -f";
    WR_RETURN_IF_ERROR(
        Command(absl::StrCat("mkfs.", file_system_, force), {device_}));
    ::mkdir(mounted_.c_str(), 0755);
    WR_RETURN_IF_ERROR(Mount(device_));
    const std::string tested = mounted_ + "/tested";
    ::mkdir(tested.c_str(), 0755);
    return Command("mount --bind", {tested, run_.folder});
  }

  // Copies the disk twice, as a power loss would leave it: now, and after the
  // sync of an unrelated file.
  void CutPower() {
    Copy();
    const std::string other = mounted_ + "/other";
    const int file =
        ::open(other.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    (void)!::write(file, "x", 1);
    ::fsync(file);
    ::close(file);
    Copy();
  }

  absl::StatusOr<std::vector<RealCrash>> Recover() {
    WR_RETURN_IF_ERROR(Command("umount", {run_.folder}));
    WR_RETURN_IF_ERROR(Command("umount", {mounted_}));
    std::vector<RealCrash> crashes;
    for (const auto& [copy, promises] : copies_) {
      WR_RETURN_IF_ERROR(Mount(copy));
      auto state = ReadState(mounted_ + "/tested");
      const absl::Status left = Command("umount", {mounted_});
      ::unlink(copy.c_str());
      WR_RETURN_IF_ERROR(left);
      if (!state.ok()) return state.status();
      crashes.push_back({*std::move(state), promises});
    }
    ::unlink(device_.c_str());
    return crashes;
  }

  std::size_t copies() const { return copies_.size(); }

 private:
  void Copy() {
    const std::string copy = absl::StrCat(device_, ".", copies_.size());
    if (Command("cp --sparse=always", {device_, copy}).ok()) {
      copies_.emplace_back(copy, ReadText(run_.acks));
    }
  }

  absl::Status Mount(const std::string& device) {
    // btrfs refuses to mount a copy of an image while the kernel still has the
    // original registered.
    if (file_system_ == "btrfs") {
      Command("btrfs device scan --forget").IgnoreError();
    }
    return Command("mount -o loop", {device, mounted_});
  }

  const std::string file_system_;
  const TraceOptions& run_;
  const std::string home_;
  const std::string device_;
  const std::string mounted_;
  std::vector<std::pair<std::string, std::string>> copies_;  // with promises
};

absl::Status RunSetup(const std::string& setup, const ShellCommand& run) {
  if (setup.empty()) return absl::OkStatus();
  SandboxOptions sandbox{run};
  sandbox.command = setup;
  WR_ASSIGN_OR_RETURN(const pid_t process, StartInSandbox(sandbox));
  int status = 0;
  ::waitpid(process, &status, 0);
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return absl::OkStatus();
  return absl::FailedPreconditionError("--setup fails on a real file system");
}

}  // namespace

bool IsRealFileSystem(const std::string& name) {
  return name == "ext4" || name == "xfs" || name == "btrfs";
}

absl::StatusOr<std::vector<RealCrash>> CutRealPower(
    const std::string& file_system, const std::string& setup,
    const TraceOptions& run) {
  const OwnMounts mounts;
  if (!mounts.good()) {
    return absl::FailedPreconditionError(
        "a real file system needs root, to mount it");
  }
  RealDevice device(file_system, run);
  WR_RETURN_IF_ERROR(device.Prepare());
  WR_RETURN_IF_ERROR(RunSetup(setup, run));
  (void)!::truncate(run.acks.c_str(), 0);
  ::sync();
  TraceOptions trace = run;
  trace.output = ::memfd_create("output", MFD_CLOEXEC);
  trace.on_promise = [&] {
    if (device.copies() < kCopiesMax) device.CutPower();
  };
  Recording recording;
  const absl::Status traced = TraceProgram(trace, &recording);
  ::close(trace.output);
  WR_RETURN_IF_ERROR(traced);
  if (device.copies() == 0) {  // the exit counts as the only promise
    device.CutPower();
    WR_ASSIGN_OR_RETURN(std::vector<RealCrash> crashes, device.Recover());
    for (RealCrash& crash : crashes) crash.promises = "done\n";
    return crashes;
  }
  return device.Recover();
}

}  // namespace wringer::sim
