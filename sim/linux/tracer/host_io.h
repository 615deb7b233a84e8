// Reads and writes real files, and reads the memory of a traced process.
#ifndef WR_SIM_LINUX_TRACER_HOST_IO_H_
#define WR_SIM_LINUX_TRACER_HOST_IO_H_

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <optional>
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
// A path that leads to exactly this open file of the calling process.
inline std::string OwnDescriptorPath(int descriptor) {
  return "/proc/self/fd/" + std::to_string(descriptor);
}

// The next three resolve a path that a program has chosen, one component at a
// time. "/proc/PID/root" + path would not do: the kernel continues an absolute
// symbolic link at the root of the caller, which is the host's.
//
// Opens with O_PATH the file that `thread` means by `path`. `at` is its
// descriptor of a directory, or AT_FDCWD. `follow` applies to a link in the
// last component. The caller closes the result. Returns -1 on any error.
int OpenAsThread(pid_t thread, int at, const std::string& path, bool follow);
std::optional<struct stat> StatAsThread(pid_t thread, int at,
                                        const std::string& path,
                                        bool follow = true);

// The real path of `path` if the directory `root` were "/". Returns "" if there
// is no such file, or if `root` is a link. The tree must not change afterwards.
std::string RealPathInRoot(const std::string& root, const std::string& path,
                           bool follow);

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_HOST_IO_H_
