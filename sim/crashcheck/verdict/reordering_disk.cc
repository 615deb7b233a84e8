#include "sim/crashcheck/verdict/reordering_disk.h"

#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/slice.h"

namespace wringer::sim {

// Each field has one writer.
struct ReorderingDiskControl {
  volatile bool holding = false;
  volatile std::uint32_t releases = 0;
  volatile std::uint32_t released = 0;  // follows `releases`
  volatile std::uint32_t held = 0;      // writes, since the start
};

namespace {

constexpr std::uint32_t kMaxWriteBytes = 128 << 10;
constexpr int kTickMs = 10;
constexpr int kIdleTicks = 100;
constexpr int kWriteArrivalWaitMs = 100;

template <typename T>
Slice BytesOf(const T& value) {
  return Slice(reinterpret_cast<const char*>(&value), sizeof value);
}

template <typename T>
T FieldAt(Slice request, std::size_t offset) {
  T value{};
  request.copy(reinterpret_cast<char*>(&value), sizeof value, offset);
  return value;
}

class FuseServer {
 public:
  FuseServer(int fuse, int image, ReorderingDiskControl* control)
      : fuse_(fuse), image_(image), control_(*control) {}

  // Returns when the file is unmounted.
  void Run() {
    std::string buffer(2 * kMaxWriteBytes, '\0');
    for (int idle = 0; true;) {
      pollfd ready{fuse_, POLLIN, 0};
      idle = ::poll(&ready, 1, kTickMs) == 0 ? idle + 1 : 0;
      const std::uint32_t releases = control_.releases;
      if (idle > kIdleTicks || releases != control_.released) {
        for (const std::string& request : std::exchange(held_, {}))
          Write(request);
        control_.released = releases;
      }
      if (idle > 0) continue;
      const ssize_t n = ::read(fuse_, buffer.data(), buffer.size());
      if (n < 0 && errno == ENODEV) return;
      if (n > 0) Serve(Slice(buffer.data(), std::size_t(n)));
    }
  }

 private:
  void Serve(Slice request) {
    switch (FieldAt<fuse_in_header>(request, 0).opcode) {
      case FUSE_INIT: {
        fuse_init_out init{};
        init.major = FUSE_KERNEL_VERSION;
        init.minor = FUSE_KERNEL_MINOR_VERSION;
        init.flags = FUSE_ASYNC_READ | FUSE_BIG_WRITES | FUSE_ASYNC_DIO;
        init.max_background = init.congestion_threshold = 1024;
        init.max_write = kMaxWriteBytes;
        return Reply(request, BytesOf(init));
      }
      case FUSE_GETATTR: {
        fuse_attr_out status{};
        status.attr_valid = 3600;
        status.attr.ino = status.attr.nlink = 1;
        status.attr.size = std::uint64_t(::lseek(image_, 0, SEEK_END));
        status.attr.mode = S_IFREG | 0600;
        return Reply(request, BytesOf(status));
      }
      case FUSE_OPEN:
        return Reply(request, BytesOf(fuse_open_out{}));
      case FUSE_READ: {
        const auto range =
            FieldAt<fuse_read_in>(request, sizeof(fuse_in_header));
        std::string bytes(range.size, '\0');
        (void)!::pread(image_, bytes.data(), bytes.size(), off_t(range.offset));
        return Reply(request, bytes);
      }
      case FUSE_WRITE:
        if (!control_.holding) return Write(request);
        held_.emplace_back(request);
        control_.held = control_.held + 1;
        return;
      case FUSE_FSYNC:
      case FUSE_FLUSH:
      case FUSE_RELEASE:
        return Reply(request, "");
      case FUSE_FORGET:
      case FUSE_BATCH_FORGET:
      case FUSE_INTERRUPT:
        return;
      default:
        return Reply(request, "", ENOSYS);
    }
  }

  void Write(Slice request) {
    const auto range = FieldAt<fuse_write_in>(request, sizeof(fuse_in_header));
    const Slice bytes = request.substr(request.size() - range.size);
    if (::pwrite(image_, bytes.data(), bytes.size(), off_t(range.offset)) !=
        ssize_t(bytes.size())) {
      return Reply(request, "", EIO);
    }
    Reply(request, BytesOf(fuse_write_out{range.size, 0}));
  }

  void Reply(Slice request, Slice body, int error = 0) {
    const fuse_out_header header{
        std::uint32_t(sizeof(fuse_out_header) + body.size()), -error,
        FieldAt<fuse_in_header>(request, 0).unique};
    const std::string all = absl::StrCat(BytesOf(header), body);
    (void)!::write(fuse_, all.data(), all.size());
  }

  const int fuse_;
  const int image_;
  ReorderingDiskControl& control_;
  std::vector<std::string> held_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ReorderingDisk>> ReorderingDisk::Start(
    const std::string& image, const std::string& path) {
  ::close(::open(path.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
  const int fuse = ::open("/dev/fuse", O_RDWR | O_CLOEXEC);
  const std::string options =
      absl::StrCat("fd=", fuse, ",rootmode=100000,user_id=0,group_id=0");
  if (fuse < 0 ||
      ::mount("late", path.c_str(), "fuse", 0, options.c_str()) != 0) {
    const int error = errno;
    ::close(fuse);
    return absl::UnavailableError(
        absl::StrCat("cannot mount FUSE: ", std::strerror(error)));
  }
  // The pages of a new mapping are zeros, as the fields are at first.
  auto* const control = static_cast<ReorderingDiskControl*>(
      ::mmap(nullptr, sizeof(ReorderingDiskControl), PROT_READ | PROT_WRITE,
             MAP_SHARED | MAP_ANONYMOUS, -1, 0));
  const pid_t server = ::fork();
  if (server == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    FuseServer(fuse, ::open(image.c_str(), O_RDWR), control).Run();
    ::_exit(0);
  }
  ::close(fuse);
  return std::unique_ptr<ReorderingDisk>(
      new ReorderingDisk(path, control, server));
}

ReorderingDisk::~ReorderingDisk() {
  ::umount2(path_.c_str(), MNT_DETACH);
  if (server_ > 0) {
    ::kill(server_, SIGKILL);
    ::waitpid(server_, nullptr, 0);
  }
  ::munmap(control_, sizeof(ReorderingDiskControl));
}

void ReorderingDisk::HoldWrites(absl::FunctionRef<void()> start) {
  control_->holding = true;
  start();
  for (std::uint32_t before = control_->held - 1; before != control_->held;) {
    before = control_->held;
    ::poll(nullptr, 0, kWriteArrivalWaitMs);
  }
  control_->holding = false;
}

void ReorderingDisk::ReleaseWrites() {
  control_->releases = control_->releases + 1;
  for (int tick = 0;
       tick < kIdleTicks && control_->released != control_->releases; ++tick) {
    ::poll(nullptr, 0, kTickMs);
  }
}

}  // namespace wringer::sim
