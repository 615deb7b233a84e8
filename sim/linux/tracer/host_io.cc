#include "sim/linux/tracer/host_io.h"

#include <linux/limits.h>
#include <linux/magic.h>
#include <sys/socket.h>
#include <sys/statfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace wringer::sim {
namespace {

class PathWalk {
 public:
  // Opens the two directories, which the caller has chosen. `thread` is what
  // /proc/self means; with 0, links in /proc are not followed.
  PathWalk(std::string root, const std::string& start, pid_t thread)
      : root_(std::move(root)), thread_(thread) {
    MoveTo(AT_FDCWD, start);
  }
  ~PathWalk() {
    if (current_directory_ >= 0) ::close(current_directory_);
  }
  PathWalk(const PathWalk&) = delete;
  PathWalk& operator=(const PathWalk&) = delete;

  int Open(const std::string& path, bool follow) {
    Prepend(path);
    while (current_directory_ >= 0 && !pending_.empty()) {
      const std::string name = std::move(pending_.back());
      pending_.pop_back();
      if (!Step(name, follow || !pending_.empty())) return -1;
    }
    return std::exchange(current_directory_, -1);
  }

 private:
  void Prepend(const std::string& path) {
    // A final slash requires a directory, and so follows a link.
    if (path.ends_with('/')) pending_.emplace_back(".");
    const std::vector<std::string> names =
        absl::StrSplit(path, '/', absl::SkipEmpty());
    pending_.insert(pending_.end(), names.rbegin(), names.rend());
  }

  bool MoveTo(int directory, const std::string& name, int flags = 0) {
    const int next =
        ::openat(directory, name.c_str(), O_PATH | O_CLOEXEC | flags);
    if (current_directory_ >= 0) ::close(current_directory_);
    current_directory_ = next;
    return current_directory_ >= 0;
  }

  bool IsInProcfs() const {
    struct statfs status;
    return ::fstatfs(current_directory_, &status) == 0 &&
           status.f_type == PROC_SUPER_MAGIC;
  }

  bool IsAtRoot() const {
    struct stat here, root;
    return ::fstat(current_directory_, &here) != 0 ||
           ::stat(root_.c_str(), &root) != 0 ||
           (here.st_dev == root.st_dev && here.st_ino == root.st_ino);
  }

  bool Step(const std::string& name, bool follow) {
    constexpr int kMaxLinks = 40;  // as in Linux
    // /proc/self leads into the host's procfs, whose parent is out of bounds.
    if (name == "..")
      return !IsInProcfs() && (IsAtRoot() || MoveTo(current_directory_, name));
    if (!follow) return MoveTo(current_directory_, name, O_NOFOLLOW);
    if ((name == "self" || name == "thread-self") && IsInProcfs()) {
      return MoveTo(AT_FDCWD, absl::StrCat("/proc/", thread_));
    }
    char target[PATH_MAX];
    const ssize_t size =
        ::readlinkat(current_directory_, name.c_str(), target, sizeof target);
    if (size <= 0) return MoveTo(current_directory_, name, O_NOFOLLOW);
    if (++links_ > kMaxLinks) return false;
    // Links such as fd/3 and cwd lead to a file that the process already holds.
    if (IsInProcfs()) return thread_ != 0 && MoveTo(current_directory_, name);
    Prepend(std::string(target, std::size_t(size)));
    return target[0] != '/' || MoveTo(AT_FDCWD, root_);
  }

  const std::string root_;
  const pid_t thread_;
  int current_directory_ = -1;
  int links_ = 0;
  std::vector<std::string> pending_;  // the next component is the last
};

}  // namespace

std::string ReadText(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return "";
  std::string text;
  char buffer[16 << 10];
  for (ssize_t n; (n = ::read(file, buffer, sizeof buffer)) > 0;) {
    text.append(buffer, std::size_t(n));
  }
  ::close(file);
  return text;
}

absl::Status WriteText(const std::string& path, Slice text, int flags) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CLOEXEC | flags, 0666);
  if (file >= 0) {
    const ssize_t written = ::write(file, text.data(), text.size());
    if (::close(file) == 0 && written == ssize_t(text.size())) {
      return absl::OkStatus();
    }
  }
  return absl::UnavailableError(absl::StrCat("cannot write ", path));
}

std::size_t ReadMemory(pid_t thread, std::uint64_t address, void* to,
                       std::size_t n) {
  const iovec here{to, n};
  const iovec there{reinterpret_cast<void*>(address), n};
  return std::size_t(
      std::max<ssize_t>(0, ::process_vm_readv(thread, &here, 1, &there, 1, 0)));
}

// No read crosses a page boundary, because the next page may be unmapped.
std::string ReadString(pid_t thread, std::uint64_t address) {
  std::string text;
  while (address != 0 && text.size() < PATH_MAX) {
    char buffer[256];
    const std::size_t step = std::min(sizeof buffer, 4096 - address % 4096);
    const std::size_t n = ReadMemory(thread, address, buffer, step);
    if (n == 0) break;
    const void* end = std::memchr(buffer, 0, n);
    if (end != nullptr) {
      const std::size_t length =
          std::size_t(static_cast<const char*>(end) - buffer);
      return text.append(buffer, length);
    }
    text.append(buffer, n);
    address += n;
  }
  return text;
}

std::string ReadSocketPath(pid_t thread, std::uint64_t address,
                           std::uint64_t length) {
  sa_family_t family = 0;
  ReadMemory(thread, address, &family, sizeof family);
  if (family != AF_UNIX) return "";
  return ReadString(thread, address + sizeof family)
      .substr(0, socklen_t(length) - sizeof family);
}

std::string LinkTarget(const std::string& path) {
  char target[PATH_MAX];
  const ssize_t n = ::readlink(path.c_str(), target, sizeof target);
  return std::string(target, n < 0 ? 0 : std::size_t(n));
}

int OpenAsThread(pid_t thread, int at, const std::string& path, bool follow) {
  const std::string root = absl::StrCat("/proc/", thread, "/root");
  const std::string start = path.starts_with('/') ? root
                            : at == AT_FDCWD
                                ? absl::StrCat("/proc/", thread, "/cwd")
                                : DescriptorPath(thread, at);
  return PathWalk(root, start, thread).Open(path, follow);
}

std::optional<struct stat> StatAsThread(pid_t thread, int at,
                                        const std::string& path, bool follow) {
  const int file = OpenAsThread(thread, at, path, follow);
  if (file < 0) return std::nullopt;
  struct stat status;
  const bool found = ::fstat(file, &status) == 0;
  ::close(file);
  return found ? std::optional(status) : std::nullopt;
}

std::string RealPathInRoot(const std::string& root, const std::string& path,
                           bool follow) {
  // The kernel would take a component only up to a NUL byte.
  if (path.contains('\0') || !LinkTarget(root).empty()) return "";
  const int file = PathWalk(root, root, 0).Open(path, follow);
  if (file < 0) return "";
  std::string real = LinkTarget(OwnDescriptorPath(file));
  ::close(file);
  return real;
}

}  // namespace wringer::sim
