// Reads and writes real files, and reads the memory of a traced process.
#ifndef WR_SIM_LINUX_TRACER_HOST_IO_H_
#define WR_SIM_LINUX_TRACER_HOST_IO_H_

#include <fcntl.h>
#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "engine/base/slice.h"

namespace wringer::sim {

// Returns "" if the file cannot be read. Also works for files in /proc.
std::string ReadText(const std::string& path);
// `flags` are those of open(), in addition to O_WRONLY.
absl::Status WriteText(const std::string& path, Slice text,
                       int flags = O_CREAT | O_TRUNC);

// Returns the number of bytes that were read.
std::size_t ReadMemory(pid_t thread, std::uint64_t address, void* to,
                       std::size_t n);

// Reads up to a zero byte, and at most PATH_MAX bytes.
std::string ReadString(pid_t thread, std::uint64_t address);
// The path in a socket address; "" if it is not that of a named Unix socket.
std::string ReadSocketPath(pid_t thread, std::uint64_t address,
                           std::uint64_t length);

// The target of a symbolic link; "" if `path` is none.
std::string LinkTarget(const std::string& path);
// "/proc/THREAD/fd/DESCRIPTOR"
template <typename Number>
std::string DescriptorPath(pid_t thread, Number descriptor) {
  return "/proc/" + std::to_string(thread) + "/fd/" +
         std::to_string(static_cast<int>(descriptor));
}

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_HOST_IO_H_
