// Writes states of the virtual disk to real directories, and compares the two.
#ifndef WR_SIM_LINUX_TRACER_STATE_DIRECTORY_H_
#define WR_SIM_LINUX_TRACER_STATE_DIRECTORY_H_

#include <string>

#include "absl/status/status.h"
#include "sim/world/disk/durable_image.h"

namespace wringer::sim {

// Creates the files of `state` in `directory`, with modes, owners and times.
// Aligned 1 MiB blocks of zeros become holes. REQUIRES: `directory` contains
// exactly the files of `before` (by default, none).
absl::Status WriteState(const DurableImage& state, const std::string& directory,
                        const DurableImage& before = {});

// A copy that is safe to leave on the host, whoever has made `state`. Its files
// belong to this user, who alone may write them, and have no setuid bits or
// extended attributes. FIFOs, sockets, and links that are absolute or have ".."
// become regular files; that of a link contains the target.
DurableImage WithoutPrivileges(const DurableImage& state);

// Returns "" if `directory` has exactly the names of `state`, and each file has
// the same type, bytes, mode and target (of a symbolic link). Otherwise
// describes the first difference.
std::string DescribeStateDifference(const DurableImage& state,
                                    const std::string& directory);

// Removes everything in `directory`, but not the directory itself.
void ClearDirectory(const std::string& directory);
// Removes a file, or a directory with everything in it.
void RemoveTree(const std::string& path);

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_STATE_DIRECTORY_H_
