// Reads and writes real files, and reads the memory of a traced process.
#ifndef WR_SIM_CRASHCHECK_TRACER_HOST_IO_H_
#define WR_SIM_CRASHCHECK_TRACER_HOST_IO_H_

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

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_TRACER_HOST_IO_H_
