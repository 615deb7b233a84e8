#include "sim/crashcheck/verdict/real_file_system.h"

#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/loop.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <limits>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/saved_case.h"
#include "sim/crashcheck/verdict/reordering_disk.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/sandbox.h"
#include "sim/linux/tracer/tracer.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxImageCopies = 16;
constexpr off_t kDeviceBytes = off_t{512} << 20;  // sparse; XFS needs 300 MiB

// A private mount namespace, so that no mount is left behind, even if this
// process is killed.
class PrivateMountNamespace {
 public:
  PrivateMountNamespace()
      : before_(::open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC)),
        directory_(::open(".", O_PATH | O_CLOEXEC)),
        good_(::unshare(CLONE_NEWNS) == 0 &&
              ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) ==
                  0) {}
  ~PrivateMountNamespace() {
    (void)!::setns(before_, CLONE_NEWNS);
    (void)!::fchdir(directory_);
    ::close(before_);
    ::close(directory_);
  }
  PrivateMountNamespace(const PrivateMountNamespace&) = delete;
  PrivateMountNamespace& operator=(const PrivateMountNamespace&) = delete;
  bool good() const { return good_; }

 private:
  const int before_;
  const int directory_;
  const bool good_;
};

// Runs the shell command `line` with `paths` as further arguments. Quotes the
// paths, because they are in $TMPDIR, which may have any name.
absl::Status RunShellCommand(std::string line,
                             const std::vector<std::string>& paths = {}) {
  for (const std::string& path : paths) {
    absl::StrAppend(&line, " ", QuotedForShell(path));
  }
  // NOLINTNEXTLINE(bugprone-command-processor): the paths are quoted
  if (std::system((line + " > /dev/null 2>&1").c_str()) == 0) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "this requires root and loop devices; \"", line, "\" failed"));
}

// Returns an open loop device for `file`, or -1. It is freed after its last
// use.
int OpenLoop(const std::string& file, std::string* path) {
  const int control = ::open("/dev/loop-control", O_RDWR | O_CLOEXEC);
  loop_config config{};
  const int backing = ::open(file.c_str(), O_RDWR | O_CLOEXEC);
  config.fd = std::uint32_t(backing);
  // Without direct I/O, a loop device makes one write at a time.
  config.info.lo_flags = LO_FLAGS_DIRECT_IO | LO_FLAGS_AUTOCLEAR;
  int loop = -1;
  // Another process may take the free device first.
  for (int attempt = 0; attempt < 10 && loop < 0; ++attempt) {
    *path = absl::StrCat("/dev/loop", ::ioctl(control, LOOP_CTL_GET_FREE));
    loop = ::open(path->c_str(), O_RDWR | O_CLOEXEC);
    if (::ioctl(loop, LOOP_CONFIGURE, &config) != 0)
      ::close(std::exchange(loop, -1));
  }
  ::close(backing);
  ::close(control);
  return loop;
}

class RealDevice {
 public:
  RealDevice(const std::string& file_system, const TraceOptions& run)
      : file_system_(file_system),
        run_(run),
        work_directory_(
            std::filesystem::path(run.directory).parent_path().string()),
        device_(work_directory_ + "/device"),
        mounted_(work_directory_ + "/mounted") {}

  // The late disk must outlive the file system on it.
  ~RealDevice() {
    if (reordering_disk_ != nullptr) Unmount().IgnoreError();
  }
  RealDevice(const RealDevice&) = delete;
  RealDevice& operator=(const RealDevice&) = delete;

  absl::Status Prepare(bool reordering) {
    ::unlink(device_.c_str());
    ::close(::open(device_.c_str(), O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC,
                   0600));
    if (::truncate(device_.c_str(), kDeviceBytes) != 0) {
      return absl::FailedPreconditionError(
          absl::StrCat("cannot create ", device_, ": ", std::strerror(errno)));
    }
    // Without -b, a small ext4 gets smaller blocks than a real disk has.
    const std::string force =
        file_system_ == "ext4" ? " -q -F -b 4096" : " -q -f";
    WR_RETURN_IF_ERROR(
        RunShellCommand(absl::StrCat("mkfs.", file_system_, force), {device_}));
    ::mkdir(mounted_.c_str(), 0755);
    WR_RETURN_IF_ERROR(reordering ? MountReorderingDisk() : Mount(device_));
    const std::string tested = mounted_ + "/tested";
    ::mkdir(tested.c_str(), 0755);
    return RunShellCommand("mount --bind", {tested, run_.directory});
  }

  // On a reordering disk, starts to write all files, and holds these writes
  // back.
  void StartWriteBack() {
    if (reordering_disk_ == nullptr || copies() >= kMaxImageCopies) return;
    reordering_disk_->HoldWrites([this] {
      std::error_code error;
      for (std::filesystem::recursive_directory_iterator
               at(run_.directory, error),
           end;
           at != end; at.increment(error)) {
        if (!std::filesystem::is_regular_file(at->symlink_status(error)))
          continue;
        const int file = ::open(at->path().c_str(), O_RDONLY | O_CLOEXEC);
        ::sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE);
        ::close(file);
      }
    });
  }

  // Copies the disk as a power loss would leave it after a commit of the
  // journal. A disk that keeps the order is also copied before that commit.
  void CutPower() {
    if (copies() >= kMaxImageCopies) return;
    reordering_disk_ == nullptr ? CopyImage() : StartWriteBack();
    const std::string other = mounted_ + "/other";
    const int file =
        ::open(other.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    (void)!::write(file, "x", 1);
    ::fsync(file);
    std::uint64_t commit = 0;  // on btrfs, an fsync commits nothing else
    if (reordering_disk_ != nullptr &&
        ::ioctl(file, BTRFS_IOC_START_SYNC, &commit) == 0) {
      ::ioctl(file, BTRFS_IOC_WAIT_SYNC, &commit);
    }
    ::close(file);
    CopyImage();
    if (reordering_disk_ != nullptr) reordering_disk_->ReleaseWrites();
  }

  absl::StatusOr<std::vector<RealCrash>> Recover() {
    WR_RETURN_IF_ERROR(Unmount());
    std::vector<RealCrash> crashes;
    for (const auto& [copy, acknowledgements] : copies_) {
      WR_RETURN_IF_ERROR(Mount(copy));
      auto state = ReadState(mounted_ + "/tested");
      const absl::Status left = RunShellCommand("umount", {mounted_});
      ::unlink(copy.c_str());
      WR_RETURN_IF_ERROR(left);
      if (!state.ok()) return state.status();
      crashes.push_back({*std::move(state), acknowledgements});
    }
    ::unlink(device_.c_str());
    return crashes;
  }

  std::size_t copies() const { return copies_.size(); }

 private:
  void CopyImage() {
    const std::string copy = absl::StrCat(device_, ".", copies_.size());
    if (RunShellCommand("cp --sparse=always", {device_, copy}).ok()) {
      copies_.emplace_back(copy, ReadText(run_.acks_path));
    }
  }

  absl::Status Unmount() {
    if (reordering_disk_ != nullptr) reordering_disk_->ReleaseWrites();
    absl::Status status = RunShellCommand("umount", {run_.directory});
    status.Update(RunShellCommand("umount", {mounted_}));
    reordering_disk_ = nullptr;
    return status;
  }

  absl::Status MountReorderingDisk() {
    WR_ASSIGN_OR_RETURN(reordering_disk_,
                        ReorderingDisk::Start(device_, device_ + ".late"));
    std::string path;
    const int loop = OpenLoop(device_ + ".late", &path);
    const absl::Status mounted = Mount(path, "mount");
    ::close(loop);
    return mounted;
  }

  absl::Status Mount(const std::string& device,
                     const std::string& command = "mount -o loop") {
    // btrfs refuses to mount a copy of an image while the kernel still has the
    // original registered.
    if (file_system_ == "btrfs") {
      RunShellCommand("btrfs device scan --forget").IgnoreError();
    }
    return RunShellCommand(command, {device, mounted_});
  }

  const std::string file_system_;
  const TraceOptions& run_;
  const std::string work_directory_;
  const std::string device_;
  const std::string mounted_;
  // null: the disk keeps the order.
  std::unique_ptr<ReorderingDisk> reordering_disk_;
  // With acknowledgements.
  std::vector<std::pair<std::string, std::string>> copies_;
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

absl::StatusOr<std::vector<RealCrash>> CrashRealFileSystem(
    const std::string& file_system, bool reordering, const std::string& setup,
    const TraceOptions& run, Budget budget) {
  const PrivateMountNamespace mounts;
  if (!mounts.good()) {
    return absl::FailedPreconditionError(
        "mounting a real file system requires root");
  }
  RealDevice device(file_system, run);
  WR_RETURN_IF_ERROR(device.Prepare(reordering));
  WR_RETURN_IF_ERROR(RunSetup(setup, run));
  (void)!::truncate(run.acks_path.c_str(), 0);
  const int directory = ::open(run.directory.c_str(), O_RDONLY | O_CLOEXEC);
  ::syncfs(directory);
  ::close(directory);
  TraceOptions trace = run;
  trace.output_fd = ::memfd_create("output", MFD_CLOEXEC);
  trace.timeout_seconds =
      budget.SecondsLeftUpTo(std::numeric_limits<int>::max());
  trace.on_ack = [&] { device.CutPower(); };
  if (reordering) {
    // Leave room for the end of the program.
    trace.on_sync = [&] {
      if (device.copies() + 1 < kMaxImageCopies) device.CutPower();
    };
    trace.on_rename = [&] { device.StartWriteBack(); };
  }
  Recording recording;
  const absl::Status traced = TraceProgram(trace, &recording);
  ::close(trace.output_fd);
  WR_RETURN_IF_ERROR(traced);
  if (recording.timed_out) return absl::DeadlineExceededError("--run");
  if (ReadText(run.acks_path)
          .empty()) {  // the exit counts as the only acknowledgement
    WR_RETURN_IF_ERROR(WriteText(run.acks_path, "done\n", O_APPEND));
    device.CutPower();
  }
  return device.Recover();
}

}  // namespace wringer::sim
