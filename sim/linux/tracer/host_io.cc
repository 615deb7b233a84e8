#include "sim/linux/tracer/host_io.h"

#include <linux/limits.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "absl/strings/str_cat.h"

namespace wringer::sim {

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

}  // namespace wringer::sim
