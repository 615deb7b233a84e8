#include "sim/crashcheck/tracer/host_io.h"

#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>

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

}  // namespace wringer::sim
